"""The swarms find bugs that retries would hide from the clients."""

import pytest

from models.llm_cache.protocol.engine import Engine
from models.llm_cache.protocol.kvcache.lookup import HashIndex
from models.llm_cache.protocol.routing.feed import FeedConsumer
from models.llm_cache.protocol.routing.request_manager import RequestManager
from models.llm_cache.protocol.routing.rollout import Rollout
from models.llm_cache.protocol.scheduling.outbox import Outbox
from models.llm_cache.protocol.scheduling.scheduler import Scheduler
from sim import load, run
from tests.models.llm_cache.test_cluster import ROOT, ran


@pytest.mark.parametrize(
    ("component", "method", "check"),
    [
        (Outbox, "has_seen", "admission-correct"),
        (Engine, "refusal_reason", "admission-correct"),
        (RequestManager, "fail_over", "request-lifecycle"),
        (RequestManager, "_cache_answer", "request-lifecycle"),
        (Scheduler, "cached_tokens", "prefix-reuse-correct"),
        (HashIndex, "longest_prefix", "prefix-reuse-correct"),
    ],
)
def test_a_method_that_does_nothing_is_found(
    component: type, method: str, check: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(component, method, lambda *_, **__: 0 if method == "cached_tokens" else [])
    swarm = load(ROOT / "overload-swarm.yaml", ("stop=violation",))
    assert any(verdict.check == check for seed in range(1, 30) for verdict in run(swarm, seed).failed)


def test_a_router_that_ignores_heartbeats_is_found(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(FeedConsumer, "on_load", lambda *_: None)
    assert any(
        verdict.variant == "unavailable" for seed in range(1, 6) for verdict in ran("small-swarm", seed=seed).failed
    )


def test_a_router_that_forgets_its_rollout_is_found(monkeypatch: pytest.MonkeyPatch) -> None:
    restart = (
        "workload=[{operations: [{at: 1s, rollout: v2}]}]",
        "faults=[{at: 1500ms, for: 100ms, crash: {nodes: n1}}]",
        "systems.llm.parameters.traffic.arrivals=none",
    )
    assert {verdict.check: verdict.status for verdict in ran("rollout", *restart).checks}["rollout-completes"] == "pass"
    create = Rollout.__init__
    monkeypatch.setattr(Rollout, "__init__", lambda self, router, _: create(self, router, None))
    assert "rollout-completes" in {verdict.check for verdict in ran("rollout", *restart).failed}


@pytest.mark.parametrize(("wiped_at", "status"), [("200ms", "fail"), ("1500ms", "unknown")])
def test_only_a_wipe_that_took_the_plan_excuses_a_stalled_rollout(
    wiped_at: str, status: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    advance = Rollout.advance
    monkeypatch.setattr(Rollout, "advance", lambda self: self._sent_at < 0 and advance(self))  # one engine only
    result = ran(
        "rollout",
        "workload=[{operations: [{at: 1s, rollout: v2}]}]",
        f"faults=[{{at: {wiped_at}, for: 100ms, crash: {{nodes: n1, disk: wipe}}}}]",
        "systems.llm.parameters.traffic.arrivals=none",
    )
    assert {verdict.check: verdict.status for verdict in result.checks}["rollout-completes"] == status
