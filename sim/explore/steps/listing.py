"""Sorts the steps of a fault-free run into one row for each operation, and keeps only the distinct steps.

A step belongs to the latest operation that began before it. Two steps of a row are alike if the same system makes them,
to the same system, with the same name and outcome, and after a step of the same name. So a loop has two kinds: its
first pass, and the later ones. Of each kind, three are kept, and the others are counted as skipped.

A step that may commit is always kept, because the data differs after each. That includes every undecoded step.

What also happens while the system is idle goes into a row of its own. Polling never ends, so there a commit is skipped
if the whole burst of steps around it has occurred since the last commit of an operation.
"""

from bisect import bisect_right
from collections import Counter, deque
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final

from sim.explore.steps.fault_free import BACKGROUND_NS
from sim.explore.steps.trials import Call
from sim.steps.step import Step
from sim.wire.message import Access
from sim.world.units import MS

START: Final = "the start"
BACKGROUND: Final = "background work"
_REPETITIONS_MAX = 2
_BURST_GAP_NS = 50 * MS

_Key = tuple[str, ...]


@dataclass(eq=False)
class Place:
    """A distinct step, with what was tried after it. `findings` are numbered from 1."""

    step: Step
    row: str
    following: Step | None = None
    """The next request or file call of the same caller."""
    is_variant: bool = False
    """Whether an earlier place of the row differs only in the step before it."""
    repetition: int = 0
    """How many steps like it are kept before it."""
    skipped: int = 0
    """How many steps like it are not tried."""
    planned: int = 0
    tried: int = 0
    missed: int = 0
    """The runs in which a fault found nothing to hit."""
    failed: int = 0
    findings: list[int] = field(default_factory=list)
    survived: set[str] = field(default_factory=set)
    """The names of the single faults that have passed here."""

    @property
    def was_hit(self) -> bool:
        return self.tried > self.missed


def caller_of(step: Step) -> str:
    return step.peer if step.kind == "reply" else step.node


def places_of(
    steps: Sequence[Step], calls: Sequence[Call], systems: Mapping[str, str], end_ns: int
) -> dict[str, list[Place]]:
    """Return the rows by name. `systems` names the system of each node. Steps from `end_ns` on are left out."""
    # A fault while a statement is prepared is the same as one before it is executed.
    steps = [step for step in steps if step.t_ns < end_ns and step.access is not Access.PREPARE]
    keys = _keys_of(steps, systems)
    idle_from_ns = max((calls[-1].t_ns + end_ns) // 2, calls[-1].t_ns + BACKGROUND_NS) if calls else end_ns
    idle = {key for step, key in zip(steps, keys, strict=True) if step.t_ns >= idle_from_ns}
    times = [call.t_ns for call in calls]
    bursts = _positions_in_bursts(steps, keys)
    rows: dict[str, dict[object, Place]] = {START: {}, **{call.name: {} for call in calls}, BACKGROUND: {}}
    seen: set[tuple[str, _Key]] = set()  # by row, the keys without their last part
    made: Counter[tuple[int, _Key]] = Counter()  # by the number of the call
    kept: Counter[tuple[str, _Key]] = Counter()  # by row
    commits = 0  # outside the background so far; each may have given a poll new work
    for step, key in zip(steps, keys, strict=True):
        begun = bisect_right(times, step.t_ns)
        if not calls:
            row = systems[caller_of(step)]
        elif key in idle and not (begun or step.may_commit):
            continue  # it comes again later, where a trial can start from the snapshot
        else:
            row = BACKGROUND if key in idle else calls[begun - 1].name if begun else START
        identity: object
        if step.may_commit:
            identity = (bursts[step], commits) if row == BACKGROUND else step
            commits += row != BACKGROUND
        elif not calls or row in (START, BACKGROUND):
            identity = key
        else:
            identity = key, min(made[begun, key], _REPETITIONS_MAX)
        made[begun, key] += 1
        if identity in rows.setdefault(row, {}):
            rows[row][identity].skipped += 1
            continue
        rows[row][identity] = Place(step, row, is_variant=(row, key[:-1]) in seen, repetition=kept[row, key])
        seen.add((row, key[:-1]))
        kept[row, key] += 1
    listed = {name: list(places.values()) for name, places in rows.items() if places}
    _set_following(steps, [place for places in listed.values() for place in places])
    return listed


def _set_following(steps: Sequence[Step], places: Sequence[Place]) -> None:
    by_step = {place.step: place for place in places}
    following: dict[str, Step] = {}  # by node
    for step in reversed(steps):
        if step in by_step:
            by_step[step].following = following.get(caller_of(step))
        if step.kind != "reply" and not step.is_internal:
            following[step.node] = step


def _positions_in_bursts(steps: Sequence[Step], keys: Sequence[_Key]) -> dict[Step, tuple[int, int]]:
    """Give each step the number of its kind of burst, and its index there. A burst ends when its caller pauses."""
    bursts: list[dict[Step, _Key]] = []
    latest: dict[str, tuple[int, dict[Step, _Key]]] = {}  # by caller: the time of its last step, and that burst
    for step, key in zip(steps, keys, strict=True):
        last_ns, burst = latest.get(caller_of(step), (0, {}))
        if not burst or step.t_ns - last_ns >= _BURST_GAP_NS:
            bursts.append(burst := {})
        burst[step] = key[:-1]
        latest[caller_of(step)] = step.t_ns, burst
    kinds: dict[tuple[_Key, ...], int] = {}
    positions: dict[Step, tuple[int, int]] = {}
    for burst in bursts:
        kind = kinds.setdefault(tuple(burst.values()), len(kinds))
        positions |= {step: (kind, index) for index, step in enumerate(burst)}
    return positions


def spread_out(places: Sequence[Place]) -> list[Place]:
    """Order a row so that every prefix covers it evenly: the last step, the middle, the quarters, and so on.

    Most bugs show at several neighbouring steps, so this finds them sooner than a walk from the first step.
    """
    order, spans = list(places[-1:]), deque([(0, len(places) - 1)])
    while spans:
        low, high = spans.popleft()
        if low < high:
            order.append(places[middle := (low + high) // 2])
            spans += ((low, middle), (middle + 1, high))
    return order


def _keys_of(steps: Sequence[Step], systems: Mapping[str, str]) -> list[_Key]:
    """Return what identifies each step. The last part is the step before it, or for a reply that before its request."""
    keys: list[_Key] = []
    latest: dict[str, str] = {}  # by node
    before: dict[Step | None, str] = {}
    for step in steps:
        caller = caller_of(step)
        before[step] = before.get(step.request, "") if step.kind == "reply" else latest.get(caller, "")
        ends = systems[step.node], systems.get(step.peer, "")
        asked = step.request or step
        keys.append((*ends, step.kind, step.name, asked.name_rest, *asked.changes, step.outcome, before[step]))
        latest[caller] = f"{step.name} {step.outcome}"
    return keys
