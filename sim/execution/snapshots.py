"""Starts runs of real programs from snapshots of earlier runs that began alike. That changes only what they cost.

A snapshot is a run that has stopped for good, at its origin or later. A forked copy takes on the rest of another
scenario. A wrong copy can pass its checks, so some runs are repeated without a snapshot, and must have its fingerprint.
"""

import os
import platform
import sys
import threading
from collections.abc import Callable
from contextlib import AbstractContextManager, nullcontext, suppress
from dataclasses import replace
from functools import partial
from itertools import zip_longest
from typing import Final, NamedTuple, TypeVar

from sim.execution.result import Run
from sim.execution.running import Running, run
from sim.programs import cpu_time
from sim.scenario.choices import with_seed_choices
from sim.scenario.deployment import client_names, suits_snapshots
from sim.scenario.loader import LoadedScenario
from sim.scenario.plan import draw_plan
from sim.scenario.swarm import drawn_parameters, with_parameters
from sim.world.garbage import infrequent_gc

T = TypeVar("T")

BOOTED: Final = -1
"""The time of a snapshot in which the servers are ready, and the scenario's times have not begun."""
SNAPSHOTS_MAX, BYTES_MAX = 4, 1 << 30
AUDIT_ONE_IN = 20
_REFUSALS_MAX = 3
_AFTER_BOOT = ("seed", "boot_seed", "about", "duration", "settle", "workload", "faults", "nemesis", "reseed", "vary")


def snapshots_enabled() -> bool:
    return (sys.platform, platform.machine()) == ("linux", "x86_64") and os.environ.get("SEEDSTORM_SNAPSHOTS") != "0"


class Kind(NamedTuple):
    """A verdict, with the name, variant and identity of each check that has it."""

    verdict: str
    checks: frozenset[tuple[str, str, str]]


def _kind_of(result: Run) -> Kind:
    verdicts = (one for check in result.checks if check.status == result.verdict for one in (check, *check.further))
    checks = ((verdict.check, verdict.variant, verdict.identity) for verdict in verdicts)
    return Kind(result.verdict, frozenset(checks))


class Course:
    """All that decides a run, in the order in which it takes effect."""

    def __init__(self, loaded: LoadedScenario, seed: int, keep_trace: bool) -> None:
        self.loaded, self.seed, self.keep_trace = loaded, seed, keep_trace
        scenario = with_seed_choices(loaded, seed).scenario
        self.scenario = scenario = with_parameters(scenario, drawn_parameters(scenario, seed))
        plan = draw_plan(scenario, seed, sum(entry.nodes for entry in scenario.systems.values()))
        faults = plan.faults
        self.fault_phase_ns = scenario.duration - scenario.settle
        self._boot = (
            scenario.model_copy(update=dict.fromkeys(_AFTER_BOOT)), repr(scenario.systems), client_names(scenario),
            seed if scenario.boot_seed is None else scenario.boot_seed,
            loaded.path, os.getcwd(), threading.current_thread(), keep_trace, plan.awaits_steps,
        )  # fmt: skip
        self._origin = (
            seed, scenario.boot_seed, scenario.duration, scenario.settle, repr(scenario.workload),
            [fault.as_entry() for fault in faults if fault.at_ns is None], any(fault.aim for fault in faults),
        )  # fmt: skip
        changes: list[tuple[int, object]] = [(entry.at + 1, entry.seed) for entry in scenario.reseed]
        changes += [(fault.at_ns, fault.as_entry()) for fault in faults if fault.at_ns is not None]
        self._changes = sorted(changes, key=lambda change: change[0])

    def agrees_until(self, other: "Course") -> int:
        """Return the last time at which the two runs are the same. It is below BOOTED if they never are."""
        if self._boot != other._boot:
            return BOOTED - 1
        if self._origin != other._origin or self.scenario.tests is not None:  # tests draw from all later faults
            return BOOTED
        pairs = zip_longest(self._changes, other._changes, fillvalue=(self.fault_phase_ns, None))
        return min([self.fault_phase_ns, *(min(own[0], their[0]) for own, their in pairs if own != their)]) - 1


class Snapshot:
    """A run that has stopped `at_ns` after its origin."""

    def __init__(self, course: Course, at_ns: int) -> None:
        from sim.programs.freezing import CannotCopy, FrozenWorld

        self.course, self.at_ns = course, at_ns
        self._running = Running(course.loaded, course.seed, keep_trace=course.keep_trace, is_trunk=True)
        try:
            with infrequent_gc():
                self._running.run_trunk(None if at_ns == BOOTED else at_ns)
            if self._running.world.is_halted:
                raise CannotCopy("the run has ended earlier")
            self.world = FrozenWorld(self._running.world)
        except BaseException:
            self.close()
            raise

    def branch(self, course: Course, summarise: Callable[[Run], T]) -> tuple[T, Kind | None, str, float]:
        """Call this in a copy. Returns the summary, the kind of result, the fingerprint and the reported CPU time.

        The kind is None if the result must not be used.
        """
        before_s = cpu_time.reported_s()
        self._running.branch(course.loaded, course.seed)
        result = self._running.finish()
        may_have_hit_limit = self._running.world.kernel.sequence > course.scenario.limits.events  # it was counted anew
        kind = None if may_have_hit_limit else _kind_of(result)
        return summarise(result), kind, result.fingerprint, cpu_time.reported_s() - before_s

    def close(self) -> None:
        with suppress(Exception):  # its programs die with the thread that has started them
            self._running.world.close()


