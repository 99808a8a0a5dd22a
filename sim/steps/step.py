"""A step: something that a node has done, after which a fault can come."""

from dataclasses import dataclass, field
from typing import Final, Literal

from sim.wire.message import Access
from sim.world.disk.calls import FileCall

StepKind = Literal["request", "reply", "file", "message", "write"]
"""Real programs have the first three. A model sends a `message`, and completes a `write` to its disk."""
HttpTrait = Literal["repeatable", "streamed", "grpc"]

NAME_MAX: Final = 80


@dataclass(frozen=True, eq=False)
class Step:
    """Something that `node` has just done. A reply has the `name` of its `request`.

    A name has no ids or values, so it is the same in every run. Saved findings contain names, so they must not change.
    """

    t_ns: int
    kind: StepKind
    node: str
    name: str
    peer: str = ""
    text: str = ""
    """The step with its values, shortened."""
    name_rest: str = ""
    """What a long name has beyond `NAME_MAX` characters."""
    protocol: str = ""
    connection_id: int = 0
    request: "Step | None" = None
    opens: "tuple[Step, ...]" = ()
    """For a reply, the requests of which it is the first answer."""
    outcome: str = ""
    """The class of a reply, such as an HTTP status or whether it has rows."""
    access: Access = Access.WRITE
    is_commit: bool = False
    """Whether it makes changes permanent, or answers a request that does."""
    changes: tuple[str, ...] = ()
    """For the commit of a transaction, its writes or the tables that it has changed."""
    http_paths: tuple[str, ...] = ()
    """Those of the HTTP requests that it completes."""
    lead_ns: int = 0
    """How much earlier the first of those began, as with `Expect: 100-continue`."""
    traits: set[HttpTrait] = field(default_factory=set)
    """Whether a proxy may repeat them, whether they use gRPC and, once that is known, whether events answer them."""
    file: str = ""
    call: FileCall | None = None
    is_internal: bool = False
    """Whether it is one of the file calls with which SQLite prepares or follows up a commit."""

    @property
    def may_commit(self) -> bool:
        return self.is_commit or self.access is Access.UNDECODED
