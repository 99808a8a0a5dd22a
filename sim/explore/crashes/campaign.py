"""Tries every crash point of a workload.

The workload runs once, and its disk is recorded after every file call and every print. At each of these points,
`states.py` chooses what a kill or a power cut leaves, and `checking.py` gets the check's verdict on it. `causes.py` and
`findings.py` turn the failures into findings. The workload also runs again for calls that can fail, and with other
thread orders. Each different recovery is recorded and crashed like a workload.

The search goes breadth first, so that most findings come early. A call of a new kind comes before its repetitions, and
at each call the states that are most likely to fail come first.
"""

import gc
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from functools import partial
from itertools import groupby

from sim.explore.crashes import doubts, running
from sim.explore.crashes.causes import Cause, describe, pattern, signature
from sim.explore.crashes.checking import Checker, free_snapshots
from sim.explore.crashes.commands import CrashTest, CrashTestError
from sim.explore.crashes.disks import SavedDisk
from sim.explore.crashes.findings import FindingLog, History, call_at
from sim.explore.crashes.reads import Case
from sim.explore.crashes.recording import (
    NOT_FILE_CALLS,
    RECOVERY_DAY,
    SETUP_DAY,
    WORKLOAD_DAY,
    InjectedFault,
    Outcome,
    Recording,
    Trial,
)
from sim.explore.crashes.result import CrashPoint, CrashResult, Finding
from sim.explore.crashes.search import PASSES, ROUTINE_FROM, Pass, Search, State
from sim.explore.crashes.states import DESTRUCTIVE_CALLS, KILL, Crashes, Lost
from sim.explore.workers.pool import WorkerPool, open_pool
from sim.world.disk.blocks import BLOCK
from sim.world.disk.inode import Write
from sim.world.units import format_count

_LARGE_DISK_BYTES = 64 << 20
_EARLY_THREAD_ORDERS = 4
"""Each order takes a whole run of the workload, so the further orders come last."""


class _OutOfTime(Exception):
    """The time limit has been reached."""


@dataclass
class _Recovery:
    """The states after which the check makes the same file calls. The latest of them stands for all."""

    first_seen: tuple[int, int]
    index: int
    lost: Lost
    cut: int | None
    has_pending: bool
    """Whether it follows a kill that has left unsynced changes."""
    is_suspect: bool = False
    is_crashed: bool = False
    search: Search | None = None


def crash_test(
    test: CrashTest,
    executor: str = "serial",
    on_progress: Callable[[str], None] = lambda _: None,
    on_finding: Callable[[int, Finding], None] = lambda *_: None,
) -> CrashResult:
    """Raise CrashTestError if the commands do not work without a crash. An interrupt returns what is known by then.

    `on_finding` gets each finding when it is found. Its `states` and `also` can still grow.
    """
    for role in ("workload", *(role for role in ("setup", "check") if getattr(test, role))):
        test.command(role)
    pool = open_pool(executor if test.check else "serial")
    campaign = _Campaign(test, pool, on_progress, on_finding)
    try:
        campaign.run()
    except _OutOfTime:
        campaign.result.undecided.append("the time limit was reached before all states were tried")
    except KeyboardInterrupt:
        campaign.result.interrupted = True
    finally:
        pool.close(wait=not campaign.result.interrupted)
        free_snapshots()
    return campaign.result


