"""Checks sequential consistency: some total order respects each client's order and explains all results.

See Lamport, "How to Make a Multiprocessor Computer That Correctly Executes Multiprocess Programs" (1979). The property
can hold for each key and still fail for the whole history, so all keys are checked together. That is NP-hard even if
values are unique (Gibbons and Korach 1997), so a `Budget` limits the number of configurations that the search examines.
"""

from bisect import bisect_left
from collections.abc import Hashable, Iterator, Sequence

from sim.checks.budget import Budget
from sim.checks.columns import FAIL
from sim.checks.consistency.accesses import SessionScope
from sim.checks.history import History, Op
from sim.checks.linearizability.linearizable import why_nothing_to_judge
from sim.checks.linearizability.portfolio import decide
from sim.checks.specs.spec import Spec  # the sequential model of a data type
from sim.checks.values import InternTable, strict_key  # 1, True and 1.0 get different keys
from sim.checks.verdict import Status, Verdict

_Configuration = tuple[tuple[int, ...], tuple[int, ...]]
"""(how many operations of each process are already in the order, the state of each key)"""

_LINEARIZE_FROM = 100
"""A history of at least this many operations goes to the fast linearizability checkers first.

If the history is linearizable, it is also sequentially consistent.
"""
_BUDGET_CHECK_INTERVAL = 256  # configurations between tests of the time and memory limits


_Prerequisite = tuple[int, int]
"""(process, count): an operation must follow the first `count` operations of this other process of its client."""


def judge_sequential(
    history: History, spec: Spec, budget: Budget | None = None, *, sessions: SessionScope = "client"
) -> Verdict:
    """Search for a sequential order of a history. The verdict is unknown if the budget runs out.

    An operation must follow all operations that its client had already completed, even if the client has changed its
    process id. With ``sessions="process"``, only the order within a process counts. An operation of unknown outcome may
    take effect late, so no other operation has to follow it.
    """
    reason = why_nothing_to_judge(history, spec)
    if reason:
        return Verdict("sequential", "unknown", reason, kind="history")
    if len(history) >= _LINEARIZE_FROM and decide(history, spec, Budget(0)).status == "pass":
        sentence = f"{history.count('ok'):,} operations have an order that every {sessions} agrees with"
        return Verdict("sequential", "pass", sentence, kind="history", algorithm="linearization")
    history, spec = spec.for_history(history)
    search = _Search(history, spec, sessions)
    status = search.run(budget or Budget())
    count, work = len(search.completed), search.examined
    sentences = {
        "pass": f"{count:,} operations have an order that every {sessions} agrees with",
        "fail": f"no order of {count:,} operations keeps the order of every {sessions} and explains all results",
        "unknown": f"undecided after {work:,} configurations: {search.ordered:,} of {count:,} operations were ordered",
    }
    return Verdict(
        "sequential",
        status,
        sentences[status],
        kind="history",
        algorithm="search",
        work=work,
        variant="no-order" if status == "fail" else "",
    )


class _Search:
    """A depth-first search that remembers visited configurations. Operations of unknown outcome are optional."""

    def __init__(self, history: History, spec: Spec, sessions: SessionScope) -> None:
        self._spec = spec
        self._processes: list[list[Op]] = []
        self.completed: list[Op] = []
        self.examined = self.ordered = 0
        processes: dict[int, list[Op]] = {}
        for row, outcome in enumerate(history.columns.outcome):
            op = history.op(row)
            if outcome == FAIL or (op.outcome == "unknown" and spec.read_only(op)):
                continue
            processes.setdefault(op.process, []).append(op)
            if op.outcome == "ok":
                self.completed.append(op)
        self._processes = list(processes.values())
        # A part is the object, usually the key, that an operation acts on. `InternTable` numbers the distinct parts.
        parts = InternTable(strict_key(spec.part(op)) for ops in self._processes for op in ops)
        self._part = [[parts.code(strict_key(spec.part(op))) for op in ops] for ops in self._processes]
        self._completed_counts = [sum(op.outcome == "ok" for op in ops) for ops in self._processes]
        self._prerequisites: list[list[tuple[_Prerequisite, ...]]] = [[()] * len(ops) for ops in self._processes]
        if sessions == "client":
            self._prerequisites = _prerequisites(self._processes)
        self._states = InternTable([spec.initial()])
        self._first: _Configuration = ((0,) * len(self._processes), (0,) * len(parts))

    def run(self, budget: Budget) -> Status:
        seen = {self._first: None}
        stack = [self._children(self._first)]
        if self._is_complete(self._first):
            return "pass"
        while stack:
            child = next(stack[-1], None)
            if child is None:
                stack.pop()
                continue
            if not budget.left or (self.examined % _BUDGET_CHECK_INTERVAL == 0 and budget.exceeded_limit()):
                return "unknown"
            self.examined += 1
            budget.spent += 1
            if child in seen:
                continue
            seen[child] = None
            self.ordered = max(self.ordered, sum(map(min, child[0], self._completed_counts)))
            if self._is_complete(child):
                return "pass"
            stack.append(self._children(child))
        return "fail"

    def _is_complete(self, node: _Configuration) -> bool:
        return all(progress >= needed for progress, needed in zip(node[0], self._completed_counts, strict=True))

    def _children(self, node: _Configuration) -> Iterator[_Configuration]:
        """Yield the next configurations. If a read is legal now, try nothing else: a read changes no state."""
        moves = [
            (i, ops[progress])
            for i, (ops, progress) in enumerate(zip(self._processes, node[0], strict=True))
            if progress < len(ops) and all(node[0][other] >= least for other, least in self._prerequisites[i][progress])
        ]
        for i, op in moves:
            if self._spec.read_only(op) and self._steps(node, i, op):
                yield self._after(node, i, node[1][self._part[i][node[0][i]]])
                return
        for i, op in moves:
            for state in self._steps(node, i, op):
                yield self._after(node, i, state)

    def _steps(self, node: _Configuration, i: int, op: Op) -> list[int]:
        state: Hashable = self._states[node[1][self._part[i][node[0][i]]]]
        return [self._states.code(after) for after in self._spec.step(state, op)]

    def _after(self, node: _Configuration, i: int, state: int) -> _Configuration:
        progress, states = node
        part = self._part[i][progress[i]]
        return (*progress[:i], progress[i] + 1, *progress[i + 1 :]), (*states[:part], state, *states[part + 1 :])


def _prerequisites(processes: Sequence[Sequence[Op]]) -> list[list[tuple[_Prerequisite, ...]]]:
    """Return the prerequisites of each operation of each process."""
    siblings: dict[str, list[int]] = {}
    for i, ops in enumerate(processes):
        siblings.setdefault(ops[0].client, []).append(i)
    rets = [[op.ret for op in ops] for ops in processes]
    return [
        [
            tuple(
                (other, least)
                for other in siblings[op.client]
                if other != i and (least := bisect_left(rets[other], op.call))
            )
            for op in ops
        ]
        for i, ops in enumerate(processes)
    ]
