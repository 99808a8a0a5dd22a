"""Shrinking passes that drop the early faults and operations of a failing scenario, and then its idle periods."""

from collections.abc import Iterator

from sim.explore.case import SeededScenario, YamlMapping, time_ns_of, with_times_ns
from sim.explore.shrinking.tester import CandidateTester
from sim.world.quantities import show_exact_ns
from sim.world.units import MS, SECOND

IDLE_MIN_NS = 2 * SECOND
"""A period without faults or operations is kept if it is at most this long, because systems need time to start."""


def drop_beginning(case: SeededScenario, tester: CandidateTester) -> SeededScenario:
    """Keep only the faults and operations of the last 1, 2, 4, ... seconds; use the shortest span that still fails."""
    spans = [SECOND << power for power in range(6) if SECOND << power < case.duration_ns]
    return tester.accept_first_failing(with_last_span_only(case, span) for span in spans) or case


def with_last_span_only(case: SeededScenario, span: int) -> SeededScenario:
    """Drop the faults that end before the last `span` ns of the run, and the operations that start before then."""
    begin = case.duration_ns - span

    def change(data: YamlMapping) -> None:
        data["faults"] = [fault for fault in data.get("faults") or [] if _end_of(fault) >= begin]
        for entry in data.get("workload") or []:
            if isinstance(entry, dict) and "operations" in entry:
                entry["operations"] = [
                    operation for operation in entry["operations"] if (time_ns_of(operation, "at") or 0) >= begin
                ]

    return case.edited(change)


def _end_of(fault: YamlMapping) -> int:
    """Return when a fault ends. A fault without a fixed start and duration counts as endless."""
    at, duration = time_ns_of(fault, "at"), time_ns_of(fault, "for")
    return 1 << 62 if at is None or duration is None else at + duration


def shorten_idle_periods(case: SeededScenario, tester: CandidateTester) -> SeededScenario:
    """Shorten the idle periods for as long as the case still fails."""
    smaller = tester.accept_first_failing(_with_shorter_gap(case))
    return case if smaller is None else shorten_idle_periods(smaller, tester)


def _with_shorter_gap(case: SeededScenario) -> Iterator[SeededScenario]:
    """Yield candidates in which one idle period is cut to a second, or halved."""
    busy = sorted(_busy_periods(case))
    before = 0
    for begin, end in busy:
        gap = begin - before
        if gap > IDLE_MIN_NS:
            for shift_ns in (gap - SECOND, gap // 2 // MS * MS):
                yield _moved_earlier(case, after=before, by=shift_ns)
        before = max(before, end)


def _busy_periods(case: SeededScenario) -> Iterator[tuple[int, int]]:
    """Yield (start, end) of each fault and operation."""
    for fault in case.faults:
        at = time_ns_of(fault, "at")
        if at is not None:
            yield at, at + (time_ns_of(fault, "for") or 0)
    for entry in case.workload:
        for operation in entry.get("operations", []):
            at = time_ns_of(operation, "at") or 0
            yield at, at


def _moved_earlier(case: SeededScenario, after: int, by: int) -> SeededScenario:
    """Move everything later than `after`, including the end of the run, `by` ns earlier."""

    def move(entry: YamlMapping) -> YamlMapping:
        at = time_ns_of(entry, "at")
        return entry if at is None or at <= after else with_times_ns(entry, at=at - by)

    data = {**case.data, "faults": [move(fault) for fault in case.faults]}
    # The run must stay longer than its settle phase, the fault-free period at its end.
    data["duration"] = show_exact_ns(max(case.duration_ns - by, case.settle_ns + MS))
    if "workload" in case.data:
        data["workload"] = [
            {**entry, "operations": [move(operation) for operation in entry["operations"]]}
            if "operations" in entry
            else entry
            for entry in case.workload
        ]
    return case.with_data(data)
