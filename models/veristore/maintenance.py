"""Schedules the background work of an LSM store between group commits.

The work consists of checkpoints (memtable flushes), compactions and writing marks. A mark is a note in the write-ahead
log that earlier records are durable.
"""

from typing import TYPE_CHECKING

from models.veristore.engine.errors import NoSpace

if TYPE_CHECKING:
    from models.veristore.node import StoreNode


class Maintenance:
    """Tracks which background work is due."""

    def __init__(self, node: "StoreNode") -> None:
        self._node = node
        self._settings = node.settings
        self._mark_timer = node.timer(self._want_marks)
        self._checkpoint_timer = node.timer(self._want_checkpoint)
        self._marks_due = self._checkpoint_due = self._compaction_due = False
        self._waiting_for_space = False
        self._jobs_done = 0

    def start(self) -> None:
        if self._settings.checkpoint_every:
            self._checkpoint_timer.reset(self._settings.checkpoint_every)

    def on_commit(self) -> None:
        """Set a timer for this group's marks. Usually the next group commit writes them before the timer fires."""
        if self._node.engine.wal.has_pending_marks:
            self._mark_timer.reset(self._settings.mark_idle)

    async def wait_for_marks(self) -> None:
        """With `marks: synced`, retry the marks that a read-only file system has refused, until they are durable."""
        wal = self._node.engine.wal
        while self._settings.marks == "synced" and wal.has_pending_marks:
            await self._node.sleep(self._settings.space_retry)
            await wal.flush_marks()

    def request_compaction(self) -> None:
        """Request a full compaction, which turns deleted entries into free space."""
        self._compaction_due, self._waiting_for_space = True, False
        self._node.wake_worker()

    def on_space_freed(self) -> None:
        self._waiting_for_space = False
        self._node.wake_worker()

    @property
    def is_urgent(self) -> bool:
        """Whether a checkpoint must run before the next group commit."""
        engine = self._node.engine
        return self._compaction_due or (
            (self._checkpoint_due or engine.wants_checkpoint) and not self._waiting_for_space
        )

    @property
    def has_work(self) -> bool:
        return self._marks_due or self.is_urgent

    async def run_next(self) -> None:
        if not self.is_urgent:
            self._marks_due = False
            await self._node.engine.wal.flush_marks()
            return
        compact_all, self._compaction_due, self._checkpoint_due = self._compaction_due, False, False
        try:
            await self._flush_and_merge(compact_all=compact_all)
        except NoSpace:
            self._waiting_for_space = True
            self._node.space.on_disk_full()

    async def _flush_and_merge(self, *, compact_all: bool) -> None:
        engine = self._node.engine
        if len(engine.tree.memtable):
            await engine.checkpoint.flush(engine.applied_seq)
            self._maybe_emit_digest()
        if await (engine.compact_all() if compact_all else engine.compact()):
            self._maybe_emit_digest()

    def _maybe_emit_digest(self) -> None:
        """After every `digest_every` flushes or compactions, emit a hash of all entries for the checks to verify."""
        self._jobs_done += 1
        every = self._settings.digest_every
        if every and self._jobs_done % every == 0:
            self._node.engine.emit_digest()

    def _want_marks(self) -> None:
        self._marks_due = True
        self._node.wake_worker()

    def _want_checkpoint(self) -> None:
        self._checkpoint_due, self._waiting_for_space = True, False
        self._checkpoint_timer.reset(self._settings.checkpoint_every)
        self._node.wake_worker()
