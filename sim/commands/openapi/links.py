"""Decides which variable stands in a field or a parameter: a credential, or a value from an earlier reply."""

import re
from collections.abc import Callable
from typing import Final

from sim.commands.openapi.document import Operation
from sim.commands.openapi.order import Phase, fields_of, inputs_of, is_password, normalised, singular

PLACEHOLDER: Final = "CHANGE_ME"
_NEW_ACCOUNT = {"username": "seedstorm", "email": "seedstorm@example.com", "password": "Example-password-0"}
_TOKENS = ("accesstoken", "token", "jwt", "access", "authtoken", "idtoken", "sessiontoken", "key")


class Links:
    """`send` puts an operation before the current one, unless that needs the current one. It returns whether it did."""

    def __init__(self, phases: dict[Operation, Phase], send: Callable[[Operation], bool]) -> None:
        self._phases, self._send = phases, send
        self.sign_up = next((operation for operation, phase in phases.items() if phase == Phase.SIGN_UP), None)
        self.login = next((operation for operation, phase in phases.items() if phase == Phase.LOGIN), None)
        self.definitions: dict[str, str] = {}
        """The variables at the top of the file."""
        self.sent: list[Operation] = []
        self.labels: dict[Operation, str] = {}
        """The names of the requests whose replies are used."""

    def define(self, name: str, value: str = PLACEHOLDER) -> str:
        name = re.sub(r"[^A-Za-z0-9]+", "_", name).strip("_") or "value"
        self.definitions.setdefault(name, value)
        return name

    def credential(self, name: str) -> str:
        return self.define(name, _NEW_ACCOUNT[name] if self.sign_up else PLACEHOLDER)

    def token(self) -> str | None:
        """Return the variable with the token from the login's reply, if that has one."""
        fields = list(fields_of(self.login.reply)) if self.login else []
        paths = [path for wanted in _TOKENS for name, path in fields if normalised(name) == wanted]
        if self.login and paths and self._send(self.login):
            return self.define("token", "{{" + self._from_reply(self.login, paths[0]) + "}}")
        return None

    def _from_reply(self, operation: Operation, path: str) -> str:
        if operation not in self.labels:
            nouns = [normalised(segment) for segment in operation.segments if segment != "{}"]
            verb = {"POST": "create", "GET": "list"}.get(operation.method, "update")
            noun = [*filter(None, reversed(nouns)), "root"][0]
            own = f"{verb}_{noun if verb == 'list' else singular(noun)}"
            name = "login" if operation is self.login else "sign_up" if operation is self.sign_up else own
            count = sum(label.partition("-")[0] == name for label in self.labels.values())
            self.labels[operation] = f"{name}-{count + 1}" if count else name
        return f"{self.labels[operation]}.response.body.${path}"

    def for_field(self, operation: Operation, name: str, is_required: bool) -> str | None:
        """An optional field is linked only if it is a credential of the sign-up or the login."""
        word = normalised(name)
        if operation in (self.sign_up, self.login):
            if is_password(name):
                return self.credential("password")
            if word in ("email", "username", "login", "identifier", "user"):
                return self.credential(self._account_name(operation, word))
        if not is_required:
            return None
        if word in _NEW_ACCOUNT and self._updates_account(operation):
            return self.credential(word)  # another value would end the login
        if word in ("currentpassword", "oldpassword"):
            return self.credential("password")
        noun = re.sub(r"(?:[_-]ids?|Ids?|IDs?)$", "", name)
        if word == "id" and operation.method in ("PUT", "PATCH"):
            noun = next((segment for segment in reversed(operation.segments) if segment != "{}"), "")
        elif noun == name:
            return None
        collections = (other.segments for other in self._phases if singular(other.segments[-1]) == singular(noun))
        return next(filter(None, (self._from_collection(operation, segments, "id") for segments in collections)), None)

    def _updates_account(self, operation: Operation) -> bool:
        if self.sign_up is None or self._phases[operation] != Phase.UPDATE:
            return False
        collections = (self.sign_up.segments, self.sign_up.segments[:-1])
        return operation.segments[-1] in ("{}", "me") and any(
            operation.segments[:-1] == own for own in collections if own
        )

    def _account_name(self, operation: Operation, word: str) -> str:
        """The `username` of an OAuth form is the email address, if the sign-up asks for nothing else."""
        asked = [normalised(name) for name in inputs_of(self.sign_up or operation)]
        return "email" if word == "email" or ("email" in asked and word not in asked) else "username"

    def for_path(self, operation: Operation, index: int, name: str) -> str | None:
        """Return the variable for a parameter in this segment of the path."""
        if variable := self._from_collection(operation, operation.segments[:index], name):
            return variable
        if (word := normalised(name)) in ("username", "email") and (self.sign_up or self.login):
            return self.credential(word)
        return self.for_field(operation, name, is_required=True) if word != "id" else None

    def _from_collection(self, operation: Operation, collection: tuple[str, ...], name: str) -> str | None:
        """Take the value from the request that creates a member of the collection, or else from one that lists it."""
        own = [other for other in self._phases if other.segments == collection and other is not operation]
        creators = [other for other in own if other.method == "POST"]
        if self.sign_up and collection in (self.sign_up.segments, self.sign_up.segments[:-1]):
            creators.insert(0, self.sign_up)  # creating other accounts often takes an administrator
        word = normalised(name)
        short = word.removeprefix(singular(collection[-1])) if collection else word
        wanted = (word, short, "id") if word.endswith(("id", "pk")) else (word, short)
        for source in (*creators, *(other for other in own if other.method == "GET")):
            if source is self.sign_up and word in ("username", "email"):
                return self.credential(word)
            path = _path_in_reply(source, wanted)
            if not path and source.method == "POST" and not source.reply and "id" in wanted:
                path = ".id"  # the document does not describe the reply
            if path and self._send(source):
                return self._latest(source, (*collection, "{}"), path)
        return None

    def _latest(self, source: Operation, member: tuple[str, ...], path: str) -> str:
        """An update keeps an id, but may change a name or a slug."""
        for update in reversed(self.sent) if not path.lower().endswith("id") else ():
            is_update = update.segments == member and update.method in ("PUT", "PATCH")
            if is_update and any(path == other for _, other in fields_of(update.reply)):
                return self._from_reply(update, path)
        return self._from_reply(source, path)


def _path_in_reply(operation: Operation, wanted: tuple[str, ...]) -> str:
    fields = [(normalised(name), path) for name, path in fields_of(operation.reply)]
    found = [(path.count("."), wanted.index(name), path) for name, path in fields if name in wanted]
    return min(found)[2] if found else ""
