"""Checks that each upload to an object store ends once, and that the garbage collector removes abandoned uploads."""

from models.veristore.events import ChunkCollected, ChunkWritten, Ticked, UploadChanged
from models.veristore.invariants.replay_filter import ReplayFilter
from sim import Emitted, RunRecord, format_ns
from sim.invariants import Invariant, LivenessCheck, node_and_time, sees

_NEXT_STATES = {
    None: ("open",),
    "open": ("completed", "aborted"),
    "completed": ("forgotten",),
    "aborted": ("forgotten",),
    "forgotten": (),  # the upload's record has been deleted
}


class TerminalUpload(Invariant):
    """An upload is opened once, and then completed or aborted once. Its id is never reused."""

    name = "terminal-upload"
    claim = "every upload was opened once and closed at most once"

    def __init__(self, replay_filter: ReplayFilter) -> None:
        self._replay_filter = replay_filter
        self._last_change: dict[tuple[str, int], Emitted[UploadChanged]] = {}  # by (store, upload)

    @sees(UploadChanged)
    def on_upload(self, change: Emitted[UploadChanged]) -> None:
        event = change.event
        if not self._replay_filter.is_first_application(
            change, event.seq
        ):  # a store repeats its events when it replays its log
            return
        key = self._replay_filter.store_name(change), event.upload
        previous = self._last_change.get(key)
        self._last_change[key] = change
        if event.state not in _NEXT_STATES[previous.event.state if previous else None]:
            before = f"{previous.event.state} since {node_and_time(previous)}" if previous else "never opened"
            detail = f"{node_and_time(change)}: upload {event.upload} is {event.state}, but it was {before}"
            self.report_violation(change, detail, previous, variant=f"wrongly-{event.state}")


class UploadsCollected(LivenessCheck):
    """After faults stop, the garbage collector removes abandoned uploads.

    An open upload must expire after `upload_ttl`. An aborted upload must lose its chunks after `grace`. Both limits are
    in the store's logical time. The check allows a slack of two garbage collection rounds and two clock ticks.
    Logical time leaps after lost ticks, so that slack must also have passed in true time.
    """

    name = "uploads-collected"
    claim = "expired uploads and their chunks were cleaned up in time"

    def __init__(
        self, replay_filter: ReplayFilter, upload_ttl: int, grace: int, collect_every: int, tick_every: int
    ) -> None:
        self._replay_filter = replay_filter
        self._upload_ttl = upload_ttl
        self._grace = grace
        self._slack = 2 * (collect_every + tick_every)
        self.settle_wanted_ns = self._slack
        self._ticks: dict[str, list[Emitted[Ticked]]] = {}
        self._last_change: dict[tuple[str, int], Emitted[UploadChanged]] = {}  # by (store, upload)
        self._chunks: dict[tuple[str, int], set[int]] = {}  # (store, upload) -> the numbers of its stored chunks

    @sees(Ticked)
    def on_tick(self, tick: Emitted[Ticked]) -> None:
        if self._replay_filter.is_first_application(tick, tick.event.seq):
            self._ticks.setdefault(self._replay_filter.store_name(tick), []).append(tick)

    @sees(UploadChanged)
    def on_upload(self, change: Emitted[UploadChanged]) -> None:
        if self._replay_filter.is_first_application(change, change.event.seq):
            self._last_change[self._replay_filter.store_name(change), change.event.upload] = change

    @sees(ChunkWritten)
    def on_write(self, chunk: Emitted[ChunkWritten]) -> None:
        if self._replay_filter.is_first_application(chunk, chunk.event.seq):
            self._chunks.setdefault((self._replay_filter.store_name(chunk), chunk.event.upload), set()).add(
                chunk.event.n
            )

    @sees(ChunkCollected)
    def on_collect(self, chunk: Emitted[ChunkCollected]) -> None:
        if self._replay_filter.is_first_application(chunk, chunk.event.seq):
            self._chunks.get((self._replay_filter.store_name(chunk), chunk.event.upload), set()).discard(chunk.event.n)

    def after_settle(self, record: RunRecord) -> None:
        """Judge the run at its end. In the settle phase, from `settle_ns` on, all faults are healed."""
        if record.end_ns - record.settle_ns < self._slack:
            self.not_judged("the settle phase is too short for two rounds of the collector")
            return
        if not self._last_change:
            self.not_judged("no upload was opened")
        for (store, upload_id), change in self._last_change.items():
            upload, ticks = change.event, self._ticks.get(store, [])
            time = ticks[-1].event.now if ticks else 0
            due = upload.begun + self._upload_ttl if upload.state == "open" else upload.ended + self._grace
            due_since_ns = next((tick.t_ns for tick in ticks if tick.event.now >= due), record.end_ns)
            if min(time - due, record.end_ns - due_since_ns) <= self._slack:
                continue
            subject, chunks = f"upload {upload_id} of {change.node}", self._chunks.get((store, upload_id))
            if upload.state == "open":
                detail = f"{subject} has been open for {format_ns(time - upload.begun)}"
                self.report_violation(record.end_ns, detail, change, variant="still-open")
            elif upload.state == "aborted" and chunks:
                detail = f"{subject} still has {len(chunks)} chunks {format_ns(time - upload.ended)} after its abort"
                self.report_violation(record.end_ns, detail, change, variant="chunks-left")
