"""What a service needs to start: probes, jobs, variables, paths, input, and the programs that its scripts name."""

import os
import stat

import pytest

from sim.scenario.errors import ScenarioErrors
from sim.world.crash_site import ModelCrash
from sim.world.units import SECOND
from tests.programs.linux.running import compile_c, needs_linux
from tests.programs.services.running import lines, needs_servers, system, verdict

pytestmark = needs_linux


def shell(script, **parameters):
    return system(command=["sh", "-c", script], **parameters)


def once(project, script, scenario=None, **parameters):
    return project.run(systems={"s": shell(script, supervisor="never", **parameters)}, **scenario or {})


def start_of_dependent(project, first, **scenario):
    result = project.run(systems={"a": first, "b": shell("echo b starts; sleep 100", depends_on="a")}, **scenario)
    return next((t_ns / SECOND for t_ns, _, line in result.printed if line == "b starts"), None), result


WARMING_UP = """
    import socket, time
    server, began = socket.create_server(("0.0.0.0", 8000)), time.time()
    while True:
        with server.accept()[0] as peer:
            is_well = peer.recv(999).startswith(b"GET /health?deep=1 ") and time.time() - began > 2
            peer.sendall(b"HTTP/1.0 200 OK\\r\\n\\r\\n" if is_well else b"HTTP/1.0 503 Wait\\r\\n\\r\\n")
"""


@pytest.mark.parametrize(
    "ready",
    ["http://localhost:8000/health?deep=1", {"http": "http://{name}:8000/health?deep=1"}],
    ids=["text", "mapping"],
)
def test_a_url_is_probed_until_it_answers_well(project, ready):
    project.write(warming=WARMING_UP)
    at, _ = start_of_dependent(project, system(command="python -S /app/warming.py", ready=ready), duration="4s")
    assert 2 < at < 3


def test_a_probe_that_never_passes_is_quoted(project):
    project.write(warming=WARMING_UP)
    at, result = start_of_dependent(
        project, system(command="python -S /app/warming.py", ready={"http": "http://localhost:8000/"})
    )
    assert at is None
    assert any("its last probe failed: it answered 'HTTP/1.0 503 Wait'" in note for note in result.notes)


def test_a_url_that_the_program_prints_is_still_a_sign(project):
    url = "http://0.0.0.0:8000"
    assert start_of_dependent(project, shell(f"echo at {url}; sleep 100", ready=url))[0] < 0.1


def test_a_command_is_repeated_until_it_passes_and_prints_nothing(project):
    first = shell("sleep 1; touch up; sleep 100", ready={"command": "ls up"})
    at, result = start_of_dependent(project, first)
    assert 1 < at < 1.5
    assert lines(result) == ["b starts"]


def test_a_job_is_retried_runs_once_and_is_waited_for(project):
    job = shell("echo tried | tee -a tries; sleep 0.2; [ $(wc -l < tries) = 3 ]", job=True)
    faults = [{"at": "4s", "for": "100ms", "crash": {"nodes": "a/n1"}}]
    at, result = start_of_dependent(project, job, duration="6s", faults=faults)
    assert lines(result) == ["tried", "tried", "tried", "b starts"]
    assert 2.6 < at < 2.7


def test_a_python_program_can_be_a_job(project):
    project.write(migration="def main():\n    print('migrated')")
    assert lines(start_of_dependent(project, system(main="migration:main", job=True))[1]) == ["migrated", "b starts"]


def test_a_run_that_never_begins_says_why(project):
    result = project.run(version=2, systems={"s": shell("echo wait; sleep 1000", ready=80)}, limits={"start": "7s"})
    assert result.unknown_reason == "the run never began, because n1 was not ready within 7s (`limits.start`)"
    assert any(note.endswith("its last line: wait") for note in result.notes)


