"""Builds the history view of a run's HTML page. Times are in microseconds.

The view shows the client operations, and the operations between servers that a violation cites. For each key, it adds a
linearization (a witness) or a proof that none exists. In the checker, a "part" means all operations on one key.
"""

from collections.abc import Iterator
from dataclasses import dataclass, replace

from reports.page.clock import microseconds
from reports.page.recording import Recording
from reports.page.string_table import StringTable
from reports.page.text import escape_and_truncate
from sim.checks.budget import Budget
from sim.checks.columns import OUTCOMES
from sim.checks.history import History, HistoryError, Op
from sim.checks.linearizability.explain import explain, format_part
from sim.checks.linearizability.portfolio import decide, decide_part
from sim.checks.linearizability.split import split
from sim.checks.part import Subhistory
from sim.checks.proofs.result import PartResult
from sim.checks.specs import SPECS
from sim.checks.specs.spec import Spec
from sim.checks.timeline import format_call_time, format_op, format_return_time
from sim.checks.verdict import InternalOp, internal_ops_of

OPERATIONS_MAX = 12_000
_TEXT_MAX = 80
_WITNESS_BUDGET = 60_000
"""The number of search states allowed for finding one key's linearization. It does not affect the verdict."""


@dataclass(frozen=True)
class Operations:
    """A table stored as columns, with one entry per operation in call order.

    `verb`, `key`, `outcome` and `text` are indices into `verbs`, `keys`, `outcomes` and `texts`.
    """

    number: list[int]
    """Negative for an operation between servers, whose own number may be that of a client's operation."""
    at: list[int]
    took: list[int]
    """The duration, or -1 if the operation never returned."""
    client: list[int]
    verb: list[int]
    key: list[int]
    outcome: list[int]
    text: list[int]
    verbs: list[str]
    keys: list[str]
    texts: list[str]
    outcomes: tuple[str, ...]
    involved: list[int]
    """The numbers of the operations involved in the violation."""
    total: int


@dataclass(frozen=True)
class Witness:
    """A linearization of the operations on one key, with their linearization points."""

    key: str
    operations: list[int]
    at: list[int]


@dataclass(frozen=True)
class Precedence:
    """Operation `before` returned at time `at`, and operation `after` was called later, at time `until`."""

    before: int
    after: int
    at: int
    until: int
    text: str


@dataclass(frozen=True)
class Contradiction:
    """The proof that one key is not linearizable: the orderings in `pairs` conflict."""

    key: str
    sentence: str
    because: list[str]  # further lines of explanation
    operations: list[int]
    bad: int
    """The number of the offending operation, or -1 if the explanation names none."""
    pairs: list[Precedence]


@dataclass(frozen=True)
class LinearizabilityResults:
    """The linearizability results of all keys."""

    witnesses: list[Witness]
    contradictions: list[Contradiction]
    note: str


def operations_of(recording: Recording, involved_ops: set[int]) -> Operations:
    """Build the table. If the history is too long, keep `involved_ops` and fill up with the earliest operations."""
    history = recording.run.history
    node_index = {name: number for number, name in enumerate(recording.nodes)}
    client_ops = [op for op in history if op.client in node_index]
    internal = [replace(op, op=-number) for number, op in enumerate(internal_ops_of(recording.run.failed), 1)]
    total = len(client_ops) + len(internal)
    if len(client_ops) > OPERATIONS_MAX:
        selected = sorted(client_ops, key=lambda op: (op.op not in involved_ops, op.op))[:OPERATIONS_MAX]
        client_ops = sorted(selected, key=lambda op: op.call)
    rows: list[Op | InternalOp] = [*client_ops, *internal]
    rows.sort(key=lambda op: op.call_ns)
    verbs, keys, texts = StringTable(), StringTable(), StringTable()
    return Operations(
        number=[op.op for op in rows],
        at=[microseconds(op.call_ns) for op in rows],
        took=[-1 if op.ret_ns is None else microseconds(op.ret_ns) - microseconds(op.call_ns) for op in rows],
        client=[node_index[op.client] for op in rows],
        verb=[verbs.intern(escape_and_truncate(op.f, 40)) for op in rows],
        key=[keys.intern(_key(op)) for op in rows],
        outcome=[OUTCOMES.index(op.outcome) for op in rows],
        text=[texts.intern(escape_and_truncate(format_op(op), _TEXT_MAX * 2)) for op in rows],
        verbs=verbs.strings,
        keys=keys.strings,
        texts=texts.strings,
        outcomes=OUTCOMES,
        involved=sorted(involved_ops.union(op.op for op in internal)),
        total=total,
    )


