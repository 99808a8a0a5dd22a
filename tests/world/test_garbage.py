"""The collector of garbage looks seldom while a run lasts, and as before when it is over."""

import gc
import subprocess
import sys
from pathlib import Path

import pytest

from sim.world.garbage import THRESHOLDS, infrequent_gc


def test_the_pace_of_before_comes_back_even_after_an_error() -> None:
    before = gc.get_threshold()
    with pytest.raises(ZeroDivisionError), infrequent_gc():
        _ = 1 // 0
    with infrequent_gc():
        assert gc.get_threshold() == THRESHOLDS
    assert gc.get_threshold() == before != THRESHOLDS


def test_who_has_switched_it_off_is_obeyed() -> None:
    before = gc.get_threshold()
    gc.set_threshold(0)
    try:
        with infrequent_gc():
            assert gc.get_threshold()[0] == 0
    finally:
        gc.set_threshold(*before)


def test_the_command_flushes_a_file_that_a_model_leaves_open(tmp_path: Path) -> None:
    log, scenario = tmp_path / "log.txt", tmp_path / "logs.yaml"
    (tmp_path / "logs.py").write_text(f"""
from sim import Model
LOG = open({str(log)!r}, "w")
LOG.write("imported")
MODEL = Model("logs", "", lambda system: None)
""")
    scenario.write_text("{version: 1, name: logs, duration: 1s, systems: {s: {model: 'logs:MODEL'}}}")
    subprocess.run([sys.executable, "-m", "sim", "validate", scenario], check=True, capture_output=True)
    assert log.read_text() == "imported"
