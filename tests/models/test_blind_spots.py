"""Bugs that checks once let pass, and that are no shipped mutant of the scenario that shows them."""

from pathlib import Path
from types import SimpleNamespace
from typing import Any

import msgspec
import pytest

from models.gandom.protocol.provider import WebhookSender
from models.raft.protocol.proposals import Proposals, Sessions
from models.rfid_moe.invariants.claims import ClaimsServed
from models.rfid_moe.protocol.controller import Controller
from models.rfid_moe.protocol.shards import Copy, PlacementMap
from models.rfid_moe.settings import Settings as MoeSettings
from models.tyche.invariants import liveness as tyche_liveness
from models.tyche.settings import Settings as TycheSettings
from models.veristore.protocol.committer import Committer
from models.veristore.protocol.machine.keys import VALUES
from models.veristore.protocol.machine.view import Transaction
from models.veristore.protocol.messages import Response
from sim import SECOND, Emitted, RunRecord, load, run
from sim.checks.history import History
from sim.checks.timeline import FaultSpan

SCENARIOS = Path(__file__).parents[2] / "scenarios"


def test_a_strict_queue_starves_behind_a_job_that_needs_two_gpus_on_one_node() -> None:
    result = run(load(SCENARIOS / "veriflow/strict-head.yaml", ("systems.cluster.mutant=never-reclaims",)))
    assert "fair" in [verdict.check for verdict in result.failed]


def test_a_map_must_not_list_a_shard_again_after_it_was_unloaded(monkeypatch: pytest.MonkeyPatch) -> None:
    next_map = Controller._next_map
    seen: dict[int, Copy] = {}

    def with_unloaded_shards(controller: Controller) -> PlacementMap:
        new = next_map(controller)
        seen.update({copy.row: copy for copy in new.copies})
        unloaded = tuple(copy for copy in seen.values() if copy.row not in controller.rows)
        return msgspec.structs.replace(new, copies=new.copies + unloaded)

    monkeypatch.setattr(Controller, "_next_map", with_unloaded_shards)
    result = run(load(SCENARIOS / "rfid_moe/timeouts-swarm.yaml", ("nemesis=", "duration=20s")))
    assert ("map-loaded", "unloaded") in [(verdict.check, verdict.variant) for verdict in result.failed]


def failures(name: str, *overrides: str, seed: int = 1) -> list[tuple[str, str]]:
    result = run(load(SCENARIOS / f"{name}.yaml", overrides), seed)
    return [(verdict.check, verdict.variant) for verdict in result.failed]


def test_raft_must_not_confirm_a_write_that_it_dropped(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Sessions, "apply", lambda *_: (False, msgspec.msgpack.encode(None)))
    assert ("exactly-once", "confirmed") in failures("raft/calm", "duration=1s", "settle=0s", "checks=[]")


def test_raft_must_give_a_client_the_reply_to_its_own_write(monkeypatch: pytest.MonkeyPatch) -> None:
    reply = Proposals.reply
    monkeypatch.setattr(Proposals, "reply", lambda self, entry, _: reply(self, entry, msgspec.msgpack.encode("other")))
    assert ("exactly-once", "other-write") in failures("raft/calm", "duration=1s", "settle=0s", "checks=[]")


def test_a_general_swarm_finds_a_raft_server_that_refuses_to_repair() -> None:
    found = failures("raft/swarm-rare-rot", "systems.kv.mutant=crashes-on-corruption", seed=2)
    assert [check for check, _ in found] == ["liveness"]


def test_veristore_must_log_the_value_that_its_client_sent(monkeypatch: pytest.MonkeyPatch) -> None:
    put = Transaction.put
    monkeypatch.setattr(
        Transaction, "put", lambda self, key, value: put(self, key, b"other" if key.startswith(VALUES) else value)
    )
    assert ("durable-prefix", "lost-write") in failures("veristore/swarm-synced-marks", "checks=[]")


