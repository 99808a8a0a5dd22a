"""Version 2 differs from version 1 only in its table of defaults."""

import json
from datetime import UTC, datetime

import pytest

import sim
from sim.cli import main
from sim.explore.case import case_of
from sim.explore.debugger.what_if import Branch, futures_of
from sim.explore.failure import FailureKind
from sim.explore.shrinking.materialise import with_literal_faults, with_literal_steps, with_literal_times
from sim.scenario.loader import load_text
from sim.scenario.versions import DEFAULTS
from sim.world.units import MS, SECOND
from tests.programs.linux.running import needs_linux
from tests.programs.services.running import lines

pytestmark = needs_linux

SLOW = {
    "model": "program",
    "parameters": {
        "command": ["sh", "-c", "date +%F; sleep 1; echo up; while sleep 0.3; do echo tick; done"],
        "ready": "up",
        "client": "idle:Client",
    },
}
CRASH = {"at": "500ms", "for": "100ms", "crash": {"nodes": "n1"}}


@pytest.fixture
def slow(project):
    project.write(idle="class Client:\n    def ping(self, key): ...")
    return {"systems": {"s": SLOW}, "workload": {"clients": 1, "rate": "10/s"}, "faults": [CRASH], "duration": "3s"}


@pytest.mark.parametrize(("version", "other"), [(1, 2), (2, 1), (2, 3), (3, 2)])
def test_the_keys_turn_one_version_into_the_other(project, slow, version, other):
    slow |= {"nemesis": "auto"}
    loaded = project.load(version=version, **slow)
    values = {
        default.path.replace("systems.*", "systems.s").replace("*", "0"): (
            default.value if other > version else default.earlier
        )
        for default in DEFAULTS
        if default.since == max(version, other)
        if default.path not in ("lookups", "first_start", "seeds_per_boot")  # these need containers
        if not default.path.startswith(("tests.", "systems.*.parameters."))  # these need `tests`, or a model
    }
    changed, expected = loaded.with_(values), project.load(version=other, **slow)
    assert changed.scenario.model_copy(update={"version": other}) == expected.scenario
    assert sim.run(changed).fingerprint == sim.run(expected).fingerprint


def test_faults_clients_and_the_duration_count_from_readiness(project, slow):
    result = project.run(version=2, **slow)
    assert result.origin_ns == 1020 * MS
    assert result.fired[0].inject_ns == result.origin_ns + 500 * MS
    assert min(op.call_ns for op in result.history) > result.origin_ns
    assert result.settle_start_ns == result.origin_ns + 3 * SECOND
    assert (result.servers, lines(result)[0]) == (("n1",), "2027-01-01")


def test_listed_operations_count_from_readiness(project, slow):
    result = project.run(version=2, **slow | {"workload": {"operations": [{"at": "200ms", "ping": ["k"]}]}})
    assert [op.call_ns - result.origin_ns for op in result.history] == [200 * MS]


def test_a_model_keeps_three_nodes_and_its_run():
    text = "{version: %d, name: a, duration: 1s, systems: {kv: {model: raft}}, workload: {}}"
    first, second = (sim.run(load_text(text % version)) for version in (1, 2))
    assert (len(second.servers), second.fingerprint) == (3, first.fingerprint)


def test_the_seed_draws_the_kind_of_a_power_cut_and_the_plan_repeats_it(project, slow):
    loaded, kinds = project.load(version=2, **slow), set()
    for seed in range(1, 9):
        result = sim.run(loaded, seed)
        kinds.add(result.fired[0].effect)
        assert sim.run(loaded.with_(faults=list(result.plan)), seed).fired == result.fired
    assert kinds == {"disk lose-unsynced", "disk torn", "disk reordered"}


def test_tools_write_the_times_of_a_run_as_times_of_its_scenario(project, slow):
    faults = [{"after": {"output": "tick"}, "for": "100ms", "pause": {"nodes": "n1"}}]
    loaded = project.load(version=2, **slow | {"faults": faults})
    result = sim.run(loaded)
    case = with_literal_times(with_literal_faults(case_of(loaded, 1), result, FailureKind("recovery")), result)
    again = sim.run(with_literal_steps(case, result).load())
    assert again.fired[0].inject_ns == result.fired[0].inject_ns
    assert [op.call_ns for op in again.history] == [op.call_ns for op in result.history]
    branch = Branch.of(loaded, 1, result.origin_ns).crash("n1", 2 * SECOND, 100 * MS, "keep")
    assert sim.run(branch.load()).fired[-1].inject_ns == 2 * SECOND + 1


def test_rates_and_futures_leave_out_the_first_start(project, slow, capsys):
    loaded = project.load(version=2, **slow | {"faults": [], "checks": [{"never-prints": "tick"}], "duration": "400ms"})
    main(["run", "scenario.yaml", "--json", "--no-save"])
    result, shown = sim.run(loaded), json.loads(capsys.readouterr().out)
    assert shown["performance"]["ping"]["ok_per_s"] == pytest.approx(len(result.history) / 0.4, rel=0.01)
    assert futures_of(result, 1, ()).points[0].t_ns == result.origin_ns


def test_a_run_that_never_began_is_not_said_to_have_been_ready(project, slow, capsys):
    project.load(version=2, limits={"start": "500ms"}, **slow)
    assert main(["run", "scenario.yaml", "--no-save"]) == 2
    assert "ready at" not in capsys.readouterr().out


def test_a_new_scenario_has_a_date_at_which_a_certificate_of_today_is_valid(project):
    assert main(["new", "fresh", "--program"]) == 0
    scenario = sim.load("fresh.yaml").scenario
    assert (scenario.version, (scenario.date - datetime.now(UTC).date()).days) in ((3, 1), (3, 0))
