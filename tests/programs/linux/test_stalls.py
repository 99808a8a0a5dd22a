"""The fault `stall`: it finds races, repeats, stays within its share, and harms no correct program."""

import json
import re
import shutil
from contextlib import contextmanager
from pathlib import Path

import pytest

from benchmarks.races.__main__ import build
from sim import run
from sim.cli import main
from sim.explore.case import case_of
from sim.programs.abi.elf import ElfHeader
from sim.programs.linux.x86_64 import code_index
from sim.scenario.choices import with_seed_choices
from sim.scenario.errors import ScenarioErrors
from sim.scenario.loader import load
from sim.scenario.plan import draw_plan
from sim.world.quantities import DURATION
from sim.world.units import MS, SECOND
from tests.programs.containers.building import in_container
from tests.programs.linux.running import compile_c, needs_linux, on_node, output

pytestmark = needs_linux

EAGER = {"places": "atomics", "longest": "30ms", "share": "100%"}
BUSY = r"""
    pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; long total;
    void request(void);
    void *work(void *_) { for (int i = 0; i < ROUNDS; i++) usleep(1000), request(); return 0; }
    void serve(void) { pthread_t other; pthread_create(&other, 0, work, 0); work(0); pthread_join(other, 0); }
"""
COUNTS = "void request(void) { pthread_mutex_lock(&lock); total++; pthread_mutex_unlock(&lock); }"


@pytest.fixture(scope="module")
def races(tmp_path_factory):
    return {race.name: race for race in build(tmp_path_factory.mktemp("races"), ["c", "go", "java", "make-folder"])}


def race_named(races, name):
    return races.get(name) or pytest.skip(f"no compiler for {name}")


def first_failure(scenario, seeds=60):
    return next(result for seed in range(1, seeds + 1) if (result := run(scenario, seed)).verdict == "fail")


def stalls_of(result):
    return [stall for entry in result.plan if "stall" in entry for stall in entry["stall"].get("only", ())]


def stalled(binary, seed=1, duration="5s", **options):
    return on_node(
        [binary], seed=seed, folder=binary.parent, duration=duration, faults=[{"at": "0s", "stall": options}]
    )


def write_scenario(folder, command, **top):
    system = {"model": "program", "parameters": {"command": command, "supervisor": "never"}}
    scenario = {"version": 3, "name": "race", "duration": "5s", "settle": "4s", "systems": {"app": system}}
    more = {"faults": [{"at": "0s", "stall": {}}], "checks": [{"never-prints": "BUG"}]}
    (folder / "race.yaml").write_text(json.dumps(scenario | more | top))
    return str(folder / "race.yaml")


# Finding.


@pytest.mark.parametrize("name", ["c two-files", "c lost-update", "go get-or-create", "python make-folder", "java"])
def test_stalls_find_a_race_that_its_seed_and_its_plan_repeat(races, name):
    race = race_named(races, name)
    failure = first_failure(scenario := race.scenario())
    listed = case_of(scenario, failure.seed).with_faults(list(failure.plan)).load()
    assert failure.fingerprint == run(scenario, failure.seed).fingerprint == run(listed, failure.seed).fingerprint
    assert run(race.scenario(has_stalls=False), failure.seed).verdict == "pass"
    assert run(race.scenario(is_fixed=True), failure.seed).verdict == "pass"


@pytest.mark.parametrize("name", ["c lock-order", "c missed-wakeup", "c lock-file", "go read-twice"])
def test_a_fixed_program_passes(races, name):
    results = [run(race_named(races, name).scenario(is_fixed=True), seed) for seed in range(1, 7)]
    assert all(result.verdict == "pass" and "done" in output(result) for result in results)
    assert sum(len(stalls_of(result)) for result in results) > 10


def test_a_stripped_static_binary_stalls_at_its_atomics(tmp_path):
    binary = compile_c(BUSY + COUNTS + "int main() { serve(); }", tmp_path, "-DROUNDS=50", "-static", "-s")
    places = {stall["place"] for stall in stalls_of(stalled(binary, **EAGER))}
    assert places
    assert all(place.startswith("program+0x") for place in places)


def test_the_faults_own_seed_gives_one_run_other_thread_orders(races):
    binary = races["c lost-update"].folder / "races-c"
    runs = [
        on_node([binary, "lost-update", "fixed"], folder=binary.parent, faults=[{"at": "0s", "stall": {"seed": seed}}])
        for seed in (1, 1, 2)
    ]
    assert stalls_of(runs[0]) == stalls_of(runs[1]) != stalls_of(runs[2])


