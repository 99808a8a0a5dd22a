"""Renders one run as an HTML page, with its verdict, the commands that reproduce it, and the data for its diagrams.

The causal trace is the subset of trace records that led to the violation.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import cast

from reports.page.bands import StateVariable, state_variables
from reports.page.causal_trace import (
    InitialWindow,
    TraceLine,
    causal_records,
    initial_window,
    main_verdict,
    split_at_violation,
    trace_lines_of,
)
from reports.page.clock import NS_PER_MICROSECOND, microseconds
from reports.page.document import LabelledValue, render_page
from reports.page.fields import FieldChanges, field_changes_of
from reports.page.lanes import FaultBar, Lane, fault_bars_of, lanes_of
from reports.page.layers import LayerBand, layer_bands_of
from reports.page.marks import Marks, marks_of
from reports.page.messages import Messages, messages_of, payload_types
from reports.page.needed_faults import NeededFaults
from reports.page.operations import LinearizabilityResults, Operations, check_linearizability, operations_of
from reports.page.programs import lead_of, log_lines
from reports.page.recording import Recording, gc_paused, record
from reports.page.sampling import SamplingFocus, fully_sampled_groups, sample_records
from reports.page.series import MessageCounts, message_counts
from reports.page.string_table import BoundedStringTable
from reports.page.text import escape_and_truncate, escape_and_truncate_lines
from sim.checks.verdict import Verdict
from sim.execution.result import Run
from sim.explore.commands import shrink_command
from sim.explore.traces.cross_layer_trace import layer_summary
from sim.explore.traces.log import fired_as
from sim.explore.traces.records import TraceRecord
from sim.scenario.loader import LoadedScenario
from sim.scenario.yaml_text import Data
from sim.scenario.yaml_writer import one_line_yaml
from sim.world import trace as codes
from sim.world.units import MS, format_count, format_ns

PAYLOAD_TEXT_BYTES_MAX = 190_000
"""The size limit for the formatted fields of all messages and events together."""
_END_TO_END = "end to end"  # the group of the checks that belong to no layer


@dataclass(frozen=True)
class InFlight:
    """The messages still in flight at the end of the run, as a table stored in columns."""

    at: list[int]  # the send time
    route: list[int]  # sender's index * number of nodes + receiver's index
    kind: list[str]


@dataclass(frozen=True)
class RunData:
    """The input of the page's script. Times are in microseconds, and `tick_ns` is that unit in ns."""

    tick_ns: int
    end: int
    settle: int
    """The start of the settle phase, in which all faults are healed."""
    view: InitialWindow
    lanes: list[Lane]  # one diagram row per node
    faults: list[FaultBar]
    messages: Messages
    flights: InFlight
    marks: Marks  # points on the lanes, such as events, timers and crashes
    contents: list[str]  # the formatted fields of messages and events
    bands: list[StateVariable]
    operations: Operations
    judged: LinearizabilityResults
    series: MessageCounts
    story: list[TraceLine]
    """The causal trace."""
    seed: str
    needs: NeededFaults
    layers: list[LayerBand]  # for a system that is built from several protocol layers
    fields: FieldChanges


@dataclass(frozen=True)
class CheckLine:
    """A verdict, prepared for display."""

    status: str
    name: str
    detail: str
    because: list[str]  # further lines of explanation


@dataclass(frozen=True)
class CheckGroup:
    """The checks of one layer that passed or had nothing to judge. The page shows them folded."""

    name: str
    summary: str
    lines: list[CheckLine]


@dataclass(frozen=True)
class ShellCommand:
    """A labelled shell command that the reader can copy."""

    label: str
    text: str


def run_page(loaded: LoadedScenario, seed: int) -> str:
    """Run a scenario with one seed and return its HTML page. Raise ModelCrash if a model raises an exception."""
    return page_of(record(loaded, seed))


