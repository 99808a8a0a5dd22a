"""Events that show single steps of a mixture-of-experts cluster to the checks: starts, leases, claims and requests."""

from sim import Event


class ControllerStarted(Event):
    """A controller started, and has not heard from any node yet."""


class LeaseGranted(Event):
    """The ledger (the cluster's durable store) granted or renewed the leader lease at `at`, in ns of its own clock."""

    holder: str
    token: int
    at: int


class ClaimRequested(Event):
    """The ledger stored another workload's request for `size` bytes of a node's VRAM."""

    claim: int
    of: str  # the node
    size: int


class RequestAccepted(Event):
    """A dispatcher began to work on a request for these tokens."""

    request: str
    tokens: tuple[int, ...]
