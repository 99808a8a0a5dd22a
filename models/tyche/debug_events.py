"""The events that a serverless cluster's controller and workers emit only with the setting `debug_events`.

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
    """The controller received a worker's report about `container`.

    `container` is None for an inventory, which is a worker's periodic report of all its containers.
    """

    worker: str
    serial: int
    container: str | None
    clock_ns: int


class InventoryHandled(Event):
    """The controller has applied an inventory and acted on it."""

    idle_users: tuple[str, ...]
    """The users who have an idle container, as far as the controller knows."""
    in_flight: tuple[tuple[str, int], ...]
    """Each worker with its number of requests in flight."""
    clock_ns: int


class CommandReceived(Event):
    """A worker received a command about a preload: one planned load and unload of a function's ML model.

    `function`, `incarnation` and `n` identify the preload. `keep_ns` says how long to keep the model loaded.
    """

    verb: str  # run, load or unload
    function: str
    incarnation: int
    n: int
    clock_ns: int
    keep_ns: int = 0
    is_for_this_epoch: bool = True  # a worker's epoch changes when it restarts
    request: str = ""


class QueueSampled(Event):
    """Lists the functions of the requests that wait on a worker. The worker emits this once per inventory period."""

    functions: tuple[str, ...]
    clock_ns: int
