"""Test commands follow the rules of Antithesis, and their exit statuses and assertions are the verdict."""

import json

import pytest

from sim import run
from sim.explore.shrink import shrink
from sim.scenario.errors import ScenarioErrors
from tests.programs.containers.building import base, layer, lines, scenario, write_layout

SETUP = (
    """sleep 1; echo '{"antithesis_setup": {"status": "complete"}}' >> $ANTITHESIS_OUTPUT_DIR/sdk.jsonl; sleep 999"""
)
CRASH = [{"at": "1s", "for": "100ms", "crash": {"nodes": "servers"}}]


def with_commands(folder, commands, entrypoint=SETUP, faults=CRASH, **tests):
    files = {
        f"opt/antithesis/test/v1/{name if '/' in name else 'main/' + name}": (
            f"#!/bin/sh -e\necho + {name}; {script}; echo - {name}"
        )
        for name, script in commands.items()
    }
    write_layout(folder / "images", [base(), layer(files)], Cmd=["sh", "-c", entrypoint])
    write_layout(folder / "images", [base()], "db", Cmd=["sleep", "999"], Env=["FROM=db"])
    systems = {name: {"model": "program", "parameters": {"container": name}} for name in ("db", "app")}
    tests = tests if "singleton" in tests else {"spare": "app", "every": "100ms", **tests}
    return scenario(folder, systems=systems, tests=tests, faults=faults, limits={"start": "5s", "verify": "5s"})


def verdict_of(result):
    return next(one for one in result.checks if one.check == "test-commands")


def test_the_seed_schedules_the_commands_by_the_rules(tmp_path):
    names = (
        "first_a first_b parallel_driver_a serial_driver_a singleton_driver_a anytime_a eventually_a finally_a helper_a"
    )
    loaded = with_commands(tmp_path, dict.fromkeys(names.split(), "sleep 0.5"))
    seen, overlaps = set(), set()
    for seed in range(12):
        result, running, started = run(loaded, seed), [], []
        for sign, name in map(str.split, lines(result)):
            kind = name.partition("_")[0]
            if sign == "-":
                running.remove(kind)
                continue
            overlaps |= {frozenset((kind, other)) for other in running if kind != "eventually"}  # it kills the drivers
            running.append(kind)
            started.append(kind)
            seen.add(name)
        assert verdict_of(result).status == "pass"
        assert "exchanged no data" in result.unknown_reason
        assert 1e9 < result.printed[0][0] < result.printed[1][0] < result.origin_ns
        assert [kind for kind in started if kind in ("first", "eventually", "finally")] == ["first", started[-1]]
        assert "singleton" not in started or len([kind for kind in started if kind != "anytime"]) == 3
    assert seen == set(names.split()[:-1])
    assert {pair for pair in overlaps if "anytime" not in pair or "first" in pair} == {frozenset(["parallel"])}


def test_a_run_takes_one_template(tmp_path):
    loaded = with_commands(tmp_path, {"a/serial_driver_x": "sleep 1", "b/serial_driver_x": "sleep 1"})
    assert {"".join({line[2] for line in lines(run(loaded, seed))}) for seed in range(6)} == {"a", "b"}


@pytest.mark.parametrize("name", ["first_x", "parallel_driver_x", "anytime_x", "eventually_x", "finally_x"])
def test_a_status_other_than_0_fails_with_the_last_words(tmp_path, name):
    result = run(with_commands(tmp_path, {"serial_driver_y": "sleep 0.2", name: "printf broken; exit 3"}))
    assert (result.verdict, verdict_of(result).variant) == ("fail", f"main/{name}")
    assert verdict_of(result).detail.endswith(f"status 3: + {name} | broken")


def test_an_assertion_of_a_shell_script_counts(tmp_path):
    line = json.dumps({"antithesis_assert": {"assert_type": "always", "message": "m", "condition": False, "hit": True}})
    result = run(with_commands(tmp_path, {"singleton_driver_x": f"echo '{line}' >> $ANTITHESIS_OUTPUT_DIR/sdk.jsonl"}))
    assert [one.check for one in result.failed] == ["assertions"]


@pytest.mark.parametrize(
    ("commands", "options", "reason"),
    [
        ({"finally_x": "true"}, {}, "no running node has a driver"),
        ({"serial_driver_x": "true"}, {"entrypoint": "sleep 99"}, "no program reported `setup_complete`"),
        ({"serial_driver_x": "true"}, {"template": "mian"}, "did you mean 'main'"),
        ({"serial_driver_x": "sleep 99"}, {}, "did not end; `limits.verify`"),
        ({"singleton_driver_x": "true"}, {}, "before the first fault"),
        ({"singleton_driver_x": "sleep 2", "finally_x": "true"}, {"spare": []}, "a driver was killed"),
        ({"singleton_driver_x": "sleep 2"}, {"spare": []}, "no test command ran to completion"),
        ({"singleton_driver_x": "sleep 2; false", "anytime_x": "true"}, {"spare": []}, "every driver was killed"),
        (
            {"serial_driver_x": "false", "eventually_x": "true"},
            {"faults": [{"at": "0s", "for": "2999ms", "pause": {"nodes": "app/n1"}}], "spare": []},
            "it could not start",
        ),
    ],
)
def test_a_run_that_tested_nothing_is_unknown(tmp_path, commands, options, reason):
    assert reason in run(with_commands(tmp_path, commands, **options)).unknown_reason


@pytest.mark.parametrize(("options", "expected"), [({"system": "db"}, "db / 1"), ({}, "/app 1")])
def test_one_command_runs_as_a_singleton_beyond_the_reach_of_crashes(tmp_path, options, expected):
    result = run(
        with_commands(tmp_path, {}, singleton="sh -c 'sleep 5; echo $FROM $PWD $A'", environment={"A": 1}, **options)
    )
    assert (verdict_of(result).status, lines(result, "db/tests")) == ("pass", [expected])


@pytest.mark.parametrize("line", ["true && false", "true 'a'; false", "true\nfalse", "curl $URL"])
def test_a_singleton_that_needs_a_shell_is_refused(tmp_path, line):
    with pytest.raises(ScenarioErrors, match="no shell reads this"):
        with_commands(tmp_path, {}, singleton=line)
    with_commands(tmp_path, {}, singleton=f'sh -c "{line}" ^Test$ \\;')


def test_shrinking_removes_commands(tmp_path):
    commands = {
        "first_x": "true",
        "parallel_driver_idle": "true",
        "serial_driver_spoil": ": > /bad",
        "finally_x": "[ ! -e /bad ]",
    }
    loaded = with_commands(tmp_path, commands)
    result = run(loaded)
    assert len(result.test_commands) > 10
    assert run(loaded.with_({"tests.commands": list(result.test_commands)})).fingerprint == result.fingerprint
    left = shrink(loaded, 1).case.data["tests"]["commands"]
    assert [one["run"] for one in left] == ["main/first_x", "main/serial_driver_spoil", "main/finally_x"]


def test_the_output_folder_is_writable_and_starts_empty(tmp_path):
    setup = """cd $ANTITHESIS_OUTPUT_DIR; echo own > own.jsonl
        echo '{"antithesis_setup": {"status": "complete"}}' > new
        [ -e sdk.jsonl ] || mv new sdk.jsonl; cd ../*.d; ls; sleep 999"""
    result = run(with_commands(tmp_path, {"serial_driver_x": "sleep 0.2"}, setup, faults=[]))
    assert (result.verdict, lines(result)[:2]) == ("pass", ["own.jsonl", "sdk.jsonl"])
