"""Turns causes into findings: merges those that are one bug, and adds what a maintainer needs to confirm it."""

import stat
from collections.abc import Callable, Hashable, Iterator
from typing import NamedTuple

from sim.explore.crashes import running
from sim.explore.crashes.causes import Cause, describe
from sim.explore.crashes.checking import Checker
from sim.explore.crashes.disks import digest_of
from sim.explore.crashes.reads import Case
from sim.explore.crashes.recording import Recording
from sim.explore.crashes.result import Call, CrashResult, Finding, Loss
from sim.explore.crashes.states import KILL, Crashes, Lost
from sim.output.error_text import error_gist
from sim.world.disk.directory import EntryChange, TreeRename
from sim.world.units import format_count

_LISTED_LOSSES_MAX = 4
_RECENT_PRINTS = 4


class History(NamedTuple):
    """A recording, and for a recovery the crash of the workload that came before it."""

    recording: Recording
    first_crash: tuple[Crashes, Lost] | None = None


def call_at(recording: Recording, index: int) -> Call:
    point = recording.points[index]
    detail = f"{format_count(point.size, 'byte')} at {point.offset:,}" if point.name in ("write", "allocate") else ""
    if point.writes > 1:
        detail += f" in {point.writes:,} consecutive writes"
    if point.name == "truncate":
        detail = f"to {format_count(point.size, 'byte')}"
    number = index - recording.recovery_start if point.role == "check" else index
    return Call(number, point.role, point.name, describe(point), detail)


class FindingLog:
    """The findings of one crash test. `on_finding` gets each new one with its number, counted from 1."""

    def __init__(self, result: CrashResult, checker: Checker, on_finding: Callable[[int, Finding], None]) -> None:
        self._findings = result.findings
        self._checker = checker
        self._on_finding = on_finding
        self._by_key: dict[Hashable, int] = {}
        self._by_group: dict[Hashable, int] = {}
        self._by_case: dict[tuple[bytes, bytes], int] = {}

    def number_of(self, key: Hashable) -> int:
        """Return the finding of a cause, or 0."""
        return self._by_key.get(key, 0)

    def explaining(self, case: Case) -> int:
        """Return the finding for which an equal disk has been counted, or 0."""
        return self._by_case.get((digest_of(case.disk), case.printed), 0)

    def count(self, number: int, case: Case) -> None:
        key, finding = (digest_of(case.disk), case.printed), self._findings[number - 1]
        if key not in self._by_case:
            self._by_case[key] = number
            finding.states += 1

    def add(self, history: History, cause: Cause, calls_in: Recording | None = None) -> int:
        """Return the number of a cause's finding, which may be new. `calls_in` is where `cause.calls` point to."""
        if cause.key not in self._by_key:
            crashes = Crashes(history.recording, cause.point, cause.cut)
            case = crashes.case(cause.lost)
            groups = [*cause.groups, *self._symptoms(cause, crashes, case)]
            number = next((self._by_group[group] for group in groups if group in self._by_group), 0)
            if number:
                self._findings[number - 1].also.append(cause.sentence)
            else:
                self._by_case.setdefault((digest_of(case.disk), case.printed), len(self._findings) + 1)
                number = self._publish(self._finding(history, cause, crashes, case, calls_in or history.recording))
            self._by_key[cause.key] = number
            self._by_group = dict.fromkeys(groups, number) | self._by_group
        return self._by_key[cause.key]

    def _publish(self, finding: Finding) -> int:
        self._findings.append(finding)
        self._on_finding(len(self._findings), finding)
        return len(self._findings)

    def _symptoms(self, cause: Cause, crashes: Crashes, case: Case) -> Iterator[Hashable]:
        """A recovery that cannot handle an empty file has one bug, however many calls can leave such a file.

        A chain of wrapped errors begins with its context, so only the last part is compared.
        """
        file = case.disk.get(crashes.point.file) if cause.kind == "not-atomic" else None
        outcome = self._checker.outcome(case)
        if file is not None and stat.S_ISREG(file.mode) and not file.size and outcome.output:
            yield "empty file", error_gist(outcome.failure.replace(crashes.point.file, "").rpartition(": ")[2])

    def _finding(self, history: History, cause: Cause, crashes: Crashes, case: Case, calls_in: Recording) -> Finding:
        recording, outcome = history.recording, self._checker.outcome(case)
        in_recovery = crashes.point.role == "check"
        start = recording.recovery_start
        steps = [call_at(recording, index) for index in range(1, crashes.index + 1) if index != start]
        faults = [cause.error] if cause.error else []
        if in_recovery and history.first_crash is not None:
            first, lost = history.first_crash
            steps = [call_at(first.recording, index) for index in range(1, first.index + 1)]
            steps += [call_at(recording, index) for index in range(start + 1, crashes.index + 1)]
            faults.append(_describe_crash(first, lost))
        if not (cause.error and not cause.lost and crashes.point.name == "exit"):
            faults.append(_describe_crash(crashes, cause.lost))
        return Finding(
            cause.kind, cause.sentence, _needs(history, cause, in_recovery=in_recovery), in_recovery,
            _calls_with_sources(calls_in, cause.calls), f"the check {outcome.failure}", case.disk, case.printed,
            states=1, loss=self._loss(case), crashes=faults, history=steps, check_output=list(outcome.output),
            thread_order=(history.first_crash[0].recording if history.first_crash else recording).trial.thread_order,
            host_files=recording.host_files,
        )  # fmt: skip

    def _loss(self, case: Case) -> Loss:
        """Take back the workload's last lines, until the check accepts the disk."""
        lines = case.printed.splitlines(keepends=True)
        counts = [*range(1, _RECENT_PRINTS + 1), *(_RECENT_PRINTS << shift for shift in range(1, 20))]
        for count in (*(count for count in counts if count < len(lines)), len(lines)) if lines else ():
            if self._checker.outcome(Case(case.disk, b"".join(lines[:-count])), is_real=False).failure:
                continue
            if count == 1:
                return Loss("last-commit", f"the last commit: the check passes without the line {_quoted(lines[-1])}")
            return Loss(
                "older-data",
                f"older data: the check passes without the last {count:,} lines, from {_quoted(lines[-count])} on",
            )
        if self._checker.usual_input_use != "after the disk":
            text = "the whole store, or data from before the workload: the check fails even if it expects no commit"
            return Loss("whole-store", text)
        if self._checker.outcome(case).input_use == "never":
            return Loss("whole-store", "the whole store: the check fails before it looks at any commit")
        return Loss("older-data", "older data: the check reads the store, but fails even if it expects no commit")

    def add_unsynced(self, recording: Recording) -> Iterator[tuple[int, int]]:
        """Without a check, each file that the workload leaves with pending changes is a finding.

        Yield the index of each such call, and the number of its finding.
        """
        crashes = Crashes(recording, len(recording.points) - 1)
        files = crashes.disk(KILL)
        durable = crashes.disk(crashes.everything())
        last_change: dict[tuple[int, bool], int] = {}  # by inode number, and whether it is a change of the name
        for call, numbers in crashes.calls.items():
            change = crashes.pieces[numbers[0]].change
            if change.inode is not None:
                last_change[change.inode.number, isinstance(change, EntryChange)] = call
            elif isinstance(change, TreeRename) and change.name in files:
                last_change[files[change.name].number, True] = call
        unsynced: list[tuple[str, int, str]] = []
        for name, file in sorted(files.items()):
            is_named = name in durable and durable[name].number == file.number
            content = last_change.get((file.number, False))
            call = content or (0 if is_named else last_change.get((file.number, True), 0))
            if call and ("never-durable", name) not in self._by_key:
                what = "is written and never synced" if content else "gets its name, and its directory is never synced"
                unsynced.append((name, call, what))
        calls = _calls_with_sources(recording, tuple(index for _, index, _ in unsynced))
        history = [call_at(recording, index) for index in range(1, crashes.index + 1)]
        for (name, index, what), named in zip(unsynced, calls, strict=True):
            finding = Finding(
                "never-durable", f"{name} {what}", recording.trial.filesystem, False, [named],
                f"{named.text} is still not durable when the workload exits", durable, crashes.printed, states=1,
                crashes=[_describe_crash(crashes, crashes.everything())], history=history,
                host_files=recording.host_files,
            )  # fmt: skip
            self._by_key["never-durable", name] = number = self._publish(finding)
            yield index, number