def test_veristore_must_keep_a_write_whose_acknowledgement_it_did_not_report(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(
        Committer, "_reply", lambda self, done: self._node.reply(done.caller, Response(done.reply, done.seq))
    )
    wipe = "faults=[{at: 150ms, for: 10ms, crash: {nodes: servers, disk: wipe}}]"
    assert ("durable-prefix", "lost-write") in failures(
        "veristore/swarm-synced-marks", "nemesis=", "workload.0.mix={put: 1}", wipe
    )


def test_a_dead_admin_does_not_excuse_a_shortfall() -> None:
    mutant = "systems.bakery.mutant=leaves-shortfalls", "systems.bakery.nodes=4", "systems.bakery.parameters.admins=1"
    assert ("stock-settles", "shortfall-stuck") in failures("gandom/mutants/shelf-empty", *mutant, dies("role:admin"))


@pytest.mark.parametrize(
    ("node", "is_reported"), [("role:admin", True), ("role:shop", False), ("role:provider", False)]
)
def test_only_its_own_ends_excuse_a_webhook(node: str, is_reported: bool, monkeypatch: pytest.MonkeyPatch) -> None:
    async def never(*_: object) -> None:
        pass

    monkeypatch.setattr(WebhookSender, "_deliver", never)
    found = failures(
        "gandom/mutants/webhooks-alone",
        "systems.bakery.mutant=",
        "workload.0.until=2s",
        "duration=80s",
        "settle=70s",
        dies(node),
    )
    assert (("webhooks-once", "never-processed") in found) == is_reported


@pytest.mark.parametrize(("node", "seed"), [("role:provider", 10), ("random:1", 10), ("random:1", 19)])
def test_the_bakery_is_not_blamed_for_work_that_needs_a_dead_node(node: str, seed: int) -> None:
    fault = f"faults=[{{at: 3s, crash: {{nodes: '{node}', restart: never}}}}]"
    result = run(load(SCENARIOS / "gandom/swarm.yaml", (fault,)), seed)
    assert result.failed == ()
    assert any(check.excused for check in result.checks if check.is_of("liveness"))


def stub(**fields: object) -> Any:
    return SimpleNamespace(**fields)


def dies(nodes: str) -> str:
    return f"faults=[{{at: 2s, crash: {{nodes: '{nodes}', restart: never}}}}]"


@pytest.mark.parametrize(("nodes", "status"), [("n3", "pass"), ("role:serving/engine", "unknown")])
def test_the_stack_keeps_its_goodput_without_a_minority_of_its_store(nodes: str, status: str) -> None:
    overrides = (dies(nodes), "duration=16s", "workload.0.clients=1", "workload.0.timeout=2s")
    result = run(load(SCENARIOS / "stack/mutants/paused-engine.yaml", overrides))
    assert [check.status for check in result.checks if check.is_of("goodput")] == [status]


@pytest.mark.parametrize(
    ("first_reply_s", "paused", "outage_s", "status"),
    [(110, "n2", 70, "pass"), (168, "n2", 70, "fail"), (110, "c1", 70, "fail"), (110, "n2", 10, "fail")],
    ids=["backlog", "idle-then-all-at-once", "client", "long-healed"],
)
def test_only_the_backlog_of_an_outage_excuses_a_late_tyche_reply(
    first_reply_s: int, paused: str, outage_s: int, status: str
) -> None:
    check = tyche_liveness.Liveness(
        TycheSettings.model_construct(functions=stub(), serve_within=60 * SECOND, retry=5 * SECOND)
    )
    replies_s = range(first_reply_s, 171)
    for at in replies_s:
        check.on_request(Emitted(80 * SECOND, "c1", 1, 1, stub(request=at, function="f")))
    for at in replies_s:
        check.on_reply(Emitted(at * SECOND, "c1", 1, 1, stub(request=at)))
    pause = FaultSpan("", outage_s * SECOND, (outage_s + 30) * SECOND, kind="pause", targets=(paused,))
    record = RunRecord(History(()), 100 * SECOND, 200 * SECOND, 1, ("n1", "n2"), ("c1",), (pause,))
    assert check.conclude(record).status == status


@pytest.mark.parametrize(("crash_s", "is_reported"), [(1, True), (499, False)])
def test_only_a_recent_fault_excuses_a_starved_claim(crash_s: int, is_reported: bool) -> None:
    check = ClaimsServed(MoeSettings())
    check._waiting[1] = Emitted(500 * SECOND, "n1", 1, 1, stub(claim=1, of="n4"))
    crash = FaultSpan("", crash_s * SECOND, (crash_s + 1) * SECOND, kind="crash", targets=("n4",))
    record = RunRecord(History(()), 0, 900 * SECOND, 1, ("n1", "n4"), (), (crash,))
    assert (check.conclude(record).status == "fail") == is_reported