# Bounds.


def test_stalls_keep_to_their_share_of_time(tmp_path):
    binary = compile_c(BUSY + COUNTS + "int main() { serve(); }", tmp_path, "-DROUNDS=3000")
    result = stalled(binary, duration="3s", longest="30ms", share="5%")
    assert 130 * MS < sum(DURATION.parse(stall["for"]) for stall in stalls_of(result)) <= 3 * SECOND // 20 + 130 * MS


def test_a_listed_stall_delays_a_call_and_ends_when_the_fault_heals(tmp_path):
    binary = compile_c('int main() { usleep(10000); write(1, "late\\n", 5); }', tmp_path)
    stall = {"only": [{"place": "write", "for": "2s"}]}
    times = [
        on_node([binary], faults=[{"at": "0s", **span, "stall": stall}]).printed[0][0] for span in ({}, {"for": "1s"})
    ]
    assert [time // (100 * MS) for time in times] == [20, 10]


def test_a_listed_stall_that_is_never_made_has_a_note(tmp_path):
    only = [{"place": place, "for": "1ms"} for place in ("wirte", "program+0x10")]
    only.append({"at": "500ms", "place": "fsync", "for": "1ms"})  # the program sleeps from before this time on
    faults = [{"at": "0s", "for": "1s", "stall": {"only": only}}]
    notes = " ".join(on_node([compile_c("int main() { sleep(2); }", tmp_path)], faults=faults).notes)
    assert "did you mean 'write'?" in notes
    assert "program+0x10 was not made" in notes
    assert "fsync was not made" in notes


def test_a_test_command_that_fails_under_stalls_is_a_failure_or_has_a_note(races, tmp_path):
    shutil.copy(races["c two-files"].folder / "races-c", tmp_path)
    command = ["sh", "-c", "cd $(mktemp -d) && /app/races-c two-files"]
    top = {"checks": [], "faults": [{"at": "0s", "stall": {"nodes": "clients"}}]}
    strict, lenient = (
        load(write_scenario(tmp_path, "sleep 1000", **top, tests={"singleton": command, "must_pass": rule}))
        for rule in ("always", "after-faults")
    )
    failure = first_failure(strict)
    assert "pass" in {run(strict, seed).verdict for seed in range(1, 9)}
    assert "test-commands" in [verdict.check for verdict in failure.checks if verdict.status == "fail"]
    assert any("must_pass: always" in " ".join(run(lenient, seed).notes) for seed in range(1, 20))


def test_a_program_with_one_thread_is_not_counted_as_stalled(tmp_path):
    result = stalled(compile_c('int main() { for (;;) usleep(50000), write(1, "x\\n", 2); }', tmp_path))
    assert stalls_of(result) == []
    assert not any("stall" in row.kinds for row in result.exposure)


def test_stalls_go_on_after_a_crash_behind_a_call(races):
    binary = races["c two-files"].folder / "races-c"
    crash = {"after": {"call": "write", "nth": 20}, "for": "100ms", "crash": {"nodes": "n1"}}
    options = {"folder": binary.parent, "duration": "5s", "faults": [{"at": "0s", "stall": EAGER}, crash]}
    first, again = (on_node([binary, "lock-order-log", "fixed"], **options) for _ in range(2))
    restart_ns = next(fault.heal_ns for fault in first.fired if fault.kind == "crash")
    assert {DURATION.parse(stall["at"]) > restart_ns for stall in stalls_of(first)} == {False, True}
    assert (output(first), first.fingerprint) == (["done"], again.fingerprint)


def test_a_program_in_a_container_stalls(races, tmp_path):
    files = {"races": (races["c lost-update"].folder / "races-c").read_bytes()}
    top = {"faults": [{"at": "0s", "stall": EAGER}], "settle": "1s"}
    result = in_container(tmp_path, "exec /races lost-update", files, top=top)
    assert output(result) == ["BUG a deposit is lost"]
    assert "lost_update" in {stall["function"] for stall in stalls_of(result)}


# Code that changes.


def test_breakpoints_leave_a_replaced_mapping_alone(tmp_path):
    compile_c("long n; void add(void) { __sync_add_and_fetch(&n, 1); }", tmp_path, "-shared", "-fPIC").rename(
        tmp_path / "add.so"
    )
    source = r"""
        #include <dlfcn.h>
        void (*add)(void);
        void request(void) { add ? add() : (void)getppid(); }
        int main() {
            add = dlsym(dlopen("/app/add.so", RTLD_NOW), "add");
            char *page = (char *)((long)add & -4096), copy[4096];
            pread(open("/app/add.so", O_RDONLY), copy, 4096, 4096);
            for (int i = 8; i < 4096; i++) if (copy[i - 8] == (char)0xf0) copy[i] ^= 1; /* the instruction stays */
            serve();
            add = 0;
            mmap(page, 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0);
            memcpy(page, copy, 4096);
            serve();
            printf("%d\n", memcmp(page, copy, 4096)), fflush(0), _exit(0);
        }
    """
    binary = compile_c(BUSY + source, tmp_path, "-DROUNDS=30")
    results = [stalled(binary, seed, **EAGER) for seed in range(1, 6)]
    assert [output(result) for result in results] == [["0"]] * 5
    assert any(stall["place"].startswith("add.so+") for result in results for stall in stalls_of(result))


def test_a_library_that_replaces_another_gets_its_own_breakpoints(tmp_path):
    for name, step in (("one", "__sync_add_and_fetch(&n, 1)"), ("two", "getppid(), __sync_add_and_fetch(&n, 2)")):
        compile_c(f"long n; void add(void) {{ {step}; }}", tmp_path, "-shared", "-fPIC").rename(tmp_path / f"{name}.so")
    source = r"""
        #include <dlfcn.h>
        void (*add)(void);
        void request(void) { add(); }
        void *use(char *path) {
            void *library = dlopen(path, RTLD_NOW), *n = dlsym(library, "n");
            add = dlsym(library, "add"), serve(), printf("%ld\n", *(long *)n), dlclose(library);
            return n;
        }
        int main() { use("/app/one.so"); printf("%d\n", use("/app/one.so") == use("/app/two.so")); }
    """
    result = stalled(compile_c(BUSY + source, tmp_path, "-DROUNDS=30"), 2, **EAGER)
    assert (sorted(output(result)[:3]), output(result)[3]) == (["120", "60", "60"], "1")
    assert {"one.so", "two.so"} <= {stall["place"].partition("+")[0] for stall in stalls_of(result)}


def test_a_forked_child_and_a_spin_lock_survive_breakpoints(tmp_path):
    source = r"""
        int held;
        void request(void) { while (__sync_lock_test_and_set(&held, 1)); total++; __sync_lock_release(&held); }
        int main() { serve(); if (fork()) wait(0); serve(); printf("%ld\n", total); }
    """
    binary = compile_c(BUSY + source, tmp_path, "-DROUNDS=10")
    for seed in (1, 2, 3):
        result = stalled(binary, seed, **EAGER)
        assert output(result) == ["40", "40"]
        assert result.fingerprint == stalled(binary, seed, **EAGER).fingerprint


def test_a_damaged_file_is_scanned_without_an_error(tmp_path):
    data = compile_c(
        BUSY + COUNTS + "int main() { __sync_add_and_fetch(&total, 1); }", tmp_path, "-DROUNDS=1"
    ).read_bytes()
    sections_at = ElfHeader.unpack(data).e_shoff
    damaged = [data[:size] for size in (20, 100, len(data) // 2, sections_at + 100)]
    damaged += [data[:at] + b"\xff" * 8 + data[at + 8 :] for at in (32, 40, 56, *range(sections_at, len(data), 8))]
    indexes = []
    for content in (data, *damaged):
        (tmp_path / "file").write_bytes(content)
        with (tmp_path / "file").open("rb") as file:
            indexes.append(code_index.scan(file.fileno()))
    assert indexes[0].atomics
    assert any(index.is_damaged for index in indexes)
    assert all(index.atomics.keys() <= indexes[0].atomics.keys() for index in indexes)


def test_a_scan_is_cached_and_a_damaged_entry_is_replaced(tmp_path, monkeypatch):
    binary = compile_c("long n; int main() { __sync_add_and_fetch(&n, 1); }", tmp_path)
    monkeypatch.setattr(code_index, "cache_folder", lambda: tmp_path)
    scans = []

    @contextmanager
    def open_file():
        scans.append(binary)
        with binary.open("rb") as file:
            yield file.fileno()

    def index():
        monkeypatch.setattr(code_index, "_kept", {})
        return code_index.index_of("abc", open_file)

    assert (index() == index(), len(scans)) == (True, 1)
    next((tmp_path / "code").iterdir()).write_bytes(b"\x81junk")
    assert (len(index().atomics), len(scans)) == (1, 2)


@pytest.mark.parametrize(
    ("symbol", "name"),
    [
        ("_ZN5races10over_limit17h7e5b0a1fbca10eeaE", "races::over_limit"),
        ("_RNvMs1_NtCsjrHSEGnQ3l9_3std4syncNtB5_5Mutex4lock", "std::sync::Mutex::lock"),
        ("_ZNSt5mutex4lockEv", "std::mutex::lock"),
    ],
)
def test_a_mangled_symbol_is_shown_as_its_path(symbol, name):
    assert code_index.CodeIndex(starts=[0], ends=[1], names=[symbol.encode()]).function_at(0) == name


@pytest.mark.parametrize("digits", [20, 5000])
@pytest.mark.parametrize("start", ["_ZN5races", "_RNvC5races"])
def test_a_huge_length_in_a_mangled_symbol_ends_its_path(start, digits):
    symbol = f"{start}{'9' * digits}lockE".encode()
    assert code_index.CodeIndex(starts=[0], ends=[1], names=[symbol]).function_at(0).startswith("races::")


# Shrinking and explaining.


def test_shrink_explain_and_the_page_name_the_stall_that_matters(races, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    shutil.copy(race_named(races, "go get-or-create").folder / "races-go", tmp_path)
    file = write_scenario(tmp_path, "/app/races-go get-or-create")
    results = (run(load(file), seed) for seed in range(1, 100))
    seed = next(str(result.seed) for result in results if result.verdict == "fail" and len(stalls_of(result)) > 2)
    sentence = r"thread \d+ stood still for \S+ in .{1,6}main\.getOrCreate.{1,7} \(races\.go:\d+\).* ran .{1,6}main\."

    main(["shrink", file, "--seed", seed, "--json", "--jobs", "1"])
    shrunk = json.loads(capsys.readouterr().out)
    assert 1 <= shrunk["after"]["stalls"] <= 2 < shrunk["before"]["stalls"]
    main(["explain", file, "--seed", seed, "--json"])
    assert re.search(sentence, " ".join(json.loads(capsys.readouterr().out)["stalls"]))
    main(["report", file, "--seed", seed, "--explain", "-o", "page.html"])
    assert re.search(sentence, Path("page.html").read_text())


# The nemesis.


def drawn(tmp_path, seeds=60, **top):
    """Return (has stalls, processors) for each seed."""
    loaded = load(write_scenario(tmp_path, "sleep 100", **{"faults": [], "nemesis": "auto", **top}))
    scenarios = [(with_seed_choices(loaded, seed).scenario, seed) for seed in range(seeds)]
    return [
        (any(fault.fault.verb == "stall" for fault in draw_plan(scenario, seed, 1).faults), parameters.get("cpus", 1))
        for scenario, seed in scenarios
        for parameters in [scenario.systems["app"].parameters]
    ]


def test_auto_stalls_some_seeds_from_version_3_on(tmp_path):
    assert set(drawn(tmp_path)) >= {(False, 1), (True, 1), (True, 2)}
    assert set(drawn(tmp_path, nemesis={"keep": ["cpus"]})) == {(False, 1), (True, 1)}
    assert set(drawn(tmp_path, nemesis={"except": ["stall"]})) == set(drawn(tmp_path, version=2)) == {(False, 1)}
    assert (True, 1) in drawn(tmp_path, version=2, nemesis={"auto": True, "stalls": "50%"})


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"longest": "0s"}, "more than 0s"),
        ({"places": "locks"}, "atomics"),
        ({"only": [], "share": "5%"}, "remove `share`"),
        ({"only": [{"place": "libc+12", "for": "1ms"}]}, "a system call"),
    ],
)
def test_a_bad_option_is_named(tmp_path, options, message):
    with pytest.raises(ScenarioErrors, match=message):
        load(write_scenario(tmp_path, "sleep 1", faults=[{"at": "0s", "stall": options}]))


def test_openmp_threads_get_a_note_on_what_to_set(tmp_path):
    source = 'int main(int n, char **words) {\n#pragma omp parallel num_threads(atoi(words[1]))\nputs("x"); }'
    binary = compile_c(source, tmp_path, "-fopenmp")
    notes = [" ".join(on_node([binary, threads]).notes) for threads in (1, 2)]
    assert ["OMP_NUM_THREADS=1" in note for note in notes] == [False, True]
