"""A model that renames everything keeps its fingerprints, with scenarios in old names and in new ones."""

import re
import sys
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

import sim
from sim.agreement import Decided
from sim.cli import main
from sim.explore.traces.records import records_of, use_type_names_of
from sim.model import find_model
from sim.scenario.errors import ScenarioErrors
from sim.scenario.loader import LoadedScenario, load_text
from sim.world.trace import decode_records

SOURCE = """
from sim import *
from sim.deprecation import traced_as
from sim.invariants import Invariant, sees

class OldPing(Message): pass
class OldSeen(Event): pass
class Settings(Parameters):
    old_gap: Duration = 10 * MS

class OldServer(Actor):
    def __init__(self, system): self.system = system
    def on_start(self):
        self.spawn(self.old_loop())
        self.timer(self.old_tick).reset(MS)
    def old_tick(self): self.disk.save(OldPing())
    async def old_loop(self):
        while True:
            await self.sleep(self.system.parameters.old_gap)
            self.broadcast(self.system.servers, OldPing())
    @on(OldPing)
    def ping(self, source, message): self.emit(OldSeen())

class Silent(Invariant):
    @sees(OldSeen)
    def seen(self, now): self.report_violation(now, "a ping arrived")

def build(system):
    for name in system.servers: system.server(name, lambda: OldServer(system))

MODEL = Model(
    "m", "", build, Settings, events=[OldSeen], checks={"old_check": lambda _: Silent()}, roles={"old_role": sorted},
    landmarks={"old_mark": Landmark("old_mark", (OldSeen,), lambda: bool)},
    mutants={"old_bug": Mutant("old_bug", "", (), None)},
)
UNDECLARED = Model("m", "", build)
"""
SCENARIO = """version: 1
name: renames
duration: 300ms
systems: {s: {model: "old_model:MODEL", mutant: old_bug, parameters: {old_gap: 9ms}}}
faults:
  - {after: OldSeen, for: 5ms..50ms, pause: {nodes: role:old_role}}
  - {at: 100ms, for: 5ms..50ms, hold: {messages: OldPing, from: n1, until: OldSeen}}
nemesis: {every: 1s, kinds: {pause: 1}, choose: {systems.s.parameters.old_gap: [5ms, 6ms, 7ms, 8ms, 11ms, 12ms]}}
checks: [old_check, {sometimes: old_mark}]
expect: {violates: old_check}
"""
OUTDATED = SCENARIO.replace("old_model", "new_model")


def renamed(text: str) -> str:
    return text.replace("old_", "new_").replace("Old", "New")


