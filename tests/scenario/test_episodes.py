"""The episodes of `nemesis: auto`, and the phases of a workload."""

import json

import pytest

import sim
from benchmarks.finding.bugs import PROGRAMS
from sim.explore.case import case_of
from sim.explore.row import RunSummary
from sim.explore.shrinking.materialise import with_drawn_faults
from sim.explore.sweeps.needs import _FailingRun
from sim.faults.kinds import kinds_of
from sim.programs import Command, put_command
from sim.scenario.choices import with_seed_choices
from sim.scenario.errors import ScenarioErrors
from sim.scenario.loader import load_text
from sim.scenario.plan import draw_plan
from sim.world.units import SECOND

SERVICE = {
    "systems": {
        "db": {"model": "program", "parameters": {"main": "tests.programs.apps:serve"}},
        "web": {"model": "program", "parameters": {"main": "tests.programs.apps:serve", "depends_on": ["db"]}},
    }
}
RAFT = {"systems": {"kv": {"model": "raft"}}, "workload": {"mix": {"get": 1, "put": 1}}, "checks": ["linearizable"]}


def loaded(base, nemesis=None, **more):
    data = {"version": 2, "name": "a", "duration": "20s", "settle": "2s", **base, **more}
    data["nemesis"] = None if nemesis is False else {"auto": True, "episodes": True, **(nemesis or {})}
    return load_text(json.dumps(data), "a.yaml")


def drawn(given, seeds=range(24)):
    scenarios = {seed: with_seed_choices(given, seed).scenario for seed in seeds}
    servers = sum(entry.nodes for entry in given.scenario.systems.values())
    return [(scenario, draw_plan(scenario, seed, servers).faults) for seed, scenario in scenarios.items()]


def kinds(given):
    return {kind for _, faults in drawn(given) for planned in faults for kind in kinds_of(planned.fault)}


def test_a_service_meets_the_faults_of_services_unless_it_is_spared_their_kin():
    assert kinds(loaded(SERVICE)) >= {"deploy", "kill", "connection", "dns", "delay", "pause", "power-cut"}
    spared = kinds(loaded(SERVICE, {"except": ["crash", "partition"]}))
    assert not spared & {"deploy", "kill", "connection", "dns", "power-cut", "process-crash", "partition"}
    assert "deploy" not in kinds(loaded(SERVICE, {"except": ["deploy"]}))


def test_some_seeds_are_short_and_in_some_the_database_is_away_for_minutes():
    runs = drawn(loaded(SERVICE), (2, *range(4, 200, 8)))
    assert runs[0][0].duration == 11 * SECOND
    longest = max((faults[0] for _, faults in runs), key=lambda planned: planned.for_ns)
    assert longest.for_ns.low > 120 * SECOND
    assert "db/n1" in str(longest.as_entry())


@pytest.mark.parametrize("limits", [{"keep": ["surge"]}, {"except": ["crash", "partition"]}])
def test_a_run_grows_only_by_idle_time(limits):
    assert max(scenario.duration for scenario, _ in drawn(loaded(SERVICE, limits), (4, 12))) == 20 * SECOND


def test_the_search_for_needed_kinds_keeps_the_kind_of_a_power_cut():
    given = loaded(RAFT, False, faults=[{"at": "1s", "crash": {"disk": "lose-unsynced"}}])
    case = _FailingRun(given, RunSummary((), 1, "violation")).without([])
    assert case.load().scenario.faults[0].fault.disk == "lose-unsynced"


@pytest.mark.parametrize("base", [SERVICE, RAFT])
def test_the_limits_of_the_scenario_hold(base):
    limits = {"keep": ["duration", "phases", "boot_seed"], "start": "3s", "max_down": 0}
    for scenario, faults in drawn(loaded(base, limits)):
        assert (scenario.duration, scenario.boot_seed) == (20 * SECOND, None)
        assert not any(entry.phases for entry in scenario.workload)
        assert all(3 * SECOND <= one.at_ns < 18 * SECOND and not one.fault.max_unavailable(3) for one in faults)


@pytest.mark.parametrize("duration", ["1ms", "300ms", "3s"])
def test_any_duration_gives_a_valid_plan(duration):
    for seed in range(8):
        with_drawn_faults(case_of(loaded(SERVICE, duration=duration, settle="0s"), seed)).load()


def test_episodes_that_are_written_out_give_the_same_run():
    given = loaded(RAFT, settle="5s")
    for seed in (2, 4):
        result = sim.run(given, seed)
        assert result.verdict == "pass"
        assert sim.run(with_drawn_faults(case_of(given, seed)).load(), seed).fingerprint == result.fingerprint


