"""A Compose file as the systems of a scenario, and the images that `make images` builds."""

import re
from pathlib import Path

import pytest

from sim import load, run
from sim.cli import main
from sim.execution.identity import current_code_version
from sim.explore.case import case_of
from sim.explore.workers.worker import WorkerTask, run_task
from sim.output import status
from sim.programs.containers.compose import compose_command
from sim.programs.host import Unavailable
from sim.scenario.errors import ScenarioErrors
from tests.programs.containers.building import base, lines, require, scenario, write_layout

ROOT = Path(__file__).parents[3]


@pytest.fixture
def project(tmp_path, monkeypatch):
    try:
        compose_command()
    except Unavailable:
        require(False, "Docker Compose")
    monkeypatch.chdir(tmp_path)
    for name in ("app", "shop-built"):
        write_layout(tmp_path / "images", [base()], name, Entrypoint=["sh", "-c"], Cmd=["sleep 999"])

    def write(text, **top):
        (tmp_path / "compose.yaml").write_text("name: shop\nservices:\n" + text)
        return scenario(tmp_path, **{"compose": "compose.yaml", **top})

    return write


def test_each_condition_of_depends_on_waits_for_its_own_sign(project):
    loaded = project("""
  job: {image: app, command: [sleep 1]}
  db:
    image: app
    command: ["sleep 1.5; : > /up; sleep 999"]
    healthcheck: {test: "[ -e /up ]", interval: 1s}
    depends_on: {job: {condition: service_completed_successfully}}
  eager: {image: app, command: [echo; sleep 999], depends_on: [db]}
  built: {build: ., command: [echo; sleep 999], scale: 2, depends_on: {db: {condition: service_healthy}}}
  extra: {image: missing, profiles: [debug]}""")
    assert {node: round(ns / 1e9) for ns, node, _ in run(loaded).printed} == {
        "eager/n1": 1,
        "built/n1": 3,
        "built/n2": 3,
    }


def test_variables_secrets_and_configs_arrive_as_they_are(project, tmp_path):
    for name, text in {".env": "A=dot\nTOKEN='to\nk$=n'\n", "more.env": "B=file\n", "key": "key"}.items():
        (tmp_path / name).write_text(text)
    (tmp_path / "docker-compose.override.yml").write_text("services: {a: {hostname: other}}")
    text = """
  a:
    image: app
    user: ann
    command: ["echo ${A} $$B $$C $$D $$HOSTNAME $$(cat /run/secrets/* /motd) $$(stat -c %u.%a /run/secrets/t)"]
    env_file: more.env
    environment: {C: "{name}$$", D: compose}
    secrets: [key, {source: token, target: t, uid: "70", mode: 0400}]
    configs: [motd, empty]
secrets: {key: {file: key}, token: {environment: TOKEN}}
configs: {motd: {content: $$motd}, empty: {content: ""}}"""
    loaded = project(text, systems={"a": {"parameters": {"environment": {"D": "scenario"}}}})
    assert lines(run(loaded)) == ["dot file {name}$ scenario other keyto k$=n$motd 70.400"]


def test_a_stub_keeps_the_names_of_the_service_that_it_replaces(project):
    text = """
  mail: {image: missing, container_name: post, networks: {default: {aliases: [smtp.test]}}}
  admin: {image: missing}
  web: {image: app, links: ["mail:mx"], depends_on: [admin]}"""
    stub = {"model": "program", "parameters": {"command": "getent ahostsv4 mail post smtp.test mx", "job": True}}
    result = run(project(text, compose={"files": "compose.yaml", "without": "admin"}, systems={"mail": stub}))
    assert [line.split()[0] for line in lines(result) if "STREAM" in line] == ["10.0.0.1"] * 4


@pytest.mark.parametrize(
    ("policy", "code", "restarts"),
    [("no", 1, False), ("on-failure", 0, False), ("on-failure", 1, True), ("unless-stopped", 0, True)],
)
def test_the_restart_policy_holds(project, policy, code, restarts):
    text = f'  a: {{image: app, command: [echo; sleep 1.2; exit {code}], restart: "{policy}"}}'
    assert len(lines(run(project(text, recovery={"required": False})))) == 1 + restarts


