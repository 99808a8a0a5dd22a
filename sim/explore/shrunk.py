"""The budget, the result and the errors of shrinking a failing run."""

from dataclasses import dataclass, field
from functools import cached_property

from sim.execution.result import Run
from sim.execution.running import run
from sim.explore.case import SeededScenario, YamlMapping, case_of
from sim.explore.failure import FailureKind
from sim.explore.row import RunSummary
from sim.explore.shrinking.network import format_network, network_effects
from sim.explore.shrinking.stalls import listed_stalls, stories_of
from sim.output.card import STATUS_LABELS, html_table
from sim.scenario.choices import with_seed_choices
from sim.scenario.loader import LoadedScenario, load_text
from sim.scenario.plan import draw_plan
from sim.scenario.yaml_writer import one_line_yaml, write_scenario
from sim.world.units import format_count, format_ns


@dataclass(frozen=True)
class ShrinkBudget:
    """Limits on runs and wall time."""

    runs: int = 500
    seconds: float = 50.0
    retry_seeds: int = 0
    """How many more seeds to try after removing a node, which changes the run and may hide the failure."""


DEFAULT_BUDGET = ShrinkBudget()


class NothingToShrink(Exception):
    """The seed does not fail, or does not fail the requested check."""


class NotReproducible(Exception):
    """The failure was not reproduced, for example after the seed's random faults were written into the scenario."""


@dataclass(frozen=True)
class Shrunk:
    """The smallest failing scenario that shrinking found."""

    seed: int
    found_by: str
    """The command that reproduces the original failure."""
    kind: FailureKind
    case: SeededScenario
    run_summary: RunSummary
    result: Run | None
    """The full run of `case`; None if the model raised an exception."""
    steps: tuple[str, ...]
    """The reductions, such as ``faults 8 -> 2``."""
    runs: int
    """The number of runs that shrinking took."""
    is_minimal: bool
    """Whether nothing more can be removed. It is false if the budget or an interrupt ended the shrinking."""
    size_before: "ScenarioSize"
    size_after: "ScenarioSize"
    duration_notes: tuple[tuple[int, str], ...] = ()
    """(index, note) for each fault whose exact duration does not matter."""
    interrupted: bool = False

    @property
    def needed(self) -> list[YamlMapping]:
        """The remaining faults. If `is_minimal`, removing any one of them makes the run pass."""
        return self.case.faults

    @property
    def network_description(self) -> str:
        """Empty if no network effects remain."""
        return format_network(self.case, network_effects(self.case))

    @property
    def scenario(self) -> LoadedScenario:
        """The shrunk scenario. Run it, change it with `with_`, or save its `text`."""
        return load_text(write_scenario({**self.case.data, "seed": self.case.seed}), "shrunk.yaml")

    @cached_property
    def run(self) -> Run:
        """The run of the shrunk scenario. Raises ModelCrash if the failure is an exception in the model."""
        return run(self.scenario, self.case.seed)

    @cached_property
    def stalls(self) -> tuple[str, ...]:
        """A sentence on each remaining stall: where its thread stood still, and what others ran. This takes a run."""
        return stories_of(self.case)

    def _repr_html_(self) -> str:
        before, after = self.size_before, self.size_after
        names = ("faults", "nodes", "clients", "operations", "events")
        rows: list[tuple[object, ...]] = [(name, getattr(before, name), getattr(after, name)) for name in names]
        rows.append(("duration", format_ns(before.duration_ns), format_ns(after.duration_ns)))
        needed = [text for text in (*map(one_line_yaml, self.needed), self.network_description) if text]
        notes = [f"needed: {text}" for text in needed] + [f"{STATUS_LABELS['fail']} {self.run_summary.detail}"]
        more = "" if self.is_minimal else "; the budget ran out, so it may shrink further"
        title = f"{self.kind.check}  seed {self.seed}, shrunk in {self.runs} runs{more}"
        return html_table(title, (self.found_by,), ("", "before", "after"), rows, notes)


@dataclass(frozen=True)
class ScenarioSize:
    """The quantities that shrinking reduces. `duration_ns` is virtual time."""

    faults: int
    nodes: int
    clients: int
    operations: int
    duration_ns: int
    events: int = field(compare=False)
    stalls: int = 0

    def changes(self, after: "ScenarioSize") -> list[str]:
        """Describe each difference, as in ``faults 8 -> 2``."""
        pairs = [(name, getattr(self, name), getattr(after, name)) for name in ("faults", "nodes", "clients")]
        pairs += [("stalls", self.stalls, after.stalls), ("operations", self.operations, after.operations)]
        lines = [f"{name} {old:,} -> {new:,}" for name, old, new in pairs if old != new]
        if after.faults > self.faults:
            lines[0] = f"{format_count(after.faults, 'fault')} listed explicitly in place of random or repeated faults"
        if self.duration_ns != after.duration_ns:
            lines.append(f"{format_ns(self.duration_ns)} -> {format_ns(after.duration_ns)}")
        return lines


def size_of(case: SeededScenario, row: RunSummary) -> ScenarioSize:
    case = case_of(with_seed_choices(case.load(), case.seed), case.seed)  # `nemesis: auto` draws the size of a run
    scenario = case.load().scenario
    clients = {
        str(operation.get("client", "c1")) for workload in scenario.workload for operation in workload.operations or ()
    }
    random_clients = sum(workload.clients for workload in scenario.workload if workload.operations is None)
    operations = row.ok + row.fail + row.unknown
    # Draw the faults again to count them, because the summary of a crashed run does not hold their number.
    planned = len(draw_plan(scenario, case.seed, case.nodes).faults)
    return ScenarioSize(
        faults=planned,
        nodes=case.nodes,
        clients=len(clients) + random_clients,
        operations=operations,
        duration_ns=case.duration_ns,
        events=row.events,
        stalls=sum(len(listed_stalls(fault)) for fault in case.faults),
    )