class _Campaign:
    """One crash test under way."""

    def __init__(
        self,
        test: CrashTest,
        pool: WorkerPool,
        on_progress: Callable[[str], None],
        on_finding: Callable[[int, Finding], None],
    ) -> None:
        self.result = CrashResult(test)
        self._test = test
        self._on_progress = on_progress
        self._deadline = None if test.time_limit_s is None else time.monotonic() + test.time_limit_s
        self._checker = Checker(self.result, pool)
        self._log = FindingLog(self.result, self._checker, on_finding)
        self._recoveries: dict[tuple[object, ...], _Recovery] = {}
        self._thread_orders: set[tuple[object, ...]] = set()

    def run(self) -> None:
        test, result = self._test, self.result
        disk: SavedDisk = {}
        if test.setup:
            setup = self._record(Trial(test, "ext4", ("setup",), {}, SETUP_DAY))
            disk = Crashes(setup, len(setup.points) - 1).disk(KILL)
        recording = self._record(Trial(test, "ext4", ("workload",), disk, WORKLOAD_DAY))
        if result.undecided:
            return
        recording = doubts.with_prompt_output(recording) if test.check else recording
        result.points = [CrashPoint(call_at(recording, index), is_complete=False) for index in _all(recording)]
        self._note_what_is_not_tested(recording)
        if all(point.name in ("start", "print", "exit") for point in recording.points):
            result.undecided.insert(0, "the workload changes no file in its working directory, /data")
            return
        if test.check:
            self._try_without_crash(recording)
        self._test_filesystem(recording)
        if test.filesystem == "posix":  # ext4 comes first, so that a finding is said to need `posix` only if it does
            self._test_filesystem(self._record(replace(recording.trial, filesystem="posix")))
        if test.check:
            self._conclude(recording)

    def _record(self, trial: Trial) -> Recording:
        """Run a command that has to succeed."""
        self._on_progress(f"running the {trial.roles[0]} without faults")
        recording = running.record(trial)
        self._note_refusals(recording)
        if recording.outcome.is_rejection:
            is_server = recording.has_listened and recording.outcome.failure.startswith(running.HANG)
            hint = f"; {doubts.SERVER_HINT}" if is_server else ""
            raise CrashTestError(f"--{trial.roles[0]} {recording.outcome.failure}{hint}")
        return recording

    def _note_refusals(self, recording: Recording) -> None:
        self.result.undecided += [text for text in recording.outcome.refused if text not in self.result.undecided]

    def _note_what_is_not_tested(self, recording: Recording) -> None:
        """A file outside the disk may be a scratch file, unless it is synced or no check says what matters."""
        result = self.result
        if text := doubts.outside_files(recording):
            matters = not self._test.check or any(recording.outside_files.values())
            (result.undecided if matters else result.notes).append(text)
        result.notes += filter(None, [doubts.killed_processes(recording)])

    def _try_without_crash(self, recording: Recording) -> None:
        """Refuse a check that fails anyway."""
        for index, when in ((len(recording.points) - 1, "after the whole workload"), (0, "before the workload")):
            outcome = self._checker.outcome(Crashes(recording, index).case(KILL))
            if outcome.is_rejection:
                raise CrashTestError(f"--check must accept the disk {when}, but without any crash it {outcome.failure}")
        self.result.notes += doubts.untested_durability(recording, self._checker)

    def _conclude(self, recording: Recording) -> None:
        result = self.result
        for finding in result.findings:
            self._checker.confirm(Case(finding.disk, finding.printed))
        if not result.coverage.states:
            result.undecided.append("none of the chosen faults applies to this workload")
        elif not result.findings:
            result.undecided += doubts.accepts_wrecks(recording, self._checker)
        result.undecided += doubts.late_output(recording, self._checker)

    def _test_filesystem(self, recording: Recording) -> None:
        points = self.result.points
        if not self._test.check:
            for index, number in self._log.add_unsynced(recording):
                points[min(index, len(points) - 1)].note(number)
            return
        self._recoveries.clear()
        for point in points:
            point.is_complete = False
        search = self._search(History(recording), self._test.states, partial(self._on_workload_state, recording))
        new = [index for index in _all(recording) if not search.repeats[index]]
        repeated = [index for index in _all(recording) if 0 < search.repeats[index] < ROUTINE_FROM]
        routine = [index for index in _all(recording) if search.repeats[index] >= ROUTINE_FROM]
        for indexes in (new, repeated):
            search.run("suspects", indexes)
            search.run("kills", indexes)
            search.run("first tears", indexes)
            self._crash_suspect_recoveries(recording)
            search.run("tears", indexes)
            self._fail_calls(search, indexes)
        self._try_thread_orders(recording, _EARLY_THREAD_ORDERS)
        for kind in PASSES:
            search.run(kind, [*new, *repeated, *routine])
        for index in search.complete.intersection(range(len(points))):
            points[index].is_complete = True
        self._fail_calls(search, self._worth_failing(search, routine))
        self._crash_recoveries(recording)
        self._try_thread_orders(recording, self._test.thread_orders)

    def _search(self, history: History, limit: int, on_state: Callable[[State, Outcome | None, int], None]) -> Search:
        return Search(history, limit, self.result, self._checker, self._log, on_state)

    def _on_workload_state(self, recording: Recording, state: State, outcome: Outcome | None, finding: int) -> None:
        crashes = state.crashes
        if crashes.index < len(self.result.points):  # threads can make other calls on another file system
            point = self.result.points[crashes.index]
            point.states += outcome is not None
            point.failed += outcome is not None and bool(finding)
            if finding:
                point.note(finding)
        if outcome is not None and outcome.calls and not outcome.failure:
            self._note_recovery(state, outcome)
        self._step(f"call {crashes.index:,} of {len(recording.points) - 1:,}")

    def _step(self, place: str) -> None:
        """Show progress. Raise _OutOfTime if no further run may start."""
        checked = format_count(self.result.coverage.checked, "disk")
        self._on_progress(f"{place}, {checked} checked, {format_count(len(self.result.findings), 'finding')}")
        if self._deadline is not None and time.monotonic() >= self._deadline:
            raise _OutOfTime

    # Recoveries.

    def _note_recovery(self, state: State, outcome: Outcome) -> None:
        crashes, lost = state.crashes, state.lost
        if "recovery" not in self._test.faults or (not lost and crashes.point.name in ("start", "store", "print")):
            return  # a kill can be repeated only after a file call, or at the end
        has_pending = not lost and crashes.cut is None and bool(crashes.pieces)
        calls = tuple(kind for kind, _ in groupby((name, pattern(file)) for name, file in outcome.calls))
        place = (crashes.index, len(lost))
        seen = _Recovery(place, crashes.index, lost, crashes.cut, has_pending)
        seen.is_suspect = has_pending and _destroys_before_sync(crashes, outcome)
        known = self._recoveries.setdefault((has_pending, calls), seen)
        self.result.coverage.recoveries += known is seen
        known.first_seen = min(known.first_seen, place)
        if place > (known.index, len(known.lost)):
            self._recoveries[has_pending, calls] = replace(
                seen, first_seen=known.first_seen, is_crashed=known.is_crashed
            )

    @property
    def _recovery_limit(self) -> int:
        return -(-self._test.states // 4)

    def _crash_suspect_recoveries(self, recording: Recording) -> None:
        suspects = [recovery for recovery in self._recoveries.values() if recovery.is_suspect]
        for recovery in suspects[: self._recovery_limit]:
            if not recovery.is_crashed:
                self._crash_recovery(recording, recovery, ("suspects",))

    def _crash_recoveries(self, recording: Recording) -> None:
        """Prefer the recoveries of disks with many files."""
        recoveries = sorted(
            self._recoveries.values(),
            key=lambda recovery: (-len(recording.points[recovery.index].disk.files), recovery.first_seen),
        )
        for position, recovery in enumerate(recoveries):
            if position < self._recovery_limit or recovery.search is not None:
                self._crash_recovery(recording, recovery, PASSES)
                recovery.search = None

    def _crash_recovery(self, recording: Recording, recovery: _Recovery, passes: tuple[Pass, ...]) -> None:
        """Crash the check. After a kill it runs on the workload's node, where changes are still pending."""
        if recovery.search is None:
            self._step("recording a recovery")
            crashes = Crashes(recording, recovery.index, recovery.cut)
            if recovery.has_pending:
                kill = () if crashes.point.name == "exit" else (InjectedFault("kill", crashes.point.calls),)
                trial = replace(recording.trial, roles=("workload", "check"), faults=kill)
            else:
                disk, filesystem = crashes.disk(recovery.lost), recording.trial.filesystem
                trial = Trial(self._test, filesystem, ("check",), disk, RECOVERY_DAY, crashes.printed)
            history = History(running.record(trial), (crashes, recovery.lost))
            recovery.search = self._search(history, self._recovery_limit, lambda *_: self._step("a recovery"))
            self.result.coverage.recoveries_crashed += not recovery.is_crashed
            recovery.is_crashed = True
        recovered = recovery.search.recording
        for kind in passes:
            recovery.search.run(kind, range(recovered.recovery_start + 1, len(recovered.points)))

    # Thread orders.

    def _try_thread_orders(self, first: Recording, last_order: int) -> None:
        """Run the workload with other schedules. Kill each new order at every point, and try its suspect states."""
        coverage, seen = self.result.coverage, self._thread_orders
        if not first.has_concurrent_writers or first.trial.filesystem != "ext4":
            return
        if not seen:
            seen.add(_order_of(first))
            coverage.thread_orders = coverage.different_orders = 1
        for order in range(coverage.thread_orders + 1, min(last_order, self._test.thread_orders) + 1):
            place = f"thread order {order} of {self._test.thread_orders}"
            self._step(place)
            recording = running.record(replace(first.trial, thread_order=order))
            self._note_refusals(recording)
            if recording.outcome.is_rejection:
                note = f"with another thread order, the workload {recording.outcome.failure}"
                self.result.undecided += [] if note in self.result.undecided else [note]
            if (calls := _order_of(recording)) not in seen:
                seen.add(calls)
                search = self._search(History(recording), self._test.states, partial(self._on_other_state, place))
                search.run("suspects", _all(recording))
                search.run("kills", _all(recording))
            coverage.thread_orders, coverage.different_orders = order, len(seen)

    def _on_other_state(self, place: str, *_: object) -> None:
        self._step(place)

    # Calls that fail.

    def _worth_failing(self, search: Search, routine: list[int]) -> list[int]:
        """A run for each routine call would make the cost grow with the square of the workload's length.

        Only some occurrences of a write need space or can be short, so the first of each such kind is taken too.
        """
        firsts: dict[tuple[object, ...], int] = {}
        for index in routine:
            point = search.recording.points[index]
            if errors := list(self._errors_at(search.recording, index)):
                firsts.setdefault((signature(point), len(errors), point.offset % BLOCK == 0), index)
        return sorted({*firsts.values(), *(index for index in routine if search.repeats[index].bit_count() == 1)})

    def _fail_calls(self, search: Search, indexes: list[int]) -> None:
        coverage = self.result.coverage
        for index in indexes:
            for fault in self._errors_at(search.recording, index):
                if self._log.number_of((fault.kind, signature(search.recording.points[index]))):
                    continue
                self._step(f"an error at call {index:,} of {len(search.recording.points) - 1:,}")
                self._fail_call(search, index, fault)
                coverage.failed_syncs += fault.kind == "failing-fsync"
                coverage.full_disks += fault.kind == "full-disk" and not fault.free_bytes
                coverage.short_writes += bool(fault.free_bytes)
                if search.recording.points[index].used > _LARGE_DISK_BYTES:
                    gc.collect()  # a recording has cycles, and holds its temporary file

    def _errors_at(self, recording: Recording, index: int) -> Iterator[InjectedFault]:
        """A write finds no room, or room for one block. A merged run of writes also lacks only its last block."""
        point, faults = recording.points[index], self._test.faults
        before = point.calls - point.writes
        if point.name == "fsync" and "failing-fsync" in faults:
            yield InjectedFault("failing-fsync", before)
        needed = 0 if point.name in NOT_FILE_CALLS else point.used - recording.points[index - 1].used
        if needed > 0 and "full-disk" in faults:
            rooms = {0, *([BLOCK] if point.name == "write" else []), *([needed - BLOCK] if point.writes > 1 else [])}
            yield from (InjectedFault("full-disk", before, room) for room in sorted(rooms) if room < needed)

    def _fail_call(self, search: Search, index: int, fault: InjectedFault) -> None:
        """Let one call fail, and crash at the workload's end and at its next print. Ignore what fails anyway."""
        normal, failed = search.recording, search.recording.points[index]
        recording = running.record(replace(normal.trial, faults=(fault,)))
        self._note_refusals(recording)
        gives_up = recording.outcome.failure or len(recording.printed) == failed.printed
        for place in (_end, _next_print):
            crashes, without = Crashes(recording, place(recording, index)), Crashes(normal, place(normal, index))
            for lost, lost_without in ((KILL, KILL), (crashes.everything(), without.everything())):
                self.result.coverage.states += 1
                case = crashes.case(lost)
                if not self._checker.rejects(case) or self._checker.rejects(without.case(lost_without)):
                    continue
                if not (gives_up and self._crash_fails_too(search, index)):
                    number = self._log.add(History(recording), _cause_of(normal, index, fault, crashes, lost), normal)
                    self._log.count(number, case)
                    self.result.points[min(index, len(self.result.points) - 1)].note(number)
                return

    def _crash_fails_too(self, search: Search, index: int) -> bool:
        """A workload that gives up after an error leaves about what a crash at that call leaves."""
        for kind in PASSES:
            search.run(kind, (index - 1, index))
        return not search.failing.isdisjoint((index - 1, index))


def _cause_of(normal: Recording, index: int, fault: InjectedFault, crashes: Crashes, lost: Lost) -> Cause:
    assert fault.kind != "kill"
    failed = normal.points[index]
    if fault.kind == "failing-fsync":
        what, error = "fails", "fails with EIO"
    elif fault.free_bytes:
        what, error = "is cut short by a full disk", f"finds only {format_count(fault.free_bytes, 'byte')} free"
    else:
        what, error = "finds the disk full", "finds no free space on the disk"
    result = "a power cut leaves files that the check rejects" if lost else "the check rejects the files"
    sentence = f"{describe(failed)} {what}, the workload goes on to {describe(crashes.point)}, and {result}"
    error = f"the workload's call {index}, {describe(failed)}, {error}"
    return Cause(fault.kind, (fault.kind, signature(failed)), sentence, (index,), crashes.index, lost, error=error)


def _destroys_before_sync(crashes: Crashes, outcome: Outcome) -> bool:
    """Return whether a recovery removes or replaces a file while the workload's writes to another one are pending."""
    numbers = {piece.change.inode.number for piece in crashes.pieces if isinstance(piece.change, Write)}
    unsynced = {name for name, file in crashes.disk(KILL).items() if file.number in numbers}
    for name, file in outcome.calls:
        if name == "fsync":
            unsynced -= unsynced if file == "*" else {file}
        elif name in DESTRUCTIVE_CALLS and unsynced - ({file} if name != "rename" else set()):
            return True
    return False


def _order_of(recording: Recording) -> tuple[object, ...]:
    """Describe a recording by its calls, and by how many changes are pending after each."""
    return tuple((*point[:6], len(point.disk.pending)) for point in recording.points)


def _all(recording: Recording) -> range:
    return range(len(recording.points))


def _end(recording: Recording, _: int) -> int:
    return len(recording.points) - 1


def _next_print(recording: Recording, index: int) -> int:
    prints = (number for number, point in enumerate(recording.points) if number >= index and point.name == "print")
    return next(prints, _end(recording, index))
