"""Checks the calls to external services: circuit breakers, hedges and deadlines."""

from collections import Counter, deque
from dataclasses import dataclass, field

from models.resumesnap.events import (
    AttemptFailed,
    BreakerMoved,
    CallEnded,
    CallRejected,
    OriginalEnded,
    RequestAccepted,
    RequestEnded,
    ServiceCalled,
    Throttled,
)
from models.resumesnap.protocol.service_client import CLOSED, HALF_OPEN, OPEN
from models.resumesnap.settings import Settings
from sim import SECOND, Emitted, RunRecord, format_ns
from sim.invariants import Disturbances, Invariant, node_and_time, sees

# Checks that ResumeSnap's circuit breakers block calls to a failing service, and only to a failing one.


RECENT_CALLS, CALLS_MIN = 20, 10
OPEN_NS = 5 * SECOND
GOOD_PROBES = 3


@dataclass
class Circuit:
    """One worker's calls to one service, since its breaker last changed state."""

    state: str = CLOSED
    successes: deque[bool] = field(default_factory=lambda: deque(maxlen=RECENT_CALLS))
    opened_ns: int = 0  # on the worker's clock
    probe: Emitted | None = None  # the probe in flight
    # These two fields remember `Throttled` and `BreakerMoved` events until the `CallEnded` that follows them.
    is_throttled: bool = False
    moved_to: str = ""

    def due_state(self) -> str:
        calls, failures = len(self.successes), self.successes.count(False)
        if self.state == HALF_OPEN:
            return OPEN if failures else CLOSED if calls >= GOOD_PROBES else HALF_OPEN
        is_failing = not self.successes[-1] and calls >= CALLS_MIN and 2 * failures >= calls
        return OPEN if is_failing else self.state


class BreakerJustified(Invariant):
    """After 10 or more calls, a failure must open the breaker if at least half of the last 20 calls have failed.

    The breaker blocks calls for 5 s. Then it admits one probe at a time, until one fails or three have succeeded.
    Status 429 counts as a success.
    """

    name = "breaker-justified"
    claim = "breakers blocked calls when, and only when, their service was failing"
    events_under_test = (CallEnded,)

    def __init__(self) -> None:
        self._circuits: dict[tuple[str, int, str], Circuit] = {}  # by (worker, its incarnation, service)

    def _circuit(
        self, emitted: Emitted[BreakerMoved | CallEnded | CallRejected | ServiceCalled | Throttled]
    ) -> Circuit:
        key = emitted.node, emitted.incarnation, emitted.event.service
        if key not in self._circuits:
            self._circuits[key] = Circuit()
        return self._circuits[key]

    @sees(Throttled)
    def on_throttled(self, emitted: Emitted[Throttled]) -> None:
        self._circuit(emitted).is_throttled = True

    @sees(BreakerMoved)
    def on_moved(self, emitted: Emitted[BreakerMoved]) -> None:
        circuit = self._circuit(emitted)
        if emitted.event.after == HALF_OPEN:
            circuit.state = HALF_OPEN
            circuit.successes.clear()
        else:
            circuit.moved_to = emitted.event.after

    @sees(ServiceCalled)
    def on_called(self, emitted: Emitted[ServiceCalled]) -> None:
        circuit, now = self._circuit(emitted), emitted.event.monotonic_ns
        if circuit.state != HALF_OPEN:
            return
        prefix = f"{node_and_time(emitted)} probes {emitted.event.service}"
        if circuit.probe is not None:
            self.report_violation(emitted, f"{prefix} during another probe", circuit.probe, variant="two-probes")
        if now is not None and now < circuit.opened_ns + OPEN_NS:
            sentence = f"{prefix} only {format_ns(now - circuit.opened_ns)} after its breaker opened"
            self.report_violation(emitted, sentence, variant="early-probe")
        circuit.probe = emitted

    @sees(CallRejected)
    def on_rejected(self, emitted: Emitted[CallRejected]) -> None:
        circuit = self._circuit(emitted)
        is_open = circuit.state == OPEN and emitted.event.monotonic_ns <= circuit.opened_ns + OPEN_NS
        if not is_open and circuit.probe is None:
            sentence = f"{node_and_time(emitted)} blocks a call to {emitted.event.service}, though it is due to probe"
            self.report_violation(emitted, sentence, variant="stuck")

    @sees(CallEnded)
    def on_ended(self, emitted: Emitted[CallEnded]) -> None:
        circuit, event = self._circuit(emitted), emitted.event
        circuit.successes.append(event.healthy or circuit.is_throttled)
        state, due = circuit.moved_to or circuit.state, circuit.due_state()
        if state != due:
            sentence = f"the breaker of {event.service} is {state} ({node_and_time(emitted)}), not {due}"
            failures = f"{circuit.successes.count(False)} of {len(circuit.successes)} calls failed"
            self.report_violation(emitted, f"{sentence}: {failures}", variant="wrong-state")
        if circuit.moved_to:
            circuit.successes.clear()
            circuit.opened_ns = event.monotonic_ns
        circuit.state, circuit.moved_to, circuit.is_throttled, circuit.probe = state, "", False, None


