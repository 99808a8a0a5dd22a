"""Chooses the states to try at a crash point: all if they are few, and otherwise the boundary cases and a sample."""

from bisect import bisect_left
from collections.abc import Iterable, Iterator, Sequence
from typing import Final, NamedTuple

from sim.explore.crashes.disks import SavedDisk
from sim.explore.crashes.reads import Case
from sim.explore.crashes.recording import Recording
from sim.world.disk import crash_states
from sim.world.disk.directory import EntryChange
from sim.world.disk.inode import PAGE, SECTOR, Change, Inode, Write
from sim.world.disk.promises import PROMISES
from sim.world.streams import Stream

Lost = frozenset[tuple[int, str, int]]
"""The pieces that a power cut loses, each as its serial, its kind and its start. That names a piece at any point."""
KILL: Final[Lost] = frozenset()
DESTRUCTIVE_CALLS: Final = ("rename", "unlink", "truncate")
"""These may destroy the old copy of data whose new copy is not durable yet."""

_LARGE_WRITE_BYTES = 64 << 10
_LARGE_WRITE_PARTS = 8
"""A large write is split at its first and last sector, at its middle, and into this many equal parts."""


class Choice(NamedTuple):
    """The states to try, and whether the file system allows no other."""

    states: list[Lost]
    is_complete: bool


