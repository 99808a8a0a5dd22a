"""Raft's fault model: servers may crash but not lie, and a majority restarts with its data."""

from collections.abc import Iterator, Sequence

from models.patterns.assumptions import honest_nodes, intact_messages, surviving_servers, truthful_disks, wiped_servers
from models.raft.settings import Settings
from sim import RunRecord, System
from sim.invariants import BrokenAssumption, join_names


def broken_assumptions(system: System[Settings], record: RunRecord) -> Iterator[BrokenAssumption]:
    yield from honest_nodes(record)
    yield from intact_messages(record)
    yield from group_assumptions(system.parameters, system.servers, record)


def group_assumptions(settings: Settings, servers: Sequence[str], record: RunRecord) -> Iterator[BrokenAssumption]:
    """The assumptions about the disks, clocks and restarts of one group."""
    faults = record.disturbances
    voters = servers[: settings.voters or len(servers) - settings.learners]
    minority = (len(voters) - 1) // 2
    yield from truthful_disks(record, servers)
    yield from surviving_servers(record, voters, tolerated=minority)
    wiped = wiped_servers(record, voters)
    if len(wiped) > minority:
        sentence = (
            f"the disk of {join_names(wiped)} was wiped, which left no majority of {len(voters)} voters with data"
        )
        yield BrokenAssumption("lost-data", sentence)
    corrupt = [server for server in servers if faults.damaging(server).corrupting()]
    if corrupt and settings.recovery == "cut":
        sentence = f"the disk of {join_names(corrupt)} was corrupted, which only `recovery: protocol-aware` tolerates"
        yield BrokenAssumption("corrupt-disk", sentence)
    elif len(corrupt) == len(servers):
        sentence = "the disks of all replicas were corrupted, but a repair needs one intact copy of each entry"
        yield BrokenAssumption("no-intact-copy", sentence, is_for_liveness=True)
    drifts_ppm = (abs(fault.impact.drift_ppm) for fault in faults.on(servers))
    if settings.reads == "lease" and max(drifts_ppm, default=0) > settings.clock_drift_max:
        sentence = "a clock froze or drifted by more than `clock_drift_max`, on which `reads: lease` relies"
        yield BrokenAssumption("clock", f"{sentence}; `reads: read-index` tolerates any clock")
