"""Checks that the rollout of a new LLM version reaches every inference engine."""

from models.llm_cache.events import EngineStarted, LoadReported, RolloutPlanned
from models.llm_cache.invariants.liveness import REDISCOVERY_TIME
from models.llm_cache.invariants.shared import ServingInvariant
from models.llm_cache.protocol.routing.rollout import RESEND_INTERVAL
from models.llm_cache.settings import Settings
from sim import Emitted, RunRecord, System
from sim.invariants import sees


class RolloutCompletes(ServingInvariant):
    """Once all faults are healed, every live engine upgrades to the newest version that any engine has run."""

    name = "rollout-completes"
    claim = "every live engine ended on the newest model version"
    verdict_kind = "liveness"
    not_judged_reason = "no rollout had the time and the routers to finish"

    def __init__(self, system: System[Settings]) -> None:
        super().__init__(system)
        self._newest_version = self.settings.version
        self._engines: dict[str, Emitted[EngineStarted]] = {}
        self._last_heartbeats: dict[str, int] = {}
        self._targets: dict[str, list[Emitted[RolloutPlanned]]] = {}  # by router

    @sees(RolloutPlanned)
    def on_planned(self, emitted: Emitted[RolloutPlanned]) -> None:
        self._targets.setdefault(emitted.node, []).append(emitted)

    @sees(EngineStarted)
    def on_engine_started(self, emitted: Emitted[EngineStarted]) -> None:
        self._engines[emitted.node] = emitted
        self._newest_version = max(self._newest_version, emitted.event.version)

    @sees(LoadReported)
    def on_load_report(self, emitted: Emitted[LoadReported]) -> None:
        self._last_heartbeats[emitted.node] = emitted.t_ns

    def at_end(self, record: RunRecord) -> None:
        settings = self.settings
        if self._newest_version == settings.version:
            return
        silent = {
            node: time for node, time in self._last_heartbeats.items() if time < record.end_ns - settings.dead_after
        }
        outdated = [
            start
            for node, start in self._engines.items()
            if start.event.version < self._newest_version and node not in silent
        ]
        last_change = max(record.settle_ns, *silent.values(), *(start.t_ns for start in self._engines.values()))
        # Allow time to find the engines, time out a dead one, resend the upgrade command and drain running requests.
        due = last_change + REDISCOVERY_TIME + settings.dead_after + 2 * RESEND_INTERVAL + settings.drain
        self.judged = not outdated
        if outdated and due < record.end_ns and not self.excused(self._is_target_lost(record)):
            start = outdated[0]
            problem = f"the rollout of version {self._newest_version} stopped before it reached {start.node}"
            self.report_violation(due, problem, start, variant="stalled")

    def _is_target_lost(self, record: RunRecord) -> bool:
        """Return whether each router that knew the target stays down, or came back without it from a damaged disk."""
        damage = record.disturbances.causing("damage")
        is_lost = []
        for router, plans in self._targets.items():
            if knowing := [plan for plan in plans if plan.event.version >= self._newest_version]:
                has_forgotten = plans[-1] is not knowing[-1] and damage.losing(router, knowing[0].t_ns, plans[-1].t_ns)
                is_lost.append(router in record.down or has_forgotten)
        return bool(is_lost) and all(is_lost)
