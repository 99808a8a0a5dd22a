"""Creates the checks of a run, from its scenario and its models, and subscribes them to the simulation's events."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace

from sim.checks.check import Check, NotApplicable, RunRecord
from sim.checks.verdict import Verdict, nothing_judged
from sim.deprecation import with_old_names
from sim.execution.deploy import Deployment
from sim.scenario.check_context import create_check
from sim.scenario.deployment import REQUEST_CHECKS, recorded_workload
from sim.scenario.schema import Scenario
from sim.world.message import Emitted, Event
from sim.world.operations import OperationObserver, OperationRow
from sim.world.world import World


@dataclass(frozen=True)
class BoundCheck:
    """A check, and the nodes whose events it receives. `system` is empty unless the scenario has several systems."""

    check: Check
    nodes: frozenset[str]
    from_model: bool  # false if the scenario lists the check
    system: str = ""
    aliases: tuple[str, ...] = ()  # former names of the check

    @property
    def name(self) -> str:
        """The check's name, qualified by its system: ``kv/liveness``, ``sometimes kv/leader_changed``."""
        return with_old_names(self._qualified(self.check.name), map(self._qualified, self.aliases))

    def _qualified(self, check_name: str) -> str:
        verb, space, name = check_name.rpartition(" ")
        return f"{verb}{space}{self.system}/{name}" if self.system else check_name

    def may_stop_run(self, expect: str) -> bool:
        """Return whether a violation of this check may end the run early.

        `expect` is the scenario's expected outcome. If it names a different check, the run must go on, so that the
        named check can still fail.
        """
        name = expect.removeprefix("violates ")
        return expect in ("pass", "fail") or name in (self.name, self.check.name, *self.aliases)

    def conclude(self, record: RunRecord) -> Verdict:
        return self._reported(self.check.conclude(record), record)

    def verdicts(self, record: RunRecord) -> list[Verdict]:
        return [self._reported(verdict, record) for verdict in self.check.verdicts(record)]

    def _reported(self, verdict: Verdict, record: RunRecord) -> Verdict:
        """Return the verdict under the qualified name. A check that saw none of its events must not pass."""
        watched_types, emitted_types = self.check.watches, record.kinds
        saw_events = (
            emitted_types is None or not watched_types or any(issubclass(kind, watched_types) for kind in emitted_types)
        )
        if verdict.status == "pass" and not saw_events:
            verdict = nothing_judged(verdict.check, f"nobody emitted {_names(watched_types)}", verdict.kind)
        # A verdict is `idle` if its check had nothing to examine. Such a verdict does not stop the run from passing.
        if verdict.idle and not self.from_model:  # the scenario asks for this check, so the run cannot pass without it
            verdict = replace(verdict, idle=False)
        if self.aliases:
            verdict = replace(verdict, aliases=tuple(map(self._qualified, self.aliases)))
        return replace(verdict, check=self.name) if self.system else verdict

    def subscribe(self, world: World, *, stop_at_violation: bool = False) -> None:
        """Pass the nodes' events to the check."""
        nodes = self.nodes
        observe = self._halting_observer(world) if stop_at_violation else self.check.observe
        if stop_at_violation:
            world.operations.follow(self._halting_operation_observer(world))

        def observe_own_nodes(emitted: Emitted) -> None:
            if emitted.node in nodes:
                observe(emitted)

        sees_all_nodes = len(nodes) >= len(world.nodes)
        if sees_all_nodes and not stop_at_violation:
            for kind, handler in self.check.event_observers():
                world.subscribe((kind,), handler)
        else:
            world.subscribe(self.check.watches, observe if sees_all_nodes else observe_own_nodes)

    def _halting_observer(self, world: World) -> Callable[[Emitted], None]:
        check = self.check

        def observe(emitted: Emitted) -> None:
            check.observe(emitted)
            if check.violated:
                world.halt()

        return observe

    def _halting_operation_observer(self, world: World) -> OperationObserver:
        check, nodes = self.check, self.nodes

        def follow(row: OperationRow, *, returned: bool) -> None:
            if row.client in nodes:
                check.follow(row, returned=returned)
                if check.violated:
                    world.halt()

        return follow


def _names(kinds: tuple[type[Event], ...]) -> str:
    shown = [kind.__name__ for kind in kinds[:3]]
    return " or ".join(shown) + (f" or {len(kinds) - 3} others" if len(kinds) > 3 else "")


def make_checks(scenario: Scenario, deployments: Sequence[Deployment]) -> list[BoundCheck]:
    """Return all checks, those of the scenario first."""
    checks: list[BoundCheck] = []
    qualifiers = {name: name if len(deployments) > 1 else "" for name in scenario.systems}
    all_nodes = frozenset(name for deployment in deployments for name in deployment.system.factories)
    left_to_model: dict[tuple[str, str], Mapping[str, object]] = {}  # the options, by system and check
    for entry in scenario.checks:
        for deployment in deployments if entry.check_class.per_system else deployments[:1]:
            system = deployment.system
            try:
                check = create_check(entry, scenario, system.name)
            except NotApplicable:
                continue
            if check is not None and check.per_system:
                renamed = deployment.model.aliases.items()
                aliases = tuple(f"sometimes {old}" for old, new in renamed if check.name == f"sometimes {new}")
                nodes = frozenset(system.factories)
                checks.append(
                    BoundCheck(check, nodes, from_model=False, system=qualifiers[system.name], aliases=aliases)
                )
            elif check is not None:
                checks.append(BoundCheck(check, all_nodes, from_model=False))
            else:
                left_to_model[system.name, entry.name] = entry.options
    for deployment in deployments:
        model, system = deployment.model, deployment.system
        nodes = frozenset(system.factories)
        factories = model.checks_with([entry.name for entry in scenario.checks])
        listed = [(name, make(system)) for name, make in factories.items()]
        brought = (make() for make in system.checks)
        listed += [(own.name, own) for own in brought if not any(isinstance(check, type(own)) for _, check in listed)]
        for name, check in listed:
            if not check.name:
                check.name = name
            aliases = tuple(old for old, new in model.aliases.items() if new == name)
            if (options := left_to_model.get((system.name, name))) is not None:
                check.configure(**options)
            if check.per_system or len(deployments) == 1:
                qualifier = qualifiers[system.name]
                checks.append(BoundCheck(check, nodes, from_model=options is None, system=qualifier, aliases=aliases))
            elif not any(bound.from_model and bound.name == check.name for bound in checks):
                checks.append(BoundCheck(check, all_nodes, from_model=True, aliases=aliases))
    return [*checks, *_of_tests(scenario, all_nodes), *_of_requests(scenario, all_nodes)]


def _of_requests(scenario: Scenario, nodes: frozenset[str]) -> list[BoundCheck]:
    if recorded_workload(scenario) is None:
        return []
    from sim.recorded.client import RequestCheck  # a run of models does not load it

    return [BoundCheck(RequestCheck(name), nodes, from_model=True) for name in REQUEST_CHECKS]


def _of_tests(scenario: Scenario, nodes: frozenset[str]) -> list[BoundCheck]:
    if scenario.tests is None:
        return []
    from sim.programs.promises.command_check import CommandsSucceed  # a run of models does not load it

    return [BoundCheck(CommandsSucceed(), nodes, from_model=False)]
