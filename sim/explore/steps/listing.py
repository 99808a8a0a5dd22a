"""Sorts the steps of a fault-free run into one row for each operation, and keeps only the distinct steps.

A step belongs to the latest operation that began before it. Two steps of a row are the same if the same system makes
them, to the same system, with the same name and outcome, and after a step of the same name. So a loop counts twice:
its first pass, and the later ones, of which the next two are tried last. What also happens while the system is idle
goes into a row of its own.
"""

from bisect import bisect_right
from collections import Counter, deque
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final

from sim.explore.steps.fault_free import BACKGROUND_NS
from sim.explore.steps.trials import Call
from sim.steps.watcher import Step

START: Final = "the start"
BACKGROUND: Final = "background work"
_REPETITIONS_MAX = 2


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
    """How often its operation has made the same step before."""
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
    steps = [step for step in steps if step.t_ns < end_ns and not _only_prepares(step)]
    keys = _keys_of(steps, systems)
    idle_from_ns = max((calls[-1].t_ns + end_ns) // 2, calls[-1].t_ns + BACKGROUND_NS) if calls else end_ns
    idle = {key for step, key in zip(steps, keys, strict=True) if step.t_ns >= idle_from_ns}
    times = [call.t_ns for call in calls]
    rows: dict[str, dict[tuple[str, ...], Place]] = {START: {}, **{call.name: {} for call in calls}, BACKGROUND: {}}
    seen: set[tuple[str, ...]] = set()
    made: Counter[tuple[int, tuple[str, ...]]] = Counter()  # by the number of the call, and the key
    waiting: dict[str, list[Place]] = {}  # by caller, the places that lack their `following`
    for step, key in zip(steps, keys, strict=True):
        if step.kind != "reply":
            for place in waiting.pop(step.node, ()):
                place.following = step
        begun = bisect_right(times, step.t_ns)
        if not calls:
            row = systems[caller_of(step)]
        elif key in idle and not begun:
            continue  # it comes again later, where a trial can start from the snapshot
        else:
            row = BACKGROUND if key in idle else calls[begun - 1].name if begun else START
        repetition = 0 if not calls or row in (START, BACKGROUND) else min(made[begun, key], _REPETITIONS_MAX)
        made[begun, key] += 1
        if (numbered := (*key, str(repetition))) not in rows.setdefault(row, {}):
            rows[row][numbered] = place = Place(step, row, is_variant=(row, *key[:-1]) in seen, repetition=repetition)
            seen.add((row, *key[:-1]))
            waiting.setdefault(caller_of(step), []).append(place)
    return {name: list(places.values()) for name, places in rows.items() if places}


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


def _only_prepares(step: Step) -> bool:
    """A fault while a statement is prepared is the same as one before it is executed."""
    return step.protocol == "PostgreSQL" and step.name.startswith("PREPARE ") and "TRANSACTION" not in step.name[:20]


def _keys_of(steps: Sequence[Step], systems: Mapping[str, str]) -> list[tuple[str, ...]]:
    """Return what identifies each step. The last part is the step before it, or for a reply that before its request."""
    keys: list[tuple[str, ...]] = []
    latest: dict[str, str] = {}  # by node
    before: dict[Step | None, str] = {}
    for step in steps:
        caller = caller_of(step)
        before[step] = before.get(step.request, "") if step.kind == "reply" else latest.get(caller, "")
        ends, commits = (systems[step.node], systems.get(step.peer, "")), (step.request or step).commits
        keys.append((*ends, step.kind, step.name, commits, step.outcome, before[step]))
        latest[caller] = f"{step.name} {step.outcome}"
    return keys
