"""Records the steps of a run, without changing it."""

from collections.abc import Callable
from dataclasses import replace
from functools import partial

from sim.faults.byzantine.fields import innermost
from sim.steps.files import FileWatcher
from sim.steps.step import Step
from sim.steps.watcher import watcher_of
from sim.wire.names import without_ids
from sim.world.node import Node
from sim.world.pending_message import PendingMessage
from sim.world.world import World


def record_steps(world: World, *, of_models: bool) -> Callable[[], list[Step]]:
    """Call this before the boot. The result returns the steps since the origin, with times that count from there."""
    steps: list[Step] = []
    watcher_of(world).listeners.append(steps.append)
    files = FileWatcher(world)
    world.file_call_observers.append(lambda node, call: steps.append(files.step_of(node, call)))
    if of_models:
        world.network.add_scheduler(_ModelObserver(world, steps))
    return partial(_since_origin, world, steps)


class _ModelObserver:
    """A network scheduler that changes no delay. It also watches the disks."""

    id = "steps"
    selves = False

    def __init__(self, world: World, steps: list[Step]) -> None:
        self._world, self._steps = world, steps
        world.sync_observers.append(self._on_sync)

    def schedule(self, pending: PendingMessage) -> int:
        if _runs_a_model(self._world.nodes[pending.source]):
            kind = type(innermost(pending.message)).__name__  # its tag may be an old name
            self._steps.append(Step(self._world.now, "message", pending.source, kind, peer=pending.target, text=kind))
        return pending.delay

    def _on_sync(self, node: str, file: str) -> None:
        if _runs_a_model(self._world.nodes[node]):
            name = f"write {without_ids(file)}"
            self._steps.append(Step(self._world.now, "write", node, name, text=f"write {file}", file=file))


def _runs_a_model(node: Node) -> bool:
    return node.machine is None


def _since_origin(world: World, steps: list[Step]) -> list[Step]:
    """A reply keeps its request only if that has come since the origin too."""
    shifted: dict[Step | None, Step] = {}
    for step in steps:
        if step.t_ns > world.origin:
            opens = tuple(shifted[request] for request in step.opens if request in shifted)
            shifted[step] = replace(step, t_ns=step.t_ns - world.origin, request=shifted.get(step.request), opens=opens)
    return list(shifted.values())
