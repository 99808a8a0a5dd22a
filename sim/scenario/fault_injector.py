"""Injects the planned faults into a simulation, heals them, and records what they did.

A fault fires at a planned time, or `after` a named event. A third kind, an aimed fault, waits from its planned time
until a randomly chosen event occurs, and then hits the server that emitted the event. The run ends with the settle
phase, in which all faults are healed.
"""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field, replace
from functools import partial

from sim.checks.impact import Impact
from sim.faults.aim import EventTrigger
from sim.faults.atlas import Atlas
from sim.faults.awaited import (
    Awaited,
    AwaitedCall,
    AwaitedCount,
    AwaitedOutput,
    AwaitedStep,
    on_each_call,
    on_each_event,
    on_each_step,
)
from sim.faults.fault import Fault, FaultContext, Heal, heal_all
from sim.faults.kinds import NETWORK_FAULTS
from sim.faults.selectors import Roster, names_node_or_system, resolve
from sim.scenario.plan import Plan
from sim.scenario.planned import PlannedFault
from sim.world.node import Node
from sim.world.quantities import Range
from sim.world.streams import Stream
from sim.world.units import MS
from sim.world.world import World

RETRY_INTERVAL = 100 * MS
"""How often a fault with `if_none: wait` looks again for a target."""


@dataclass
class Fired:
    """An injected fault. `fault` is a copy of the planned fault, with concrete nodes as its targets.

    `heal_ns` is None until the fault heals. `action_counts` counts the actions of each part of an ongoing fault, such
    as a Byzantine behaviour.
    """

    id: str
    kind: str
    inject_ns: int
    targets: tuple[str, ...]
    effect: str
    fault: Fault
    heal_ns: int | None = None
    action_counts: dict[str, int] = field(default_factory=dict)
    impact: Impact | None = None
    fitted_ns: int | None = None
    """The duration, if `aim.outlast` has chosen it."""
    acted_on: set[str] = field(default_factory=set)
    replay: Callable[[], Fault] | None = None


@dataclass(frozen=True)
class Skipped:
    """A fault that found no target."""

    id: str
    kind: str
    at_ns: int
    reason: str


