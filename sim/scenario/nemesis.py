"""The nemesis generates a simulation's random faults from the seed, and limits how many nodes are down at once.

`Nemesis` holds the scenario's options. `every` gives the interval between faults, and `for_` the range of their
durations. The option `wide` adds rare variants and extreme values. All faults heal at `settle_start_ns`.
"""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import TypeVar

import pydantic

from sim.faults.aim import Aim
from sim.faults.fault import FAULTS, Fault, log_uniform
from sim.faults.link import Link
from sim.faults.selectors import is_random_or_role_based
from sim.faults.straggle import Straggle
from sim.scenario.planned import PlannedFault
from sim.scenario.schema import Nemesis, Scenario
from sim.world.distributions import Distribution
from sim.world.quantities import Range
from sim.world.streams import Stream
from sim.world.units import MS, SECOND, format_count

Options = TypeVar("Options", bound=pydantic.BaseModel)

FAULTS_MAX = 10_000
_UNHEALED_ONE_IN = 12
"""One fault in this many lasts until `settle_start_ns`, if the option `wide` is set."""


@dataclass(frozen=True)
class Outage:
    """A period in which a fault makes `count` nodes unavailable."""

    begin: int
    end: int
    count: int


def outage_of(planned: PlannedFault, settle_start_ns: int, servers: int, restart_delay: int) -> Outage:
    """Return the longest outage that a timed fault can cause."""
    assert planned.at_ns is not None, f"{planned.id} waits for an event, so its time is unknown"
    # An aimed fault waits up to `within` ns for a server to emit an event, and fires `delay` ns after that.
    latest = planned.at_ns + (planned.aim.within + planned.aim.delay if planned.aim is not None else 0)
    healed = None if planned.for_ns is None or planned.fault.outlasts_healing() else latest + planned.for_ns.high
    if healed is not None and planned.fault.may_crash_process():
        healed += restart_delay
    return Outage(planned.at_ns, settle_start_ns if healed is None else healed, planned.fault.max_unavailable(servers))


