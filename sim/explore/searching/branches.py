"""The strategy `branches`: go back to a moment at which a run did something new, and let other faults follow it.

A branch is an ordinary scenario: its parent's faults up to that moment, a `reseed`, and the faults of another seed.
The branches of one moment follow each other, so that real programs can start from one snapshot.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import count

from sim.explore.case import SeededScenario, time_ns_of
from sim.explore.row import RunSummary
from sim.explore.searching.strategy import BATCH_SIZE
from sim.explore.shrinking.materialise import with_drawn_faults
from sim.faults.fault import log_uniform
from sim.scenario.nemesis import exceeds_max_down, max_down_of, outage_of
from sim.scenario.plan import Plan, PlannedFault, draw_plan
from sim.world.quantities import show_exact_ns
from sim.world.streams import Stream
from sim.world.units import MS

_SIBLINGS = 4
_FRESH_SEEDS = BATCH_SIZE // 2
_MOMENTS_MAX = 2_000


@dataclass
class _Moment:
    """When `case`, with its faults listed explicitly, was the first to show a feature."""

    case: SeededScenario
    at_ns: int
    feature: int
    visits: int = 0


class BranchStrategy:
    """Half of each batch are branches, and half are new seeds."""

    def __init__(self, case: SeededScenario, first_seed: int) -> None:
        self._case, self._scenario = case, case.load().scenario
        self._seeds, self._stream = count(first_seed), Stream(first_seed, "search", "branches")
        self._moments: list[_Moment] = []
        self._runs_with = Counter[int]()
        self._branches = 0

    def propose(self) -> list[SeededScenario]:
        batch = []
        for _ in range((BATCH_SIZE - _FRESH_SEEDS) // _SIBLINGS if self._moments else 0):
            moment = self._moments[self._stream.weighted(dict(enumerate(map(self._weight, self._moments))))]
            moment.visits += 1
            batch += [self._branch(moment) for _ in range(_SIBLINGS)]
        return batch + [self._case.with_seed(next(self._seeds)) for _ in range(_FRESH_SEEDS)]

    def _weight(self, moment: _Moment) -> int:
        return 1 + (1_000_000 // self._runs_with[moment.feature] ** 2 >> moment.visits)

    def learn(self, rows: Sequence[tuple[SeededScenario, RunSummary]]) -> None:
        for case, row in rows:
            new = [(feature, at_ns) for feature, at_ns in row.moments if feature not in self._runs_with]
            self._runs_with.update(feature for feature, _ in row.moments)
            if new and not row.failed:  # the branches of a failure would mostly repeat it
                parent = with_drawn_faults(case)
                apart = {at_ns // (50 * MS): _Moment(parent, at_ns, feature) for feature, at_ns in new}
                self._moments += [
                    one for one in apart.values() if 0 <= one.at_ns < parent.duration_ns - parent.settle_ns
                ]
        self._moments = sorted(self._moments, key=self._weight)[-_MOMENTS_MAX:]

    def _branch(self, moment: _Moment) -> SeededScenario:
        parent, at_ns, seed = moment.case, moment.at_ns, self._stream.below(2**31)
        self._branches += 1
        plan = draw_plan(parent.load().scenario, parent.seed, parent.nodes)
        kept = [one for one in plan.faults if not one.id.startswith("nemesis-") or (one.at_ns or 0) <= at_ns]
        faults = Plan((*kept, *self._later_faults(moment, seed, kept)), version=plan.version).as_entries()
        reseeds = [entry for entry in parent.data.get("reseed", []) if (time_ns_of(entry, "at") or 0) < at_ns]
        reseeds.append({"at": show_exact_ns(at_ns), "seed": seed})
        return parent.with_data({**parent.data, "faults": faults, "reseed": reseeds})

    def _later_faults(self, moment: _Moment, seed: int, kept: Sequence[PlannedFault]) -> Iterator[PlannedFault]:
        """Yield the faults of the nemesis under `seed`, moved so that one of them comes right behind the moment."""
        scenario, nemesis, servers = moment.case.load().scenario, self._scenario.nemesis, moment.case.nodes
        donor = scenario.model_copy(update={"nemesis": nemesis, "faults": ()})
        drawn = draw_plan(donor, seed, servers).faults
        if nemesis is None or not drawn:
            return
        drawn = drawn[self._stream.below(len(drawn) // 2 + 1) :]
        shift = max(moment.at_ns + log_uniform(self._stream, 1_000, 100 * MS), nemesis.start) - (drawn[0].at_ns or 0)
        end_ns, restart = scenario.duration - scenario.settle, scenario.machines.restart
        is_limited = not nemesis.auto or "max_down" in nemesis.model_fields_set
        outages = [outage_of(one, end_ns, servers, restart) for one in kept if one.at_ns is not None]
        for one in drawn:
            moved = replace(one, id=f"{one.id}-branch{self._branches}", at_ns=(one.at_ns or 0) + shift)
            outage = outage_of(moved, end_ns, servers, restart)
            is_too_much = is_limited and exceeds_max_down(outage, outages, max_down_of(scenario, nemesis, servers))
            if outage.begin < end_ns and not is_too_much:
                outages.append(outage)
                yield moved

    def summary(self) -> str:
        return f"{len(self._moments):,} moments to branch from"
