"""Deploys, broken connections, failing lookups, and faults that aim at a step or a process."""

import pytest

import sim
from sim.explore.case import case_of
from sim.faults import FAULTS
from sim.faults.pause import Pause
from sim.scenario.errors import ScenarioErrors
from sim.world.units import MS, SECOND
from tests.programs.linux.running import needs_linux
from tests.programs.services.running import lines, system

pytestmark = needs_linux

TALK = """
    import socket, socketserver, time

    class Echo(socketserver.StreamRequestHandler):
        def handle(self):
            try:
                for line in self.rfile:
                    print("did", line.decode().strip())
                    self.wfile.write(line)
            except OSError as error:
                print("server", type(error).__name__)

    def serve():
        socketserver.ThreadingTCPServer(("", 7000), Echo).serve_forever()

    def ask():
        time.sleep(0.1)
        while True:
            word = "connect"
            try:
                with socket.create_connection(("db", 7000), timeout=1.5) as link:
                    while True:
                        for word in ("begin", "update", "commit"):
                            link.sendall(word.encode() + b"\\n")
                            link.recv(99)
                        time.sleep(0.1)
            except OSError as error:
                print("failed", word, type(error).__name__)
                time.sleep(0.1)
"""


@pytest.fixture
def talk(project):
    project.write(talk=TALK)
    systems = {"db": system(main="talk:serve"), "app": system(main="talk:ask")}
    return lambda *faults: project.load(version=2, duration="5s", systems=systems, faults=faults)


def failures(result):
    return [line for line in lines(result) if not line.startswith("did")]


def written_out(loaded, result):
    return sim.run(case_of(loaded, result.seed).with_faults(list(result.plan)).load(), result.seed)


def test_a_reset_that_aims_at_replies_loses_that_of_each_step_in_some_seed(talk):
    loaded = talk({"at": "1s", "aim": {"within": "2s", "step": "receive", "nodes": "app/*"}, "connection": {}})
    lost = set()
    for seed in range(10):
        result = sim.run(loaded, seed)
        failure, at_server = failures(result)
        _, word, error = failure.split()
        assert (error, at_server) == ("ConnectionResetError", "server ConnectionResetError")
        assert lines(result)[lines(result).index(failure) - 1] == f"did {word}"
        lost.add(word)
    assert lost == {"begin", "update", "commit"}
    assert written_out(loaded, result).fingerprint == result.fingerprint


def test_a_silent_connection_times_out_while_a_new_one_works(talk):
    result = sim.run(talk({"at": "1s", "connection": {"nodes": "app/n1", "mode": "silence"}}))
    assert failures(result) == ["failed begin TimeoutError"]
    assert lines(result)[-1].startswith("did")
    assert not failures(sim.run(talk({"at": "1s", "for": "300ms", "connection": {"mode": "silence"}})))


def test_a_fault_outlasts_the_timeout_that_a_program_has_set(talk):
    aim = {"within": "1s", "step": "output", "nodes": "db/n1", "outlast": True}
    loaded = talk({"at": "500ms", "for": "4s", "aim": aim, "pause": {}})
    result = sim.run(loaded)
    assert 1500 * MS < result.fired[0].heal_ns - result.fired[0].inject_ns <= 2251 * MS
    assert written_out(loaded, result).fingerprint == result.fingerprint


def test_a_name_does_not_resolve_until_the_fault_heals(talk, project):
    fault = {"at": "0s", "for": "1s", "dns": {"nodes": "app/n1"}}
    result = sim.run(talk(fault))
    assert set(failures(result)) == {"failed connect gaierror"}
    assert lines(result)[-1].startswith("did")
    unanswered = sim.run(talk(fault | {"dns": {"nodes": "app/n1", "mode": "timeout"}}))
    assert unanswered.printed[0][0] > SECOND  # its second attempt succeeds
    look_up = ["sh", "-c", "while sleep 0.7; do getent ahostsv4 db >/dev/null; echo $?; done"]
    systems = {"db": system(command="sleep 9"), "app": system(command=look_up)}
    assert lines(project.run(systems=systems, faults=[fault])) == ["2", "0"]


