"""The findings that release 645bf38 saved still fail, and pass once their bug is fixed.

Together they are a failing and a passing case of each check of recorded requests, and of each store that this release
could read. They are never sampled. The scenarios are in `saved/645bf38/findings`.
"""

import json
import sys
from importlib.metadata import version
from pathlib import Path

import pytest

import sim
from sim.cli import main
from sim.execution.known import with_known
from sim.execution.running import Running
from tests.programs.linux.running import needs_linux
from tests.programs.services.running import need_installation, needs_servers, verdict

pytestmark = needs_linux

FINDINGS = Path(__file__).parent / "saved/645bf38/findings"
FIXED = "systems.web.parameters.environment.MISTAKE=none"
WITHOUT_TLS = 'systems.db.parameters.options={tls_version: ""}'
ALWAYS = pytest.mark.always
IN_CI = pytest.mark.always(only_in_ci=True)
CASES = [
    pytest.param("sqlite", {"all-or-nothing": "POST /orders: half-done"}, marks=ALWAYS, id="sqlite"),
    pytest.param(
        "no-key",
        {"no-double-effect": "POST /orders: external", "effects-once": "bank without an idempotency key"},
        marks=ALWAYS,
        id="no-key",
    ),
    pytest.param("hangs", {"request-ends": "POST /orders"}, marks=ALWAYS, id="hangs"),
    pytest.param("stays-broken", {"healthy": "GET /orders: 500"}, marks=ALWAYS, id="stays-broken"),
    *(
        pytest.param(store, {"all-or-nothing": "POST /orders: half-done"}, marks=[IN_CI, needs_servers], id=store)
        for store in ("redis", "postgres", "mysql")
    ),
]
"""Each finding, with the `failure` of the `known:` entry that the release printed for each check."""
LIBRARIES = {"redis": "redis", "postgres": "asyncpg", "mysql": "pymysql"}


@pytest.fixture
def finding(name, tmp_path, monkeypatch):
    if name == "mysql":
        need_installation(name)
    monkeypatch.setattr(sys, "path", list(sys.path))
    monkeypatch.chdir(tmp_path)
    return FINDINGS / f"{name}.yaml"


@pytest.mark.parametrize(("name", "failures"), CASES)
def test_a_saved_finding_fails(finding, failures):
    assert main(["run", str(finding)]) == 1
    run = sim.open_run(f"runs/{finding.stem}-finding-1/1")
    assert {failed.check for failed in run.failed} == failures.keys()
    known = [{"check": check, "failure": failure, "reason": "a ticket"} for check, failure in failures.items()]
    assert with_known(run, sim.load(finding, (f"known={json.dumps(known)}",)).scenario).as_expected


@pytest.mark.parametrize(("name", "failures"), CASES)
def test_the_correct_service_survives_the_same_fault(finding, name, failures, request):
    overrides = (FIXED, WITHOUT_TLS) if name == "mysql" else (FIXED,)
    running = Running(sim.load(finding, overrides), 1, keep_trace=False)
    written = []

    def on_write(node, end, data):
        if running.world.nodes[node].is_client and end.peer == "db/n1":
            written.append(bytes(data))

    running.world.write_observers.append(on_write)
    run = running.finish()
    assert run.failed == ()
    assert run.fired
    assert {verdict(run, check).status for check in failures} == {"pass"}
    if name in LIBRARIES:
        assert_same_traffic(name, written, rewrites=request.config.getoption("--rewrite"))


def assert_same_traffic(store, written, *, rewrites):
    """A reader's bytes cross the simulated network, so other bytes give the run another fingerprint."""
    texts = [data.decode("latin-1").replace(version(LIBRARIES[store]), "VERSION") for data in written]
    file = Path(__file__).with_name("reader_traffic") / f"{store}.json"
    if rewrites:
        file.write_text(json.dumps(texts, indent=0) + "\n")
    assert texts == json.loads(file.read_text())