class Crashes:
    """The crashes at one point of a recording. `calls` maps the index of a point to the pending pieces of its call.

    With `cut`, the point's write has ended at this offset, because the process was killed during the call.
    """

    def __init__(self, recording: Recording, index: int, cut: int | None = None) -> None:
        self.recording = recording
        self.index = index
        self.cut = cut
        self.point = recording.points[index]
        self.printed = bytes(recording.printed[: self.point.printed])
        self._promises = PROMISES[recording.trial.filesystem]
        pending = self.point.disk.pending
        if cut is not None:
            assert isinstance(pending[-1], Write)
            pending = [*pending[:-1], *pending[-1].within(0, cut)]
        self.pieces = crash_states.pieces_of(pending, self._promises, _tear_of, _cuts_of_large_writes(pending))
        self._keys: list[tuple[int, str, int]] = [
            (piece.change.serial, piece.kind, piece.start) for piece in self.pieces
        ]
        self.calls: dict[int, list[int]] = {}
        serial = call = -1
        for number, piece in enumerate(self.pieces):
            if piece.change.serial != serial:
                serial = piece.change.serial
                call = bisect_left(recording.points, serial, key=lambda point: point.serial)
            self.calls.setdefault(call, []).append(number)

    def kept(self, lost: Lost) -> list[bool]:
        return crash_states.allowed(self.pieces, [key not in lost for key in self._keys])

    def disk(self, lost: Lost) -> SavedDisk:
        """Return the files after a crash. If nothing is lost it is a kill, which also keeps the page cache."""
        disk = self.point.disk.after_crash(self.pieces, self.kept(lost), self._promises)
        return disk if lost else self.point.disk.with_page_cache(disk)

    def case(self, lost: Lost) -> Case:
        return Case(self.disk(lost), self.printed)

    def everything(self) -> Lost:
        """Return the state that keeps only what is durable. It is not a kill, even if nothing is pending."""
        return frozenset(self._keys or [(0, "", 0)])

    def _lost(self, kept: Sequence[bool]) -> Lost:
        return frozenset(key for key, is_kept in zip(self._keys, kept, strict=True) if not is_kept)

    def losing(self, numbers: Iterable[int], lost: Lost = KILL) -> Lost:
        """Return a state that also loses these pieces, and all pieces that need them."""
        return self._lost(self.kept(lost.union(self._keys[number] for number in numbers)))

    def keeping(self, numbers: Iterable[int], lost: Lost) -> Lost:
        """Return a state that also keeps these pieces, and all pieces that they need."""
        kept = self.kept(lost)
        waiting = list(numbers)
        while waiting:
            number = waiting.pop()
            if not kept[number]:
                kept[number] = True
                waiting += self.pieces[number].needs
        return self._lost(kept)

    def write_cuts(self) -> list[int]:
        """Return some offsets at which a kill can end the point's write.

        Linux looks for a fatal signal before each page that it copies (`generic_perform_write` in mm/filemap.c).
        """
        point = self.point
        if point.name != "write" or self.index not in self.calls:
            return []
        write = self.point.disk.pending[-1]
        if not isinstance(write, Write) or (write.offset, write.end) != (point.offset, point.offset + point.size):
            return []
        pages = () if point.is_direct else range(point.offset // PAGE * PAGE + PAGE, write.end, PAGE)
        cuts = [pages[0], pages[len(pages) // 2], pages[-1]] if pages else []
        return list(dict.fromkeys([*cuts, point.last_offset] if point.writes > 1 else cuts))

    def suspects(self) -> list[Lost]:
        """Return the state that shows a missing sync, if the point acknowledges or destroys something."""
        if not self.pieces or self.point.name not in ("print", "exit", *DESTRUCTIVE_CALLS):
            return []
        return list(filter(None, [self.keeping(self.calls.get(self.index, ()), self.everything())]))

    def tears(self) -> list[Lost]:
        """Lose all data of the point's call, one part of it, or its end with or without the matching size."""
        own = self.calls.get(self.index, [])
        data = [number for number in own if self.pieces[number].kind == "data"]
        sizes = [number for number in own if self.pieces[number].kind == "size"]
        positions = sorted({0, len(data) // 2, len(data) - 1}) if data else []
        parts = [data[len(data) // 2 :], data, *([data[position]] for position in positions)]
        parts += ([number] for number in (*sizes[1:2], *sizes[-1:]))
        return list(filter(None, map(self.losing, parts)))

    def power_cuts(self, limit: int, stream: Stream, recent_from: int = 0) -> Choice:
        """Return all states if there are at most `limit`. The states that lose the least come first.

        Calls before the point `recent_from` have been varied at earlier points. Here they are only lost in a few ways.
        """
        first = next((numbers[0] for call, numbers in self.calls.items() if call >= recent_from), len(self.pieces))
        states = self._all(limit, first)
        is_complete = states is not None and first == 0
        if states is None:
            sample = (self._lost(crash_states.draw(self.pieces, stream)) for _ in range(-(-limit // 8)))
            states = [*self._boundary_cases(limit, recent_from), *sample]
        elif first:
            states += self._boundary_cases(limit, recent_from)
        return Choice(sorted(dict.fromkeys(filter(None, states)), key=len), is_complete)

    def _all(self, limit: int, first: int) -> list[Lost] | None:
        """Return all states that keep the pieces before the number `first`, unless they are more than `limit`."""
        states: list[tuple[bool, ...]] = [(True,) * first]
        for piece in self.pieces[first:]:
            with_piece = [(*kept, True) for kept in states if all(kept[number] for number in piece.needs)]
            states = with_piece + [(*kept, False) for kept in states]
            if len(states) > limit:
                return None
        return list(map(self._lost, states))

    def _boundary_cases(self, limit: int, recent_from: int) -> Iterator[Lost]:
        """As in ALICE, the latest call is torn, and it overtakes each earlier call. Earlier points had other pairs.

        Of more than `limit` calls, take the first of each kind on each file, and then the latest calls.
        """
        numbers = range(len(self.pieces))
        yield self.everything()
        yield self.losing(number for number in numbers if self.pieces[number].kind == "data")
        yield self.losing(number for number in numbers if self.pieces[number].kind != "data")
        points = self.recording.points
        firsts = {(points[call].name, points[call].file): call for call in reversed(self.calls)}
        latest = (call for call in reversed(self.calls) if call >= recent_from)
        for call in list(dict.fromkeys((*firsts.values(), *latest)))[:limit]:
            yield self.losing(self.calls[call])
        if self.index in self.calls:
            yield self.keeping(self.calls[self.index], self.everything())
            yield from self.tears()


def _tear_of(write: Write) -> int:
    return (write.offset + write.end) // 2 | 1


def _cuts_of_large_writes(changes: Sequence[Change | EntryChange]) -> dict[Inode, list[int]]:
    """Return the sector boundaries at which to split each file that has a large pending write."""
    writes = [change for change in changes if isinstance(change, Write)]
    cuts: dict[Inode, set[int]] = {write.inode: set() for write in writes if len(write.data) > _LARGE_WRITE_BYTES}
    for write in (write for write in writes if write.inode in cuts):
        own = cuts[write.inode]
        if len(write.data) <= _LARGE_WRITE_BYTES:
            own.update(range(write.offset // SECTOR * SECTOR, write.end + SECTOR, SECTOR))
            continue
        for offset in (write.offset, _tear_of(write), write.end - 1):
            own.update(offset // unit * unit + step for unit in (SECTOR, PAGE) for step in (0, unit))
        step = len(write.data) // _LARGE_WRITE_PARTS
        own.update(offset // PAGE * PAGE for offset in range(write.offset + step, write.end, step))
    return {inode: sorted(own) for inode, own in cuts.items()}
