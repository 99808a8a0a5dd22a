"""The reference models survive faults that their swarms seldom draw."""

from pathlib import Path

import sim

SCENARIOS = Path(__file__).parents[2] / "scenarios"


def statuses(scenario: str, *overrides: str) -> dict[str, str]:
    run = sim.run(sim.load(SCENARIOS / f"{scenario}.yaml", overrides), 1)
    return {verdict.check: verdict.status for verdict in run.checks}


def test_a_router_may_write_before_its_recovery_is_durable() -> None:
    faults = """faults=[
        {every: {exponential: 700ms}, for: 20ms..1500ms, disk: {nodes: "random:3", slow: 200}},
        {every: {exponential: 1500ms}, for: 20ms..1500ms, disk: {nodes: "random:3", stall: 500ms}},
        {every: {exponential: 1500ms}, for: 5ms..200ms, crash: {nodes: "random:2", disk: keep}},
        {every: {exponential: 1500ms}, for: 5ms..200ms, crash: {nodes: "random:2", disk: torn}}]"""
    swarm = sim.load(SCENARIOS / "llm_cache/small-swarm.yaml", (faults, "nemesis.every=100s"))
    for seed in range(1, 4):
        assert sim.run(swarm, seed).failed == ()


def test_a_decider_with_a_slow_clock_runs_the_upgraded_code() -> None:
    faults = "faults=[{at: 0s, for: 2s, clock: {nodes: n2, freeze: true}}]"
    upgrade = ("systems.flow.parameters.upgrade_at=2s", "duration=4s", "settle=0s")
    assert statuses("agentflow/code-change", faults, *upgrade)["replay-equal"] == "pass"


def test_requests_expire_after_the_gateway_restarts_with_its_clock_set_back() -> None:
    faults = """faults=[
        {at: 0s, crash: {nodes: n1, restart: never}},
        {at: 1100ms, for: 500ms, clock: {nodes: "role:gateway", jump: -1h}},
        {at: 1200ms, for: 10ms, crash: {nodes: "role:gateway"}}]"""
    load = ("workload=[{clients: 2, rate: 8/s, until: 1s, mix: {submit: 1}}]", "duration=10s", "settle=8s")
    limits = "systems.snap.parameters={deadline: 2s, grace: 2s}"
    assert statuses("resumesnap/calm", faults, limits, *load)["one-outcome"] == "pass"


def test_a_job_that_ages_in_an_idle_cluster_overtakes_one_that_cannot_run() -> None:
    cluster = "{model: veriflow, nodes: 10, parameters: {schedulers: 1, controllers: 1, types: [a100]}}"
    settings = [f"systems.cluster.parameters.{setting}" for setting in ("order=strict", "age_max=3s", "patience=10s")]
    workload = """workload=[{operations: [
        {at: 500ms, client: admin, cordon: n9},
        {at: 1s, client: tenant, submit: [large, research, 2, 4, a100, 100, 0]},
        {at: 1500ms, client: tenant, submit: [small, research, 1, 1, a100, 100, 0]}]}]"""
    overrides = (f"systems.cluster={cluster}", *settings, workload, "duration=14s", "settle=12s")
    assert statuses("veriflow/calm", *overrides)["liveness"] == "pass"
