"""Implements `sim explain`, which analyses a failing run.

It finds the faults that the failure needs, and the point at which a passing run diverges from the failing one. It also
computes the causal trace, which is the short list of trace records that led to the violation.
"""

from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass

from sim.checks.verdict import Verdict
from sim.execution.identity import own_modules_of
from sim.execution.result import FiredFault, Run
from sim.execution.running import run
from sim.explore.attribution import Attribution, FaultTrials, attribute
from sim.explore.case import SeededScenario, YamlMapping, case_of
from sim.explore.debugger.errors import DebugError
from sim.explore.debugger.findings import Findings, findings_of
from sim.explore.debugger.state_trail import StateTrail, state_trail
from sim.explore.debugger.timeline import Timeline
from sim.explore.failure import FailureKind, failure_of_crash, failures_of
from sim.explore.fault_words import describe_fault
from sim.explore.row import RunSummary
from sim.explore.shrink import failure_of_run
from sim.explore.shrinking.materialise import (
    with_drawn_faults,
    with_literal_faults,
    with_literal_steps,
    with_literal_times,
    without_known,
)
from sim.explore.shrinking.network import effect_name, without_effects
from sim.explore.shrinking.stalls import fewest_stalls, listed_stalls, stories_of
from sim.explore.shrinking.tester import CandidateTester, OutOfBudget
from sim.explore.shrunk import DEFAULT_BUDGET, NotReproducible, ShrinkBudget
from sim.explore.traces.cross_layer_trace import causal_trace_of, layer_summary
from sim.explore.traces.divergence import Divergence, first_divergence, recorded_trace
from sim.explore.traces.layers import LayerView, layer_view_of
from sim.explore.traces.log import LogLine, fired_as, log_excerpt
from sim.explore.traces.records import TraceRecord
from sim.explore.traffic.story import Blame
from sim.explore.workers.pool import open_pool
from sim.output.card import STATUS_LABELS, html_table
from sim.scenario.choices import with_seed_choices
from sim.scenario.errors import ScenarioErrors
from sim.scenario.loader import LoadedScenario
from sim.world.crash_site import ModelCrash
from sim.world.output_mode import repeating
from sim.world.units import format_count, format_ns


@dataclass(frozen=True)
class ComparisonRun:
    """A run that is compared with the failing run. Both are identical until the virtual time `equal_ns`."""

    name: str
    passes: bool
    divergence: Divergence | None
    equal_ns: int


@dataclass(frozen=True)
class Explanation:
    """Why a seed fails."""

    seed: int
    kind: FailureKind
    verdict: Verdict
    attribution: Attribution | None
    """The faults that the failure needs; None if the budget ran out."""
    causal_trace: tuple[TraceRecord, ...]
    events: int
    """The number of records in the whole trace."""
    comparison: ComparisonRun | None
    layer_summary: str = ""
    """For a layered system, a sentence on which layers passed their own checks."""
    layer_view: LayerView | None = None
    fingerprint: str = ""
    """That of the failing run, which the verdict and the causal trace come from."""
    state: StateTrail | None = None
    """What last changed the fields of the node that gave the wrong answer."""
    log: tuple[LogLine, ...] = ()
    """The output of programs around the violation and its faults, with the clients' requests."""
    trials: FaultTrials | None = None
    """What was known of the faults when the budget ran out."""
    findings: Findings | None = None
    """What happened between and inside real programs."""
    origin_ns: int = 0
    """The time of the run from which the scenario's times count, and so those in `attribution`."""
    stalls: tuple[str, ...] = ()
    """A sentence on each stall that the failure needs. They describe a run that has only these stalls."""
    broken_assumptions: tuple[str, ...] = ()
    """How the faults of the run exceeded what its models tolerate."""

    def describe_fault(self, entry: YamlMapping) -> str:
        """Describe a fault of `attribution` or `trials`, on the same clock as everything else."""
        return describe_fault(entry, self.origin_ns)

    def describe(self, record: TraceRecord) -> str:
        """Describe a record, without its time."""
        return record.describe() if self.layer_view is None else self.layer_view.describe(record)

    def role_of(self, record: TraceRecord) -> str:
        """Return the layer and role of the record's node; empty for a system without layers."""
        return "" if self.layer_view is None else self.layer_view.role_of(record)

    def _repr_html_(self) -> str:
        attribution = self.attribution
        needed = () if attribution is None else (*attribution.needed, *attribution.contributing)
        network = "" if attribution is None else attribution.network_description
        notes = [f"needed: {text}" for text in (*map(self.describe_fault, needed), network) if text] or [
            "needed: no fault at all"
        ]
        if self.trials is not None:
            notes = [f"needed: {self.describe_fault(fault)}" for fault in self.trials.needed]
            notes.append(f"the budget ran out with {format_count(len(self.trials.undecided), 'fault')} undecided")
        notes += self.stalls
        if self.findings is not None and (story := self.findings.story) is not None:
            notes += [f"{format_ns(one.t_ns)}  {one.node}  {one.text}  {one.code}" for one in story.sightings]
            notes.append(story.conclusion)
        if attribution is not None and attribution.irrelevant:
            notes.append(f"not needed: {len(attribution.irrelevant)} other faults")
        notes += [
            f"{format_ns(step.record.t_ns)}  {step.text}: {'; '.join(change.text for change in step.changes)}"
            for step in (() if self.state is None else self.state.steps)
        ]
        layers = () if self.layer_view is None else ("layer",)
        rows = [
            (number, format_ns(record.t_ns), *(self.role_of(record) for _ in layers), self.describe(record))
            for number, record in enumerate(self.causal_trace, 1)
        ]
        title = f"{self.kind.check}  seed {self.seed}: events that led to it ({len(rows)} of {self.events:,} events)"
        summary = (self.layer_summary,) if self.layer_summary else ()
        header = ("", "at", *layers, "what")
        return html_table(
            title,
            commands=(),
            header=header,
            rows=rows,
            notes=(*summary, *notes, f"{STATUS_LABELS['fail']} {self.verdict.detail}"),
        )


