"""Checks where a mixture-of-experts cluster places its shards, and to which shards the dispatchers send tokens.

A shard is a full expert or its shadow (a compressed copy). The placement map lists the shards that dispatchers may use.
"""

from models.rfid_moe.events import (
    LeaderElected,
    MapAdopted,
    MapChanged,
    NodeStarted,
    ShardEvictionPlanned,
    ShardState,
    SubBatchAnswered,
    SubBatchComputed,
    SubBatchSent,
    SubBatchTimedOut,
)
from models.rfid_moe.protocol.control.moves import EXTERNAL_CLAIM
from models.rfid_moe.protocol.serving.fallbacks import HOST_FETCH
from models.rfid_moe.protocol.shards import DRAINING, FULL, LOADING, READY, SHADOW, Copy, PlacementMap
from models.rfid_moe.settings import Settings
from sim import MS, Emitted, RunRecord, format_ns
from sim.invariants import Invariant, node_and_time, sees


class OneVersion(Invariant):
    """All parts of a shard belong to one release, which is a version of the shadows.

    A node computes with the requested release. It accepts only work for its current epoch (restart number).
    """

    name = "one-version"
    claim = "no expert was put together from two releases, and none computed for another epoch or release"

    @sees(ShardState)
    def on_shard(self, emitted: Emitted[ShardState]) -> None:
        event = emitted.event
        # `parts` has the release of each of the shard's parts.
        if event.new_state == READY and any(part != event.release for part in event.parts):
            subject = f"{event.kind} {event.layer}/{event.expert} of release {event.release}"
            self.report_violation(
                emitted,
                f"{subject} on {node_and_time(emitted)} has parts of releases {list(event.parts)}",
                variant="mixed-parts",
            )

    @sees(SubBatchComputed)
    def on_compute(self, emitted: Emitted[SubBatchComputed]) -> None:
        event = emitted.event
        if event.asked_epoch != event.epoch:
            self.report_violation(
                emitted,
                f"{node_and_time(emitted)} computed in epoch {event.epoch} for epoch {event.asked_epoch}",
                variant="wrong-epoch",
            )
        wrong = [(layer, expert) for layer, expert, _, requested, actual in event.shards if requested != actual]
        if wrong:
            self.report_violation(
                emitted,
                f"{node_and_time(emitted)} computed {wrong} with another release than requested",
                variant="wrong-release",
            )


class CopiesApart(Invariant):
    """No node holds two shards of one expert. A copy that is staged temporarily for one request does not count."""

    name = "copies-apart"
    claim = "no node held two copies of one expert"

    def __init__(self) -> None:
        # Node -> (layer, expert) -> shard id (row number) -> the shard's last event.
        self._shards: dict[str, dict[tuple[int, int], dict[int, Emitted[ShardState]]]] = {}

    @sees(NodeStarted)
    def on_start(self, emitted: Emitted[NodeStarted]) -> None:
        self._shards[emitted.node] = {}

    @sees(ShardState)
    def on_shard(self, emitted: Emitted[ShardState]) -> None:
        event = emitted.event
        if event.staged:
            return
        shards = self._shards.setdefault(emitted.node, {}).setdefault((event.layer, event.expert), {})
        if event.new_state in (LOADING, READY, DRAINING):
            shards[event.row] = emitted
        else:
            shards.pop(event.row, None)
        if len(shards) > 1:
            kinds = " and ".join(shard.event.kind for shard in shards.values())
            detail = f"{node_and_time(emitted)} holds expert {event.layer}/{event.expert} twice: {kinds}"
            self.report_violation(emitted, detail, *shards.values(), variant="duplicate")


