"""Faults reach a Linux program as they would on a real machine, and a seed repeats them."""

import re
from pathlib import Path
from typing import Any

import pytest

from sim.execution.running import run
from sim.explore.determinism.doctor import ExecutionVariant, find_difference
from sim.explore.traces.divergence import RecordedTrace, recorded_trace
from sim.scenario.loader import LoadedScenario
from tests.programs.linux.running import compile_c, needs_linux, on_node, output

pytestmark = needs_linux

APPENDS = "touch f; cat f; echo synced >> f; sync f; echo unsynced >> f; sleep 99"


def shell(script: str, *faults: dict[str, Any], **more: Any) -> list[str]:
    return output(on_node(["sh", "-c", script], faults=list(faults), duration="3s", **more))


def crash(disk: str, at: str = "1s") -> dict[str, Any]:
    return {"at": at, "for": "100ms", "crash": {"nodes": "n1", "disk": disk}}


def disk_fault(**body: object) -> dict[str, Any]:
    return {"at": "500ms", "for": "1s", "disk": {"nodes": "n1", **body}}


@pytest.mark.parametrize(
    ("disk", "kept"), [("keep", ["synced", "unsynced"]), ("lose-unsynced", ["synced"]), ("wipe", [])]
)
def test_a_crash_keeps_what_its_mode_says(disk: str, kept: list[str]) -> None:
    assert shell(APPENDS, crash(disk)) == kept


def test_a_lying_fsync_loses_synced_data() -> None:
    lying = {"at": "0s", "for": "2s", "disk": {"nodes": "n1", "lying-fsync": True}}
    assert any(shell(APPENDS, lying, crash("lose-unsynced"), seed=seed) == [] for seed in range(1, 6))


def test_a_wiped_disk_gets_its_files_again() -> None:
    assert shell("cat a/b; echo new > a/b; sync; sleep 99", crash("wipe"), files={"a/b": "{name}\n"}) == ["n1", "n1"]


@pytest.mark.parametrize(
    ("fault", "error"),
    [
        ({"failing-fsync": 1}, "Input/output error"),
        ({"full": "1B"}, "No space left on device"),
        ({"read-only": True}, "Read-only file system"),
    ],
)
def test_a_broken_disk_gives_the_error_of_linux_until_it_heals(fault: dict[str, Any], error: str) -> None:
    write = "echo data | dd of=f conv=fsync status=none && echo written"
    lines = shell(f"sleep 1; {write}; sleep 1; {write}", disk_fault(**fault))
    assert error in lines[0]
    assert lines.count("written") == 1


def test_allocated_space_can_be_written_on_a_full_disk() -> None:
    script = "fallocate -l 1M f; sleep 1; echo data | dd of=f conv=notrunc status=none; wc -c < f; fallocate -l 2M f"
    assert shell(script, disk_fault(full="0B")) == ["1048576", "fallocate: fallocate failed: No space left on device"]


def test_bit_rot_changes_a_synced_file() -> None:
    before, after = shell("seq 99 > f; sync f; cksum < f; sleep 1; cksum < f", disk_fault(**{"bit-rot": 1}))
    assert before != after


def test_a_failed_sync_is_reported_once_to_each_open_file(tmp_path: Path) -> None:
    source = """int main() {
        int a = open("f", O_CREAT | O_WRONLY, 0600), b = open("f", O_WRONLY);
        write(a, "x", 1), sleep(1), SHOW(fsync(a)), SHOW(fsync(b)), SHOW(fsync(b));
    }"""
    result = on_node([compile_c(source, tmp_path)], faults=[disk_fault(**{"failing-fsync": 1})])
    assert output(result) == ["fsync(a) = EIO", "fsync(b) = EIO", "fsync(b) = 0"]


@pytest.mark.parametrize(("disk", "kept"), [("keep", "AB"), ("lose-unsynced", "A")])
def test_stores_through_a_mapping_are_durable_after_msync(disk: str, kept: str, tmp_path: Path) -> None:
    source = """int main() {
        int fd = open("f", O_CREAT | O_RDWR, 0600);
        ftruncate(fd, 4096);
        char *page = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
        puts(page), page[0] = 'A', msync(page, 4096, MS_SYNC), page[1] = 'B', pause();
    }"""
    assert output(on_node([compile_c(source, tmp_path)], faults=[crash(disk)])) == ["", kept]


def test_a_kill_can_land_between_two_file_calls(tmp_path: Path) -> None:
    source = """int main() {
        struct stat info;
        if (!stat("f", &info)) printf("%ld\\n", info.st_size), exit(0);
        for (;;) { int fd = creat("f", 0600); write(fd, "x", 1), close(fd); }
    }"""
    binary = compile_c(source, tmp_path)
    sizes = {output(on_node([binary], seed=seed, faults=[crash("keep", "7ms")]))[0] for seed in range(1, 13)}
    assert sizes == {"0", "1"}


