"""Prints the result of `sim explain`: the faults that a failure needs, the events that led to it, and the violation."""

from collections.abc import Sequence
from dataclasses import replace

from rich.console import Console
from rich.text import Text

from reports.programs import findings_lines
from reports.shrinks import describe_no_fault
from reports.tables import show_table
from sim.explore.attribution import Attribution, FaultTrials
from sim.explore.case import YamlMapping
from sim.explore.debugger.state_trail import StateTrail
from sim.explore.explain import ComparisonRun, Explanation
from sim.explore.fault_words import describe_fault
from sim.explore.statistics import format_percent
from sim.output.visible import escape_invisible
from sim.world.units import format_count, format_ns

_UNDECIDED_MAX = 4


def show_explanation(out: Console, explanation: Explanation) -> None:
    out.print(Text(f"{explanation.kind.check}  seed {explanation.seed}", "bold"))
    if explanation.layer_summary:
        out.print(Text(f"  {explanation.layer_summary}"))
    if explanation.attribution is not None:
        _show_attribution(out, explanation.attribution, explanation.origin_ns)
    elif explanation.trials is not None:
        _show_trials(out, explanation.trials, explanation.origin_ns)
    _show_stalls(out, explanation.stalls)
    if not explanation.verdict.is_of("verify") or explanation.findings is None:  # no record leads to an assertion
        out.print(f"  events that led to it ({len(explanation.causal_trace)} of {explanation.events:,} events)")
        _show_causal_trace(out, explanation)
    for text in () if explanation.findings is None else findings_lines(explanation.findings):
        out.print(Text(f"  {escape_invisible(text)}", "" if text.startswith(" ") else "bold"), soft_wrap=True)
    if explanation.state is not None:
        _show_state(out, explanation.state)
    if explanation.comparison is not None:
        _show_comparison(out, explanation.comparison)
    if explanation.log:
        out.print("  output, requests and faults (`sim report` shows all)")
        for line in explanation.log:
            out.print(Text(f"  {escape_invisible(str(line))}"), no_wrap=True, overflow="ellipsis")
    for note in explanation.broken_assumptions:
        out.print(Text(f"  {note}", "yellow"))
    verdict = explanation.verdict
    out.print(Text.assemble(("FAIL", "bold red"), f"  {verdict.detail}"))
    for text in verdict.because if verdict.internal_ops or any(map(verdict.is_of, ("verify", "deadlock"))) else ():
        out.print(Text(f"      {escape_invisible(text)}"))


def _show_stalls(out: Console, sentences: tuple[str, ...]) -> None:
    if sentences:
        out.print(Text("  the stalls that matter, in a run that has no others", "bold"))
    for sentence in sentences:
        out.print(Text(f"    {escape_invisible(sentence)}"), soft_wrap=True)


def _show_trials(out: Console, trials: FaultTrials, origin_ns: int) -> None:
    lines = [("needed", describe_fault(fault, origin_ns)) for fault in trials.needed]
    undecided = trials.undecided
    if trials.passes:
        seeds = format_count(trials.passes, "seed")
        lines.append(("likely", f"{describe_fault(undecided[0], origin_ns)}; without it, no such failure in {seeds}"))
        undecided = undecided[1:]
    if trials.removable:
        lines.append(("not needed", f"{_ids(trials.removable)}: it fails without any one of these"))
    lines += [("not tried", describe_fault(fault, origin_ns)) for fault in undecided[:_UNDECIDED_MAX]]
    if undecided[_UNDECIDED_MAX:]:
        lines.append(("not tried", _ids(undecided[_UNDECIDED_MAX:])))
    for label, text in lines:
        out.print(Text(f"  {label:<12}{text}"))
    out.print("  the budget ran out before all necessary faults were found; increase --runs or --for")


