"""The fault model of asynchronous Byzantine agreement: at most f faulty parties, and links that lose nothing."""

from collections.abc import Iterator

from models.bft.protocol.core.quorums import Quorums
from models.bft.settings import Settings
from models.patterns.assumptions import intact_disks, intact_messages, truthful_disks, wiped_servers
from sim import RunRecord, System
from sim.invariants import BrokenAssumption, join_names


def broken_assumptions(system: System[Settings], record: RunRecord) -> Iterator[BrokenAssumption]:
    settings, faults = system.parameters, record.disturbances
    yield from intact_messages(record)
    yield from _few_faulty_parties(system, record)
    honest = [party for party in system.servers if party not in record.byzantine]
    yield from truthful_disks(record, honest)
    if settings.durable:  # there is no state transfer, so a party without its journal cannot rejoin
        yield from intact_disks(record, [party for party in wiped_servers(record, honest) if party not in record.down])
    restarted = [party for party in honest if party not in record.down and faults.on(party).causing("down")]
    if restarted and not settings.durable:
        yield BrokenAssumption(
            "volatile-parties",
            f"{join_names(restarted)} restarted, but the protocol assumes that correct parties never lose their state; "
            "set `parameters: {durable: true, reliable: true}`",
        )
    missed_while_down = restarted and settings.durable  # the note above covers the other case
    is_lossy = record.has_lossy_network or faults.between(honest, honest).causing("loss")
    if not settings.reliable and (is_lossy or missed_while_down):
        yield BrokenAssumption(
            "lossy-links",
            "messages were lost, but the protocol assumes that every message between correct parties arrives; "
            "set `parameters: {reliable: true}`",
            is_for_liveness=True,
        )


def _few_faulty_parties(system: System[Settings], record: RunRecord) -> Iterator[BrokenAssumption]:
    """A party that has lost its journal can contradict its earlier votes, as a Byzantine party does."""
    f = Quorums.of(system.servers, system.parameters.f).f
    unsafe = [party for party in system.servers if party in record.byzantine or record.disturbances.damaging(party)]
    faulty = [party for party in system.servers if party in unsafe or party in record.down]
    if len(faulty) > f:
        yield BrokenAssumption(
            "too-many-faulty",
            f"{join_names(faulty)} became Byzantine, lost data or stayed down, but {system.size} parties tolerate "
            f"only f = {f} faulty ones; {len(faulty)} need {3 * len(faulty) + 1} nodes",
            is_for_liveness=len(unsafe) <= f,
        )
