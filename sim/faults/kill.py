"""The `kill` fault: sends a signal to one process of a node, such as one worker of a pool."""

from collections.abc import Sequence
from functools import partial
from typing import Annotated, ClassVar, Literal, Protocol, runtime_checkable

from pydantic import Field, StrictBool, model_validator

from sim.checks.impact import Impact
from sim.faults.fault import Fault, FaultContext, FigureStyle, Heal, heal_all
from sim.faults.selectors import Selector, max_servers_matched, selector_for_replay
from sim.world.node import Node
from sim.world.streams import Stream
from sim.world.world import World

_KINDS = ("worker", "main")


@runtime_checkable
class HasProcesses(Protocol):
    """An actor that runs the processes of a Linux program."""

    @property
    def lines_by_pid(self) -> Sequence[tuple[int, int, str]]:
        """The latest lines of output, as (time, pid, line)."""
        ...

    def latest_pid(self) -> int:
        """Return the id of the process that ran last."""
        ...

    def find_processes(self, which: str) -> Sequence[tuple[int, str]]:
        """Return the id and the command line of each running process that the option `process` selects."""
        ...

    def send_signal(self, pid: int, name: str) -> None: ...


class Kill(Fault):
    """Send a signal to one process on each selected node. The node's other processes keep running.

    A node that does not run a `command` counts as a single process, and accepts only KILL. Such a node restarts after
    `machines.restart`, or when the fault heals.
    """

    verb: ClassVar[str] = "kill"
    figure_style = FigureStyle(colour="#D55E00", hatch="++", on_node_lanes=True)
    retargetable = True
    message_fates = ("down",)
    example: ClassVar[str] = "{nodes: random:1, process: worker, signal: KILL}"
    heal_order: ClassVar[int] = 2

    nodes: Selector = ("random:1",)
    """The nodes to hit."""
    process: Annotated[str, Field(min_length=1)] = "worker"
    """The process to signal: `worker`, `main`, or a substring of its command line. A worker is a process without
    children; the main process counts as a worker only if it is the only process.

    If several processes match, the seed chooses one.
    """
    signal: Literal["KILL", "TERM", "INT", "QUIT", "HUP", "USR1", "USR2", "STOP"] = "KILL"
    """The signal to send. A process that was stopped with STOP receives CONT when the fault heals."""
    printed: Annotated[str, Field(min_length=1)] | None = None
    """Signal the process that most recently printed this text, as an alternative to `process`. A random selector in
    `nodes` then selects the node on which that process runs.
    """
    latest: StrictBool = False
    """Signal the process that ran most recently, as an alternative to `process`. This is, for example, the process
    whose system call or step triggered the fault.
    """
    spare_main: StrictBool = False
    """Never signal the main process, so that the program itself must handle the loss of a child. A node that has no
    other process is skipped.
    """
    id_optional_fields: ClassVar[tuple[str, ...]] = ("printed", "latest", "spare_main")

    @model_validator(mode="after")
    def _one_choice(self) -> "Kill":
        given = {"process": self.process != "worker", "printed": self.printed, "latest": self.latest}
        if len(found := [name for name, value in given.items() if value]) > 1:
            raise ValueError(f"expected one of {', '.join(given)}; found {' and '.join(found)}")
        if self.spare_main and self.process == "main":
            raise ValueError("`process: main` with `spare_main` hits nothing; expected one of them")
        return self

    def max_unavailable(self, servers: int) -> int:
        return max_servers_matched(self.nodes, servers)

    def may_crash_process(self) -> bool:
        return True

    def selectors(self) -> list[tuple[str, Selector]]:
        return [("nodes", self.nodes)]

    def with_resolved_nodes(self, context: FaultContext) -> "Kill":
        return self.model_copy(update={"nodes": selector_for_replay(self.nodes, context.resolved_nodes[0])})

    def inject(self, world: World, context: FaultContext) -> Heal | None:
        running = [name for name, node in world.nodes.items() if node.up and self._applies_to(node)]
        if self.printed:
            running = sorted(running, key=lambda name: self._last_print(world.nodes[name]))[-1:]
        selected = context.resolve(self.nodes, among=running)
        context.targets = tuple(name for name in selected if self._applies_to(world.nodes[name]))
        if not context.targets:
            which = f"with the output {self.printed!r}" if self.printed else repr(self.process)
            which += " beside the main one" if self.spare_main else ""
            context.skip_reason = f"no process {which} that takes SIG{self.signal} on {' '.join(self.nodes)}"
            return None
        hits = [self._signal(world.nodes[name], context.stream.child(name)) for name in context.targets]
        context.effect = f"SIG{self.signal} to {', '.join(victim for victim, _ in hits)}"
        context.impact = Impact(("paused",) if self.signal == "STOP" else ("down",))
        return partial(heal_all, [heal for _, heal in hits])

    def _applies_to(self, node: Node) -> bool:
        if isinstance(node.actor, HasProcesses):
            return bool(self._candidates(node, node.actor))
        is_whole = self.process in _KINDS and self.signal == "KILL" and not self.spare_main
        return is_whole and (not self.printed or self._last_print(node)[0] >= 0)

    def _candidates(self, node: Node, actor: HasProcesses) -> Sequence[tuple[int, str]]:
        if self.printed or self.latest:
            wanted = self._last_print(node)[1] if self.printed else actor.latest_pid()
            found: Sequence[tuple[int, str]] = [one for one in actor.find_processes("") if one[0] == wanted]
        else:
            found = actor.find_processes(self.process)
        spared = actor.find_processes("main") if self.spare_main else ()
        return [one for one in found if one not in spared]

    def _last_print(self, node: Node) -> tuple[int, int]:
        """Return when the node last printed the text, or -1, and the id of the process."""
        assert self.printed
        if isinstance(node.actor, HasProcesses):
            lines = reversed(node.actor.lines_by_pid)
            found = ((at, pid) for at, pid, line in lines if self.printed in line)
        else:
            output = reversed(node._world.printed)
            found = ((at, 0) for at, name, line in output if name == node.name and self.printed in line)
        return next(found, (-1, 0))

    def _signal(self, node: Node, stream: Stream) -> tuple[str, Heal]:
        """Return a description of the process, and what heals the fault."""
        actor = node.actor
        if not isinstance(actor, HasProcesses):
            victim = "its only process" if node.up else "a node that is down"
            node.crash_self()
            return victim, lambda: None if node.crash_faults else node.start()
        pid, command_line = stream.choice(self._candidates(node, actor))
        actor.send_signal(pid, self.signal)
        heal = partial(actor.send_signal, pid, "CONT") if self.signal == "STOP" else lambda: None
        brief = " ".join(word.rpartition("/")[2] or word for word in command_line.split())
        return f"{pid} ({brief[:60]})", heal
