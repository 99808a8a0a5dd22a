"""Mistakes that Linux shows also show on a node, and the same programs without them pass."""

from pathlib import Path

import pytest

from sim import Run, run
from sim.scenario.loader import load_text
from tests.programs.playing import printed

MODULE = "tests.programs.mistakes"
MAIN = f'main: "{MODULE}:main"'
BOTH = "{'data/old/a': 'x', 'data/old/b': 'x'}"


def play(
    words: str, options: str = "", *, seed: int = 1, nodes: int = 1, crash: str = "", every: str = "at: 1s"
) -> Run:
    faults = f"faults: [{{{every}, for: 1ms, crash: {{nodes: n1, disk: {crash}}}}}]" if crash else ""
    system = f"{{model: program, nodes: {nodes}, parameters: {{{MAIN}, arguments: [{words}], {options}}}}}"
    return run(load_text(f"version: 1\nname: mistake\nduration: 2s\nsystems: {{kv: {system}}}\n{faults}"), seed)


def totals(how: str, preempt: str) -> set[str]:
    return {printed(play(f"counts, {how}", f"preempt: {preempt}", seed=seed))[0] for seed in range(8)}


@pytest.mark.parametrize("how", ["locks_twice", "deadlocks", "file", "sql"])
def test_a_race_shows_unless_threads_switch_only_where_they_wait(how: str) -> None:
    assert totals(how, "calls") != {"100"}
    assert totals(how, "waits") == {"100"}


def test_a_race_between_two_lines_needs_the_option() -> None:
    assert totals("unlocked", "lines") != {"100"}
    assert totals("unlocked", "calls") == totals("locked", "lines") == {"100"}


def test_the_seed_decides_a_race() -> None:
    first, again = (play("counts, file", "preempt: lines") for _ in "ab")
    assert (first.fingerprint, printed(first)) == (again.fingerprint, printed(again))


def test_a_kill_lands_between_two_file_calls() -> None:
    assert set(printed(play("rewrites", crash="keep", every="every: 50ms"))) == {"new", "whole", ""}


def test_hashes_process_ids_and_listings_differ_as_between_real_processes() -> None:
    result = play("differs", nodes=2, crash="keep")
    (first, restarted), (other,) = ([line.split() for line in printed(result, node)] for node in ("n1", "n2"))
    assert other[0] != first[0] != restarted[0]
    assert first[1] != restarted[1]
    assert "abcdefgh" != first[2] == restarted[2] != other[2]


def test_a_given_hash_seed_holds_on_every_node() -> None:
    result = play("differs", "environment: {PYTHONHASHSEED: 7}", nodes=2)
    assert printed(result)[0].split()[0] == printed(result, "n2")[0].split()[0]


def test_the_order_of_a_set_does_not_depend_on_addresses() -> None:
    assert printed(play("orders, 10")) == printed(play("orders, 5000"))


def test_a_write_with_o_sync_survives_a_power_cut() -> None:
    assert printed(play("stores, durably", crash="lose-unsynced")) == [BOTH]
    assert printed(play("stores, lazily", crash="lose-unsynced")) == [BOTH.replace("x", "")]


@pytest.mark.parametrize(("synced", "found"), [("data/old", BOTH), ("data", "{}")])
def test_with_strict_names_only_a_sync_of_the_right_directory_counts(synced: str, found: str) -> None:
    assert printed(play(f"stores, durably, {synced}", "names: strict", crash="lose-unsynced")) == [found]


def test_the_rename_of_a_directory_is_atomic() -> None:
    found = {printed(play("stores, renames", seed=seed, crash="torn"))[0] for seed in range(8)}
    assert found == {BOTH, BOTH.replace("old", "new")}


def test_a_file_from_before_the_run_is_durable_and_the_hosts_copy_stays(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.syspath_prepend(Path(__file__).parents[2])
    monkeypatch.chdir(tmp_path)
    for name in ("kept.txt", "gone.txt"):
        Path(name).write_text("shipped")
    assert printed(play("inherits", crash="lose-unsynced")) == ["shipped True True", "shipped False False"]
    assert Path("gone.txt").exists()


def test_a_system_without_clients_leaves_the_verdict_to_the_others_and_a_fault_may_use_its_host_name() -> None:
    text = f"""
version: 1
name: two
duration: 1s
systems:
  web: {{model: program, nodes: 1, parameters: {{{MAIN}, client: "{MODULE}:Client", arguments: [differs]}}}}
  db: {{model: program, nodes: 1, parameters: {{{MAIN}, arguments: [differs]}}}}
workload: {{system: web, clients: 1, rate: 20/s, keys: 1, mix: {{get: 1, put: 1}}}}
faults: [{{at: 500ms, for: 10ms, crash: {{nodes: db-n1}}}}]
checks: [linearizable]
"""
    result = run(load_text(text))
    assert (result.verdict, result.fired[0].targets) == ("pass", ("db/n1",))
