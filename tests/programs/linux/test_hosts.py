"""A seed has one run on every host: in a container, as its root, and whatever memory the host has."""

import json
import os
import resource
import subprocess
import sys

import pytest

from sim.programs.linux import host_limits
from sim.programs.linux.x86_64 import tracee
from sim.programs.linux.x86_64.container_profile import under_container_profile
from sim.world.crash_site import ModelCrash
from tests.programs.linux.running import PROBES, compile_c, needs_linux, on_node, output

pytestmark = needs_linux

ADDRESSES = r"""
#include <sys/auxv.h>
#include <sys/shm.h>
#define PRINT(expression) printf("%s %p\n", #expression, (void *)(expression))
#define MAP(address, size, flags) mmap((void *)(address), size, PROT_READ | PROT_WRITE, MAP_ANONYMOUS | flags, -1, 0)
static void *work(void *nothing) { return PRINT(&nothing), PRINT(malloc(1)), NULL; }
static long deep(int depth) {
    volatile char frame[4096] = {};
    return depth ? deep(depth - 1) + frame[0] : (long)frame;
}
int main(int count, char **words, char **environment) {
    pthread_t thread;
    char *first = MAP(0, 5000, MAP_PRIVATE), *second = MAP(0, 4096, MAP_PRIVATE), text[8192];
    PRINT(&count), PRINT(words[0]), PRINT(environment[0]), PRINT(getauxval(AT_RANDOM)), PRINT(printf), PRINT(deep(500));
    PRINT(sbrk(12345)), PRINT(malloc(1)), PRINT(malloc(200000)), PRINT(malloc(5 << 20)), PRINT(first), PRINT(second);
    munmap(first, 4096), PRINT(MAP(0, 8192, MAP_PRIVATE)), PRINT(MAP(0, 4096, MAP_SHARED));
    PRINT(MAP(0, 0, MAP_PRIVATE)), PRINT(MAP(0x12345678, 1, MAP_PRIVATE)), PRINT(MAP(0x12345678, 1, MAP_PRIVATE));
    PRINT(MAP(0, 1, MAP_PRIVATE | MAP_32BIT)), PRINT(MAP(0, 3 << 20, MAP_PRIVATE | MAP_32BIT));
    PRINT(mremap(second, 4096, 40960, MREMAP_MAYMOVE)), PRINT(shmat(shmget(IPC_PRIVATE, 1, 0600), 0, 0));
    pthread_create(&thread, NULL, work, NULL), pthread_join(thread, NULL);
    CALL(unshare, CLONE_NEWNS), CALL(io_uring_setup, 0, 0), CALL(get_mempolicy, 0, 0, 0, 0, 0);
    IN_CHILD(PRINT(MAP(0, 1, MAP_PRIVATE)); fflush(stdout));
    fwrite(text, 1, read(open("/proc/self/maps", O_RDONLY), text, sizeof text), stdout);
    if (count < 2) execl(words[0], words[0], "again", NULL);
}"""


@pytest.fixture(scope="module")
def addresses(tmp_path_factory):
    return compile_c(ADDRESSES, tmp_path_factory.mktemp("addresses"))


def test_a_containers_seccomp_profile_changes_no_address_and_no_call(addresses):
    usual, contained = on_node([addresses]), under_container_profile(lambda: on_node([addresses]))
    assert sum(line.endswith(("[stack]", "[heap]")) for line in output(usual)) == 4
    assert output(contained) == output(usual)
    assert (contained.fingerprint, contained.notes) == (usual.fingerprint, usual.notes)


def test_kill_finds_a_process_by_its_command_line_in_a_container_too():
    fault = {"at": "1s", "kill": {"nodes": "n1", "process": "sleep 77"}}
    command = ["sh", "-c", "sleep $((70 + 7)); echo $?"]
    assert output(under_container_profile(lambda: on_node(command, faults=[fault])))[-1] == "137"