@gc_paused()
def page_of(recording: Recording, needs: NeededFaults | None = None) -> str:
    """Return the HTML page of a recorded run.

    `needs` lists the faults without which the violation would not occur. The page highlights them.
    """
    recording.use_model_names()
    verdict = main_verdict(recording)
    needs = needs or NeededFaults()
    if (lead := lead_of(recording, verdict, needs)) is None:
        records = causal_records(recording, verdict)
        view = initial_window(recording, verdict, records)
        needed = fired_as(recording.run, {*needs.needed, *needs.contributing}) if recording.connections else []
        view = replace(view, since=min([view.since, *(microseconds(max(0, one.inject_ns - MS)) for one in needed)]))
    else:
        records, view = [recording.records[line.record - 1] for line in lead.lines if line.record > 0], lead.view
    data, left_out = _run_data(recording, verdict, records, view, needs)
    data = data if lead is None else replace(data, story=lead.lines)
    run = recording.run
    checks, check_groups = _grouped_checks(recording)
    return render_page(
        "run",
        data,
        title=escape_and_truncate(f"{run.verdict.upper()}: {run.scenario} seed {run.seed}"),
        run=run,
        name=escape_and_truncate(run.scenario),
        about=escape_and_truncate(recording.loaded.scenario.about, 600),
        verdict=run.verdict,
        main_check=None if verdict is None else _check_line(verdict, 700),
        checks=checks,
        check_groups=check_groups,
        summary=escape_and_truncate(_checks_summary(run), 400),
        commands=_commands(recording),
        expected=escape_and_truncate(run.expect.replace("violates", "to violate"), 80) if run.expect != "pass" else "",
        numbers=_headline_numbers(run),
        facts=_facts(recording),
        lead=lead,
        story=split_at_violation(recording, verdict, data.story, view),
        needs=data.needs.sentence,
        layer_summary=escape_and_truncate(_layer_summary(recording, verdict, records), 900),
        notes=[escape_and_truncate(note, 400) for note in run.notes if note not in run.broken_assumptions],
        broken_assumptions=[escape_and_truncate(note, 700) for note in run.broken_assumptions],
        printed=log_lines(run, view),
        left_out=[escape_and_truncate(recording.missing, 600), *left_out] if recording.missing else left_out,
        plan=[escape_and_truncate(one_line_yaml(cast("Data", entry)), 400) for entry in run.plan],
        scenario=escape_and_truncate_lines(recording.loaded.text),
    )


def _run_data(
    recording: Recording, verdict: Verdict | None, records: list[TraceRecord], view: InitialWindow, needs: NeededFaults
) -> tuple[RunData, list[str]]:
    run = recording.run
    type_by_record = payload_types(recording)
    causal_trace = {entry.number for entry in records}
    focus = SamplingFocus(
        causal_trace, view.since * NS_PER_MICROSECOND, view.until * NS_PER_MICROSECOND, view.violation is not None
    )
    sampled = sample_records(recording, focus, type_by_record)
    contents = BoundedStringTable(PAYLOAD_TEXT_BYTES_MAX)
    node_index = {name: number for number, name in enumerate(recording.nodes)}
    data = RunData(
        tick_ns=NS_PER_MICROSECOND,
        end=microseconds(run.virtual_ns),
        settle=microseconds(recording.settle_start_ns),
        view=view,
        lanes=lanes_of(recording),
        faults=fault_bars_of(recording),
        messages=messages_of(recording, sampled, type_by_record, contents),
        flights=InFlight(
            [microseconds(message.sent_ns) for message in recording.in_flight],
            [
                node_index[message.source] * len(node_index) + node_index[message.target]
                for message in recording.in_flight
            ],
            [escape_and_truncate(message.kind, 60) for message in recording.in_flight],
        ),
        marks=marks_of(recording, sampled, type_by_record, contents),
        contents=contents.strings,
        bands=state_variables(recording),
        operations=operations_of(recording, _involved_operations(verdict, records)),
        judged=check_linearizability(recording),
        series=message_counts(recording),
        story=trace_lines_of(records, recording.layer_view),
        seed=str(run.seed),
        needs=needs,
        layers=layer_bands_of(recording),
        fields=field_changes_of(recording),
    )
    return data, _omission_notices(
        data, contents, lambda: fully_sampled_groups(recording, focus, sampled, type_by_record)
    )


def _involved_operations(verdict: Verdict | None, causal_trace: list[TraceRecord]) -> set[int]:
    """Return the numbers of the operations that the verdict names, or else of those in the causal trace."""
    if verdict is None or verdict.internal_ops:
        return set()
    return set(verdict.involved) or {
        entry.operation_number for entry in causal_trace if entry.code in (codes.CALL, codes.RETURN)
    }


def _omission_notices(data: RunData, contents: BoundedStringTable, complete: Callable[[], list[str]]) -> list[str]:
    """Describe the data that the page omits. `complete` returns the groups of messages that are shown in full."""
    notices = data.fields.notices
    kept = sum(kind.kept for kind in data.messages.kinds)
    if kept < data.messages.total:
        groups = "".join(f"{group}, " for group in complete())
        notices.append(
            f"{kept:,} of {data.messages.total:,} messages are shown: {groups}and of the rest a sample that keeps "
            "causes and effects together. The counts over time cover all recorded messages."
        )
    events_kept = sum(kind.kept for kind in data.marks.kinds)
    if events_kept < data.marks.total:
        notices.append(f"{events_kept:,} of {data.marks.total:,} events are shown, starting with the rarest types.")
    if len(data.operations.number) < data.operations.total:
        notices.append(f"{len(data.operations.number):,} of {data.operations.total:,} operations are drawn.")
    if contents.omitted:
        notices.append(
            f"The contents of {contents.omitted:,} messages and events are left out; only their kinds are shown."
        )
    return notices


