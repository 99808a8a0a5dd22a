"""The check `linearizable`: each operation appears to take effect at one instant between its call and its return.

The function `decide` does the work, one part (usually one key) at a time. This module turns the result into a verdict.

A configuration is one state of the search. A witness is the legal order that proves a pass.
"""

import json
import shlex
from collections.abc import Iterable, Sequence
from dataclasses import replace
from typing import Annotated, Self

from pydantic import Field

from sim.checks.budget import Budget
from sim.checks.check import Check, CheckContext, NotApplicable, RunRecord
from sim.checks.columns import OK
from sim.checks.history import INITIAL_CLIENT, History, HistoryError, Op
from sim.checks.linearizability.decision import Decision
from sim.checks.linearizability.explain import Explanation, explain, format_part
from sim.checks.linearizability.online import OnlineChecker
from sim.checks.linearizability.portfolio import Algorithm, decide
from sim.checks.notation import format_datum, format_name
from sim.checks.specs import SPECS
from sim.checks.specs.spec import Spec
from sim.checks.timeline import FaultSpan, format_id, format_op, format_return_time, timeline
from sim.checks.values import strictly_equal
from sim.checks.verdict import InternalOp, Verdict
from sim.world.operations import OperationRow

_SHOWN_MAX = 16
"""A verdict includes a timeline if it involves at most this many operations."""
_HINT_MAX = 10_000
"""A failing part is checked again with a guessed initial value, if it has at most this many operations."""


class Linearizable(Check):
    """Every operation appears to take effect at one instant. The search examines at most `budget` configurations.

    Example: ``linearizable: {budget: 100000}``
    """

    name = "linearizable"

    def __init__(self, spec: Spec, budget: int = 500_000) -> None:
        self._spec = spec
        self._budget = budget
        self._online = OnlineChecker(spec) if OnlineChecker.supports(spec) else None

    @classmethod
    def from_scenario(
        cls, context: CheckContext, /, budget: Annotated[int, Field(strict=True, ge=1, le=10**9)] = 500_000
    ) -> Self | None:
        if context.spec is None:
            if cls.name in context.model_checks:  # the model records a history of its own, and checks that
                return None
            raise NotApplicable("no model of this scenario has a history to check")
        return cls(SPECS[context.spec], budget)

    @property
    def violated(self) -> bool:
        return self._online is not None and self._online.violated

    def follow(self, row: OperationRow, *, returned: bool) -> None:
        if self._online is not None:
            self._online.on_operation(row, returned=returned)

    def conclude(self, record: RunRecord) -> Verdict:
        """Return the verdict. It is unknown if the history does not fit the specification."""
        try:
            return judge(record.history, self._spec, Budget(self._budget), record.faults)
        except HistoryError as error:
            return Verdict(self.name, "unknown", str(error), kind="history")


def why_nothing_to_judge(history: History, spec: Spec) -> str:
    """If every order of this history would pass, return the reason. Otherwise return an empty string."""
    if not len(history):
        return "no operation was called, so nothing was judged"
    columns = history.columns
    if OK not in columns.outcome:
        return "no operation was completed, so nothing was judged"
    blind_writes = {history.verbs.find(verb) for verb in spec.blind_writes}
    acknowledgements = {history.values.find(None), history.values.find(True)}
    informative = (
        outcome == OK and not (f in blind_writes and result in acknowledgements)
        for outcome, f, result in zip(columns.outcome, columns.f, columns.result, strict=True)
    )
    return (
        ""
        if any(informative)
        else "nothing was read, so nothing was judged: a history of only writes is valid in any order"
    )


def judge(
    history: History,
    spec: Spec,
    budget: Budget,
    faults: Sequence[FaultSpan] = (),
    algorithm: Algorithm = "auto",
    *,
    all_parts: bool = False,
    hint: bool = False,
) -> Verdict:
    """Return the verdict on a history. With `all_parts`, explain every part that fails.

    With `hint`, a note names an initial value that would explain the failure. Raises HistoryError if the history does
    not fit the specification.
    """
    reason = why_nothing_to_judge(history, spec)
    if reason:
        return Verdict(Linearizable.name, "unknown", reason, kind="history", notes=history.notes)
    decision = decide(history, spec, budget, algorithm, all_parts=all_parts)
    if decision.status == "fail":
        verdict = _fail(decision, history, spec, faults)
        return replace(verdict, notes=(*verdict.notes, *_hints(decision, spec, guess_initial=hint)))
    detail = format_pass(decision, history) if decision.status == "pass" else format_unknown(decision)
    name, notes = Linearizable.name, history.notes
    return Verdict(
        name, decision.status, detail, kind="history", algorithm=decision.algorithm, work=decision.work, notes=notes
    )


