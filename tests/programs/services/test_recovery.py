"""A dead service does not pass, and a slow one does not fail."""

import pytest

import sim
from sim.cli import main
from sim.explore.workers.watchdog import OutOfTime
from sim.explore.workers.worker import run_seed
from sim.programs.promises.recovery import Recovery
from sim.world.crash_site import ModelCrash
from sim.world.units import SECOND
from tests.programs.linux.running import needs_linux
from tests.programs.services.running import system, verdict

pytestmark = needs_linux

SERVER = """
    import os, socket, time

    def main():
        again = os.path.exists("started")
        os.fsync(os.open("started", os.O_CREAT | os.O_WRONLY))
        time.sleep(float(os.environ.get("NEEDS", 0)) if again else 0)
        server, began = socket.create_server(("0.0.0.0", 7000)), time.monotonic()
        while True:
            with server.accept()[0] as peer:
                verb = peer.recv(99).decode()
                if time.monotonic() - began > float(os.environ.get("HANGS_AFTER", "inf")):
                    time.sleep(1e6)
                if verb:
                    peer.sendall(b"no" if again and verb == os.environ.get("REJECTS") else b"ok")

    def ask(verb):
        with socket.create_connection(("n1", 7000)) as peer:
            peer.sendall(verb.encode())
            if peer.recv(9) != b"ok":
                raise OSError("sold out")

    class Store:
        def get(self, key):
            ask("get")

        def put(self, key, value):
            ask("put")

    class Shop:
        def look(self):
            ask("look")

        def buy(self):
            ask("buy")

    class Verifying(Store):
        def verify(self, history):
            ask("get")
            assert history.ok("put")

    class Patient(Store):
        def verify(self, history):
            time.sleep(130)
            assert history.ok("put")
"""
SEATS = """
    import os, socket, time

    def main():
        server, is_broken = socket.create_server(("0.0.0.0", 7000)), os.path.exists("sold") and "BREAKS" in os.environ
        with open("sold", "ab", buffering=0) as sold:
            while True:
                with server.accept()[0] as peer:
                    peer.sendall(b"500" if is_broken else b"200" if sold.tell() < 3 and sold.write(b".") else b"409")

    class Buyer:
        def buy(self, key):
            with socket.create_connection(("n1", 7000)) as peer:
                if (status := peer.recv(9)) != b"200":
                    raise {b"409": LookupError}.get(status, OSError)(status)

    class Refusing(Buyer):
        refused = (LookupError,)

    class RefusingAll(Buyer):
        refused = (LookupError, OSError)
"""
KILL = [{"at": "500ms", "for": "100ms", "crash": {"nodes": "n1", "disk": "keep"}}]
FORBIDS = [{"never-prints": "BROKEN"}]


def served(project, client="Store", environment=None, **scenario):
    project.write(served=SERVER)
    systems = {"s": system(main="served:main", client=f"served:{client}", environment=environment or {})}
    defaults = {"workload": {"clients": 2, "rate": "40/s", "timeout": "200ms"}, "faults": KILL, "settle": "1s"}
    return project.run(systems=systems, **defaults | scenario)


def scripted(project, script, scenario=None, **parameters):
    systems = {"s": system(command=["sh", "-c", script], **parameters)}
    return project.run(systems=systems, **{"faults": KILL, "checks": FORBIDS} | (scenario or {}))


@pytest.mark.parametrize("version", [1, 2])
def test_a_service_that_never_answers_again_fails(project, version):
    result = served(project, environment={"NEEDS": 1e6}, version=version)
    failed = verdict(result, "recovery")
    assert (failed.status, failed.variant) == ("fail", "no-answers")
    assert "ConnectionRefusedError" in failed.detail
    assert result.virtual_ns > 300 * SECOND


def test_a_slow_recovery_passes_within_the_limit_that_the_scenario_sets(project):
    assert verdict(served(project, environment={"NEEDS": 200}), "recovery").status == "pass"
    assert served(project, environment={"NEEDS": 20}, recovery={"within": "10s"}).verdict == "fail"