def test_a_clock_jump_ends_a_wait_on_the_wall_clock_only(tmp_path: Path) -> None:
    source = """void *await(void *clock) {
        struct timespec until, uptime;
        clock_gettime((long)clock, &until), until.tv_sec += 50, clock_nanosleep((long)clock, TIMER_ABSTIME, &until, 0);
        clock_gettime(CLOCK_MONOTONIC, &uptime), printf("clock %ld at %ld\\n", (long)clock, uptime.tv_sec % 1000);
    }
    int main() { pthread_t thread; pthread_create(&thread, 0, await, 0), await((void *)CLOCK_MONOTONIC); }"""
    jump = {"at": "2s", "clock": {"nodes": "n1", "jump": "100s"}}
    binary = compile_c(source, tmp_path)
    assert output(on_node([binary], faults=[jump])) == ["clock 0 at 2", "clock 1 at 50"]


def test_a_program_runs_while_its_clock_is_frozen(tmp_path: Path) -> None:
    source = 'int main() { for (int i = 0; i < 9000; i++) getppid(); puts("done"); }'
    freeze = {"at": "6ms", "for": "10s", "clock": {"nodes": "n1", "freeze": True}}
    ((done_at, _, _),) = on_node([compile_c(source, tmp_path)], faults=[freeze]).printed
    assert done_at < 10**9


def test_a_paused_program_does_nothing() -> None:
    pause = {"at": "500ms", "for": "2s", "pause": {"nodes": "n1"}}
    ((woke_at, _, _),) = on_node(["sh", "-c", "sleep 1; echo awake"], faults=[pause]).printed
    assert 2.5e9 <= woke_at < 2.6e9


def test_a_rolling_restart_sends_sigterm_and_starts_the_program_again() -> None:
    roll = {"at": "1s", "for": "1s", "call": {"function": "sim.programs:roll_out"}}
    assert shell("trap 'echo term; exit' TERM; echo up; sleep 99 & wait", roll) == ["up", "term", "up"]


def test_a_partition_stops_datagrams_between_named_nodes(tmp_path: Path) -> None:
    source = """#include <netdb.h>
    int main(int argc, char **argv) {
        struct addrinfo *peer;
        struct sockaddr_in own = {AF_INET, htons(7)};
        int fd = socket(AF_INET, SOCK_DGRAM, 0), second;
        getaddrinfo(argv[1], "7", NULL, &peer), bind(fd, (void *)&own, sizeof own), usleep(100000);
        for (int i = 0; i < 3; i++) sendto(fd, &i, 4, 0, peer->ai_addr, peer->ai_addrlen), sleep(1);
        while (recv(fd, &second, 4, MSG_DONTWAIT) > 0) printf("%d\\n", second);
    }"""
    cut = {"at": "1s", "for": "1s", "partition": {"isolate": "n1"}}
    assert output(on_node([compile_c(source, tmp_path), "{peers}"], nodes=2, faults=[cut])) == ["0", "2"]


RACE = """int count;
void *add(void *_) { for (int i = 0; i < 20; i++) { int seen = count; getppid(); count = seen + 1; } }
int main() {
    pthread_t thread;
    long random, *address = malloc(8);
    pthread_create(&thread, 0, add, 0), add(0), pthread_join(thread, 0), getentropy(&random, 8);
    printf("%d\\n%lx %p %d %llu\\n", count, random, address, getpid(), __builtin_ia32_rdtsc());
}"""


@pytest.mark.parametrize("options", [(), ("-static",)])
def test_the_seed_decides_races_and_everything_else(options: tuple[str, ...], tmp_path: Path) -> None:
    binary = compile_c(RACE, tmp_path, *options)
    runs = [on_node([binary], seed=seed) for seed in (1, *range(1, 9))]
    assert (runs[0].fingerprint, output(runs[0])) == (runs[1].fingerprint, output(runs[1]))
    assert len({output(result)[1] for result in runs}) == 8
    assert len({output(result)[0] for result in runs}) > 1


def test_the_doctor_names_the_first_call_that_differs(tmp_path: Path) -> None:
    (tmp_path / "input").write_text("one")
    baseline = on_node(["sh", "-c", "sleep 1; cat /app/input > copy"], folder=tmp_path)

    def with_other_input(loaded: LoadedScenario, seed: int, keep: Any) -> RecordedTrace:
        (tmp_path / "input").write_text("three")
        try:
            return recorded_trace(run(loaded, seed, keep_trace=keep))
        finally:
            (tmp_path / "input").write_text("one")

    assert baseline.loaded is not None
    assert with_other_input(baseline.loaded, 1, False).fingerprint != baseline.fingerprint
    difference = find_difference(baseline.loaded, 1, ExecutionVariant("other input", with_other_input))
    assert re.search(r"(copy_file_range|read)\(.* = 3 .*(copy_file_range|read)\(.* = 5 ", repr(difference.divergence))


def test_strace_does_not_move_an_aimed_fault(tmp_path: Path) -> None:
    binary = compile_c('int main() { puts("up"); for (;;) usleep(10000); }', tmp_path)
    kill = {"at": "5ms", "aim": "5s", "for": "100ms", "crash": {"disk": "keep"}}
    runs = [on_node([binary], duration="6s", faults=[kill], strace=strace) for strace in (False, True)]
    plain, traced = ([time for time, _, line in result.printed if line == "up"] for result in runs)
    assert len(plain) == 2
    assert traced == plain
