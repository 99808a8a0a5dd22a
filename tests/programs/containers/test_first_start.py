"""`first_start: once`: one run with and without the cache, and a new first start whenever one of its inputs changes."""

import json
import os
import shutil
import subprocess
import sys
from operator import attrgetter

import pytest

from sim import run
from sim.programs.containers.pins import PINS
from sim.programs.linux.first_start import cache, simulation
from sim.world.crash_site import ModelCrash
from tests.programs.containers.building import base, layer, lines, scenario, write_layout

FACTS = attrgetter("fingerprint", "verdict", "printed", "notes")
RUN_BEGINS = (0, "", "the lines of the first start end here")
SERVE = "trap 'echo stopped >> /v/log; exit' TERM; echo up; while :; do sleep 100 & wait; done"
INITIALISE = """[ -e /v/id ] || { read -r id < /proc/sys/kernel/random/boot_id; echo $id > /v/id; %s; }
read -r id < /v/id; echo $id; """


@pytest.fixture(autouse=True)
def simulated(tmp_path, monkeypatch):
    """The nodes of each first start that was not found in a cache."""
    calls, simulate = [], simulation._simulate

    def spy(world, chosen, *rest):
        calls.append([*chosen])
        return simulate(world, chosen, *rest)

    def mark(world, *rest, restore=simulation._restore):
        restore(world, *rest)
        world.printed.append(RUN_BEGINS)

    monkeypatch.setattr(simulation, "_simulate", spy)
    monkeypatch.setattr(simulation, "_restore", mark)
    monkeypatch.setattr(cache, "cache_folder", lambda: tmp_path / "cache")
    monkeypatch.setattr(cache, "_REMEMBERED_MAX", 0)  # each run is as if in a new process
    (tmp_path / "cache").mkdir()
    write_layout(tmp_path / "images", [base(), layer({"etc/conf": "old\n", "etc/gone": "", "srv/a": "a\n"})])
    return calls


def container(script, **more):
    return {"model": "program", "parameters": {"container": "app", "command": ["sh", "-c", script], **more}}


def store(once=":", always=":", **more):
    return container(f"{INITIALISE % once}{always}; {SERVE}", **{"volumes": ["/v"], "ready": "up", **more})


def project(folder, systems=None, **top):
    return scenario(folder, **{"version": 3, "duration": "1s", "systems": systems or {"db": store()}, **top})


def in_run(result):
    return lines(result)[result.printed.index(RUN_BEGINS) + 1 if RUN_BEGINS in result.printed else 0 :]


def entries(folder):
    return sorted((folder / "cache").glob("*/*.zip"))


def test_a_run_is_the_same_with_a_cold_a_warm_and_no_cache(tmp_path, simulated, monkeypatch):
    loaded = project(tmp_path, faults=[{"at": "100ms", "for": "100ms", "crash": {}}])
    cold, warm = run(loaded), run(loaded)
    assert simulated == [["n1"]]
    monkeypatch.setenv(cache.SIZE_VARIABLE, "0")
    assert FACTS(cold) == FACTS(warm) == FACTS(run(loaded))
    assert len(simulated) == 2


def test_no_seed_changes_the_first_start_but_each_has_its_own_without_the_option(tmp_path, simulated):
    def ids(**top):
        return {in_run(run(project(tmp_path, **top), seed))[0] for seed in (1, 100)}

    assert (len(ids()), len(simulated)) == (1, 1)
    assert [len(ids(**top)) for top in ({"version": 2}, {"first_start": "every-run"}, {"count_from": "boot"})] == [
        2
    ] * 3
    assert len(simulated) == 1


def test_the_run_finds_every_kind_of_change_as_after_a_restart(tmp_path):
    (tmp_path / "bound").mkdir()
    for name in ("kept", "changed", "removed"):
        (tmp_path / "bound" / name).write_text(f"{name}\n")
    once = """echo new >> /etc/conf; rm /etc/gone /b/removed; mv /srv/a /srv/b; echo more >> /b/changed
        mkdir -p /v/d/e; ln /v/id /v/d/hard; ln -s ../id /v/d/soft; : > "/v/$(printf '\\377')"
        chown ann:staff /v/d /bin/id; chmod 4711 /bin/id; cat /bin/ls > /v/ls; chmod +x /v/ls"""
    always = """stat -c '%n %a %U:%G %h %s %F' /etc/conf /srv/* /v/d/* /v/d /bin/id /b/*; /v/ls -b /v /b /srv
        [ -e /etc/gone ] || cat /etc/conf /srv/b /b/* /t; : > /v/log"""
    systems = {"db": store(once, always, binds=["bound:/b", {"target": "/t", "text": "text\n"}])}
    restart = [{"at": "100ms", "for": "100ms", "crash": {"disk": "keep"}}]
    restarted = lines(run(project(tmp_path, systems, first_start="every-run", faults=restart)))
    found = in_run(run(project(tmp_path, systems)))
    assert {"/bin/id", "more", "new", "text", "hard"} <= {
        line.split()[0].rpartition("/d/")[2] for line in found if line
    }
    assert found[1:] == restarted[restarted.index("up") + 2 :]


