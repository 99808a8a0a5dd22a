"""The states in which a power cut can leave the disk of a real program.

The pending changes are split into pieces, each of which reaches the disk whole or not at all: a name, a size, or the
bytes in one sector. A piece may need earlier ones. A state is any set of pieces that holds all that they need. The
fault `crash` draws one such set, and `sim crash` goes through them.
"""

from bisect import bisect_left, bisect_right
from collections import Counter
from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from functools import cache
from hashlib import shake_128
from itertools import compress, pairwise
from typing import Final, Literal, NamedTuple

from sim.world.disk.directory import EntryChange, TreeRename
from sim.world.disk.inode import PAGE, SECTOR, Change, Inode, Resize, Write, write_at
from sim.world.disk.promises import Promises
from sim.world.streams import Stream
from sim.world.units import PERCENT

TEAR: Final = "a tear inside a sector"
UNCOMMITTED: Final = "a lost name or size that the sync of another file commits on ext4"
_JOURNAL: Final = "journal"
_GARBAGE_BYTES = 1 << 20

Kind = Literal["name", "size", "data"]


class Piece(NamedTuple):
    """A part of a change: the bytes from `start` to before `end`, the step of the size between them, or a name.

    `needs` are the indexes of earlier pieces. Among them is the previous piece of the same `chain`, except that a
    sector can tear from either end.
    """

    change: Change | EntryChange
    kind: Kind
    start: int
    end: int
    chain: Hashable
    needs: tuple[int, ...]


def pieces_of(
    changes: Sequence[Change | EntryChange],
    promises: Promises,
    tear_at: Callable[[Write], int],
    cuts: Mapping[Inode, Sequence[int]] | None = None,
) -> list[Piece]:
    """Split changes that are in serial order. `tear_at` returns the offset at which a write may tear in a sector.

    A file in `cuts` is split only at the sector boundaries listed there, in ascending order. The list must include
    both boundaries of every sector in which a write begins, ends or tears. This leaves fewer states, all of them legal.
    """
    splitter = _Splitter(promises, cuts or {})
    for change in changes:
        if isinstance(change, EntryChange):
            splitter.add_name(change)
        elif isinstance(change, Write):
            splitter.add_write(change, change.offset if promises.clean_writes else tear_at(change))
        elif isinstance(change, Resize):
            splitter.add_resize(change)
    return splitter.pieces


