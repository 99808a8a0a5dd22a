"""What `sim explain` says about real programs.

The trace gives the story of a value and the requests that ceased. One more run adds what is inside the nodes: the code
that sent each request, the files that got the value, the processes that faults killed, and what the others wait for.
"""

import os
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

from sim.execution.result import FiredFault
from sim.explore.debugger.processes import ProcessView, ProcessWatch, live_processes, python_program_views
from sim.explore.debugger.steps import Step, Stop
from sim.explore.debugger.timeline import Timeline
from sim.explore.traffic.connections import Exchange
from sim.explore.traffic.story import (
    NO_BLAME,
    Blame,
    Ceased,
    Sighting,
    Story,
    ceased_requests,
    named_value,
    pattern_of,
    story_of,
    suspected_faults,
)
from sim.model import find_model
from sim.programs.linux.unwinding import NoStacks, in_brief, runs_python, stacks_of
from sim.world import trace as codes
from sim.world.units import MS
from sim.world.world import World

if TYPE_CHECKING:
    from sim.programs.linux.tasks import Thread

_SENDERS_MAX = 40
_SEND_DELAY_MAX = 20 * MS
"""How long before its first segment a request may have been written."""


@dataclass(frozen=True)
class Findings:
    """`story` is None if the verdict names no value."""

    story: Story | None
    ceased: tuple[Ceased, ...]
    suspects: tuple[FiredFault, ...]
    killed: tuple[tuple[FiredFault, tuple[ProcessView, ...]], ...]
    """The processes that a suspected fault has ended, as they were just before."""
    processes: tuple[ProcessView, ...]
    """Those of the servers, at the violation."""


def findings_of(timeline: Timeline, value: str = "", blame: Blame = NO_BLAME) -> Findings | None:
    """Follow `value`, or else the one that the verdict names. Return None for a run without real programs."""
    run = timeline.run
    if run is None or not timeline.programs:
        return None
    if not value and timeline.verdict is not None and timeline.connections:
        value = named_value(run, timeline.verdict)
    story = story_of(run, timeline.connections, value, blame) if value else None
    ceased = ceased_requests(run, timeline.connections, blame)
    suspects = suspected_faults(run, story, ceased, blame)
    inside = _Inside(timeline, value, [*(one.last for one in ceased), *(story.sightings if story else ())], suspects)
    timeline.replay(inside.after_step, inside.prepare)
    if story is not None:
        lines = [*map(inside.with_code, story.sightings), *inside.in_files]
        story = replace(story, sightings=tuple(sorted(lines, key=lambda one: one.t_ns)))
    ceased = [replace(one, last=inside.with_code(one.last)) for one in ceased]
    return Findings(story, tuple(ceased), tuple(suspects), tuple(inside.killed), tuple(inside.processes))


