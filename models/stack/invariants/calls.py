"""End-to-end checks of the AI stack: deadlines, retry amplification and recovery from overload."""

from collections import Counter, deque
from collections.abc import Collection

from models.stack.events import Answered, Asked, PortCalled, SubmissionAdmitted
from models.stack.invariants.replicas import WipedReplicas
from models.stack.protocol.deployment import Deployment
from models.stack.protocol.organisations.anchor import BATCH_INTERVAL
from models.stack.protocol.ports.backpressure import BUDGET_WINDOW, RETRY_SHARE_PPM
from sim import SECOND, Emitted, RunRecord, format_ns
from sim.adversary import Acted
from sim.invariants import Invariant, LivenessCheck, node_and_time, sees

NETWORK_DELAY_ALLOWANCE = 1 * SECOND
"""A node cannot measure network delay, so it overestimates the time left for a call. This allows for the error."""
MILLION = 1_000_000
GENERATIONS_MAX = 3


class DeadlineKept(Invariant):
    """After the deadline of a client's operation, no call may start for it and no answer may arrive.

    The time that faults of the servers or of that client have cost does not count, because a node cannot know how long
    a fault has delayed a message.
    """

    name = "deadline-kept"
    claim = "no work started after the deadline of its operation"

    def __init__(self) -> None:
        self._requests: dict[str, Emitted[Asked]] = {}
        self._late: list[tuple[Emitted[Asked], Emitted[PortCalled | Answered]]] = []

    @sees(Asked)
    def on_request(self, emitted: Emitted[Asked]) -> None:
        self._requests[emitted.event.operation] = emitted

    @sees(PortCalled, Answered)
    def on_work(self, emitted: Emitted[PortCalled | Answered]) -> None:
        request = self._requests.get(emitted.event.operation)
        if request is not None and emitted.t_ns > request.t_ns + request.event.time + NETWORK_DELAY_ALLOWANCE:
            self._late.append((request, emitted))

    def at_end(self, record: RunRecord) -> None:
        for request, late in self._late:
            event, deadline = late.event, request.t_ns + request.event.time
            lost_ns = record.disturbances.among((*record.servers, request.node)).delay_ns(request.t_ns, late.t_ns)
            if self.excused(late.t_ns - lost_ns <= deadline + NETWORK_DELAY_ALLOWANCE):
                continue
            if isinstance(event, Answered):
                action, variant = "was answered", "late-answer"
            else:
                action, variant = f"called {event.port} (key {event.key})", "late-call"
            start = f"{event.operation} ({node_and_time(request)}) had its deadline at {format_ns(deadline)}"
            self.report_violation(late, f"{start} but {action} at {format_ns(late.t_ns)}", request, variant=variant)