class MapLoaded(Invariant):
    """A shard enters the map only after it has loaded, and does not stay there after its node has unloaded it.

    A new leader may map a shard by a report that is out of date. It must correct that within `service_within`.
    """

    name = "map-loaded"
    claim = "the map listed only shards that their nodes had loaded"
    events_under_test = (MapChanged,)

    def __init__(self, settings: Settings) -> None:
        self._settings = settings
        self._states: dict[int, Emitted[ShardState]] = {}  # by row, from the time when the shard is ready
        self._mapped: set[int] = set()
        self._wrong_since: dict[int, Emitted] = {}
        self._wrong_periods: list[tuple[int, Emitted, int]] = []  # (row, the event that began it, its end in ns)

    @sees(ShardState)
    def on_shard(self, emitted: Emitted[ShardState]) -> None:
        event = emitted.event
        if not event.staged and (event.new_state == READY or event.row in self._states):
            self._states[event.row] = emitted
            self._compare(event.row, emitted)

    @sees(MapChanged)
    def on_map(self, emitted: Emitted[MapChanged]) -> None:
        before, self._mapped = self._mapped, {copy.row for copy in emitted.event.map.copies}
        for row in sorted(before ^ self._mapped):
            if row in self._states:
                self._compare(row, emitted)
            else:
                detail = f"map {emitted.event.map.version} ({node_and_time(emitted)}) lists shard {row}"
                self.report_violation(emitted, f"{detail}, which has not loaded", variant="not-loaded")

    def _compare(self, row: int, emitted: Emitted) -> None:
        if row in self._mapped and self._states[row].event.new_state != READY:
            self._wrong_since.setdefault(row, emitted)
        elif since := self._wrong_since.pop(row, None):
            self._wrong_periods.append((row, since, emitted.t_ns))

    def at_end(self, record: RunRecord) -> None:
        settings = self._settings
        control = record.servers[: 1 + settings.controllers]  # the ledger and the controllers
        unfinished = [(row, since, record.end_ns) for row, since in self._wrong_since.items()]
        for row, since, until_ns in self._wrong_periods + unfinished:
            state, late_ns = self._states[row], until_ns - since.t_ns - settings.service_within
            faults = record.disturbances.among((*control, state.node))
            faults = faults.with_recovery(settings.service_within, tolerated_ns=settings.beat // 10)
            if late_ns > 0 and not self.excused(late_ns <= faults.delay_ns(since.t_ns, until_ns)):
                detail = f"shard {row} was in the map from {format_ns(since.t_ns)} to {format_ns(until_ns)}"
                detail += f", but {node_and_time(state)} had unloaded it"
                self.report_violation(until_ns, detail, since, state, variant="unloaded")


class MapForward(Invariant):
    """Map versions only increase, and a dispatcher uses only the shards in its current map."""

    name = "map-forward"
    claim = "no dispatcher's map went back, and dispatchers used only shards in their map"

    def __init__(self) -> None:
        self._alive: dict[int, dict[tuple[str, int], None]] = {}  # map version -> (node, epoch)
        self._copies: dict[int, dict[tuple[str, int, int, int, str, int], None]] = {}
        self._newest = PlacementMap(version=0, copies=(), alive=())
        self._adopted: dict[tuple[str, int], int] = {}  # (dispatcher, incarnation) -> map version

    @sees(MapAdopted)
    def on_map_adopted(self, emitted: Emitted[MapAdopted]) -> None:
        dispatcher, version = (emitted.node, emitted.incarnation), emitted.event.version
        if version <= (previous := self._adopted.get(dispatcher, 0)):
            self.report_violation(
                emitted, f"{node_and_time(emitted)} went from map {previous} to {version}", variant="went-back"
            )
        self._adopted[dispatcher] = version

    @sees(MapChanged)
    def on_map(self, emitted: Emitted[MapChanged]) -> None:
        event = emitted.event
        placement = event.map
        if placement != self._newest and placement.version != self._newest.version + 1:  # a restart repeats the map
            self.report_violation(
                emitted,
                f"map {self._newest.version} is followed by {placement.version} ({node_and_time(emitted)})",
                variant="version-gap",
            )
        self._newest = placement
        self._alive[placement.version] = dict.fromkeys(placement.alive)
        self._copies[placement.version] = {
            (copy.node, copy.epoch, copy.layer, copy.expert, copy.kind, copy.release): None for copy in placement.copies
        }

    @sees(SubBatchSent)
    def on_dispatch(self, emitted: Emitted[SubBatchSent]) -> None:
        event = emitted.event
        target = (event.to, event.epoch)
        if event.map != self._adopted.get((emitted.node, emitted.incarnation), 0):
            self.report_violation(
                emitted,
                f"{node_and_time(emitted)} routes by map {event.map}, which is not its last one",
                variant="stale-map",
            )
        elif target not in self._alive.get(event.map, {}):
            self.report_violation(
                emitted,
                f"{node_and_time(emitted)} used {event.to} in epoch {event.epoch}, which is not in map {event.map}",
                variant="unknown-node",
            )
        elif (
            event.fallback_level != HOST_FETCH
        ):  # at this fallback level, a node fetches an expert that is not in the map
            copies = self._copies[event.map]
            for pair in event.pairs:
                if (*target, event.layer, pair.expert, pair.kind, pair.release) not in copies:
                    subject = f"{pair.kind} {event.layer}/{pair.expert} of {event.to}"
                    self.report_violation(
                        emitted,
                        f"{node_and_time(emitted)} requested {subject}, which is not in map {event.map}",
                        variant="unknown-shard",
                    )


class NoCoverageGap(Invariant):
    """A full copy is drained (unloaded) only after it has left the map, and only if that map has another copy.

    A new map must keep an expert's last ready copy while the copy's node is alive. Shadows are exempt from these rules.
    So are evictions that free VRAM for another workload.

    The check also requires that dispatchers time out on unresponsive nodes.
    """

    name = "no-coverage-gap"
    claim = "every copy that was drained had another in the map, and no dispatcher waited too long"

    def __init__(self, settings: Settings) -> None:
        self._slow_waits: list[tuple[Emitted[SubBatchSent], int]] = []
        self._wait_ns_max = 2 * settings.step_timeout + 20 * MS
        # Map version -> (layer, expert) -> the row numbers of its full copies.
        self._maps: dict[int, dict[tuple[int, int], dict[int, None]]] = {}
        self._copies: tuple[Copy, ...] = ()
        self._ready: dict[int, Emitted] = {}
        self._evicted_for_claim: dict[int, None] = {}  # rows that are being evicted for another workload
        self._awaiting_reply: dict[tuple[int, int], Emitted[SubBatchSent]] = {}

    @sees(ShardState)
    def on_shard(self, emitted: Emitted[ShardState]) -> None:
        event = emitted.event
        if event.new_state == READY:
            self._ready[event.row] = emitted
        else:
            self._ready.pop(event.row, None)
        if event.new_state == DRAINING and event.kind != SHADOW and event.why != EXTERNAL_CLAIM:
            self._check_drain(emitted, event)

    @sees(NodeStarted)
    def on_node_start(self, emitted: Emitted[NodeStarted]) -> None:
        """A restart empties the VRAM, even if a new leader still lists the node's earlier epoch as alive."""
        self._ready = {row: ready for row, ready in self._ready.items() if ready.node != emitted.node}

    @sees(LeaderElected)
    def on_new_leader(self, _: Emitted[LeaderElected]) -> None:
        self._evicted_for_claim.clear()

    @sees(ShardEvictionPlanned)
    def on_eviction(self, emitted: Emitted[ShardEvictionPlanned]) -> None:
        if emitted.event.why == EXTERNAL_CLAIM:
            self._evicted_for_claim[emitted.event.row] = None

    @sees(SubBatchSent)
    def on_dispatch(self, emitted: Emitted[SubBatchSent]) -> None:
        self._awaiting_reply[emitted.event.session, emitted.event.number] = emitted

    @sees(SubBatchAnswered, SubBatchTimedOut)
    def on_closed(self, emitted: Emitted[SubBatchAnswered | SubBatchTimedOut]) -> None:
        sent = self._awaiting_reply.pop((emitted.event.session, emitted.event.number), None)
        if sent is not None and emitted.t_ns - sent.t_ns > self._wait_ns_max:
            self._slow_waits.append((sent, emitted.t_ns))

    @sees(MapChanged)
    def on_map(self, emitted: Emitted[MapChanged]) -> None:
        event = emitted.event
        rows: dict[tuple[int, int], dict[int, None]] = {}
        for copy in event.map.copies:
            if copy.kind == FULL:
                rows.setdefault((copy.layer, copy.expert), {})[copy.row] = None
        self._check_last_copies(emitted, event, rows)
        self._maps[event.map.version] = rows

    def _check_last_copies(
        self, emitted: Emitted, event: MapChanged, rows: dict[tuple[int, int], dict[int, None]]
    ) -> None:
        alive = dict.fromkeys(event.map.alive)
        for copy in self._copies:
            uncovered = (copy.layer, copy.expert) not in rows and copy.row not in self._evicted_for_claim
            if uncovered and (copy.node, copy.epoch) in alive and copy.row in self._ready:
                subject = (
                    f"map {event.map.version} ({node_and_time(emitted)}) removes expert {copy.layer}/{copy.expert}"
                )
                self.report_violation(
                    emitted,
                    f"{subject}, whose last copy is ready on {copy.node}",
                    self._ready[copy.row],
                    variant="last-copy-unmapped",
                )
        self._copies = tuple(copy for copy in event.map.copies if copy.kind == FULL)

    def _check_drain(self, emitted: Emitted, event: ShardState) -> None:
        mapped = self._maps.get(event.map, {}).get((event.layer, event.expert), {})
        subject = f"expert {event.layer}/{event.expert} is drained on {node_and_time(emitted)}"
        if event.row in mapped:
            self.report_violation(
                emitted, f"{subject} while map {event.map} still routes to it", variant="drained-while-mapped"
            )
        elif not mapped:
            self.report_violation(
                emitted,
                f"{subject}, and map {event.map}, which removed it, has no other copy",
                variant="last-copy-drained",
            )

    def at_end(self, record: RunRecord) -> None:
        for sent, closed_ns in self._slow_waits:
            self._check_wait(record, sent, closed_ns, closed_ns - sent.t_ns)
        for sent in self._awaiting_reply.values():
            if record.end_ns - sent.t_ns > self._wait_ns_max:
                self._check_wait(record, sent, sent.t_ns + self._wait_ns_max, record.end_ns - sent.t_ns)

    def _check_wait(self, record: RunRecord, sent: Emitted[SubBatchSent], until_ns: int, waited_ns: int) -> None:
        """Report a long wait, unless faults of the dispatcher explain it."""
        faults = record.disturbances.on(sent.node)
        if not self.excused(faults.explain(waited_ns - self._wait_ns_max, sent.t_ns, sent.t_ns + waited_ns)):
            detail = f"{node_and_time(sent)} sent work to {sent.event.to} and waited {waited_ns // MS}ms"
            self.report_violation(until_ns, detail, sent, variant="long-wait")