def test_every_other_key_is_listed_or_refused(project, capsys):
    assert "without effect in a: labels, shm_size" in run(project("  a: {image: app, shm_size: 1g, labels: [x]}")).notes
    with pytest.raises(ScenarioErrors) as raised:
        project("""  a:
    build: .
    pid: host
    volumes: [both:/v]
  b: {image: app, network_mode: "service:a", volumes: [both:/v]}
volumes: {both: {}}""")
    found = {(one.file, one.line, one.path.removeprefix("services.")) for one in raised.value.problems}
    expected = {(4, "a.build"), (5, "a.pid"), (6, "a.volumes"), (7, "b.network_mode"), (7, "b.volumes")}
    assert found == {("compose.yaml", *one) for one in expected}
    assert main(["new", "--compose", "compose.yaml"]) == status.USAGE
    assert "docker compose build a" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("text", "top", "message"),
    [
        ("  web: {imgae: app}", {}, "Compose cannot read it: .*imgae"),
        ("  web: {image: app}", {"systems": {"wbe": {"nodes": 2}}}, "no service 'wbe'"),
        (
            "  a: {image: app, volumes: [db:/v]}\nvolumes: {db: {}}",
            {"systems": {"a": {"nodes": 2, "parameters": {"binds": []}}}},
            "share the volume",
        ),
        ("  a: {image: app, volumes: [db:/v, db:/w]}\nvolumes: {db: {}}", {}, "at /v and elsewhere"),
        ("  a: {image: app, configs: [{source: c, uid: ann}]}\nconfigs: {c: {content: x}}", {}, "found ann:0"),
        ("  a: {image: app, configs: [c]}\nconfigs: {c: {content: x, template_driver: golang}}", {}, "template_driver"),
        ("  a: {image: app, secrets: [s]}\nsecrets: {s: {environment: UNSET}}", {}, "needs UNSET"),
        ("  web: {image: app}", {"systems": ["web"]}, "expected a mapping"),
        ("  web: {image: app}", {"compose": "other.yaml"}, "there is no file 'other.yaml'"),
    ],
)
def test_a_mistake_is_named(project, text, top, message):
    with pytest.raises(ScenarioErrors, match=message):
        project(text, **top)


def test_included_files_are_read_again_and_named_in_errors(project, tmp_path):
    (part := tmp_path / "part").mkdir()
    (part / "b.yml").write_text("services:\n  b: {image: app, env_file: variables, command: [echo $$A]}")
    (part / "variables").write_text("A=one")
    assert lines(run(project("  a: {extends: {file: part/b.yml, service: b}}\ninclude: [part/b.yml]"))) == ["one"] * 2
    (part / "variables").write_text("A=café", "latin-1")
    with pytest.raises(ScenarioErrors, match=r"part/b.yml:2:.* A is in another encoding"):
        load("s.yaml")


def test_keys_below_honoured_ones_are_listed_too(project, tmp_path):
    write_layout(tmp_path / "images", [base()], Cmd=["id"], Env=["UNSET=1"])
    loaded = project("""
  a: {image: app, environment: [UNSET], depends_on: {b: {condition: service_started, restart: true, required: false}}}
  b: {image: app}
  c: {image: app, depends_on: {b: {condition: service_started}}}""")
    assert "without effect in a: depends_on.required, depends_on.restart, the unsetting of UNSET" in run(loaded).notes


def test_one_sentence_says_what_to_install(monkeypatch, tmp_path):
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(Unavailable, match="install Docker Compose 2"):
        compose_command.__wrapped__()


def test_a_shrunk_scenario_still_refers_to_the_compose_file(project, tmp_path):
    text = '  a: {image: app, scale: 2, command: ["[ -e /pid ] && echo stale; : > /pid; sleep 999"]}\n  b: {image: app}'
    faults = [{"every": "500ms", "for": "100ms", "crash": {"nodes": "all", "disk": "keep"}}]
    project(text, faults=faults, checks=[{"never-prints": "stale"}])
    assert main(["shrink", "s.yaml", "--seed", "1"]) == 0
    (shrunk,) = tmp_path.glob("scenarios/**/*.yaml")
    assert "stale;" not in shrunk.read_text()
    result = run(shrunk)
    assert (result.verdict, len(result.fired), len(result.servers)) == ("fail", 1, 2)


def test_a_new_scenario_runs_as_it_is_written(project, debian):
    project('  cache: {image: "redis:7", restart: always, ports: [7000:6379]}')
    assert main(["new", "--compose", "compose.yaml"]) == 0
    result = run("scenarios/shop.yaml")
    assert (result.verdict, bool(result.fired), bool(result.counts.ok)) == ("pass", True, True)


@pytest.mark.parametrize(("mistake", "verdict"), [("none", "pass"), ("read-modify-write", "fail")])
def test_payments_runs_from_its_compose_file(project, debian, mistake, verdict):
    changes = {"systems.api.parameters.environment.MISTAKE": mistake, "workload.rate": "60/s"}
    loaded = load(ROOT / "scenarios/services/payments-compose.yaml")
    cut = {"at": "2s", "for": "100ms", "crash": {"nodes": ["db/n1", "locks/n1"]}}
    assert run(loaded.with_(changes, nemesis=None, faults=[cut], duration="4s", settle="1s")).verdict == verdict


def test_a_program_on_musl_runs(debian, tmp_path):
    system = {"model": "program", "parameters": {"container": "musl", "job": True}}
    assert lines(run(scenario(tmp_path, systems={"s": system}))) == ["1 greets 10.0.0.1"]


