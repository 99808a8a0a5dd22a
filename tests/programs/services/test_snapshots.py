"""A run that starts from a snapshot is the run that starts from nothing."""

import os
import signal
import subprocess
import time
from contextlib import closing, nullcontext, suppress
from operator import attrgetter
from pathlib import Path

import pytest

import sim
from sim.execution import snapshots as module
from sim.execution.snapshots import BOOTED, Snapshots
from sim.explore.debugger.what_if import futures_of
from sim.explore.searching.search import search
from sim.explore.shrink import ShrinkBudget, shrink
from sim.explore.sweeps.spec import SweepSpec
from sim.explore.sweeps.sweep import sweep
from sim.explore.workers import worker
from sim.programs import freezing
from sim.programs.python.channel import Channel
from sim.world.quantities import DURATION
from sim.world.units import MS, SECOND
from tests.programs.containers.building import base, write_layout
from tests.programs.containers.test_composer import with_commands
from tests.programs.linux.running import needs_linux
from tests.programs.services.running import needs_servers, system

pytestmark = needs_linux

FACTS = attrgetter("fingerprint", "verdict", "printed", "plan", "notes", "warnings", "steps", "reproduce")
STORE = """
    import asyncio

    async def serve():
        async def answer(reader, writer):
            writer.write(await reader.readline())
            writer.close()
        await (await asyncio.start_server(answer, port=7000, host="0.0.0.0")).serve_forever()

    class Client:
        async def ping(self, key):
            reader, writer = await asyncio.open_connection("n1", 7000)
            writer.write(key.encode() + b"\\n")
            return (await reader.readline()).decode()
"""
MEMORY = """
    import mmap, os, threading, time

    def mapped(path):
        with open(path, "w+b") as file:
            file.truncate(4096)
            return mmap.mmap(file.fileno(), 4096)

    def count(pages):
        while True:
            time.sleep(0.3)
            for page in pages:
                page[0] += 1
                page.flush()
            print([page[0] for page in pages], time.time(), flush=True)

    shared = [mmap.mmap(-1, 1 << 30), mapped("on-disk"), mapped("/tmp/in-memory")]
    if not os.fork():
        count(shared)
    private = [mmap.mmap(-1, 4096, mmap.MAP_PRIVATE) for _ in range(2)]
    private[0].madvise(mmap.MADV_DONTFORK)
    private[1].madvise(18)  # MADV_WIPEONFORK
    threading.Thread(target=count, args=[shared + private]).start()
    time.sleep(2.5)
    if not os.fork():
        print("wiped", private[1][0], flush=True)
    time.sleep(9)
"""


@pytest.fixture
def snapshots():
    with closing(Snapshots()) as kept:
        yield kept


@pytest.fixture
def echo(project):
    project.write(echo=STORE)
    systems, workload = {"s": system(main="echo:serve", client="echo:Client")}, {"clients": 2, "rate": "10/s"}
    given = {"version": 2, "duration": "3s", "settle": "500ms", "checks": [{"never-prints": "PANIC"}]}
    return lambda **more: project.load(**{**given, "systems": systems, "workload": workload, **more})


def branch(seed, at="1s"):
    """The second fault begins at the very time at which the first heals."""
    faults = [
        {"at": "500ms", "for": "1s", "link": {"latency": "1ms..9ms"}},
        {"at": "1500ms", "for": f"{seed}ms", "pause": {}},
    ]
    return {"reseed": [{"at": "100ms", "seed": 9}, {"at": at, "seed": seed}], "faults": faults}


def assert_same(snapshots, runs):
    seen = set()
    for loaded, seed in runs:
        facts = snapshots.run(loaded, seed, FACTS)
        assert facts == FACTS(sim.run(loaded, seed))
        seen.add(facts[0])
    assert (snapshots.refusals, snapshots.restored, len(seen)) == ([], len(runs) - 1, len(runs))


def children():
    return set(Path(f"/proc/self/task/{os.getpid()}/children").read_text().split())


def test_seeds_of_auto_share_a_boot(snapshots, echo):
    loaded = echo(nemesis={"auto": True, "episodes": True})
    assert_same(snapshots, [(loaded, seed) for seed in range(17, 25)])
    assert [one.at_ns for one in snapshots._kept] == [BOOTED]


def test_branches_start_where_they_branch_off(snapshots, echo):
    assert_same(snapshots, [(echo(**branch(seed)), 1) for seed in range(1, 5)])
    assert [one.at_ns for one in snapshots._kept] == [SECOND]


def test_a_run_without_one_fault_starts_before_that_fault(snapshots, echo):
    faults = [{"at": f"{at}ms", "for": "800ms", "pause": {}} for at in (100, 900, 1700, 1701)]
    assert_same(snapshots, [(echo(faults=faults[:n] + faults[n + 1 :]), 1) for n in (4, 3, 2, 1, 0)])


