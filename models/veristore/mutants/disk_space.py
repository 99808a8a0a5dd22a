"""Planted bugs in a store's handling of a full disk."""

from collections.abc import Sequence

from typing_extensions import override

from models.veristore.mutants.catalogue import EARLIER_VERSION, MUTANTS
from models.veristore.protocol.engine.storage import Storage
from models.veristore.protocol.machine.view import Change
from models.veristore.protocol.maintenance import SMALL_BATCH_BYTES, SpaceManager


@MUTANTS.add(
    "reserve-is-room", replaces="space", breaks="space-reclaimed", source=EARLIER_VERSION, scenario="full-and-deleted"
)
class ReserveIsRoom(SpaceManager):
    """Mistakes the reserve file that it has just released for new free space, and so never compacts."""

    @override
    def must_compact_first(self) -> bool:
        return False


@MUTANTS.add(
    "time-stands-still", replaces="space", breaks="space-reclaimed", source=EARLIER_VERSION, scenario="full-and-deleted"
)
class TimeStandsStill(SpaceManager):
    """Refuses clock ticks on a full disk, so garbage never becomes old enough to be collected."""

    @override
    def accepts(self, changes: Sequence[Change]) -> bool:
        written = sum(len(key) + len(value or b"") for key, value in changes)
        return not self.full or (self.has_delete(changes) and written <= SMALL_BATCH_BYTES)


@MUTANTS.add(
    "partial-append-stays",
    replaces="storage",
    breaks="durable-prefix",
    source="write(2): a write to a full disk may store a part of its bytes",
    scenario="full-then-restart",
)
class PartialAppendStays(Storage):
    """Leaves the part of a record that still fitted on a full disk, and later appends behind it."""

    @override
    def _undo_append(self, name: str, old_size: int | None) -> None:
        pass
