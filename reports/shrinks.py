"""Prints the result of `sim shrink`: the reduction steps, the remaining faults and the files written."""

from rich.console import Console
from rich.text import Text

from sim.explore.regression_files import SavedFiles, scenario_text, with_name_and_seed
from sim.explore.shrunk import Shrunk
from sim.output.visible import escape_invisible
from sim.scenario.yaml_writer import one_line_yaml
from sim.world.units import format_count


def show_shrunk(out: Console, result: Shrunk, saved_files: SavedFiles | None) -> None:
    """Print the result. If no file was written, also print the reduced scenario."""
    out.print(Text(f"{result.kind.check}  seed {result.seed}  {result.runs} runs", "bold"))
    for step in result.steps:
        out.print(f"  {step}")
    before, after = result.size_before, result.size_after
    summary = ", ".join(before.changes(after)) or "nothing could be removed"
    if before.events and after.events not in (0, before.events):  # a run that crashed has no event count
        ratio = before.events / after.events
        summary += f"; {before.events:,} -> {after.events:,} events" + (
            f" ({ratio:,.0f} times fewer)" if ratio >= 2 else ""
        )
    out.print(f"  in all      {summary}")
    if not result.is_minimal:
        reason = "INTERRUPTED" if result.interrupted else "the budget ran out"
        out.print(Text(f"  {reason}: a larger --runs or --for may shrink it further", "yellow"))
    _show_needed(out, result)
    for note in () if result.result is None else result.result.broken_assumptions:
        out.print(Text(f"  note        {note}", "yellow"))
    out.print(Text.assemble(("FAIL", "bold red"), f"  {result.run_summary.detail}"))
    if saved_files is None:
        name = str(result.case.data["name"])  # `case` is the reduced scenario with its seed
        out.print(Text(scenario_text(result, with_name_and_seed(result.case, name)), ""))
        return
    out.print(f"  Scenario   sim run {saved_files.scenario}")
    if saved_files.test is not None:
        out.print(f"  Test       pytest {saved_files.test}")


def _show_needed(out: Console, result: Shrunk) -> None:
    """Print the remaining faults and the network conditions that the failure needs."""
    remaining = len(result.needed)
    removed = max(0, result.size_before.faults - remaining)  # shrinking can turn message loss into faults
    necessity = (
        f"without {'it' if remaining == 1 else 'any one of them'} the run passes"
        if result.is_minimal and remaining
        else ""
    )
    count_text = format_count(remaining, "fault") if remaining else describe_no_fault(result.network_description)
    if result.is_minimal:
        noun = "other" if remaining else "fault"
        others = (
            (f"1 {noun} changes nothing" if removed == 1 else f"{removed} {noun}s change nothing") if removed else ""
        )
        out.print(Text("  needed      " + "; ".join(part for part in (count_text, necessity, others) if part)))
    else:
        without = f"; it fails without {format_count(removed, 'other' if remaining else 'fault')}" if removed else ""
        out.print(Text(f"  left        {count_text}{without}"))
    notes = dict(result.duration_notes)
    for index, fault in enumerate(result.needed):
        note = f"  ({notes[index]})" if index in notes else ""
        out.print(Text(f"              {one_line_yaml(fault)}{note}"))
    for sentence in () if result.interrupted else result.stalls:
        out.print(Text(f"  stall       {escape_invisible(sentence)}"), soft_wrap=True)
    if remaining and result.network_description:
        out.print(Text(f"  and         {result.network_description}"))


def describe_no_fault(network: str) -> str:
    """Describe a failure that occurs without any injected fault."""
    return f"no fault; {network}" if network else "no fault at all"