class Snapshots:
    """Runs scenarios, and keeps a few snapshots. The programs' files must not change until it is closed."""

    def __init__(self) -> None:
        self._is_enabled = snapshots_enabled()
        self._kept: list[Snapshot] = []  # the last used comes last
        self._previous: Course | None = None
        self._confirmed: set[Kind] = set()  # the kinds that runs without a snapshot have had
        self.refusals: list[str] = []
        """Why snapshots have failed since one last worked."""
        self.restored = 0

    def run(
        self,
        loaded: LoadedScenario,
        seed: int,
        summarise: Callable[[Run], T],
        *,
        keep_trace: bool = False,
        confirm: bool = True,
        limit: Callable[[], AbstractContextManager[None]] = nullcontext,
    ) -> T:
        """Return `summarise(run(loaded, seed))`, which must be picklable.

        With `confirm`, a copy's failure is repeated, unless a run without a snapshot has already failed alike. The
        copy and the repetition each get a `limit` of their own.
        """
        fingerprint = ""
        if self._is_enabled and len(self.refusals) < _REFUSALS_MAX and suits_snapshots(loaded.scenario):
            course = Course(loaded, seed, keep_trace)
            with limit():
                answer = self._from_snapshot(course, summarise)
            self._previous = course
            if answer is not None:
                summary, kind, fingerprint = answer
                is_trusted = kind is not None and (
                    kind in self._confirmed or kind.verdict == "pass" or (kind.verdict == "fail" and not confirm)
                )
                if is_trusted and (self.restored - 1) % AUDIT_ONE_IN:
                    return summary
        with limit():
            result = run(loaded, seed, keep_trace=keep_trace)
        self._confirmed.add(_kind_of(result))
        return summarise(self._distrust(result) if fingerprint not in ("", result.fingerprint) else result)

    def _distrust(self, result: Run) -> Run:
        self.close()
        self._is_enabled = False
        note = "the restored run diverged, so this worker now runs without snapshots; see `sim doctor`"
        if self.restored > 1:
            note += ". Earlier results may be wrong: run them again with SEEDSTORM_SNAPSHOTS=0"
        return replace(result, warnings=(*result.warnings, ("snapshots", note)))

    def _from_snapshot(self, course: Course, summarise: Callable[[Run], T]) -> tuple[T, Kind | None, str] | None:
        try:
            if (snapshot := self._best_for(course)) is None:
                return None
            summary, kind, fingerprint, cpu_s = snapshot.world.in_copy(partial(snapshot.branch, course, summarise))
        except BaseException as error:
            self.close()  # a copy may have left half a message on a socket
            if not isinstance(error, Exception):
                raise
            self.refusals.append(repr(error))  # if the run itself is to blame, it raises again
            return None
        self._kept.sort(key=lambda one: one is snapshot)
        self.refusals = [*self.refusals, "it is too large to keep"] if snapshot.world.size_bytes > BYTES_MAX else []
        while len(self._kept) > SNAPSHOTS_MAX or sum(one.world.size_bytes for one in self._kept) > BYTES_MAX:
            self._kept.pop(0).close()
        self.restored += 1
        cpu_time.report(cpu_s)
        return summary, kind, fingerprint

    def _best_for(self, course: Course) -> Snapshot | None:
        """Return the latest that fits. Take a much later one where the run branches off, or leaves the previous run."""
        if self._previous is None:  # the first run fills the caches that copies would lose
            return None
        fitting = (one for one in self._kept if one.at_ns <= course.agrees_until(one.course))
        best = max(fitting, key=lambda one: one.at_ns, default=None)
        reseeds = course.scenario.reseed if course.scenario.tests is None else ()
        branches = [entry.at for entry in reseeds if entry.at < course.fault_phase_ns]
        at_ns = max(branches, default=course.agrees_until(self._previous))
        is_late = at_ns - (best.at_ns if best else 0) > course.scenario.duration // 5
        if is_late or (best is None and at_ns >= BOOTED and course.scenario.count_from == "ready"):
            self._kept.append(best := Snapshot(course, at_ns if is_late else BOOTED))
        return best

    def close(self) -> None:
        while self._kept:
            self._kept.pop().close()
