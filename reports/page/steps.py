"""Renders the result of `sim crash SCENARIO` as a page: each operation as a row of steps, and the findings."""

import shlex
from collections.abc import Sequence

from reports.page.document import LabelledValue, render_page
from reports.page.text import escape_and_truncate
from reports.steps import coverage_lines, headline
from sim.execution import run_files
from sim.explore.steps.faults import changes_of
from sim.explore.steps.result import StepResult
from sim.steps.step import Step

_TEXT_MAX = 600


def steps_page(result: StepResult, files: Sequence[str]) -> str:
    """`files` has the saved scenario of each finding."""
    places = result.places
    return render_page(
        "steps",
        {},
        title=f"{result.name}: {_safe(headline(result))}",
        result=result,
        sentence=_safe(headline(result)),
        numbers=[
            LabelledValue("steps", f"{len(places):,}", f"{sum(bool(place.findings) for place in places):,} fail"),
            LabelledValue("runs", f"{result.runs:,}", f"of {sum(one.planned for one in result.tallies.values()):,}"),
            LabelledValue("scenario", result.name, f"seed {result.seed}"),
        ],
        facts=[LabelledValue(name, _safe(text)) for name, text in coverage_lines(result)],
        versions=[LabelledValue(name, _safe(text)) for name, text in run_files.versions().items()],
        files=[shlex.quote(file) for file in files],
        text=_safe,
        caption=_caption,
    )


def _caption(step: Step) -> str:
    """A reply stands beside its request, so it needs no name."""
    if step.kind == "reply":
        return f"reply: {step.outcome}"
    return (step.text if step.kind in ("file", "write") else step.name) + changes_of(step)


def _safe(text: str) -> str:
    return escape_and_truncate(text, _TEXT_MAX)