def test_threads_and_all_kinds_of_memory_are_copied_and_nothing_is_left(snapshots, project, echo):
    project.write(memory=MEMORY)
    systems = {"s": system(command="python -S /app/memory.py")}
    runs = [(echo(systems=systems, workload=[], **branch(seed)), 1) for seed in range(1, 5)]
    assert "wiped 0" in str(sim.run(*runs[0]).printed)
    before = children(), len(os.listdir("/proc/self/fd"))
    assert_same(snapshots, runs)
    snapshots.close()
    assert (children(), len(os.listdir("/proc/self/fd"))) == before


def test_breakpoints_and_stalls_are_copied(snapshots, project, echo):
    project.write(memory=MEMORY)
    stall = {"at": "0s", "stall": {"places": "any", "longest": "300ms", "share": "100%"}}
    options = {"systems": {"s": system(command="python -S /app/memory.py")}, "workload": [], "faults": [stall]}
    runs = [(echo(**options, reseed=[{"at": "1s", "seed": seed}]), 1) for seed in range(4)]
    stalls = sim.run(*runs[0]).plan[0]["stall"]["only"]
    assert {DURATION.parse(stall["at"]) > SECOND for stall in stalls} == {False, True}
    assert_same(snapshots, runs)


@needs_servers
@pytest.mark.parametrize("server", ["postgres", "etcd"])
def test_real_servers_are_copied_with_their_clients(snapshots, echo, server):
    crash = {"at": "1800ms", "for": "1ms", "crash": {}}
    options = {"systems": {"s": {"model": server}}, "checks": ["linearizable"], "faults": [crash] * (server == "etcd")}
    assert_same(snapshots, [(echo(**options, reseed=[{"at": "1s", "seed": seed}]), 1) for seed in range(2)])


def test_a_wrong_copy_is_noticed_and_never_reported(snapshots, echo, monkeypatch):
    monkeypatch.setattr("sim.scenario.fault_injector.FaultInjector.branch", lambda *_: None)
    results = [snapshots.run(echo(**branch(seed)), 1, lambda run: (len(run.fired), run.warnings)) for seed in (1, 2, 3)]
    assert [(fired, "snapshots" in dict(warnings)) for fired, warnings in results] == [
        (2, False),
        (2, True),
        (2, False),
    ]
    assert snapshots.restored == 1


def test_each_kind_of_failure_is_run_again_in_this_process_once(snapshots, echo):
    def with_crash(at_ms):
        return ticker(echo, faults=[{"at": f"{at_ms}ms", "for": "5ms", "crash": {"disk": "keep"}}])

    passing, failing = ([with_crash(at_ms + n) for n in range(3)] for at_ms in (1400, 2000))
    results = [snapshots.run(loaded, 1, lambda run: (run.verdict, os.getpid())) for loaded in (*passing, *failing)]
    assert [verdict == "fail" for verdict, _ in results] == [False] * 3 + [True] * 3
    assert [pid == os.getpid() for _, pid in results] == [True, True, False, True, False, False]


def test_with_containers_the_second_seed_starts_from_a_snapshot_also_with_tests(snapshots, tmp_path, monkeypatch):
    monkeypatch.setenv("SEEDSTORM_IMAGES", str(tmp_path / "images"))
    monkeypatch.setattr("sim.programs.containers.references.PINS", {})
    commands = {f"{folder}/{name}": "sleep 0.3" for folder in "ab" for name in ("first_x", "parallel_driver_x")}
    loaded = with_commands(tmp_path, commands).with_(version=3, nemesis="auto", faults=[])
    assert_same(snapshots, [(loaded, seed) for seed in range(1, 7)])
    assert [one.at_ns for one in snapshots._kept] == [BOOTED]
    assert snapshots._kept[0]._running.world.now > SECOND  # behind `setup_complete`
    assert {sim.run(loaded, seed).test_commands[0]["run"] for seed in range(1, 7)} == {"a/first_x", "b/first_x"}


def test_a_world_that_cannot_be_copied_runs_straight(snapshots, project, echo):
    project.write(private=MEMORY.replace("fileno(), 4096", "fileno(), 4096, mmap.MAP_PRIVATE"))
    loaded = echo(systems={"s": system(command="python -S /app/private.py")}, workload=[], **branch(1))
    assert snapshots.run(loaded, 1, FACTS) == snapshots.run(loaded, 1, FACTS)
    assert "mapped privately" in snapshots.refusals[0]


@pytest.mark.parametrize(("limit", "kept"), [("SNAPSHOTS_MAX", 1), ("BYTES_MAX", 0)])
def test_memory_is_bounded(snapshots, echo, monkeypatch, limit, kept):
    monkeypatch.setattr(module, limit, 1)
    for seed in (1, 2, 3):
        snapshots.run(echo(**branch(1)), seed, FACTS)
    assert (snapshots.restored, len(snapshots._kept)) == (2, kept)


