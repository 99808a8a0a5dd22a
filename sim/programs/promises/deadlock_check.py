"""The check `deadlock`, which every run of Linux programs has. `linux/deadlocks.py` finds what it reports."""

from dataclasses import replace
from typing import TYPE_CHECKING, Final, Protocol, runtime_checkable

from sim.checks.verdict import Verdict
from sim.world.units import format_ns

if TYPE_CHECKING:
    from sim.programs.linux.deadlocks import Deadlock
    from sim.world.node import Node
    from sim.world.world import World

NAME: Final = "deadlock"
_WAITERS_NAMED = 3


@runtime_checkable
class _LinuxProgram(Protocol):
    def look_for_last_deadlocks(self, *, has_hung: bool) -> None: ...


def deadlock_verdict(world: "World", *, has_hung: bool) -> Verdict | None:
    """Judge a run that is over. `has_hung` says that the programs have not recovered.

    There is no verdict without a deadlock, because not every kind can be seen.
    """
    verdicts: dict[str, Verdict] = {}
    for node in world.nodes.values():
        if isinstance(node.actor, _LinuxProgram):
            node.actor.look_for_last_deadlocks(has_hung=has_hung)
        for deadlock in getattr(node.machine, "deadlocks", ()):
            verdict = _verdict(node, deadlock)
            verdicts.setdefault(verdict.identity, verdict)
    in_order = sorted(verdicts.values(), key=lambda verdict: verdict.at_ns or 0)
    return replace(in_order[0], further=tuple(in_order[1:])) if in_order else None


def _verdict(node: "Node", deadlock: "Deadlock") -> Verdict:
    waits = [
        f"{waiter.name} waits{waiter.function and f' in {waiter.function}'} for {waiter.what}"
        for waiter in deadlock.waiters
    ]
    how = "has a deadlock" if deadlock.has_cycle else "has no thread left that can run"
    detail = f"{deadlock.program} on {node.name} {how} at {format_ns(deadlock.since_ns)}: "
    functions = sorted({waiter.function for waiter in deadlock.waiters if waiter.function})
    return Verdict(
        NAME,
        "fail",
        detail + "; ".join(waits[:_WAITERS_NAMED]),
        at_ns=deadlock.since_ns,
        because=tuple(f"{waiter.name}: {' < '.join(waiter.frames)}" for waiter in deadlock.waiters if waiter.frames),
        variant=deadlock.program,
        identity=": ".join(filter(None, (deadlock.program, ", ".join(functions)))),
    )
