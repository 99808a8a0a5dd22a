"""Decides whether the faults of a run have tested its real programs, and which hit each system's work in progress."""

from collections.abc import Collection, Iterator, Sequence
from typing import TYPE_CHECKING

from sim.checks.history import History
from sim.checks.timeline import FaultSpan
from sim.execution.result import Exposure
from sim.faults.http import Http
from sim.faults.kinds import kinds_of
from sim.faults.stall import Stall
from sim.scenario.fault_injector import Fired
from sim.scenario.roles import roles_of
from sim.scenario.schema import Scenario
from sim.world.units import format_ns
from sim.world.world import World

if TYPE_CHECKING:
    from sim.programs.work import WorkWatch

CLIENTS = "clients"
_RESTARTS = ("crash", "deploy", "kill", "oom", "rollback")


class FaultExposure:
    """Compares the faults of a run with its work. `spans` describes the same faults as `fired`."""

    def __init__(
        self,
        world: World,
        scenario: Scenario,
        watch: "WorkWatch",
        unobserved: Collection[str],
        fired: Sequence[Fired],
        spans: Sequence[FaultSpan],
    ) -> None:
        self._world, self._scenario, self._roles = world, scenario, roles_of(scenario)
        jobs = [name for name, role in self._roles.items() if role == "job"]
        self._work = watch.conclude(jobs, unobserved)
        self._faults = [(fault, span, self._nodes_met(fault, span)) for fault, span in zip(fired, spans, strict=True)]
        first_ns = min((span.since_ns for span in spans), default=world.origin)
        self._ended = [name for name in jobs if not watch.ran_after(name, first_ns)]

    def _nodes_met(self, fault: Fired, span: FaultSpan) -> set[str]:
        """A `stall` or an `http` fault has not tested a node on which it never acted."""
        if isinstance(fault.fault, Http):
            return fault.acted_on
        met = self._work.nodes_met(span, self._world.now)
        if not isinstance(fault.fault, Stall):
            return met
        return {name for name in fault.acted_on if name in met or self._world.nodes[name].is_client}

    def by_system(self) -> tuple[Exposure, ...]:
        """Return a row for each system, and one for the clients if a fault has hit them alone."""
        kinds: dict[str, set[str]] = {name: set() for name in self._roles}
        for fault, _, met in self._faults:
            nodes = [self._world.nodes[name] for name in met]
            systems = {node.system for node in nodes if not node.is_client and node.system in self._roles}
            for system in systems or ([CLIENTS] if nodes else []):
                kinds.setdefault(system, set()).update(kinds_of(fault.fault))
        return tuple(
            Exposure(system, self._role_label(system), tuple(sorted(own)), ended_early=system in self._ended)
            for system, own in kinds.items()
        )

    def _role_label(self, system: str) -> str:
        if system not in self._roles:
            return ""
        return self._scenario.systems[system].role or f"{self._roles[system]} (inferred)"

    @property
    def has_only_drawn_faults(self) -> bool:
        return all(map(_is_drawn, (fault for fault, _, _ in self._faults)))

    def why_untested(self, history: History) -> Iterator[str]:
        """Yield a reason if the run had faults, and a broken system would have passed it too.

        A fault counts if it hit work in progress, or restarted a server between two pieces of its work. A scripted
        fault also counts at any other time, because a scenario may prepare a state with it on purpose.
        """
        if not self._faults:
            return
        if len(self._ended) == len(self._roles):
            advice = "with `jobs_start: ready`, as in version 3, or `count_from: boot`, a job runs under the faults"
            if self._scenario.jobs_start == "ready" or self._scenario.count_from == "boot":
                advice = "schedule the faults earlier, or try other seeds"
            yield f"every fault came after {' and '.join(self._ended)} had ended; {advice}"
        elif self._scenario.tests is not None and self._stalls_only_clients():
            if not any(fault.acted_on for fault, _, _ in self._faults):
                yield "no fault hit work in progress, because no thread of the tests stalled; try other seeds"
        elif not self._work.has_stimuli and self._scenario.tests is not None:
            yield "no fault hit work in progress, because the tests exchanged no data with any system"
        elif all(isinstance(fault.fault, Http) and not met for fault, _, met in self._faults):
            yield "no `http` fault acted on any request; check its `path`, and that it lasts until a request comes"
        elif self._all_precede(history):
            advice = "schedule the faults later, or raise the workload's `rate`"
            if self._scenario.count_from == "boot":
                advice = "with `count_from: ready`, as in version 3, they wait until all systems are ready"
            first = format_ns(min(op.call_ns for op in history))
            yield f"all faults had ended before the first operation, at {first}; {advice}"
        elif self.has_only_drawn_faults and not any(self._counts(span, met) for _, span, met in self._faults):
            advice = "try other seeds, or give the programs more to do"
            yield f"no fault hit work in progress: the systems were idle whenever a fault hit them; {advice}"

    def _stalls_only_clients(self) -> bool:
        """Whether the tests themselves are searched for races, as those of a library are."""
        return all(
            isinstance(fault.fault, Stall) and all(self._world.nodes[name].is_client for name in span.targets)
            for fault, span, _ in self._faults
        )

    def _counts(self, span: FaultSpan, met: Collection[str]) -> bool:
        return bool(met) or (span.kind in _RESTARTS and self._work.lies_between_work(span))

    def _all_precede(self, history: History) -> bool:
        """Whether all faults were over before a random workload began. Listed operations are placed on purpose."""
        is_random = any(entry.operations is None for entry in self._scenario.workload)
        first_ns = min((op.call_ns for op in history), default=None)
        if first_ns is None or not (is_random or self.has_only_drawn_faults):
            return False
        spans = (span for _, span, _ in self._faults)
        return all(
            span.until_ns is not None and span.until_ns < first_ns and not (span.impact and span.impact.is_permanent)
            for span in spans
        )


def _is_drawn(fault: Fired) -> bool:
    return fault.id.startswith("nemesis-")
