"""The fault `http` between a real gRPC server and its caller."""

from pathlib import Path

import pytest

import sim
from sim.explore.steps.campaign import step_test
from sim.explore.steps.result import StepTest
from sim.scenario.errors import ScenarioErrors
from tests.programs.linux.running import needs_linux
from tests.programs.services.running import lines, system, verdict

pytestmark = needs_linux


def load(project, calls, *faults, cluster=None, mode="call", **scenario):
    project.write(jobs=Path(__file__).with_name("grpc_apps.py").read_text())
    systems = {
        "cluster": system(command="python3 /app/jobs.py serve", ready=50051) | {"role": "external"} | (cluster or {}),
        "web": system(command=f"python3 /app/jobs.py {mode} {calls}", depends_on=["cluster"], job=True),
    }
    return project.load(version=3, duration=f"{len(calls.split()) + 1}s", systems=systems, faults=faults, **scenario)


def printed(run, word):
    return [line.removeprefix(word).strip() for line in lines(run) if line.startswith(word)]


def http(second, lasts="900ms", **options):
    return {"at": f"{second * 1000 - 200}ms", "for": lasts, "http": {"nodes": "cluster/n1", **options}}


CASES = [  # the fault, the call, what the caller gets, and how often the server handles the call
    ({"status": 503}, "Launch:3", "UNAVAILABLE 0", 0),
    ({"status": 429}, "Launch:200000", "RESOURCE_EXHAUSTED 0", 0),
    ({"status": 502, "handled": True}, "Launch:200000", "UNAVAILABLE 0", 1),
    ({"status": 504, "handled": True}, "Follow:3", "DEADLINE_EXCEEDED 0", 1),
    ({"stall": True}, "Launch:3", "DEADLINE_EXCEEDED 0", 1),
    ({"stall": True, "chunks": 1, "lasts": "400ms"}, "Follow:3", "OK 5", 1),
    ({"cut": "broken", "chunks": 2}, "Follow:20000", "UNAVAILABLE 2", 1),
    ({"cut": "clean"}, "Follow:3", "OK 5", 1),
    ({"duplicate": True}, "Launch:3", "OK 1", 1),
    ({"duplicate": True, "repeatable": True}, "Launch:20000", "OK 1", 2),
    ({"status": 503, "path": "*/Follow"}, "Launch:200000", "OK 1", 1),
]


@pytest.mark.always(only_in_ci=True)
def test_each_fault_hits_one_call_and_leaves_the_connection_usable(project):
    calls = " ".join(f"{second}:{case[1]}" for second, case in enumerate(CASES, 1))
    faults = [http(second, **case[0]) for second, case in enumerate(CASES, 1)]
    run = sim.run(load(project, calls, *faults))
    assert printed(run, "got") == [case[2] for case in CASES]
    assert printed(run, "handled") == [str(second) for second, case in enumerate(CASES, 1) for _ in range(case[3])]
    statuses = [(request.status, request.returned_status) for request in run.requests[:4]]
    assert statuses == [(None, 503), (None, 429), (200, 502), (200, 504)]


@pytest.mark.parametrize(("network", "got"), [({}, "OK 1"), ({"http2": "decoded"}, "UNAVAILABLE 0")])
def test_a_drawn_fault_needs_the_option_so_that_old_seeds_keep_their_runs(project, network, got):
    run = sim.run(load(project, "1:Launch:3", http(1, status=503) | {"id": "nemesis-http-0"}, network=network))
    assert printed(run, "got") == [got]
    assert any("`network.http2: decoded`" in note for note in run.notes) == (not network)


@pytest.mark.parametrize(("effects", "status"), [({}, "fail"), ({"reads": "/cluster.Jobs/*"}, "pass")])
def test_a_repeated_call_is_a_second_effect(project, effects, status):
    run = sim.run(load(project, "0:Launch:3 1:Launch:3", cluster={"effects": effects}, checks=["effects-once"]))
    assert verdict(run, "effects-once").status == status


def test_the_search_tries_both_errors_after_the_effect(project):
    loaded = load(project, "0:Launch:3", checks=[{"never-prints": "got DEADLINE_EXCEEDED"}])
    result = step_test(loaded, StepTest(faults=("error-after-effect",)))
    assert result.runs == 2
    assert result.findings[0].sentence.endswith("`/cluster.Jobs/Launch`, but a gateway answers DEADLINE_EXCEEDED")


@pytest.mark.parametrize(
    ("cluster", "message"),
    [
        ({"role": "service", "effects": {"key": 3}}, "only to a system with `role: external`"),
        ({"effects": {"reads": "rates"}}, "expected a request such as"),
    ],
)
def test_a_declaration_that_could_not_apply_is_refused(project, cluster, message):
    with pytest.raises(ScenarioErrors, match=message):
        load(project, "0:Launch:3", cluster=cluster)


@pytest.mark.parametrize(("messages", "status"), [("a b c", "pass"), ("a b a", "fail")])
def test_each_message_of_a_dialogue_is_an_effect(project, messages, status):
    run = sim.run(load(project, messages, mode="talk", checks=["effects-once"]))
    assert (len(run.requests), verdict(run, "effects-once").status) == (3, status)


def test_the_search_refuses_a_request_whose_head_precedes_its_step(project):
    loaded = load(project, "a", mode="talk", checks=[{"never-prints": "got UNAVAILABLE"}])
    assert len(step_test(loaded, StepTest(faults=("unavailable",))).findings) == 1
