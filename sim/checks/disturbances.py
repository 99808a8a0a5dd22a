"""Tells a check what the faults of a run explain: on which nodes and links, in which interval, and by how much.

A check narrows `record.disturbances` down to the faults that can cause what it saw, and passes the answer to
`Invariant.excused`, which counts the case in the verdict.
"""

from collections.abc import Callable, Collection, Iterable, Iterator
from dataclasses import dataclass, replace
from typing import get_args

from sim.checks.impact import LINK_EFFECTS, Effect, Impact, worst_impact
from sim.checks.timeline import FaultSpan
from sim.world.units import MILLION

Nodes = str | Collection[str]


@dataclass(frozen=True, slots=True)
class Disturbance:
    """A fault and the interval in which it has an effect.
    The interval lasts until all delayed messages have arrived.
    """

    fault: FaultSpan
    impact: Impact
    since_ns: int
    until_ns: int
    needs_recovery: bool = False
    """Set by `with_recovery`: nothing can be expected in the whole interval."""

    def overlap_ns(self, since_ns: int, until_ns: int) -> int:
        return max(0, min(until_ns, self.until_ns) - max(since_ns, self.since_ns))

    def drift_ns(self, since_ns: int, until_ns: int) -> int:
        """Return how much a clock gains or loses in the interval."""
        return -(-self.overlap_ns(since_ns, until_ns) * abs(self.impact.drift_ppm) // MILLION)

    @property
    def has_size(self) -> bool:
        """Whether the fault's effect is known to end with the interval.
        A slow disk's backlog, for example, does not.
        """
        is_bounded = self.impact.delay_ns_max is not None
        sized = {"paused", "clock", "delay", *(("slow-disk", "duplicate") if is_bounded else ())}
        return sized.issuperset(self.impact.effects)

    def exceeds(self, tolerated_ns: int) -> bool:
        """Return whether the fault loses state or messages, or causes a delay or clock error above `tolerated_ns`.

        The delay is that of a single step, such as one message or one disk operation.
        """
        impact, length_ns = self.impact, self.until_ns - self.since_ns
        if self.needs_recovery or not {"paused", "clock", "slow-disk", "delay", "duplicate"}.issuperset(impact.effects):
            return True
        if "clock" in impact.effects:
            return abs(impact.jump_ns) + self.drift_ns(self.since_ns, self.until_ns) > tolerated_ns
        return (length_ns if impact.delay_ns_max is None else min(length_ns, impact.delay_ns_max)) > tolerated_ns

    def hits_node(self, nodes: frozenset[str]) -> bool:
        targets = self.fault.targets or self.fault.damaged  # a fault that names no target may have hit any node
        return not LINK_EFFECTS.issuperset(self.impact.effects) and not (targets and nodes.isdisjoint(targets))

    def hits_link(self, near: frozenset[str], far: frozenset[str] | None) -> bool:
        if LINK_EFFECTS.isdisjoint(self.impact.effects):
            return False
        if self.impact.links is None:
            targets = self.fault.targets
            return far is None or not targets or not (near | far).isdisjoint(targets)
        return any(
            (source in near and (far is None or target in far)) or (target in near and (far is None or source in far))
            for source, target in self.impact.links
        )


class Disturbances:
    """A subset of a run's faults, which is truthy unless it is empty. Selection methods return a new subset."""

    def __init__(self, items: Iterable[Disturbance] = ()) -> None:
        self._items = tuple(items)

    @classmethod
    def of(cls, faults: Iterable[FaultSpan], end_ns: int) -> "Disturbances":
        items = []
        for fault in faults:
            impact = fault.impact or worst_impact(fault.kind, destroys_synced_data=bool(fault.damaged))
            until_ns = end_ns if fault.until_ns is None or impact.is_permanent else fault.until_ns
            in_flight_ns = 0 if LINK_EFFECTS.isdisjoint(impact.effects) else impact.delay_ns_max or 0
            items.append(Disturbance(fault, impact, fault.since_ns, until_ns + in_flight_ns))
        return cls(sorted(items, key=lambda item: item.since_ns))

    def __iter__(self) -> Iterator[Disturbance]:
        return iter(self._items)

    def __len__(self) -> int:
        return len(self._items)

    def __or__(self, other: "Disturbances") -> "Disturbances":
        return Disturbances(sorted(dict.fromkeys((*self, *other)), key=lambda item: item.since_ns))

    def where(self, predicate: Callable[[Disturbance], object]) -> "Disturbances":
        return Disturbances(filter(predicate, self._items))

    def on(self, nodes: Nodes) -> "Disturbances":
        """Select the process, clock and disk faults of these nodes. Faults of their network links are excluded."""
        names = _names(nodes)
        return self.where(lambda item: item.hits_node(names))

    def between(self, nodes: Nodes, peers: Nodes | None = None) -> "Disturbances":
        """Select the faults of the links between `nodes` and `peers` (by default, anyone), in either direction."""
        near, far = _names(nodes), None if peers is None else _names(peers)
        return self.where(lambda item: item.hits_link(near, far))

    def among(self, nodes: Nodes) -> "Disturbances":
        """Select the faults of these nodes, and of the links from one of them to another."""
        return self.on(nodes) | self.between(nodes, nodes)

    def causing(self, *effects: Effect) -> "Disturbances":
        if unknown := [effect for effect in effects if effect not in get_args(Effect)]:
            raise ValueError(f"found the effect {unknown[0]!r}; expected one of {', '.join(get_args(Effect))}")
        return self.where(lambda item: any(effect in item.impact.effects for effect in effects))

    def damaging(self, node: str, matters: Callable[[str, int], bool] = lambda _file, _sector: True) -> "Disturbances":
        """Select the faults that may have destroyed the node's synced data where `matters(file, sector)` is true."""
        return (
            self.on(node)
            .causing("damage")
            .where(
                lambda item: (
                    item.impact.sectors is None
                    or any(name == node and matters(file, sector) for name, file, sector in item.impact.sectors)
                )
            )
        )

    def corrupting(self) -> "Disturbances":
        """Select the faults that can leave corrupt or unreadable bytes on a disk. Wipes and rollbacks are excluded."""
        return self.causing("damage", "failed-sync").where(lambda item: "down" not in item.impact.effects)

    def losing(self, node: str, saved_ns: int, missed_ns: int) -> "Disturbances":
        """Select the faults that can explain why data that the node had synced by `saved_ns` was gone at `missed_ns`.

        Bad sectors and failed syncs count from the start of the run, because they can hide the later records of a log.
        A wipe or a rollback counts only if it happened after `saved_ns`.
        """
        faults = self.on(node).during(0, missed_ns)
        return faults.corrupting() | faults.causing("damage").during(saved_ns, missed_ns)

    def during(self, since_ns: int, until_ns: int) -> "Disturbances":
        """Select the faults that are active at some time in the interval. To include lasting effects, such as disk
        damage, pass 0 as `since_ns`.
        """
        return self.where(lambda item: item.since_ns <= until_ns and item.until_ns >= since_ns)

    def exceeding(self, tolerated_ns: int) -> "Disturbances":
        """Exclude the faults whose only effect is a delay or a clock error of at most `tolerated_ns`."""
        return self.where(lambda item: item.exceeds(tolerated_ns))

    def with_recovery(self, recovery_ns: int, *, tolerated_ns: int) -> "Disturbances":
        """Extend each fault that exceeds `tolerated_ns` by `recovery_ns`, and assume that it stops all progress.

        `tolerated_ns` is the longest disruption that the system absorbs without a recovery, such as a fraction of its
        election timeout.
        """
        return Disturbances(
            replace(item, until_ns=item.until_ns + recovery_ns, needs_recovery=True)
            if item.exceeds(tolerated_ns)
            else item
            for item in self._items
        )

    def until_healed(self) -> "Disturbances":
        """Treat permanent faults as ending when they are healed, for a system that must adapt to a lost node."""
        return Disturbances(
            replace(item, until_ns=item.fault.until_ns)
            if item.impact.is_permanent and item.fault.until_ns is not None
            else item
            for item in self._items
        )

    @property
    def until_ns(self) -> int:
        """When the last of these faults stops acting; 0 if there is none."""
        return max((item.until_ns for item in self._items), default=0)

    def delay_ns(self, since_ns: int, until_ns: int, *, steps: int | None = None) -> int:
        """Return an upper bound on the delay that these faults can have caused to work in this interval.

        A clock fault contributes its clock error. Any other fault contributes the time for which it is active, and
        overlapping time is counted once. If the work consists of at most `steps` consecutive messages or disk
        operations, a fault with a bounded delay per step contributes at most `steps` times that bound.
        """
        bounded_ns, cursor, stopped_ns = 0, since_ns, 0
        for item in self.during(since_ns, until_ns):
            impact = item.impact
            if not item.needs_recovery and impact.effects == ("duplicate",):
                continue
            if not item.needs_recovery and impact.effects == ("clock",):
                bounded_ns += abs(impact.jump_ns) + item.drift_ns(since_ns, until_ns)
            elif steps is not None and impact.delay_ns_max is not None and not item.exceeds(impact.delay_ns_max):
                bounded_ns += min(item.overlap_ns(since_ns, until_ns), steps * impact.delay_ns_max)
            else:
                stopped_ns += item.overlap_ns(cursor, until_ns)
                cursor = max(cursor, item.until_ns)
        return min(stopped_ns + bounded_ns, max(0, until_ns - since_ns))

    def explain(self, late_ns: int, since_ns: int, until_ns: int) -> bool:
        """Return whether these faults can have made a step in this interval late, or early, by `late_ns`.

        Pauses, clock faults and message delays explain a deviation up to their own magnitude. A fault with an unbounded
        effect, such as a crash, explains any deviation.
        """
        active = self.during(since_ns, until_ns)
        amount_ns = max(active.delay_ns(since_ns, until_ns), active.timer_error_ns(since_ns, until_ns))
        return bool(active) and (late_ns <= amount_ns or not all(item.has_size for item in active))

    def longest_quiet_ns(self, since_ns: int, until_ns: int) -> int:
        """Return the length of the longest part of the interval in which none of these faults acts."""
        longest, cursor = 0, since_ns
        for item in self.during(since_ns, until_ns):
            longest, cursor = max(longest, item.since_ns - cursor), max(cursor, item.until_ns)
        return max(longest, until_ns - cursor)

    def timer_error_ns(self, since_ns: int, until_ns: int) -> int:
        """Return the largest error with which a timer or a monotonic clock can have measured this interval."""
        return sum(item.drift_ns(since_ns, until_ns) for item in self._items)

    def clock_error_ns(self, since_ns: int, until_ns: int) -> int:
        """Return the largest error of a wall clock in this interval. The error from a drift remains after healing."""
        jumps_ns = sum(abs(item.impact.jump_ns) for item in self.during(since_ns, until_ns))
        return jumps_ns + self.timer_error_ns(0, until_ns)


def _names(nodes: Nodes) -> frozenset[str]:
    return frozenset((nodes,) if isinstance(nodes, str) else nodes)
