"""The parameters of `command:`, and the sentence that a user gets when a program cannot run."""

import json
import platform
import py_compile
from importlib.util import cache_from_source
from pathlib import Path
from typing import Any

import pytest

from models.servers import nats, postgres, redis
from sim import Run, run
from sim.cli import main
from sim.programs.linux.x86_64 import build
from sim.scenario.errors import ScenarioErrors
from sim.scenario.loader import load_text
from sim.world.crash_site import ModelCrash
from tests.programs.linux.running import compile_c, needs_linux, on_node, output

pytestmark = needs_linux


@pytest.fixture
def own_cache(tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch) -> None:
    build.built_parts()
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path_factory.mktemp("cache")))


def _system(script: str, **more: object) -> dict[str, object]:
    return {"model": "program", "nodes": 1, "parameters": {"command": ["sh", "-c", script], **more}}


def _run(systems: dict[str, Any], path: object = "x.yaml", **top: object) -> Run:
    scenario = {"version": 1, "name": "x", "duration": "2s", "systems": systems, **top}
    return run(load_text(json.dumps(scenario), str(path)))


def test_placeholders_and_numbers_reach_arguments_environment_and_files() -> None:
    script = "echo {name} {index} {peers} {ip} {ip:n1} $PORT $(cat etc/own) $(hostname) $(id -un) $PWD ${HOME}"
    result = on_node(["sh", "-c", script], nodes=3, environment={"PORT": 80}, files={"etc/own": "{ip}"})
    assert output(result, "n2") == ["n2 1 n1,n3 10.0.0.2 10.0.0.1 80 10.0.0.2 n2 sim /data /data"]


def test_a_script_beside_the_scenario_runs_on_its_image(tmp_path: Path) -> None:
    (tmp_path / "seed/sub").mkdir(parents=True)
    (tmp_path / "seed/sub/file").write_text("from the image\n")
    (tmp_path / "serve").write_text('#!/bin/sh\ncat sub/file; echo "$0" "$1"\n')
    (tmp_path / "serve").chmod(0o700)
    result = on_node(["./serve", "a b"], folder=tmp_path, image="seed")
    assert output(result) == ["from the image", "/app/serve a b"]