@pytest.mark.parametrize(
    "prefix",
    [
        ["unshare", "--map-root-user"],
        ["setpriv", "--bounding-set=-all,+chown,+dac_override,+setgid,+setuid,+setpcap"],
        ["setpriv", "--bounding-set=-all,+chown,+dac_override"],
    ],
    ids=["user namespace", "container", "without setpcap"],
)
def test_root_without_the_capability_to_trace_has_the_run_of_a_user(addresses, prefix, tmp_path):
    if subprocess.run([*prefix, "true"], capture_output=True, check=False).returncode:
        pytest.skip(f"{prefix[0]} lacks the rights here")
    system = {"model": "program", "parameters": {"command": [str(addresses)], "job": True}}
    (tmp_path / "s.yaml").write_text(
        json.dumps({"version": 2, "name": "s", "duration": "1s", "systems": {"s": system}})
    )
    command = [sys.executable, "-m", "seedstorm", "run", "s.yaml", "--no-save", "--json"]
    usual, as_root = (
        json.loads(subprocess.run([*words, *command], cwd=tmp_path, capture_output=True, check=False).stdout)
        for words in ([], prefix)
    )
    assert as_root["fingerprint"] == usual["fingerprint"]


def test_no_run_goes_on_with_random_addresses(monkeypatch):
    with open("/proc/sys/kernel/randomize_va_space") as setting:
        if setting.read().strip() == "0":
            pytest.skip("this host never randomises")
    monkeypatch.setenv(tracee.PLACE_MEMORY, "1")
    monkeypatch.setattr(tracee.Tracee, "places_memory", False)
    with pytest.raises(ModelCrash, match="addresses of programs are random here"):
        on_node(["true"])


@pytest.mark.parametrize("is_placed", ["0", "1"])
def test_memory_that_is_not_touched_is_granted_on_every_host(is_placed, tmp_path, monkeypatch):
    monkeypatch.setenv(tracee.PLACE_MEMORY, is_placed)
    source = """
    #define TIB (1L << 40)
    #define MAP(address, protection, flags) mmap(address, TIB, protection, MAP_ANONYMOUS | flags, -1, 0)
    int main() {
        char *reserved = MAP(0, PROT_NONE, MAP_PRIVATE), *small = malloc(1 << 20);
        SHOW(malloc(TIB) != 0), SHOW(MAP(0, PROT_WRITE, MAP_SHARED) != MAP_FAILED);
        SHOW(!mprotect(reserved, TIB, PROT_WRITE));
        SHOW(MAP(reserved, PROT_WRITE, MAP_PRIVATE | MAP_FIXED) == reserved);
        SHOW(SPAWN() > 0), SHOW(mmap(reserved, -4096, 0, MAP_ANONYMOUS | MAP_PRIVATE | MAP_FIXED, -1, 0) == MAP_FAILED);
        *small = 7, small = realloc(small, TIB / 4), SHOW(small && *small == 7);
    }"""
    assert [line.rpartition(" = ")[2] for line in output(on_node([compile_c(source, tmp_path)]))] == ["1"] * 7


def test_a_host_that_limits_memory_is_named_in_a_note(monkeypatch, request):
    real = resource.getrlimit
    monkeypatch.setattr(
        resource, "getrlimit", lambda kind: (1 << 40,) * 2 if kind == resource.RLIMIT_AS else real(kind)
    )
    host_limits.host_limits.cache_clear()
    request.addfinalizer(host_limits.host_limits.cache_clear)
    assert any("limits memory with `ulimit -v`" in note for note in on_node(["true"]).notes)


def test_a_programs_own_seccomp_filter_gets_a_note(tmp_path):
    result = on_node([compile_c(PROBES / "seccomp.c", tmp_path)])
    assert "seccomp has installed a seccomp filter, which is not enforced" in result.notes


def test_a_script_with_windows_line_ends_does_not_start(tmp_path):
    (tmp_path / "start").write_bytes(b"#!/bin/sh\r\necho started\r\n")
    (tmp_path / "start").chmod(0o755)
    with pytest.raises(FileNotFoundError):
        subprocess.run([tmp_path / "start"], check=False)
    with pytest.raises(ModelCrash, match=r"No such file or directory; /app/start has Windows line ends"):
        on_node([os.path.join(".", "start")], folder=tmp_path)
