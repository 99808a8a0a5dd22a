"""A shrinking pass that reduces the listed stalls of a `stall` fault to the few that matter.

Each stall moves all that its thread does later. Without the earlier ones, the stall that matters may therefore miss
the other thread. So the pass also tries single stalls that last longer, hit any thread, or come at another time.
"""

from collections.abc import Iterator, Sequence
from itertools import islice

from sim.explore.case import SeededScenario, YamlMapping, time_ns_of, with_times_ns
from sim.explore.shrinking.ddmin import ddmin
from sim.explore.shrinking.tester import CandidateTester
from sim.world.units import MS, SECOND

_SUSPECTS_MAX = 6
_VARIANTS_MAX = 80
_FEW_STALLS = 2


def listed_stalls(fault: YamlMapping) -> list[YamlMapping]:
    stalls: list[YamlMapping] = (fault.get("stall") or {}).get("only") or []
    return stalls


def stories_of(case: SeededScenario) -> tuple[str, ...]:
    """Return a sentence on each listed stall. A case without any is not run, and loads no simulated kernel."""
    if not any(map(listed_stalls, case.faults)):
        return ()
    from sim.explore.debugger.stall_stories import stall_stories

    return stall_stories(case)


def fewest_stalls(case: SeededScenario, tester: CandidateTester, *, drops_faults: bool = True) -> SeededScenario:
    """Reduce each list of stalls. With `drops_faults`, also try a single stall without any other fault."""
    for fault_id in [fault.get("id") for fault in case.faults if len(listed_stalls(fault)) > 1]:
        if any(fault.get("id") == fault_id for fault in case.faults):
            case = _StallList(case, fault_id, tester).reduced(drops_faults=drops_faults)
    return case


class _StallList:
    """The stalls of one fault in a failing case."""

    def __init__(self, case: SeededScenario, fault_id: str | None, tester: CandidateTester) -> None:
        self._case, self._tester = case, tester
        self._fault = next(fault for fault in case.faults if fault.get("id") == fault_id)
        self._stalls = listed_stalls(self._fault)

    def reduced(self, *, drops_faults: bool) -> SeededScenario:
        if self._accept([[]]) is not None:
            return self._with(self._stalls)
        self._accept([self._until_violation()])
        suspects = self._stalls[::-1][:_SUSPECTS_MAX]
        singles = [[stall] for stall in suspects]
        if drops_faults and len(self._case.faults) > 1:
            whole, self._case = self._case, self._case.with_faults([self._fault])
            if self._accept([*([_for_any_thread(stall)] for stall in suspects), self._stalls]) is None:
                self._case = whole
        if len(self._stalls) > 1 and self._accept(singles) is None:
            ddmin(self._stalls, self._accept)
        if len(self._stalls) > 1:
            variants_max = _VARIANTS_MAX if len(self._stalls) > _FEW_STALLS else _VARIANTS_MAX // 4
            self._accept([[variant] for variant in islice(_variants(self._stalls), variants_max)])
        if len(self._stalls) > _FEW_STALLS:
            self._accept_shifted()
        return self._with(self._stalls)

    def _with(self, stalls: list[YamlMapping]) -> SeededScenario:
        changed = {**self._fault, "stall": {**self._fault["stall"], "only": stalls}}
        return self._case.with_faults([changed if fault == self._fault else fault for fault in self._case.faults])

    def _accept(self, lists: Sequence[list[YamlMapping]]) -> int | None:
        """Adopt the first list that fails, and return its index."""
        candidates: list[SeededScenario] = []

        def remembered() -> Iterator[SeededScenario]:
            for stalls in lists:
                candidates.append(self._with(stalls))
                yield candidates[-1]

        if (failing := self._tester.accept_first_failing(remembered())) is None:
            return None
        index = candidates.index(failing)
        self._stalls = lists[index]
        return index

    def _until_violation(self) -> list[YamlMapping]:
        row = self._tester.last_accepted_summary
        if row is None or row.violation_ns is None:
            return self._stalls
        last_ns = row.violation_ns - row.origin_ns - (time_ns_of(self._fault, "at") or 0)
        return [stall for stall in self._stalls if (time_ns_of(stall, "at") or 0) <= last_ns]

    def _accept_shifted(self) -> None:
        """Some failures need two stalls. Try the last ones, moved forward by the time that the others have taken."""
        for count in range(_FEW_STALLS, min(len(self._stalls), _SUSPECTS_MAX)):
            kept, dropped = self._stalls[-count:], self._stalls[:-count]
            shifts = {0, *(_duration(stall) for stall in dropped[-2:]), sum(map(_duration, dropped))}
            lists = [
                [_changed(stall, shift_ns=shift, factor=factor) for stall in kept]
                for factor in (1, 4)
                for shift in sorted(shifts)
            ]
            if self._accept(lists) is not None:
                return


def _duration(stall: YamlMapping) -> int:
    return time_ns_of(stall, "for") or 0


def _for_any_thread(stall: YamlMapping) -> YamlMapping:
    return {key: value for key, value in stall.items() if key != "thread"}


def _changed(stall: YamlMapping, *, shift_ns: int, factor: int) -> YamlMapping:
    at_ns = max(0, (time_ns_of(stall, "at") or 0) - shift_ns)
    return with_times_ns(stall, at=at_ns, for_=max(_duration(stall), min(factor * _duration(stall), SECOND)))


def _variants(stalls: list[YamlMapping]) -> Iterator[YamlMapping]:
    """Yield changed copies of the last stalls, the closest first."""
    suspects = stalls[::-1][:_SUSPECTS_MAX]
    for eighths in range(8):
        for stall in suspects:
            shift_ns = (time_ns_of(stall, "at") or 0) * eighths // 8
            longer = _changed(stall, shift_ns=shift_ns, factor=max(4, 30 * MS // max(1, _duration(stall))))
            yield longer
            yield _for_any_thread(longer)
