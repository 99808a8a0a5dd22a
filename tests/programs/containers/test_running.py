"""An image as a node: its settings, its layer, its users, and the same run elsewhere."""

import importlib.util
import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import pytest

from sim import run
from sim.cli import main
from sim.scenario.errors import ScenarioErrors
from sim.world.crash_site import ModelCrash
from tests.programs.containers.building import base, in_container, lines, scenario, symlink, write_layout
from tests.programs.linux.running import NOBODY, compile_c


def crash(disk):
    return {"count_from": "boot", "faults": [{"at": "1s", "for": "100ms", "crash": {"nodes": "n1", "disk": disk}}]}


@pytest.mark.parametrize(
    ("parameters", "expected"),
    [
        ({}, "{name} 1 /work /home/ann 70 71 50 image"),
        ({"command": "{name}", "environment": {"A": "own"}}, "n1 1 /work /home/ann 70 71 50 own"),
        ({"entrypoint": "/show", "user": "5:staff", "workdir": "/new", "init": True}, "7 /new / 5 50 image"),
    ],
)
def test_the_image_gives_what_the_scenario_does_not(tmp_path, parameters, expected):
    config = {"Entrypoint": ["/show"], "Cmd": ["{name}"], "Env": ["A=image"], "User": "ann", "WorkingDir": "/work"}
    files = {"show": "#!/bin/sh\necho $@ $$ $PWD $HOME $(id -u) $(id -G) $A"}
    assert lines(in_container(tmp_path, None, files, config, **parameters)) == [expected]


def test_the_node_sees_nothing_of_the_host(tmp_path):
    script = "for path in /usr/bin/env /app /data /etc/os-release /../etc/group; do [ -e $path ] && echo $path; done"
    assert lines(in_container(tmp_path, script)) == ["/../etc/group"]
    with pytest.raises(ModelCrash, match="cannot execute it: No such file"):
        in_container(tmp_path, "true", {"lib64/.wh.ld-linux-x86-64.so.2": ""})


CHANGES = """echo $(ls /d) $(cat /d/a) $(ls /v) $(stat -c %a /d/a) $(ls /m)
    exec 2> /dev/null; echo more >> /d/a; rm /d/b; mv /d/c /d/e; mv /v/x /v/y; : > /m/t; SYNC; sleep 99"""


@pytest.mark.parametrize(
    ("disk", "sync", "second"),
    [
        ("keep", "true", "a e old more y 755"),
        ("lose-unsynced", "chmod 600 /d/a; sync", "a e old more y 600"),
        ("lose-unsynced", "true", "a b c old x 755"),
        ("wipe", "chmod 600 /d/a; sync", "a b c old x 755"),
    ],
)
def test_the_layer_and_the_volumes_lie_on_the_disk(tmp_path, disk, sync, second):
    files = {"d/a": "old\n", "d/b": "", "d/c/deep": "", "v/x/deep": ""}
    result = in_container(
        tmp_path, CHANGES.replace("SYNC", sync), files, {"Volumes": {"/v": {}}}, crash(disk), tmpfs="/m"
    )
    assert lines(result) == ["a b c old x 755", second]


@pytest.mark.parametrize(("sync", "after_cut"), [("sync", "a e old more y 755"), ("true", "a b c old x 755")])
def test_a_deployment_keeps_the_volumes_but_not_the_layer(tmp_path, sync, after_cut):
    files = {"d/a": "old\n", "d/b": "", "d/c/deep": "", "var/v/x/deep": "", "v": symlink("var/v")}
    cut = {"at": "3s", "for": "100ms", "crash": {"nodes": "n1", "disk": "lose-unsynced"}}
    top = {"count_from": "boot", "duration": "4s", "faults": [{"at": "1s", "deploy": {"nodes": "n1"}}, cut]}
    result = in_container(
        tmp_path, CHANGES.replace("SYNC", sync), files, None, top, volumes="/v", tmpfs="/m", init=True
    )
    assert lines(result) == ["a b c old x 755", "a b c old y 755", after_cut]