@pytest.mark.parametrize("client", ["Store", "Verifying"])
def test_in_version_1_a_wait_that_finds_nothing_leaves_the_run_as_it_was(project, client):
    waited = served(project, client, {"NEEDS": 30})
    unwaited = served(project, client, {"NEEDS": 30}, recovery={"required": False})
    assert verdict(waited, "recovery").status == "pass"
    for field in ("fingerprint", "counts", "printed", "virtual_ns", "notes"):
        assert getattr(waited, field) == getattr(unwaited, field)


def test_in_version_2_verify_meets_a_service_that_has_recovered(project):
    assert verdict(served(project, "Verifying", {"NEEDS": 30}), "verify").status == "unknown"
    assert served(project, "Verifying", {"NEEDS": 30}, version=2).verdict == "pass"


def test_reads_that_succeed_do_not_hide_writes_that_never_do_again(project):
    assert "calls of put" in verdict(served(project, environment={"REJECTS": "put"}), "recovery").detail


def test_a_verb_that_a_working_service_rejects_gets_a_note(project):
    result = served(project, "Shop", {"REJECTS": "buy"})
    assert result.verdict == "pass"
    assert any("calls of buy" in note and "sold out" in note for note in result.notes)


@pytest.mark.parametrize("client", ["Buyer", "Refusing", "RefusingAll"])
@pytest.mark.parametrize(
    "workload",
    [{"clients": 1, "rate": "40/s"}, {"operations": [{"at": f"{ms}ms", "buy": ["k"]} for ms in (100, 200, 300, 1900)]}],
)
def test_a_service_that_is_sold_out_is_told_from_one_that_a_fault_has_broken(project, client, workload):
    project.write(seats=SEATS)
    scenario = {"workload": workload, "faults": KILL, "recovery": {"within": "5s"}}
    sound, broken = (
        project.run(systems={"s": system(main="seats:main", client=f"seats:{client}", environment=own)}, **scenario)
        for own in ({}, {"BREAKS": 1})
    )
    assert sound.verdict == "pass"
    assert any("as in a run without faults" in note for note in sound.notes)
    assert broken.verdict == ("unknown" if "operations" in workload else "fail")


@pytest.mark.parametrize("faults", [[], KILL])
def test_a_service_that_answers_for_a_while_and_then_hangs_fails(project, faults):
    result = served(project, environment={"HANGS_AFTER": 0.7}, faults=faults, recovery={"within": "5s"})
    assert verdict(result, "recovery").variant == "no-answers"


def test_a_long_verify_does_not_use_up_the_time_for_recovery(project):
    assert served(project, "Patient", {"NEEDS": 5}, limits={"verify": "5min"}).verdict == "pass"


@pytest.mark.parametrize(("needs_s", "status"), [(0, "pass"), (1e6, "fail")])
def test_the_wait_outlasts_a_long_timeout(project, needs_s, status):
    faults = [{"at": "500ms", "for": "300ms", "crash": {"nodes": "n1"}}]
    project.write(stuck="""
        import served, time
        class Client:
            def ping(self):
                try:
                    served.ask("ping")
                except OSError:
                    time.sleep(1e6)
    """, served=SERVER)  # fmt: skip
    systems = {"s": system(main="served:main", client="stuck:Client", environment={"NEEDS": needs_s})}
    workload = {"clients": 1, "rate": "40/s", "timeout": "20s"}
    result = project.run(systems=systems, workload=workload, faults=faults, recovery={"within": "5s"})
    assert verdict(result, "recovery").status == status


def test_a_rare_verb_is_tried_again_before_it_is_accused(project):
    workload = {"clients": 1, "rate": "400/s", "timeout": "200ms", "mix": {"get": 25, "put": 1}}
    served(project, environment={"NEEDS": 1.4}, workload=workload, recovery={"within": "2s"}, settle="0s")
    results = [sim.run("scenario.yaml", seed) for seed in (1, 2, 3, 4)]
    assert [verdict(result, "recovery").status for result in results] == ["pass"] * 4


