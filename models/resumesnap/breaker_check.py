"""Checks that ResumeSnap's circuit breakers block calls to a failing service, and only to a failing one."""

from collections import deque
from dataclasses import dataclass, field

from models.resumesnap.breaker import CLOSED, HALF_OPEN, OPEN
from models.resumesnap.events import BreakerMoved, CallEnded, CallRejected, ServiceCalled, Throttled
from sim import SECOND, Emitted, format_ns
from sim.invariants import Invariant, node_and_time, sees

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