def _show_causal_trace(out: Console, explanation: Explanation) -> None:
    """Print a line per event. In a layered system, add a heading whenever the layer changes."""
    width = max((len(format_ns(record.t_ns)) for record in explanation.causal_trace), default=0)
    layer = ""
    for number, record in enumerate(explanation.causal_trace, 1):
        record_layer = explanation.role_of(record).partition("/")[0]
        if record_layer and record_layer != layer:
            layer = record_layer
            out.print(Text(f"  {'':>3}  {'':>{width}}  in {record_layer}", "bold"))
        role = explanation.role_of(record).partition("/")[2]
        indent = "" if explanation.layer_view is None else "  "
        prefix = f"{indent}{role}  " if role else indent
        text = explanation.describe(replace(record, lie=None))
        out.print(Text(f"  {number:>3}  {format_ns(record.t_ns):>{width}}  {prefix}{text}"))
        for line in () if record.lie is None else record.lie.lines():
            out.print(Text(f"  {'':>3}  {'':>{width}}  {indent}    {line}", "bold"))


def _show_state(out: Console, trail: StateTrail) -> None:
    answer = f"record {trail.answer.number} at {format_ns(trail.answer.t_ns)}"
    out.print(Text(f"  what last changed the fields of {trail.node}, up to {answer}"))
    for step in trail.steps:
        out.print(Text(f"    {format_ns(step.record.t_ns)}  {step.text}"))
        for change in step.changes:
            out.print(Text(f"        {change.text}"))
            if change.line:
                out.print(Text(f"          {change.line}", "dim"))


def _requirements(attribution: Attribution, origin_ns: int) -> list[str]:
    """Describe the faults and network conditions that together cause the failure."""
    alternatives = f", or any one of {_ids(attribution.alternatives)} in its place" if attribution.alternatives else ""
    parts = [describe_fault(fault, origin_ns) for fault in attribution.needed]
    parts += [describe_fault(fault, origin_ns) + alternatives for fault in attribution.contributing]
    return (
        [*parts, *([attribution.network_description] if attribution.network_description else [])]
        if parts
        else [describe_no_fault(attribution.network_description)]
    )


def _show_attribution(out: Console, attribution: Attribution, origin_ns: int) -> None:
    for number, text in enumerate(_requirements(attribution, origin_ns)):
        out.print(Text(f"  {'and' if number else 'needed':<12}{text}"))
    if irrelevant := attribution.irrelevant:
        out.print(f"  not needed  {len(irrelevant)} other{'s' if len(irrelevant) > 1 else ''}: {_ids(irrelevant)}")
    if attribution.paired_comparisons:
        # Each line compares runs of the same seeds with and without one fault. The column "only one" counts the seeds
        # that fail only with the fault, and those that fail only without it. `p` is the p-value of the difference.
        body = [
            (
                paired.fault,
                format_percent(paired.with_it / paired.seeds),
                format_percent(paired.without_it / paired.seeds),
                f"{paired.only_with} : {paired.only_without}",
                f"{paired.p:.2g}",
            )
            for paired in attribution.paired_comparisons
        ]
        header = (
            f"over {attribution.paired_comparisons[0].seeds} seeds",
            "fails with",
            "fails without",
            "only one",
            "p",
        )
        show_table(out, header, body, right_aligned=(1, 2, 3, 4))


def _ids(faults: Sequence[YamlMapping]) -> str:
    names = [str(fault["id"]) for fault in faults]
    return ", ".join(names[:8]) + (f" and {len(names) - 8} more" if len(names) > 8 else "")


def _show_comparison(out: Console, comparison: ComparisonRun) -> None:
    """Print the first point at which the failing run differs from the comparison run."""
    name = comparison.name if comparison.passes else f"{comparison.name} (which fails too)"
    if comparison.divergence is None:
        out.print(f"  {name}: the same from beginning to end")
        return
    divergence = comparison.divergence
    out.print(
        f"  against {name}: equal up to {format_ns(comparison.equal_ns)} ({divergence.equal_records:,} events), then"
    )
    out.print(Text(f"    the failing run  {_without_ns(divergence.left.description)}"))
    out.print(Text(f"    the other        {_without_ns(divergence.right.description)}"))


def _without_ns(text: str) -> str:
    """Remove the timestamp, which two spaces separate from the rest of a formatted record."""
    return text.partition("  ")[2] or text
