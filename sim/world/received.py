"""The record of an HTTP request that an external system has received. Checks, `verify` and notebooks read these."""

import json
from typing import Any, NamedTuple
from urllib.parse import parse_qs


class ReceivedRequest(NamedTuple):
    """One attempt of a caller. Header names are in lower case, and bodies are cut after 1 MiB."""

    system: str
    node: str
    caller: str
    at_ns: int
    method: str
    target: str
    """The path with its query."""
    headers: dict[str, str]
    body: bytes
    status: int | None = None
    """The server's own status. It is None if the server has not answered, or has not seen the request."""
    returned_status: int | None = None
    """The status that was sent to the caller, by the server or by an `http` fault."""
    response: bytes = b""
    """The body that the server has written."""
    ended_ns: int | None = None
    """When the response was complete, or a fault ended it."""
    fault: str = ""
    """What an `http` fault did: `refused`, `failed`, `duplicated`, `stalled` or `cut`. A duplicate has `copy`."""
    tokens: int = 0
    """What a request to a model provider has cost."""

    @property
    def path(self) -> str:
        return self.target.partition("?")[0]

    @property
    def fields(self) -> dict[str, Any]:
        """The values of the query and of the body."""
        return _form_fields(self.target.partition("?")[2]) | self.body_fields

    @property
    def body_fields(self) -> dict[str, Any]:
        """The values of a body that is a JSON object or a form."""
        if "x-www-form-urlencoded" in self.headers.get("content-type", "") and not self.body.startswith(b"{"):
            return _form_fields(self.body.decode("latin-1"))
        try:
            value = json.loads(self.body)
        except (ValueError, RecursionError):
            return {}
        return value if isinstance(value, dict) else {}

    @property
    def idempotency_key(self) -> str:
        """The value of a header such as `Idempotency-Key`, or ""."""
        return next((value for name, value in self.headers.items() if "idempotency" in name), "")

    @property
    def was_carried_out(self) -> bool:
        """Whether the server has answered with a status of 2xx, whatever the caller got."""
        return self.status is not None and 200 <= self.status < 300


def _form_fields(text: str) -> dict[str, Any]:
    """A name that occurs several times gets a list."""
    found = parse_qs(text, keep_blank_values=True)
    return {name: values[0] if len(values) == 1 else values for name, values in found.items()}