def test_a_deployment_renews_the_folders_above_a_volume(tmp_path):
    script = "echo $(stat -c %a / /var /var/v); chmod 700 / /var /var/v; sleep 99"
    top = {"count_from": "boot", "duration": "3s", "faults": [{"at": "1s", "deploy": {}}]}
    result = in_container(tmp_path, script, {"var/v/x": ""}, None, top, volumes="/var/v", init=True)
    assert lines(result) == ["755 755 755", "755 755 700"]


@pytest.mark.parametrize("fault", [{"rollback": {"nodes": "n1"}}, {"byzantine": {"nodes": "n1", "twin": {}}}])
def test_a_copy_of_the_disk_has_the_layer_of_its_moment(tmp_path, fault):
    script = "echo $(ls /d) $(cat /d/*); [ -e /d/a ] && mv /d/a /d/z; sleep 1.5; rm /d/b; echo more >> /d/z; sleep 99"
    result = in_container(
        tmp_path, script, {"d/a": "1", "d/b": "2"}, top={"faults": [{"at": "1s", "for": "1s", **fault}]}
    )
    assert lines(result) == ["a b 12", "b z 21"]


def test_what_the_first_start_wrote_is_durable_when_the_faults_begin(tmp_path):
    script, top = "[ -s /a ] && echo kept; echo x > /a; echo up; sleep 99", crash("lose-unsynced")
    assert lines(in_container(tmp_path, script, top=top, ready="up")) == ["up", "up"]
    assert lines(in_container(tmp_path, script, top=top | {"count_from": "ready"}, ready="up")) == ["up", "kept", "up"]


def test_a_bind_is_a_copy_and_a_volume_inside_it_has_the_files_of_the_image(tmp_path):
    (tmp_path / "src").mkdir()
    (tmp_path / "src/a").write_text("host\n")
    script = "echo node >> /app/a; echo $(cat /app/a /app/modules/m /etc/f); (: > /ro/a); (: > /tmp/a); sleep 9"
    parameters = {"binds": ["src:/app", "src:/ro:ro", {"target": "/etc/f", "text": "text"}], "volumes": "/app/modules"}
    result = in_container(
        tmp_path, script, {"app/modules/m": "image\n"}, None, crash("keep"), user="ann", read_only=True, **parameters
    )
    assert [line.rpartition(": ")[2] for line in lines(result)] == [
        *("host node image text", "Read-only file system", "Read-only file system"),
        *("host node node image text", "Read-only file system", "Read-only file system"),
    ]
    assert (tmp_path / "src/a").read_text() == "host\n"


@pytest.mark.parametrize(
    ("script", "parameters"),
    [
        (": > /v/x/a; ln /v/x/a /v/a", {"volumes": ["/v", "/v/x/y"], "read_only": True}),
        ("echo x > /etc/group; cat /etc/group", {"binds": ["/dev/null:/etc/group"]}),
        ("[ -s /run/secrets/a ]", {"tmpfs": "/var/run", "binds": [{"target": "/run/secrets/a", "text": "x"}]}),
    ],
)
def test_mounts_can_nest_and_can_hide_a_file(tmp_path, script, parameters):
    files = {"run": None, "var/run": symlink("/run")}
    assert lines(in_container(tmp_path, f"set -e; {script}; echo ok", files, **parameters)) == ["ok"]


def test_a_health_check_runs_in_the_shell_of_the_image(tmp_path):
    config = {"Cmd": ["sleep", "9"], "Shell": ["stat"], "Healthcheck": {"Test": ["CMD-SHELL", "/"], "Interval": 10**9}}
    assert round(in_container(tmp_path, config=config).origin_ns / 1e9) == 1


def test_the_debugger_shows_the_content_of_a_moved_file(tmp_path):
    files = in_container(tmp_path, "mv /a /b; sync; sleep 9", {"a": "text"}).at("1s").disks["n1"]
    assert files["/b"].current == files["/b"].durable == b"text"