def test_a_verb_of_a_workload_that_has_ended_is_not_accused(project):
    writers = {"clients": 1, "rate": "40/s", "mix": {"put": 1}, "until": "1s"}
    result = served(project, environment={"NEEDS": 1}, workload=[writers, {"clients": 1, "mix": {"get": 1}}])
    assert verdict(result, "recovery").status == "pass"


@pytest.mark.parametrize(
    "scenario",
    [
        {"faults": [{"at": "500ms", "crash": {"nodes": "c1", "restart": "never"}}], "workload": {"clients": 1}},
        {"workload": {"clients": 1, "until": "550ms"}, "environment": {"NEEDS": 1e6}},
    ],
)
def test_recovery_is_not_judged_if_no_client_is_left_to_try_it(project, scenario):
    result = served(project, **scenario | {"workload": scenario["workload"] | {"rate": "40/s"}})
    assert result.verdict == "pass"
    assert not [one for one in result.checks if one.is_of("recovery") and one.status == "pass"]


def test_a_short_run_does_not_call_a_working_program_broken(project):
    assert served(project, duration="600ms", settle="0s", environment={"NEEDS": 0.1}).verdict == "pass"
    script = "[ -e f ] || { touch f; echo again; exit 1; }; sleep 1000"
    assert scripted(project, script, {"duration": "800ms", "faults": []}, supervisor="always").verdict == "pass"


@pytest.mark.parametrize(("supervisor", "is_restarted"), [("always", True), ("on-failure", False)])
def test_a_server_that_ends_well_after_sigterm_has_not_yet_recovered(project, supervisor, is_restarted):
    script = "[ ! -e f ] || sleep 1000; touch f; trap 'sleep 0.2; exit 0' TERM; echo up; sleep 1000 & wait"
    faults = [{"at": "500ms", "for": "10ms", "kill": {"nodes": "n1", "process": "main", "signal": "TERM"}}]
    result = scripted(project, script, {"faults": faults}, ready="up", supervisor=supervisor)
    assert result.verdict == ("fail" if is_restarted else "pass")
    assert is_restarted or any("does not restart it" in note for note in result.notes)


def test_a_program_that_ends_by_design_must_still_come_back(project):
    script = "[ ! -e f ] || sleep 1000; touch f; echo up; sleep 0.3"
    assert scripted(project, script, {"faults": []}, ready="up", supervisor="always").verdict == "fail"


def test_listed_operations_are_not_continued(project):
    operations = [{"at": "100ms", "put": ["k", "v"]}, {"at": "1700ms", "get": ["k"]}]
    result = served(project, environment={"NEEDS": 5}, workload={"operations": operations})
    assert (verdict(result, "recovery").status, len(result.history)) == ("unknown", 2)


@pytest.mark.parametrize(
    ("second_start", "parameters", "words"),
    [
        ("echo bad page; kill -ABRT $$", {}, "Aborted (signal 6) after printing: bad page"),
        ("echo bad page; exit 3", {"supervisor": "never"}, "status 3 after printing: bad page"),
        ("echo up; sleep 3; exit 1", {}, "times in a row with status 1"),
        ("echo up; sleep 0.5; exit 1", {"ready": "up"}, "times in a row with status 1"),
        ("echo replaying; sleep 1000", {"ready": "up"}, "has not printed 'up' in the 30"),
        ("echo locked; exit 0", {"ready": "up"}, "status 0 after printing: locked"),
    ],
)
def test_a_program_that_does_not_come_back_fails_with_its_last_words(project, second_start, parameters, words):
    script = f"if [ -e f ]; then {second_start}; fi; touch f; echo up; sleep 1000"
    failed = verdict(scripted(project, script, **parameters), "recovery")
    assert failed.status == "fail"
    assert words in failed.detail


def test_a_program_that_needs_several_starts_passes(project):
    script = "echo >> f; n=$(wc -l < f); [ $n = 1 ] || [ $n -gt 8 ] || exit 1; echo up; sleep 1000"
    assert scripted(project, script, ready="up").verdict == "pass"


def test_a_program_that_ends_by_design_passes(project):
    assert scripted(project, "echo up; sleep 0.3", ready="up", supervisor="always").verdict == "pass"