def test_servers_are_stopped_with_their_signal_and_their_disks_are_durable(tmp_path):
    cut = [{"at": "1ms", "for": "100ms", "crash": {"disk": "lose-unsynced"}}]
    result = run(project(tmp_path, {"db": store(always="cat /v/log")}, faults=cut))
    assert in_run(result).count("stopped") == 2


def test_a_wiped_disk_is_initialised_again(tmp_path):
    result = run(project(tmp_path, faults=[{"at": "100ms", "for": "100ms", "crash": {"disk": "wipe"}}]))
    first, _, second, _ = in_run(result)
    assert first != second


def test_each_input_renews_it_and_nothing_else_does(tmp_path, simulated):
    (tmp_path / "init/sub").mkdir(parents=True)
    (script := tmp_path / "init/sub/1.sh").write_text("echo 1")
    (tmp_path / "init/unread").mkdir()

    def is_renewed(folder=tmp_path, parameters=None, **top):
        before = len(simulated)
        run(project(folder, {"db": store("cat /i/sub/*", binds=["init:/i:ro"], **parameters or {})}, **top))
        return len(simulated) > before

    assert is_renewed()
    (tmp_path / "init/unread/file").write_text("")
    os.utime(script, (0, 0))
    shutil.copytree(tmp_path / "init", tmp_path / "elsewhere/init")
    assert not is_renewed(tmp_path / "elsewhere")
    assert not is_renewed(duration="2s", nemesis="auto", network={"latency": "5ms"}, machines={"disk": "hdd"})
    script.write_text("echo 2")
    assert is_renewed()
    script.chmod(0o755)
    assert is_renewed()
    script.with_name("2.sh").write_text("")
    assert is_renewed()
    assert is_renewed(parameters={"environment": {"A": "1"}})
    assert is_renewed(date="2030-01-01")
    assert not is_renewed()
    write_layout(tmp_path / "images", [base()])
    PINS.clear()
    assert is_renewed()


def test_a_job_runs_once_and_checks_still_see_its_output(tmp_path, simulated):
    systems = {
        "fill": container("echo WRONG; echo filled > /srv/b", job=True),
        "web": container(
            "cat /www/*; sleep 99", depends_on=["fill"], binds=[{"target": "/www", "from_job": "fill:/srv"}]
        ),
    }
    for _ in range(2):
        result = run(project(tmp_path, systems, checks=[{"never-prints": "WRONG"}]))
        assert (in_run(result), result.verdict) == (["a", "filled"], "fail")
    assert simulated == [["fill/n1"]]


LISTEN = """import socket, signal, os
signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
server = socket.create_server(("", 7000))
while True:
    data = server.accept()[0].recv(9)
    print("got", data.decode(), flush=True)
    if os.environ["SYNCS"]:
        os.fsync(os.open("/v/data", os.O_CREAT | os.O_WRONLY))
"""


@pytest.mark.parametrize(("syncs", "runs"), [("1", []), ("", ["got row"])])
def test_a_job_whose_work_stays_in_memory_runs_every_time(tmp_path, debian, syncs, runs):
    def python(code, **more):
        return container("", container="debian", command=["python3", "-S", "-c", code], **more)

    systems = {
        "db": python(LISTEN, ready=7000, volumes=["/v"], environment={"SYNCS": syncs}),
        "seed": python(
            "import socket; socket.create_connection(('db', 7000)).send(b'row')", job=True, depends_on=["db"]
        ),
        "web": python("import time; time.sleep(99)", depends_on=["seed"]),
    }
    result = run(project(tmp_path, systems))
    assert in_run(result) == runs
    assert any("db/n1 syncs no file" in note for note in result.notes) == bool(runs)


def test_a_container_that_needs_a_stub_starts_in_every_run(tmp_path, debian):
    systems = {
        "db": store("curl --silent --max-time 1 stub", container="debian"),
        "stub": container("sleep 99", container="debian"),
    }
    assert any("because it contacts stub/n1" in note for note in run(project(tmp_path, systems)).notes)


ASSERTION = json.dumps({"antithesis_setup": {"status": "complete"}})


@pytest.mark.parametrize(
    ("script", "more", "reason"),
    [
        ("echo up; sleep 9999", {}, "it has not stopped 60s after its stop signal"),
        ("echo up; sleep 9999", {"init": True}, "it does not handle SIGTERM"),
        ("sleep 9999", {}, "it did not become ready"),
        (f"echo '{ASSERTION}' > /dev/antithesis; {SERVE}", {}, "it reports `setup_complete`"),
    ],
)
def test_a_server_that_could_be_left_half_done_takes_no_part(tmp_path, script, more, reason):
    systems = {"odd": container(f"[ -e /v/f ] && echo again; : > /v/f; {script}", volumes=["/v"], ready="up", **more)}
    result = run(project(tmp_path, systems | {"db": store()}, limits={"start": "2s"}))
    assert "again" not in lines(result)
    assert any(f"odd has its first start in every run, because {reason}" in note for note in result.notes)
    assert any(note.startswith("db had a first start") for note in result.notes)