def _key(op: Op | InternalOp) -> str:
    return escape_and_truncate("(no key)" if op.key is None else op.key, _TEXT_MAX)


def check_linearizability(recording: Recording) -> LinearizabilityResults:
    """Check linearizability again, key by key, to collect the witnesses and contradictions."""
    run = recording.run
    is_checked = any(one.is_of("linearizable") and one.check not in run.model_check_names for one in run.checks)
    has_spec = any(spec in SPECS for spec in recording.specs.values())
    note = (
        "No linearization is shown, because finding one needs the model's sequential specification."
        if is_checked and not has_spec
        else ""
    )
    if internal_ops_of(run.failed):
        note = "Of the operations between servers, only those that show the violation are drawn."
    results = LinearizabilityResults(witnesses=[], contradictions=[], note=note)
    for history, spec in _histories(recording):
        try:
            _collect_results(history, spec, results)
        except HistoryError as error:
            results = replace(results, note=escape_and_truncate(error))
    return results


def _histories(recording: Recording) -> Iterator[tuple[History, Spec]]:
    """Yield each system's history with its sequential specification. A saved run may name one that is gone."""
    for name, spec in recording.specs.items():
        clients = {client for client in recording.run.clients if recording.systems.get(client, name) == name}
        if spec in SPECS and clients:
            yield recording.run.history.of_clients(clients), SPECS[spec]


def _collect_results(history: History, spec: Spec, results: LinearizabilityResults) -> None:
    if not len(history):
        return
    history, spec = spec.for_history(history)  # a specification may translate the history, or adapt itself to it
    decision = decide(history, spec, Budget(_WITNESS_BUDGET * 4))
    if decision.status == "fail":
        for part, proof in decision.failed:
            results.contradictions.append(_contradiction(part, spec.for_part(part), proof))
    failed_keys = {format_part(part) for part, _ in decision.failed}
    for part in split(history, spec):
        if format_part(part) not in failed_keys:
            order = decide_part(part, spec.for_part(part), Budget(_WITNESS_BUDGET))
            if order.status == "pass":
                results.witnesses.append(_witness(part, order))


def _witness(part: Subhistory, result: PartResult) -> Witness:
    """Place each linearization point at the operation's call or at the previous point, whichever is later."""
    numbers, at, latest = [], [], 0
    for index in result.order:
        op = part.op(index)
        latest = max(latest, op.call_ns)
        numbers.append(op.op)
        at.append(microseconds(latest))
    return Witness(escape_and_truncate(format_part(part).removeprefix("key "), _TEXT_MAX), numbers, at)


def _contradiction(part: Subhistory, spec: Spec, proof: PartResult) -> Contradiction:
    explanation = explain(part, spec, proof)
    # Each pair holds the indices of two operations. Skip pairs with -1, which stands for the key's initial state.
    pairs = [] if proof.certificate is None else [pair for pair in proof.certificate.real_time_pairs if min(pair) >= 0]
    return Contradiction(
        key=escape_and_truncate(format_part(part).removeprefix("key "), _TEXT_MAX),
        sentence=escape_and_truncate(explanation.sentence, 2000),
        because=[escape_and_truncate(line, 400) for line in explanation.because],
        operations=[op.op for op in explanation.ops],
        bad=-1 if explanation.revealing_op is None else explanation.revealing_op.op,
        pairs=[_precedence(part.op(before), part.op(after)) for before, after in pairs],
    )


def _precedence(before: Op, after: Op) -> Precedence:
    returned_ns = before.call_ns if before.ret_ns is None else before.ret_ns
    text = (
        f"{format_op(before)} returned at {format_return_time(before)}; "
        f"{format_op(after)} was called only at {format_call_time(after)}"
    )
    return Precedence(
        before=before.op,
        after=after.op,
        at=microseconds(returned_ns),
        until=microseconds(after.call_ns),
        text=escape_and_truncate(text, 400),
    )