# Checks that a hedged call never leaves a request worse off than the original call alone.


class HedgeHarmless(Invariant):
    """An attempt at a service fails only after its original call has ended. A failed hedge is no reason to give up."""

    name = "hedge-harmless"
    claim = "no hedge made a worker give up its original call"
    not_judged_reason = "no call was hedged"

    def __init__(self) -> None:
        self._ended_originals: Counter[tuple[str, str, str]] = Counter()  # by (worker, service, request)
        self._hedges: dict[tuple[str, str, str], Emitted[ServiceCalled]] = {}

    @sees(ServiceCalled)
    def on_called(self, emitted: Emitted[ServiceCalled]) -> None:
        if emitted.event.why == "hedge":
            self.judged = True
            self._hedges[emitted.node, emitted.event.service, emitted.event.id] = emitted

    @sees(OriginalEnded)
    def on_original_ended(self, emitted: Emitted[OriginalEnded]) -> None:
        self._ended_originals[emitted.node, emitted.event.service, emitted.event.id] += 1

    @sees(AttemptFailed)
    def on_failed(self, emitted: Emitted[AttemptFailed]) -> None:
        key = emitted.node, emitted.event.service, emitted.event.id
        self._ended_originals[key] -= 1
        if self._ended_originals[key] < 0:
            start = f"{node_and_time(emitted)} gave up calling {emitted.event.service} for request {emitted.event.id}"
            self.report_violation(emitted, f"{start}, although the original call was still open", self._hedges.get(key))


# Checks that ResumeSnap keeps the deadline of each request, as far as crashes, pauses and clock faults allow.


class DeadlineKept(Invariant):
    """A worker must not call a service once the worker's clock has passed the request's deadline.

    The API gateway must end each request on time.
    Only faults of the gateway itself excuse a late end, and only by the time that they cost.
    The tolerance is `grace` ns.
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
                if open_until - self._latest_end(accepted, Disturbances()) <= self._grace:
                    continue
                faults = record.disturbances.on(accepted.node)
                late = open_until - self._latest_end(accepted, faults)
                if not self.excused(late <= self._grace or _may_have_exited(accepted, following, open_until, faults)):
                    prefix = f"request {id_} ({node_and_time(accepted)}) was still open"
                    sentence = f"{prefix} {format_ns(late)} after the gateway should have ended it"
                    self.report_violation(following or open_until, sentence, accepted, variant="late-end")

    def _latest_end(self, accepted: Emitted[RequestAccepted], faults: Disturbances) -> int:
        """Return the latest true time at which this incarnation of the gateway may end the request."""
        start = accepted.t_ns
        deadline = accepted.event.deadline_ns + faults.clock_error_ns(start - self._grace, start)
        due = max(start, min(start + self._settings.time_limit(accepted.event.recording), deadline))
        for item in faults.causing("clock", "down", "paused", "slow-disk", "disk-error"):
            if item.since_ns <= due + self._grace and item.until_ns >= start:
                # A slow clock slows the timer. The other faults only postpone a timer that is due.
                is_clock = "clock" in item.impact.effects
                due = due + item.drift_ns(start, item.until_ns) if is_clock else max(due, item.until_ns)
        return due


def _may_have_exited(accepted: Emitted, following: Emitted | None, until_ns: int, faults: Disturbances) -> bool:
    """Return whether the gateway might have exited on a disk error. No fault lists such an exit."""
    survived = following is not None and following.incarnation == accepted.incarnation
    errors = faults.causing("disk-error").during(accepted.t_ns, until_ns)
    errors |= faults.corrupting().causing("damage").during(0, until_ns)
    return not survived and bool(errors)
