"""A crash leaves the same files with `main:` and with `command:`, and a fault can wait for a file call of either."""

from typing import Any

import pytest

from sim.scenario.errors import ScenarioErrors
from sim.scenario.loader import load_text
from sim.scenario.plan import draw_plan
from tests.programs.linux.running import needs_linux, on_node, output
from tests.programs.test_layers import KINDS, lines_on_node


def lines(kind: str, question: str, disk: str = "lose-unsynced", after: object = None, **more: Any) -> list[str]:
    faults = [
        {"after": after or {"output": "cut"}, "for": "1s", "crash": {"nodes": "n1", "disk": disk}},
        {"after": {"output": "fail"}, "for": "1s", "disk": {"nodes": "n1", "failing-fsync": 1, "files": "f"}},
    ]
    return lines_on_node(kind, "crash_questions", [question], faults=faults, **more)


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("question", ["wrong_folder", "unsynced_parent"])
def test_with_strict_names_a_file_needs_the_syncs_of_its_own_directories(kind: str, question: str) -> None:
    assert lines(kind, question, parameters={"names": "strict"})[-1] == "left"


@pytest.mark.parametrize("kind", KINDS)
def test_the_sync_of_a_file_keeps_its_rename(kind: str) -> None:
    assert lines(kind, "fsync_after_rename")[-1] == "f=x left"


@pytest.mark.parametrize("kind", KINDS)
def test_a_synchronous_write_covers_only_its_own_pages(kind: str) -> None:
    assert lines(kind, "range_sync", machines={"filesystem": "ext4"})[-1] == "f=bo left"


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize(("disk", "left"), [("keep", "f=n left"), ("lose-unsynced", "f=o left")])
def test_a_failed_sync_is_reported_once_and_its_data_outlives_only_a_kill(kind: str, disk: str, left: str) -> None:
    assert lines(kind, "failed_sync", disk) == ["fail", "EIO ok", "cut", left]


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize(
    ("call", "disk", "left"),
    [("fsync", "lose-unsynced", "a.wal=x b.wal=x left"), ("create", "keep", "a.wal=x b.wal= left")],
)
def test_a_crash_lands_right_behind_the_call_that_it_waits_for(kind: str, call: str, disk: str, left: str) -> None:
    assert lines(kind, "three_syncs", disk, {"call": call, "file": "*.wal", "nth": 2}) == [left]


def scenario(version: int = 1, **top: str) -> str:
    keys = "".join(f"{key}: {value}\n" for key, value in top.items())
    systems = "{s: {model: program, parameters: {main: os}}}"
    return f"version: {version}\nname: s\nduration: 60s\nsystems: {systems}\n{keys}"


@pytest.mark.parametrize(
    ("after", "message"),
    [
        ("{call: fsnyc}", "did you mean 'fsync'"),
        ("{call: write, files: a}", "did you mean 'file'"),
        ("{call: write, nth: 0}", "nth: expected a whole number"),
        ("{call: write, file: 3}", "file: expected a glob"),
    ],
)
def test_a_wrong_trigger_gets_one_message(after: str, message: str) -> None:
    with pytest.raises(ScenarioErrors, match=message):
        load_text(scenario(faults=f"[{{after: {after}, crash: {{}}}}]"))


@needs_linux
def test_a_call_that_never_comes_is_named() -> None:
    result = on_node(["touch", "a"], faults=[{"after": {"call": "rename", "file": "*.tmp"}, "crash": {}}])
    assert result.verdict == "unknown"
    assert [fault.reason for fault in result.skipped] == ["no call rename on '*.tmp' was made"]


@needs_linux
def test_a_crash_that_is_aimed_at_calls_mostly_hits_a_rare_one_and_replays() -> None:
    script = (
        "[ -e log ] && exec ls; while echo >> log; do sleep 0.01; i=$((i+1)); [ $((i%3)) = 0 ] && : > t && rm t; done"
    )
    crash = {"at": "50ms", "aim": {"within": "1s", "calls": True}, "for": "1s", "crash": {"disk": "keep"}}
    runs = [on_node(["sh", "-c", script], seed=seed, faults=[crash], duration="3s") for seed in range(4)]
    assert ["log", "t"] in map(output, runs)  # that file exists for microseconds
    replayed = on_node(["sh", "-c", script], seed=0, faults=list(runs[0].plan), duration="3s")
    assert replayed.fingerprint == runs[0].fingerprint


@pytest.mark.parametrize(("version", "low", "high"), [(1, 0, 0), (2, 0.3, 0.6)])
def test_auto_aims_half_of_its_crashes_at_calls_in_version_2(version: int, low: float, high: float) -> None:
    loaded = load_text(scenario(version, nemesis="auto")).scenario
    faults = [fault for seed in range(60) for fault in draw_plan(loaded, seed, 1).faults]
    aims = [
        fault.aim is not None and (fault.aim.calls or fault.aim.step == "file")
        for fault in faults
        if fault.fault.verb == "crash"
    ]
    assert low <= sum(aims) / len(aims) <= high
