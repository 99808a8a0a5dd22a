"""The promises of the cooperating agents. No check takes an agent's word for what it has done or spent."""

from collections import Counter
from collections.abc import Sequence

from typing_extensions import override

from models.agentflow import CancelRequested, DecisionTaken, Recorded, StepScheduled
from models.agents.events import (
    AccountClosed,
    Purchased,
    Rejected,
    ResultAcknowledged,
    Setback,
    TaskEnded,
    TaskStarted,
    WaitTimedOut,
)
from models.agents.invariants.observed import GoalCheck
from models.agents.protocol import messages as m
from models.agents.protocol.contracts import OLDEST, to_cents
from models.agents.protocol.gateway import price_of
from models.agents.protocol.supervisor import DELEGATE_STEP
from sim import Emitted, RunRecord
from sim.invariants import LivenessCheck, format_ns, node_and_time, sees

Groups = Sequence[Sequence[str]]
"""Groups of nodes. Progress needs one node of each."""


def _is_one_lost(groups: Groups, record: RunRecord) -> bool:
    return any(set(group).issubset(record.down) for group in groups)


class EffectOnce(GoalCheck):
    """No item is bought twice, however many agents are asked for it."""

    claim = "no item was bought twice"
    events_under_test = (Purchased,)

    def __init__(self) -> None:
        super().__init__()
        self._first: dict[tuple[str, int], Emitted] = {}

    @override
    def on_record(self, now: Emitted) -> None:
        if isinstance(event := now.event, Purchased):
            first = self._first.setdefault((m.goal_of(event.account), event.item), now)
            if first is not now:
                sentence = f"{event.account} bought item {event.item} again ({node_and_time(now)})"
                self.report_violation(now, f"{sentence}, after {node_and_time(first)}", first)


class BudgetKept(GoalCheck):
    """A goal spends at most its budget and gets the rest back. A task and its descendants keep its allowance."""

    claim = "no budget or allowance was exceeded, and the rest was refunded"
    events_under_test = (Purchased,)

    def __init__(self) -> None:
        super().__init__()
        self._spent: Counter[str] = Counter()
        self._refunded: set[str] = set()

    @override
    def on_record(self, now: Emitted) -> None:
        event = now.event
        if isinstance(event, Purchased):
            for account in m.lineage(event.account):
                self._spent[account] += event.price
                delegated = self.delegations.get(account)
                limit = delegated.event.allowance if delegated else self.goals[account].budget
                if self._spent[account] > limit:
                    sentence = f"{account} has spent {self._spent[account]} of {limit} cents ({node_and_time(now)})"
                    self.report_violation(now, sentence, delegated, variant="allowance" if delegated else "budget")
        elif isinstance(event, AccountClosed) and event.account in self.goals:
            self._refunded.add(event.account)
            rest = self.goals[event.account].budget - self._spent[event.account]
            if event.refund != rest:
                sentence = f"{event.account} has {rest} cents left, but gets {event.refund} ({node_and_time(now)})"
                self.report_violation(now, sentence, variant="refund")

    @override
    def on_answer(self, now: Emitted, goal: str, answer: m.Answer) -> None:
        """A goal that was cancelled before its first task may never have opened its budget."""
        if f"{goal}/1" in self.delegations and goal not in self._refunded:
            sentence = f"{goal} is answered ({node_and_time(now)}), but its budget is still open"
            self.report_violation(now, sentence, variant="left-open")


class NoCycle(GoalCheck):
    """No agent accepts a task that descends from one of its own."""

    claim = "no agent worked for itself"
    not_judged_reason = "no agent accepted a task from another"

    @override
    def on_record(self, now: Emitted) -> None:
        if isinstance(now.event, TaskStarted):
            for ancestor in m.lineage(now.event.task)[1:-1]:
                self.judged = True
                if self.delegations[ancestor].event.agent == now.node:
                    sentence = f"{node_and_time(now)} accepted {now.event.task}, which descends from its own {ancestor}"
                    self.report_violation(now, sentence, self.delegations[ancestor])


class TaskLifecycle(GoalCheck):
    """A task starts at most once, and its terminal state is final."""

    claim = "no task started or ended twice"
    events_under_test = (TaskStarted,)

    def __init__(self) -> None:
        super().__init__()
        self._last: dict[str, Emitted] = {}

    @override
    def on_record(self, now: Emitted) -> None:
        if isinstance(event := now.event, (TaskStarted, TaskEnded)):
            last = self._last.get(event.task)
            if last and (isinstance(event, TaskStarted) or isinstance(last.event, TaskEnded)):
                new, old = ("ended" if isinstance(one.event, TaskEnded) else "started" for one in (now, last))
                sentence = f"{event.task} {new} ({node_and_time(now)}) after it had {old} ({node_and_time(last)})"
                self.report_violation(now, sentence, last, variant=f"{new}-after-{old}")
            self._last[event.task] = now


