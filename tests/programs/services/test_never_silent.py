"""A run that gets nowhere says why, and a sweep shows what its runs have noted."""

import json
import signal
import sqlite3
import subprocess
import sys
from contextlib import closing
from unittest.mock import Mock

import pytest

from sim.cli import main
from sim.programs.health import excerpt
from sim.programs.host import Unavailable
from sim.world.crash_site import ModelCrash
from tests.programs.linux.running import compile_c, needs_linux
from tests.programs.services.running import system

pytestmark = needs_linux

WORKS = "int main() { for (;;) { for (volatile int i = 0; i < 300000; i++); getppid(); } }"
STORM = """
    import socket
    def main():
        own = socket.socket(type=socket.SOCK_DGRAM)
        own.bind(("0.0.0.0", 7))
        own.sendto(b"x", ("n1", 7))
        while True:
            own.sendto(*own.recvfrom(9))
"""
MISSPELT = """
    class Client:
        def buy(self): ...
        def sell(self):
            import nonesuch
        def verify(self, history):
            assert not history.ok("byu")
"""


def test_a_sweep_shows_each_kind_of_note_also_from_its_database(project, capsys):
    project.write(misspelt=MISSPELT)
    systems = {
        "web": system(command="sleep 100", client="misspelt:Client"),
        "worker": system(2, command="sleep 100", ready=80),
    }
    project.load(systems=systems, workload={"system": "web"})
    command = ["sweep", "scenario.yaml", "--seeds", "3", "--jobs", "1"]
    for more in ([], ["--resume"]):
        main([*command, *more])
        notes = [line for line in capsys.readouterr().out.splitlines() if "in 3 runs, such as seed 1: " in line]
        assert len(notes) == 3
        assert all(any(text in note for note in notes) for text in ("'byu'", "nonesuch", "never listened on port 80"))
    with closing(sqlite3.connect("runs/service/sweep.sqlite")) as database:
        database.execute("drop table notes")  # as earlier releases wrote it
    main([*command, "--resume", "--json"])
    result = json.loads(capsys.readouterr().out)
    assert (result["reused"], result["run_notes"]) == (3, [])


def test_a_sweep_does_not_blame_the_engine_for_a_program_that_cannot_run(project, capsys):
    project.load(systems={"s": system(command=["sh", "-c", "nonesuch"], supervisor="always")}, nemesis="auto")
    assert main(["sweep", "scenario.yaml", "--seeds", "4", "--jobs", "1"]) == 3
    out = capsys.readouterr().out
    assert "4 crashed" in out
    assert "sh cannot run" in out
    assert "nonesuch: not found" in out
    assert "engine" not in out


def test_a_sweep_stops_at_a_broken_installation_and_does_not_reuse_its_crashes(project, capsys, monkeypatch):
    project.load(systems={"s": system(command="sh -c 'echo up; sleep 9'")}, checks=[{"never-prints": "PANIC"}])
    command = ["sweep", "scenario.yaml", "--executor", "serial", "--resume", "--seeds"]
    with monkeypatch.context() as broken:
        broken.setattr("sim.programs.linux.x86_64.tracee.Launcher.launch", Mock(side_effect=Unavailable("no ptrace")))
        assert main([*command, "1000"]) == 3
    out, error = capsys.readouterr()
    assert not out
    assert "sh cannot run: no ptrace\n" in error
    assert "sim run scenario.yaml --seed 1" in error
    assert main([*command, "5"]) == 0


def test_a_mistyped_command_is_not_restarted_for_the_whole_run(project):
    with pytest.raises(ModelCrash, match="No such file") as raised:
        project.run(systems={"s": system(command="cat /app/wrker.py", supervisor="always")}, duration="100s")
    assert raised.value.site.t_ns < 3e9


def test_an_early_exit_shows_the_exception_and_where_the_rest_is(project, capsys):
    script = "seq 20; echo 'java.io.IOException: no licence'; for i in $(seq 30); do echo \"  at f$i\"; done; exit 1"
    project.load(systems={"s": system(command=["sh", "-c", script])})
    assert main(["run", "scenario.yaml"]) == 3
    error = capsys.readouterr().err
    assert "1 | ... | java.io.IOException: no licence | ... | at f28 | at f29 | at f30" in error
    assert "with -v, `sim run` shows the 51 lines" in error
    main(["run", "scenario.yaml", "-v"])
    assert capsys.readouterr().err.count("n1 printed") == 51


