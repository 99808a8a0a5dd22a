"""Checks that an object store keeps its garbage for the promised time, and then deletes it."""

from typing import Any

from models.veristore.events import (
    ChunkCollected,
    ChunkWritten,
    ObjectCommitted,
    ObjectDeleted,
    PartChanged,
    SweepStage,
    Ticked,
    UploadChanged,
)
from models.veristore.invariants.chunks import ChunkReferences
from models.veristore.invariants.replay_filter import ReplayFilter
from models.veristore.settings import ClientSettings
from sim import Emitted, format_ns
from sim.invariants import Invariant, node_and_time, sees

StoreEvent = Ticked | ObjectCommitted | ObjectDeleted | UploadChanged | PartChanged | ChunkWritten | ChunkCollected


class _Store(ChunkReferences):
    def __init__(self) -> None:
        super().__init__()
        self.chunks: dict[int, set[int]] = {}  # upload -> the numbers of its stored chunks
        self.unreferenced_since: dict[int, int] = {}  # upload -> logical time
        self.closed: dict[int, Emitted[UploadChanged]] = {}  # the uploads that have ended and still have a record
        self.sweep_began_at = 0
        self.closed_at: dict[int, int] = {}  # upload -> logical time


class RetentionKept(Invariant):
    """The store must keep an unreferenced chunk, and the record of a closed upload, for the period `settings.grace`.

    For the record of a multipart upload, the period is `settings.result_kept`. Once the period is over, the next
    complete garbage collection pass must delete the chunk or record. All times are the store's logical time, which must
    never go back.
    """

    name = "retention-kept"
    claim = "garbage was kept for the promised time, and then deleted"
    events_under_test = (UploadChanged,)

    def __init__(self, settings: ClientSettings, replay_filter: ReplayFilter) -> None:
        self._settings = settings
        self._replay_filter = replay_filter
        self._stores: dict[str, _Store] = {}

    @sees(Ticked, ObjectCommitted, ObjectDeleted, UploadChanged, PartChanged, ChunkWritten, ChunkCollected)
    def on_change(self, emitted: Emitted[StoreEvent]) -> None:
        event = emitted.event
        if not self._replay_filter.is_first_application(emitted, event.seq):
            return
        store = self._stores.get(emitted.node) or self._stores.setdefault(emitted.node, _Store())
        if isinstance(event, Ticked):
            self._on_tick(emitted, event, store)
        elif isinstance(event, ChunkWritten):
            store.chunks.setdefault(event.upload, set()).add(event.n)
        elif isinstance(event, ChunkCollected):
            self._on_collect(emitted, event, store)
        elif isinstance(event, UploadChanged):
            self._on_upload(emitted, event, store)
        if not isinstance(event, (ChunkWritten, ChunkCollected)):
            store.apply(event)

    def _on_tick(self, emitted: Emitted, tick: Ticked, store: _Store) -> None:
        if tick.now < store.time:
            detail = f"{node_and_time(emitted)} set its logical time back by {format_ns(store.time - tick.now)}"
            self.report_violation(emitted, detail, variant="time-reversed")
        for upload, chunks in store.chunks.items():
            if chunks and upload not in store.unreferenced_since and not store.describe_referrer(upload):
                store.unreferenced_since[upload] = store.time

    def _on_collect(self, emitted: Emitted, chunk: ChunkCollected, store: _Store) -> None:
        store.chunks.get(chunk.upload, set()).discard(chunk.n)
        kept = store.time - store.unreferenced_since.get(chunk.upload, store.time)
        if kept < self._settings.grace:
            detail = f"{node_and_time(emitted)} deleted a chunk of upload {chunk.upload} after {format_ns(kept)}"
            self.report_violation(emitted, f"{detail} of its grace period", variant="chunk-early")

    def _on_upload(self, emitted: Emitted[Any], upload: UploadChanged, store: _Store) -> None:
        if upload.state in ("completed", "aborted"):
            store.closed[upload.upload] = emitted
            store.closed_at[upload.upload] = store.time
        elif (closed := store.closed.pop(upload.upload, None)) is not None:
            kept = store.time - store.closed_at[upload.upload]
            if kept < self._retention(closed.event):
                detail = f"{node_and_time(emitted)} forgot upload {upload.upload} only {format_ns(kept)} after its end"
                self.report_violation(emitted, detail, closed, variant="record-early")

    def _retention(self, upload: UploadChanged) -> int:
        return self._settings.result_kept if upload.kind == "multipart" else self._settings.grace

    @sees(SweepStage)
    def on_sweep(self, sweep: Emitted[SweepStage]) -> None:
        event, store = sweep.event, self._stores.get(sweep.event.store)
        if store is None:
            return
        if not event.has_ended:
            store.sweep_began_at = store.time
            return
        for upload in self._due(store, event.what):
            kept = "chunks" if event.what == "chunks" else "record"
            detail = f"a pass of {node_and_time(sweep)} over {event.store} left the {kept} of upload {upload}"
            self.report_violation(sweep, detail, variant=f"{kept}-left")

    def _due(self, store: _Store, what: str) -> list[int]:
        """Return the uploads whose chunks or records were due for deletion when the pass began, and still exist."""
        began_at = store.sweep_began_at
        if what == "chunks":
            unreferenced = store.unreferenced_since.items()
            return [up for up, since in unreferenced if store.chunks[up] and began_at - since > self._settings.grace]
        closed = store.closed.items()
        return [up for up, end in closed if began_at - store.closed_at[up] > self._retention(end.event)]
