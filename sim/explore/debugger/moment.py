"""The world at one moment of a run: the actors' fields, their timers and disks, and the messages under way."""

from dataclasses import dataclass
from functools import cached_property
from types import CoroutineType
from typing import Any

from sim.execution.result import Run
from sim.explore.debugger.changes import is_model_code, short_path
from sim.explore.debugger.errors import DebugError
from sim.explore.debugger.steps import Step
from sim.explore.debugger.timeline import Position, Sent, Timeline
from sim.explore.debugger.values import Fields, fields_of, flattened, format_value
from sim.explore.traces.records import TraceRecord
from sim.output.card import html_table
from sim.scenario.loader import LoadedScenario, load_text
from sim.world import trace as codes
from sim.world.disk import Disk
from sim.world.node import Node
from sim.world.streams import Stream
from sim.world.units import format_ns


@dataclass(frozen=True)
class PendingTimer:
    """`due_ns` is in world time. It is None while the node's clock is frozen."""

    name: str
    due_ns: int | None


@dataclass(frozen=True)
class File:
    """A file as the node reads it (`current`) and as a power cut would leave it (`durable`). None means no file."""

    current: bytes | None
    durable: bytes | None


@dataclass(frozen=True)
class NodeView:
    """One node at a moment. `actor` is the name of its class or program."""

    status: str
    """`up`, `paused` or `down`."""
    actor: str
    incarnation: int
    fields: Fields | None
    timers: list[PendingTimer]
    tasks: list[str]
    """Each task of the model with the line at which it waits."""


class Moment:
    """A run, stopped after the handler of `record` has returned. The first look at its state repeats the run."""

    def __init__(self, timeline: Timeline, position: Position) -> None:
        self.timeline, self.position = timeline, position
        self.t_ns = timeline.time_of(position)
        self.record: TraceRecord = timeline.record(position.record)

    def __repr__(self) -> str:
        return f"<Moment {format_ns(self.t_ns)}, record {self.record.number}: {self.record.describe()}>"

    @cached_property
    def nodes(self) -> dict[str, NodeView]:
        return self.timeline.visit(
            self.position, lambda world, step: {name: _view(node, step) for name, node in world.nodes.items()}
        )

    @property
    def state(self) -> dict[str, Fields | None]:
        """A copy of each actor's fields, or None for a node that is down."""
        return {name: view.fields for name, view in self.nodes.items()}

    @property
    def timers(self) -> dict[str, list[PendingTimer]]:
        return {name: view.timers for name, view in self.nodes.items()}

    @cached_property
    def disks(self) -> dict[str, dict[str, File]]:
        """The files of each node, by name."""
        return self.timeline.visit(
            self.position, lambda world, _: {name: files_of(node) for name, node in world.nodes.items()}
        )

    @property
    def messages(self) -> list[Sent]:
        """The messages that have been sent, and have neither been handled nor lost."""
        last = self.timeline.last_of_step(self.position.record)
        return [
            sent
            for sent in self.timeline.messages
            if sent.sent_ns <= self.t_ns and sent.cause <= last and (sent.record is None or sent.record > last)
        ]

    def _repr_html_(self) -> str:
        rows = [
            (name, view.status, path, format_value(value, path))
            for name, view in self.nodes.items()
            for path, value in (flattened(view.fields) or {"": ""}).items()
        ]
        title = f"{format_ns(self.t_ns)}, record {self.record.number}: {self.record.describe()}"
        return html_table(title, (), ("node", "status", "field", "value"), rows, ())


def _view(node: Node, step: Step) -> NodeView:
    timers = [PendingTimer(timer.name, node.clock.due(timer._deadline or 0)) for timer in node.timers]
    if step.upcoming is not None and step.upcoming[1:3] == (codes.TIMER, node.name):  # the engine has taken it already
        timers.append(PendingTimer(step.upcoming[3], step.upcoming[0]))
    return NodeView(
        status="down" if not node.up else "paused" if node.paused else "up",
        actor="" if node.actor is None else getattr(node.actor, "_program", type(node.actor).__name__),
        incarnation=node.incarnation,
        fields=fields_of(node),
        timers=sorted(timers, key=lambda timer: (timer.due_ns is None, timer.due_ns)),
        tasks=[_waiting_place(task._coroutine) or task.name for task in node.tasks],
    )


def _waiting_place(coroutine: Any) -> str:
    """Return the innermost line of the model in a chain of awaits."""
    place = ""
    while isinstance(coroutine, CoroutineType) and (frame := coroutine.cr_frame) is not None:
        if is_model_code(frame):
            place = f"{frame.f_code.co_qualname} at {short_path(frame.f_code.co_filename)}:{frame.f_lineno}"
        coroutine = coroutine.cr_await
    return place


def files_of(node: Node) -> dict[str, File]:
    """Return a node's files. This cuts the power of its disk, so the world must be discarded afterwards."""
    disk = node.disk_if_created
    if disk is None:
        return {}
    kernel = getattr(node.machine, "kernel", None) if node.up else None
    if kernel is not None and not kernel.halted:
        kernel.disk.collect_stores()  # what a Linux program has written through a mapping
    current = _contents(node, disk)
    disk.crash("lose-unsynced", Stream(0))
    durable = _contents(node, disk)
    return {name: File(current.get(name), durable.get(name)) for name in sorted(current | durable)}


def _contents(node: Node, disk: Disk) -> dict[str, bytes]:
    lower = getattr(node.machine, "lower", None)
    return {name: lower.content(inode) if lower else bytes(inode.cached) for name, inode in disk.volume.files.items()}


def timeline_of(run: Run) -> Timeline:
    """Repeat a run, which may be a saved one. Raise DebugError if it comes out differently."""
    if "_timeline" not in vars(run):
        outline: LoadedScenario | None = getattr(run, "outline", None)
        loaded = run.loaded or (outline and load_text(outline.text, outline.path, outline.overrides))
        if loaded is None:
            raise DebugError(f"{run.scenario} seed {run.seed} does not know its scenario, so it cannot run again")
        timeline = Timeline(loaded.from_here(), run.seed)
        if timeline.fingerprint != run.fingerprint:
            reason = "the code has changed, or the run depends on more than its seed (sim doctor finds the cause)"
            raise DebugError(f"{run.scenario} seed {run.seed} diverged when it was run again: {reason}")
        vars(run)["_timeline"] = timeline
    found: Timeline = vars(run)["_timeline"]
    return found


def moment_of(run: Run, place: str | int) -> Moment:
    timeline = timeline_of(run)
    return Moment(timeline, timeline.locate(place))
