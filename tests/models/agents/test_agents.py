"""What the general tests leave out: useful answers, dead nodes, a full history, the escrow and the checks' reach."""

from contextlib import suppress
from itertools import count
from pathlib import Path
from types import SimpleNamespace

import pytest

import sim
from models.agentflow import FlowFailure
from models.agentflow.protocol.store import Frontend
from models.agents import MODEL, clients
from models.agents.events import Delegated, TaskEnded, TaskStarted
from models.agents.invariants.promises import CancelReaches
from models.agents.protocol.delegation import Delegator
from models.agents.protocol.escrow import Escrow
from models.agents.protocol.gateway import Gateway, Purchase
from models.agents.protocol.supervisor import Supervisor
from sim.scenario.errors import ScenarioErrors

SCENARIOS = Path(__file__).parents[3] / "scenarios" / "agents"
TEAM = "systems.team.parameters"


def run(*overrides):
    return sim.run(sim.load(SCENARIOS / "calm.yaml", ("workload.0.until=1s", "checks=[]", *overrides)))


def states(result):
    return {operation.result for operation in result.history}


@pytest.mark.parametrize("liars", [0, 1])
def test_every_goal_is_completed_within_a_budget_that_is_just_enough(liars):
    result = run(f"{TEAM}.liars={liars}", f"{TEAM}.rounds=8", f"{TEAM}.task_timeout=600ms")
    assert result.ok
    assert states(result) == {"completed"}


def test_an_underfunded_goal_fails():
    result = run(f"{TEAM}.underfunded=100%")
    assert result.ok
    assert states(result) == {"failed"}


def test_a_dead_agent_holds_up_no_answer():
    result = run("faults=[{at: 0s, crash: {nodes: n7, restart: never}}]")
    assert result.ok
    assert states(result) == {"completed"}


def test_a_goal_whose_history_is_full_has_no_answer_but_its_budget_is_closed():
    closed = "faults=[{after: AccountClosed, for: 1ms, pause: {nodes: n10}}]"
    result = run(f"{TEAM}.history_max=12", closed)
    assert [verdict.check for verdict in result.failed] == ["liveness"]
    assert result.fired


def test_too_few_agents_for_the_vote_are_refused():
    with pytest.raises(ScenarioErrors, match=r"agents: expected more than twice tolerated \(1\), found 2"):
        run(f"{TEAM}.agents=2")


def test_each_promise_has_a_mutant():
    own = {name for name, check in MODEL.checks.items() if check.__module__.endswith("agents.invariants")}
    assert len(own) == 11
    assert {mutant.breaks[0] for mutant in MODEL.mutants.values()} == own


def test_closing_an_account_refunds_and_fences_its_descendants_only():
    escrow = Escrow()
    for account, amount in (("g", 100), ("g/1", 60), ("g/1/1", 50), ("g/10", 70)):
        escrow.open(account, amount)
    escrow.pay("g/1/1", 20)
    assert escrow.close("g/1") == 40
    assert escrow.balances == {"g": 40, "g/10": 40}
    assert [escrow.is_closed(account) for account in ("g/1/1", "g/1/2", "g/10")] == [True, True, False]


def violations(result):
    return {(verdict.check, verdict.variant) for verdict in result.failed}


def test_cancellations_for_a_dead_agent_do_not_crowd_out_later_goals():
    dead = "faults=[{at: 0s, crash: {nodes: n7, restart: never}}]"
    load = "workload=[{clients: 1, rate: 10/s, timeout: 10s, until: 40s, mix: {order: 1}}]"
    result = run(dead, load, "duration=45s", "settle=0s", "systems.team.nodes=9", f"{TEAM}.slots=2", f"{TEAM}.items=1")
    assert states(result) == {"completed"}
    assert len(result.history) >= 20  # 14 if each retry holds a worker's slot


@pytest.mark.parametrize("nodes", ["n1", "[n2, n3]", "[n4, n5]", "n10"])
def test_no_progress_is_demanded_without_the_engine_or_the_gateway(nodes):
    result = run(f"{TEAM}.hangs=50%", f"faults=[{{at: 700ms, crash: {{nodes: {nodes}, restart: never}}}}]")
    assert not violations(result)


def test_a_dead_agent_excuses_no_cancellation_below_a_task_that_has_ended():
    check = CancelReaches(patience=1, engine=())
    for number, task in enumerate(("g/1", "g/1/1", "g/1/1/1"), 1):
        check.delegations[task] = SimpleNamespace(event=Delegated(task, f"n{number}", 0))
    check.on_record(SimpleNamespace(event=TaskStarted(1, False, "g/1/1/1", 0), node="n3", t_ns=0))
    check.on_record(SimpleNamespace(event=TaskEnded(1, False, "g/1/1", "failed"), node="n2", t_ns=0))
    reported = []
    check.report_violation = lambda *arguments: reported.append(arguments)
    for down, expected in (("n2", 0), ("n3", 0), ("n1", 1)):
        check.after_settle(SimpleNamespace(settle_ns=0, end_ns=1, down=(down,)))
        assert len(reported) == expected


