"""The assumptions that most models make about faults. Each function yields something only if a run has broken one."""

from collections.abc import Collection, Iterator
from functools import partial
from typing import Any

from sim import RunRecord, System
from sim.invariants import BrokenAssumption, join_names

BYZANTINE_TOLERANT_ROLES = "the parties of `bft`, and the anchors of `stack` with `organisations: true`"


def crashes_only(
    system: System[Any], record: RunRecord, stateful: Collection[str] | None = None, unique: Collection[str] = ()
) -> Iterator[BrokenAssumption]:
    """The fault model of a system whose servers may crash, but follow the protocol.

    The `stateful` servers, by default all, must also keep their disks. The others may start with an empty one. No other
    server can stand in for a `unique` one.
    """
    yield from honest_nodes(record)
    yield from intact_messages(record)
    yield from usable_disks(record, system.servers, system.servers if stateful is None else stateful)
    yield from surviving_roles(system, record, unique)


def honest_nodes(record: RunRecord) -> Iterator[BrokenAssumption]:
    if record.byzantine:
        yield BrokenAssumption(
            "byzantine",
            f"a fault made {join_names(sorted(record.byzantine))} Byzantine, but this model tolerates only crashes; "
            f"Byzantine nodes are tolerated among {BYZANTINE_TOLERANT_ROLES}",
        )


def intact_messages(record: RunRecord) -> Iterator[BrokenAssumption]:
    if record.disturbances.where(lambda fault: fault.impact.alters_messages):
        yield BrokenAssumption(
            "altered-messages",
            "a link delivered corrupted messages (`checksum: false`), but this model relies on the network's checksums",
        )


def intact_disks(record: RunRecord, servers: Collection[str], tolerated: int = 0) -> Iterator[BrokenAssumption]:
    """At most `tolerated` of these servers lose data that they have synced."""
    damaged = [server for server in servers if record.disturbances.damaging(server)]
    if len(damaged) > tolerated:
        limit = f"only {tolerated} of these {len(servers)} replicas may" if tolerated else "no replica can restore it"
        yield BrokenAssumption("lost-data", f"{join_names(damaged)} lost or damaged synced data, but {limit}")


def usable_disks(record: RunRecord, servers: Collection[str], stateful: Collection[str]) -> Iterator[BrokenAssumption]:
    """No server's files are corrupted, and no `stateful` server's disk is wiped."""
    corrupting = record.disturbances.corrupting()
    return intact_disks(record, [server for server in servers if server in stateful or corrupting.damaging(server)])


def truthful_disks(record: RunRecord, servers: Collection[str]) -> Iterator[BrokenAssumption]:
    lying = record.disturbances.where(lambda fault: fault.impact.hides_loss)
    if affected := [server for server in servers if lying.on(server)]:
        sentence = f"on {join_names(affected)}, the disk reported lost writes as synced, but this model trusts a sync"
        yield BrokenAssumption("lying-disk", sentence)


def wiped_servers(record: RunRecord, servers: Collection[str]) -> list[str]:
    return [server for server in servers if record.disturbances.damaging(server).causing("down")]


def surviving_roles(system: System[Any], record: RunRecord, unique: Collection[str] = ()) -> Iterator[BrokenAssumption]:
    """Of the servers that run the same class of actor, at least one restarts. So does each `unique` server."""
    servers_by_class: dict[object, list[str]] = {}
    for server in record.servers:
        factory, _ = system.factories[server]
        actor_class = factory.func if isinstance(factory, partial) else factory
        servers_by_class.setdefault(server if server in unique else actor_class, []).append(server)
    lost = [server for group in servers_by_class.values() if set(group) <= set(record.down) for server in group]
    if lost:
        sentence = f"{join_names(lost)} stayed down, but progress needs one running server in each role"
        yield BrokenAssumption("lost-role", sentence, is_for_liveness=True)


def surviving_servers(record: RunRecord, group: Collection[str], tolerated: int) -> Iterator[BrokenAssumption]:
    down = [server for server in group if server in record.down]
    if len(down) > tolerated:
        sentence = (
            f"{join_names(down)} stayed down, but progress needs {len(group) - tolerated} of {len(group)} replicas"
        )
        yield BrokenAssumption("lost-quorum", sentence, is_for_liveness=True)
