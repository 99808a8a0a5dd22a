"""SmartSearch's fault model."""

from collections.abc import Iterator

from models.patterns.assumptions import honest_nodes, intact_disks, intact_messages, surviving_roles
from models.smartsearch.protocol.layout import lay_out
from models.smartsearch.settings import Settings
from sim import RunRecord, System
from sim.invariants import BrokenAssumption, join_names


def broken_assumptions(system: System[Settings], record: RunRecord) -> Iterator[BrokenAssumption]:
    brokers = lay_out(system.servers, system.parameters).brokers
    yield from honest_nodes(record)
    yield from intact_messages(record)
    yield from intact_disks(record, brokers, tolerated=system.parameters.min_isr - 1)
    yield from intact_disks(record, [server for server in system.servers if server not in brokers])
    yield from surviving_roles(system, record)
    yield from flushed_brokers(system, record, parameter="flush: each")


def flushed_brokers(system: System[Settings], record: RunRecord, parameter: str) -> Iterator[BrokenAssumption]:
    """As in Kafka, a record that is acknowledged before its sync survives only if one in-sync replica keeps power."""
    settings = system.parameters
    brokers = lay_out(system.servers, settings).brokers
    crashed = [broker for broker in brokers if record.disturbances.on(broker).causing("down", "failed-sync")]
    if settings.flush != "each" and len(crashed) >= settings.min_isr:
        yield BrokenAssumption(
            "unsynced-brokers",
            f"the brokers {join_names(crashed)} crashed, and may have lost records that they acknowledged without a "
            f"sync; the log tolerates that with `{parameter}`",
            shown_by="acked-kept",
        )