def max_down_of(scenario: Scenario, nemesis: Nemesis, servers: int) -> int:
    """Return how many nodes may be down at once.

    The default is a minority of the smallest system with three or more nodes, since a fault may hit any system.
    """
    if nemesis.max_down is not None:
        return nemesis.max_down
    sizes = [entry.nodes for entry in scenario.systems.values()] if len(scenario.systems) > 1 else [servers]
    return min(((size - 1) // 2 for size in sizes if size > 2), default=0)


class FaultGenerator:
    """Draws the faults of a nemesis. Each fault has its own random substream.

    `outages` initially holds the outages of the scenario's explicit faults. The generator appends remarks for the run's
    result to `notes`.
    """

    def __init__(
        self,
        nemesis: Nemesis,
        stream: Stream,
        *,
        settle_start_ns: int,
        servers: int,
        max_down: int,
        outages: list[Outage],
        notes: list[str],
        restart_delay: int,
    ) -> None:
        self._nemesis = nemesis
        self._stream = stream
        self._settle_start_ns = settle_start_ns
        self._servers = servers
        self._notes = notes
        self._restart_delay = restart_delay
        self._max_down = max_down
        self._outages = outages

    def faults(self) -> Iterator[PlannedFault]:
        """Yield the faults in time order. Skip and count those that would take too many nodes down."""
        kinds, rate_step = self._choose_kinds_and_rate()  # the fault rate is multiplied by 2**(rate_step/4)
        at, skipped = self._nemesis.start, 0
        if not kinds:
            return
        yield from self._stragglers()
        for ordinal in range(FAULTS_MAX):
            stream = self._stream.child(ordinal)
            at += max(1, _draw_interval(self._nemesis.every, rate_step, stream))
            if at >= self._settle_start_ns:
                break
            group = [self._draw(f"nemesis-{ordinal}", at, kinds, stream)]
            if self._nemesis.aimed and stream.child("aimed").chance(self._nemesis.aimed):
                group = self._aim_at_event(group[0], kinds, stream.child("aim"))
            if self._exceeds_max_down(self._combined_outage(group)):
                group = group[:1]
            outage = self._combined_outage(group)
            if self._exceeds_max_down(outage):
                skipped += 1
                continue
            self._outages.append(outage)
            yield from group
        if skipped:
            faults, nodes = format_count(skipped, "fault"), format_count(self._max_down, "node")
            self._notes.append(f"nemesis: {faults} left out, more than {nodes} would be down")

    def _stragglers(self) -> Iterator[PlannedFault]:
        """In some seeds, yield a fault that delivers single messages very late, until all faults heal."""
        nemesis, stream = self._nemesis, self._stream.child("stragglers")
        if stream.chance(nemesis.stragglers) and nemesis.start < self._settle_start_ns:
            fault = Straggle.draw(stream).model_copy(update={"max_delay": max(1 * MS, nemesis.for_.high)})
            yield PlannedFault("nemesis-late", fault, nemesis.start, after=None, for_ns=None, if_none="skip", times=1)

    def _draw(self, name: str, at: int, kinds: dict[str, int], stream: Stream) -> PlannedFault:
        """Draw a fault and its duration, which is uniform or, with `wide`, log-uniform."""
        nemesis = self._nemesis
        span: Range | None = None
        if not nemesis.wide:
            duration = stream.between(*nemesis.for_)
            span = Range(duration, duration)
        elif stream.below(_UNHEALED_ONE_IN):
            duration = log_uniform(stream, *nemesis.for_)
            span = Range(duration, duration)
        kind = stream.weighted(kinds)
        fault: Fault
        if kind in FAULTS:
            fault = FAULTS[kind].draw_wide(stream) if nemesis.wide else FAULTS[kind].draw(stream)
        else:  # a short form, such as `reorder`
            fault = Link.model_validate({kind: f"{stream.between(5, 50)}%"})
        return PlannedFault(name, fault, at_ns=at, after=None, for_ns=span, if_none="skip", times=1)

    def _aim_at_event(self, first: PlannedFault, kinds: dict[str, int], stream: Stream) -> list[PlannedFault]:
        """Make a fault fire right after an event. In half of the cases add a second fault, usually on the same node."""
        assert first.at_ns is not None, "a nemesis draws times"
        within = first.at_ns // 8 + 100 * MS
        delay = 1 if stream.below(2) else log_uniform(stream, 1, 20 * MS)
        aimed = replace(first, aim=Aim.model_construct(within=within, delay=delay))
        if stream.below(2):
            return [aimed]
        verb = type(first.fault).verb  # `link` is not among the kinds if they have only its short forms
        second_kinds = {verb: 1} if stream.below(2) and (verb in kinds or verb != Link.verb) else kinds
        second = self._draw(f"{first.id}-2", first.at_ns, second_kinds, stream)
        later = delay + log_uniform(stream, 1 * MS, 1 * SECOND)
        if first.for_ns is not None and stream.below(2):  # fire about when the first fault heals
            later = max(delay + 1, delay + first.for_ns.high + stream.between(-20 * MS, 50 * MS))
        # With `anyone`, the fault chooses its own target instead of the server that emitted the event.
        aim = Aim.model_construct(within=within, delay=later, anyone=not stream.below(3))
        return [aimed, replace(second, aim=aim)]

    def _combined_outage(self, group: list[PlannedFault]) -> Outage:
        """Return the outage of one fault, or of two that follow the same event. A node that both hit counts once."""
        outages = [outage_of(fault, self._settle_start_ns, self._servers, self._restart_delay) for fault in group]
        same_node = all(_targets_emitter(fault) for fault in group)
        count = max(outage.count for outage in outages) if same_node else sum(outage.count for outage in outages)
        return Outage(outages[0].begin, max(outage.end for outage in outages), count)

    def _choose_kinds_and_rate(self) -> tuple[dict[str, int], int]:
        """Choose this seed's fault kinds and rate (Groce and others, "Swarm testing", ISSTA 2012).

        Each kind is enabled with probability 1/2. In one seed in 16, all kinds are disabled, and in another one in 16,
        all are enabled. Most bugs need several kinds. So with `wide`, the probability is 3/4, and each of the two
        extremes occurs in only one seed in 64.

        The rate is multiplied by 2**(rate_step/4), where `rate_step` is between -4 and 4.
        """
        kinds = self._nemesis.kinds
        if not self._nemesis.swarm:
            return dict(kinds), 0
        stream = self._stream.child("swarm")
        extreme_one_in, disabled_one_in = (64, 4) if self._nemesis.wide else (16, 2)
        extreme, rate_step = stream.below(extreme_one_in), stream.between(-4, 4)
        chosen = {kind: weight for kind, weight in kinds.items() if stream.below(disabled_one_in)}
        if extreme == 0:
            chosen = {}
        elif extreme == 1 or not chosen:
            chosen = dict(kinds) if extreme == 1 else {stream.choice(list(kinds)): 1}
        self._notes.append(f"swarm: {', '.join(chosen) or 'calm'}; pace 2^({rate_step}/4)")
        return chosen, rate_step

    def _exceeds_max_down(self, new: Outage) -> bool:
        return exceeds_max_down(new, self._outages, self._max_down)


def exceeds_max_down(new: Outage, outages: list[Outage], max_down: int) -> bool:
    """The count of down nodes rises only when an outage starts, so only those instants need checking."""
    if not new.count:
        return False
    begins = [new.begin, *(outage.begin for outage in outages if new.begin < outage.begin < new.end)]
    return any(new.count + sum(one.count for one in outages if one.begin <= at < one.end) > max_down for at in begins)


def without_leader(options: Options) -> Options:
    """Aim a drawn fault at a random server instead of the leader, for models that have no such role.

    This draws nothing, so all other faults stay as they are. So does a selector such as `[leader, random:1]`, which
    finds a target without a leader.
    """
    changes: dict[str, object] = {}
    for name, value in options:
        if value == ("leader",):
            changes[name] = ("random:1",)
        elif isinstance(value, pydantic.BaseModel):
            changes[name] = without_leader(value)
    return options.model_copy(update=changes)


def _targets_emitter(planned: PlannedFault) -> bool:
    """Return whether an aimed fault targets the node that emitted the event."""
    # The emitting node replaces only a random or role-based target, never a target that is given by name.
    has_dynamic_target = any(is_random_or_role_based(selector) for _, selector in planned.fault.selectors())
    return has_dynamic_target and not (planned.aim is not None and planned.aim.anyone)


_RATE_FACTORS = {-4: 500, -3: 595, -2: 707, -1: 841, 0: 1000, 1: 1189, 2: 1414, 3: 1682, 4: 2000}
"""2**(rate_step/4) in thousandths."""


def _draw_interval(every: Distribution, rate_step: int, stream: Stream) -> int:
    return every.draw(stream) * 1000 // _RATE_FACTORS[rate_step]
