"""Determines which isolation levels a history of transactions rules out.

Dependencies are inferred from the reads (Kingsbury and Alvaro, "Elle", 2020). The check is sound but not complete:
every reported anomaly happened, but a system may violate a level that this history does not rule out.
"""

from collections.abc import Hashable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Self

from sim.checks.budget import Budget
from sim.checks.check import Check, CheckContext, RunRecord
from sim.checks.notation import counted
from sim.checks.transactions.anomaly import Anomaly, AssumedOrder
from sim.checks.transactions.atomic import find_fractured, find_lost_updates
from sim.checks.transactions.cycles import G2, G_NONADJACENT, Cycles
from sim.checks.transactions.explanation import describe_cycle
from sim.checks.transactions.graph import Graph, add_key_dependencies, add_order_edges
from sim.checks.transactions.levels import WEAKER, Level, implied_levels, ruled_out, strongest
from sim.checks.transactions.lists import read_lists
from sim.checks.transactions.register_history import read_registers
from sim.checks.transactions.transaction import LISTS, Transaction, object_kind_of, transactions_of
from sim.checks.transactions.versions import Versions
from sim.checks.values import strictly_equal
from sim.checks.verdict import Status, Verdict
from sim.world.garbage import infrequent_gc

STRICTEST = "strict-serializable"

_SHORT_CYCLE_LENGTH = 4
"""If all cycles are longer than this, also look for two transactions that violate session or real-time order."""


@dataclass(frozen=True, slots=True)
class Isolation:
    """The outcome of a check. `excluded` lists the levels ruled out, and `open` the strongest levels that remain.

    `status` refers to the requested `level`. It is unknown if the budget ran out. It is also unknown if the completed
    transactions read nothing but their own writes.
    """

    status: Status
    level: str
    anomalies: tuple[Anomaly, ...]
    excluded: tuple[str, ...]
    open: tuple[str, ...]
    transactions: int
    notes: tuple[str, ...]
    struck: str = ""
    """A sentence that names the exceeded limit of the budget, if any."""

    @property
    def sentence(self) -> str:
        """What was found, in one line."""
        if not self.anomalies:
            undecided = self.struck or "no completed transaction read what another could have written"
            return f"{self.transactions:,} transactions, no anomaly" if self.status == "pass" else undecided
        names = ", ".join(dict.fromkeys(anomaly.name for anomaly in self.anomalies))
        weakest = next(iter(self.excluded), "")
        still = f"; may still be {', '.join(self.open)}" if self.open else ""
        first = self.anomalies[0]
        return f"{first.culprit or first.text}. {names}: not {weakest}{still}"


@infrequent_gc()
def check_transactions(
    transactions: Sequence[Transaction],
    level: str = STRICTEST,
    *,
    sessions: bool = True,
    realtime: bool = True,
    budget: Budget | None = None,
    initial: object = None,
) -> Isolation:
    """Search for anomalies. Raises ValueError if `level` is not the name of an isolation level.

    `initial` is the value of an unwritten register. `sessions` and `realtime` add those orders to the dependencies. If
    the `budget` runs out of time or memory before a violation is found, the result is unknown. The budget's limit
    on search steps applies only to the search for shorter cycles.
    """
    if level not in WEAKER:
        raise ValueError(f"no isolation level {level!r}; there are {', '.join(WEAKER)}")
    budget = Budget() if budget is None else budget
    wanted = {level, *implied_levels(level)}
    anomalies: list[Anomaly] = []
    assumptions = [
        AssumedOrder.DATA,
        *([AssumedOrder.SESSION] if sessions else []),
        *([AssumedOrder.REALTIME] if realtime else []),
    ]
    notes: tuple[str, ...] = ()
    has_external_read, budget_note = False, ""
    try:
        on_lists = object_kind_of(transactions) == LISTS
        versions = read_lists(transactions) if on_lists else read_registers(transactions, initial, assumptions)
        notes = versions.notes
        has_external_read = _has_external_read(transactions, versions)
        anomalies += versions.anomalies
        _check_budget(budget)
        for item in _cyclic_anomalies(transactions, versions, assumptions, budget):
            anomalies.append(item)  # one by one, to keep what was found if the budget runs out
    except _BudgetExhaustedError as error:
        budget_note = f"out of {error}: the rest was not examined, and another run may find more"
    excluded = ruled_out(anomaly.name for anomaly in anomalies)
    status: Status = (
        "fail" if wanted & set(excluded) else "pass" if has_external_read and not budget_note else "unknown"
    )
    anomalies.sort(key=lambda item: (not wanted & set(ruled_out([item.name])), len(item.transactions)))
    possible = strongest(item for item in WEAKER if item not in excluded)
    notes = (*notes, *_notes(transactions), *([budget_note] if budget_note and anomalies else []))
    return Isolation(status, level, tuple(anomalies), excluded, possible, len(transactions), notes, budget_note)


class _BudgetExhaustedError(Exception):
    """The search has exceeded its limit on time or memory."""