def test_the_files_that_docker_adds_can_be_removed_unless_they_are_mounted(tmp_path):
    script = "rm /.dockerenv /etc/mtab /etc/hosts; mv /sys /a; sync; sleep 9"
    found = [line.split()[-1] for line in lines(in_container(tmp_path, script, top=crash("torn")))]
    assert found == ["busy", "busy", "directory", "directory", "busy", "busy"]


def test_a_layer_may_have_no_bytes(tmp_path):
    write_layout(tmp_path / "images", [base(), b""], Cmd=["id", "-u"])
    system = {"model": "program", "parameters": {"container": "app", "job": True}}
    assert lines(run(scenario(tmp_path, systems={"s": system}))) == ["0"]


CREDENTIALS = """#include <sys/prctl.h>
#include <sys/syscall.h>
int main() {
    unsigned header[2] = {0x20080522, 0}, sets[6], no_group = -1;
    printf("%ld ", syscall(SYS_setgroups, 1, &no_group));
    syscall(SYS_capget, header, sets);
    for (int bit = 8; bit < 10; bit++) { sets[5] = 1 << bit; printf("%ld ", syscall(SYS_capset, header, sets)); }
    return prctl(PR_SET_SECUREBITS, 4) || setuid(70) || !printf("%d\\n", access("/etc/passwd", W_OK));
}"""


def test_odd_credentials_get_the_answers_of_linux(tmp_path):
    files = {"probe": compile_c(CREDENTIALS, tmp_path).read_bytes()}
    assert lines(in_container(tmp_path, "/probe", files)) == ["-1 -1 0 0"]


def test_root_can_hand_over_a_folder_and_cannot_be_regained(tmp_path):
    as_ann = ": > /d/a; stat -c %u:%g /d/a; (: > /a); rm -f /tmp/a; chown 0 /d/a; kill 1; setpriv --reuid 0 id"
    script = f"mkdir /d; chown ann /d; : > /tmp/a; setpriv --reuid ann --regid ann --init-groups sh -c '{as_ann}'; :"
    found = [line.rpartition(": ")[2] for line in lines(in_container(tmp_path, script)) if line]
    assert found == ["70:71", "Permission denied", *["Operation not permitted"] * 4]


@pytest.mark.parametrize(("trap", "init", "restart_s"), [("QUIT", False, 2), ("TERM", False, 4), ("TERM", True, 2)])
def test_pid_1_gets_the_stop_signal_only_if_it_handles_it(tmp_path, trap, init, restart_s):
    top = {"duration": "9s", "faults": [{"at": "1s", "deploy": {"nodes": "n1"}}]}
    script = f"trap exit {trap}; echo up; sleep 99 & wait"
    result = in_container(tmp_path, script, None, {"StopSignal": "SIGQUIT"}, top, stop_grace="2s", init=init)
    assert [round(ns / 1e9) for ns, _, _ in result.printed] == [0, restart_s]


@pytest.mark.parametrize(
    ("parameters", "message"),
    [
        ({}, "neither an entrypoint nor a command"),
        ({"command": "sh", "setup": "sh"}, "only to a program that is given as `command`"),
        ({"command": "sh", "binds": ["nowhere:/a"]}, "there is no 'nowhere' beside the scenario"),
        ({"command": "sh", "stop_signal": "SIGTREM"}, "expected a signal"),
        ({"command": "sh", "user": "bob"}, "/etc/passwd has no 'bob'"),
        ({"command": "sh", "volumes": "/etc/passwd"}, "/etc/passwd is not a directory"),
    ],
)
def test_a_mistake_is_named(tmp_path, parameters, message):
    with pytest.raises((ScenarioErrors, ModelCrash), match=message):
        in_container(tmp_path, **parameters)


