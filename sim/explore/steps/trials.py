"""Runs one trial in a worker: from a snapshot if possible, and with a record of its steps if that is wanted.

A snapshot changes only what a trial costs. A worker repeats some trials from nothing, ever more rarely, and compares
the fingerprints. The campaign does that for every finding.
"""

import os
import threading
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field, replace
from typing import NamedTuple

from sim.execution.baselines import Baselines, baselines_kept_in
from sim.execution.known import BROAD_ENTRY, NamedFailure, named_failures
from sim.execution.result import Run
from sim.execution.running import Running
from sim.execution.snapshots import BOOTED, snapshots_enabled
from sim.explore.case import SeededScenario
from sim.explore.failure import failure_of_crash
from sim.explore.steps.recorder import record_steps
from sim.explore.steps.suite import Exchanges, HarEntry
from sim.explore.workers.watchdog import OutOfTime, Watchdog
from sim.explore.workers.worker import RUN_TIMEOUT_S, exclusive_run
from sim.programs.containers.pins import Pins
from sim.recorded.client import UNJUDGED
from sim.recorded.driver import OF_FAULT, WARNING
from sim.scenario.deployment import client_names, suits_snapshots
from sim.steps.step import Step
from sim.world.crash_site import ModelCrash
from sim.world.garbage import infrequent_gc

_AUDIT_GROWTH = 4
"""A worker audits its 1st, 4th, 16th, ... trial."""
_OF_FAULTS = (WARNING, OF_FAULT, BROAD_ENTRY)


class Failure(NamedTuple):
    """A failed check, with the sentence and the further lines of its verdict."""

    kind: NamedFailure
    detail: str
    because: tuple[str, ...] = ()
    variant: str = ""


class Remark(NamedTuple):
    """A warning or a note on what a fault has caused."""

    text: str
    is_warning: bool


class Call(NamedTuple):
    """An operation of a client."""

    t_ns: int
    name: str
    has_succeeded: bool
    ended_ns: int = 0


@dataclass(frozen=True)
class Trial:
    """A scenario to run. If it is the same as `trunk` up to `snapshot_ns`, it may start from a snapshot there."""

    case: SeededScenario
    trunk: SeededScenario | None = None
    snapshot_ns: int = BOOTED
    records_steps: bool = False
    campaign: str = ""
    folder: str = field(default_factory=os.getcwd)
    pins: Pins = field(default_factory=Pins.current)


@dataclass(frozen=True)
class Outcome:
    """The result of a trial. All times count from the origin."""

    failures: tuple[Failure, ...] = ()
    undecided: str = ""
    """Why the run has no verdict, if no check has failed."""
    fired: tuple[str, ...] = ()
    """The ids of the faults that were injected, and had an effect."""
    fingerprint: str = ""
    is_copy: bool = False
    snapshot_problem: str = ""
    has_diverged: bool = False
    """Whether a copy of this run had another fingerprint."""
    notes: tuple[str, ...] = ()
    remarks: tuple[Remark, ...] = ()
    unjudged: str = ""
    """Why a recorded write cannot pass even without faults. The other writes can still fail."""
    host_files: tuple[str, ...] = ()
    """The real files that its Linux programs have read."""
    steps: tuple[Step, ...] = ()
    calls: tuple[Call, ...] = ()
    clients: tuple[str, ...] = ()
    own_clients: tuple[str, ...] = ()
    """The clients that a model has added itself. A scenario cannot name them."""
    timeouts: dict[str, tuple[int, ...]] = field(default_factory=dict)
    """By node, the timeouts that its programs were seen to set."""
    exchanges: tuple[HarEntry, ...] = ()
    """The HTTP requests of a test suite."""


class _Snapshot:
    """A fault-free run that has stopped for good. Each trial goes on in a copy."""

    def __init__(self, case: SeededScenario, at_ns: int) -> None:
        from sim.programs.freezing import FrozenWorld  # it exists only on Linux

        self._running = Running(case.load(), case.seed, keep_trace=False, is_trunk=True)
        try:
            self._steps = record_steps(self._running.world, of_models=False)
            with infrequent_gc():
                self._running.run_trunk(None if at_ns == BOOTED else at_ns)
            self._world = FrozenWorld(self._running.world)
        except BaseException:
            self.close()
            raise

    def run(self, trial: Trial) -> Outcome:
        loaded = trial.case.load()

        def go_on() -> Outcome:
            self._running.branch(loaded, trial.case.seed)
            return replace(_finish(self._running, self._steps if trial.records_steps else None), is_copy=True)

        return self._world.in_copy(go_on)

    def close(self) -> None:
        with suppress(Exception):
            self._running.world.close()