def _checks_summary(run: Run) -> str:
    """Sum up a run in which no check failed or stayed undecided."""
    if run.verdict == "unknown":
        return run.unknown_reason
    return _count_checks(run.checks)


def _grouped_checks(recording: Recording) -> tuple[list[CheckLine], list[CheckGroup]]:
    """Return the checks to show at once, and the rest by layer.

    A layered system has hundreds of checks. A check stays open if it failed, is undecided or is in the scenario.
    """
    run = recording.run
    layers = () if recording.layer_view is None else recording.layer_view.layering.layers
    shown = []
    folded: dict[str, list[Verdict]] = {name: [] for name in (_END_TO_END, *reversed(layers))}
    for verdict in run.checks:
        if layers and verdict.check in run.model_check_names and (verdict.status == "pass" or verdict.idle):
            layer, slash, _ = verdict.check.partition("/")
            folded[layer if slash and layer in layers else _END_TO_END].append(verdict)
        else:
            shown.append(verdict)
    groups = [
        CheckGroup(
            escape_and_truncate(name, 40),
            _count_checks(verdicts, are_all=False),
            [_check_line(verdict) for verdict in sorted(verdicts, key=lambda verdict: verdict.idle)],
        )
        for name, verdicts in folded.items()
        if verdicts
    ]
    return [_check_line(verdict) for verdict in sorted(shown, key=_failures_first)], groups


def _count_checks(verdicts: Sequence[Verdict], *, are_all: bool = True) -> str:
    idle = sum(verdict.idle for verdict in verdicts)
    held = len(verdicts) - idle
    if idle or not are_all:
        rest = f"; {idle} had nothing to judge" if idle else ""
        return f"{held} check{' holds' if held == 1 else 's hold'}{rest}."
    return "The only check holds." if held == 1 else f"All {held} checks hold."


def _layer_summary(recording: Recording, verdict: Verdict | None, records: list[TraceRecord]) -> str:
    """Describe which layers kept their guarantees, for a failure in a layered system."""
    if recording.layer_view is None or verdict is None or verdict.status != "fail":
        return ""
    return layer_summary(recording.run, verdict, records, recording.layer_view)


_STATUS_ORDER = {"fail": 0, "unknown": 1, "pass": 2}


def _failures_first(verdict: Verdict) -> int:
    return _STATUS_ORDER[verdict.status]


def _check_line(verdict: Verdict, limit: int = 2000) -> CheckLine:
    because = [escape_and_truncate(line, 400) for line in (*verdict.because, *verdict.notes)]
    return CheckLine(
        verdict.status, escape_and_truncate(verdict.check, 80), escape_and_truncate(verdict.detail, limit), because
    )


def _commands(recording: Recording) -> list[ShellCommand]:
    run, loaded = recording.run, recording.loaded
    commands = [ShellCommand("Reproduce", escape_and_truncate(run.reproduce, 2000))]
    if run.failed:
        shrink = shrink_command(loaded, run.seed)
        commands += [
            ShellCommand(verb.title(), escape_and_truncate(shrink.replace("sim shrink", f"sim {verb}", 1), 2000))
            for verb in ("explain", "debug", "shrink")
        ]
    return commands


def _headline_numbers(run: Run) -> list[LabelledValue]:
    counts = run.counts
    lost = f"{100 * counts.lost / counts.sent:.1f}% lost" if counts.sent else ""
    outcomes = [f"{counts.ok:,} ok", f"{counts.fail:,} fail", f"{counts.unknown:,} unknown"]
    total = counts.ok + counts.fail + counts.unknown
    faults = f"{len(run.skipped)} skipped" if run.skipped else ""
    return [
        LabelledValue("servers", f"{len(run.servers)}", format_count(len(run.clients), "client")),
        LabelledValue("virtual time", format_ns(run.virtual_ns)),
        LabelledValue("messages", f"{counts.sent:,}", lost),
        LabelledValue("operations", f"{total:,}", ", ".join(outcomes) if total else "none called"),
        LabelledValue("faults", f"{len(run.fired)}", faults),
        LabelledValue("events", f"{counts.events:,}"),
    ]


def _facts(recording: Recording) -> list[LabelledValue]:
    run, loaded = recording.run, recording.loaded
    versions = [LabelledValue(name, escape_and_truncate(text, 80)) for name, text in recording.versions.items()]
    expected = "(as expected)" if run.as_expected else "(not as expected)"
    return [
        LabelledValue("fingerprint", run.fingerprint),
        LabelledValue("seed", str(run.seed)),
        LabelledValue("scenario", escape_and_truncate(loaded.path, 200)),
        LabelledValue("expected", escape_and_truncate(run.expect, 80), expected),
        *(
            [LabelledValue("overrides", escape_and_truncate(" ".join(loaded.overrides), 400))]
            if loaded.overrides
            else []
        ),
        *versions,
    ]
