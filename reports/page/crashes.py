"""Renders the result of `sim crash` as a page: the workload's calls in a row, and the findings."""

from collections.abc import Sequence

from reports.crashes import coverage_lines, finding_lines, format_call, headline, label_of, remarks
from reports.page.document import LabelledValue, render_page
from reports.page.text import escape_and_truncate
from sim.execution import run_files
from sim.explore.crashes.result import CrashResult

_TEXT_MAX = 600


def crashes_page(result: CrashResult, repeats: Sequence[str]) -> str:
    """`repeats` has, for each finding, the command that runs the check on its saved disk."""
    test = result.test
    commands = [(role, getattr(test, role)) for role in ("setup", "workload", "check") if getattr(test, role)]
    facts = [*commands, *coverage_lines(result), *remarks(result)]
    return render_page(
        "crashes",
        {},
        title=f"crash points: {_safe(headline(result))}",
        result=result,
        sentence=_safe(headline(result)),
        numbers=[
            LabelledValue(
                "crash points",
                f"{len(result.points):,}",
                f"{sum(bool(point.findings) for point in result.points):,} fail",
            ),
            LabelledValue("disks checked", f"{result.coverage.checked:,}", f"of {result.coverage.states:,} states"),
            LabelledValue("file system", test.filesystem, f"seed {test.seed}"),
        ],
        facts=[LabelledValue(name, _safe(text)) for name, text in facts],
        versions=[LabelledValue(name, _safe(text)) for name, text in run_files.versions().items()],
        repeats=repeats,
        text=_safe,
        format_call=format_call,
        finding_lines=finding_lines,
        label_of=label_of,
    )


def _safe(text: str) -> str:
    return escape_and_truncate(text, _TEXT_MAX)