@pytest.mark.parametrize("crash", [{"disk": "wipe"}, {"restart": "never"}])
def test_a_server_that_a_fault_keeps_down_is_not_accused(project, crash):
    faults = [{"at": "1500ms", "for": "100ms", "crash": {"nodes": "n1", **crash}}]
    script = "[ $(date +%S) = 00 ] || exit 1; echo up; sleep 1000"
    result = scripted(project, script, {"faults": faults}, ready="up")
    assert (result.verdict, verdict(result, "recovery").idle) == ("pass", True)


def test_a_first_start_that_a_fault_breaks_for_good_fails(project):
    script = "[ ! -e half ] || exit 1; touch half; sleep 1; rm half; echo up; sleep 1000"
    assert verdict(scripted(project, script, ready="up"), "recovery").status == "fail"
    assert scripted(project, script, {"version": 2}, ready="up").verdict == "pass"


def test_a_program_that_is_never_ready_even_without_faults_is_unknown(project):
    result = scripted(project, "echo up; sleep 1000", ready="upp")
    assert result.verdict == "unknown"
    assert "does not work even without faults" in verdict(result, "recovery").detail


def test_a_program_that_merely_runs_does_not_pass(project):
    assert scripted(project, "sleep 1000", {"checks": []}).verdict == "unknown"


def test_a_run_in_which_no_write_succeeded_is_unknown(project):
    project.write(deaf="""
        import time
        class Client:
            def get(self, key): ...
            def put(self, key, value): time.sleep(10)
    """)  # fmt: skip
    systems = {"s": system(command="sleep 100", client="deaf:Client")}
    result = project.run(systems=systems, workload={"timeout": "100ms"}, checks=["linearizable"])
    assert result.verdict == "unknown"
    assert result.unknown_reason.startswith("no put succeeded")


def test_a_run_whose_faults_ended_before_the_first_operation_is_unknown(project):
    project.write(idle="class Client:\n    def ping(self): ...")
    systems = {"s": system(command=["sh", "-c", "sleep 1; echo up; sleep 100"], ready="up", client="idle:Client")}
    scenario = {"systems": systems, "workload": {}, "faults": KILL}
    assert "before the first operation" in project.run(**scenario).unknown_reason
    assert project.run(**scenario, count_from="ready", duration="3s").verdict == "pass"
    late = {"workload": {"operations": [{"at": "1s", "ping": ["k"]}]}, "version": 2}
    assert project.run(**scenario | late).verdict == "pass"  # listed operations follow a scripted fault on purpose


def test_a_fault_that_waits_for_output_of_the_first_start_says_which_key_allows_that(project):
    scenario = {"version": 2, "faults": [{"after": {"output": "migrating"}, "for": "1s", "pause": {"nodes": "n1"}}]}
    result = scripted(project, "echo migrating; echo up; sleep 1000", scenario, ready="up")
    assert "`count_from: boot`" in result.unknown_reason


@pytest.mark.parametrize("supervisor", ["on-failure", "always"])
@pytest.mark.parametrize("seed", [1, 2, 3, 4])
def test_every_seed_reports_a_broken_installation(project, supervisor, seed):
    script = "echo >> log; echo ImportError: no driver; seq 5; exit 1"
    systems = {"s": system(command=["sh", "-c", script], supervisor=supervisor, ready=80)}
    with pytest.raises(ModelCrash, match="exits at once with status 1 after printing: ImportError: no driver"):
        sim.run(project.load(systems=systems, nemesis="auto"), seed)


def test_a_failure_is_saved_with_its_whole_trace_and_shrinks(project, capsys):
    served(project, environment={"NEEDS": 1e6}, version=2, recovery={"within": "3s"}, nemesis="auto")
    assert main(["shrink", "scenario.yaml", "--runs", "12", "--jobs", "1", "--no-save"]) == 0
    assert "recovery" in capsys.readouterr().out
    assert main(["run", "scenario.yaml", "--set", "version=1", "--set", "nemesis=null", "--trace"]) == 1
    saved = sim.open_run("runs/service/1")
    assert saved.find_recording(saved).trace
    assert main(["replay", "runs/service/1"]) == 0