@pytest.mark.usefixtures("own_cache")
def test_setup_runs_once_and_again_when_a_file_that_it_read_changes(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def made() -> list[str]:
        return output(on_node(["cat", "link"], folder=tmp_path, setup="sh -c 'cp /app/in out; ln -s out link'"))

    (tmp_path / "in").write_text("first\n")
    assert made() == ["first"]
    with monkeypatch.context() as patch:
        patch.setattr("sim.programs.linux.starting._run_setup", lambda *_: pytest.fail("the image was not cached"))
        assert made() == ["first"]
    (tmp_path / "in").write_text("second\n")
    assert made() == ["second"]


def test_a_system_starts_when_the_one_that_it_depends_on_is_ready() -> None:
    systems = {
        "web": _system("echo started; sleep 99", depends_on=["db"]),
        "db": _system("sleep 2; echo now open; sleep 99", ready="open"),
        "stuck": _system("echo wait; sleep 99", ready=5432),
    }
    result = _run(systems, duration="5s")
    assert [line for _, _, line in result.printed] == ["wait", "now open", "started"]
    assert (
        "stuck/n1 never listened on port 5432, so nothing that waits for it has started; its last line: wait"
        in result.notes
    )


def test_a_call_that_is_not_simulated_is_named_and_makes_the_run_unknown(tmp_path: Path) -> None:
    result = on_node([compile_c("int main() { SHOW(syscall(SYS_msgget, 0, 0)); }", tmp_path)])
    assert output(result)[0].endswith("ENOSYS")
    assert "refused on n1: program: msgget is not simulated" in result.notes
    assert [check.status for check in result.checks if check.check == "simulated"] == ["unknown"]


def test_a_run_records_the_hashes_of_its_binaries(tmp_path: Path) -> None:
    first, second = (on_node([compile_c(f"int unused = {n}; int main() {{}}", tmp_path)]) for n in (1, 2))
    assert first.notes[0].startswith("binaries (SHA-256): program ")
    assert (first.notes[0], first.fingerprint) != (second.notes[0], second.fingerprint)


@pytest.mark.usefixtures("own_cache")
@pytest.mark.parametrize(
    ("command", "more", "message"),
    [
        ("echo bad flag >&2; exit 2", {}, "exits at once with status 2 after printing: bad flag"),
        ("echo bad flag; seq 9; exit 2", {}, r"after printing: bad flag \| \.\.\. \| 7 \| 8 \| 9 "),
        ("sleep 99 &", {}, "exits at once with status 0 .*must stay in the foreground"),
        ("kill -SEGV $$", {}, "exits at once with Segmentation fault"),
        ("sleep 5; exit 1", {"ready": 80}, "exits at once with status 1"),
        ("sleep 99", {"setup": "ls missing"}, "`setup` ends with status 2 after printing: .*No such file"),
        ("sleep 99", {"setup": "sleep 9999"}, "`setup` runs for over"),
        ("while :; do :; done", {}, "without a system call.* must sleep, yield or read the clock"),
    ],
)
def test_a_program_that_cannot_run_gets_one_sentence(
    command: str, more: dict[str, Any], message: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("sim.programs.linux.spinning.COMPUTING_MAX", 10**8)
    with pytest.raises(ModelCrash, match=message) as caught:
        on_node(["sh", "-c", command], supervisor="on-failure", **more)
    assert "\n" not in str(caught.value)


def test_a_file_that_is_no_program_gets_one_sentence(tmp_path: Path) -> None:
    (tmp_path / "notes").write_text("hello")
    (tmp_path / "notes").chmod(0o755)
    with pytest.raises(ModelCrash, match="cannot execute it: Exec format error"):
        on_node(["./notes"], folder=tmp_path)


@pytest.mark.parametrize(
    ("command", "more", "message"),
    [
        (["redis-servr"], {}, "parameters.command: there is no executable 'redis-servr' on PATH or beside"),
        (["sleep 1"], {}, "write its arguments as a list"),
        (["sh"], {"main": "os"}, "expected either `main` .* found both"),
        (["sh"], {"image": "nowhere"}, "parameters.image: there is no 'nowhere'"),
        (["sh"], {"files": {"../x": ""}}, "expected the name of a file below /data, found '../x'"),
        ([], {}, "parameters.command: expected either `main` .* found neither"),
        (["sh", "a\0b"], {}, "parameters.command: expected a text without a NUL"),
        (["sh"], {"image": "probe.h"}, "parameters.image: expected a folder, found the file"),
        (["sh"], {"files": {".": ""}}, "expected the name of a file below /data, found '.'"),
        (["sh"], {"mounts": ["/etc/"]}, "parameters.mounts: a node has its own /etc"),
        (["sh"], {"environment": {"A=B": ""}}, "expected the name of a variable, found 'A=B'"),
        (["sh"], {"ready": ""}, "parameters.ready: expected a port or a part of one line"),
        (["sh"], {"ready": True}, "parameters.ready: expected a port from 1 to 65535 or a text, found True$"),
        (["sh"], {"depends_on": ["ss"]}, "no system named 'ss'"),
        (["sh"], {"depends_on": ["s"]}, "s would wait for itself"),
        ([], {"main": "os", "ready": 80}, "parameters.ready: this applies only to .*`command`"),
    ],
)
def test_a_mistake_in_the_parameters_is_found_before_the_run(
    command: list[str], more: dict[str, Any], message: str
) -> None:
    with pytest.raises(ScenarioErrors, match=message):
        on_node(command, **more)


def test_another_platform_or_no_compiler_gets_one_sentence(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(build.Unavailable, match="needs a C compiler"):
        build.compile_parts(tmp_path / "parts")
    monkeypatch.setattr(platform, "machine", lambda: "aarch64")
    with pytest.raises(build.Unavailable, match="needs Linux on x86-64, and this is Linux on aarch64"):
        build.compile_parts(tmp_path / "parts")


def test_a_program_and_a_mount_may_lie_behind_a_link(tmp_path: Path) -> None:
    (tmp_path / "real").mkdir()
    (tmp_path / "link").symlink_to("real")
    compile_c("int main(int n, char **words) { SHOW(access(words[1], R_OK)); }", tmp_path / "real")
    result = on_node([tmp_path / "link/program", tmp_path / "link/program.c"], mounts=[str(tmp_path / "link")])
    assert output(result)[0].endswith("= 0")


@pytest.mark.parametrize(
    ("more", "message"),
    [
        ({"files": {"sub": ""}, "image": "seed"}, "cannot write 'sub': it is a directory"),
        ({"files": {"a": "", "a/b": ""}}, "cannot write 'a/b': 'a' is not a directory"),
        ({"environment": {"PEER": "{ip:n11}"}}, "{ip:n11} names no host.*n1"),
    ],
)
def test_what_cannot_be_laid_out_ends_the_run(more: dict[str, Any], message: str, tmp_path: Path) -> None:
    (tmp_path / "seed/sub").mkdir(parents=True)
    with pytest.raises(ModelCrash, match=message):
        on_node(["ls"], folder=tmp_path, **more)


def test_placeholders_reach_names_of_files_and_the_client(tmp_path: Path) -> None:
    (tmp_path / "ip_client.py").write_text(
        "import os\nclass Client:\n    def __init__(self): print(os.environ['URL'])\n    get = put = lambda *_: None\n"
    )
    parameters = {"environment": {"URL": "{ip:N1}"}, "files": {"..{name}": ""}, "client": "ip_client:Client"}
    result = _run(
        {"s": _system("ls -A; sleep 9", **parameters)}, tmp_path / "x.yaml", workload={"clients": 1, "rate": "1/s"}
    )
    assert (output(result), output(result, "c1")) == (["..n1"], ["10.0.0.1"])


@pytest.mark.usefixtures("own_cache")
@pytest.mark.parametrize("script", ["cat /app/sql/* > out", "cat /app/sql/1 /app/sql/2 > out || true"])
def test_setup_runs_again_when_a_file_appears_where_it_looked(script: str, tmp_path: Path) -> None:
    (tmp_path / "sql").mkdir()
    for expected in (["1"], ["1", "2"]):
        (tmp_path / "sql" / expected[-1]).write_text(expected[-1] + "\n")
        assert output(on_node(["cat", "out"], folder=tmp_path, setup=["sh", "-c", script])) == expected


@pytest.mark.usefixtures("own_cache")
def test_a_damaged_image_is_made_again_and_a_whole_one_is_shared(tmp_path: Path) -> None:
    def made(folder: Path | None = None) -> list[str]:
        return output(on_node(["cksum", "out"], folder=folder, setup="sh -c 'head -c 200000 /dev/urandom > out'"))

    expected = made()
    (file,) = build.cache_folder().glob("image-*")
    whole, inode = file.read_bytes(), file.stat().st_ino
    assert (made(tmp_path), file.stat().st_ino) == (expected, inode)
    for offset in (30, len(whole) // 2):
        file.write_bytes(whole[:offset] + b"\xff" * 8 + whole[offset + 8 :])
        assert made() == expected


def test_a_scenario_in_another_folder_finds_the_files_of_the_project(tmp_path: Path) -> None:
    (tmp_path / "scenarios/known_bugs").mkdir(parents=True)
    (tmp_path / "conf-0").write_text("found\n")
    assert output(on_node(["cat", "/app/conf-{index}"], folder=tmp_path / "scenarios/known_bugs")) == ["found"]


def test_depends_on_waits_through_a_python_program_and_for_a_simulated_model(tmp_path: Path) -> None:
    (tmp_path / "idle_api.py").write_text("import time\ndef main(): time.sleep(9)\n")
    systems = {
        "web": _system("echo web; sleep 9", depends_on=["api", "raft"]),
        "api": {"model": "program", "nodes": 1, "parameters": {"main": "idle_api:main", "depends_on": ["db"]}},
        "db": _system("sleep 1; echo db; printf open; sleep 9", ready="open"),
        "raft": {"model": "raft", "nodes": 1},
    }
    assert [line for _, _, line in _run(systems, tmp_path / "x.yaml").printed] == ["db", "web", "open"]


def test_a_rolling_restart_does_not_leave_its_signal_for_a_program_that_has_not_started() -> None:
    systems = {
        "job": _system("echo once", depends_on=["db"], supervisor="never"),
        "db": _system("sleep 0.5; echo open; sleep 9", ready="open"),
    }
    faults = [{"at": "100ms", "for": "200ms", "call": "sim.programs:roll_out"}]
    assert output(_run(systems, duration="4s", faults=faults), "job/n1") == ["once"]


def test_a_server_that_is_always_restarted_and_fails_before_it_is_ready_gets_one_sentence() -> None:
    with pytest.raises(ModelCrash, match="exits at once with status 1 after printing: bad option"):
        on_node(["sh", "-c", "echo bad option; exit 1"], supervisor="always", ready=80, duration="2s")


def test_recipes_write_options_in_the_syntax_of_their_server() -> None:
    def config(recipe: Any, **options: object) -> str:
        return str(next(iter(recipe.command(recipe.Settings(options=options), ["n1"], 0).files.values())))

    assert 'logfile ""\n' in config(redis, logfile="")
    assert "log_line_prefix = 'a''b\\\\n'\n" in config(postgres, log_line_prefix="a'b\\n")
    nested = json.loads(config(nats, **{"jetstream.limits.max_ha_assets": 3}))["jetstream"]
    assert nested == {"store_dir": "/data", "limits": {"max_ha_assets": 3}}
    with pytest.raises(ScenarioErrors, match=r"options.save: expected a text, a number, true or false, found \[1\]$"):
        _run({"kv": {"model": "redis", "nodes": 1, "parameters": {"options": {"save": [1]}}}})


def test_a_sweep_reuses_no_run_after_the_program_or_its_source_has_changed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(tmp_path)
    Path("serve").write_text("#!/bin/sh\n. /app/$1.sh; sleep 9\n")
    Path("serve").chmod(0o755)
    Path("part.sh").write_text("echo one\n")
    system = {"model": "program", "nodes": 1, "parameters": {"command": ["./serve", "part"]}}
    Path("x.yaml").write_text(json.dumps({"version": 1, "name": "x", "duration": "1s", "systems": {"s": system}}))

    def reused() -> int:
        main(["sweep", "x.yaml", "--seeds", "2", "--jobs", "1", "--resume", "--json"])
        return int(json.loads(capsys.readouterr().out)["reused"])

    assert reused() == 0
    Path("report.xml").write_text("no input")
    assert reused() == 2
    for name in ("serve", "part.sh"):
        Path(name).write_text(Path(name).read_text() + "# changed\n")
        assert reused() == 0


def test_a_run_does_not_depend_on_what_the_host_has_compiled(tmp_path: Path) -> None:
    source = tmp_path / "library" / "module.py"
    source.parent.mkdir()
    source.write_text("x = 1")
    script = f"cd {source.parent}; ls; wc -c {cache_from_source(str(source))}"
    cold = on_node(["sh", "-c", script], mounts=[str(source.parent)], duration="1s")
    py_compile.compile(str(source), dfile="built/elsewhere.py")
    warm = on_node(["sh", "-c", script], mounts=[str(source.parent)], duration="1s")
    assert (warm.printed, warm.fingerprint) == (cold.printed, cold.fingerprint)
    assert cold.printed[-1][2].split()[0].isdigit()
