"""Mutation testing runs each change as an edit of the file would, on the runs that reach it, and says what finds it."""

import json
import sys
from pathlib import Path

import pytest

from sim.cli import main
from sim.commands.output import OUTPUTS
from sim.commands.output_schema import schema
from sim.execution.identity import current_code_version
from sim.execution.running import run
from sim.explore.mutation.loading import replaced_modules
from sim.explore.mutation.measure import MutationOptions, run_mutation_test
from sim.explore.mutation.model_source import model_source_of
from sim.explore.mutation.report import ChangeStatus, MutationReport
from sim.explore.mutation.scenarios import scenarios_of
from sim.explore.mutation.task import MutationTask, RunSpec, run_mutation_task
from sim.explore.mutation.text import SourceText
from sim.model import find_model
from sim.scenario.loader import load
from tests.tutorial import _forget

ROOT = Path(__file__).parents[3]

COUNTER = '''"""A counter on one server."""

from functools import partial

from sim import MS, Actor, Caller, Event, Message, Model, Request, Script, System, on
from sim.invariants import Invariant


class Count(Message):
    value: int = 0


class Add(Request[Count]):
    amount: int


class Counted(Event):
    value: int


class Overflown(Event):
    value: int


class Server(Actor):
    def on_start(self) -> None:
        self.value = (self.disk.load(Count) or Count()).value
        self.largest = 0

    @on(Add)
    def add(self, caller: Caller, request: Add) -> Count:
        self.value += request.amount
        self.largest = max(self.largest, self.value)
        if self.value > 1000000:
            self.emit(Overflown(self.value))
            self.value = 0
        self.disk.save(Count(self.value))
        self.emit(Counted(self.value))
        return Count(self.value)


class Client(Actor):
    def __init__(self, server: str, script: Script) -> None:
        self.server, self.script = server, script

    def on_start(self) -> None:
        self.spawn(self.body())

    async def body(self) -> None:
        for step in self.script.steps(self.random.child("script")):
            await self.sleep(step.wait_ns)
            with self.operation("add", key=step.key, arg=1) as operation:
                operation.ok((await self.call(self.server, Add(1), timeout=50 * MS)).value)


class Grows(Invariant):
    name = "grows"
    watches = (Counted,)
    claim = "each value was one more than the last"

    def __init__(self) -> None:
        super().__init__()
        self.last = 0

    def observe(self, emitted) -> None:
        if emitted.event.value != self.last + 1:
            self.report_violation(emitted, f"{emitted.event.value} came after {self.last}")
        self.last = emitted.event.value


def build(system: System) -> None:
    system.server(system.servers[0], Server)
    for script in system.scripts:
        system.client(script.client, partial(Client, system.servers[0], script))


MODEL = Model("counter", "counts", build, verbs={"add": 0}, checks={"grows": lambda _: Grows()})
'''

JUDGE = """from judged_counter import Counted


def holds(emitted):
    return emitted.event.value >= 0


holds.watches = (Counted,)
"""

LOOP = """        self.largest = 0
        self.timer(self.again).reset(1_000_000)

    def again(self) -> None:
        if self.monotonic() > 0:
            return
        self.timer(self.again).reset(0)
"""

SCENARIO = """version: 1
name: counting
duration: 1s
systems: {main: {model: "MODULE:MODEL", nodes: 1}}
workload: [{clients: 1, rate: 50/s}]
"""


def counter(folder: Path, module: str, monkeypatch: pytest.MonkeyPatch, more: str = "") -> str:
    """The model in a folder of its own, which is the current one from now on."""
    (folder / f"{module}.py").write_text(COUNTER)
    (folder / f"{module}.yaml").write_text(SCENARIO.replace("MODULE", module) + more)
    monkeypatch.chdir(folder)
    monkeypatch.syspath_prepend(str(folder))
    return f"{module}:MODEL"


def measured(model: str, plan: MutationOptions, executor: str = "serial") -> MutationReport:
    return run_mutation_test(model, scenarios_of(model, ()), plan, executor, (str(Path.cwd()),))


