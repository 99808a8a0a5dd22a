"""Clusters of real programs get a `leader`, changes of leader, and seeds in which a server stays down."""

import json

import pytest

import sim
from sim.scenario.choices import with_seed_choices
from sim.scenario.episodes import drawn_faults
from sim.scenario.errors import ScenarioErrors
from sim.scenario.loader import load_text
from tests.programs.linux.running import needs_linux

pytestmark = needs_linux

LEADS = '[ "$0" = 1 ] && echo elected; echo up; exec sleep 1000'


def load(version=3, leader="elected", script=LEADS, **keys):
    parameters = {"command": ["sh", "-c", script, "{index}"], "ready": "up"} | ({"leader": leader} if leader else {})
    systems = {"s": {"model": "program", "nodes": 3, "parameters": parameters}}
    scenario = {"version": version, "name": "cluster", "duration": "20s", "systems": systems, **keys}
    return load_text(json.dumps(scenario), "cluster.yaml")


def notes(loaded):
    return " ".join(drawn_faults(with_seed_choices(loaded, seed).scenario, seed, 3, [])[1] for seed in range(10))


def test_a_fault_hits_the_server_that_has_printed_the_line():
    faults = [{"at": "1s", "for": "1s", "crash": {"nodes": "leader"}}]
    assert list(sim.run(load(faults=faults)).fired[0].targets) == ["n2"]
    assert not sim.run(load(leader="", faults=faults)).fired
    with pytest.raises(ScenarioErrors, match="expected a regular expression"):
        load(leader="(")


def test_only_version_3_with_a_leader_draws_the_episodes():
    assert "then a server stays down" in notes(load(nemesis="auto"))
    assert "changes of leader" not in notes(load(2, nemesis="auto")) + notes(load(leader="", nemesis="auto"))


@pytest.mark.parametrize(
    ("down", "with_majority", "script", "expected"),
    [
        (["n2"], True, LEADS, "pass"),
        (["n2"], True, f"[ -e ran ] && exit 1; touch ran; {LEADS}", "fail"),
        (["n2"], False, f"[ -e ran ] && exit 1; touch ran; {LEADS}", "unknown"),
        (["n2", "n3"], True, f"[ -e ran ] && exit 1; touch ran; {LEADS}", "unknown"),
    ],
)
def test_recovery_is_required_while_a_majority_is_up(down, with_majority, script, expected):
    faults = [
        {"at": "1s", "crash": {"nodes": down, "restart": "never"}},
        {"at": "2s", "for": "1s", "crash": {"nodes": "n1", "disk": "keep"}},
    ]
    run = sim.run(load(script=script, faults=faults, recovery={"with_majority": with_majority, "within": "20s"}))
    assert [verdict.status for verdict in run.checks if verdict.check == "recovery"] == [expected]
