"""Finds the cause of a failing state: the call that was lost or torn, and the later call that needed it.

A state is moved back to the first point at which it fails. It then gets back every lost call that the failure does not
need. A state that contains a known cause takes no further runs.
"""

import os
import re
from collections.abc import Callable, Hashable
from functools import lru_cache
from typing import Literal, NamedTuple

from sim.explore.crashes.recording import Point, Recording
from sim.explore.crashes.states import KILL, Crashes, Lost
from sim.world.disk.promises import PROMISES

Kind = Literal["not-atomic", "not-durable", "reordered", "torn", "failing-fsync", "full-disk"]
Signature = tuple[str, str]
_TEXT_MAX = 40
_GENERATED = re.compile(r"(?<=tmp)[\w.]{6,}$|(?<=/)[0-9a-f]{2}(?=/)|[0-9a-f]{16,}|\d+")
"""The end of a temporary name, a directory named for a byte of a hash, a hash, or a number."""


class Cause(NamedTuple):
    """A bug, and the simplest state that shows it. Causes with the same `key` are the same bug.

    `calls` are the points that the sentence names, and `point` is the point of the crash. Causes that share one of
    their `groups` have the same fix, and become one finding. `error` describes a call that was made to fail.
    """

    kind: Kind
    key: tuple[object, ...]
    sentence: str
    calls: tuple[int, ...]
    point: int
    lost: Lost
    groups: tuple[Hashable, ...] = ()
    cut: int | None = None
    error: str = ""


def pattern(file: str) -> str:
    """Files that differ only in generated parts of their names have the same role."""
    return _GENERATED.sub("0", file)


def signature(point: Point) -> Signature:
    return point.name, pattern(point.file)


def describe(point: Point) -> str:
    if point.name == "print":
        line = point.text.rpartition("\n")[2]
        return f'print("{line[:_TEXT_MAX]}{"..." if len(line) > _TEXT_MAX else ""}")'
    if point.name in ("start", "exit"):
        return point.name
    return f"{point.name}({', '.join(filter(None, (point.file, point.target)))})"