def test_a_health_check_that_passes_early_does_not_cut_the_initialisation_short(tmp_path):
    once = "echo up; for n in 1 2 3 4 5; do sleep 1; echo $n > /v/n; done; sleep 12; echo all > /v/n"
    assert in_run(run(project(tmp_path, {"db": store(once, "cat /v/n")})))[1] == "all"


@pytest.mark.parametrize("damage", [lambda data: data[:-40], lambda data: data[:99] + bytes(9) + data[108:]])
def test_a_damaged_entry_is_made_again(tmp_path, simulated, damage):
    whole = run(loaded := project(tmp_path))
    (file,) = entries(tmp_path)
    file.write_bytes(damage(file.read_bytes()))
    assert [FACTS(run(loaded)) for _ in range(2)] == [FACTS(whole)] * 2
    assert len(simulated) == 2


def test_the_least_recently_used_entries_make_room(tmp_path, simulated, monkeypatch):
    def start(name):
        run(project(tmp_path, {"db": store(environment={"NAME": name})}))
        return len(simulated)

    start("a")
    size = entries(tmp_path)[0].stat().st_size
    monkeypatch.setattr(cache, "_limit_bytes", lambda: 5 * size // 2)
    assert [start(name) for name in "bacab"] == [2, 2, 3, 3, 4]
    assert len(entries(tmp_path)) == 2


def test_a_wrong_size_of_the_cache_is_named(tmp_path, monkeypatch):
    monkeypatch.setenv(cache.SIZE_VARIABLE, "2GB")
    with pytest.raises(ModelCrash, match="expected a number of megabytes, or 0 for no cache, found '2GB'"):
        run(project(tmp_path))


CHILD = """import sys, sim
from sim.programs.linux.first_start import simulation
simulate = simulation._simulate
simulation._simulate = lambda *given: print("simulated", file=sys.__stdout__) or simulate(*given)
print(sim.run("s.yaml").fingerprint)"""


def test_processes_share_one_first_start_and_the_cache_can_move(tmp_path):
    project(tmp_path, {"db": store("for n in 1 2 3 4 5 6 7 8 9; do ls -R /etc /bin; done; echo new >> /etc/conf")})

    def start(folder):
        variables = {**os.environ, "XDG_CACHE_HOME": str(tmp_path / folder)}
        return subprocess.Popen([sys.executable, "-c", CHILD], cwd=tmp_path, env=variables, stdout=subprocess.PIPE)

    words = [word for child in [start("one") for _ in range(3)] for word in child.communicate()[0].split()]
    shutil.copytree(tmp_path / "one/seedstorm/first-starts-1", tmp_path / "two/seedstorm/first-starts-1")
    shutil.rmtree(tmp_path / "one")
    words += start("two").communicate()[0].split()
    assert (len(words), words.count(b"simulated"), len(set(words))) == (5, 1, 2)


def test_a_job_that_has_run_still_holds_its_dependents_until_its_own_dependencies_are_ready(tmp_path):
    systems = {
        "db": store(always="sleep 2"),
        "migrate": container(":", job=True, depends_on=["db"]),
        "web": container("echo web; sleep 99", depends_on=["migrate"]),
    }
    assert in_run(run(project(tmp_path, systems)))[1:] == ["up", "web"]


def test_the_first_start_has_the_scenarios_date_and_the_run_follows_it(tmp_path):
    printed = lines(run(project(tmp_path, {"db": store(always=": > /v/now; stat -c %y /v/now")}, date="2030-01-01")))
    assert [line[:16] for line in printed if line.startswith("2030-")] == ["2030-01-01 00:00", "2030-01-01 00:01"]


def test_no_boot_repeats_the_random_bytes_of_the_first_start(tmp_path):
    always = "read -r id < /proc/sys/kernel/random/boot_id; echo $id"
    first, now, _ = in_run(run(project(tmp_path, {"db": store(always=always)}, boot_seed=0)))
    assert first != now


def test_a_file_that_only_the_first_start_has_read_counts_for_a_replay(tmp_path):
    (tmp_path / "init").mkdir()
    (tmp_path / "init/1.sql").write_text("")
    result = run(project(tmp_path, {"db": store("cat /i/1.sql", binds=["init:/i:ro"])}))
    assert result.host_files["/i/1.sql"] == str(tmp_path / "init/1.sql")


def test_an_entry_that_names_a_file_outside_its_binds_is_made_again(tmp_path, simulated):
    (tmp_path / "init").mkdir()
    run(loaded := project(tmp_path, {"db": store("ls /i", binds=["init:/i:ro"])}))
    (file,) = entries(tmp_path)
    entry = cache._load(file)
    entry.outcome.inputs.append(cache.Input((0, "/../s.yaml"), [], cache.version_of(str(tmp_path / "s.yaml"), ())))
    cache._store(file, entry, 1 << 30)
    run(loaded)
    assert len(simulated) == 2