def test_only_our_placeholders_are_replaced(project):
    script = 'name=own; echo ${name} {name} "{!name} {!!index} {!ip}" ${ip:-none} $ROUTE'
    result = once(project, script, environment={"ROUTE": "/users/{!name}"})
    assert lines(result) == ["own n1 {name} {!index} {ip} none /users/{name}"]


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "cp1252"])
def test_an_env_file_is_read_as_compose_reads_it(project, encoding):
    text = "# c\r\nexport A=caf\xe9 # c\r\nB=\"${A} $$1 ${X:-d}\"\r\nC='$A {name} {ip}'\r\nD=file\r\n"
    (project.folder / ".env").write_bytes(text.encode(encoding))
    result = once(project, 'echo "$B|$C|$D"', env_file=".env", environment={"D": "own"})
    assert lines(result) == ["caf\xe9 $1 d|$A {name} {ip}|own"]


def test_an_env_file_knows_required_alternative_and_nested_values(project):
    (project.folder / ".env").write_text("A=1\nB=${A:?set it},${A:+on},${X:+on},${X:-${Y:-$A}}\n")
    assert lines(once(project, 'echo "$B"', env_file=".env")) == ["1,on,,1"]


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("HOME", ".env:3: expected NAME=value, found 'HOME'"),
        ("B=$HOME", r".env:3: \$HOME is not defined"),
        ("B=${HOME:?set it}", r".env:3: \$\{HOME:\?set it\} is not defined"),
    ],
)
def test_an_env_file_takes_nothing_from_the_host(project, line, message):
    (project.folder / ".env").write_text(f"A=1\n\n{line}\n")
    with pytest.raises(ScenarioErrors, match=message):
        once(project, "true", env_file=".env")


@pytest.mark.parametrize("path", ["/var/lib/web", "/etc/web", "/srv", "/app/media/new", "/usr/local/var", "/tmp"])
def test_any_path_can_lie_on_the_disk_or_in_memory(project, path):
    script = f"cd {path} && ls; echo x > f; sync f .; ls -d {os.path.dirname(path)}/* | grep -c {path}$; sleep 100"
    scenario = {"faults": [{"at": "1s", "for": "100ms", "crash": {"nodes": "n1"}}]}
    assert lines(once(project, script, scenario, volumes=[path])) == ["1", "f", "1"]
    in_memory = once(project, script, scenario, tmpfs=[path])
    assert lines(in_memory) == ["1", "1"]
    assert any(f"synced {path}/f, which is in memory" in note for note in in_memory.notes)


def test_a_volume_starts_with_the_hosts_files_and_those_of_setup_and_files(project):
    (project.folder / "media").mkdir()
    (project.folder / "media" / "a").write_text("shipped\n")
    parameters = {"setup": ["sh", "-c", "echo made > /app/media/b"], "files": {"/app/media/c/d": "given\n"}}
    result = once(project, "cd /app/media; cat a b c/d; ls /data", volumes="/app/media", **parameters)
    assert lines(result) == ["shipped", "made", "given"]
    assert not (project.folder / "media" / "b").exists()


def test_standard_input_has_the_text_and_then_ends(project):
    assert lines(once(project, "cat; echo end", stdin="to {name}\n")) == ["to n1", "end"]


@pytest.mark.parametrize("command", ["tr", "sh -c 'exec tr'", "env A=1 tr", "sh -c /app/start", "/app/via-env"])
def test_a_name_means_the_same_program_in_a_script(project, tmp_path_factory, monkeypatch, command):
    own = tmp_path_factory.mktemp("sdk") / "bin"
    own.mkdir()
    scripts = {own / "tr": "#!/bin/sh\necho from the sdk\n"}
    scripts |= {
        project.folder / "start": "#!/bin/sh\nA='b c' exec tr\n",
        project.folder / "via-env": "#!/usr/bin/env tr\n",
    }
    for path, text in scripts.items():
        path.write_text(text)
        path.chmod(stat.S_IRWXU | stat.S_IRGRP | stat.S_IROTH)
    monkeypatch.setenv("PATH", f"{own}:{os.environ['PATH']}")
    assert lines(project.run(systems={"s": system(command=command, supervisor="never")})) == ["from the sdk"]


