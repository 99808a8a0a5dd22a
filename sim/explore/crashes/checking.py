"""Gets the check's verdict on a crashed disk as cheaply as possible.

1. If an earlier run of the check has read only what is the same on this disk, its verdict is reused (`reads.py`).
2. Otherwise the check continues from a snapshot that was taken after its startup, and before its first use of data.
3. If there is no such snapshot, the check runs from its start.

Workers run checks ahead of time. A result counts only when the search asks for it, so the number of workers changes
nothing but the time.
"""

import threading
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import Future
from dataclasses import dataclass, field
from time import perf_counter
from typing import NamedTuple, TypeVar

from sim.execution.snapshots import BYTES_MAX, SNAPSHOTS_MAX, snapshots_enabled
from sim.explore.crashes.disks import digest_of, stored_bytes
from sim.explore.crashes.reads import Case, DecisionTree, InputUse
from sim.explore.crashes.recording import CHECK_DAY, Outcome, Trial
from sim.explore.crashes.result import CrashResult
from sim.explore.crashes.running import TrialRun
from sim.explore.workers.pool import WorkerPool
from sim.explore.workers.worker import exclusive_run, new_campaign
from sim.programs.freezing import CannotCopy, FrozenWorld

T = TypeVar("T")

DIVERGED = "a check that was restored from a snapshot gave a wrong verdict; run this again with SEEDSTORM_SNAPSHOTS=0"
_STARTUP_S_MIN = 0.04
"""A shorter startup is cheaper than a copy of a snapshot."""
_AUDIT_GROWTH = 32
"""The 32nd copy, the 1,024th and so on are repeated without a snapshot."""
_FAILURES_MAX = 3
_SHIPPED_BYTES_MAX = 32 << 20
"""A larger disk is checked in this process, and not sent to a worker."""
_LOOKAHEAD_MAX = 200


class Checker:
    """The verdicts of one crash test. It keeps the count of runs and the reasons for doubt in `result`."""

    def __init__(self, result: CrashResult, pool: WorkerPool) -> None:
        self._result = result
        self._pool = pool
        self._campaign = new_campaign()
        self._outcomes: DecisionTree[Outcome] = DecisionTree()
        self._pause_ns: int | None = None
        self.usual_input_use: InputUse = "never"
        """That of the first check, which gets the disk after the whole workload."""
        self._started: dict[tuple[bytes, bytes], Future[Outcome]] = {}

    def rejects(self, case: Case) -> bool:
        return self.outcome(case).is_rejection

    def outcome(self, case: Case, *, is_real: bool = True) -> Outcome:
        """`is_real` is False for a case that no crash leaves. Calls that are not simulated do not matter there."""
        outcome = self._outcomes.find(case) or self._run(case)
        doubts = (*(outcome.refused if is_real else ()), *([DIVERGED] if outcome.has_diverged else ()))
        self._result.undecided += [text for text in doubts if text not in self._result.undecided]
        return outcome

    def _run(self, case: Case) -> Outcome:
        task = self._task(case)
        future = self._started.pop(_key(case), None) if self._started and _can_ship(case) else None
        outcome = (future and self._pool.result_with_retries(future, run_check, task)) or run_check(task)
        note = f"the check has to start anew for each disk, because its snapshots failed: {outcome.snapshot_problem}"
        if outcome.snapshot_problem and note not in self._result.notes:
            self._result.notes.append(note)
        if not self._result.coverage.checked:
            self._pause_ns, self.usual_input_use = outcome.startup_end_ns, outcome.input_use
        self._result.coverage.checked += 1
        self._outcomes.add(outcome.reads, outcome._replace(reads=()))
        return outcome

    def _task(self, case: Case) -> "CheckTask":
        trial = Trial(
            self._result.test, "ext4", ("check",), case.disk, CHECK_DAY, case.printed, pause_ns=self._pause_ns
        )
        return CheckTask(trial, self._campaign)

    def confirm(self, case: Case) -> None:
        """Repeat a verdict that came from a snapshot, this time from the check's start."""
        outcome = self.outcome(case)
        if outcome.is_copy and TrialRun(self._task(case).trial).finish().outcome.is_rejection != outcome.is_rejection:
            self._result.undecided += [] if DIVERGED in self._result.undecided else [DIVERGED]

    def ahead(self, items: Iterable[T], case_of: Callable[[T], Case | None]) -> Iterator[T]:
        """Yield the items in order, while the workers check the cases of the next ones."""
        if not self._pool.workers:
            yield from items
            return
        waiting: deque[tuple[T, tuple[bytes, bytes] | None]] = deque()
        running = 0
        try:
            for item in items:
                key = self._start(case_of(item))
                waiting.append((item, key))
                running += key is not None
                while running >= self._pool.capacity or len(waiting) > _LOOKAHEAD_MAX:
                    yield waiting[0][0]
                    running -= self._forget(waiting.popleft()[1])
            while waiting:
                yield waiting[0][0]
                self._forget(waiting.popleft()[1])
        finally:
            for _, key in waiting:
                self._forget(key)

    def _start(self, case: Case | None) -> tuple[bytes, bytes] | None:
        if case is None or not _can_ship(case) or self._outcomes.find(case) or (key := _key(case)) in self._started:
            return None
        self._started[key] = self._pool.submit(run_check, self._task(case))
        return key

    def _forget(self, key: tuple[bytes, bytes] | None) -> bool:
        """Return whether the item had a task."""
        if key is not None and key in self._started:
            self._started.pop(key).cancel()
        return key is not None


