"""Preemption raises no false alarm in correct programs, and one seed gives one schedule."""

import pytest

from sim import Run, run
from sim.scenario.loader import load_text
from tests.campaign import size
from tests.programs.correct import ALL, PROGRAMS
from tests.programs.playing import printed


def play(preempt: str, seed: int) -> Run:
    system = f"{{model: program, nodes: 1, parameters: {{main: 'tests.programs.correct:main', preempt: {preempt}}}}}"
    return run(load_text(f"version: 1\nname: correct\nduration: 20s\nsystems: {{p: {system}}}"), seed)


@pytest.mark.parametrize("preempt", ["waits", "calls", "lines"])
def test_no_item_is_lost_or_doubled(preempt: str) -> None:
    for seed in range(size(2, soak=40)):
        result = play(preempt, seed)
        found = {name: sorted(items) for name, *items in map(str.split, printed(result))}
        assert (found, list(result.notes)) == ({program.__name__: ALL for program in PROGRAMS}, []), seed
    again = play(preempt, seed)
    assert (again.fingerprint, printed(again)) == (result.fingerprint, printed(result))