class Causes:
    """Explains the failing states of one recording. `fails` gives the check's verdict on a state."""

    def __init__(self, recording: Recording, fails: Callable[[Crashes, Lost], bool]) -> None:
        self._points = recording.points
        self._has_journal = PROMISES[recording.trial.filesystem].journal
        self._check = fails
        self.at = lru_cache(maxsize=8)(lambda index: Crashes(recording, index))
        self._known: list[Cause] = []
        self._of_kills: dict[int, Cause] = {}  # by point

    def _fails(self, index: int, lost: Lost) -> bool:
        return self._check(self.at(index), lost)

    def of(self, crashes: Crashes, lost: Lost) -> Cause:
        index = crashes.index
        if index not in self._of_kills and self._fails(index, KILL):
            self._not_atomic(index)
        if index in self._of_kills:
            return self._of_kills[index]
        if crashes.cut is not None:
            return self._not_atomic(index - 1) if self._fails(index - 1, KILL) else self._cut_short(crashes)
        cause = self.known_in(crashes, lost)
        if cause is None:
            cause = self._reduce(index, lost)
            self._known.append(cause)
        return cause

    def known_in(self, crashes: Crashes, lost: Lost) -> Cause | None:
        """Return a known cause that a power cut contains. This runs no check."""
        if not lost:
            return None
        if crashes.index in self._of_kills:
            return self._of_kills[crashes.index]
        kept = crashes.kept(lost) if self._known else []
        return next((known for known in self._known if self._contains(crashes, kept, known)), None)

    def _contains(self, crashes: Crashes, kept: list[bool], cause: Cause) -> bool:
        points = self._points
        if cause.kind == "not-atomic":
            return False
        survivors = {call for call, numbers in crashes.calls.items() if any(kept[number] for number in numbers)}
        for call, numbers in crashes.calls.items():
            if signature(points[call]) != signature(points[cause.calls[0]]) or all(kept[number] for number in numbers):
                continue
            if cause.kind == "torn":
                is_there = call in survivors
            elif cause.kind == "not-durable":
                is_there = crashes.point.printed > points[call].printed
            else:
                later = (at for at in range(call + 1, crashes.index + 1) if at in survivors or at not in crashes.calls)
                is_there = any(signature(points[at]) == signature(points[cause.calls[1]]) for at in later)
            if is_there:
                return True
        return False

    def _not_atomic(self, index: int) -> Cause:
        """A kill fails at consecutive points. The calls that begin and end them would have to be atomic together."""
        first = last = index
        while first > 0 and self._fails(first - 1, KILL):
            first -= 1
        while last + 1 < len(self._points) and self._fails(last + 1, KILL):
            last += 1
        cause = self._not_atomic_between(first, last)
        self._of_kills |= dict.fromkeys(range(first, last + 1), cause)
        return cause

    def _not_atomic_between(self, first: int, last: int) -> Cause:
        begin = self._points[first]
        if last + 1 == len(self._points):
            sentence = f"from {describe(begin)} on, the check rejects the files even if nothing is lost"
            return Cause("not-atomic", ("not-atomic", signature(begin)), sentence, (first,), first, KILL)
        end = self._points[last + 1]
        sentence = f"a crash between {describe(begin)} and {describe(end)} leaves files that the check rejects"
        advice = "it is printed before the work is done" if begin.name == "print" else "the two are not atomic"
        key = ("not-atomic", signature(begin))
        return Cause("not-atomic", key, f"{sentence}: {advice}", (first, last + 1), first, KILL)

    def _cut_short(self, crashes: Crashes) -> Cause:
        point, index = crashes.point, crashes.index
        sentence = f"a kill can cut {describe(point)} short, and the check rejects the partial write"
        groups = (("torn", signature(point)),)
        return Cause("torn", ("cut", signature(point)), sentence, (index,), index, KILL, groups, crashes.cut)

    def _first_failing(self, index: int, lost: Lost) -> int:
        while index > 0 and not self._fails(index - 1, KILL) and self._fails(index - 1, lost):
            index -= 1
        return index

    def _reduce(self, index: int, lost: Lost) -> Cause:
        crashes = self.at(self._first_failing(index, lost))
        for numbers in reversed(crashes.calls.values()):
            simpler = crashes.keeping(numbers, lost)
            if simpler and simpler != lost and self._check(crashes, simpler):
                lost = simpler
        crashes = self.at(self._first_failing(crashes.index, lost))
        index = crashes.index
        kept = crashes.kept(lost)
        damaged = ((call, own) for call, own in crashes.calls.items() if not all(kept[number] for number in own))
        call, numbers = next(damaged)
        if call == index and self._fails(index - 1, KILL):
            return self._not_atomic(index - 1)
        whole = crashes.losing(numbers, lost)
        if call == index or not self._check(crashes, whole):
            return self._torn(crashes, call, lost)
        return self._unsynced(call, index, whole)

    def _torn(self, crashes: Crashes, call: int, lost: Lost) -> Cause:
        point = self._points[call]
        kept = crashes.kept(lost)
        sizes = [kept[number] for number in crashes.calls[call] if crashes.pieces[number].kind == "size"]
        if point.name == "store":
            how = "mapped sectors reach it in any order"
        elif not sizes:
            how = "some of its bytes are new, and some old"
        elif not all(sizes):
            how = "the file ends in the middle of it"
        else:
            how = f"the file has its new size, but {'zeros' if self._has_journal else 'garbage'} in place of data"
        sentence = f"{describe(point)} can reach the disk in part: {how}"
        key = ("torn", signature(point))
        return Cause("torn", key, sentence, (call,), crashes.index, lost, (key,))

    def _unsynced(self, call: int, index: int, lost: Lost) -> Cause:
        earlier, later = self._points[call], self._points[index]
        if earlier.name == "store":  # it can span several files, and some of them may have been synced
            earlier = earlier._replace(file=self._files_of(self.at(index), call) or earlier.file)
        target = self._to_sync(earlier)
        shown = "the directory " + target if target.endswith("/") or target == "." else target
        has_sync = any((point.name, point.file) == ("fsync", target) for point in self._points[call:index])
        missing = (
            f"the sync of {shown} between them does not cover it" if has_sync else f"no fsync of {shown} between them"
        )
        groups = (("missing sync", signature(earlier), pattern(target), later.role),)
        if later.name == "print":
            sentence = f"{describe(earlier)} can be lost after {describe(later)}: {missing}"
            return Cause("not-durable", ("not-durable", pattern(target)), sentence, (call, index), index, lost, groups)
        sentence = f"{describe(later)} can reach the disk before {describe(earlier)}: {missing}"
        if earlier.role != later.role and not has_sync:
            sentence = (
                f"the recovery's {describe(later)} can reach the disk before the workload's {describe(earlier)}: "
                f"the workload stopped before an fsync of {shown}, and the recovery does not make up for it"
            )
        key = ("reordered", pattern(target), signature(later))
        return Cause("reordered", key, sentence, (call, index), index, lost, groups)

    def _files_of(self, crashes: Crashes, call: int) -> str:
        """Name the files in which a call is still pending."""
        inodes = (crashes.pieces[number].change.inode for number in crashes.calls[call])
        numbers = {inode.number for inode in inodes if inode is not None}
        return ", ".join(sorted(name for name, file in crashes.disk(KILL).items() if file.number in numbers))

    def _to_sync(self, point: Point) -> str:
        """Return the file or the directory whose sync makes a call durable."""
        if point.name in ("write", "store", "truncate", "allocate") or (point.name == "create" and self._has_journal):
            return point.file
        directory = os.path.dirname((point.target or point.file).removesuffix("/"))
        return directory + "/" if directory else "."