@repeating()
@dataclass
class _Reruns:
    """What the reruns of a failure have shown. The fields stay valid if an interrupt or the budget ends the reruns."""

    case: SeededScenario
    trials: FaultTrials
    attribution: Attribution | None = None
    with_fewest_stalls: SeededScenario | None = None

    def find_necessary_faults(
        self,
        result: Run | None,
        suspects: list[FiredFault],
        tester: CandidateTester,
        seeds: int,
        on_progress: Callable[[str], None],
    ) -> None:
        self.case = case = _with_explicit_faults(self.case, result, tester)
        fixed = case if result is None else _with_explicit_workload(case, result, tester)
        if any(map(listed_stalls, fixed.faults)):
            on_progress("looking for the stalls that matter")
        self.with_fewest_stalls = fixed = fewest_stalls(fixed, tester, drops_faults=False)
        self.trials = trials = FaultTrials(_suspects_first(fixed.faults, result, suspects))
        left = "faults left to try: {} (Ctrl-C shows what is known)"
        trials.decide(fixed, tester, lambda: on_progress(left.format(len(trials.undecided))))
        self.attribution = attribute(fixed, tester, seeds)


def explain(
    loaded: LoadedScenario,
    seed: int,
    *,
    check: str | None = None,
    versus: int | None = None,
    seeds: int = 0,
    executor: str = "serial",
    budget: ShrinkBudget = DEFAULT_BUDGET,
    import_paths: tuple[str, ...] = (),
    follow: str = "",
    on_progress: Callable[[str], None] = lambda _: None,
) -> Explanation:
    """Explain the failure of a seed. `budget` limits the number of reruns and their total time.

    `follow` is a value to follow through real programs, in place of the one that the verdict names.
    Raises NothingToShrink if the seed passes. May also raise NotReproducible or PoolError.
    """
    kind, verdict, timeline = _failure_of_seed(loaded, seed, check)
    result, records = timeline.run, timeline.records
    on_progress("looking into the nodes")
    try:
        findings, state = findings_of(timeline, follow), state_trail(timeline)
    except DebugError:
        message = f"seed {seed} diverged when it was run again; try sim doctor {loaded.path}"
        raise NotReproducible(message) from None
    suspects = list(findings.suspects if findings else result.fired if result else ())
    user_modules = own_modules_of(loaded)
    pool = open_pool(executor, user_modules)
    case = without_known(case_of(loaded, seed), result, kind)
    try:
        tester = CandidateTester(
            pool, kind, runs=budget.runs, seconds=budget.seconds, user_modules=user_modules, import_paths=import_paths
        )
        reruns = _Reruns(case, FaultTrials(list(result.plan) if result else []))
        with suppress(OutOfBudget, KeyboardInterrupt):
            if budget.runs > 1:  # the tester gives no result for its last run
                reruns.find_necessary_faults(result, suspects, tester, seeds, on_progress)
    finally:
        pool.close(wait=False)
    case, trials, attribution = reruns.case, reruns.trials, reruns.attribution
    comparison = None if result is None else _compare(case, result, kind, attribution, versus)
    layer_view = layer_view_of(with_seed_choices(loaded, seed).scenario, seed)
    trace = tuple(causal_trace_of(records, verdict, layer_view))
    summary = "" if layer_view is None or result is None else layer_summary(result, verdict, trace, layer_view)
    if result is not None and (blame := _blame(result, attribution, trials)) != Blame():
        on_progress("looking into the nodes")
        findings = findings and findings_of(timeline, follow, blame)
        suspects = [*blame.needed, *(fault for fault in suspects if blame.is_undecided(fault))]
    return Explanation(
        seed=seed,
        kind=kind,
        verdict=verdict,
        attribution=attribution,
        causal_trace=trace,
        log=() if result is None else log_excerpt(result, verdict, suspects),
        events=len(records),
        comparison=comparison,
        layer_summary=summary,
        layer_view=layer_view,
        fingerprint=timeline.fingerprint,
        state=state,
        trials=trials if attribution is None else None,
        findings=findings,
        origin_ns=0 if result is None else result.origin_ns,
        broken_assumptions=() if result is None else result.broken_assumptions,
        stalls=() if reruns.with_fewest_stalls is None else stories_of(reruns.with_fewest_stalls),
    )