class _Inside:
    """Observes a repetition of the run."""

    def __init__(self, timeline: Timeline, value: str, lines: Sequence[Sighting], faults: Sequence[FiredFault]) -> None:
        self.in_files: list[Sighting] = []
        self.killed: list[tuple[FiredFault, tuple[ProcessView, ...]]] = []
        self.processes: list[ProcessView] = []
        self._timeline, self._watch = timeline, ProcessWatch()
        self._value, self._pattern = value.encode(), re.compile(pattern_of(value).pattern.encode())
        self._written: set[tuple[str, str]] = set()
        self._requests = [one.exchange for one in lines if one.exchange is not None and one.kind][:_SENDERS_MAX]
        self._code: dict[Exchange, str] = {}
        deadly = {(one.id, one.inject_ns): one for one in faults if one.kind in ("kill", "crash")}
        injections = (one for one in timeline.records if one.code == codes.FAULT and one.fault_action == "inject")
        self._fault_after_step = {
            timeline.step_of(one.number) - 1: deadly[one.fields[0], one.t_ns]
            for one in injections
            if (one.fields[0], one.t_ns) in deadly
        }
        self._before_faults: list[tuple[FiredFault, list[ProcessView], set[tuple[str, str]]]] = []

    def prepare(self, world: World) -> None:
        from sim.programs.linux.descriptors import WRITE_LISTENERS

        WRITE_LISTENERS[world] = self._on_write

    def with_code(self, line: Sighting) -> Sighting:
        return line if line.exchange is None else replace(line, code=self._code.get(line.exchange, ""))

    def _on_write(self, thread: "Thread", data: bytes) -> None:
        self._watch.on_write(thread, data)
        machine, file = thread.kernel.machine, thread.process.files.get(thread.real.arguments.cast("i")[0])
        node, now = machine.node.name, machine.world.now
        if (local := getattr(file, "local", None)) is not None:
            for request in self._requests:
                segment = request.first.segments[0]
                is_due = segment.sender == (node, local[1]) and 0 <= request.t_ns - now <= _SEND_DELAY_MAX
                if is_due and data.startswith(segment.data):
                    self._code[request] = _code_of(thread)
        elif file is not None and self._holds_value(data) and (node, file.path) not in self._written:
            from sim.programs.linux.descriptors import Console

            is_output = isinstance(file, Console) or os.path.dirname(file.path) == "/dev"
            if not is_output and node not in self._timeline.clients:
                self._written.add((node, file.path))
                text = f"process {thread.process.pid} first writes it to {file.path}"
                self.in_files.append(Sighting(now, node, text, code=_code_of(thread)))

    def _holds_value(self, data: bytes | bytearray) -> bool:
        return bool(self._value) and self._value in data and self._pattern.search(data) is not None

    def _files_with_value(self, world: World, nodes: Sequence[str]) -> Iterator[tuple[str, str]]:
        for node in nodes if self._value else ():
            if (disk := world.nodes[node].disk_if_created) is not None:
                yield from (
                    (node, name) for name, one in disk.volume.files.items() if self._holds_value(bytes(one.cached))
                )

    def after_step(self, world: World, step: Step) -> None:
        self._watch.after_step(world)
        while self._before_faults and world.now > self._before_faults[0][0].inject_ns:
            self._note_losses(world, *self._before_faults.pop(0))
        if (fault := self._fault_after_step.get(step.position)) is not None:
            views = [view for node in fault.targets for view in self._watch.views(world, node, "python")]
            self._before_faults.append((fault, views, set(self._files_with_value(world, fault.targets))))
        if step.last >= self._timeline.violation:
            self._conclude(world)
            raise Stop

    def _note_losses(
        self, world: World, fault: FiredFault, views: list[ProcessView], files: set[tuple[str, str]]
    ) -> None:
        alive = {(node, process.pid) for node in fault.targets for process in live_processes(world, node)}
        if gone := tuple(view for view in views if (view.node, view.pid) not in alive):
            self.killed.append((fault, gone))
        for node, name in sorted(files - set(self._files_with_value(world, fault.targets))):
            self.in_files.append(Sighting(fault.inject_ns, node, f"after the {fault.kind}, it is no longer in {name}"))

    def _conclude(self, world: World) -> None:
        """Leave out the processes of ready-made servers, if there are programs of the user."""
        timeline = self._timeline
        servers = [name for name in timeline.nodes if name in timeline.programs - timeline.clients]
        for node, name in self._files_with_value(world, servers):
            self.in_files.append(Sighting(world.now, node, f"it is now in {name}"))
        systems = timeline.scenario.systems.items()
        own_systems = {name for name, entry in systems if find_model(entry.model).default_role != "store"}
        for node in [name for name in servers if world.nodes[name].system in own_systems] or servers:
            self.processes += self._watch.views(world, node, "python") or python_program_views(world, node)


def _code_of(thread: "Thread") -> str:
    with suppress(NoStacks):  # the list of processes gives the reason
        if runs_python(thread.process):
            return in_brief(stacks_of(thread.process, native=False).get(thread.tid, ()))
    return ""