class _Splitter:
    """Holds the rules of order between pieces."""

    def __init__(self, promises: Promises, cuts: Mapping[Inode, Sequence[int]]) -> None:
        self.pieces: list[Piece] = []
        self._cuts = cuts
        self._has_journal = promises.journal
        self._last_of_chain: dict[Hashable, int] = {}
        self._last_of_name: dict[str, int] = {}
        self._before_tear: dict[int, tuple[int]] = {}  # for the piece behind a tear in a sector, the one before it
        self._shrunk: dict[Inode, tuple[int, int]] = {}  # the last piece that shrank a file, and its least size

    def _add(self, change: Change | EntryChange, kind: Kind, start: int, end: int, chain: Hashable, *needs: int) -> int:
        previous = self._last_of_chain.get(chain)
        index = self._last_of_chain[chain] = len(self.pieces)
        if previous is not None and kind == "data" and self.pieces[previous].change is change:
            self._before_tear[index] = (previous,)
            needs = (*self.pieces[previous].needs, *needs)
        elif previous is not None:
            needs = (previous, *self._before_tear.get(previous, ()), *needs)
        self.pieces.append(Piece(change, kind, start, end, chain, needs))
        return index

    def add_name(self, change: EntryChange) -> None:
        """Without a journal, a name needs only the changes of that name and of its directories.

        A directory that is removed or replaced was emptied first. One that is renamed can arrive without its entries.
        """
        if self._has_journal:
            self._add(change, "name", 0, 0, _JOURNAL)
            return
        names = (change.name, change.old_name or change.name)
        related = [name[: index + 1] for name in names for index, letter in enumerate(name) if letter == "/"]
        related += [spelling for name in names for spelling in (name.removesuffix("/"), name.removesuffix("/") + "/")]
        if change.name.endswith("/") and change.inode is None:
            related += [name for name in self._last_of_name if name.startswith(change.name)]
        needs = sorted({self._last_of_name[name] for name in related if name in self._last_of_name})
        if isinstance(change, TreeRename):
            inside = [name for name in self._last_of_name if name.startswith(names[1])]
            self._last_of_name |= {change.after(name): self._last_of_name[name] for name in inside}
        self._last_of_name |= dict.fromkeys(names, self._add(change, "name", 0, 0, change.serial, *needs))

    def add_resize(self, change: Resize) -> None:
        inode = change.inode
        index = self._add(change, "size", change.size_before, change.size, _JOURNAL if self._has_journal else inode)
        if change.size < change.size_before:
            _, least = self._shrunk.get(inode, (index, change.size))
            self._shrunk[inode] = (index, min(least, change.size))

    def add_write(self, change: Write, tear: int) -> None:
        """A file grows page by page, and never ahead of the journal. What follows a truncate lies in new blocks."""
        inode = change.inode
        cuts = self._cuts.get(inode)
        if change.end > change.size_before:
            journal = [self._last_of_chain[_JOURNAL]] if _JOURNAL in self._last_of_chain else []
            for start, end in _spans(max(change.offset, change.size_before), change.end, PAGE, tear, cuts):
                self._add(change, "size", start, end, inode, *journal)
        shrink, least = self._shrunk.get(inode, (0, change.end))
        for start, end in _spans(change.offset, change.end, SECTOR, tear, cuts):
            self._add(change, "data", start, end, (inode, start // SECTOR), *([shrink] if end > least else []))


def _spans(start: int, end: int, unit: int, tear: int, only: Sequence[int] | None) -> Iterator[tuple[int, int]]:
    """Split a range at `tear`, and at the multiples of `unit`. If `only` is given, they must be among it."""
    if only is None:
        cuts = {start, *range(start - start % unit + unit, end, unit), end}
    else:
        cuts = {start, *(at for at in only[bisect_right(only, start) : bisect_left(only, end)] if at % unit == 0), end}
    return pairwise(sorted(cuts | {tear} if start < tear < end else cuts))


def allowed(pieces: Sequence[Piece], wanted: Sequence[bool]) -> list[bool]:
    """Return the largest state that holds only wanted pieces."""
    kept: list[bool] = []
    for piece, is_wanted in zip(pieces, wanted, strict=True):
        kept.append(is_wanted and all(kept[index] for index in piece.needs))
    return kept


def draw(pieces: Sequence[Piece], stream: Stream) -> list[bool]:
    """Draw a state: a prefix of the journal and of each file's sizes, and a share of the sectors and other names."""
    share_ppb = stream.choice((25, 50, 75)) * PERCENT
    lengths = Counter(piece.chain for piece in pieces)
    left: dict[Hashable, int] = {}
    wanted = []
    for piece in pieces:
        chain = piece.chain
        if chain not in left:
            length = lengths[chain]
            if chain == _JOURNAL or piece.kind == "size":
                left[chain] = stream.below(length + 1)
            elif stream.chance(share_ppb):  # a sector may have been written back between two writes
                left[chain] = length if length == 1 or stream.below(2) else stream.between(1, length)
            else:
                left[chain] = 0
        wanted.append(left[chain] > 0)
        left[chain] -= 1
    return allowed(pieces, wanted)


def persist(
    pieces: Sequence[Piece],
    kept: Sequence[bool],
    promises: Promises,
    names: dict[str, Inode],
    file_of: Callable[[Inode], Inode] = lambda inode: inode,
) -> None:
    """Write a state to the durable `names`, and to the durable content of the inodes that `file_of` returns."""
    sizes: dict[Inode, int] = {}
    for piece in _joined(compress(pieces, kept)):
        change = piece.change
        if isinstance(change, EntryChange):
            change.apply(names)
            continue
        file = file_of(change.inode)
        size = sizes.setdefault(file, file.durable_size)
        if isinstance(change, Resize):
            change.apply(file.durable)
            sizes[file] = change.size
        elif piece.kind == "size":
            sizes[file] = max(size, piece.end)
            if not promises.clean_writes:
                write_garbage(file.durable, piece.start, piece.end)
        else:
            write_at(file.durable, piece.start, change.data[piece.start - change.offset : piece.end - change.offset])
            if file.unreadable:
                sectors = range(piece.start // SECTOR, -(-piece.end // SECTOR))
                file.unreadable.difference_update([sector for sector in sectors if change.covers(sector)])
    for file, size in sizes.items():
        del file.durable[size:]
        file.durable_extended_to = size


def _joined(pieces: Iterable[Piece]) -> Iterator[Piece]:
    """Join adjacent pieces of one write, so that it is not copied sector by sector."""
    first: Piece | None = None
    end = 0
    for piece in pieces:
        if first is None or piece.start != end or piece.change is not first.change or piece.kind != first.kind:
            if first is not None:
                yield first._replace(end=end)
            first = piece
        end = piece.end
    if first is not None:
        yield first._replace(end=end)


def write_garbage(content: bytearray, start: int, end: int) -> None:
    """Fill a range with bytes that are never zeros and never text. They depend only on their offsets."""
    for first, last in _spans(start, end, _GARBAGE_BYTES, start, None):
        write_at(content, first, _garbage()[first % _GARBAGE_BYTES : first % _GARBAGE_BYTES + last - first])


@cache
def _garbage() -> bytes:
    return bytes(byte | 0x80 for byte in shake_128(b"garbage").digest(PAGE)) * (_GARBAGE_BYTES // PAGE)


def drop_orphans(changes: Sequence[Change | EntryChange], names: dict[str, Inode]) -> None:
    """Remove the names in each directory that `changes` made, if its own name has not survived."""
    made: set[str] = set()
    for change in changes:
        if isinstance(change, TreeRename):
            made |= {change.after(name) for name in made}
        elif isinstance(change, EntryChange) and change.inode is not None and change.name.endswith("/"):
            made.add(change.name)
    if lost := tuple(name for name in made if name not in names):
        for name in [name for name in names if name.startswith(lost)]:
            del names[name]


def beyond_ext4(pieces: Sequence[Piece], kept: Sequence[bool], promises: Promises) -> list[str]:
    """Say what ext4 would not allow in a state."""
    found: dict[str, None] = {}
    sizes: dict[Inode, int] = {}
    is_journal_cut = False
    for index, (piece, is_kept) in enumerate(zip(pieces, kept, strict=True)):
        change = piece.change
        if not isinstance(change, Write) and not is_kept:
            is_journal_cut = True
        elif is_kept and piece.kind != "data" and is_journal_cut:
            found["names or sizes out of order"] = None
        if not isinstance(change, Write) or promises.clean_writes:
            continue
        if is_kept and piece.kind == "size":
            sizes[change.inode] = piece.end
        elif not is_kept and piece.kind == "data" and change.size_before < piece.end <= sizes.get(change.inode, 0):
            found["garbage in appended space"] = None
        if is_kept and piece.end % SECTOR and piece.end < change.end and not kept[index + 1]:
            found[TEAR] = None
    return list(found)