@pytest.mark.parametrize(("on_term", "lasts", "back_at_s"), [("exit 0", "4s", 2), (":", "4s", 4), (":", "1s", 3)])
def test_a_deploy_waits_for_the_program_until_the_grace_period_ends(project, on_term, lasts, back_at_s):
    script = f"trap 'echo term; {on_term}' TERM; echo up; while :; do sleep 9 & wait; done"
    fault = {"at": "1s", "for": lasts, "deploy": {"grace": "2s"}}
    result = project.run(systems={"s": system(command=["sh", "-c", script])}, faults=[fault], duration="6s")
    assert [(at // SECOND, line) for at, _, line in result.printed] == [(0, "up"), (1, "term"), (back_at_s, "up")]


def test_a_kill_hits_the_process_that_has_printed_the_trigger(project):
    script = "for n in 1 2 3 4; do (sleep 0.$n; echo took $n $HOSTNAME; sleep 1; echo did $n $HOSTNAME) & done; sleep 9"
    fault = {"after": {"output": "took 3 n2"}, "kill": {"printed": "took 3 n2"}}
    loaded = project.load(systems={"s": system(2, command=["sh", "-c", script])}, faults=[fault])
    for seed in range(3):
        done = [line for line in lines(sim.run(loaded, seed)) if line.startswith("did")]
        assert len(done) == 7
        assert "did 3 n2" not in done


@pytest.mark.parametrize(("script", "printed"), [("sleep 9; echo $?; exec sleep 9", ["137"]), ("exec sleep 9", [])])
def test_a_kill_can_spare_the_main_process(project, script, printed):
    systems = {"s": system(command=["sh", "-c", f"exec 2>&-; {script}"])}
    result = project.run(systems=systems, faults=[{"at": "1s", "kill": {"spare_main": True}}])
    assert (lines(result), len(result.fired)) == (printed, len(printed))


def test_models_skip_these_faults_and_say_why(project):
    result = project.run(systems={"kv": {"model": "raft"}}, faults=[{"at": "1s", "deploy": {}}])
    assert (result.verdict, result.skipped[0].reason) == ("unknown", "no running program on random:1")


def test_an_older_fault_of_a_user_keeps_its_verb(monkeypatch):
    monkeypatch.setitem(FAULTS, "deploy", FAULTS["deploy"])

    class Own(Pause):
        verb = "deploy"

    assert FAULTS["deploy"] is Own


@pytest.mark.parametrize(
    ("fault", "message"),
    [
        ({"aim": {"within": "1s", "nodes": "ap/n1"}, "pause": {}}, "did you mean 'app/n1'"),
        ({"aim": {"within": "1s", "outlast": True}, "pause": {}}, "'outlast' needs 'for'"),
        ({"aim": {"within": "1s", "calls": True, "step": "send"}, "pause": {}}, "calls or step"),
        ({"kill": {"process": "main", "spare_main": True}}, "hits nothing"),
        ({"kill": {"process": "main", "printed": "x"}}, "found process and printed"),
    ],
)
def test_mistakes_are_named(talk, fault, message):
    with pytest.raises(ScenarioErrors, match=message):
        talk({"at": "1s", **fault})


def test_a_fault_whose_aim_never_comes_is_reported_as_skipped(project):
    faults = [{"id": f"in-{n}", "at": "10ms", "pause": {}, "aim": {"within": f"{n}s", "step": "file"}} for n in (1, 5)]
    result = project.run(systems={"s": system(command="sleep 9")}, faults=faults, settle="500ms")
    assert ([one.id for one in result.fired], [one.id for one in result.skipped]) == (["in-1"], ["in-5"])


def test_the_lookups_of_a_twin_fail_too(project):
    script = "sleep 0.5; getent ahostsv4 n2 > /dev/null; echo $?; sleep 9"
    faults = [{"at": "10ms", "byzantine": {"nodes": "n1", "twin": {}}}, {"at": "20ms", "dns": {"nodes": "n1"}}]
    result = project.run(systems={"s": system(2, command=["sh", "-c", script])}, faults=faults, settle="500ms")
    assert [line for _, node, line in result.printed if node == "n1"] == ["2", "2"]