class CancelFences(GoalCheck):
    """Nothing is bought for a goal after its answer, or for a task after its account or an ancestor's was closed.

    The supervisor delegates nothing after the decision in which it learns that the user has cancelled the goal.
    """

    claim = "no task had an effect after it was closed"
    events_under_test = (Purchased,)

    def __init__(self) -> None:
        super().__init__()
        self._closed: dict[str, Emitted] = {}
        self._canceled: dict[str, Emitted] = {}
        self._decisions: Counter[str] = Counter()  # since the goal was cancelled

    @override
    def on_history(self, now: Emitted[Recorded]) -> None:
        goal, event = now.event.run, now.event.event
        if isinstance(event, CancelRequested):
            self._canceled[goal] = now
        elif isinstance(event, DecisionTaken) and goal in self._canceled:
            self._decisions[goal] += 1
        elif isinstance(event, StepScheduled) and event.name == DELEGATE_STEP and self._decisions[goal] > 1:
            cancel = self._canceled[goal]
            sentence = f"{goal} delegates a task ({node_and_time(now)}) after it was cancelled"
            self.report_violation(now, f"{sentence} ({node_and_time(cancel)})", cancel, variant="ignored")

    @override
    def on_record(self, now: Emitted) -> None:
        if isinstance(event := now.event, AccountClosed):
            self._closed[event.account] = now
        elif isinstance(event, Purchased):
            for account in m.lineage(event.account):
                if end := self._closed.get(account) or self.answered.get(account):
                    sentence = f"{event.account} bought item {event.item} ({node_and_time(now)})"
                    self.report_violation(now, f"{sentence} after the end of {account} ({node_and_time(end)})", end)


class CancelReaches(GoalCheck, LivenessCheck):
    """When a goal or a task has ended, all its descendants end within `patience` ns of healing.

    A task is excused if a node that must pass the cancellation on never restarts. `CancelFences` still holds for it.
    """

    name = "cancel-reaches"
    claim = "every descendant of a goal or task that had ended was stopped"

    def __init__(self, patience: int, engine: Groups) -> None:
        super().__init__()
        self.settle_needed_ns = patience
        self._engine = engine
        self._working: dict[str, Emitted] = {}
        self._ended: dict[str, Emitted] = {}

    @override
    def on_record(self, now: Emitted) -> None:
        if isinstance(now.event, TaskStarted):
            self._working[now.event.task] = now
        elif isinstance(now.event, TaskEnded):
            self._working.pop(now.event.task, None)
            self._ended[now.event.task] = now

    @override
    def after_settle(self, record: RunRecord) -> None:
        ends = self.answered | self._ended
        if not self.answered:
            self.not_judged("no goal ended")
        for task, started in self._working.items():
            lineage = m.lineage(task)
            for ancestor in filter(ends.__contains__, lineage[:-1]):
                due = max(record.settle_ns, ends[ancestor].t_ns, started.t_ns) + self.settle_needed_ns
                chain = [group for member in lineage[lineage.index(ancestor) :] for group in self._nodes_of(member)]
                if due <= record.end_ns and not self.excused(_is_one_lost(chain, record)):
                    sentence = f"{task} ({node_and_time(started)}) still works at {format_ns(due)}, but {ancestor}"
                    end = ends[ancestor]
                    self.report_violation(due, f"{sentence} has ended ({node_and_time(end)})", started, end)

    def _nodes_of(self, task: str) -> Groups:
        return [[self.delegations[task].event.agent]] if m.parent_of(task) else self._engine


class GoalsEnd(GoalCheck, LivenessCheck):
    """Every goal is answered within `patience` ns of healing, even if agents stay down.

    It is excused if one of the `needed` groups stays down.
    """

    claim = "every goal was answered"

    def __init__(self, patience: int, needed: Groups) -> None:
        super().__init__()
        self.settle_needed_ns = patience
        self._needed = needed

    @override
    def after_settle(self, record: RunRecord) -> None:
        if not self.goals:
            self.not_judged("no goal was set")
        for goal, started in self.started.items():
            due = max(record.settle_ns, started.t_ns) + self.settle_needed_ns
            is_late = goal not in self.answered or self.answered[goal].t_ns > due
            if due <= record.end_ns and is_late and not self.excused(_is_one_lost(self._needed, record)):
                sentence = f"{goal} ({node_and_time(started)}) has no answer at {format_ns(due)}"
                self.report_violation(due, sentence, started)


