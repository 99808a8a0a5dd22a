"""Real servers fail as their scenarios say, pass with the setting that these name, and work with every command."""

import json
import os
import re
import shlex
from pathlib import Path

import pytest

from sim import load, run
from sim.cli import main
from sim.model import find_model
from sim.programs import find_program
from sim.scenario.loader import LoadedScenario
from tests.campaign import soak_only
from tests.programs.linux.running import needs_linux
from tests.programs.services.running import need_installation

pytestmark = needs_linux

FOLDER = Path(__file__).parents[3] / "scenarios" / "servers"
BINARIES = {"redis": "redis-server", "postgres": "initdb", "etcd": "etcd", "nats": "nats-server"}
ADMINS = sorted(path.stem for path in FOLDER.glob("*-admin.yaml"))
NAMES = sorted({path.stem for path in FOLDER.glob("*.yaml")} - {*ADMINS})
REPORTS = {"etcd-14370": "etcd-3.4.16", "valkey-1148": "valkey", "nats-7549": "nats-2.12.1", "nats-7567": "nats-2.12.1"}
COSTLY = (
    *REPORTS, "kafka-acks-one", "kafka-power-cut", "kafka-unclean-election", "mongodb-rollback", "mongodb-stale-reads",
    "rabbitmq-no-confirms", "rabbitmq-swarm",
)  # fmt: skip


def case_of(name: str) -> object:
    is_large = name.partition("-")[0] not in BINARIES
    return pytest.param(name, marks=[soak_only] if name in COSTLY else [pytest.mark.nightly] if is_large else [])


def path_of(name: str) -> Path:
    server = name.partition("-")[0]
    if name in REPORTS or server not in BINARIES:
        need_installation(REPORTS.get(name, server))
    elif find_program(binary := BINARIES[server]) is None:
        (pytest.fail if "SEEDSTORM_NEEDS_TOOLS" in os.environ else pytest.skip)(f"no {binary}; `make servers` gets it")
    return FOLDER / f"{name}.yaml"


def assert_as_expected(scenario: LoadedScenario) -> None:
    result = run(scenario)
    assert result.as_expected, (result.checks, result.notes)


@pytest.mark.parametrize("name", [*map(case_of, NAMES)])
def test_a_scenario_does_what_it_expects_and_passes_with_its_remedy(name: str) -> None:
    assert_as_its_comments_say(path_of(name))


@pytest.mark.parametrize("name", [*map(case_of, ADMINS)])
def test_each_administrative_operation_of_a_recipe_succeeds(name: str) -> None:
    scenario = load(path_of(name))
    (system,) = scenario.scenario.systems.values()
    result = run(scenario)
    assert result.verdict == "pass"
    assert {op.outcome for op in result.history} == {"ok"}
    assert {op.f for op in result.history} >= set(find_model(system.model).with_parameters(system.parameters).all_verbs)


@soak_only
def test_cometbft_agrees_until_a_third_of_the_validators_have_twins() -> None:
    folder = FOLDER.parent / "services" / "cometbft"
    if not (folder / "build").exists():
        pytest.skip("`make cometbft` builds it")
    assert_as_its_comments_say(folder / "twins.yaml")


def assert_as_its_comments_say(path: Path) -> None:
    scenario = load(path)
    assert_as_expected(scenario)
    if scenario.scenario.expect != "pass":
        (remedy,) = re.findall(r"^# Passes.*?: (--set .*)", scenario.text, re.MULTILINE)
        fixed = load(path, tuple(shlex.split(remedy)[1::2]))
        assert fixed.scenario.expect == "pass"
        assert_as_expected(fixed)


@pytest.mark.parametrize(
    ("name", "anomaly"),
    [("postgres-read-committed", "G-single"), ("postgres-repeatable-read", "G2: not repeatable-read")],
)
def test_an_isolation_level_shows_the_anomaly_that_hermitage_lists(name: str, anomaly: str) -> None:
    (verdict,) = run(load(path_of(name), ("duration=1s",))).failed
    assert anomaly in verdict.detail