def test_a_container_is_copied_with_its_twin(snapshots, project, echo):
    write_layout(project.folder / "images", [base()])
    command = ["sh", "-c", "while :; do echo x >> f; cat f; sleep 0.5; done"]
    options = {"systems": {"s": system(container="./images", command=command, ready="x")}, "workload": []}
    options["faults"] = [{"at": "700ms", "for": "1s", "byzantine": {"nodes": "n1", "twin": {}}}]
    assert_same(snapshots, [(echo(**options, reseed=[{"at": "1s", "seed": seed}]), 1) for seed in range(3)])


@pytest.mark.parametrize(("reader", "restored"), [("read x <", 0), ("(read x) <", 0), ("cat", 1)])
def test_a_copy_that_has_seen_its_mappings_is_not_used(snapshots, echo, reader, restored):
    loaded = echo(
        systems={"s": system(command=f"sh -c 'sleep 2; {reader} /proc/self/maps; sleep 9'")}, workload=[], **branch(1)
    )
    assert snapshots.run(loaded, 1, FACTS) == snapshots.run(loaded, 1, FACTS)
    assert snapshots.restored == restored


SPINS = "pthread_t t; usleep(990000); pthread_create(&t, 0, spin, 0); usleep(20000); go = 1; pthread_join(t, 0);"
SPANS = """int how = MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED; char *p = mmap((void *)(1 << 28), 4096, 3, how, -1, 0);
    *p = 1; sleep(2); mmap(p + 4096, 4096, 3, how, -1, 0); go = mremap(p, 8192, 16384, 1) == p;"""
GROWS = """int fd = memfd_create("", 0); go = pwrite(fd, "A", 1, 9000); char *p = mmap(0, 4096, 3, MAP_SHARED, fd, 0);
    close(fd); sleep(2); p = mremap(p, 4096, 16384, 1); go = p[9000];"""


@pytest.mark.parametrize(("body", "restored"), [(SPINS, 1), (SPANS, 0), (GROWS, 0)], ids=["spins", "spans", "grows"])
def test_what_only_the_real_kernel_knows_is_copied_or_refused(snapshots, project, echo, body, restored):
    headers = "".join(f"#include <{name}.h>\n" for name in ("fcntl", "pthread", "stdio", "sys/mman", "unistd"))
    source = f"""{headers} volatile int go; void *spin(void *_) {{ while (!go) {{}} return _; }}
        int main() {{ {body} dprintf(1, "%d", go); sleep(9); }}"""
    subprocess.run(["cc", "-D_GNU_SOURCE", "-pthread", "-xc", "-"], input=source, text=True, check=True)
    loaded = echo(systems={"s": system(command="./a.out")}, workload=[], **branch(1))
    assert snapshots.run(loaded, 1, FACTS) == snapshots.run(loaded, 1, FACTS)
    assert snapshots.restored == restored


def test_the_ended_processes_of_a_copy_are_reaped_while_it_runs(snapshots, echo):
    loaded = echo(systems={"s": system(command="sh -c 'while echo x; do sleep 0.1; done'")}, workload=[], **branch(1))
    listing, own = Path(f"/proc/{os.getpid()}/task/{os.getpid()}/children"), os.getpid()

    def are_reaped(_):
        for _ in range(50):
            if len(listing.read_text().split()) <= before + 1:
                return os.getpid() != own
            time.sleep(freezing._POLL_S)
        return False

    for _ in range(2):
        snapshots.run(loaded, 1, FACTS)
    before = len(children())
    assert snapshots.run(loaded, 1, are_reaped)


def test_a_repetition_has_a_time_limit_of_its_own(snapshots, echo):
    loaded, limits = ticker(echo, **branch(1)), []
    snapshots.run(loaded, 1, FACTS)
    snapshots.run(loaded, 1, FACTS, limit=lambda: nullcontext(limits.append(snapshots.restored)))
    assert limits == [0, 1]


@pytest.mark.parametrize("is_copy", [False, True])
def test_a_program_in_a_busy_loop_ends_at_the_time_limit(snapshots, project, echo, monkeypatch, is_copy):
    project.write(spin="import time\ndef main():\n    time.sleep(2)\n    while time.time() > 2e9: sum(range(10**11))")
    options = {"systems": {"s": system(main="spin:main")}, "workload": [], "reseed": [{"at": "1s", "seed": 1}]}
    for _ in range(2):
        snapshots.run(echo(**options), 1, FACTS)
    loaded = echo(**options, faults=[{"at": "1500ms", "clock": {"jump": "87600h"}}])
    with (project.folder / "pids").open("w+", buffering=1) as pids:
        adopt = Channel.adopt
        monkeypatch.setattr(Channel, "adopt", lambda self, pid: (pids.write(f"{pid}\n"), adopt(self, pid)))
        assert "wall time" in worker.run_seed(loaded, 1, timeout_s=1, snapshots=snapshots if is_copy else None).detail
    for pid in map(int, (project.folder / "pids").read_text().split()):
        deadline = time.monotonic() + 20
        with suppress(ProcessLookupError, FileNotFoundError):
            while Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2][0] not in "ZX":
                time.sleep(0.01)
                if time.monotonic() > deadline:
                    os.kill(pid, signal.SIGKILL)
                    pytest.fail("it was still running")