class CappedAmplification(Invariant):
    """Limits the retries at each port. A port is the interface through which one layer calls another.

    In any ten seconds, the number of retries is at most a tenth of the first attempts, plus one for each caller. A call
    is a retry if it reuses an idempotency key, unless the client itself has repeated the operation, or the network
    has duplicated its submission.

    The `anchors` have no budget, because their retries do not grow with the load: each repeats one call at a fixed
    interval. Only a faster repetition counts, and none of a Byzantine anchor.

    Also, no question may cause more than three inference calls.
    """

    name = "capped-amplification"
    claim = "retries stayed within a tenth of first attempts"

    def __init__(self, anchors: Collection[str] = ()) -> None:
        self._anchors = anchors
        self._lying_anchors: set[str] = set()
        self._last_anchor_calls: dict[str, Emitted[PortCalled]] = {}  # by key
        self._requests = Counter[str]()
        self._calls = Counter[tuple[str, str, str]]()
        self._generations = Counter[str]()
        self._submissions: set[tuple[str, int, int]] = set()
        self._copies = Counter[tuple[str, str]]()  # by API server and operation: duplicates that await their call
        self._callers: set[str] = set()
        self._first_attempts: dict[str, deque[int]] = {}
        self._retries: dict[str, deque[int]] = {}

    @sees(Asked)
    def on_request(self, emitted: Emitted[Asked]) -> None:
        self._callers.add(emitted.node)
        self._requests[emitted.event.operation] += 1

    @sees(Acted)
    def on_misbehaviour(self, emitted: Emitted[Acted]) -> None:
        if emitted.node in self._anchors:
            self._lying_anchors.add(emitted.node)

    def _is_paced(self, retry: Emitted[PortCalled]) -> bool:
        """Return whether an anchor has waited before this retry. After a restart, it reads its batches again."""
        last = self._last_anchor_calls.get(retry.event.key)
        self._last_anchor_calls[retry.event.key] = retry
        if last is None or last.incarnation != retry.incarnation or retry.node in self._lying_anchors:
            return True
        return retry.t_ns - last.t_ns >= BATCH_INTERVAL // 2  # its clock may run fast

    @sees(SubmissionAdmitted)
    def on_submission(self, emitted: Emitted[SubmissionAdmitted]) -> None:
        if emitted.event.call in self._submissions:
            self._copies[emitted.node, emitted.event.operation] += 1
        self._submissions.add(emitted.event.call)

    @sees(PortCalled)
    def count_retries(self, emitted: Emitted[PortCalled]) -> None:
        call = emitted.event
        self._callers.add(emitted.node)
        if self._copies[emitted.node, call.operation]:
            self._copies[emitted.node, call.operation] -= 1
            return
        key = call.port, call.verb, call.key
        self._calls[key] += 1
        first_attempts = self._first_attempts.setdefault(call.port, deque())
        retries = self._retries.setdefault(call.port, deque())
        for times in (first_attempts, retries):
            while times and times[0] <= emitted.t_ns - BUDGET_WINDOW:
                times.popleft()
        if self._calls[key] <= max(1, self._requests[call.operation]):
            first_attempts.append(emitted.t_ns)
            return
        if emitted.node in self._anchors and self._is_paced(emitted):
            return
        retries.append(emitted.t_ns)
        limit = len(self._callers) + len(first_attempts) * RETRY_SHARE_PPM // MILLION
        if len(retries) > limit:
            sentence = (
                f"{call.port} had {len(retries)} retries in the {format_ns(BUDGET_WINDOW)} "
                f"before {format_ns(emitted.t_ns)}, but "
                f"{len(first_attempts)} first attempts allow only {limit}; the last retry has key {call.key}"
            )
            self.report_violation(emitted, sentence, variant="retry-budget")

    @sees(PortCalled)
    def count_generations(self, emitted: Emitted[PortCalled]) -> None:
        if emitted.event.port != "inference":
            return
        operation = emitted.event.operation
        self._generations[operation] += 1
        if self._generations[operation] > GENERATIONS_MAX:
            sentence = f"{operation} made more than {GENERATIONS_MAX} inference calls ({node_and_time(emitted)})"
            self.report_violation(emitted, sentence, variant="generations")


class Goodput(LivenessCheck):
    """From `recovery_ns` after all faults have healed, 90 % of the operations in each ten-second window succeed.

    This detects overload that outlasts its trigger (Bronson and others, "Metastable Failures in Distributed Systems",
    HotOS 2021).
    """

    name = "goodput"

    def __init__(
        self, recovery_ns: int, client_timeout: int, deployment: Deployment, wiped: WipedReplicas | None = None
    ) -> None:
        self._wiped = wiped or WipedReplicas()
        self._deployment = deployment
        self.claim = f"goodput was back within {format_ns(recovery_ns)} of healing"
        self.settle_needed_ns = recovery_ns + BUDGET_WINDOW
        self._recovery_ns = recovery_ns
        self._client_timeout = client_timeout

    def at_end(self, record: RunRecord) -> None:
        lost = self._wiped.with_down(record)
        if self._deployment.has_full_capacity_without(lost):
            super().at_end(record)
        else:
            self.not_judged(f"the stack lacks capacity without {', '.join(lost)}")

    def after_settle(self, record: RunRecord) -> None:
        # Ignore the operations that the end of the run may have cut short.
        cutoff = record.end_ns - self._client_timeout
        operations = [op for op in record.history if op.outcome != "unknown" or op.call_ns <= cutoff]
        judged = 0
        # All faults heal at `settle_ns`.
        for begin in range(record.settle_ns + self._recovery_ns, record.end_ns - BUDGET_WINDOW + 1, BUDGET_WINDOW):
            end = begin + BUDGET_WINDOW
            outcomes = [op.outcome for op in operations if begin <= op.call_ns < end]
            judged += len(outcomes)
            if outcomes.count("ok") * 10 < len(outcomes) * 9:
                share = f"only {outcomes.count('ok')} of {len(outcomes)} operations"
                self.report_violation(
                    end, f"{share} begun between {format_ns(begin)} and {format_ns(end)} succeeded in time"
                )
        if not judged:
            self._judge_total_stall(record)

    def _judge_total_stall(self, record: RunRecord) -> None:
        """Report a violation if every operation after the recovery time failed.

        The end of the run can cut short only each client's last operation. So require more operations than clients.
        """
        begin = record.settle_ns + self._recovery_ns
        late = [op for op in record.history if op.call_ns >= begin]
        if len(late) > len({op.client for op in late}) and all(op.outcome != "ok" for op in late):
            sentence = f"none of the {len(late)} operations begun after {format_ns(begin)} succeeded"
            self.report_violation(record.end_ns, sentence, variant="total-stall")
        else:
            self.not_judged("no operation began after the recovery time")
