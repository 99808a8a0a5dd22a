"""SmartSearch's fault model."""

from collections.abc import Iterator

from models.patterns.assumptions import (
    honest_nodes,
    intact_disks,
    intact_messages,
    surviving_roles,
    surviving_servers,
    usable_disks,
)
from models.smartsearch.protocol.layout import lay_out
from models.smartsearch.settings import Settings
from sim import RunRecord, System
from sim.invariants import BrokenAssumption, join_names


def broken_assumptions(system: System[Settings], record: RunRecord) -> Iterator[BrokenAssumption]:
    yield from honest_nodes(record)
    yield from intact_messages(record)
    yield from surviving_roles(system, record)
    yield from log_assumptions(system, record, parameter="flush: each")


def log_assumptions(system: System[Settings], record: RunRecord, parameter: str) -> Iterator[BrokenAssumption]:
    """The assumptions about the log and the database. `parameter` is how a scenario makes brokers sync each append."""
    settings = system.parameters
    layout = lay_out(system.servers, settings)
    brokers = layout.brokers
    others = [server for server in system.servers if server not in brokers]
    yield from intact_disks(record, brokers, tolerated=settings.min_isr - 1)
    yield from usable_disks(record, others, stateful=(layout.controller, layout.database))
    yield from surviving_servers(record, brokers, tolerated=settings.replication - settings.min_isr)
    # As in Kafka, a record that is acknowledged before its sync survives only if one in-sync replica keeps its power.
    crashed = [broker for broker in brokers if record.disturbances.on(broker).causing("down", "failed-sync")]
    if settings.flush != "each" and len(crashed) >= settings.min_isr:
        yield BrokenAssumption(
            "unsynced-brokers",
            f"the brokers {join_names(crashed)} crashed, and may have lost records that they acknowledged without a "
            f"sync; the log tolerates that with `{parameter}`",
            shown_by="acked-kept",
        )