REVEALING = """#include <cpuid.h>
int main() {
    unsigned a, b, c, d;
    for (int leaf = 0; leaf < 14; leaf++) { __cpuid_count(leaf, 0, a, b, c, d); printf("%x %x %x %x\\n", a, b, c, d); }
    printf("%p %p %p\\n", &a, malloc(1), realloc(malloc(4 << 20), 8 << 20));
    return system("cat /proc/self/maps /proc/self/auxv /proc/self/environ; ls -fil --full-time / /bin /src");
}"""
WITHOUT_FEATURES = """#include_next <cpuid.h>
/* The tracer sees a processor that has only some features of leaf 7. x86-64-v3 has 0x128. */
#define __get_cpuid_count(leaf, sub, a, b, c, d) \\
    (__get_cpuid_count(leaf, sub, a, b, c, d), leaf == 7 ? *b &= KEPT, *c = *d = 0 : 0)
"""


def test_a_seed_repeats_for_another_user_folder_environment_and_processor(tmp_path):
    files = {"reveal": compile_c(REVEALING, tmp_path).read_bytes()}
    (tmp_path / "src").mkdir()
    (tmp_path / "src/a.py").touch()
    here = in_container(tmp_path, "/reveal; sleep 9", files, None, crash("torn"), binds=["src:/src"])
    assert len(lines(here)) > 100
    with tempfile.TemporaryDirectory() as scratch:
        there = Path(scratch, "another place")
        shutil.copytree(tmp_path, there, copy_function=shutil.copyfile)
        python, user = another_environment(there)

        def run_there(kept):
            (there / "cpuid.h").write_text(WITHOUT_FEATURES.replace("KEPT", kept))
            variables = {
                "PATH": os.defpath,
                "XDG_CACHE_HOME": str(there / kept),
                "CPATH": str(there),
                "TZ": "Asia/Tokyo",
            }
            variables["GLIBC_TUNABLES"] = "glibc.cpu.hwcaps=-AVX2,-AVX512F"
            command = [python, "-m", "sim", "run", "s.yaml", "--json"]
            done = subprocess.run(
                command, cwd=there, env=variables, stdout=subprocess.PIPE, umask=0o077, check=False, **user
            )
            assert b"fingerprint" in done.stdout, done.stdout
            return json.loads(done.stdout)

        assert run_there("0x128")["fingerprint"] == here.fingerprint
        assert any("lacks parts of x86-64-v3" in note for note in run_there("0x108")["notes"])


def another_environment(folder):
    """Copy the simulator into a new virtual environment. Under root, hand that to another user."""
    is_root = os.geteuid() == 0
    of_system = shutil.which("python{}.{}".format(*sys.version_info), path=os.defpath)
    subprocess.run([of_system or sys.executable, "-m", "venv", "--without-pip", folder / "env"], check=True)
    (packages,) = folder.glob("env/lib/*/site-packages")
    needed = "sim models reports simpy msgspec pydantic pydantic_core annotated_types"
    needed += " typing_extensions typing_inspection yaml rich dotenv h11"
    for name in needed.split():
        source = Path(importlib.util.find_spec(name).origin)
        if source.name == "__init__.py":
            shutil.copytree(source.parent, packages / name)
        else:
            shutil.copy(source, packages)
    if not (is_root and of_system):
        return folder / "env/bin/python", {}
    subprocess.run(["chown", "-hR", str(NOBODY), folder.parent], check=True)
    return folder / "env/bin/python", {"user": NOBODY, "group": NOBODY, "extra_groups": []}


def test_a_replay_names_the_file_of_the_host_that_differs(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "greeting").write_text("hello")
    parameters = {"command": "sh -c ': /app/*; cat /app/greeting'", "job": True}
    scenario(tmp_path, systems={"s": {"model": "program", "parameters": parameters}})
    main(["run", "s.yaml"])
    (tmp_path / "NOTES.txt").touch()
    assert main(["replay", "runs/s/1"]) == 0
    (tmp_path / "greeting").write_text("hullo")
    assert main(["replay", "runs/s/1"]) == 6
    assert "/app/greeting differs" in capsys.readouterr().out
