"""The base class of the checks that read the logs of Raft servers."""

from collections.abc import Callable

from typing_extensions import override

from models.raft.invariants.logs import LOG_EVENTS, DurableLogs
from sim import Emitted, Event
from sim.invariants import Invariant, sees


class LogInvariant(Invariant):
    """Updates the servers' durable logs with each event, before a subclass sees that event."""

    def __init__(self, logs: DurableLogs) -> None:
        self._logs = logs
        self._updates_logs = not logs.has_subscriber
        logs.has_subscriber = True

    @sees(*LOG_EVENTS)
    def update_logs(self, emitted: Emitted) -> None:
        self._logs.update(emitted)

    @override
    def event_observers(self) -> list[tuple[type[Event], Callable[[Emitted], None]]]:
        """A dozen checks share the logs. Only the first check subscribes to the log events, on behalf of all."""
        update_logs = self.update_logs
        own = [(kind, observer) for kind, observer in super().event_observers() if observer != update_logs]
        return self._logs.observers() + own if self._updates_logs else own


def short_hash(digest: bytes | None) -> str:
    """Return the first 8 hex digits of a hash, for a violation message."""
    return digest.hex()[:8] if digest else "None"
