"""Tries the states of one recording, in as many passes as the caller likes, and explains those that fail."""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from functools import cached_property
from typing import Final, Literal, get_args

from sim.explore.crashes.causes import Causes, Signature, signature
from sim.explore.crashes.checking import Checker
from sim.explore.crashes.findings import FindingLog, History
from sim.explore.crashes.reads import Case
from sim.explore.crashes.recording import Outcome, Point
from sim.explore.crashes.result import CrashResult
from sim.explore.crashes.states import KILL, Crashes, Lost
from sim.world.streams import Stream

Pass = Literal["suspects", "kills", "first tears", "tears", "rest"]
"""The kinds of state, in the order in which they are worth trying."""
PASSES: Final[tuple[Pass, ...]] = get_args(Pass)

ROUTINE_FROM = 4
"""A call is routine if it has occurred between the same neighbours in this many earlier commits."""
_SYNCS_PER_COMMIT_MAX = 8
_FAILURES_BEFORE_SKIPPING = 3


class State:
    """One disk that a crash can leave."""

    def __init__(self, crashes: Crashes, lost: Lost) -> None:
        self.crashes = crashes
        self.lost = lost

    @cached_property
    def case(self) -> Case:
        return self.crashes.case(self.lost)


Verdict = Callable[[State, Outcome | None, int], None]
"""Receives a state, the check's outcome or None if the state was skipped, and the number of its finding or 0."""


class Search:
    """The crashes of one recording. `limit` is the number of states up to which a point is tried completely."""

    def __init__(
        self, history: History, limit: int, result: CrashResult, checker: Checker, log: FindingLog, on_state: Verdict
    ) -> None:
        self.history = history
        self.recording = recording = history.recording
        self._limit = limit
        self._test, self._coverage = result.test, result.coverage
        self._checker = checker
        self._log = log
        self._on_state = on_state
        self._causes = Causes(recording, lambda crashes, lost: checker.rejects(crashes.case(lost)))
        self._done: set[tuple[Pass, int]] = set()
        self._tried: dict[int, set[Lost]] = {}  # by point, until its last pass
        self._failures: Counter[object] = Counter()  # by the key of a cause, of the states that contained it
        self._unreliable: set[object] = set()  # the causes that a passing state has contained
        self.repeats, self._recent_from = _repeats_of(recording.points)
        """For each point, in how many earlier commits it has occurred."""
        self.failing: set[int] = set()
        """The points at which a state has failed."""
        self.complete: set[int] = set()
        """The points at which all possible states were chosen."""

    def run(self, kind: Pass, indexes: Iterable[int]) -> None:
        """Try one kind of state at these points, unless that has been done. At each point, `rest` must come last."""
        states = (state for index in indexes if (kind, index) not in self._done for state in self._states(kind, index))
        for state in self._checker.ahead(states, lambda state: None if self._skips(state) else state.case):
            self._try(state)

    def _states(self, kind: Pass, index: int) -> Iterator[State]:
        self._done.add((kind, index))
        faults, crashes = self._test.faults, self._causes.at(index)
        if kind == "kills":
            if "kill" in faults or "power-cut" in faults:  # a power cut can keep everything too
                yield State(crashes, KILL)
            return
        if kind in ("first tears", "tears") and "kill" in faults:
            cuts = crashes.write_cuts()
            for cut in cuts[:1] if kind == "first tears" else cuts[1:]:
                yield State(Crashes(self.recording, index, cut), KILL)
        if "power-cut" not in faults:
            self.complete.add(index)
            return
        if kind == "rest":
            recent_from = self._recent_from[index] if self.repeats[index] >= ROUTINE_FROM else 0
            chosen, is_complete = crashes.power_cuts(self._limit, Stream(self._test.seed, "states", index), recent_from)
            self.complete |= {index} if is_complete else set()
            tried = self._tried.pop(index, set())
        else:
            chosen = (
                crashes.suspects() if kind == "suspects" else crashes.tears()[: 1 if kind == "first tears" else None]
            )
            tried = self._tried.setdefault(index, set())
        for lost in chosen:
            if lost not in tried:
                tried.add(lost)
                yield State(crashes, lost)

    def _skips(self, state: State) -> bool:
        """Skip a state that contains a known cause, if the last few such states have failed and none has passed."""
        known = self._causes.known_in(state.crashes, state.lost)
        if known is None or known.key in self._unreliable:
            return False
        return self._failures[known.key] >= _FAILURES_BEFORE_SKIPPING

    def _try(self, state: State) -> None:
        crashes, lost = state.crashes, state.lost
        known = self._causes.known_in(crashes, lost)
        if known is not None and self._skips(state):
            self._coverage.skipped += 1
            self.failing.add(crashes.index)
            self._on_state(state, None, self._log.number_of(known.key))
            return
        self._coverage.states += 1
        self._coverage.cut_writes += crashes.cut is not None
        outcome = self._checker.outcome(state.case)
        number = 0
        if outcome.is_rejection:
            number = self._log.explaining(state.case) if lost else 0
            number = number or self._log.add(self.history, self._causes.of(crashes, lost))
            self._log.count(number, state.case)
            self.failing.add(crashes.index)
        if known is not None and outcome.is_rejection:
            self._failures[known.key] += 1
        elif known is not None:
            self._unreliable.add(known.key)
        self._on_state(state, outcome, number)


def _repeats_of(points: list[Point]) -> tuple[list[int], list[int]]:
    """Return for each point in how many earlier commits it has occurred, and where the previous commit began.

    A commit ends with a print, or after several syncs without one. Points are alike if their neighbours are too.
    """
    signatures = [("", ""), *map(signature, points), ("", "")]
    seen: Counter[tuple[Signature, ...]] = Counter()
    in_commit: set[tuple[Signature, ...]] = set()
    repeats, recent_from = [], []
    previous_start = start = syncs = 0
    for index, point in enumerate(points):
        context = tuple(signatures[index : index + 3])
        repeats.append(seen[context])
        recent_from.append(previous_start)
        in_commit.add(context)
        syncs += point.name == "fsync"
        if point.name == "print" or syncs == _SYNCS_PER_COMMIT_MAX:
            seen.update(in_commit)
            in_commit.clear()
            previous_start, start, syncs = start, index + 1, 0
    return repeats, recent_from
