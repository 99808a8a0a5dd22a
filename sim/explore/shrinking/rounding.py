"""A shrinking pass that rounds the times and latencies of a failing scenario, to make it easier to read.

Times are only rounded down, so that this pass never undoes an earlier reduction.
"""

from collections.abc import Iterator

from sim.explore.case import SeededScenario, YamlMapping, time_ns_of, with_times_ns
from sim.explore.shrinking.tester import CandidateTester
from sim.world.quantities import DURATION, show_exact_ns
from sim.world.units import MS, SECOND

GRIDS = (SECOND, 100 * MS, 10 * MS, MS)
"""A time is rounded to a multiple of one of these, the coarsest first."""
OPERATIONS_MAX = 12
"""Operations are rounded individually only if there are at most this many, because each attempt costs a run."""
LATENCY_GRIDS = (10 * MS, MS, MS // 10, MS // 100)


def round_times(case: SeededScenario, tester: CandidateTester) -> SeededScenario:
    """Round all times together and then individually, as coarsely as the failure allows."""
    together = tester.accept_first_failing(rounded for grid in GRIDS if (rounded := _round_all(case, grid)) is not None)
    case = together or case
    for index in range(len(case.faults)):
        for key in ("at", "for"):
            case = tester.accept_first_failing(_with_rounded_fault(case, index, key)) or case
        case = tester.accept_first_failing(_with_rounded_delay(case, index)) or case
    operations = [
        (entry_index, number)
        for entry_index, entry in enumerate(case.workload)
        for number in range(len(_operations(entry)))
    ]
    for entry_index, number in operations if len(operations) <= OPERATIONS_MAX else ():
        case = tester.accept_first_failing(_with_rounded_operation(case, entry_index, number)) or case
    return tester.accept_first_failing(_with_rounded_latency(case)) or case


def _operations(entry: YamlMapping) -> list[YamlMapping]:
    operations: list[YamlMapping] = entry.get("operations") or []
    return operations


def _with_rounded_operation(case: SeededScenario, index: int, number: int) -> Iterator[SeededScenario]:
    """Round the time of one operation down. Keep the order of its client's operations."""
    operations = _operations(case.workload[index])
    operation = operations[number]
    earlier_times = [
        time_ns_of(earlier, "at") or 0
        for earlier in operations[:number]
        if earlier.get("client") == operation.get("client")
    ]
    current = time_ns_of(operation, "at") or 0
    for grid in GRIDS:
        if current % grid == 0:
            return
        if current // grid * grid >= max([grid, *earlier_times]):

            def change(data: YamlMapping, grid: int = grid) -> None:
                workload = data["workload"]
                entry = workload[index] if isinstance(workload, list) else workload
                entry["operations"][number] = _round_down(operation, "at", grid)

            yield case.edited(change)


def _with_rounded_delay(case: SeededScenario, index: int) -> Iterator[SeededScenario]:
    fault = case.faults[index]
    for latency in _coarser((fault.get("link") or {}).get("latency")):
        faults = list(case.faults)
        faults[index] = {**fault, "link": {**fault["link"], "latency": latency}}
        yield case.with_faults(faults)


def _with_rounded_latency(case: SeededScenario) -> Iterator[SeededScenario]:
    network = case.data.get("network") or {}
    for latency in _coarser(network.get("latency")):
        yield case.with_data({**case.data, "network": {**network, "latency": latency}})


def _coarser(latency: object) -> Iterator[str]:
    """Yield roundings of a constant latency, coarsest first. Yield nothing for a distribution."""
    if not isinstance(latency, str) or ".." in latency:
        return
    current = DURATION.parse(latency)
    for grid in LATENCY_GRIDS:
        if current % grid == 0:
            return
        if current > grid:
            yield show_exact_ns(current // grid * grid)


def _with_rounded_fault(case: SeededScenario, index: int, key: str) -> Iterator[SeededScenario]:
    fault = case.faults[index]
    current = time_ns_of(fault, key)
    if not current:
        return
    for grid in GRIDS:
        if current % grid == 0:
            return
        if current >= grid:
            faults = list(case.faults)
            faults[index] = _round_down(fault, key, grid)
            yield case.with_faults(faults)


def _round_all(case: SeededScenario, grid: int) -> SeededScenario | None:
    """Round every time that is at least `grid`. Return None if nothing changes."""

    def change(data: YamlMapping) -> None:
        data["faults"] = [
            _round_down(_round_down(fault, "at", grid), "for", grid) for fault in data.get("faults") or []
        ]
        for entry in data.get("workload") or []:
            if isinstance(entry, dict) and "operations" in entry:
                entry["operations"] = [_round_down(operation, "at", grid) for operation in entry["operations"]]

    changed = case.edited(change)
    return None if changed == case else changed


def _round_down(entry: YamlMapping, key: str, grid: int) -> YamlMapping:
    current = time_ns_of(entry, key)
    if not current or current < grid:
        return entry
    return with_times_ns(entry, **{"at" if key == "at" else "for_": current // grid * grid})
