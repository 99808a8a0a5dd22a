"""Checks that ResumeSnap keeps the deadline of each request, as far as crashes, pauses and clock faults allow."""

from models.resumesnap.events import RequestAccepted, RequestEnded, ServiceCalled
from models.resumesnap.settings import Settings
from sim import Emitted, RunRecord, format_ns
from sim.invariants import Invariant, node_and_time, sees


def faults_on_node(record: RunRecord, node: str, *kinds: str) -> list[tuple[int, int, str]]:
    """Return the start, end and kind of each fault of these kinds that hit the node, in order of time."""
    return sorted(
        (span.since_ns, record.end_ns if span.until_ns is None else span.until_ns, span.kind)
        for span in record.faults
        if span.kind in kinds and node in span.targets
    )


class DeadlineKept(Invariant):
    """A worker must not call a service once the worker's clock has passed the request's deadline.

    The API gateway must end each request on time.
    Only faults of the gateway itself excuse a late end, and only for as long as they last. The tolerance is `grace` ns.
    """

    name = "deadline-kept"
    claim = "every request ended in time, and nothing was done for it later"

    def __init__(self, grace: int, settings: Settings | None = None) -> None:
        super().__init__()
        self._grace = grace
        self._settings = settings or Settings()
        self._accepted: dict[str, list[Emitted[RequestAccepted]]] = {}  # the gateway repeats the event at each restart
        self._ended: dict[str, Emitted[RequestEnded]] = {}

    @sees(RequestAccepted)
    def on_accepted(self, emitted: Emitted[RequestAccepted]) -> None:
        if emitted.event.id not in self._ended:
            self._accepted.setdefault(emitted.event.id, []).append(emitted)

    @sees(ServiceCalled)
    def on_called(self, emitted: Emitted[ServiceCalled]) -> None:
        event = emitted.event
        accepted = self._accepted[event.id][0]
        late = (emitted.t_ns if event.wall_ns is None else event.wall_ns) - accepted.event.deadline_ns
        if late > self._grace:
            prefix = f"{node_and_time(emitted)} called {event.service} for request {event.id}"
            self.report_violation(
                emitted, f"{prefix}, {format_ns(late)} after its deadline", accepted, variant="late-call"
            )

    @sees(RequestEnded)
    def on_ended(self, emitted: Emitted[RequestEnded]) -> None:
        self._ended.setdefault(emitted.event.id, emitted)

    def at_end(self, record: RunRecord) -> None:
        for id_, acceptances in self._accepted.items():
            # Each incarnation of the gateway is responsible until the next one starts or the request ends.
            for accepted, following in zip(acceptances, [*acceptances[1:], self._ended.get(id_)], strict=True):
                open_until = record.end_ns if following is None else following.t_ns
                late = open_until - self._latest_end(accepted, record)
                if late > self._grace and not self._may_have_exited(accepted, following, record):
                    prefix = f"request {id_} ({node_and_time(accepted)}) was still open"
                    sentence = f"{prefix} {format_ns(late)} after the gateway should have ended it"
                    self.report_violation(following or open_until, sentence, accepted, variant="late-end")

    def _latest_end(self, accepted: Emitted[RequestAccepted], record: RunRecord) -> int:
        """Return the latest true time at which this incarnation of the gateway may end the request."""
        start = accepted.t_ns
        faults = faults_on_node(record, accepted.node, "clock", "crash", "pause", "disk")
        due = start + self._settings.time_limit(accepted.event.recording)
        if not any(kind == "clock" and since <= start for since, _, kind in faults):
            due = max(start, min(due, accepted.event.deadline_ns))  # no clock fault yet, so the deadline is exact
        for since, until, kind in faults:
            if since <= due + self._grace and until >= start:
                # At worst, a clock fault stops the timers. The other faults only postpone a timer that is due.
                due = due + until - max(since, start) if kind == "clock" else max(due, until)
        return due

    def _may_have_exited(self, accepted: Emitted, following: Emitted | None, record: RunRecord) -> bool:
        """Return whether the gateway might have exited on a disk error. `record` does not list such an exit."""
        survived = following is not None and following.incarnation == accepted.incarnation
        return not survived and bool(faults_on_node(record, accepted.node, "disk", "damage"))
