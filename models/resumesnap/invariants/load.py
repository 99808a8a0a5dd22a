"""Checks the load that ResumeSnap's workers put on external services, their circuit breakers, and their recovery."""

from models.agentflow import Attempted
from models.resumesnap.events import BreakerMoved, RequestAccepted, RequestEnded, ServiceCalled, Throttled, UserChanged
from models.resumesnap.protocol.messages import DONE, DONE_WITH_FALLBACK, SPEECH, SPEECH_FALLBACK
from models.resumesnap.protocol.service_client import CLOSED, HALF_OPEN, OPEN
from sim import SECOND, Emitted, RunRecord, format_ns
from sim.invariants import Invariant, LivenessCheck, node_and_time, sees

HEDGES_PERCENT = 5
RETRIES_PERCENT = 10
SPARE_RETRIES = 3  # allowed in each window on top of RETRIES_PERCENT
WINDOW = 10 * SECOND
PROBE_WITHIN = 8 * SECOND  # the longest call and the time for which a breaker stays open, with a second to spare
LEGAL_TRANSITIONS = {(CLOSED, OPEN), (OPEN, HALF_OPEN), (HALF_OPEN, OPEN), (HALF_OPEN, CLOSED)}

ClientKey = tuple[str, int, str]
"""(worker, its incarnation, service). Budgets and breakers start afresh when a worker restarts."""


class CallCounts:
    """Counts one worker's calls to one service. The lists hold the times of calls."""

    def __init__(self) -> None:
        self.calls = 0
        self.hedges = 0
        self.first_attempts: list[int] = []
        self.retries: list[int] = []
        self.breaker_state = CLOSED


def _worker_time(emitted: Emitted[ServiceCalled | Throttled]) -> int:
    return emitted.t_ns if emitted.event.monotonic_ns is None else emitted.event.monotonic_ns


class LoadBound(Invariant):
    """Retries and hedges stay within budget, throttled callers wait, and an open breaker blocks all calls.

    Time is measured on each worker's monotonic clock, and the counts start again when a worker restarts.
    """

    name = "load-bound"
    claim = "all calls respected the budgets, the breakers and retry-after"

    def __init__(self, grace: int) -> None:
        super().__init__()
        self._grace = grace  # a tolerance in ns, which shortens the window in which retries are counted
        self._counts: dict[ClientKey, CallCounts] = {}
        self._throttled: dict[tuple[str, int, str, str], tuple[int, Emitted]] = {}

    @sees(BreakerMoved)
    def on_breaker_moved(self, emitted: Emitted[BreakerMoved]) -> None:
        event = emitted.event
        self._counts_of(emitted).breaker_state = event.after

    @sees(Throttled)
    def on_throttled(self, emitted: Emitted[Throttled]) -> None:
        event = emitted.event
        key = (emitted.node, emitted.incarnation, event.service, event.id)
        self._throttled[key] = _worker_time(emitted) + event.wait, emitted

    def _counts_of(self, emitted: Emitted[ServiceCalled | BreakerMoved]) -> CallCounts:
        return self._counts.setdefault((emitted.node, emitted.incarnation, emitted.event.service), CallCounts())

    @sees(ServiceCalled)
    def on_called(self, emitted: Emitted[ServiceCalled]) -> None:
        event = emitted.event
        counts = self._counts_of(emitted)
        prefix = f"{node_and_time(emitted)} called {event.service} for request {event.id} ({event.why})"
        if counts.breaker_state == OPEN or (counts.breaker_state == HALF_OPEN and event.why != "probe"):
            self.report_violation(
                emitted, f"{prefix} though its breaker is {counts.breaker_state}", variant="breaker-open"
            )
        free_at, throttled = self._throttled.get(
            (emitted.node, emitted.incarnation, event.service, event.id), (0, emitted)
        )
        now = _worker_time(emitted)
        if now < free_at:
            self.report_violation(
                emitted,
                f"{prefix}, {format_ns(free_at - now)} too soon: {node_and_time(throttled)} was throttled",
                throttled,
                variant="retry-after",
            )
        self._count(emitted, event, counts, prefix)

    def _count(self, emitted: Emitted[ServiceCalled], event: ServiceCalled, counts: CallCounts, prefix: str) -> None:
        if event.why == "hedge":
            counts.hedges += 1
            if counts.hedges * 100 > HEDGES_PERCENT * counts.calls + 100:  # tolerates one hedge over the budget
                self.report_violation(
                    emitted, f"{prefix}: {counts.hedges} of {counts.calls} calls are hedged", variant="hedges"
                )
            return
        counts.calls += 1
        if event.why == "first":
            counts.first_attempts.append(_worker_time(emitted))
        elif event.why == "retry":
            counts.retries.append(_worker_time(emitted))
            self._bound_retries(emitted, counts, prefix)

    def _bound_retries(self, emitted: Emitted[ServiceCalled], counts: CallCounts, prefix: str) -> None:
        """Check the retries of the last window against the budget.

        Each first attempt earns budget, which stays usable for the length of one window. A retry early in this window
        can therefore use budget from the previous window. So first attempts are counted over both windows.
        """
        now = _worker_time(emitted)
        retries = sum(at > now - WINDOW + self._grace for at in counts.retries)
        first_attempts = sum(at > now - 2 * WINDOW for at in counts.first_attempts)
        probes = counts.calls - len(counts.first_attempts) - len(counts.retries)
        if retries > SPARE_RETRIES + (first_attempts + probes) * RETRIES_PERCENT // 100 + 1:
            self.report_violation(
                emitted, f"{prefix}: {retries} retries exceed the budget for {first_attempts} calls", variant="retries"
            )


