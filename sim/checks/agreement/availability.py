"""Checks that enough honest nodes store the data behind each decided value, such as the block behind a hash.

A check sees only the events of honest nodes.
"""

from collections.abc import Hashable

from sim.checks.agreement.base import ConsensusInvariant
from sim.checks.agreement.events import DataDropped, DataHeld, Decided
from sim.checks.check import sees
from sim.checks.formatting import format_value, join_names, node_and_time
from sim.checks.values import strict_key  # 1, True and 1.0 get different keys
from sim.world.message import Emitted


class DataAvailable(ConsensusInvariant):
    """Once a value is decided, at least `holders` honest nodes hold its data at all times.

    A node holds the data, even across crashes, until it emits `DataDropped`.
    """

    name = "data-availability"
    required_events = (Decided,)

    def __init__(self, holders: int, *, byzantine: frozenset[str] | None = None, f: int | None = None) -> None:
        super().__init__(byzantine=byzantine, f=f)
        self._min_holders = holders
        self._holders: dict[Hashable, dict[str, None]] = {}
        self._decided: dict[Hashable, Emitted] = {}
        self.claim = f"every decided value was held by at least {holders} honest nodes"

    @sees(DataHeld)
    def _on_data_held(self, emitted: Emitted[DataHeld]) -> None:
        self._holders.setdefault(strict_key(emitted.event.value), {})[emitted.node] = None

    @sees(DataDropped)
    def _on_data_dropped(self, emitted: Emitted[DataDropped]) -> None:
        self._holders.get(strict_key(emitted.event.value), {}).pop(emitted.node, None)
        self._count_holders(emitted, "dropped")

    @sees(Decided)
    def _on_decided(self, emitted: Emitted[Decided]) -> None:
        self._decided.setdefault(strict_key(emitted.event.value), emitted)
        self._count_holders(emitted, "decided")

    def _count_holders(self, emitted: Emitted[Decided | DataDropped], action: str) -> None:
        value = emitted.event.value
        first, holders = self._decided.get(strict_key(value)), self._holders.get(strict_key(value), {})
        if first is not None and len(holders) < self._min_holders:
            since = "" if first is emitted else f" ({node_and_time(first)} had decided it)"
            self.report_violation(
                emitted,
                f"{node_and_time(emitted)} {action} {format_value(value)}{since}, whose data is held by "
                f"{len(holders)} honest nodes ({join_names(holders)}); {self._min_holders} are needed",
                first,
                variant=action,
            )