def _blame(result: Run, attribution: Attribution | None, trials: FaultTrials) -> Blame:
    """Return what the reruns have shown about the faults that fired."""
    needed = trials.needed if attribution is None else (*attribution.needed, *attribution.contributing)
    fired = fired_as(result, {fault["id"] for fault in needed})
    if attribution is None:
        return Blame(tuple(fired), tuple(fired_as(result, {fault["id"] for fault in trials.removable})))
    return Blame(tuple(fired), tuple(fault for fault in result.fired if fault not in fired))


def _failure_of_seed(loaded: LoadedScenario, seed: int, check: str | None) -> tuple[FailureKind, Verdict, Timeline]:
    timeline = Timeline(loaded, seed)
    if timeline.run is None:
        assert timeline.crash is not None
        kind = failure_of_crash(timeline.crash)
    else:
        kind = failure_of_run(timeline.run, check)
        timeline.verdict, timeline.violation = timeline.first_violation(kind.check)
    assert timeline.verdict is not None
    return kind, timeline.verdict, timeline


def _suspects_first(faults: list[YamlMapping], result: Run | None, suspects: list[FiredFault]) -> list[YamlMapping]:
    def rank(entry: YamlMapping) -> int:
        fired = [] if result is None else fired_as(result, {entry["id"]})
        return min((suspects.index(one) for one in fired if one in suspects), default=len(suspects))

    return sorted(faults, key=rank)


def _with_explicit_faults(case: SeededScenario, result: Run | None, tester: CandidateTester) -> SeededScenario:
    """Write the run's random faults into the scenario, in a form that gives the same run or at least still fails.

    `result` is None if the model raised an exception.
    """
    if result is None:
        candidates = [with_drawn_faults(case)]
    else:
        literal = with_literal_faults(case, result, tester.target_failure)
        candidates = [with_literal_times(literal, result), literal]
        for candidate in candidates:
            summary = _failing_summary(candidate, tester)
            if summary is not None and summary.fingerprint == result.fingerprint:
                return candidate
    failing = tester.accept_first_failing(candidates)
    if failing is None:
        raise NotReproducible(tester.why_not_reproduced(case))
    return failing


def _with_explicit_workload(case: SeededScenario, result: Run, tester: CandidateTester) -> SeededScenario:
    """Replace the random workload with the steps that the clients took, if that gives the very same violation.

    Removing a fault or changing the seed then does not change what the clients ask for.
    """
    literal = with_literal_steps(case, result)
    if literal is None or (summary := _failing_summary(literal, tester)) is None:
        return case
    return literal if any(summary.detail == verdict.detail for verdict in result.failed) else case


def _failing_summary(case: SeededScenario, tester: CandidateTester) -> RunSummary | None:
    return None if tester.accept_first_failing([case]) is None else tester.last_accepted_summary


def _compare(
    case: SeededScenario, failing: Run, kind: FailureKind, attribution: Attribution | None, versus: int | None
) -> ComparisonRun | None:
    """Compare the failing run with seed `versus`.

    If `versus` is None, remove the last needed fault and compare with that run. If the failure needs no fault, remove a
    needed network effect instead.
    """
    if versus is not None:
        other, name = case.with_seed(versus), f"seed {versus}"
    elif attribution is not None and attribution.needed:
        removed = attribution.needed[-1]
        other = case.with_faults([fault for fault in case.faults if fault["id"] != removed["id"]])
        name = f"the same run without {removed['id']}"
    elif attribution is not None and attribution.network_effects and not attribution.contributing:
        other = without_effects(case, attribution.network_effects[:1])
        name = f"the same run without {effect_name(attribution.network_effects[0])}"
    else:
        return None
    try:
        result = run(other.load(), other.seed, keep_trace=True)
    except ScenarioErrors as error:
        raise NotReproducible(f"{name} is not a valid scenario: {error.problems[0].message}") from None
    except ModelCrash as error:
        raise NotReproducible(f"in {name}, {error.site.say()}") from None
    records = recorded_trace(failing).records
    divergence = first_divergence(records, recorded_trace(result).records)
    equal_ns = (
        0
        if divergence is None or not divergence.equal_records
        else records[min(divergence.equal_records, len(records)) - 1][0]
    )
    return ComparisonRun(name, kind not in failures_of(result), divergence, equal_ns)
