"""The checks of single steps, and what the checks know of logs and clients that could not tell them."""

import pytest

from models.raft.events import Applied, LeaderHeard, LeaseAssumedExpired, Recovered, StartRefused
from models.raft.invariants.logs import DurableLogs
from models.raft.invariants.members import OneLease
from models.raft.invariants.starvation import operation_spans
from models.raft.mutants import MUTANTS
from models.raft.settings import Settings
from sim import MS, SECOND, Emitted, RunRecord
from sim.checks.timeline import FaultSpan
from sim.execution.running import Running, run
from sim.scenario.loader import load, load_text
from sim.scenario.yaml_text import Data
from tests.models.recipes import recipe_of, seeds_of

UNANSWERED = """
version: 1
name: unanswered
duration: 2s
settle: 0s
systems: {kv: {model: raft, nodes: 1}}
workload:
  - {operations: [{at: 600ms, client: c1, put: [x, a]}, {at: 1s, client: c1, put: [x, b]}], timeout: 100ms}
faults: [{at: 900ms, pause: {nodes: n1}}]
"""


@pytest.mark.parametrize(
    ("name", "check"),
    [
        ("old-votes", "elected-by-quorum"),
        ("removed-never-stands", "campaign-eligibility"),
        ("stale-configuration", "campaign-eligibility"),
        ("old-term-looked-up", "look-up-binding"),
        ("denies-after-wipe", "look-up-binding"),
    ],
)
def test_the_wrong_step_itself_is_seen(name: str, check: str) -> None:
    loaded = recipe_of(MUTANTS[name], planted=True)
    assert any(one.check == check for seed in seeds_of(MUTANTS[name]) for one in run(loaded, seed).failed)


@pytest.mark.parametrize(
    ("name", "variant"),
    [
        ("reused-round", "unconfirmed"),
        ("bold-lease", "too-long"),
        ("lease-over-transfer", "after-transfer"),
        ("believes-cache", "unsynced"),
        ("leaves-unmarked", "unmarked"),
        ("answers-copies", "accepted-then-refused"),
        ("refuses-at-once", "accepted-then-refused"),
        ("takes-refused-copy", "refused-then-accepted"),
        ("asks-voters-only", "member-not-asked"),
        ("yields-to-snapshot", "snapshot-not-requested"),
    ],
)
def test_debug_events_expose_the_wrong_step_of_a_mutant_only(name: str, variant: str) -> None:
    mutant, debug = MUTANTS[name], "systems.kv.parameters.debug_events=true"
    planted = load(mutant.scenario, (debug, f"systems.kv.mutant={name}"))
    seed = next(seed for seed in seeds_of(mutant) if variant in {one.variant for one in run(planted, seed).failed})
    assert run(load(mutant.scenario, (debug, "systems.kv.mutant=")), seed).failed == ()


@pytest.mark.parametrize(("name", "variant"), [("waits-no-more", "no-timer"), ("repairs-one-by-one", "unverified")])
def test_a_swarm_exposes_the_wrong_step(name: str, variant: str) -> None:
    planted = load("scenarios/raft/swarm-bad-disk.yaml", (f"systems.kv.mutant={name}",))
    assert any(one.variant == variant for seed in range(1, 40) for one in run(planted, seed).failed)


@pytest.mark.parametrize(("vote_ns", "violated"), [(149 * MS, True), (150 * MS, False)])
def test_a_restarted_follower_must_wait_out_the_lease(vote_ns: int, violated: bool) -> None:
    check = OneLease(Settings())
    check.observe(Emitted(0, "n1", 1, 1, LeaderHeard(1)))
    check.observe(Emitted(vote_ns, "n1", 2, 2, LeaseAssumedExpired("n2")))
    assert check.violated is violated


def test_a_skipped_snapshot_is_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("models.raft.protocol.snapshots.Snapshots.take", lambda _: None)
    assert [one.variant for one in run(load("scenarios/raft/swarm-settle.yaml"), 1).failed] == ["snapshot-skipped"]


def test_a_configuration_that_a_crash_hid_is_known_after_the_restart() -> None:
    logs, chain = DurableLogs(), b"12345678"
    back = Recovered(1, None, 1, 1, chain, chain, ((1, 1),), configurations=((chain, ("n1",), ()),))
    logs.update(Emitted(0, "n1", 2, 1, back))
    assert logs.newest_config("n1", (("n1", "n2"), ())) == (("n1",), ())


