"""Checks that a mixture-of-experts cluster recovers from faults, and that popular experts get the extra copies."""

from typing import NamedTuple, TypeVar

from models.rfid_moe.events import (
    ExpertOmitted,
    FullService,
    MapChanged,
    NodeStarted,
    PopularityShifted,
    ReplyReceived,
    RequestSent,
    ShardState,
    SubBatchSent,
    TokenCombined,
)
from models.rfid_moe.protocol.moe.bank import full_model_of
from models.rfid_moe.protocol.serving.fallbacks import FIRST_LOSSY_LEVEL
from models.rfid_moe.protocol.shards import FULL, SHADOW
from models.rfid_moe.settings import Settings
from sim import SECOND, Emitted, Event, RunRecord, format_ns
from sim.invariants import Invariant, LivenessCheck, sees

ANSWER_WITHIN = 6 * SECOND
E = TypeVar("E", bound=Event)


class _Fallback(NamedTuple):
    """A dispatcher gave up on the exact output of an expert."""

    t_ns: int
    dispatcher: str
    layer: int
    expert: int


class Liveness(LivenessCheck):
    """After all faults are healed, the cluster returns to full service in time. Later requests get exact replies.

    Full service means that every expert has all its copies. A reply is `degraded` if it is not exact. If the nodes
    that stay up lack the memory for that, each expert still needs one full copy, provided that those fit.

    A network may lose messages even without faults. That excuses a fallback only if the expert has a full copy, and the
    dispatcher has just lost a message to or from each node that holds one.
    """

    def __init__(self, settings: Settings) -> None:
        self._settings = settings
        self._nodes: set[str] = set()
        self._shadow_sizes: dict[tuple[int, int], tuple[int, int]] = {}  # by expert: (newest release, bytes)
        self._recovery_ns = settings.service_within
        self.settle_needed_ns = self._recovery_ns + SECOND
        self.claim = f"full service within {format_ns(self._recovery_ns)}"
        self._unanswered: dict[str, Emitted[RequestSent]] = {}
        self._inexact_replies: list[tuple[Emitted[RequestSent], Emitted]] = []  # (request, reply)
        self._fallbacks: list[_Fallback] = []
        self._service_reports: list[Emitted[FullService]] = []
        self._maps: list[Emitted[MapChanged]] = []
        self._shards_needed = settings.layers * settings.experts * (2 if settings.shadows else 1)

    @sees(MapChanged)
    def on_map(self, emitted: Emitted[MapChanged]) -> None:
        self._maps.append(emitted)

    @sees(NodeStarted)
    def on_node(self, emitted: Emitted[NodeStarted]) -> None:
        self._nodes.add(emitted.node)

    @sees(ShardState)
    def on_shard(self, emitted: Emitted[ShardState]) -> None:
        shard = emitted.event
        if shard.kind == SHADOW:
            key = shard.layer, shard.expert
            self._shadow_sizes[key] = max(self._shadow_sizes.get(key, (0, 0)), (shard.release, shard.size))

    def _has_room(self, nodes: int) -> bool:
        """Return whether so many nodes have the memory for full service, which includes a staging buffer on each."""
        settings = self._settings
        full_copies = settings.layers * (settings.experts + settings.replicas) + nodes
        shadows = sum(size for _, size in self._shadow_sizes.values())
        return full_copies * settings.full_bytes + shadows <= nodes * settings.vram

    def _is_complete(self, change: Emitted[MapChanged]) -> bool:
        """Return whether each expert has a full copy. With compression on, each also needs a compressed copy."""
        return len({(copy.layer, copy.expert, copy.kind) for copy in change.event.map.copies}) >= self._shards_needed

    @sees(FullService)
    def on_service_level(self, emitted: Emitted[FullService]) -> None:
        self._service_reports.append(emitted)

    @sees(RequestSent)
    def on_request(self, emitted: Emitted[RequestSent]) -> None:
        self._unanswered[emitted.event.request] = emitted

    @sees(ReplyReceived)
    def on_reply(self, emitted: Emitted[ReplyReceived]) -> None:
        sent = self._unanswered.pop(emitted.event.request, None)
        if sent is not None and emitted.event.degraded:
            self._inexact_replies.append((sent, emitted))

    @sees(SubBatchSent)
    def on_sub_batch(self, emitted: Emitted[SubBatchSent]) -> None:
        event = emitted.event
        if event.fallback_level >= FIRST_LOSSY_LEVEL:
            self._fallbacks += [_Fallback(emitted.t_ns, emitted.node, event.layer, pair.wanted) for pair in event.pairs]

    @sees(ExpertOmitted)
    def on_omitted(self, emitted: Emitted[ExpertOmitted]) -> None:
        self._fallbacks.append(_Fallback(emitted.t_ns, emitted.node, emitted.event.layer, emitted.event.wanted))

    def after_settle(self, record: RunRecord) -> None:
        due = record.settle_ns + self._recovery_ns  # all faults are healed at `settle_ns`
        left = len(self._nodes.difference(record.down))
        if self.excused(self._has_room(len(self._nodes)) and not self._has_room(left)):
            self.claim = "the nodes that stayed up lacked the memory for full service, and served what they could hold"
            self._require_full_copies(record, due, left)
        else:
            self._require_full_service(record, due)
        for sent, reply in self._inexact_replies:
            if sent.t_ns >= due and not self.excused(self._drops_explain(record, sent.t_ns, reply.t_ns)):
                detail = f"{sent.event.request}, sent at {format_ns(sent.t_ns)}, is degraded"
                self.report_violation(
                    reply, f"{detail}; full service was due at {format_ns(due)}", sent, variant="degraded"
                )
        for sent in self._unanswered.values():
            deadline = max(sent.t_ns, due) + ANSWER_WITHIN
            if deadline < record.end_ns and sent.t_ns >= record.settle_ns:
                detail = f"{sent.event.request}, sent at {format_ns(sent.t_ns)}, has no answer"
                self.report_violation(deadline, detail, sent, variant="unanswered")

    def _drops_explain(self, record: RunRecord, since_ns: int, until_ns: int) -> bool:
        """Return whether there were lossy fallbacks in this period, and lost messages explain them all."""
        fallbacks = [fallback for fallback in self._fallbacks if since_ns <= fallback.t_ns <= until_ns]
        return bool(fallbacks) and all(self._has_lost_every_holder(record, fallback) for fallback in fallbacks)

    def _has_lost_every_holder(self, record: RunRecord, fallback: _Fallback) -> bool:
        """A node is avoided for `dead_after` after a timeout. Fetches of the expert's `images` may time out too."""
        settings, (t_ns, dispatcher, layer, expert) = self._settings, fallback
        since_ns = t_ns - settings.dead_after - (2 + settings.images) * settings.step_timeout
        for change in _in_effect(self._maps, since_ns, t_ns):
            holders = _holders(change, layer, expert)
            if holders and all(
                record.count_drops(dispatcher, node, since_ns, t_ns)
                or record.count_drops(node, dispatcher, since_ns, t_ns)
                for node in holders
            ):
                return True
        return False

    def _require_full_service(self, record: RunRecord, due: int) -> None:
        levels = _in_effect(self._service_reports, record.settle_ns, due)
        if not any(level.event.full for level in levels):
            detail = f"no full service between {format_ns(record.settle_ns)} and {format_ns(due)}"
            self.report_violation(due, detail, *levels[-1:], variant="no-full-service")
        maps = _in_effect(self._maps, record.settle_ns, due)
        if maps and not any(map(self._is_complete, maps)):
            detail = f"the leader reported full service, but copies were missing from the map until {format_ns(due)}"
            self.report_violation(due, detail, maps[-1], variant="incomplete-map")

    def _require_full_copies(self, record: RunRecord, due: int, nodes: int) -> None:
        settings = self._settings
        experts, places = settings.layers * settings.experts, nodes * (settings.vram // settings.full_bytes - 1)
        if places < experts:
            self._inexact_replies.clear()
            return
        maps = _in_effect(self._maps, record.settle_ns, due)
        served = [{(copy.layer, copy.expert) for copy in one.event.map.copies if copy.kind == FULL} for one in maps]
        if maps and max(map(len, served)) < experts:
            detail = f"{experts - len(served[-1])} experts had no full copy at {format_ns(due)}, though those would fit"
            self.report_violation(due, detail, maps[-1], variant="unplaced")


def _holders(change: Emitted[MapChanged], layer: int, expert: int) -> set[str]:
    """Return the nodes that hold a full copy of the expert."""
    copies = change.event.map.copies
    return {copy.node for copy in copies if (copy.layer, copy.expert, copy.kind) == (layer, expert, FULL)}


def _in_effect(changes: list[Emitted[E]], begin_ns: int, end_ns: int) -> list[Emitted[E]]:
    """Return the last change before a period, and all changes during it."""
    before = [change for change in changes if change.t_ns <= begin_ns]
    return before[-1:] + [change for change in changes if begin_ns < change.t_ns <= end_ns]


class Balanced(Invariant):
    """At the end of the run, no copy has much more load than under an ideal greedy assignment of replicas.

    The check counts the (token, expert) pairs of the last seconds. It judges only steady traffic with enough pairs.
    """

    name = "balanced"
    claim = "the replicas matched the load"
    verdict_kind = "liveness"

    _PAIRS_MIN = 200
    _LIMIT_PERCENT = 160

    def __init__(self, settings: Settings) -> None:
        self._settings = settings
        self._router = full_model_of(settings.shape).router
        self._window = max(2 * settings.rebalance, 10 * SECOND)  # `rebalance` is the interval between rebalancings
        self.settle_wanted_ns = self._window + settings.rebalance if settings.replicas and not settings.drift else 0
        self._pairs: list[tuple[int, int, tuple[int, ...]]] = []  # (time, layer, the experts chosen for a token)
        self._map: Emitted[MapChanged] | None = None
        self._popularity_shifted_at = 0

    @sees(TokenCombined)  # a dispatcher has computed one token's output at one layer
    def on_combined(self, emitted: Emitted[TokenCombined]) -> None:
        event = emitted.event
        self._pairs.append((emitted.t_ns, event.layer, self._router.top(event.layer, event.token, event.phase)))

    @sees(MapChanged)
    def on_map(self, emitted: Emitted[MapChanged]) -> None:
        self._map = emitted

    @sees(PopularityShifted)
    def on_shift(self, emitted: Emitted[PopularityShifted]) -> None:
        self._popularity_shifted_at = emitted.t_ns

    def at_end(self, record: RunRecord) -> None:
        faults = record.disturbances.exceeding(self._settings.beat // 10)
        recovered_ns = min(record.settle_ns, faults.until_ns + self._settings.service_within) if faults else 0
        steady_since = max(self._popularity_shifted_at, recovered_ns)
        long_enough = record.end_ns - steady_since > self._window + self._settings.rebalance
        # With `drift`, popularity changes all the time. Without extra `replicas`, there is nothing to assign.
        if self._map is None or self._settings.drift or not long_enough or not self._settings.replicas:
            self.not_judged("traffic was not steady for long enough")
            return
        layers = [self._counts(layer, record.end_ns - self._window) for layer in range(self._settings.layers)]
        if max(map(sum, layers)) < self._PAIRS_MIN:
            self.not_judged("there was too little traffic")
        for layer, counts in enumerate(layers):
            copies = self._copies(layer)
            peak = max(count * 100 // max(1, n) for count, n in zip(counts, copies, strict=True))
            best = _greedy_peak(counts, sum(copies))
            if sum(counts) >= self._PAIRS_MIN and peak * 100 > best * self._LIMIT_PERCENT:
                detail = f"layer {layer}: a copy serves {peak // 100} tokens, but a peak of {best // 100} is possible"
                self.report_violation(record.end_ns, f"{detail} (loads {counts}, copies {copies})", self._map)

    def _counts(self, layer: int, since_ns: int) -> list[int]:
        counts = [0] * self._settings.experts
        for t_ns, pair_layer, wanted in self._pairs:
            if pair_layer == layer and t_ns >= since_ns:
                for expert in wanted:
                    counts[expert] += 1
        return counts

    def _copies(self, layer: int) -> list[int]:
        assert self._map is not None, "the caller has checked that a map exists"
        per_expert = [0] * self._settings.experts
        for copy in self._map.event.map.copies:
            if copy.layer == layer and copy.kind == FULL:  # compressed copies do not count
                per_expert[copy.expert] += 1
        return per_expert


def _greedy_peak(counts: list[int], copies: int) -> int:
    """Give each replica to the most loaded expert, and return the highest load per copy, in hundredths."""
    per_expert = [1] * len(counts)
    for _ in range(copies - len(counts)):
        hot = max(range(len(counts)), key=lambda expert: counts[expert] * 100 // per_expert[expert])
        per_expert[hot] += 1
    return max(count * 100 // n for count, n in zip(counts, per_expert, strict=True))