def _can_ship(case: Case) -> bool:
    return stored_bytes(case.disk) <= _SHIPPED_BYTES_MAX


def _key(case: Case) -> tuple[bytes, bytes]:
    return digest_of(case.disk), case.printed


# The worker's side.


class CheckTask(NamedTuple):
    """Tasks of one `campaign` share snapshots."""

    trial: Trial
    campaign: str


class _Snapshot:
    """A check that has stopped for good at the end of its startup. It fits every case that matches its `reads`."""

    def __init__(self, trial: Trial) -> None:
        assert trial.pause_ns is not None
        self._run = run = TrialRun(trial)
        try:
            began_s = perf_counter()
            run.advance(trial.pause_ns)
            self.startup_s = perf_counter() - began_s
            recorder = run.machine.recorder
            if recorder is None or recorder.has_used_data or run.world.is_halted:
                raise CannotCopy("the check has used the data earlier than before")
            self.reads = recorder.reads_of(run.machine.case)
            self._world = FrozenWorld(run.world)
        except BaseException:
            self.close()
            raise
        self.size_bytes = self._world.size_bytes - stored_bytes(trial.disk)  # the disk is shared

    def check(self, case: Case) -> Outcome:
        def go_on() -> Outcome:
            self._run.machine.exchange(case)
            return self._run.finish().outcome._replace(is_copy=True)

        return self._world.in_copy(go_on)

    def close(self) -> None:
        self._run.close()


@dataclass
class _Worker:
    """What a process keeps between the checks of one campaign. Only the thread that took a snapshot can copy it."""

    owner: tuple[str, object] = ("", None)
    snapshots: list[_Snapshot] = field(default_factory=list)  # the most recently used comes last
    has_run: bool = False
    """The first check runs from its start, and fills the caches that copies would lose."""
    is_startup_short: bool = False
    copies: int = 0
    next_audit: int = _AUDIT_GROWTH
    failures: int = 0
    problem: str = ""

    def run(self, trial: Trial) -> Outcome:
        is_useful = self.has_run and trial.pause_ns is not None and not self.is_startup_short
        copy = self._run_copy(trial) if is_useful and self.failures < _FAILURES_MAX and snapshots_enabled() else None
        if copy is not None and self.copies < self.next_audit:
            return copy
        self.has_run = True
        outcome = TrialRun(trial).finish().outcome
        if copy is None:
            return outcome._replace(snapshot_problem=self.problem if self.failures >= _FAILURES_MAX else "")
        self.next_audit *= _AUDIT_GROWTH
        if copy.is_rejection == outcome.is_rejection:
            return outcome
        self.failures = _FAILURES_MAX
        return outcome._replace(has_diverged=True)

    def _run_copy(self, trial: Trial) -> Outcome | None:
        case = Case(trial.disk, trial.printed)
        try:
            outcome = self._snapshot_for(trial, case).check(case)
        except BaseException as error:
            self.close()  # a copy may have left half a message on a socket
            if not isinstance(error, Exception):
                raise
            self.failures += 1  # if the check itself is to blame, it raises again without a snapshot
            self.problem = str(error) or repr(error)
            return None
        self.copies += 1
        return outcome

    def _snapshot_for(self, trial: Trial, case: Case) -> _Snapshot:
        kept = self.snapshots
        snapshot = next((snapshot for snapshot in kept if case.matches(snapshot.reads)), None)
        if snapshot is None:
            snapshot = _Snapshot(trial)
            self.is_startup_short = snapshot.startup_s < _STARTUP_S_MIN
        kept[:] = [*(other for other in kept if other is not snapshot), snapshot]
        while len(kept) > SNAPSHOTS_MAX or (len(kept) > 1 and sum(other.size_bytes for other in kept) > BYTES_MAX):
            kept.pop(0).close()
        return snapshot

    def close(self) -> None:
        while self.snapshots:
            self.snapshots.pop().close()


_worker = _Worker()


def run_check(task: CheckTask) -> Outcome:
    global _worker
    with exclusive_run(()):
        if _worker.owner != (owner := (task.campaign, threading.current_thread())):
            _worker.close()
            _worker = _Worker(owner)
        return _worker.run(task.trial)


def free_snapshots() -> None:
    with exclusive_run(()):
        _worker.close()