def _needs(history: History, cause: Cause, *, in_recovery: bool) -> str:
    has_lost = cause.lost or (in_recovery and history.first_crash is not None and history.first_crash[1])
    return history.recording.trial.filesystem if has_lost else "kill"


def _calls_with_sources(recording: Recording, indexes: tuple[int, ...]) -> list[Call]:
    sources = running.sources_of(recording.trial, indexes) if indexes else {}
    calls = [call_at(recording, index) for index in indexes]
    for index, call in zip(indexes, calls, strict=True):
        call.source = sources.get(index, [])
    return calls


def _describe_crash(crashes: Crashes, lost: Lost) -> str:
    call = call_at(crashes.recording, crashes.index)
    whose = "the recovery" if call.role == "check" else "the workload"
    if crashes.cut is not None:
        written = format_count(crashes.cut - crashes.point.offset, "byte")
        return f"{whose} is killed during its call {call.number}, {call.text}, after {written}"
    if call.name == "exit":
        return f"the power fails after {whose} has exited{_losses(crashes, lost)}" if lost else f"{whose} exits"
    if not lost:
        return f"{whose} is killed after its call {call.number}, {call.text}"
    return f"the power fails after {whose}'s call {call.number}, {call.text}{_losses(crashes, lost)}"


def _losses(crashes: Crashes, lost: Lost) -> str:
    kept, recording = crashes.kept(lost), crashes.recording
    names = []
    for index, numbers in crashes.calls.items():
        if not all(kept[number] for number in numbers):
            call = call_at(recording, index)
            part = "part of " if any(kept[number] for number in numbers) else ""
            whose = "the workload's " if call.role != crashes.point.role else ""
            names.append(f"{part}{whose}call {call.number}")
    if len(names) > _LISTED_LOSSES_MAX:
        names[_LISTED_LOSSES_MAX - 1 :] = [f"{len(names) - _LISTED_LOSSES_MAX + 1:,} more calls"]
    return f"; the disk loses {', '.join(names)}" if names else ""


def _quoted(line: bytes) -> str:
    text = line.decode(errors="replace").strip()
    return f'"{text[:60]}..."' if len(text) > 60 else f'"{text}"'