def test_verify_can_have_more_time(project):
    project.write(patient="""
        import time
        class Client:
            def ping(self): ...
            def verify(self, history):
                time.sleep(200)
                assert history
    """)  # fmt: skip
    scenario = {"systems": {"s": shell("sleep 1000", client="patient:Client")}, "workload": {}}
    assert project.run(**scenario).verdict == "unknown"
    assert project.run(**scenario, limits={"verify": "4min"}).verdict == "pass"


PSYCOPG = """
    import psycopg
    class Client:
        def draw_add(self, unique):
            return {"name": unique}
        def add(self, name):
            with psycopg.connect("host=n1 user=postgres") as db:
                db.execute("insert into kv values (%s)", [name])
        def verify(self, history):
            stored = [key for key, in psycopg.connect("host=n1 user=postgres").execute("select key from kv")]
            assert not [op for op in history.ok("add") if op.arg["name"] not in stored], "a row is lost"
"""


@needs_servers
@pytest.mark.parametrize(("commit", "status"), [("on", "pass"), ("off", "fail")])
def test_a_client_can_use_psycopg(project, commit, status):
    project.write(rows=PSYCOPG)
    parameters = {"client": "rows:Client", "client_as": "command", "options": {"synchronous_commit": commit}}
    result = project.run(
        version=2,
        systems={"db": {"model": "postgres", "parameters": parameters}},
        workload={"clients": 1, "rate": "30/s"},
        faults=[{"at": "900ms", "for": "100ms", "crash": {"disk": "lose-unsynced"}}],
    )
    assert (result.verdict, verdict(result, "verify").status) == (status, status)


@pytest.mark.parametrize("kind", ["", "async "])
def test_a_client_as_a_command_times_out_and_repeats(project, kind):
    wait = "await asyncio.sleep(5)" if kind else "time.sleep(5)"
    project.write(
        slow=f"import asyncio, time\nclass Client:\n {kind}def quick(self): return 1\n {kind}def slow(self): {wait}"
    )
    systems = {"s": shell("sleep 100", client="slow:Client", client_as="command")}
    first, second = (project.run(systems=systems, workload={"clients": 1, "timeout": "100ms"}) for _ in range(2))
    assert {(op.f, op.outcome) for op in first.history} == {("quick", "ok"), ("slow", "unknown")}
    assert first.fingerprint == second.fingerprint


def test_a_client_as_a_command_that_cannot_be_imported_says_where(project):
    project.write(lacking="import nonesuch\nclass Client:\n    def ping(self): ...")
    with pytest.raises(ModelCrash, match=r"lacking.py:1: ModuleNotFoundError"):
        project.run(systems={"s": shell("sleep 100", client="lacking:Client", client_as="command")}, workload={})


def test_an_accepted_refusal_no_longer_hides_a_violation(project):
    compile_c('int main() { syscall(SYS_msgget, 0, 0); puts("BROKEN"); }', project.folder)
    systems = {"s": system(command="./program", supervisor="never")}
    scenario = {"systems": systems, "checks": [{"never-prints": "BROKEN"}]}
    refused = project.run(**scenario)
    assert refused.verdict == "unknown"
    assert any(note.endswith("`accept_refusals: [msgget]`") for note in refused.notes)
    assert project.run(**scenario, accept_refusals=["msgsnd"]).verdict == "unknown"
    assert project.run(**scenario, accept_refusals=["msgget"]).verdict == "fail"
    systems["s"] = system(command="true", setup="./program", supervisor="never")
    assert project.run(**scenario, accept_refusals=["msgget"]).fingerprint
    with pytest.raises(ModelCrash, match=r"accept_refusals: \[msgget\]"):
        project.run(**scenario)
