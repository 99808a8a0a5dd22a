"""Unmodified programs on nodes: what they see, what a fault does to them, and that a seed decides it all."""

import errno
import os
import subprocess
import sys
from pathlib import Path

import pytest

from reports.page.run import run_page
from sim import run
from sim.programs.machine import machine
from sim.programs.python import channel
from sim.scenario.loader import load_text
from sim.world.crash_site import ModelCrash
from tests.programs.playing import play, printed

ROOT = Path(__file__).parents[2]
WORK = """
workload: {clients: 2, rate: 20/s, keys: 2, mix: {get: 1, put: 1}}
checks: [linearizable]
"""
POWER_CUT = "faults: [{at: 1s, for: 200ms, crash: {nodes: n1, disk: lose-unsynced}}]"


def test_nothing_real_reaches_a_program() -> None:
    first, again = play("machine", nodes=2), play("machine", nodes=2)
    lines = printed(first)
    assert lines[0] == "host n1 10.0.0.2 100 True"
    assert lines[1] == "clock 1767225600.0 1000.0 2026-01-01"
    assert lines[3] == "environment ['ANTITHESIS_SDK_LOCAL_OUTPUT', 'HOSTNAME', 'LANG', 'TZ']"
    assert printed(again) == lines
    assert printed(first, "n2")[2] != lines[2]
    assert printed(play("machine", seed=2, nodes=2))[2] != lines[2]


def test_objects_that_hash_by_number_leave_dataclasses_and_protocols_as_they_are() -> None:
    assert printed(play("classes")) == ["equal True True"]


def test_the_kernel_refuses_what_a_c_extension_asks_it_past_all_answers() -> None:
    assert printed(play("reaches")) == ["socket -1 EACCES", "open -1 EROFS"]


def test_a_program_that_drives_itself_is_judged_by_what_it_writes_down() -> None:
    result = play("drives", more="checks: [linearizable]")
    assert [check.check for check in result.failed] == ["linearizable"]


@pytest.mark.parametrize(("order", "verdict"), [("queue", "pass"), ("stack", "fail")])
def test_a_scenario_can_ask_a_program_for_more_than_keys_and_values(order: str, verdict: str) -> None:
    work = "workload: {clients: 3, rate: 40/s, keys: 1}\nchecks: [linearizable]"
    assert play("jobs", order, more=work, model="models.program:QUEUE").verdict == verdict


def test_sockets_say_that_nobody_is_there_as_posix_does() -> None:
    assert printed(play("errors", nodes=2)) == [
        "ConnectionRefusedError 111", "gaierror -2", "OSError 101", "ConnectionRefusedError 111",
    ]  # fmt: skip


def test_what_a_program_prints_stands_on_the_page_as_text() -> None:
    result = play("shouts")
    assert result.loaded is not None
    page = run_page(result.loaded, result.seed)
    assert "&lt;script&gt;alert(1)&lt;/script&gt;" in page
    assert "<script>alert(1)" not in page


def test_garbage_is_collected_where_the_run_decides() -> None:
    (first,), (again,) = printed(play("circles")), printed(play("circles"))
    assert first == again
    assert first.startswith("freed 1001.0")


def test_several_programs_find_each_other_by_host_names() -> None:
    parameters = '{main: "tests.programs.apps:main", arguments: [meets, "{name} of {peers}"]}'
    systems = "".join(f"  {name}: {{model: program, nodes: 2, parameters: {parameters}}}\n" for name in ("web", "base"))
    result = run(load_text(f"version: 1\nname: two\nduration: 1s\nsystems:\n{systems}"))
    assert printed(result, "web/n2") == ["web-n2 web-n2 of web-n1 ['10.0.0.3', '10.0.0.4']"]


def test_threads_take_turns_on_simulated_time() -> None:
    (line,) = printed(play("threads"))
    assert line.startswith("threads 6 ['a0', 'a1', 'a2', 'b0', 'b1', 'b2'] main 1000.0")


def test_a_program_that_waits_by_looking_at_the_clock_sees_time_pass() -> None:
    assert printed(play("waits")) == ["waited"]


def test_files_lie_on_the_simulated_disk_and_code_can_only_be_read() -> None:
    assert printed(play("files")) == [
        "read b'hello\\nWorld\\n'",
        "renamed ['y.txt'] b'hello\\nWorld\\n!' False 13",
        "code True",
        "refused FileNotFoundError 2",
        "refused OSError 30",
        "refused OSError 39",
    ]
    assert not Path("data").exists()


def test_nothing_runs_in_a_process_that_was_killed() -> None:
    result = play("killed", more="faults: [{at: 1s, for: 200ms, crash: {nodes: n1, disk: keep}}]")
    assert printed(result) == ["begins", "begins"]


@pytest.mark.parametrize(
    ("word", "told"),
    [("polite", ["begins", "ends", "begins"]), ("deaf", ["begins", "no", "begins"]), ("killed", ["begins", "begins"])],
)
def test_a_roll_out_asks_each_server_to_end_and_kills_one_that_does_not(word: str, told: list[str]) -> None:
    fault = 'faults: [{at: 1s, for: 40s, call: {function: "sim.programs:roll_out"}}]'
    result = play(word, nodes=2, duration="45s", more=fault)
    assert printed(result, "n1") == printed(result, "n2") == told
    again = [at / 1e9 for at, _, line in result.printed if line == "begins"][2:]
    assert again[1] - again[0] > 2  # one after another