def _check_budget(budget: Budget) -> None:
    limit = budget.exceeded_limit()
    if limit:
        raise _BudgetExhaustedError("time" if limit == "clock" else limit)


def _notes(transactions: Sequence[Transaction]) -> tuple[str, ...]:
    unknown = sum(item.outcome == "unknown" for item in transactions)
    return (f"{unknown:,} of {len(transactions):,} transactions have an unknown outcome",) if unknown else ()


def _has_external_read(transactions: Sequence[Transaction], versions: Versions) -> bool:
    """Return whether a completed transaction read something other than its own writes."""
    return any(
        key.writer_of[version] not in (-1, txn) or not _wrote_before(transactions[txn], key.name, step)
        for key in versions.keys.values()
        for txn, version, step in key.reads
    )


def _wrote_before(item: Transaction, key: Hashable, step: int) -> bool:
    return any(kind != "r" and strictly_equal(name, key) for kind, name, _ in item.steps[:step])


def _cyclic_anomalies(
    transactions: Sequence[Transaction], versions: Versions, assumptions: Sequence[AssumedOrder], budget: Budget
) -> Iterator[Anomaly]:
    """Yield the anomalies within strongly connected components: lost updates, cycles and fractured reads."""
    graph = Graph(len(transactions))
    for key in versions.keys.values():
        add_key_dependencies(graph, key)
    add_order_edges(graph, transactions, assumptions[-1])
    candidates = graph.prune_to_cycles(assumptions[-1], lambda: _check_budget(budget))
    if not candidates:
        return
    if len(assumptions) > 2:  # both orders are assumed, but only real-time order has been added
        add_order_edges(graph, transactions, AssumedOrder.SESSION, candidates)
    yield from find_lost_updates(transactions, versions, candidates)
    yield from _cycles(graph, transactions, versions, assumptions, budget)
    yield from find_fractured(transactions, versions, candidates)


def _cycles(
    graph: Graph,
    transactions: Sequence[Transaction],
    versions: Versions,
    assumptions: Sequence[AssumedOrder],
    budget: Budget,
) -> Iterator[Anomaly]:
    """Yield a short cycle of each class: first from the data alone, then with sessions, then with real time."""
    unordered_writers = [(key.name, txns) for key in versions.keys.values() if len(txns := key.unordered_writers()) > 1]
    cycles = Cycles(graph, transactions, unordered_writers, budget.left, lambda: _check_budget(budget))
    # Classes of cycles are numbered from the worst (G0) to the mildest (G2). With each stronger assumption, look only
    # for classes that are worse than any found so far.
    worst, shortest = G2 + 1, 0
    for assumption in assumptions:
        for kind, hops, contended_key in cycles.find(assumption, worst):
            yield describe_cycle(hops, kind, assumption, transactions, versions.keys, contended_key)
            worst, shortest = min(worst, kind), min(shortest or len(hops), len(hops))
        if shortest > _SHORT_CYCLE_LENGTH and (pair := cycles.find_stale_pair(assumption)):
            yield describe_cycle(pair, G_NONADJACENT, assumption, transactions, versions.keys)
            shortest = len(pair)


class Transactions(Check):
    """The run's transactions, on lists or on registers, satisfy the isolation level `level`.

    Example: ``transactions: {level: snapshot-isolation}``
    """

    name = "transactions"

    def __init__(self, level: str = STRICTEST) -> None:
        self._level = level

    @classmethod
    def from_scenario(cls, context: CheckContext, /, level: Level = "strict-serializable") -> Self | None:
        return cls(level) if context.has_clients else None

    def conclude(self, record: RunRecord) -> Verdict:
        transactions = transactions_of(record.history, spec=None)
        verdict = judge(transactions, self._level)
        others = len(record.history) - len(transactions)
        if not others or not transactions:
            return verdict
        return replace(verdict, notes=(*verdict.notes, f"left out: {counted(others, 'operation')} without steps"))


def judge(
    transactions: Sequence[Transaction],
    level: str = STRICTEST,
    budget: Budget | None = None,
    initial: object = None,
    *,
    hint: bool = False,
) -> Verdict:
    """Return the result of `check_transactions` as a verdict. With `hint`, a note may name an option of `sim check`."""
    if not transactions:
        return Verdict(
            Transactions.name, "unknown", "no transaction was called, so nothing was decided", kind="history"
        )
    result = check_transactions(transactions, level, budget=budget, initial=initial)
    involved = [transactions[txn] for item in result.anomalies[:1] for txn in item.transactions]
    return Verdict(
        Transactions.name,
        result.status,
        result.sentence if result.status != "pass" or result.anomalies else f"{result.sentence}; may be {level}",
        kind="history",
        algorithm=object_kind_of(transactions),
        work=result.transactions,
        involved=tuple(item.op for item in involved),
        at_ns=max((item.ret_ns or 0 for item in involved), default=None),
        notes=(*result.notes, *[item.hint for item in result.anomalies if hint and item.hint][:1]),
        because=tuple(item.text for i, item in enumerate(result.anomalies[:8]) if i or item.culprit),
    )
