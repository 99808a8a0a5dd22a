"""Memory limits and the fault `oom`."""

import pytest

import sim
from sim.scenario.errors import ScenarioErrors
from sim.scenario.plan import draw_plan
from sim.world.units import SECOND
from tests.programs.linux.running import needs_linux
from tests.programs.services.running import lines, system

pytestmark = needs_linux

POOL = """
    import os, sys, threading, time

    def worker(kind):
        if kind == "large":
            memory = bytearray(40 << 20)
        elif kind == "threads":  # their stacks are larger than that, but unused
            for _ in range(12):
                threading.Thread(target=time.sleep, args=(99,)).start()
        elif kind == "willing":
            open("/proc/self/oom_score_adj", "w").write("500")
        time.sleep(99)

    kinds = {os.fork() or worker(kind): kind for kind in sys.argv[1:]}
    while True:
        pid, status = os.wait()
        print(kinds[pid], os.waitstatus_to_exitcode(status), flush=True)
"""


def shell(script, **parameters):
    return {"app": system(command=["sh", "-c", script], **parameters)}


def test_a_limit_shows_in_proc_and_the_cgroup(project):
    script = "cat /sys/fs/cgroup/memory.max; head -1 /proc/meminfo; getconf _PHYS_PAGES; grep -c cgroup2 /proc/mounts"
    limited = project.run(version=3, systems=shell(f"{script}; sleep 9", memory="256MiB"))
    assert [line.split() for line in lines(limited)] == [["268435456"], ["MemTotal:", "262144", "kB"], ["65536"], ["1"]]
    assert lines(project.run(version=3, systems=shell("ls /sys/fs/cgroup; grep Mem /proc/meminfo; sleep 9"))) == [
        "MemTotal:        8388608 kB", "MemFree:         4194304 kB", "MemAvailable:    4194304 kB",
    ]  # fmt: skip


def test_pressure_rises_before_the_kill_and_the_cgroup_counts_it(project):
    watch = (
        "read used < memory.current; read _ recent _ < memory.pressure; echo $used $recent `grep _kill memory.events`"
    )
    script = (
        f"cd /sys/fs/cgroup; (echo 1000 > /proc/self/oom_score_adj; exec sleep 99) & while sleep 1; do {watch}; done"
    )
    fault = {"at": "1500ms", "oom": {"pressure": "2s"}}
    result = project.run(version=3, duration="5s", systems=shell(script, memory="1GiB"), faults=[fault])
    rows = [line.split() for line in lines(result)]
    assert [round(int(row[0]) / 2**30 * 4) for row in rows] == [0, 1, 3, 0]
    assert [round(float(row[1].removeprefix("avg10="))) for row in rows] == [0, 3, 8, 0]
    assert [row[3] for row in rows] == ["0", "0", "0", "1"]


@pytest.mark.parametrize("kinds", [["large", "threads", "small"], ["willing", "large"]])
def test_the_victim_is_the_largest_process_after_its_adjustment(project, kinds):
    project.write(pool=POOL)
    app = system(command=["python", "-S", "/app/pool.py", *kinds], memory="512MiB")
    loaded = project.load(version=3, duration="3s", systems={"app": app}, faults=[{"at": "1s", "oom": {}}])
    result = sim.run(loaded)
    assert [(at // SECOND, line) for at, _, line in result.printed] == [(2, f"{kinds[0]} -9")]
    assert sim.run(loaded).fingerprint == result.fingerprint


def test_a_python_program_is_killed_once_when_the_fault_heals_early(project):
    project.write(idle="import time\ndef main():\n    print('up')\n    time.sleep(99)")
    fault = {"at": "1s", "for": "1s", "oom": {"pressure": "3s"}}
    result = project.run(version=3, duration="7s", systems={"app": system(main="idle:main")}, faults=[fault])
    assert [at // SECOND for at, _, _ in result.printed] == [0, 3]


def test_auto_draws_it_only_under_a_limit(project):
    def verbs(**parameters):
        scenario = project.load(version=3, systems=shell("sleep 9", **parameters), nemesis="auto").scenario
        return {planned.fault.verb for seed in range(8) for planned in draw_plan(scenario, seed, 1).faults}

    assert verbs(memory="1GiB") - verbs() == {"oom"}


def test_a_limit_needs_a_linux_program_and_some_size(project):
    with pytest.raises(ScenarioErrors, match="applies only to a program that is given as `command` or `container`"):
        project.load(systems={"app": system(main="json", memory="1GiB")})
    with pytest.raises(ScenarioErrors, match="expected at least 6MiB"):
        project.load(systems=shell("sleep 9", memory="512B"))
