"""Formats what `sim explain` and `sim debug` find in real programs: stories, processes and connections."""

from collections.abc import Container, Iterable, Iterator, Sequence

from sim.explore.debugger.findings import Findings
from sim.explore.debugger.processes import ProcessView, ThreadView
from sim.explore.fault_words import describe_fired
from sim.explore.traffic.connections import Connection, Exchange
from sim.explore.traffic.story import Sighting, Story
from sim.programs.linux.unwinding import in_brief
from sim.world.units import format_count, format_ns

_LINES_MAX = 80
_CLOSED_MAX = 8
_WHOLE_TEXT_MAX = 400


def findings_lines(findings: Findings) -> Iterator[str]:
    if findings.story is not None:
        yield from story_lines(findings.story, _LINES_MAX)
    if findings.ceased:
        yield "periodic requests that stopped permanently around a fault"
        faults = {Sighting(one.fault.inject_ns, "fault", describe_fired(one.fault)): None for one in findings.ceased}
        yield from _sighting_lines(sorted([*(one.last for one in findings.ceased), *faults], key=lambda one: one.t_ns))
    for fault, views in findings.killed:
        yield f"what the {fault.kind} at {format_ns(fault.inject_ns)} ({fault.id}) ended, as it was just before"
        yield from _at_most(list(process_lines(views, brief=True)), _LINES_MAX // 4)
    if findings.processes:
        yield "what each process waits for at the violation (`stacks` and `connections` in sim debug show more)"
        yield from _at_most(list(process_lines(findings.processes, brief=True)), _LINES_MAX)


def _at_most(lines: list[str], count: int, kept: Container[str] = ()) -> list[str]:
    """Leave out the middle, except for the lines in `kept`."""
    if len(lines) <= count + 1:
        return lines
    middle = [line for line in lines[count * 3 // 4 : -count // 4] if line in kept]
    left_out = f"  ... {len(lines) - count - len(middle):,} lines left out; sim debug shows all"
    return [*lines[: count * 3 // 4], left_out, *middle, *lines[-count // 4 :]]


def story_lines(story: Story, lines_max: int | None = None) -> Iterator[str]:
    ids = f", also known as {' and '.join(story.ids)}" if story.ids else ""
    yield f"the story of {story.value}{ids} (the port in brackets identifies the connection)"
    lines = list(_sighting_lines(story.sightings))
    faults = {line for line in lines if line.split()[1:2] == ["fault"]}
    yield from _at_most(lines, lines_max or len(lines), faults)
    yield f"  {story.conclusion}"


def _sighting_lines(sightings: Sequence[Sighting]) -> Iterator[str]:
    width = max((len(one.node) for one in sightings), default=0)
    for one in sightings:
        yield f"  {format_ns(one.t_ns):>9}  {one.node:<{width}}  {one.text}"
        if one.code:
            yield f"  {'':>9}  {'':<{width}}     from {one.code}"


def process_lines(views: Iterable[ProcessView], *, brief: bool = False) -> Iterator[str]:
    """Threads that do the same stand together, with the latest of their times."""
    notes = {}
    for view in views:
        yield f"  {view.node}  process {view.pid}  {view.command}"
        notes[view.note] = f"  ({view.note})"
        alike: dict[object, list[ThreadView]] = {}
        for thread in view.threads:
            alike.setdefault((thread.state, thread.frames), []).append(thread)
        for first, *others in alike.values():
            name = f"thread {first.name}" if first.name.isdigit() else first.name
            since = max(one.since_ns or 0 for one in (first, *others))
            like = f" (and {format_count(len(others), 'other')})" if others else ""
            yield f"    {name}{like} {first.state}" + (f", since {format_ns(since)}" if since else "")
            yield from (f"      {frame}" for frame in ([in_brief(first.frames)] if brief else first.frames) if frame)
    yield from (line for note, line in notes.items() if note)


def connection_lines(still_open: Sequence[Connection], ended: Sequence[Connection], now_ns: int) -> Iterator[str]:
    """Give each connection with its last exchange. Of those that have ended, give the latest."""
    yield f"{format_count(len(still_open), 'open connection')}"
    yield from (line for one in still_open for line in _connection(one, now_ns))
    if used := [one for one in ended if one.is_accepted]:
        yield f"{len(used):,} ended" + (f", of which the last {_CLOSED_MAX}" if len(used) > _CLOSED_MAX else "")
        yield from (line for one in used[-_CLOSED_MAX:] for line in _connection(one, now_ns))
    failed: dict[str, list[int]] = {}
    for one in ended:
        if not one.is_accepted:
            failed.setdefault(f"{one.client} -> {one.server}:{one.port}", []).append(one.opened_ns)
    for route, times in failed.items():
        span = f"from {format_ns(times[0])} to {format_ns(times[-1])}"
        yield f"{format_count(len(times), 'failed attempt')} {route}, {span}"


def _connection(connection: Connection, now_ns: int) -> Iterator[str]:
    so_far = [one for one in connection.exchanges if one.t_ns <= now_ns]
    facts = (connection.protocol, f"opened at {format_ns(connection.opened_ns)}", connection.describe_end(now_ns))
    yield f"  {connection}  {', '.join(filter(None, facts))}, {format_count(len(so_far), 'exchange')}"
    yield from (f"    {format_ns(one.t_ns)}  {one.describe(now_ns)}" for one in so_far[-1:])


def exchange_line(exchange: Exchange, now_ns: int, value: str) -> str:
    route = f"{' -> '.join(exchange.ends)} [{exchange.connection.client_port}]"
    record = exchange.first.segments[0].record.number
    return f"  #{record}  {format_ns(exchange.t_ns)}  {route}  {exchange.describe(now_ns, _WHOLE_TEXT_MAX, value)}"