class AnswerAccepted(GoalCheck):
    """An answer rests only on the first result of each task, received before the supervisor gave the task up.

    Its price needs such results from more than `tolerated` different agents. No result that the store has
    acknowledged is missing from the goal's history.
    """

    claim = "every answer rests on accepted results"
    not_judged_reason = "no answer has a price"

    def __init__(self, tolerated: int, store: str) -> None:
        super().__init__()
        self._tolerated = tolerated
        self._store = store
        self._accepted: dict[str, dict[str, m.Result]] = {}  # by goal and task
        self._received: set[str] = set()  # tasks
        self._acknowledged: list[Emitted[ResultAcknowledged]] = []

    @sees(ResultAcknowledged)
    def _acknowledgement(self, now: Emitted[ResultAcknowledged]) -> None:
        self._acknowledged.append(now)

    @override
    def at_end(self, record: RunRecord) -> None:
        """An agent or a store that has lost data may use the number of a signal, or of an event, again."""
        for now in self._acknowledged:
            if now.event.task in self._received:
                continue
            nodes = now.node, self._store
            if not self.excused(any(record.disturbances.damaging(node).during(0, now.t_ns) for node in nodes)):
                sentence = f"the result of {now.event.task} was acknowledged to {node_and_time(now)}"
                self.report_violation(now, f"{sentence}, but is not in its goal's history", variant="result-lost")

    @override
    def on_result(self, now: Emitted, result: m.Result) -> None:
        self._received.add(result.task)
        if result.task not in self.given_up:
            self._accepted.setdefault(m.goal_of(result.task), {}).setdefault(result.task, result)

    @override
    def on_answer(self, now: Emitted, goal: str, answer: m.Answer) -> None:
        results = self._accepted.pop(goal, {}).values()
        label = f"the answer to {goal} ({node_and_time(now)})"
        if answer.price:
            self.judged = True
            quotes = [result.task for result in results if to_cents(result.price, result.contract) == answer.price]
            voters = len({self.delegations[task].event.agent for task in quotes})
            if voters <= self._tolerated:
                sentence = f"{label} has the price {answer.price}, with accepted quotes of {voters} agents"
                self.report_violation(now, f"{sentence}; it needs {self._tolerated + 1}", variant="price")
        for receipt in answer.receipts:
            if not any(receipt in result.receipts for result in results):
                sentence = f"{label} has a receipt for item {receipt.item} that is in no accepted result"
                self.report_violation(now, sentence, variant="receipt")


class AnswerTrue(GoalCheck):
    """An answer has the true price and only purchases that took place. A completed goal has all its items.

    A user gets the answer of the goal that its own order has started.
    """

    claim = "every answer is true"
    not_judged_reason = "no goal was answered"

    def __init__(self) -> None:
        super().__init__()
        self._purchases: set[tuple[str, int, int]] = set()

    @override
    def on_record(self, now: Emitted) -> None:
        if isinstance(event := now.event, Purchased):
            self._purchases.add((m.goal_of(event.account), event.item, event.serial))

    @override
    def on_answer(self, now: Emitted, goal: str, answer: m.Answer) -> None:
        self.judged = True
        label = f"the answer to {goal} ({node_and_time(now)})"
        if answer.price not in (0, price_of(goal)):
            self.report_violation(now, f"{label} has the price {answer.price}, not {price_of(goal)}", variant="price")
        for receipt in answer.receipts:
            if (goal, receipt.item, receipt.order) not in self._purchases:
                sentence = f"{label} has a false receipt for item {receipt.item}"
                self.report_violation(now, sentence, variant="receipt")
        missing = set(range(self.goals[goal].items)) - {receipt.item for receipt in answer.receipts}
        if answer.state == m.COMPLETED and missing:
            self.report_violation(now, f"{label} is completed without item {min(missing)}", variant="incomplete")

    @override
    def at_end(self, record: RunRecord) -> None:
        for op in record.history:
            started = self.started.get(str(op.key))
            if op.outcome == "ok" and started and started.t_ns < op.call_ns:
                sentence = f"{op} got the answer of an earlier goal ({node_and_time(started)})"
                self.report_violation(op.ret_ns or op.call_ns, sentence, started, variant="old-goal")


