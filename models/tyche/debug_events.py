"""The events that Tyche's controller and workers emit only with the setting `debug_events`.

They tell the checks what a node has received and what it believes. `clock_ns` is the node's monotonic clock, so the
checks can judge time limits even while the node is paused or its clock drifts.
"""

from sim import Event


class InvokeReceived(Event):
    """The controller received an attempt at a request. `again` marks a client's retry."""

    request: str
    function: str
    again: bool
    clock_ns: int


class RequestEnded(Event):
    """The controller answered a request, or dropped it as abandoned."""

    request: str
    answered: bool
    clock_ns: int


class ReportReceived(Event):
    """The controller received a worker's report about `container`. For an inventory, `container` is None."""

    worker: str
    serial: int
    container: str | None
    clock_ns: int


class InventoryHandled(Event):
    """The controller has applied an inventory and acted on it."""

    idle_users: tuple[str, ...]
    """The users for whom the controller knows an idle container."""
    in_flight: tuple[tuple[str, int], ...]
    """Each worker with its number of requests in flight."""
    clock_ns: int


class CommandReceived(Event):
    """A worker received a command that names a preload."""

    verb: str  # run, load or unload
    function: str
    incarnation: int
    n: int
    clock_ns: int
    keep_ns: int = 0
    is_for_this_epoch: bool = True
    request: str = ""


class QueueSampled(Event):
    """Lists the functions of the requests that wait on a worker. The worker emits this once per inventory period."""

    functions: tuple[str, ...]
    clock_ns: int