class FaultInjector:
    """Runs one fault plan. No fault fires after `settle_start_ns`, which counts from the world's origin.

    The `external` servers get only network faults, unless a fault names them or their system.
    """

    def __init__(
        self,
        world: World,
        plan: Plan,
        roster: Roster,
        settle_start_ns: int,
        external: Sequence[str] = (),
        nemesis_roster: Roster | None = None,
    ) -> None:
        self._nemesis_roster = nemesis_roster or roster
        self._external = external
        self.fired: list[Fired] = []
        self.skipped: list[Skipped] = []
        self._world = world
        self._plan = plan
        self._roster = roster  # the nodes of the run, with their zones and current roles
        self.damaged_disks = Atlas(roster.servers)  # tracks which servers have lost synced data
        self._fault_phase_ns = settle_start_ns
        self._active: dict[int, tuple[int, Heal]] = {}
        """The active faults: 1-based position in `fired` -> (healing order, heal function)."""
        self._healing_at: dict[int, list[int]] = {}
        """Maps a time to the positions of the faults that heal then."""
        self._trigger_counts: dict[str, int] = {}  # by fault id: how often its `after` event has triggered it
        self._trigger: EventTrigger | None = None
        self._aiming: set[str] = set()  # the ids of the aimed faults that wait
        self._waiting: dict[str, tuple[PlannedFault, str]] = {}
        """By id, the faults that have found no target and wait for one, each with the reason."""
        self._merged: set[str] = set()  # the ids of the faults that have joined one of those
        self.trunk_ns: int | None = None
        """If it is set, the faults after this time and the settle phase are left to `branch`."""
        if plan.awaits_steps:
            from sim.steps.watcher import watcher_of  # most runs need no decoders

            watcher_of(world)  # it must see the connections that programs open during their start

    @property
    def _settle_start_ns(self) -> int:
        return self._world.origin + self._fault_phase_ns

    def replay_plan(self) -> Plan:
        """Return a plan that replays this run, with concrete targets for the faults that have fired.

        A fault that can fire several times keeps its selectors, such as `leader`.

        A fault that waited for a target or an event fired later than planned. The new plan uses the actual time. But if
        another fault starts or heals at that same time, a replay might run the two in a different order. In that case
        the new plan keeps the delayed fault as it was originally planned.
        """
        fired: dict[str, list[Fired]] = {}
        for entry in self.fired:
            fired.setdefault(entry.id, []).append(entry)
        used_times = [at for entry in self.fired for at in (entry.inject_ns, entry.heal_ns)]
        used_times += [entry.at_ns for entry in self.skipped]
        origin = self._world.origin
        used_times = [at - origin for at in used_times if at is not None]
        used_times += [entry.at_ns for entry in self._plan.faults]
        kept = (planned for planned in self._plan.faults if planned.id in fired or planned.id not in self._merged)
        faults = [_as_fired(planned, fired.get(planned.id, []), used_times, origin) for planned in kept]
        faults.sort(key=lambda fault: -1 if fault.at_ns is None else fault.at_ns)
        return replace(self._plan, faults=tuple(faults))

    def start(self) -> None:
        """Schedule the faults. Call this at the origin, before `World.boot`, so that no event is missed."""
        for planned in self._plan.faults:
            if planned.after is not None:
                self._wait_for(planned, planned.after)
        if any(planned.aim is not None for planned in self._plan.faults):
            self._trigger = EventTrigger(self._world, self._roster.servers)
        self._world.at(0, self._schedule)

    def _schedule(self) -> None:
        """Queue the timed faults. This runs inside the simulation, so faults at time 0 fire after the nodes boot."""
        for planned in self._plan.faults:
            if planned.at_ns is not None and (self.trunk_ns is None or planned.at_ns <= self.trunk_ns):
                self._world.at(self._world.origin + planned.at_ns, self._beginning(planned))
        if self.trunk_ns is not None:
            self._backdated_at = self._world.backdated_at()
        else:
            self._world.at(self._settle_start_ns, self._settle)

    def branch(self, plan: Plan, settle_start_ns: int) -> None:
        """Go on with a plan that equals the present one up to `trunk_ns`, as if it had been there from the start."""
        assert self.trunk_ns is not None
        self._plan, self._fault_phase_ns = plan, settle_start_ns
        for planned in plan.faults:
            if planned.at_ns is not None and planned.at_ns > self.trunk_ns:
                self._backdated_at(self._world.origin + planned.at_ns, self._beginning(planned))
            elif planned.after is not None and planned.id not in self._trigger_counts:  # its count begins later
                self._wait_for(planned, planned.after)
        self._backdated_at(self._settle_start_ns, self._settle)

    def _beginning(self, planned: PlannedFault) -> Callable[[], None]:
        begin: Callable[[PlannedFault, int], None] = self._fire if planned.aim is None else self._aim
        return partial(begin, planned, 0)  # its only occurrence

    def _aim(self, planned: PlannedFault, occurrence: int, *, is_retry: bool = False) -> None:
        """Make an aimed fault wait for its event. In a retry, the very next step will do."""
        assert self._trigger is not None, "start() creates the trigger if any fault is aimed"
        assert planned.aim is not None, "the fault must be aimed"
        nodes = resolve(planned.aim.nodes or (), self._roster, self._world.stream("fault", planned.id, "aim"))
        if planned.aim.nodes and not nodes:
            reason = f"no {' '.join(planned.aim.nodes)}"
            self._waiting.pop(planned.id, None)
            self.skipped.append(Skipped(planned.id, type(planned.fault).verb, self._world.now, reason))
            return
        self._aiming.add(planned.id)
        aim, left_ns = planned.aim, self._settle_start_ns - self._world.now
        aim = aim.model_copy(update={"within": left_ns}) if is_retry else aim
        self._trigger.wait(aim, partial(self._fire, planned, occurrence), nodes, takes_any=is_retry)

    def _wait_for(self, planned: PlannedFault, event: str) -> None:
        self._trigger_counts[planned.id] = 0

        def on_event(caller: str = "", connection_id: int | None = None) -> None:
            occurrence = self._trigger_counts[planned.id] + 1
            if occurrence <= planned.times and self._world.now < self._settle_start_ns:
                self._trigger_counts[planned.id] = occurrence
                self._world.at(self._world.now, lambda: self._fire(planned, occurrence, caller, connection_id))

        if isinstance(event, AwaitedCall):
            on_each_call(self._world, event, self._roster, on_event)
        elif isinstance(event, AwaitedStep):
            on_each_step(self._world, event, self._roster, lambda step: on_event(step.node, step.connection_id))
        else:
            on_each_event(self._world, event, self._roster, on_event)

    def _fire(
        self, planned: PlannedFault, occurrence: int, aimed_at: str = "", connection_id: int | None = None
    ) -> None:
        """Inject a fault unless the settle phase has begun. Each occurrence has its own random stream."""
        world = self._world
        if world.now >= self._settle_start_ns:
            return
        self._aiming.discard(planned.id)
        kind = type(planned.fault).verb
        stream = world.stream("fault", planned.id, occurrence)
        spared = self._spared_by(planned.fault)
        roster = self._nemesis_roster if planned.id.startswith("nemesis-") else self._roster
        servers = tuple(name for name in roster.servers if name not in spared)
        context = FaultContext(
            planned.id if occurrence < 2 else f"{planned.id}.{occurrence}",
            stream,
            replace(roster, servers=servers) if spared else roster,
            atlas=self.damaged_disks,
            aimed_at="" if aimed_at in spared else aimed_at,
        )
        self._waiting.pop(planned.id, None)
        context.connection_id = connection_id
        heal = planned.fault.inject(world, context)
        if heal is None:
            self._retry_or_skip(planned, occurrence, kind, context)
            return
        resolved = planned.fault.with_resolved_nodes(context)
        fired = Fired(
            planned.id,
            kind,
            inject_ns=world.now,
            targets=context.targets,
            effect=context.effect,
            fault=resolved,
            action_counts=context.action_counts,
            impact=context.impact,
            acted_on=context.acted_on,
            replay=context.replay,
        )
        self.fired.append(fired)
        world.record_fault(planned.id, "inject", kind, context.targets)
        self._heal_later(planned, fired, heal, context)

    def _spared_by(self, fault: Fault) -> Sequence[str]:
        if not self._external or fault.verb in NETWORK_FAULTS:
            return ()
        members = [member for _, selector in fault.selectors() for member in selector]
        return [name for name in self._external if not any(names_node_or_system(member, name) for member in members)]

    def _retry_or_skip(self, planned: PlannedFault, occurrence: int, kind: str, context: FaultContext) -> None:
        world = self._world
        if planned.if_none == "merge" and any(_is_equal(planned, other) for other, _ in self._waiting.values()):
            self._merged.add(planned.id)
            return
        if planned.if_none != "skip" and world.now + RETRY_INTERVAL < self._settle_start_ns:
            self._waiting[planned.id] = (planned, context.skip_reason)
            if planned.aim is not None and planned.aim.step:  # a short connection is open only around its steps
                self._aim(planned, occurrence, is_retry=True)
            else:
                world.at(world.now + RETRY_INTERVAL, lambda: self._fire(planned, occurrence))
            return
        if planned.fault.is_speculative and planned.id.startswith(f"nemesis-{kind}-"):
            return
        self.skipped.append(Skipped(planned.id, kind, world.now, context.skip_reason))
        world.record_fault(planned.id, "skip", kind, targets=())

    def _heal_later(self, planned: PlannedFault, fired: Fired, heal: Heal, context: FaultContext) -> None:
        world, position = self._world, len(self.fired)

        def end() -> None:
            if self._active.pop(position, None) is None:
                return  # already healed
            fired.heal_ns = world.now
            world.record_fault(fired.id, "heal", fired.kind, fired.targets)
            heal()  # after `record_fault`, so that the trace shows the healing as the cause of its effects

        self._active[position] = (planned.fault.heal_order, end)
        context.heal_early = end
        if planned.for_ns is not None:
            span = context.stream.child("for").between(*planned.for_ns)
            if planned.aim is not None and planned.aim.outlast:
                span = fired.fitted_ns = self._outlasting(span, fired.targets, context.stream.child("outlast"))
            self._heal_at(min(world.now + span, self._settle_start_ns), position)

    def _outlasting(self, span_max: int, targets: tuple[str, ...], stream: Stream) -> int:
        """Return up to half as much again as a timeout of another node, whose call may begin after the fault."""
        machines = (node.machine for name, node in self._world.nodes.items() if name not in targets)
        seen = sorted({ns for machine in machines if machine is not None for ns in machine.timeouts if ns < span_max})
        timeout = max(stream.choice(seen), stream.choice(seen)) if seen else span_max  # long ones outlast short ones
        return min(span_max, timeout + stream.between(1, timeout // 2 + 1))

    def _heal_at(self, ns: int, position: int) -> None:
        """Schedule a fault to heal at `ns`, together with all other faults that heal then."""
        if ns not in self._healing_at:
            self._healing_at[ns] = []
            self._world.at(ns, lambda: heal_all(self._active_heals(self._healing_at.pop(ns))))
        self._healing_at[ns].append(position)

    def _active_heals(self, positions: Iterable[int]) -> list[Heal]:
        """Return the heal functions of those faults that are still active, in healing order."""
        active = [self._active[position] for position in positions if position in self._active]
        return [end for _, end in sorted(active, key=lambda entry: entry[0])]

    def _settle(self) -> None:
        """Begin the settle phase: heal all faults, and restart the nodes that exited by themselves."""
        for planned in self._plan.faults:
            if planned.after is not None and not self._trigger_counts[planned.id]:
                suffix = planned.after.node_suffix if isinstance(planned.after, Awaited) else ""
                reason = f"no {planned.after}{suffix} was emitted"
                if isinstance(planned.after, AwaitedOutput):
                    reason = f"no output{suffix} contained {str(planned.after)!r}"
                elif isinstance(planned.after, AwaitedCount):
                    reason = planned.after.why_missed
                self.skipped.append(Skipped(planned.id, type(planned.fault).verb, self._world.now, reason))
            elif planned.id in self._waiting:
                reason = self._waiting[planned.id][1]
                self.skipped.append(Skipped(planned.id, type(planned.fault).verb, self._world.now, reason))
            elif planned.id in self._aiming and not planned.id.startswith("nemesis-"):
                reason = "it was still waiting for its `aim` when the fault phase ended"
                self.skipped.append(Skipped(planned.id, type(planned.fault).verb, self._world.now, reason))
        heal_all(
            [
                *self._active_heals(self._active),
                *(partial(self._restart_if_exited, node) for node in self._world.nodes.values()),
            ]
        )

    @staticmethod
    def _restart_if_exited(node: Node) -> None:
        if not node.crash_faults:  # no fault keeps the node down
            node.start()


def _is_equal(planned: PlannedFault, other: PlannedFault) -> bool:
    return planned.fault == other.fault and (planned.aim and planned.aim.nodes) == (other.aim and other.aim.nodes)


def _as_fired(planned: PlannedFault, fired: list[Fired], used_times: list[int | None], origin: int) -> PlannedFault:
    """Return the replayable form of a planned fault, see `FaultInjector.replay_plan`."""
    if len(fired) != 1 or planned.times > 1:
        return planned
    at = fired[0].inject_ns - origin
    fault = fired[0].fault if fired[0].replay is None else fired[0].replay()
    if planned.at_ns is None or at == planned.at_ns:
        return replace(planned, fault=fault)
    is_alone = used_times.count(at) == 1
    span = planned.for_ns if (fitted := fired[0].fitted_ns) is None else Range(fitted, fitted)
    timed = replace(planned, fault=fault, at_ns=at, for_ns=span, if_none="skip", aim=None)
    return timed if is_alone else planned
