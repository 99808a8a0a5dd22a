"""Roles decide which faults `nemesis: auto` plans for a system."""

import json
from collections import Counter
from dataclasses import replace

import pytest

from models.program import MODEL as PROGRAM
from sim import Model, programs
from sim.scenario.choices import with_seed_choices
from sim.scenario.deployment import runs_programs
from sim.scenario.errors import ScenarioErrors
from sim.scenario.loader import load_text
from sim.scenario.plan import draw_plan
from sim.scenario.roles import doubtful_roles, roles_of
from sim.scenario.schema import Scenario, SystemEntry

OWN = Model(name="own", about="", build=lambda system: programs.put(system, "json:dumps"))


def program(role=None, **parameters):
    return {"model": "program", "parameters": {"main": "json:dumps", **parameters}, **({"role": role} if role else {})}


def load(systems, version=3, **more):
    text = {"version": version, "name": "roles", "duration": "30s", "settle": "5s", "nemesis": "auto"}
    return load_text(json.dumps({**text, "systems": systems, **more}))


def planned(loaded, system="", seeds=16):
    kinds = Counter()
    for seed in range(1, seeds + 1):
        scenario = with_seed_choices(loaded, seed).scenario
        faults = draw_plan(scenario, seed, len(scenario.systems)).faults
        kinds.update(fault.fault.verb for fault in faults if not system or f"{system}/" in str(fault.as_entry()))
    return kinds


def three_tiers(role=None):
    return {"db": program(), "api": program(role, depends_on=["db"]), "proxy": program(depends_on=["api"])}


@pytest.mark.parametrize(("version", "role"), [(3, None), (2, "service")])
def test_a_service_behind_a_proxy_gets_kills_deploys_and_resets(version, role):
    kinds = planned(load(three_tiers(role), version), "api")
    assert min(kinds["kill"], kinds["deploy"], kinds["connection"]) >= 5


def test_version_2_keeps_its_draws_and_says_what_they_lack():
    loaded = load(three_tiers(), version=2)
    assert planned(loaded, "api").keys().isdisjoint({"kill", "connection"})
    assert "db, api; a service needs `role: service`" in doubtful_roles(loaded.scenario)
    assert doubtful_roles(load(three_tiers()).scenario) == ""


def test_an_undeclared_leaf_gets_the_faults_of_a_store_too():
    assert planned(load(three_tiers()), "db").keys() >= {"disk", "kill"}
    assert "disk" not in planned(load({**three_tiers(), "db": program("service"), "other": program("store")}), "db")


def test_an_external_system_is_the_target_of_network_faults_only():
    kinds = planned(load({"bank": program("external"), "web": program()}), "bank", seeds=32)
    assert kinds.keys() == {"partition", "link", "http"}


@pytest.mark.parametrize(
    ("parameters", "role"),
    [
        ({"container": "docker.io/library/postgres:17@sha256:00"}, "store"),
        ({"container": "redis:7", "command": ["--appendonly", "yes"]}, "store"),
        ({"command": "/usr/bin/redis-server --save 1"}, "store"),
        ({"container": "postgres:17", "command": "sh report.sh"}, "service"),
        ({"container": "shop/postgres-exporter"}, "service"),
        ({"container": "postgres:17", "job": True}, "job"),
    ],
)
def test_a_store_is_inferred_only_from_well_known_software(parameters, role):
    systems = {"it": SystemEntry(model="program", nodes=1, parameters=parameters)}
    scenario = Scenario(version=3, name="x", duration="1s", systems=systems, roles_from="software")
    assert roles_of(scenario) == {"it": role}


def test_an_https_stub_is_external_only_in_version_3():
    systems = {"bank": {**program(), "https": "bank.test"}, "web": program()}
    assert [roles_of(load(systems, version).scenario)["bank"] for version in (2, 3)] == ["service", "external"]


def test_the_role_job_implies_the_parameter():
    assert load({"train": program("job")}).scenario.systems["train"].parameters["job"] is True


@pytest.mark.parametrize(
    ("systems", "message"),
    [
        ({"a": program("store", job=True)}, "systems.a.role: found store, but the parameter `job` makes it a job"),
        ({"a": {"model": "raft", "role": "job"}}, "systems.a.role: only a program can be a job"),
        ({"a": program("external")}, "all systems are external"),
        ({"a": program("databse")}, "systems.a.role: found 'databse'"),
    ],
)
def test_a_role_that_cannot_hold_is_refused(systems, message):
    with pytest.raises(ScenarioErrors, match=message):
        load(systems)


def test_a_model_that_puts_programs_is_recognised_however_it_imports_put():
    loaded = load({"own": {"model": f"{__name__}:OWN", "nodes": 1}}, version=2)
    assert runs_programs(loaded.scenario)
    assert planned(loaded).keys() >= {"kill", "deploy", "connection"}
    assert not runs_programs(load({"kv": {"model": "raft"}}).scenario)


def test_a_declaration_follows_its_build():
    assert Model("copy", "", PROGRAM.build).is_program
    assert replace(PROGRAM, name="other").is_program
    assert not replace(PROGRAM, build=OWN.build).is_program
