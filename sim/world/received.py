"""The record of an HTTP request that an external system has received. Checks, `verify` and notebooks read these."""

from typing import Any, NamedTuple

from sim.wire.http import HttpRequest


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
    def message(self) -> HttpRequest:
        return HttpRequest(self.headers, body=bytearray(self.body), method=self.method, target=self.target)

    @property
    def fields(self) -> dict[str, Any]:
        """The values of the query and of the body."""
        return self.message.fields

    @property
    def body_fields(self) -> dict[str, Any]:
        """The values of a body that is a JSON object, a form or a gRPC message."""
        return self.message.body_fields

    @property
    def idempotency_key(self) -> str:
        """The value of a header such as `Idempotency-Key` or of a field such as `idempotency_key`, or ""."""
        key = self.message.idempotency_key
        return key.value if key else ""

    @property
    def was_carried_out(self) -> bool:
        """Whether the server has answered with a status of 2xx, whatever the caller got."""
        return self.status is not None and 200 <= self.status < 300


class EffectRules(NamedTuple):
    """What a scenario declares about the requests to one system. All requests are given as globs."""

    reads: tuple[str, ...] = ()
    writes: tuple[str, ...] = ()
    keys: tuple[tuple[str, tuple[str, ...]], ...] = ()
    """Requests, each with the names of its idempotency keys. The first entry that matches applies."""
    undoes: tuple[str, ...] = ()