@pytest.mark.parametrize(("last_failure", "status"), [(1, "pass"), (99, "fail")])
def test_a_short_limit_leaves_a_server_time_to_show_that_it_stays_up(project, last_failure, status):
    script = f"echo >> starts; echo up; sleep 3; [ $(wc -l < starts) -le {1 + last_failure} ] && exit 1; sleep 999"
    result = scripted(project, script, {"duration": "5s", "recovery": {"within": "2s"}}, ready="up")
    assert verdict(result, "recovery").status == status


def test_in_version_2_a_restarted_client_keeps_to_its_list(project):
    listed = [{"at": at, "put": ["x", at]} for at in ("100ms", "550ms", "900ms")]
    faults = [{**KILL[0], "crash": {"nodes": "c1", "disk": "keep"}}]
    ops = served(project, version=2, workload={"operations": listed}, faults=faults).history.ops
    assert [(op.arg, op.call_ns * 10 // SECOND) for op in ops] == [("100ms", 1), ("550ms", 6), ("900ms", 9)]


def test_a_seed_that_runs_out_of_wall_time_says_what_had_not_recovered(project, monkeypatch):
    def cut_short(recovery, wait=Recovery.wait):
        yield next(wait(recovery))
        raise OutOfTime

    monkeypatch.setattr(Recovery, "wait", cut_short)
    systems = {"s": system(command=["sh", "-c", "mkdir once && echo up && sleep 99"], ready="up")}
    row = run_seed(project.load(systems=systems, faults=KILL), 1)
    assert row.outcome == "unknown"
    assert "waiting for recovery, since n1 has exited" in row.detail


@pytest.mark.parametrize("early", ["", "echo up;"])
def test_a_server_may_fail_several_starts_within_a_short_limit(project, early):
    script = f"echo >> starts; {early} case $(wc -l < starts) in [2-5]) exit 1; esac; echo up; sleep 999"
    assert scripted(project, script, {"recovery": {"within": "8s"}}, ready="up").verdict == "pass"


def test_a_client_that_crashes_between_operations_and_then_in_one_repeats_no_value(project):
    project.write(served=SERVER + "\n    class Slow:\n        def put(self, key, value): time.sleep(0.3)")
    systems = {"s": system(main="served:main", client="served:Slow")}
    faults = [{"at": f"{at}s", "for": "10ms", "crash": {"nodes": "c1", "disk": "keep"}} for at in range(1, 9)]
    workload = {"clients": 1, "rate": "3/s", "mix": {"put": 1}}
    result = project.run(version=2, systems=systems, faults=faults, workload=workload, duration="10s")
    values = [op.arg for op in result.history.ops]
    assert len(set(values)) == len(values) > 8
    assert [step.arg for _, _, step in result.steps] == values


CALLER = """
    import os, socket, time

    def store():
        peer = socket.create_server(("0.0.0.0", 7000)).accept()[0]
        peer.recv(9)
        peer.sendall(os.environ["REPLY"].encode())
        time.sleep(1e6)

    def worker():
        time.sleep(0.1)
        peer = socket.create_connection(("db", 7000))
        peer.sendall(b"poll")
        peer.recv(9)
        time.sleep(1e6)

    class Client:
        def submit(self):
            pass

        def verify(self, history):
            assert not history
"""


@pytest.mark.parametrize(
    ("disk", "reply", "is_named"), [("torn", "", True), ("torn", "ok", False), ("keep", "", False)]
)
def test_a_failed_run_names_a_request_on_a_half_open_connection(project, disk, reply, is_named):
    project.write(caller=CALLER)
    systems = {
        "db": system(main="caller:store", environment={"REPLY": reply}),
        "w": system(main="caller:worker", client="caller:Client"),
    }
    faults = [{**KILL[0], "crash": {"nodes": "db/n1", "disk": disk}}]
    result = project.run(systems=systems, faults=faults, workload={"system": "w", "clients": 1})
    assert result.verdict == "fail"
    assert any("w/n1 wrote to db/n1:7000" in note for note in result.notes) == is_named
