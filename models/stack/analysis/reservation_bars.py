"""Reconstructs the GPU reservations from a run's events, for figures.

Each reservation is a row in the ledger of Veriflow, the GPU orchestrator.
"""

from collections.abc import Iterable
from dataclasses import dataclass, replace

from models import veriflow
from models.stack.invariants.gpus import LedgerView
from sim import Emitted


@dataclass(frozen=True)
class ReservationBar:
    """One reservation, with times in ns. A `size` of 0 means the whole device."""

    node: str
    device: int
    owner: str
    begin: int
    end: int
    size: int


def rows_of(emitted: Iterable[Emitted], end_ns: int) -> list[ReservationBar]:
    """Return all reservations. Events that are replayed after a restart are skipped.

    Reservations that are still open end at `end_ns`.
    """
    ledger = LedgerView()
    bars: list[ReservationBar] = []
    open_bars: dict[str, ReservationBar] = {}
    for record in emitted:
        if isinstance(record.event, veriflow.Bound | veriflow.Claimed):
            for row in ledger.apply(record.event):
                open_bars.setdefault(
                    row.id, ReservationBar(row.node, row.device, row.owner, record.t_ns, end_ns, row.size)
                )
        elif isinstance(record.event, veriflow.Released):
            released = [open_bars.pop(row.id) for row in ledger.apply(record.event) if row.id in open_bars]
            bars += [replace(bar, end=record.t_ns) for bar in released]
    return sorted([*bars, *open_bars.values()], key=lambda bar: (len(bar.node), bar.node, bar.device, bar.begin))
