"""What the page of a run with real programs opens on: the fault that matters, the story of a value, and the log."""

from bisect import bisect_left
from dataclasses import dataclass

from reports.page.causal_trace import InitialWindow, TraceLine
from reports.page.clock import NS_PER_MICROSECOND, microseconds
from reports.page.needed_faults import NeededFaults
from reports.page.recording import Recording
from reports.page.text import escape_and_truncate
from sim.checks.verdict import Verdict
from sim.execution.result import Run
from sim.explore.fault_words import describe_fired
from sim.explore.traces.log import fired_as, log_of, with_gaps_marked
from sim.explore.traffic.story import Blame, Sighting, ceased_requests, named_value, story_of, suspected_faults
from sim.world.units import MS, SECOND, format_ns

_LOG_LINES_MAX = 3_000
_STORY_LINES_MAX = 200


@dataclass(frozen=True)
class Lead:
    """Stands in for the causal trace, where a check has failed only long after the cause."""

    title: str
    sentence: str
    lines: list[TraceLine]
    view: InitialWindow


def lead_of(recording: Recording, verdict: Verdict | None, needs: NeededFaults) -> Lead | None:
    if verdict is None or verdict.status != "fail" or verdict.involved:
        return None
    run, connections = recording.run, recording.connections
    comes_late = verdict.kind == "liveness" or verdict.is_of("test-commands")
    if not (verdict.is_of("verify") or (connections and comes_late)):
        return None
    needed = fired_as(run, {*needs.needed, *needs.contributing})
    blame = Blame(tuple(needed), tuple(one for one in run.fired if needs.known and one not in needed))
    story = story_of(run, connections, value, blame) if (value := named_value(run, verdict)) else None
    ceased = ceased_requests(run, connections, blame)
    suspects = suspected_faults(run, story, ceased, blame)
    sightings = [*(story.sightings if story else ()), *(one.last for one in ceased)]
    sightings += [Sighting(one.inject_ns, "fault", describe_fired(one)) for one in suspects]
    times = [one.inject_ns for one in suspects[:1]] + ([story.last.t_ns] if story and story.last else [])
    if not times:
        return None
    if abs(times[0] - times[-1]) > 2 * SECOND:
        del times[1:]
    times[:0] = [one.inject_ns for one in needed]
    margin = max(max(times) - min(times), 30 * MS) if story and story.last and times[-1] == story.last.t_ns else SECOND
    since, until = max(0, min(times) - margin), min(run.virtual_ns, max(times) + margin)
    return Lead(
        escape_and_truncate(f"The story of {value}" if story else "Faults, and requests that ceased"),
        escape_and_truncate(f"{story.conclusion[0].upper()}{story.conclusion[1:]}." if story else "", 400),
        [_line(index, one) for index, one in enumerate(_shortened(sightings))],
        InitialWindow(microseconds(since), microseconds(until), microseconds(verdict.at_ns or run.virtual_ns)),
    )


def _shortened(sightings: list[Sighting]) -> list[Sighting]:
    """Sort by time, and cut a long story without losing its faults."""
    in_order = sorted(dict.fromkeys(sightings), key=lambda one: one.t_ns)
    return [one for index, one in enumerate(in_order) if index < _STORY_LINES_MAX or one.node == "fault"]


def _line(index: int, one: Sighting) -> TraceLine:
    record = -1 - index if one.exchange is None else one.exchange.first.segments[0].record.number
    node = escape_and_truncate(one.node, 60)
    sort = "event" if one.exchange is None else "message"
    return TraceLine(
        microseconds(one.t_ns), format_ns(one.t_ns), node, sort, escape_and_truncate(one.text, 400), record, part=node
    )


def log_lines(run: Run, view: InitialWindow) -> list[tuple[int, bool, str]]:
    """Return each line's time, whether it is a fault, and its text. Of a long log keep the part around the window."""
    log = log_of(run)
    middle = bisect_left(log, (view.since + view.until) // 2 * NS_PER_MICROSECOND, key=lambda line: line.t_ns)
    first = 0 if view.violation is None else max(0, min(middle - _LOG_LINES_MAX // 2, len(log) - _LOG_LINES_MAX))
    shown = with_gaps_marked(
        log, range(first, min(first + _LOG_LINES_MAX, len(log))), "; `sim run -v` shows all output"
    )
    return [(microseconds(one.t_ns), one.source == "fault", escape_and_truncate(str(one), 400)) for one in shown]
