"""A pass needs a fault that met work, and says which faults did."""

import json

import pytest
import yaml

import sim
from sim.cli import main
from sim.explore.case import case_of
from sim.explore.failure import FailureKind
from sim.explore.shrinking.materialise import with_literal_faults
from sim.world.units import SECOND
from tests.programs.linux.running import needs_linux
from tests.programs.services.running import lines, system, verdict

pytest_plugins = ["pytester"]
pytestmark = needs_linux

SHOP = """
    import json
    from urllib.request import urlopen

    paid = []

    def bank(environ, start):
        if environ["REQUEST_METHOD"] == "POST":
            paid.append(environ["QUERY_STRING"])
        start("200 OK", [("content-length", str(len(body := json.dumps(paid).encode())))])
        return [body]

    def web(environ, start):
        urlopen("http://bank:8000/?" + environ["QUERY_STRING"], b"", timeout=1).read()
        start("200 OK", [("content-length", "2")])
        return [b"ok"]

    class Client:
        def draw_pay(self, unique):
            return {"order": unique}

        def pay(self, order):
            assert urlopen("http://web:8000/?" + order, b"").read() == b"ok"

        def verify(self, history):
            known = json.load(urlopen("http://bank:8000/"))
            assert all(op.arg["order"] in known for op in history.ok("pay")), "a payment is lost"
"""
JOB = "test -e lock && exec sleep 9999; touch lock; sync; sleep 2; rm lock"


@pytest.fixture
def shop(project):
    project.write(shop=SHOP)
    systems = {
        "bank": {**system(main="shop:bank"), "role": "external"},
        "web": system(main="shop:web", client="shop:Client"),
        "idle": system(main="shop:bank"),
    }
    workload = {"system": "web", "clients": 1, "rate": "10/s"}
    return {"version": 3, "duration": "4s", "settle": "1s", "systems": systems, "workload": workload}


def met(result):
    return {one.system: one.kinds for one in result.exposure}


def test_a_fault_counts_only_for_the_systems_whose_work_it_met(project, shop):
    faults = [
        {"at": "1s", "for": "500ms", "pause": {"nodes": ["web/n1", "idle/n1"]}},
        {"at": "2s", "for": "500ms", "partition": {"groups": [["bank/n1", "idle/n1"], ["others", "clients"]]}},
        {"at": "2500ms", "for": "400ms", "disk": {"nodes": "web/n1", "full": "0B"}},
    ]
    result = project.run(**shop, faults=faults)
    assert met(result) == {"bank": ("partition",), "web": ("partition", "pause"), "idle": ()}
    assert [one.role for one in result.exposure] == ["external", "service (inferred)", "service (inferred)"]


def test_an_external_system_keeps_its_state_unless_a_fault_names_it(project, shop):
    def crashed(nodes, **timing):
        result = project.run(**shop, faults=[{"at": "1s", "for": "10ms", "crash": {"nodes": nodes}, **timing}])
        return result.fired[0].targets, result.verdict

    assert crashed("servers") == (("web/n1", "idle/n1"), "pass")
    assert crashed("random:1", aim={"within": "1s", "step": "receive", "nodes": "bank/n1"})[1] == "pass"
    assert crashed("bank/servers") == (("bank/n1",), "fail")


def test_a_sweep_names_the_system_that_nothing_hit_and_bounds_only_the_rest(project, shop, capsys):
    project.load(**shop, faults=[{"at": "1s", "for": "1s", "pause": {"nodes": ["web/n1", "idle/n1"]}}])
    arguments = ["sweep", "scenario.yaml", "--seeds", "2", "--executor", "serial"]
    assert main(arguments) == 0
    out = capsys.readouterr().out
    assert "web     service (inferred)     2    78%  pause 2" in out
    assert out.rstrip().endswith("no fault hit work in progress on bank, idle")
    assert main([*arguments, "--resume", "--json"]) == 0
    body = json.loads(capsys.readouterr().out)
    assert (body["reused"], body["exposure"][1]["kinds"]) == (2, {"pause": 2})


def test_a_run_whose_random_faults_met_no_work_is_unknown_and_a_sweep_leaves_it_out(project, shop, capsys):
    shop["workload"]["until"] = "500ms"
    nemesis = {"every": "400ms", "for": "300ms", "kinds": {"clock": 1}, "start": "7s"}
    loaded = project.load(**{**shop, "duration": "11s"}, nemesis=nemesis, vary={"workload.until": ["500ms", "10s"]})
    result = sim.run(loaded)
    assert (result.verdict, result.is_untested) == ("unknown", True)
    assert result.unknown_reason.startswith("no fault hit work in progress")
    assert main(["sweep", "scenario.yaml", "--seeds", "2", "--executor", "serial", "--no-save", "--json"]) == 0
    body = json.loads(capsys.readouterr().out)
    assert body["outcomes"] == {"pass": 2, "unknown": 2}
    assert body["rule_of_three"] == pytest.approx(1 - 0.05 ** (1 / 2))


