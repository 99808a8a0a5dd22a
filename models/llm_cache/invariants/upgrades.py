"""Checks each step of an LLM service's upgrades, and the counters that its servers keep across restarts.

An epoch is one lifetime of an engine's KV cache. An attempt is one dispatch of a request to an engine.
"""

from models.llm_cache.events import (
    CacheLost,
    DrainBegan,
    Drained,
    EngineStarted,
    EpochLearned,
    LoadReported,
    Queued,
    RolloutPlanned,
    RouterStarted,
)
from models.llm_cache.invariants.shared import ExcusableInvariant, off_by
from models.llm_cache.settings import Settings
from sim import MS, Emitted, System
from sim.invariants import sees

DRAIN_MARGIN = 100 * MS


class NeverBack(ExcusableInvariant):
    """An engine's epoch and a router's start count must rise. Model versions and rollout targets must not fall.

    These rules do not apply to a server that has lost its disk.
    """

    name = "never-back"
    claim = "no epoch, model version, rollout target or count of starts went back"
    events_under_test = (EngineStarted, RouterStarted)

    def __init__(self, system: System[Settings]) -> None:
        super().__init__(system)
        self._latest: dict[tuple[str, str], tuple[int, Emitted]] = {}
        self._learned: dict[tuple[str, int, str], Emitted[EpochLearned]] = {}

    def _advance(self, emitted: Emitted, counter: str, value: int, step_min: int) -> None:
        if latest := self._latest.get((emitted.node, counter)):
            before, earlier = latest
            if value < before + step_min:
                self.fail_unless(
                    emitted, counter, f"the {counter} went from {before} to {value}", earlier, self.disk_lost
                )
        self._latest[emitted.node, counter] = value, emitted

    @sees(EngineStarted)
    def on_engine_started(self, emitted: Emitted[EngineStarted]) -> None:
        self._advance(emitted, "epoch", emitted.event.epoch, step_min=1)
        self._advance(emitted, "version", emitted.event.version, step_min=0)

    @sees(RouterStarted)
    def on_router_started(self, emitted: Emitted[RouterStarted]) -> None:
        self._advance(emitted, "term", emitted.event.term, step_min=1)

    @sees(RolloutPlanned)
    def on_planned(self, emitted: Emitted[RolloutPlanned]) -> None:
        self._advance(emitted, "target", emitted.event.version, step_min=0)

    @sees(EpochLearned)
    def on_epoch_learned(self, emitted: Emitted[EpochLearned]) -> None:
        event, key = emitted.event, (emitted.node, emitted.incarnation, emitted.event.node)
        if (last := self._learned.get(key)) and event.epoch <= last.event.epoch:
            problem = f"the router went from epoch {last.event.epoch} of {event.node} to epoch {event.epoch}"
            self.fail(emitted, "known-epoch", problem, last)
        self._learned[key] = emitted


class DrainsGracefully(ExcusableInvariant):
    """An engine may drop its cache only to upgrade to a newer model version. It must refuse attempts while it drains.

    Running attempts get the time `drain` to finish, and no more. The engine then runs the requested version. An engine
    that has lost its disk or its GPU memory may end its epoch at any time.
    """

    name = "drains-gracefully"
    claim = "every engine drained only for a newer version, accepted nothing meanwhile, and kept to the time limit"
    events_under_test = (DrainBegan, Drained)

    def __init__(self, system: System[Settings]) -> None:
        super().__init__(system)
        self._starts: dict[str, Emitted[EngineStarted]] = {}
        self._drains: dict[str, Emitted[DrainBegan]] = {}
        self._lost_cache: set[str] = set()

    @sees(EngineStarted)
    def on_engine_started(self, emitted: Emitted[EngineStarted]) -> None:
        drain = self._drains.pop(emitted.node, None)
        if drain and drain.incarnation == emitted.incarnation and drain.event.version != emitted.event.version:
            problem = f"the engine drained for version {drain.event.version}, but runs {emitted.event.version}"
            self.fail(emitted, "wrong-version", problem, drain)
        self._starts[emitted.node] = emitted
        self._lost_cache.discard(emitted.node)

    @sees(CacheLost)
    def on_cache_lost(self, emitted: Emitted[CacheLost]) -> None:
        self._lost_cache.add(emitted.node)

    @sees(DrainBegan)
    def on_drain_began(self, emitted: Emitted[DrainBegan]) -> None:
        last = self._drains.get(emitted.node) or self._starts[emitted.node]
        if emitted.event.version <= last.event.version:
            problem = f"the engine drains for version {emitted.event.version} after version {last.event.version}"
            self.fail(emitted, "old-upgrade", problem, last)
        self._drains[emitted.node] = emitted

    @sees(Queued)
    def on_queued(self, emitted: Emitted[Queued]) -> None:
        if not emitted.event.again and (drain := self._drains.get(emitted.node)):
            self.fail(emitted, "accepted", f"the engine accepted {emitted.event.attempt} while it drained", drain)

    @sees(LoadReported)
    def on_load_report(self, emitted: Emitted[LoadReported]) -> None:
        drain = self._drains.get(emitted.node)
        if drain and (late_ns := emitted.t_ns - drain.t_ns - 2 * self.settings.drain - DRAIN_MARGIN) > 0:
            problem = "the engine still drains after its time limit"
            self.fail_unless(emitted, "too-long", problem, drain, off_by(late_ns, drain.t_ns))

    @sees(Drained)
    def on_drained(self, emitted: Emitted[Drained]) -> None:
        if emitted.node in self._lost_cache:
            return
        drain, start = self._drains.get(emitted.node), self._starts[emitted.node]
        if drain is None:
            self.fail_unless(
                emitted,
                "needless",
                "the engine gave up its cache without an upgrade",
                start,
                self.started_without_state,
            )
        elif emitted.event.canceled and emitted.t_ns - drain.t_ns + DRAIN_MARGIN < self.settings.drain // 2:
            problem = f"the engine aborted {emitted.event.canceled} attempts before its time limit"
            early = off_by(self.settings.drain // 2 - DRAIN_MARGIN - (emitted.t_ns - drain.t_ns), drain.t_ns)
            self.fail_unless(emitted, "too-short", problem, drain, early, self.started_without_state)
