"""A seed draws the same faults and settings as in release 645bf38. Plans do not depend on the host."""

import hashlib
import json

import pytest

import sim
from sim.explore.case import case_of
from sim.explore.shrinking.materialise import with_drawn_faults
from sim.scenario.choices import with_seed_choices
from sim.scenario.plan import draw_plan
from tests.programs.linux.running import needs_linux
from tests.programs.services.running import needs_servers

pytestmark = needs_linux

SYSTEMS = {
    "service": {
        "web": {"model": "program", "nodes": 2, "parameters": {"command": "sleep 99", "depends_on": ["db"]}},
        "db": {"model": "program", "role": "store", "parameters": {"command": "sleep 99"}},
        "bank": {"model": "program", "role": "external", "parameters": {"command": "sleep 99"}},
    },
    "cluster": {"main": {"model": "etcd", "nodes": 3}},
    "model": {"main": {"model": "raft", "nodes": 5}},
}
DIGESTS = {
    ("service", 2): "ee65f3d9033a8168",
    ("service", 3): "5b7a9e20a990dfcb",
    ("cluster", 2): "d09edb62de339a84",
    ("cluster", 3): "0225786d03fdd558",
    ("model", 2): "da85d196ccf8caff",
    ("model", 3): "da85d196ccf8caff",
}


def load(folder, kind, version):
    scenario = {"version": version, "name": kind, "duration": "30s", "systems": SYSTEMS[kind], "nemesis": "auto"}
    (folder / "plan.yaml").write_text(json.dumps(scenario))
    return sim.load(folder / "plan.yaml")


def digest_of_plans(loaded):
    """Twenty seeds cover every style of episode twice, and reach the seeds that share a boot."""
    plans = []
    for seed in range(20):
        chosen = with_seed_choices(loaded, seed)
        servers = sum(entry.nodes for entry in chosen.scenario.systems.values())
        plans.append((chosen.overrides, list(draw_plan(chosen.scenario, seed, servers).as_entries())))
    assert any(faults for _, faults in plans)
    return hashlib.sha256(json.dumps(plans, sort_keys=True).encode()).hexdigest()[:16]


@pytest.mark.always
@pytest.mark.parametrize("version", [2, 3])
@pytest.mark.parametrize("kind", ["service", pytest.param("cluster", marks=needs_servers), "model"])
def test_seeds_draw_the_released_plans(tmp_path, kind, version):
    assert digest_of_plans(load(tmp_path, kind, version)) == DIGESTS[kind, version]


@needs_servers
def test_the_plan_of_a_seed_that_loses_a_server_can_be_written_out(tmp_path):
    case = with_drawn_faults(case_of(load(tmp_path, "cluster", 3), 4))
    assert case.data["recovery"]["with_majority"]