STUB = """from ipaddress import ip_address
from socket import gethostbyname
from urllib.request import urlopen

def app(environ, start_response):
    start_response("200 OK", [("Content-Length", "5")])
    return [b"paid\\n"]

def call():
    assert ip_address(gethostbyname("api.pay.test")).is_global and ip_address(gethostbyname("pay")).is_private
    print(urlopen("https://api.pay.test").read().decode().strip())
"""
OWN_BUNDLE = "import requests; print(requests.get('https://api.pay.test').text.strip())"


@pytest.mark.parametrize(
    "caller",
    [
        {"container": "debian", "command": "curl -sS https://api.pay.test"},
        {"container": "debian", "command": ["python3", "-c", OWN_BUNDLE]},
        {"command": ["python", "-c", OWN_BUNDLE]},
        {"main": "pay_stub:call"},
    ],
)
def test_nodes_trust_a_stub_under_its_real_name(debian, tmp_path, caller):
    (tmp_path / "pay_stub.py").write_text(STUB)
    systems = {
        "pay": {"model": "program", "https": "api.pay.test", "parameters": {"main": "pay_stub:app"}},
        "shop": {"model": "program", "parameters": {"job": True, "depends_on": "pay", **caller}},
    }
    result = run(scenario(tmp_path, systems=systems))
    assert lines(result, "shop/n1") == ["paid"]
    assert run(result.loaded).fingerprint == result.fingerprint


def test_the_guide_finds_its_bug_and_its_remedy_works(project, debian, capsys):
    page = (ROOT / "docs/containers.md").read_text().partition("## With a client of your own")[2]
    statuses = []
    for name, text, command in re.findall(r'title="(.*?)"\n(.*?)```|\$ sim (.*?)\n', page, re.DOTALL):
        if command:
            statuses.append(main(command.split()))
        else:
            Path(name).write_text(text)
    printed = capsys.readouterr().out
    assert statuses == [0, 1]
    assert "an acknowledged order is lost" in printed
    Path("compose.yaml").write_text(Path("compose.yaml").read_text().replace("everysec", "always"))
    seed = int(re.search(r"order is lost.*?--seed (\d+)", printed, re.DOTALL)[1])
    main(["sweep", "scenarios/shop.yaml", "--seeds", str(seed), "--resume"])  # it must not reuse the old runs
    printed = capsys.readouterr().out
    assert " pass" in printed
    assert "order is lost" not in printed


def test_a_worker_runs_the_project_as_the_submitter_has_read_it(project, monkeypatch):
    verdicts = []
    for word in ("good", "bad"):
        monkeypatch.setenv("WORD", word)
        loaded = project('  a: {image: app, command: ["echo ${WORD}; sleep 9"]}', checks=[{"never-prints": "bad"}])
        task = WorkerTask(loaded.text, loaded.path, (), (), (1,), current_code_version())
        monkeypatch.delenv("WORD")
        verdicts += [bool(row.failures) for row in run_task(task).rows]
    assert verdicts == [False, True]


@pytest.mark.parametrize("image", ["postgres:15", "redis:7"])
def test_a_recipe_takes_its_server_from_an_image(debian, image):
    system = {"model": image.partition(":")[0], "nodes": 1, "parameters": {"container": image}}
    result = run(
        load(ROOT / "scenarios/raft/calm.yaml").with_(
            systems={"kv": system}, workload={"clients": 1, "rate": "10/s"}, checks=[], duration="2s", settle="0s"
        )
    )
    assert (result.verdict, bool(result.counts.ok)) == ("pass", True)
    assert any(image in note for note in result.notes)


@pytest.mark.parametrize("caller", [{"main": "looks_up"}, {"command": "python -S /app/looks_up.py"}])
@pytest.mark.parametrize(("top", "count"), [({}, 2), ({"lookups": "ordered"}, 1)])
def test_lookups_lead_to_every_replica(project, tmp_path, caller, top, count):
    (tmp_path / "looks_up.py").write_text(
        "import socket\nfor _ in range(20): print(socket.getaddrinfo('web', 80)[0][4])"
    )
    systems = {"caller": {"model": "program", "parameters": {"job": True, **caller}}}
    assert len(set(lines(run(project("  web: {image: app, scale: 2}", systems=systems, **top))))) == count


FILLED = """
  fill: {image: app, command: ["sleep 1; mkdir /out/d; echo made > /out/d/f; chown ann /out/d/f"], volumes: [site:/out]}
  more:
    image: app
    command: ["cat /in/d/f > /in/g; ln -s g /in/link"]
    volumes: [site:/in]
    depends_on: {fill: {condition: service_completed_successfully}}
  web:
    image: app
    command: ["stat -c %%U /www/d/f; cat /www/link; echo > /www/g; sleep 999"]
    scale: %d
    volumes: ["site:/www%s"]
    depends_on: {more: {condition: service_completed_successfully}}
volumes: {site: {}}"""


