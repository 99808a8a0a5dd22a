"""Finds the kinds of fault that the failures of a sweep need, so that a common bug does not hide a rare one.

The failing run with the fewest kinds is run again without each of them in turn. The kinds that remain explain every
run that has them all and fails in the same way. That is repeated with the runs that are not explained yet.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cache

from sim.explore.case import SeededScenario, case_of
from sim.explore.row import RunSummary
from sim.faults.kinds import kinds_of, without_kinds
from sim.scenario.choices import with_seed_choices
from sim.scenario.loader import LoadedScenario, load_text
from sim.scenario.plan import Plan, draw_plan

_RERUNS_MIN, _RERUNS_MAX = 20, 80


@dataclass(frozen=True)
class Need:
    """The run `example` fails with only the faults of these kinds, and no longer if one kind is left out."""

    kinds: tuple[str, ...]
    example: RunSummary


class _FailingRun:
    """A run with its faults listed explicitly."""

    def __init__(self, loaded: LoadedScenario, row: RunSummary) -> None:
        self.row, self._loaded = row, loaded
        scenario = with_seed_choices(loaded, row.seed).scenario
        self._faults = draw_plan(scenario, row.seed, sum(entry.nodes for entry in scenario.systems.values())).faults
        self.kinds = sorted({kind for planned in self._faults for kind in kinds_of(planned.fault)})

    def without(self, kinds: Sequence[str]) -> SeededScenario:
        left = ((planned, without_kinds(planned.fault, kinds)) for planned in self._faults)
        kept = tuple(replace(planned, fault=fault) for planned, fault in left if fault is not None)
        entries = Plan(kept, version=self._loaded.scenario.version).as_entries()
        case = case_of(self._loaded, self.row.seed).with_drawn_settings()
        return case.with_data({**case.data, "nemesis": None, "faults": entries})

    def is_explained_by(self, need: Need) -> bool:
        return self.row.first_failure == need.example.first_failure and set(need.kinds) <= set(self.kinds)


def find_needs(
    loaded: LoadedScenario,
    rows: Sequence[RunSummary],
    rerun: Callable[[SeededScenario], Iterable[RunSummary]],
    *,
    is_hurried: bool = False,
) -> Mapping[RunSummary, Need]:
    """Return the need of each failing run that could be explained with a quarter as many runs as the sweep has.

    A small sweep gets more than that, unless it `is_hurried` by a time limit.
    """
    at_point = cache(lambda point: load_text(loaded.text, loaded.path, (*loaded.overrides, *point)))
    failing = [_FailingRun(at_point(row.varied_overrides), row) for row in rows if row.failed]
    failing.sort(key=lambda run: len(run.kinds))
    reruns_left = min(max(0 if is_hurried else _RERUNS_MIN, len(rows) // 4), _RERUNS_MAX)
    needs: list[Need] = []
    for run in failing:
        if len(run.kinds) <= reruns_left and not any(map(run.is_explained_by, needs)):
            reruns_left -= len(run.kinds)
            needless: list[str] = []
            for kind in run.kinds:
                if any(run.row.first_failure in again.failures for again in rerun(run.without([*needless, kind]))):
                    needless.append(kind)
            needs.append(Need(tuple(kind for kind in run.kinds if kind not in needless), run.row))
    needs.sort(key=lambda need: len(need.kinds))
    explained = ((run.row, next(filter(run.is_explained_by, needs), None)) for run in failing)
    return {row: need for row, need in explained if need is not None}