def test_a_phase_reads_each_key_in_turn_or_has_its_own_rate():
    phases = [{"at": "1s", "for": "1s", "reads": True}, {"at": "2s", "for": "3s", "rate": "1/s"}]
    workload = {"clients": 1, "keys": 5, "mix": {"get": 1, "put": 9}, "phases": phases}
    steps = sim.run(loaded(RAFT, False, workload=workload, duration="6s")).steps
    reads, idle, after = ([step for _, at, step in steps if at // SECOND in span] for span in ([1], [2, 3, 4], [5]))
    assert {step.verb for step in reads} == {"get"}
    assert len({step.key for step in reads[:5]}) == 5
    assert len(idle) < 9 < 25 < len(after)


def test_a_phase_of_reads_needs_a_verb_that_reads():
    with pytest.raises(ScenarioErrors, match="expected get or read"):
        loaded(RAFT, workload={"mix": {"put": 1}, "phases": [{"at": "1s", "for": "1s", "reads": True}]})


@pytest.mark.parametrize(
    ("change", "seed"),
    [
        ("nemesis.except=[]", 1008),
        ("systems.main.parameters.bug=restart-forgets-lease", 1030),
        ("systems.main.parameters.bug=commit-any-ballot", 1000),
        ("systems.main.parameters.bug=snapshot-without-sessions", 1012),
    ],
)
def test_episodes_show_the_bugs_of_multi_paxos(change, seed):
    assert sim.run(PROGRAMS / "multipaxos.yaml", seed).verdict == "pass"
    assert [one.check for one in sim.run(sim.load(PROGRAMS / "multipaxos.yaml", (change,)), seed).failed] == [
        "linearizable"
    ]


def web_with(**parameters):
    web = {"model": "program", "parameters": {"command": "sleep 99", **parameters}}
    return {"systems": {**SERVICE["systems"], "web": web}}


def plans(given):
    return [faults for _, faults in drawn(given, (1, 2, 3, 5, 6, 7, 9, 10, 11))]


def test_a_dependency_may_be_written_as_a_word():
    assert plans(loaded(web_with(depends_on="db"))) == plans(loaded(web_with(depends_on=["db"])))


def test_a_deploy_leaves_a_program_the_grace_that_it_asks_for():
    faults = [one for plan in plans(loaded(web_with(depends_on="db", stop_grace="60s"))) for one in plan]
    assert {one.for_ns.low for one in faults if one.fault.verb == "deploy" and "web" in str(one.aim)} == {60 * SECOND}


def test_the_power_fails_just_before_a_stalled_disk_goes_on():
    faults = [one for plan in plans(loaded(SERVICE)) for one in plan]
    ends = {one.at_ns + one.fault.stall for one in faults if getattr(one.fault, "stall", None)}
    assert ends & {one.at_ns + 1 for one in faults if kinds_of(one.fault) == ("power-cut",)}


def test_no_phase_waits_for_a_fault_that_max_down_has_dropped():
    service = {**web_with(depends_on="db", client="tests.programs.apps:Client"), "workload": {"system": "web"}}
    assert any(scenario.workload[0].phases for scenario, _ in drawn(loaded(service)))
    assert not any(scenario.workload[0].phases for scenario, _ in drawn(loaded(service, {"max_down": 0})))


def test_only_the_seeds_of_a_long_sweep_share_their_boots():
    assert [scenario.boot_seed for scenario, _ in drawn(loaded(SERVICE), (1, 15, 16, 31, 32))] == [None, None, 1, 1, 2]


OWN = sim.Model("own", "a cluster", lambda system: put_command(system, Command(["sleep", "9"])))


def test_a_model_that_puts_programs_meets_their_episodes():
    assert "connection" in kinds(loaded({"systems": {"kv": {"model": f"{__name__}:OWN"}}}))


def test_only_a_store_that_stands_alone_is_crashed_as_it_starts():
    def relapses(base):
        faults = [one for plan in plans(loaded(base)) for one in plan if one.fault.verb == "crash"]
        return {one.at_ns + one.for_ns.low + 1 for one in faults} & {one.at_ns for one in faults}

    assert relapses({"systems": {"kv": {"model": f"{__name__}:OWN"}}})
    assert not relapses(SERVICE)


def test_options_that_do_nothing_are_not_passed_over():
    with pytest.raises(ScenarioErrors, match="changes nothing"):
        loaded(RAFT, workload={"phases": [{"at": "1s", "for": "1s"}]})
    workload = {"phases": [{"at": "9s", "for": "1s", "reads": True}]}
    faults = [{"at": "0s", "aim": {"within": "1ms", "step": "send"}, "pause": {}}]
    notes = " ".join(sim.run(loaded(RAFT, False, workload=workload, faults=faults, duration="3s")).notes)
    assert "begins after" in notes
    assert "only real programs" in notes


def test_max_down_counts_neither_clients_nor_the_servers_of_other_systems():
    def faults(base):
        return [one.fault for _, own in drawn(loaded(base, {"max_down": 1})) for one in own]

    assert any(getattr(fault, "nodes", ()) == ("db/servers",) for fault in faults(SERVICE))
    five = {**RAFT, "systems": {"kv": {"model": "raft", "nodes": 5}}, "workload": {"clients": 2}}
    sides = [fault.groups[0] for fault in faults(five) if getattr(fault, "groups", None)]
    assert {("leader", "c1"), ("leader", "c2")} & set(sides)
