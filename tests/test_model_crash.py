"""An exception in a model must not hide a violation that came before it."""

import pytest

from seedstorm import second_names
from sim import Actor, Emitted, Event, Model, System
from sim.cli import _blame, main
from sim.execution.running import run
from sim.explore.workers.worker import run_seed
from sim.invariants import Invariant, sees
from sim.scenario.loader import LoadedScenario, load_text
from sim.world.crash_site import ModelCrash


class Overdrawn(Event):
    pass


class NeverOverdrawn(Invariant):
    name = "never-overdrawn"
    claim = "no account was overdrawn"

    @sees(Overdrawn)
    def on_overdrawn(self, emitted: Emitted[Overdrawn]) -> None:
        self.report_violation(emitted, "an account was overdrawn")


class Runner(Actor):
    def on_start(self) -> None:
        self.emit(Overdrawn())
        raise ValueError("negative balance")


def build(system: System) -> None:
    system.server("n1", Runner)


MODEL = Model(
    "runner", "violates a check and then raises", build, checks={"never-overdrawn": lambda _: NeverOverdrawn()}
)


def scenario(stop: str) -> LoadedScenario:
    system = f'{{model: "{__name__}:MODEL", nodes: 1}}'
    return load_text(
        f"version: 1\nname: runner\nduration: 1s\nstop: {stop}\nsystems: {{main: {system}}}", "runner.yaml"
    )


@pytest.mark.parametrize("stop", ["end", "violation"])
def test_the_message_names_the_check_that_had_failed(stop: str) -> None:
    with pytest.raises(ModelCrash, match=r"(?s)negative balance.*checks that had already failed: never-overdrawn"):
        run(scenario(stop))


def test_a_sweep_names_the_check_that_had_failed() -> None:
    assert run_seed(scenario("end"), 1).detail.endswith("checks that had already failed: never-overdrawn")


def test_no_check_is_named_if_none_had_failed() -> None:
    with pytest.raises(ModelCrash) as crash:
        run(scenario("end"), checks_enabled=False)
    assert "already failed" not in str(crash.value)


def test_an_error_in_a_users_build_is_not_blamed_on_the_engine(tmp_path, capsys) -> None:
    (tmp_path / "unbuilt.py").write_text("from sim import Model\nMODEL = Model('x', 'y', lambda system: 1 / 0)")
    (tmp_path / "s.yaml").write_text(
        "version: 1\nname: x\nduration: 1s\nsystems: {a: {model: 'unbuilt:MODEL', nodes: 1}}"
    )
    assert main(["run", str(tmp_path / "s.yaml")]) == 3
    assert "unbuilt.py:2 in <lambda>: ZeroDivisionError" in capsys.readouterr().err


def test_an_error_in_the_engine_is_blamed_on_it(tmp_path, capsys, monkeypatch) -> None:
    monkeypatch.setattr("sim.execution.running.build_world", None)
    (tmp_path / "s.yaml").write_text("version: 1\nname: x\nduration: 1s\nsystems: {a: {model: raft, nodes: 1}}")
    assert main(["run", str(tmp_path / "s.yaml")]) == 3
    assert "a bug in the engine: TypeError" in capsys.readouterr().err


def test_the_import_hook_is_part_of_the_engine() -> None:
    with pytest.raises(TypeError) as raised:
        second_names.find("a", "b", None, None, None)
    assert _blame(raised.value.with_traceback(raised.tb.tb_next)) == "a bug in the engine"