def test_an_excerpt_has_the_first_complaint_too():
    log = ["starting", "ok", "[ERROR] disk is read-only", "ok", "[ERROR] Aborting", "a", "b", "c"]
    assert excerpt(log) == "starting | ... | [ERROR] disk is read-only | ... | [ERROR] Aborting | a | b | c"


def test_a_storm_of_messages_is_named(project):
    project.write(echoes=STORM)
    systems = {"s": system(2, main="echoes:main")}
    result = project.run(systems=systems, network={"latency": "10us"}, limits={"storm": 5000})
    assert result.unknown_reason.startswith("a message storm")
    assert result.unknown_reason.endswith("mostly messages Datagram between n1, n2")


def test_a_thread_that_never_stops_working_is_named(project):
    compile_c(WORKS, project.folder)
    with pytest.raises(ModelCrash, match=r"thread \d+ of program never stops working"):
        project.run(systems={"s": system(command="./program")}, limits={"busy": "300ms"})


def test_a_program_that_was_busy_and_never_listened_is_said_to_be_busy(project):
    compile_c("int main() { for (;;) time(0); }", project.folder)
    result = project.run(systems={"s": system(command="./program", ready=80)}, duration="300ms")
    assert any("never listened on port 80" in note and "it has been busy for" in note for note in result.notes)


def test_a_slow_run_shows_its_time_and_the_busiest_node_also_after_ctrl_c(project):
    compile_c(WORKS, project.folder)
    project.load(systems={"calm": system(command="sleep 100"), "hot": system(command="./program")})
    command = [sys.executable, "-m", "sim", "run", "scenario.yaml"]
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True, preexec_fn=_default_interrupt) as process:
        first = process.stderr.readline()
        process.send_signal(signal.SIGINT)
        last = process.stderr.readlines()[-1]
    assert " of 2s; the busiest node is hot/n1" in first
    assert last.startswith("interrupted at ")
    assert "hot/n1" in last


def _default_interrupt():
    signal.signal(signal.SIGINT, signal.SIG_DFL)


def test_a_system_without_clients_has_no_line_of_its_own(project, capsys):
    project.write(idle="class Client(dict):\n    def put(self, key, value): self[key] = value")
    systems = {"db": system(command="sleep 100"), "web": system(command="sleep 100", client="idle:Client")}
    project.load(
        systems=systems, workload={"system": "web", "clients": 1, "mix": {"get": 1, "put": 1}}, checks=["linearizable"]
    )
    assert main(["run", "scenario.yaml"]) == 0
    assert "??" not in capsys.readouterr().out


def test_all_mistakes_of_a_compose_file_are_reported_at_once(project, capsys):
    parameters = {
        "entrypoint": "/start.sh", "command": "sleep 100", "env_file": ".env", "environment": ["A=1"],
        "volumes": ["data:/var/lib/web"], "healthcheck": {}, "restart": "always", "working_dir": "/app",
        "depends_on": {"db": {}},
    }  # fmt: skip
    web = {"model": "program", "replicas": 2, "parameters": parameters}
    (project.folder / "a.yaml").write_text(
        json.dumps({"version": 1, "name": "a", "duration": "1s", "systems": {"web": web}})
    )
    assert main(["validate", "a.yaml"]) == 4
    assert len(capsys.readouterr().out.splitlines()) == 9


@pytest.mark.parametrize(("keep", "stops"), [([], False), (["boot_seed"], True)])
def test_one_bad_boot_does_not_stop_a_sweep(project, capsys, keep, stops):
    project.load(
        version=2, systems={"s": system(command="sh -c nonesuch", ready="up")}, nemesis={"auto": True, "keep": keep}
    )
    main(["sweep", "scenario.yaml", "--seeds", "15..20", "--executor", "serial"])
    assert ("The sweep has stopped" in capsys.readouterr().err) == stops
