"""Size-tiered compaction: merges adjacent SSTables and keeps the newest entry of each key.

One manifest edit commits the result. A tombstone hides its key's entries in older tables. Compaction therefore drops
tombstones only if the oldest table is among the inputs.
"""

from collections.abc import Sequence
from typing import TYPE_CHECKING

from models.veristore.engine.checkpoint import build_table
from models.veristore.engine.filter import BloomFilter
from models.veristore.engine.manifest import Edit, TableFile
from models.veristore.engine.memtable import Entry
from models.veristore.engine.merged_view import merge_newest
from models.veristore.engine.table import Table
from models.veristore.events import Compacted

if TYPE_CHECKING:
    from models.veristore.engine.engine import Engine

SIZE_CLASS_RATIO = 4
"""The size ratio between neighbouring size classes."""


class Compaction:
    """Runs one compaction at a time, and never during a checkpoint."""

    def __init__(self, engine: "Engine") -> None:
        self._engine = engine
        self._storage = engine.storage
        self._manifest = engine.manifest
        self._tree = engine.tree
        self._settings = engine.settings

    def choose_inputs(self) -> list[Table]:
        """Return the tables of the smallest size class that has at least `fan_in` tables.

        Inputs must be adjacent, so also include any tables of other sizes that lie between them.
        """
        classes = [self._size_class(table) for table in self._tree.tables]
        for size_class in sorted(set(classes)):
            indices = [index for index, candidate in enumerate(classes) if candidate == size_class]
            if len(indices) >= self._settings.fan_in:
                return self._tree.tables[indices[0] : indices[-1] + 1]
        return []

    async def merge(self, inputs: Sequence[Table]) -> None:
        """Merge adjacent tables. On a full disk, raise NoSpace and leave the store's data unchanged."""
        entries = list(merge_newest(table.read_all() for table in inputs))
        kept = entries
        if self.drops_tombstones(inputs):
            kept = [entry for entry in entries if entry.value is not None]
        output = await build_table(self._engine, kept) if kept else None
        if output is not None:
            output.filter = self.build_filter(inputs, kept)
        await self.commit(inputs, output)
        dropped = len(entries) - len(kept)
        self._engine.emit(Compacted(tuple(table.number for table in inputs), output.number if output else 0, dropped))

    def drops_tombstones(self, inputs: Sequence[Table]) -> bool:
        return inputs[0] is self._tree.tables[0]

    def build_filter(self, inputs: Sequence[Table], entries: Sequence[Entry]) -> BloomFilter:  # noqa: ARG002
        """Build the Bloom filter of the output. Only mutation tests use `inputs`."""
        return BloomFilter(entry.key for entry in entries)

    async def commit(self, inputs: Sequence[Table], output: Table | None) -> None:
        """Replace the inputs with the output in the manifest, then delete their files."""
        await self._manifest.commit(self.edit(inputs, output))
        self._tree.replace(inputs, output)
        await self.remove(inputs)

    async def remove(self, inputs: Sequence[Table]) -> None:
        for table in inputs:
            self._storage.remove_if_possible(table.name)
        await self._storage.sync_dir()

    def edit(self, inputs: Sequence[Table], output: Table | None) -> Edit:
        drop = tuple(table.number for table in inputs)
        if output is None:
            return Edit(add=(), drop=drop)
        output_file = TableFile(output.number, self._storage.size(output.name))
        return Edit(add=(output_file,), drop=drop, next_table=output.number + 1)

    def _size_class(self, table: Table) -> int:
        size, bound, size_class = self._storage.size(table.name), 2 * self._settings.memtable_max, 0
        while size > bound:
            bound *= SIZE_CLASS_RATIO
            size_class += 1
        return size_class