def with_internal_ops(verdict: Verdict, history: History) -> Verdict:
    """Adapt a verdict on a history that a check has recorded between servers, so that reports can show its operations.

    `involved` would refer to the clients' operations. Each `record` in `history` must be as `InternalOp` defines it.
    """
    ops = tuple(
        InternalOp(
            op.op, op.client, op.f, format_name(op.key), format_op(op), op.outcome, op.call_ns, op.ret_ns, op.record
        )
        for op in history
        if op.op in verdict.involved
    )
    return replace(verdict, involved=(), internal_ops=ops, evidence=tuple(sorted({op.record for op in ops})))


def _fail(decision: Decision, history: History, spec: Spec, faults: Sequence[FaultSpan]) -> Verdict:
    explanation = decision.explain()
    drawing = timeline(_as_recorded(history, explanation.ops), faults) if len(explanation.ops) <= _SHOWN_MAX else []
    if len(decision.failed) > 1:
        _, spec = spec.for_history(history)  # `decision.spec` is prepared for the first part only
    others = [explain(part, spec.for_part(part), result).sentence for part, result in decision.failed[1:]]
    return Verdict(
        Linearizable.name,
        "fail",
        _with_recorded_verbs(explanation, history, decision.part.history if decision.part else history),
        kind="history",
        algorithm=decision.algorithm,
        work=decision.work,
        involved=tuple(op.op for op in explanation.ops),
        at_ns=None if explanation.revealing_op is None else explanation.revealing_op.ret_ns,
        notes=history.notes,
        because=(*explanation.because, *drawing, *others),
    )


def _with_recorded_verbs(explanation: Explanation, history: History, checked: History) -> str:
    """Return the sentence with the verbs that the clients called. A ``list``, say, is `checked` as reads."""
    sentence = explanation.sentence
    for op in explanation.ops if checked is not history else ():
        if f"{format_id(op)} " in sentence:
            recorded = history.op(history.columns.op.index(op.op))
            sentence = sentence.replace(f"{format_id(op)} ", f"{format_id(recorded)} ")
    return sentence


def _as_recorded(history: History, ops: Iterable[Op]) -> list[Op]:
    """Return the operations as the clients recorded them.

    The specification may have translated them: an object store, for example, is checked as registers.
    """
    by_number: dict[int, Op] = {}
    for op in ops:
        recorded = history.op(history.columns.op.index(op.op))
        unchanged = recorded.outcome != op.outcome or (recorded.f, recorded.arg, recorded.result) == (
            op.f,
            op.arg,
            op.result,
        )
        by_number[op.op] = op if unchanged else recorded
    return list(by_number.values())


def _hints(decision: Decision, spec: Spec, *, guess_initial: bool) -> list[str]:
    """Return notes on possible mistakes in the recording, as opposed to bugs in the system."""
    from sim.checks.linearizability.initial_state import guess_initial_value

    part, result = decision.part, decision.part_result
    assert part is not None, "a failed decision names a part"
    assert result is not None, "a failed part has a result"
    if result.certificate is not None and result.certificate.kind == "thin-air":  # a value that nobody wrote
        seen = result.certificate.value
        equal = [arg for arg in part.arg if arg == seen and not strictly_equal(arg, seen)]
        if equal:
            read, written = format_datum(seen), format_datum(equal[0])
            return [f"{read} was read and {written} was written: values of two types are never the same"]
    value = guess_initial_value(part, spec) if guess_initial and len(part) <= _HINT_MAX else None
    if value is None:
        return []
    initial = {str(part.name): value} if len(part.history.keys) > 1 else value
    option = shlex.quote(json.dumps(initial, default=list))
    passes = f"{format_part(part)} would pass with the initial value {format_datum(value)}"
    return [f"{passes}; to set it, use --initial {option}"]


def format_pass(decision: Decision, history: History) -> str:
    unknown = history.count("unknown")
    synthetic = history.columns.client.count(history.clients.find(INITIAL_CLIENT))
    size = f"{len(history) - synthetic:,} operations ({unknown:,} unknown)"
    parts = "1 key" if decision.part_count == 1 else f"{decision.part_count:,} keys"
    return f"{parts}, {size}, {decision.algorithm}, witness replayed"


def format_unknown(decision: Decision) -> str:
    """Describe how far the search got."""
    part, result = decision.part, decision.part_result
    assert part is not None, "an unknown decision names a part"
    assert result is not None, "an undecided part has a result"
    done = [i for i in range(len(part)) if not part.unknown[i]]
    undecided = [i for i in done if part.ret[i] >= result.legal_until_event]
    before = max((i for i in done if part.ret[i] < result.legal_until_event), key=part.ret.__getitem__, default=None)
    last = "its beginning" if before is None else format_return_time(part.op(before))
    stopped = f" (stopped by the {decision.exceeded_limit}; not reproducible)" if decision.exceeded_limit else ""
    return (
        f"{format_part(part)} is undecided after {decision.work:,} configurations{stopped}: linearizable up to "
        f"{last}, {len(undecided):,} of {len(done):,} operations undecided; "
        f"{decision.parts_passed:,} of {decision.part_count:,} keys pass"
    )