@pytest.mark.parametrize("how", [{"main": "work:main"}, {"command": "python -S /app/work.py"}])
def test_the_processor_time_of_a_run_includes_its_programs(snapshots, project, echo, how):
    main = "def main():\n    time.sleep(2)\n    print(sum(range(15_000_000)), flush=True)\n    time.sleep(99)"
    project.write(work=f"import time\n{main}\nif __name__ == '__main__': main()")
    loaded, began_s = echo(systems={"s": system(**how)}, workload=[], **branch(1)), time.thread_time()
    sum(range(15_000_000))
    work_s = time.thread_time() - began_s
    for _ in range(3):  # straight, both, and only as a copy
        began_s = time.thread_time()
        assert worker.run_seed(loaded, 1, snapshots=snapshots).cpu_s - (time.thread_time() - began_s) > work_s / 3
    assert snapshots.restored == 2


# The commands that use them.


@pytest.fixture
def restored(monkeypatch):
    """The times of the snapshots that runs of this process have started from."""
    times, best_for = [], Snapshots._best_for

    def spy(self, course):
        assert not self.refusals
        best = best_for(self, course)
        times.extend([best.at_ns] if best else [])
        return best

    monkeypatch.setattr(Snapshots, "_best_for", spy)
    return times


def ticker(echo, **more):
    """It fails if it is started again after its fourth tick."""
    script = "[ -e 4 ] && echo PANIC; for n in 1 2 3 4; do sleep 0.4; : > $n; done; echo done; sleep 99"
    return echo(systems={"s": system(command=["sh", "-c", script])}, workload=[], **more)


def restored_by_worker():
    return sum(one.restored for one in worker._snapshots.values())


@pytest.mark.filterwarnings("ignore")
def test_a_sweep_on_dask_uses_them_and_frees_them(echo, monkeypatch):
    distributed = pytest.importorskip("distributed")
    spec, counts = SweepSpec(ticker(echo, boot_seed=1), range(22)), []
    options = {"n_workers": 1, "threads_per_worker": 1, "dashboard_address": None, "host": "127.0.0.1"}
    with distributed.LocalCluster(**options) as cluster, distributed.Client(cluster) as client:
        address = f"dask:{cluster.scheduler_address}"
        rows = sweep(spec, address, None, lambda _: counts.extend(client.run(restored_by_worker).values())).rows
        assert (max(counts), *client.run(restored_by_worker).values()) == (21, 0)
    monkeypatch.setenv("SEEDSTORM_SNAPSHOTS", "0")
    assert [row.fingerprint for row in rows] == [row.fingerprint for row in sweep(spec, "serial").rows]


def test_shrinking_and_futures_give_what_they_give_without_them(echo, restored, monkeypatch):
    pauses = [{"at": f"{at}ms", "for": "5ms", "pause": {}} for at in (1000, 1300, 1900)]
    loaded = ticker(echo, faults=[*pauses, {"at": "2s", "for": "5ms", "crash": {"disk": "keep"}}])

    def results():
        return shrink(loaded, 1, budget=ShrinkBudget(runs=15)).case, futures_of(sim.run(loaded), 3, ["1500ms"])

    with_snapshots = results()
    assert len(restored) > 8
    assert 1500 * MS in restored
    assert not worker._snapshots
    monkeypatch.setenv("SEEDSTORM_SNAPSHOTS", "0")
    assert results() == with_snapshots


def test_a_search_branches_behind_a_new_line_and_finds_what_seeds_miss(echo, restored):
    script = "[ -e open ] && echo PANIC; sleep 2; : > open; echo compacting; sleep 0.002; rm open; sleep 99"
    nemesis = {"every": "2400ms", "for": "1ms", "kinds": {"kill": 1}, "max_down": 1}
    systems = {"s": system(command=["sh", "-ec", script])}
    loaded = echo(systems=systems, workload=[], nemesis=nemesis, duration="4s")
    (finding,) = search(loaded, "branches", 60, stop_checks=()).findings
    assert finding.case.data["reseed"]
    assert max(restored) >= 2 * SECOND
    assert sim.run(finding.case.load(), finding.case.seed).fingerprint == finding.row.fingerprint