class FundedCompletes(GoalCheck):
    """A goal whose budget pays for all its items completes, unless it is cancelled or meets a setback.

    The setbacks are a lie, a hang, a late result or a restart in one of the goal's own tasks, and the loss of the
    gateway's data. A timeout counts only if a fault acted while the goal ran, or `recovery_ns` before. Otherwise the
    verdict is unknown, because the scenario's load or network may be too much for its timeouts.
    """

    claim = "every funded goal that met no setback was completed"
    not_judged_reason = "no funded goal was answered without a setback"

    def __init__(self, recovery_ns: int, tolerated_ns: int) -> None:
        super().__init__()
        self._recovery_ns = recovery_ns
        self._tolerated_ns = tolerated_ns
        self._set_back: set[str] = set()  # goals
        self._timed_out: set[str] = set()  # goals
        self._incarnations: dict[str, int] = {}  # of the agent that started each task
        self._failed: list[tuple[str, Emitted, bool]] = []  # (goal, its answer, whether it met a timeout)
        self._gateways: set[str] = set()

    @sees(Setback)
    def _setback(self, now: Emitted[Setback]) -> None:
        self._set_back.add(m.goal_of(now.event.task))

    @sees(WaitTimedOut)
    def _timeout(self, now: Emitted[WaitTimedOut]) -> None:
        self._timed_out.add(m.goal_of(now.event.task))

    @override
    def on_record(self, now: Emitted) -> None:
        if isinstance(event := now.event, AccountClosed):
            self._gateways.add(now.node)
        elif isinstance(event, TaskStarted | TaskEnded):
            started_in = self._incarnations.setdefault(event.task, now.incarnation)
            if event.recovered or started_in != now.incarnation:
                self._set_back.add(m.goal_of(event.task))

    @override
    def on_answer(self, now: Emitted, goal: str, answer: m.Answer) -> None:
        if answer.state == m.CANCELED or self.goals[goal].budget < self.goals[goal].items * price_of(goal):
            return
        # The supervisor also gives up the quotes that it no longer needs. Only purchases have an allowance.
        timed_out = goal in self._timed_out or any(
            m.goal_of(task) == goal and (not answer.price or self._is_purchase(task)) for task in self.given_up
        )
        self.judged |= not timed_out and goal not in self._set_back
        if answer.state == m.FAILED and not self.excused(goal in self._set_back):
            self._failed.append((goal, now, timed_out))

    def _is_purchase(self, task: str) -> bool:
        """A task that was never sent counts too: it has met a setback."""
        return task not in self.delegations or self.delegations[task].event.allowance > 0

    @override
    def at_end(self, record: RunRecord) -> None:
        faults = record.disturbances.among(record.servers).exceeding(self._tolerated_ns)
        damaging = record.disturbances.causing("damage")
        for goal, now, timed_out in self._failed:
            started_ns = self.started[goal].t_ns
            damage = any(damaging.losing(node, started_ns, now.t_ns) for node in self._gateways)
            since_ns = started_ns - self._recovery_ns
            if self.excused(damage or (timed_out and faults.during(since_ns, now.t_ns))):
                continue
            sentence = f"{goal} failed ({node_and_time(now)}), though it was funded"
            if timed_out:
                self.report_unknown(f"{sentence}; no fault explains its timeouts, which may be too short for the load")
            else:
                self.report_violation(now, f"{sentence} and met no setback", self.started[goal])


class ContractKept(GoalCheck):
    """An agent reads the allowance that its delegator meant, and any two services have a contract in common."""

    claim = "all services understood each other"
    events_under_test = (TaskStarted,)

    @override
    def on_record(self, now: Emitted) -> None:
        if isinstance(event := now.event, TaskStarted):
            sent = self.delegations[event.task]
            if event.allowance != sent.event.allowance:
                sentence = f"{node_and_time(now)} reads an allowance of {event.allowance} cents for {event.task}"
                self.report_violation(now, f"{sentence}, not {sent.event.allowance}", sent, variant="misread")

    @sees(Rejected)
    def _rejected(self, now: Emitted[Rejected]) -> None:
        if (now.event.reason, now.event.contract) == (m.VERSION_NOT_SUPPORTED, OLDEST):
            sentence = f"{node_and_time(now)} rejects {now.event.task} under the oldest contract"
            self.report_violation(now, sentence, variant="no-common-contract")
