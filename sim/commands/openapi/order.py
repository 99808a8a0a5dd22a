"""Guesses the purpose of each operation from its method, path and fields, and sorts the operations by it."""

import re
from collections.abc import Iterator, Sequence
from enum import IntEnum

from sim.commands.openapi.document import Json, Operation

_LOGIN = re.compile(r"log-?_?in|sign-?_?in|token|session|auth")
_SIGN_UP = re.compile(r"sign-?_?up|regist")
_ACCOUNTS = re.compile(r"(user|account|customer|member)s?")


class Phase(IntEnum):
    """Whatever could end the login comes after all other requests."""

    SIGN_UP = 0
    LOGIN = 1
    CREATE = 2
    READ = 3
    UPDATE = 4
    DELETE = 5
    CHANGE_PASSWORD = 6
    DELETE_ACCOUNT = 7
    LOGOUT = 8


def normalised(name: str) -> str:
    return re.sub(r"[^a-z0-9]", "", name.lower())


def singular(name: str) -> str:
    return re.sub(r"(?<=ss|us)es$|(?<![su])s$", "", re.sub(r"ies$", "y", normalised(name)))


def is_password(name: str) -> bool:
    return normalised(name).endswith(("password", "passwd", "passwordconfirmation", "passwordconfirm"))


def fields_of(schema: Json, path: str = "") -> Iterator[tuple[str, str]]:
    """Yield the name and the JSONPath of each scalar, with the first item of an array."""
    if isinstance(schema.get("items"), dict):
        yield from fields_of(schema["items"], f"{path}[0]")
    for name, child in schema.get("properties", {}).items():
        if "properties" in child or "items" in child:
            yield from fields_of(child, f"{path}.{name}")
        elif re.fullmatch(r"[\w-]+", name):
            yield name, f"{path}.{name}"


def inputs_of(operation: Operation) -> list[str]:
    fields = [name for name, _ in fields_of(operation.body)]
    return [*fields, *operation.body.get("required", ()), *(parameter["name"] for parameter in operation.parameters)]


def phases_of(operations: Sequence[Operation]) -> dict[Operation, Phase]:
    """Return the operations in the order in which to send them, unless one needs a value from a later one."""
    with_password = [
        operation
        for operation in operations
        if any(normalised(name) in ("password", "passwd") for name in inputs_of(operation))
        and operation.method in ("POST", "GET")
        and "{}" not in operation.segments
    ]
    posts = [operation for operation in with_password if operation.method == "POST"]
    sign_ups = [operation for operation in posts if _SIGN_UP.search(operation.path.lower())] + [
        operation for operation in posts if _ACCOUNTS.fullmatch(operation.segments[-1]) and not operation.security
    ]
    logins = [
        operation
        for operation in (*posts, *with_password)
        if _LOGIN.search(operation.path.lower()) and operation not in sign_ups
        if not re.search("password|reset", operation.path.lower())
    ]
    phases = {operation: _phase(operation) for operation in operations}
    phases |= dict.fromkeys(sign_ups[:1], Phase.SIGN_UP) | dict.fromkeys(logins[:1], Phase.LOGIN)

    def rank(operation: Operation) -> tuple[int, int]:
        depth = operation.segments.count("{}") + (operation.segments[-1] != "{}") / 2
        return phases[operation], int(-2 * depth if phases[operation] == Phase.DELETE else 2 * depth)

    return {operation: phases[operation] for operation in sorted(operations, key=rank)}


def _phase(operation: Operation) -> Phase:
    method, last = operation.method, operation.segments[-1].lower()
    if re.search(r"log-?_?out|sign-?_?out", last) or (method == "DELETE" and re.fullmatch("sessions?|token", last)):
        return Phase.LOGOUT
    if method == "DELETE":
        noun = next((segment for segment in reversed(operation.segments) if segment != "{}"), "")
        return Phase.DELETE_ACCOUNT if noun in ("me", "self") or _ACCOUNTS.fullmatch(noun) else Phase.DELETE
    if method in ("GET", "HEAD", "OPTIONS", "TRACE"):
        return Phase.READ
    if "password" in operation.path.lower():
        return Phase.CHANGE_PASSWORD
    return Phase.CREATE if method == "POST" and last != "{}" else Phase.UPDATE