@pytest.mark.parametrize(("mode", "uptimes"), [("keep", ["1000", "1001"]), ("torn", ["1000", "10"])])
def test_a_machine_boots_after_a_power_cut_and_not_after_a_kill(mode: str, uptimes: list[str]) -> None:
    crash = f"faults: [{{at: 1s, for: 200ms, crash: {{nodes: n1, disk: {mode}}}}}]"
    assert printed(play("wakes", more=crash)) == uptimes


def test_a_program_that_ends_waits_for_its_threads_and_writes_what_is_in_its_buffers() -> None:
    assert printed(play("leaves")) == ["written, by a thread too"]


def test_a_full_disk_takes_what_fits_of_a_write() -> None:
    full = "faults: [{at: 500ms, for: 1s, disk: {nodes: n1, full: 600B}}]"
    assert printed(play("fills", duration="3s", more=full)) == ["600", "ENOSPC", "1000 1600"]


def test_a_server_on_the_loopback_address_is_reached_by_its_own_node_only() -> None:
    result = play("hides", nodes=2)
    assert (printed(result), printed(result, "n2")) == (["connected"], ["ConnectionRefusedError"])


def test_tls_draws_its_keys_from_the_seed_and_looks_at_the_clock_of_the_node() -> None:
    jump = "faults: [{at: 1s, for: 5s, clock: {nodes: n2, jump: 1000h}}]"
    first, again = (play("secret", nodes=2, duration="5s", more=jump) for _ in "ab")
    assert printed(first, "n2") == [
        "b'HELLO\\n' TLS_AES_256_GCM_SHA384", "AGAIN", " TLSv1.3 Feb  1 00:00:00 2026 GMT", "certificate has expired",
    ]  # fmt: skip
    assert first.fingerprint == again.fingerprint


def test_a_certificate_in_the_home_folder_is_missing_also_for_a_user_who_is_not_root() -> None:
    assert printed(play("optional_certificates")) == ["FileNotFoundError"] * 2


@pytest.mark.parametrize("how", ["sync", "sync-all"])
def test_what_was_synced_survives_a_power_cut(how: str) -> None:
    assert play("store", how, duration="3s", more=WORK + POWER_CUT).verdict == "pass"


def test_what_was_answered_before_the_sync_is_lost_by_a_power_cut() -> None:
    result = play("store", "lazy", duration="3s", more=WORK + POWER_CUT)
    assert [check.check for check in result.failed] == ["linearizable"]


def test_what_was_written_survives_the_death_of_the_process() -> None:
    killed = "faults: [{at: 1s, for: 200ms, crash: {nodes: n1, disk: keep}}]"
    assert play("store", "lazy", duration="3s", more=WORK + killed).verdict == "pass"


def test_a_kill_loses_nothing_that_was_written_while_the_disk_was_busy() -> None:
    killed = "machines: {disk: hdd}\nfaults: [{at: 2ms, for: 200ms, crash: {nodes: n1, disk: keep}}]"
    assert printed(play("races", more=killed)) == ["written", "found written"]


@pytest.mark.parametrize(
    ("word", "said"),
    [
        ("ends", "the program exits at once; a server must wait for requests"),
        ("forks", "subprocess.Popen() is not simulated: a node is one process"),
        ("nonesuch", "KeyError: 'nonesuch'"),
    ],
)
def test_a_program_that_cannot_run_here_is_told_why_and_where(word: str, said: str) -> None:
    with pytest.raises(ModelCrash) as crash:
        play(word)
    told = str(crash.value)
    assert told.startswith("tests.programs.apps:main on n1 raised at 0s: ")
    assert said in told
    assert "tests/programs/apps.py:" in told


def test_a_program_that_never_gives_way_is_stopped_and_its_line_named(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(channel, "BUSY_LIMIT_S", 0.05)
    monkeypatch.setattr(channel, "CHECK_INTERVAL_S", 0.1)
    with pytest.raises(ModelCrash, match=r"apps\.py:\d+: the program is in a busy loop"):
        play("spins")


def test_a_set_of_objects_iterates_alike_in_every_process_and_hash_seed() -> None:
    code = (
        "from tests.programs.playing import play\n"
        "more = 'workload: {clients: 6, rate: 40/s, keys: 1, mix: {put: 1}}'\n"
        "print(play('chat', duration='1s', more=more).fingerprint)"
    )
    found = set()
    for seed in ("1", "2"):
        done = subprocess.run(
            [sys.executable, "-c", code], capture_output=True, text=True, check=True, cwd=ROOT,
            env={**os.environ, "PYTHONHASHSEED": seed},
        )  # fmt: skip
        found.add(done.stdout)
    assert len(found) == 1


def test_connect_fails_until_an_ephemeral_port_is_free(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(machine, "EPHEMERAL_PORTS", range(40_000, 40_002))
    assert printed(play("exhausts_ports")) == [f"[0, 0, {errno.EADDRNOTAVAIL}]", "0"]