def test_a_change_is_found_or_guarded_by_nothing_or_not_reached(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    model = counter(tmp_path, "plain_counter", monkeypatch)
    found = measured(model, MutationOptions(2, 60))
    ended = {one.change.name.split(".", 2)[2]: one for one in found.results}
    assert ended["add:drop-update:1"].found_by == "grows"
    assert ended["add:drop-save:1"].status is ChangeStatus.SURVIVED, "nothing crashes in this scenario"
    assert ended["add:drop-save:1"].runs_that_differ == 2
    assert ended["add:drop-bound:1"].status is ChangeStatus.SURVIVED
    assert ended["add:drop-bound:1"].runs_that_differ == 0, "nobody reads the largest value"
    assert ended["add:drop-update:3"].status is ChangeStatus.NOT_REACHED
    assert 'Landmark("overflown", (Overflown,)' in str(ended["add:drop-update:3"].landmark_hint)
    assert not any("Grows" in name or "Client" in name for name in ended), "checks and clients are left as they are"
    assert not found.out_of_time


def test_a_check_that_the_scenario_can_fail_guards_the_save(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    crash = "faults: [{at: 500ms, for: 50ms, crash: {nodes: n1, disk: lose-unsynced}}]\n"
    model = counter(tmp_path, "crashing_counter", monkeypatch, crash)
    (one,) = measured(model, MutationOptions(1, 60, name_patterns=("*:drop-save:*",))).results
    assert (one.status, one.found_by) == (ChangeStatus.FOUND, "grows")


def test_a_change_that_is_not_reached_can_be_asked_for_alone(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    model = counter(tmp_path, "lonely_counter", monkeypatch)
    (one,) = measured(model, MutationOptions(1, 60, name_patterns=("*add:drop-update:3",))).results
    assert one.status is ChangeStatus.NOT_REACHED


def test_a_predicate_of_the_scenario_sees_the_events_of_the_changed_model(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    model = counter(tmp_path, "judged_counter", monkeypatch, 'checks: [{always: "judging:holds"}]\n')
    (tmp_path / "judging.py").write_text(JUDGE)
    (one,) = measured(model, MutationOptions(1, 60, name_patterns=("*add:drop-save:1",))).results
    assert one.status is ChangeStatus.SURVIVED, one.deciding_row


def test_a_change_runs_as_if_the_file_were_edited(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    counter(tmp_path, "edited_counter", monkeypatch)
    subject = model_source_of("edited_counter:MODEL")
    change = next(one for one in subject.changes if one.operator == "drop-save")
    scenario = load("edited_counter.yaml")
    source = SourceText(subject.modules[0].source).with_edit(change.edit)
    place = RunSpec(scenario.text, scenario.path, (), 3, 60)
    own = ("edited_counter",)
    trial = MutationTask(
        change.name, {"edited_counter": source}, own, (place,), current_code_version(own), own, (str(tmp_path),)
    )
    unchanged = run(scenario, 3).fingerprint
    first, again = (run_mutation_task(trial).rows[0].fingerprint for _ in range(2))
    assert run(scenario, 3).fingerprint == unchanged, "the original is back"
    (tmp_path / "edited_counter.py").write_bytes(source)
    _forget("edited_counter")
    assert first == again == run(load("edited_counter.yaml"), 3).fingerprint != unchanged


def test_a_generated_change_of_a_package_is_found_as_the_planted_bug_is(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(ROOT)
    raft, loaded = find_model("raft"), sys.modules["models.raft.protocol.storage.hard_state"]
    scenario = load("scenarios/known_bugs/forgets-vote.yaml", ("systems.kv.mutant=", "expect=pass"))
    subject = model_source_of("raft")
    name = "protocol.storage.hard_state.HardState.__init__:forget-field:2"
    change = next(one for one in subject.changes if one.name == name)
    (source,) = [one.source for one in subject.modules if one.name == change.module]
    place = RunSpec(scenario.text, scenario.path, scenario.overrides, scenario.scenario.seed, 60)
    changed = {change.module: SourceText(source).with_edit(change.edit)}
    (row,) = run_mutation_task(
        MutationTask(change.name, changed, subject.modules_to_reload, (place,), current_code_version(), (), ())
    ).rows
    assert {"election-safety", "vote-once"} <= {one.check for one in row.failures}
    assert sys.modules["models.raft.protocol.storage.hard_state"] is loaded
    assert find_model("raft") is raft


def test_who_computes_and_how_often_it_is_interrupted_makes_no_difference(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    model = counter(tmp_path, "shared_counter", monkeypatch)
    scenarios, folders = scenarios_of(model, ()), (str(tmp_path),)
    whole = measured(model, MutationOptions(2, 60))

    def interrupt(line: str) -> None:
        if "2 found" in line:
            raise KeyboardInterrupt

    file = tmp_path / "kept.sqlite"
    half = run_mutation_test(model, scenarios, MutationOptions(2, 60, results_file=file), "serial", folders, interrupt)
    assert half.interrupted
    assert len(half.with_status(ChangeStatus.FOUND)) < len(whole.with_status(ChangeStatus.FOUND))
    resumed = measured(model, MutationOptions(2, 60, resume=True, results_file=file), "process:2")
    known = measured(model, MutationOptions(2, 0, resume=True, results_file=file))
    for other in (resumed, known):
        assert [(one.change, one.status, one.runs, one.runs_that_differ, one.found_by) for one in other.results] == [
            (one.change, one.status, one.runs, one.runs_that_differ, one.found_by) for one in whole.results
        ]


def test_a_change_that_never_ends_is_stopped(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    model = counter(tmp_path, "endless_counter", monkeypatch)
    file = tmp_path / "endless_counter.py"
    file.write_text(COUNTER.replace("        self.largest = 0\n", LOOP))
    (one,) = measured(model, MutationOptions(1, 60, name_patterns=("*again:drop-guard:1",))).results
    assert one.found_by == "limits"


def test_a_module_that_is_replaced_may_fail_to_load() -> None:
    def broken(name: str, path: str) -> None:
        raise SyntaxError(f"{name} of {path}")

    __import__("models.raft")
    before = dict(sys.modules)
    with (
        pytest.raises(SyntaxError),
        replaced_modules(("models",), ("models.raft.protocol.storage.hard_state",), broken),  # type: ignore[arg-type]
    ):
        __import__("models.raft")
    assert sys.modules["models.raft.protocol.storage.hard_state"] is before["models.raft.protocol.storage.hard_state"]


def test_the_command_prints_json_of_its_schema_and_a_page_of_it(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    import jsonschema

    model = counter(tmp_path, "printed_counter", monkeypatch)
    words = ["mutants", model, "--generate", "--seeds", "1", "--executor", "serial", "--no-save"]
    assert main([*words, "--json"]) == 1
    printed = capsys.readouterr().out
    found = json.loads(printed)
    jsonschema.validate(found, schema())
    assert set(OUTPUTS["unguarded"].__annotations__) <= set(found)
    Path("u.json").write_text(printed.replace("self.largest", "self.<b>largest"))
    assert main(["report", "u.json", "-o", "u.html"]) == 0
    page = Path("u.html").read_text()
    assert "self.&lt;b&gt;largest" in page
    assert "<b>largest" not in page
    assert 'class="is-survived"' in page


@pytest.mark.parametrize(
    ("words", "message"),
    [
        ([], "expected a model"),
        (["rfat"], "no model named 'rfat', did you mean 'raft'?"),
        (["raft", "--mutant", "x.*"], "no change of raft is named x.*; one valid name is"),
        (["raft", "--for", "long"], "--for:"),
        (["raft", "--seeds", "0"], "expected 1 or more"),
        (["raft", "--shrink"], "--shrink is for hand-written bugs"),
        (["raft", "--repeat", "3"], "--repeat is for hand-written bugs"),
        (["raft", "--scenario", "none.yaml"], "there is no such file"),
        (["program"], "no scenario of program that is expected to pass"),
    ],
)
def test_bad_calls_are_told_in_one_line(
    words: list[str], message: str, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(ROOT)
    assert main(["mutants", *words, "--generate", "--no-save"]) == 4
    said = capsys.readouterr().err
    assert message in said
    assert len(said.splitlines()) == 1


def test_an_option_of_generated_changes_is_refused_without_them(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["mutants", "raft", "--sample", "5"]) == 4
    assert "--sample can only be used with --generate" in capsys.readouterr().err