@pytest.mark.parametrize("setting", ["task_timeout=7s", "rounds=8", "call_timeout=3s", "decision_timeout=20s"])
def test_timeouts_that_outlast_the_patience_are_refused(setting):
    with pytest.raises(ScenarioErrors, match="patience: expected more than"):
        run(f"{TEAM}.{setting}")


def test_a_purchase_that_the_gateway_forgets_and_repeats_is_noticed(monkeypatch):
    commit = Gateway._commit

    def forget_purchases(self, record):
        return self._apply(record) if isinstance(record, Purchase) else commit(self, record)

    monkeypatch.setattr(Gateway, "_commit", forget_purchases)
    crash = "{after: Purchased, for: 5ms, crash: {nodes: n10}}"
    no_reply = "{at: 0s, for: 1s, hold: {messages: Receipt, drop: true}}"
    result = run(f"faults=[{crash}, {no_reply}]", f"{TEAM}.items=1", "workload.0.clients=1")
    assert ("effect-once", "violation") in violations(result)


def test_a_task_that_a_wiped_agent_has_cancelled_is_not_said_to_work():
    wipe = "faults=[{at: 600ms, for: 50ms, crash: {nodes: [n6, n7, n8, n9], disk: wipe}}]"
    assert run(f"{TEAM}.hangs=100%", f"{TEAM}.rounds=1", wipe).ok


def test_a_supervisor_that_swallows_a_cancellation_is_noticed(monkeypatch):
    collect = Supervisor._collect

    async def swallow(self, *arguments, **keywords):
        with suppress(FlowFailure):
            await collect(self, *arguments, **keywords)

    monkeypatch.setattr(Supervisor, "_collect", swallow)
    assert ("cancel-fences", "ignored") in violations(run("workload.0.mix={cancel: 1}", f"{TEAM}.think=600ms..700ms"))


def test_a_budget_that_is_never_refunded_is_noticed(monkeypatch):
    close = Delegator.close

    async def close_tasks_only(self, account):
        if "/" in account:
            await close(self, account)

    monkeypatch.setattr(Delegator, "close", close_tasks_only)
    assert violations(run()) == {("budget-kept", "left-open")}


def test_a_user_that_gets_an_old_answer_is_noticed(monkeypatch):
    monkeypatch.setattr(clients, "count", lambda _: count(1))
    restart = "faults=[{at: 1500ms, for: 10ms, crash: {nodes: clients}}]"
    assert ("answer-true", "old-goal") in violations(run(restart, "workload.0.until=3s"))


@pytest.mark.parametrize("role", ["gateway", "vendor"])
def test_a_crash_between_the_purchase_and_its_receipt_costs_no_goal(role):
    crash = f"faults=[{{after: Purchased, for: 5ms, crash: {{nodes: 'role:{role}'}}}}]"
    result = run(crash, "systems.team.nodes=11", f"{TEAM}.vendor=true")
    assert result.ok
    assert result.fired
    assert states(result) == {"completed"}


def test_no_progress_is_demanded_without_the_vendor():
    down = "faults=[{at: 0s, crash: {nodes: n11, restart: never}}]"
    assert not violations(run(down, "systems.team.nodes=11", f"{TEAM}.vendor=true"))


def test_a_fault_that_a_goal_does_not_meet_excuses_no_failure():
    result = run("systems.team.mutant=keeps-last-cent", "faults=[{at: 0s, for: 3s, crash: {nodes: n2}}]")
    assert ("funded-completes", "violation") in violations(result)


@pytest.mark.parametrize(
    ("cause", "status"),
    [
        (f"{TEAM}.think=2s..3s", "unknown"),
        (f"{TEAM}.hangs=100%", "excused"),
        ("faults=[{at: 0s, for: 3s, pause: {nodes: 'role:agent'}}]", "excused"),
    ],
)
def test_a_timeout_excuses_a_failed_goal_only_if_something_explains_it(cause, status):
    result = run(cause, f"{TEAM}.rounds=1")
    (verdict,) = (one for one in result.checks if one.check == "funded-completes")
    assert "failed" in states(result)
    assert ("excused" if verdict.excused else verdict.status) == status
    assert result.ok == (status == "excused")


def test_a_result_that_the_store_takes_for_a_duplicate_is_noticed(monkeypatch):
    monkeypatch.setattr(Frontend, "is_duplicate", lambda _, __, chain: bool(chain[-1].signals))
    assert ("answer-accepted", "result-lost") in violations(run())