@pytest.mark.parametrize("version", [2, 3])
def test_jobs_fill_a_volume_that_others_read(project, version):
    cut = [{"at": "1s", "for": "100ms", "crash": {"nodes": "web/n2"}}]
    result = run(project(FILLED % (2, ":ro"), version=version, faults=cut))
    *seen, complaint = lines(result, "web/n1")
    assert (seen, complaint.rpartition(": ")[2]) == (["ann", "made"], "Read-only file system")
    assert lines(result, "web/n2") == 2 * lines(result, "web/n1")


def test_only_a_sole_reader_may_write_to_a_jobs_volume(project):
    assert lines(run(project(FILLED % (1, "")))) == ["ann", "made"]
    with pytest.raises(ScenarioErrors, match="a job may fill a volume that the others mount with `:ro`"):
        project(FILLED % (2, ""))


def test_compose_run_is_a_job_that_its_service_waits_for(project):
    text = """
  db: {image: app, command: ["sleep 1; : > /up; sleep 999"], healthcheck: {test: "[ -e /up ]", interval: 1s}}
  web:
    image: app
    command: ["cat /v/*; sleep 999"]
    restart: always
    scale: 1
    environment: {A: file}
    volumes: [data:/v]
    depends_on: {db: {condition: service_healthy}}
volumes: {data: {}}"""
    compose = {"files": "compose.yaml", "run": ["web 'sleep 1; echo $A $B > /v/1'", "web 'cat /v/1 > /v/2'"]}
    result = run(project(text, compose=compose, systems={"web": {"parameters": {"environment": {"B": "own"}}}}))
    assert (lines(result, "web/n1"), result.servers[-2:]) == (["file own"] * 2, ("web-run/n1", "web-run-2/n1"))
    assert run(case_of(result.loaded, 1).load()).fingerprint == result.fingerprint
    with pytest.raises(ScenarioErrors, match=r"compose.run: expected a service .* found 'wep'.*web"):
        project(text, compose={**compose, "run": "wep migrate"})


def test_compose_run_takes_a_service_of_a_profile_and_precedes_all_that_it_does_not_need(project):
    text = """
  db: {image: app, command: ["echo db; sleep 999"]}
  worker: {image: app, command: ["echo worker; sleep 999"]}
  migrate: {image: app, profiles: [tools], command: ["sleep 1; echo migrated"], depends_on: [db]}"""
    result = run(project(text, compose={"files": "compose.yaml", "run": "migrate"}))
    assert lines(result) == ["db", "migrated", "worker"]


def test_a_new_scenario_leaves_out_test_runners_and_what_cannot_run(project, capsys):
    project(
        """
  api: {image: app, ports: [8000:8000]}
  e2e: {build: ., depends_on: [api], ports: [9323:9323]}
  proxy: {image: missing, ports: [80:80], volumes: [/var/run/docker.sock:/var/run/docker.sock]}""",
        compose={"files": "compose.yaml", "without": ["e2e", "proxy"]},
    )
    assert main(["new", "--compose", "compose.yaml"]) == 0
    written = load("scenarios/shop.yaml").scenario
    assert (written.compose.without, written.workload[0].system) == (("e2e", "proxy"), "api")
    assert "sim sweep scenarios/shop.yaml --for 10m" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("option", "text", "file"),
    [
        ("--requests", "curl localhost:81/a", "../input"),
        ("--openapi", "{openapi: 3.1.0, servers: [{url: 'http://localhost:81'}], paths: {/a: {get: {}}}}", "shop.http"),
    ],
)
def test_new_requests_go_to_the_service_that_publishes_their_port(project, tmp_path, capsys, option, text, file):
    project("  site: {image: app, ports: [80:80]}\n  api: {image: app, ports: [81:8000]}")
    (tmp_path / "input").write_text(text)
    assert main(["new", "--compose", "compose.yaml", option, "input"]) == 0
    (workload,) = load("scenarios/shop.yaml").scenario.workload
    assert (workload.system, workload.requests.file, workload.requests.port) == ("api", file, 8000)
    assert "sim crash scenarios/shop.yaml --for 10m" in capsys.readouterr().out


@pytest.mark.parametrize("limit", ["mem_limit: 64m", "deploy: {resources: {limits: {memory: 64M}}}"])
def test_a_memory_limit_shows_in_the_cgroup(project, limit):
    result = run(
        project(f"  a: {{image: app, {limit}, command: ['read n < /sys/fs/cgroup/memory.max; echo $$n; sleep 9']}}")
    )
    assert lines(result) == [str(64 << 20)]
    assert not any("without effect" in note for note in result.notes)