@pytest.fixture(autouse=True, scope="module")
def models(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    folder = tmp_path_factory.mktemp("renames")
    aliases = {f"old_{name}": f"new_{name}" for name in ("gap", "check", "role", "mark", "bug")}
    source = re.sub(r"New(\w+)\((Message|Event)\)", r'New\1(\2, tag="Old\1")', renamed(SOURCE))
    source = source.replace("events=", f"aliases={aliases}, events=").replace("tick)", 'tick, name="old_tick")')
    (folder / "old_model.py").write_text(SOURCE)
    (folder / "new_model.py").write_text(source + 'traced_as("OldServer.old_loop")(NewServer.new_loop)\n')
    sys.path.append(str(folder))
    yield
    sys.path.remove(str(folder))


@pytest.mark.parametrize("overrides", [(), ("systems.s.parameters.old_gap=4ms",)])
@pytest.mark.parametrize("seed", [1, 2, 3])
def test_old_and_new_names_give_the_same_run(seed: int, overrides: tuple[str, ...]) -> None:
    before = sim.run(load_text(SCENARIO, overrides=overrides), seed)
    after = sim.run(load_text(renamed(SCENARIO), overrides=tuple(map(renamed, overrides))), seed)
    with pytest.warns(DeprecationWarning, match="is deprecated, use"):
        outdated = sim.run(load_text(OUTDATED, overrides=overrides), seed)
    assert {(run.fingerprint, run.ok, len(run.fired)) for run in (before, after, outdated)} == {
        (before.fingerprint, True, 2)
    }
    assert after.failed[0].is_of("old_check")


def test_the_command_warns_once_per_old_name(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    file = tmp_path / "outdated.yaml"
    file.write_text(OUTDATED)
    assert main(["run", str(file), "--no-save"]) == 0
    lines = capsys.readouterr().err.splitlines()
    assert len(lines) == 8
    assert f"{file}:6: DeprecationWarning: 'OldSeen' is deprecated, use 'NewSeen'" in lines


def test_python_code_finds_a_mutant_by_its_old_name() -> None:
    mutants = find_model("new_model:MODEL").mutants
    with pytest.warns(DeprecationWarning, match="use 'new_bug'"):
        assert mutants["old_bug"].name == "new_bug"
    assert list(mutants) == ["new_bug"]


def test_explanations_show_the_new_names() -> None:
    loaded = load_text(renamed(SCENARIO))
    use_type_names_of(loaded.scenario)
    records = records_of(list(decode_records(b"".join(sim.run(loaded, keep_trace=True).trace))))
    names = set(re.findall(r"(?:Old|New)[\w.]+", " ".join(map(str, records))))
    assert names == {"NewPing", "NewSeen", "NewServer.new_loop"}


def waiting_for(event: str, model: str = "MODEL") -> LoadedScenario:
    systems = f"{{a: {{model: 'new_model:{model}'}}, b: {{model: 'new_model:MODEL', parameters: {{new_gap: 50ms}}}}}}"
    return load_text(f"version: 1\nname: x\nduration: 90ms\nsystems: {systems}\nfaults: [{{after: {event}, pause: }}]")


def test_a_misspelt_event_is_an_error_if_the_models_declare_their_events() -> None:
    with pytest.raises(ScenarioErrors, match=r"5:\d+: faults.0.after: no event named 'NewSen', did you mean 'NewSeen'"):
        waiting_for("NewSen")
    with pytest.raises(ScenarioErrors, match="no event named 'c/NewSeen'"):
        waiting_for("c/NewSeen")
    with pytest.warns(UserWarning, match="did you mean 'NewSeen'"):
        waiting_for("NewSee", "UNDECLARED")


@pytest.mark.parametrize(("event", "at_ms"), [("NewSeen", 11), ("new_model/NewSeen", 11), ("b/NewSeen", 51)])
def test_a_scope_limits_an_event_to_a_system_or_model(event: str, at_ms: int) -> None:
    assert sim.run(waiting_for(event)).fired[0].inject_ns // sim.MS == at_ms


class Extra(sim.Event):
    pass


VARIANT = replace(find_model("raft"), events=[Decided])
SHADOWING = sim.Model("m", "", lambda _: None, checks={"new": lambda _: sim.Check()}, aliases={"causal": "new"})
TWO_MODELS = "version: 1\nname: x\nduration: 1s\nsystems: {a: {model: 'new_model:MODEL'}, b: {model: '%s'}}\n%s"


def test_a_variant_of_a_built_in_model_can_add_events() -> None:
    loaded = load_text(TWO_MODELS % (f"{__name__}:VARIANT", "faults: [{after: Extra, pause: }]"))
    assert loaded.scenario.faults[0].when.after == "Extra"


@pytest.mark.parametrize("check", ["old_check", "b/old_check"])
def test_an_alias_leaves_the_check_of_another_model_alone(check: str) -> None:
    loaded = load_text(TWO_MODELS % ("old_model:MODEL", f"expect: {{violates: {check}}}"))
    assert loaded.scenario.expect == f"violates {check}"


def test_an_alias_leaves_a_built_in_check_alone() -> None:
    loaded = load_text(TWO_MODELS % (f"{__name__}:SHADOWING", "checks: [causal]"))
    assert [check.name for check in loaded.scenario.checks] == ["causal"]


def test_the_alias_of_a_role_leaves_other_options_alone() -> None:
    loaded = load_text(TWO_MODELS % ("new_model:MODEL", "faults: [{at: 0s, damage: {files: old_role}}]"))
    assert loaded.scenario.faults[0].fault.as_body() == {"files": "old_role"}