class BreakerLegal(Invariant):
    """Circuit breakers make only legal transitions."""

    name = "breaker-legal"
    claim = "every breaker transition was legal"

    def __init__(self) -> None:
        super().__init__()
        self._breaker_states: dict[ClientKey, str] = {}

    @sees(BreakerMoved)
    def on_breaker_moved(self, emitted: Emitted[BreakerMoved]) -> None:
        event = emitted.event
        key = (emitted.node, emitted.incarnation, event.service)
        before = self._breaker_states.get(key, CLOSED)
        self._breaker_states[key] = event.after
        if before != event.before or (before, event.after) not in LEGAL_TRANSITIONS:
            self.report_violation(
                emitted,
                f"the breaker of {event.service} went from {before} to {event.after} ({node_and_time(emitted)})",
            )


class Recovers(LivenessCheck):
    """At least 95% of new requests succeed once all faults are healed and the breakers have had time to close.

    The fallback is no recovery: a worker may use it only for as long as it keeps probing the primary service.

    This requires clocks that roughly agree, because workers compare the gateway's deadlines with their own clocks. A
    clock that froze or drifted stays wrong afterwards.
    """

    name = "recovers"

    def __init__(self, deadline: int) -> None:
        super().__init__()
        self._deadline = deadline  # a request's time limit, in ns
        self.settle_wanted_ns = 5 * SECOND + 2 * deadline  # older requests end, and then the ones that are judged
        self._accepted: dict[str, tuple[int, int]] = {}
        self._ended: dict[str, str] = {}
        self._user_epochs: dict[str, int] = {}
        self._requests_by_user: dict[str, list[str]] = {}
        self._primary_tried_ns: dict[str, int] = {}  # by worker
        self._transcriptions: set[tuple[str, str]] = set()  # (worker, request) that has called a speech service
        self._fallbacks: list[tuple[Emitted[ServiceCalled], int]] = []  # with the worker's last try of the primary
        self._clock_readers: set[str] = set()  # the gateway and the workers

    @sees(RequestAccepted, Attempted)
    def on_clock_read(self, emitted: Emitted) -> None:
        self._clock_readers.add(emitted.node)

    @sees(ServiceCalled)
    def on_called(self, emitted: Emitted[ServiceCalled]) -> None:
        service, key = emitted.event.service, (emitted.node, emitted.event.id)
        if service == SPEECH:
            self._primary_tried_ns[emitted.node] = emitted.t_ns
        elif service == SPEECH_FALLBACK and key not in self._transcriptions:
            self._fallbacks.append((emitted, self._primary_tried_ns.get(emitted.node, 0)))
        if service in (SPEECH, SPEECH_FALLBACK):
            self._transcriptions.add(key)

    @sees(RequestAccepted)
    def on_accepted(self, emitted: Emitted[RequestAccepted]) -> None:
        event = emitted.event
        self._accepted.setdefault(event.id, (emitted.t_ns, event.deadline_ns))
        self._requests_by_user.setdefault(event.user, []).append(event.id)

    @sees(RequestEnded)
    def on_ended(self, emitted: Emitted[RequestEnded]) -> None:
        event = emitted.event
        self._ended.setdefault(event.id, event.state)

    @sees(UserChanged)
    def on_user_changed(self, emitted: Emitted[UserChanged]) -> None:
        event = emitted.event
        # A user's epoch starts at 1 and increases whenever the user's data is deleted.
        if event.epoch <= self._user_epochs.get(event.user, 1):
            return  # the user only edited the resume, or a restarted gateway has repeated an old event
        self._user_epochs[event.user] = event.epoch
        for id_ in self._requests_by_user.pop(event.user, []):
            if id_ not in self._ended:
                self._accepted.pop(id_, None)  # a deletion makes open requests fail

    def after_settle(self, record: RunRecord) -> None:
        # Faults are healed at `settle_ns`. Allow 5 s for open breakers to probe, and time for older requests to end.
        since = record.settle_ns + 5 * SECOND + self._deadline
        final_states = [
            self._ended.get(id_, "open")
            for id_, (at, deadline) in self._accepted.items()
            if at >= since and (deadline <= record.end_ns or id_ in self._ended)
        ]
        clock_error = record.disturbances.on(self._clock_readers).clock_error_ns(since, record.end_ns)
        done = sum(state in (DONE, DONE_WITH_FALLBACK) for state in final_states)
        self.claim = f"{done} of {len(final_states)} requests that arrived after {format_ns(since)} succeeded"
        self._check_fallback(since, record)
        if len(final_states) < 5:
            self.not_judged(f"fewer than 5 requests arrived after {format_ns(since)}")
        elif done * 100 >= 95 * len(final_states):
            return
        elif self.excused(clock_error > self._deadline // 4):
            self.not_judged(f"only {self.claim}, but clocks may still be {format_ns(clock_error)} apart")
        else:
            self.report_violation(record.end_ns, f"only {self.claim}")

    def _check_fallback(self, since: int, record: RunRecord) -> None:
        for call, primary_tried_ns in self._fallbacks:
            if call.t_ns >= since and call.t_ns - max(primary_tried_ns, record.settle_ns) > PROBE_WITHIN:
                start = f"{node_and_time(call)} used the fallback for request {call.event.id}"
                sentence = f"{start}, and had not tried {SPEECH} for more than {format_ns(PROBE_WITHIN)}"
                self.report_violation(call, sentence, variant="still-degraded")