@dataclass
class _Worker:
    """What a process keeps between the trials of one campaign. Only the thread of a snapshot can copy it."""

    owner: tuple[str, object] = ("", None)
    snapshots: dict[int, _Snapshot] = field(default_factory=dict)
    baselines: Baselines = field(default_factory=dict)
    trials: int = 0
    next_audit: int = 1
    problem: str = ""

    def close(self) -> None:
        while self.snapshots:
            self.snapshots.popitem()[1].close()

    def run(self, trial: Trial, trunk: SeededScenario) -> Outcome:
        self.trials += 1
        straight = None
        if self.trials == self.next_audit:  # the first one also fills the caches that copies would lose
            self.next_audit *= _AUDIT_GROWTH
            straight = _run_straight(trial)
        copy = None if self.problem else self._run_copy(trial, trunk)
        if straight is not None and copy is not None and copy.fingerprint != straight.fingerprint:
            self.problem = "a restored run diverged"
            return replace(straight, has_diverged=True)
        return straight or copy or replace(_run_straight(trial), snapshot_problem=self.problem)

    def _run_copy(self, trial: Trial, trunk: SeededScenario) -> Outcome | None:
        try:
            with Watchdog(RUN_TIMEOUT_S):
                if trial.snapshot_ns not in self.snapshots:
                    self.snapshots[trial.snapshot_ns] = _Snapshot(trunk, trial.snapshot_ns)
                return self.snapshots[trial.snapshot_ns].run(trial)
        except BaseException as error:
            has_failed_to_freeze = trial.snapshot_ns not in self.snapshots
            self.close()  # a copy may have left half a message on a socket
            if isinstance(error, OutOfTime):
                return _OUT_OF_TIME
            if not isinstance(error, Exception):
                raise
            if has_failed_to_freeze:
                self.problem = str(error) or repr(error)
            return None


_worker = _Worker()
_OUT_OF_TIME = Outcome(undecided=f"a run was stopped after {RUN_TIMEOUT_S:.0f}s of wall time")


def run_trial(trial: Trial) -> Outcome:
    global _worker
    with exclusive_run((), trial.folder), trial.pins.applied():
        if _worker.owner != (owner := (trial.campaign, threading.current_thread())):
            _worker.close()
            _worker = _Worker(owner)
        with baselines_kept_in(_worker.baselines):
            if trial.trunk is None or not (snapshots_enabled() and suits_snapshots(trial.trunk.load().scenario)):
                return _run_straight(trial)
            return _worker.run(trial, trial.trunk)


def free_snapshots() -> None:
    _worker.close()


def _run_straight(trial: Trial) -> Outcome:
    try:
        with Watchdog(RUN_TIMEOUT_S), infrequent_gc():
            running = Running(trial.case.load(), trial.case.seed, keep_trace=False)
            if not trial.records_steps:
                return _finish(running, None)
            entries = Exchanges(running.world).entries if running.scenario.tests else []
            outcome = _finish(running, record_steps(running.world, of_models=True))
            return replace(outcome, exchanges=tuple(entries))
    except OutOfTime:
        return _OUT_OF_TIME


def _finish(running: Running, steps: Callable[[], list[Step]] | None) -> Outcome:
    try:
        run = running.finish()
    except ModelCrash as error:
        kind = failure_of_crash(error.site)
        return Outcome((Failure(NamedFailure(kind.check, kind.variant), error.site.error, error.site.frames[-1:]),))
    outcome = Outcome(
        _failures(run), running.limit_message or _why_undecided(run), running.effective_faults(),
        run.fingerprint,
        notes=tuple(note for subject, note in run.warnings if not subject.startswith(_OF_FAULTS)),
        remarks=tuple(
            Remark(note.removeprefix("warning: "), is_warning=not subject.startswith(OF_FAULT))
            for subject, note in run.warnings if subject.startswith(_OF_FAULTS)
        ),
        unjudged=next((verdict.detail for verdict in run.checks if verdict.variant == UNJUDGED), ""),
    )  # fmt: skip
    if steps is None:
        return outcome
    machines = {name: node.machine for name, node in running.world.nodes.items() if node.machine is not None}
    return replace(
        outcome,
        steps=tuple(steps()),
        calls=tuple(
            Call(op.call_ns - run.origin_ns, op.f, op.outcome == "ok", (op.ret_ns or op.call_ns) - run.origin_ns)
            for op in run.history
        ),
        clients=run.clients,
        host_files=tuple(sorted(set(run.host_files.values()))),
        own_clients=tuple(name for name in run.clients if name not in client_names(running.scenario)),
        timeouts={name: tuple(sorted(machine.timeouts)) for name, machine in machines.items()},
    )


def _failures(run: Run) -> tuple[Failure, ...]:
    """Those that the scenario does not list under `known` come first, and then the earliest."""
    failed = sorted(run.failed, key=lambda verdict: (bool(verdict.known), verdict.at_ns is None, verdict.at_ns or 0))
    return tuple(
        Failure(kind, verdict.detail, verdict.because, verdict.variant)
        for verdict in failed
        for kind in named_failures(replace(run, checks=(verdict,)))
    )


def _why_undecided(run: Run) -> str:
    """A trial is short, so it need not reach every landmark, and its fault may hit the only write of its workload.

    The fault-free run shows that the workload tests something.
    """
    if run.verdict != "unknown":
        return ""
    undecided = [one for one in run.checks if one.undecided and one.kind != "landmark" and one.variant != UNJUDGED]
    if run.plan:
        undecided = [one for one in undecided if not one.is_of("answers")]
    elif run.inconclusive:
        return run.inconclusive[0]
    if undecided:
        return f"{undecided[0].check}: {undecided[0].detail}"
    return "" if any(verdict.status == "pass" for verdict in run.checks) else run.unknown_reason