def test_listed_operations_may_follow_a_scripted_fault_but_random_ones_may_not(project, shop):
    shop |= {"count_from": "boot", "faults": [{"at": "0s", "for": "1us", "pause": {"nodes": "idle/n1"}}]}
    assert project.run(**shop).unknown_reason.startswith("all faults had ended before the first operation")
    shop["workload"] = {"system": "web", "operations": [{"at": "1s", "pay": ["k", "x"]}]}
    assert project.run(**shop).verdict == "pass"


def test_tests_that_call_nothing_do_not_pass(project):
    systems = {"s": system(command="sleep 999", supervisor="always")}
    result = project.run(version=3, duration="4s", systems=systems, tests={"singleton": "sleep 1"}, nemesis="auto")
    assert result.verdict == "unknown"
    assert "the tests exchanged no data with any system" in result.unknown_reason


@pytest.mark.parametrize(("version", "expected"), [(2, "unknown"), (3, "fail")])
def test_a_job_that_cannot_resume_does_not_pass(project, version, expected):
    slow = system(command=["sh", "-c", "sleep 5; echo up; exec sleep 9999"], ready="up")
    systems = {"train": system(command=["sh", "-c", JOB], job=True), **({"slow": slow} if version == 3 else {})}
    crash = {"at": "1s", "for": "10ms", "crash": {"nodes": "train/servers", "disk": "keep"}}
    result = project.run(version=version, duration="4s", systems=systems, faults=[crash])
    assert result.verdict == expected
    assert version == 3 or "every fault came after train had ended" in result.unknown_reason


def test_a_job_that_a_server_needs_without_saying_so_still_runs_first(project):
    project.write(waiter="import socket\nsocket.create_server(('', 80)).accept()\nprint('up', flush=True)\ninput()")
    client = "import socket; socket.create_connection(('web', 80))"
    web = system(command=["sh", "-c", "python /app/waiter.py 2>/dev/null; sleep 9999"], ready="up")
    result = project.run(version=3, systems={"web": web, "seed": system(command=["python", "-c", client], job=True)})
    assert "up" in lines(result)
    assert 30 * SECOND < result.origin_ns < 35 * SECOND


def test_a_fault_that_waits_for_a_connection_fires_and_replays(project, shop):
    aim = {"within": "1ms", "step": "send", "nodes": "web/n1"}
    faults = [{"at": at, "for": "1ms", "aim": aim, "if_none": "merge", "connection": {}} for at in ("1s", "1005ms")]
    shop["workload"] = {
        "system": "web",
        "operations": [{"at": "2s", "pay": ["k", "x"]}, {"at": "2500ms", "pay": ["k", "y"]}],
    }
    loaded = project.load(**shop, faults=faults)
    result = sim.run(loaded)
    assert ([fault.inject_ns // SECOND for fault in result.fired], result.skipped) == ([2], ())
    literal = with_literal_faults(case_of(loaded, 1), result, FailureKind("recovery"))
    assert sim.run(literal.load()).fingerprint == result.fingerprint


def test_aim_goes_with_every(project, shop):
    aim = {"within": "400ms", "step": "receive", "nodes": "web/n1"}
    result = project.run(**shop, faults=[{"every": "1s", "for": "1ms", "aim": aim, "pause": {}}])
    assert [fault.targets for fault in result.fired] == [("web/n1",), ("web/n1",)]


def test_put_brings_the_check_verify(project, shop):
    model = """
        from sim import Model, programs

        MODEL = Model("own", "", lambda system: programs.put(system, "shop:web", "shop:Client"), verbs={"pay": 1})
    """
    project.write(own=model)
    shop["systems"]["web"] = {"model": "own:MODEL", "nodes": 1}
    result = project.run(**shop, faults=[{"at": "1s", "for": "10ms", "crash": {"nodes": "bank/n1"}}])
    assert verdict(result, "verify").status == "fail"


def test_a_failed_start_names_the_system_that_exited(project):
    slow = system(command=["sh", "-c", "sleep 1; echo up; sleep 99"], ready="up")
    broken = system(command=["sh", "-c", "echo bad option; exit 1"], ready=80, supervisor="never")
    result = project.run(version=3, systems={"a": slow, "b": broken})
    assert result.unknown_reason == "the run never began, because b/n1 exited before it was ready"
    assert not any("a/n1" in note for note in result.notes)


@pytest.mark.parametrize(("at", "script", "expected"), [("3s", JOB, "unknown"), ("1s", "sleep 20", "pass")])
def test_a_job_needs_a_fault_before_its_end_and_may_outlast_the_duration(project, at, script, expected):
    crash = {"at": at, "for": "10ms", "crash": {"nodes": "n1", "disk": "keep"}}
    systems = {"train": {**system(command=["sh", "-c", script]), "role": "job"}}
    assert project.run(version=3, duration="4s", systems=systems, faults=[crash]).verdict == expected


def test_pytest_does_not_skip_all_seeds_of_tests_that_call_nothing(pytester):
    scenario = {"version": 3, "name": "idle", "duration": "2s", "tests": {"singleton": "true"}, "nemesis": "auto"}
    text = yaml.safe_dump({**scenario, "systems": {"s": system(command="sleep 999", supervisor="always")}})
    (pytester.mkdir("scenarios") / "idle.yaml").write_text(text)
    pytester.runpytest_subprocess("scenarios", "--sim-seeds", "2").assert_outcomes(failed=2)
