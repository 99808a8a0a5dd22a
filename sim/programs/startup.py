"""The first start of a scenario's real programs: waiting for it, and saying why a server is not ready."""

from collections.abc import Collection, Iterator
from typing import TYPE_CHECKING, Final

from sim.programs.health import Health
from sim.programs.machine.machine import Machine
from sim.programs.supervised import Supervised, has_been_ready
from sim.world.units import MS, SECOND, format_ns

if TYPE_CHECKING:
    from sim.world.node import Node
    from sim.world.world import World

POLL_INTERVAL: Final = 20 * MS
_HANG = 10 * SECOND


def health_of_servers(world: "World") -> "dict[Node, Health]":
    """Return the servers that run real programs, each with its current health."""
    servers = [node for node in world.nodes.values() if not node.is_client]
    for node in servers:
        if isinstance(node.actor, Supervised):
            node.actor.update_health()
    return {node: node.machine.health for node in servers if isinstance(node.machine, Machine)}


def back_off(world: "World", *, enabled: bool) -> None:
    for health in health_of_servers(world).values():
        health.backs_off = enabled


def start_servers(world: "World", limit_ns: int, jobs: Collection[str] = ()) -> Iterator[int]:
    """Start the servers. Yield times to run until, for as long as one of them may still become ready.

    The systems in `jobs` are left to `World.boot`. But a server may need one without saying so, as it may need a
    migration. So they start early if a server fails twice, or is still not ready after a quarter of the limit.
    """
    held = [node for node in world.nodes.values() if not node.is_client and node.system in jobs]
    for node in world.nodes.values():
        if not node.is_client and node not in held:
            world.at(0, node.start)
    yield 0
    back_off(world, enabled=True)
    while (late := never_ready(world, jobs)) and world.now < limit_ns and not any(map(has_ended, late)):
        if held and (world.now >= limit_ns // 4 or any(health_of_servers(world)[node].failures > 1 for node in late)):
            for node in held:
                world.at(world.now, node.start)
            held = []
        yield world.now + POLL_INTERVAL
    back_off(world, enabled=False)
    for node in world.nodes.values():
        if isinstance(node.actor, Supervised):
            node.actor.on_all_ready()


def never_ready(world: "World", ignored_systems: Collection[str] = ()) -> "list[Node]":
    """Return the servers that have never been ready, the likeliest cause first.

    That is a server that has ended, or else one that has failed. Those that only wait for others come last.
    """
    healths = health_of_servers(world)
    late = (node for node in healths if not has_been_ready(node) and node.system not in ignored_systems)
    return sorted(late, key=lambda node: (waits_for_others(node), not has_ended(node), not healths[node].failures))


def has_ended(node: "Node") -> bool:
    return isinstance(node.actor, Supervised) and node.actor.has_ended


def waits_for_others(node: "Node") -> bool:
    return isinstance(node.actor, Supervised) and bool(node.actor.awaited_servers())


def keeps_exiting(node: "Node") -> bool:
    """Whether its previous start has ended, and the current one has not been hanging for much longer than that took."""
    assert isinstance(node.machine, Machine)
    actor, last = node.actor, node.machine.health.last_exit
    if last is None or node.incarnation - last.incarnation > 1:
        return False
    if not isinstance(actor, Supervised) or actor.started_ns is None or actor.ready_ns is not None or actor.has_ended:
        return True
    return node._world.now - actor.started_ns <= 2 * (last.at_ns - last.started_ns) + _HANG


def condition_of(node: "Node") -> str:
    """Say in what state a server is that is not ready, or does not stay up. The text follows the server's name."""
    assert isinstance(node.machine, Machine)
    actor, health, now = node.actor, node.machine.health, node._world.now
    last = health.last_exit
    if isinstance(actor, Supervised):
        if awaited := actor.awaited_servers():
            return f"waits for {', '.join(awaited)}"
        if actor.has_ended and last is not None:
            return f"has ended at {format_ns(last.at_ns)} with {last.describe()}; its `supervisor` does not restart it"
    if last is not None and health.failures_alike > 1 and keeps_exiting(node):
        return f"has exited {health.failures_alike} times in a row with {last.describe()}"
    if isinstance(actor, Supervised) and actor.started_ns is not None and actor.ready_ns is None:
        age = format_ns((now - actor.started_ns) // MS * MS)
        details = actor.activity() or "it has printed nothing"
        return f"has not {actor.awaited_sign} in the {age} since its start; {details}"
    return "has only just started" if last is None else f"has exited at {format_ns(last.at_ns)} with {last.describe()}"


def half_open_notes(world: "World") -> Iterator[tuple[str, str]]:
    """Yield (kind, note) for each server and peer with such a connection. The server's output would not show it."""
    for node in health_of_servers(world):
        assert isinstance(node.machine, Machine)
        for (peer, port), at_ns in {one.key[:2]: one.written_ns for one in node.machine.half_open()}.items():
            note = (
                f"{node.name} wrote to {peer}:{port} at {format_ns(at_ns // MS * MS)}, on a connection that the peer "
                "has forgotten. If it waits for a reply, only a timeout or a TCP keepalive ends the wait"
            )
            yield f"half-open connection from {node.name} to {peer}:{port}", note


def note_readiness(world: "World") -> None:
    """Leave a note on each server that has never been ready, and for which others may wait.

    If one of them has ended, the others are left out. They may only have lacked the time to start.
    """
    ended = [node for node in never_ready(world) if has_ended(node)]
    for node, health in health_of_servers(world).items():
        subject = f"readiness of {node.name}"
        world.notes.pop(subject, None)
        if ended and node not in ended and not health.failures:
            continue
        if health.awaited_sign and not has_been_ready(node) and not waits_for_others(node):
            actor, last = node.actor, health.last_exit
            if isinstance(actor, Supervised) and actor.has_started and not actor.has_ended and health.failures < 2:
                details = actor.activity()
            else:
                details = "" if last is None else f"it {condition_of(node)}"
            first = f"{node.name} never {health.awaited_sign}, so nothing that waits for it has started"
            world.notes[subject] = "; ".join(filter(None, (first, details)))