def test_only_a_fault_of_its_own_disk_excuses_a_server_that_does_not_start() -> None:
    logs = DurableLogs()
    for number, name in enumerate(("n1", "n2"), 1):
        logs.update(Emitted(0, name, 2, number, StartRefused("the header is lost")))
    faults = (FaultSpan("damage n1, n3 (a)", 0, None, damaged=("n1", "n3")), FaultSpan("disk n2 (b)", 0, None))
    record = RunRecord(run(load_text(UNANSWERED), 1).history, 0, SECOND, 2, ("n1", "n2", "n3"), (), faults)
    assert logs.servers_too_damaged_to_start(record) == {"n1"}


@pytest.mark.parametrize("planted", [False, True])
def test_a_failed_sync_does_not_excuse_a_server_that_cannot_start(planted: bool) -> None:
    system: dict[str, Data] = {
        "model": "raft",
        "nodes": 3,
        "parameters": {"recovery": "protocol-aware", "snapshot_every": 20},
    }
    mutant = {"mutant": "renamed-unsynced"} if planted else {}
    loaded = recipe_of(MUTANTS["renamed-unsynced"], planted=False).with_(systems={"kv": {**system, **mutant}})
    faults: Data = [{"at": "1s", "for": "1s", "disk": {"nodes": "n1", "failing-fsync": 1, "files": "snapshot*"}}]
    loaded = loaded.with_(duration="6s", settle="4s", faults=faults)
    assert any(run(loaded, seed).failed for seed in range(1, 13)) is planted


def test_a_client_tries_until_it_gives_up_though_another_is_more_patient() -> None:
    history = run(load_text(UNANSWERED), 1).history
    *_, last = history
    record = RunRecord(history, 0, 2 * SECOND, 1, ("n1",), ("c1",), given_up={last.op: last.call_ns + 100 * MS})
    assert operation_spans(record, 0, SECOND)[-1].ended == last.call_ns + 100 * MS


OLD_ENTRIES_AFTER_ROT = """
version: 1
name: old-entries-after-rot
duration: 2s
systems:
  kv: {model: raft, nodes: 2, parameters: {recovery: protocol-aware, learners: 1, snapshot_every: 4, keep_tail: 0}}
network: {latency: 1ms}
workload: [{clients: 1, rate: 30/s, keys: 1, mix: {put: 1}}]
faults:
  - {at: 0s, for: 1020ms, hold: {messages: AppendEntries, to: n2, copy: true}}
  - {at: 1s, for: 10ms, crash: {nodes: n2}}
  - {at: 1005ms, disk: {nodes: n2, files: snapshot, where: tail, bit-rot: 3}}
checks: [{sometimes: entry_lost}]
"""


def test_a_server_with_a_corrupt_snapshot_ignores_late_copies_of_compacted_entries() -> None:
    assert run(load_text(OLD_ENTRIES_AFTER_ROT), 1).as_expected


def test_a_server_is_not_blamed_for_a_sync_about_which_its_disk_lied() -> None:
    loaded = load_text(UNANSWERED).with_(
        systems={"kv": {"model": "raft", "nodes": 1, "parameters": {"debug_events": True, "snapshot_every": 2}}},
        faults=[{"at": "0s", "disk": {"nodes": "n1", "lying-fsync": True}}],
    )
    assert run(loaded, 1).failed == ()


KILLED_DURING_SNAPSHOTS = """
version: 1
name: killed-during-snapshots
duration: 4s
settle: 2s
systems:
  kv: {model: raft, nodes: 1, parameters: {group_commit: false, snapshot_every: 2, debug_events: true}}
network: {latency: 1ms}
workload: [{clients: 4, rate: 200/s, keys: 1, mix: {put: 1}, timeout: 2s, until: 600ms}]
faults:
  - {at: 0s, disk: {nodes: n1, slow: 10}}
  - {at: 323ms, for: 10ms, pause: {nodes: n1}}
  - {at: 330ms, for: 1ms, crash: {nodes: n1, disk: keep}}
"""


def test_a_write_counts_as_executed_if_a_crash_keeps_only_its_snapshot() -> None:
    """The pause holds back an `Applied` event while the disk finishes the snapshot. The crash then loses the event."""
    running = Running(load_text(KILLED_DURING_SNAPSHOTS), 1, keep_trace=False)
    events: list[Emitted] = []
    running.world.subscribe([Applied, Recovered], events.append)
    assert running.finish().failed == ()
    restart = [one.event for one in events if isinstance(one.event, Recovered)][-1]
    assert restart.snapshot_index not in {0, *(one.event.index for one in events if isinstance(one.event, Applied))}