@pytest.mark.parametrize(("server", "nodes"), [("redis", 2), ("postgres", 2), ("etcd", 3), ("nats", 3)])
def test_a_seed_repeats_and_faults_find_the_leader(server: str, nodes: int) -> None:
    scenario = load(path_of(f"{server}-swarm")).with_(
        systems={"kv": {"model": server, "nodes": nodes}}, nemesis="", duration="5s", settle="0s", checks=[],
        faults=[{"at": "4s", "for": "100ms", "crash": {"nodes": "leader", "disk": "keep"}}],
    )  # fmt: skip
    first, second = run(scenario), run(scenario)
    assert first.fingerprint == second.fingerprint
    assert first.verdict == "pass"
    ((leader,),) = [fault.targets for fault in first.fired]
    assert leader == "n1" or nodes == 3


def test_every_command_works_on_a_real_server(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(tmp_path)
    short = ["--set", "duration=3s", "--set", "workload.rate=30/s", "--set", "seed=2"]
    scenario = [str(path_of("redis-everysec")), "--set", "expect=pass", *short]

    def sim(*words: str) -> tuple[int, str]:
        return main(list(words)), capsys.readouterr().out

    status, text = sim("run", *scenario, "--json")
    assert status == 1
    assert any("redis" in note for note in json.loads(text)["notes"])
    (folder,) = [str(file.parent) for file in tmp_path.rglob("run.json")]
    assert "identical" in sim("replay", folder)[1]
    assert sim("report", folder)[0] == 0
    assert "Ready to accept connections" in sim("run", *scenario, "-v", "--no-save")[1]
    assert sim("sweep", *scenario, "--seeds", "4", "--jobs", "2")[0] == 1
    assert "crash" in sim("explain", *scenario)[1]
    assert "crash" in sim("shrink", *scenario, "--runs", "15")[1]


@pytest.mark.parametrize(
    ("repair", "sync", "failed"),
    [(False, "always", ["recovery"]), (True, "always", []), (True, "no", ["linearizable"])],
)
def test_a_repair_of_the_log_lets_redis_start_and_hides_no_lost_write(
    repair: bool, sync: str, failed: list[str]
) -> None:
    parameters = {"repair_aof": repair, "options": {"appendonly": True, "appendfsync": sync}}
    after = {"call": "write", "file": "*.incr.aof", "nth": 4}
    scenario = load(path_of("redis-swarm")).with_(
        systems={"kv": {"model": "redis", "nodes": 1, "parameters": parameters}}, nemesis="", duration="4s",
        settle="500ms", recovery={"within": "2s"},
        faults=[{"after": after, "times": 8, "for": "10ms", "crash": {"disk": "reordered"}}],
    )  # fmt: skip
    verdicts = run(scenario).failed
    assert [verdict.check for verdict in verdicts] == failed
    assert any("`repair_aof: true`" in line for verdict in verdicts for line in verdict.because) != repair


@pytest.mark.parametrize(("standby", "verdict"), [("n2", "pass"), ("", "fail")])
def test_a_synchronous_standby_fences_the_old_primary(standby: str, verdict: str) -> None:
    parameters = {"failover": True, "fence": True, "options": {"synchronous_standby_names": standby}}
    scenario = load(path_of("postgres-failover")).with_(
        systems={"db": {"model": "postgres", "nodes": 2, "parameters": parameters}}, duration="10s",
        workload={"clients": 2, "rate": "10/s", "keys": 1, "timeout": "500ms"},
        faults=[{"at": "1s", "for": "8s", "partition": {"groups": [["n1", "c1"], ["n2", "c2"]]}}],
    )  # fmt: skip
    assert run(scenario).verdict == verdict


@soak_only
def test_a_consumer_that_dies_as_it_acknowledges_is_no_lost_message() -> None:
    aim = {"within": "80ms", "step": "send", "nodes": "clients"}
    scenario = load(path_of("rabbitmq-auto-ack"), ("systems.mq.parameters.auto_ack=false",)).with_(
        faults=[{"at": f"{at}ms", "for": "5ms", "aim": aim, "crash": {"disk": "keep"}} for at in range(300, 2800, 100)],
        workload={"clients": 4, "rate": "100/s", "keys": 1, "mix": {"enqueue": 1, "dequeue": 1}},
    )
    assert run(scenario).verdict == "pass"
