"""Prints the result of `sim search`, and the comparison of search strategies from `sim mutants --strategy`."""

from collections.abc import Sequence

from rich.console import Console
from rich.text import Text

from reports.sweeps import format_median_interval
from reports.tables import show_table
from sim.explore.kill_matrix.strategy_comparison import StrategyComparison, StrategyResult
from sim.explore.searching.search import SearchResult


def show_search(out: Console, name: str, search: SearchResult, files: Sequence[str]) -> None:
    """Print the failures in order of discovery. A feature is a coverage fact, such as "this message type was lost"."""
    interrupted = "  INTERRUPTED" if search.interrupted else ""
    out.print(
        Text(f"{name}  {search.strategy}  {search.runs:,} runs  {search.features:,} features{interrupted}", "bold")
    )
    half = search.runs // 2
    early = sum(search.new_features_per_run[:half])
    late = sum(search.new_features_per_run[half:])
    out.print(f"  novelty     {early:,} new coverage features in the first half of the runs, {late:,} in the second")
    if search.strategy_summary:
        out.print(Text(f"  {search.strategy:<11} {search.strategy_summary}"))
    if search.findings:
        body = [
            (Text(failure.kind.check, "bold red"), str(failure.run), failure.row.detail_of(failure.kind))
            for failure in search.findings
        ]
        show_table(out, ("found", "run", "how"), body, right_aligned=(1,))
    for file in files[:5]:
        out.print(f"  Reproduce  sim run {file}")
    mark = ("FAIL", "bold red") if search.findings else ("PASS", "green")
    out.print(Text.assemble(mark, f"  {len(search.findings)} kinds of failure found in {search.runs:,} runs"))


def show_strategy_comparison(
    out: Console, results: Sequence[StrategyResult], comparisons: Sequence[StrategyComparison]
) -> None:
    """Print a row per strategy and mutant (a deliberate bug), then the statistically significant differences."""
    body = []
    for result in results:
        if result.not_run_reason:
            body.append((result.mutant, result.strategy, "-", "-", "", ""))
            continue
        hits = sum(repetition.found for repetition in result.detection_times)
        median = "-" if result.median_runs_to_detect is None else str(result.median_runs_to_detect)
        interval = format_median_interval(result.median_runs_interval)
        body.append(
            (
                result.mutant,
                result.strategy,
                f"{hits} of {len(result.detection_times)}",
                median,
                interval,
                f"{result.cpu_s:.1f}",
            )
        )
    show_table(out, ("mutant", "strategy", "found", "runs", "95%", "CPU s"), body, right_aligned=(2, 3, 4, 5))
    for problem in dict.fromkeys(result.not_run_reason for result in results if result.not_run_reason):
        out.print(Text(f"  -: {problem}"))
    significant = [comparison for comparison in comparisons if comparison.corrected_p < 0.05]
    for pair in significant:
        p = f"p {pair.p:.2g}, {pair.corrected_p:.2g} for {len(comparisons)} comparisons"
        out.print(f"  {pair.mutant}: {pair.first_strategy} and {pair.second_strategy} differ ({p})")
    if not significant:
        out.print(f"  no two strategies differ by more than chance explains ({len(comparisons)} comparisons, Holm)")
