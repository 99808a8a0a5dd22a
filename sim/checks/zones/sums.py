"""Solves subset sum for the linearizability check of a bank: finds the transfers that explain a change of balances.

All balances are packed into one integer with a bit field for each account, so one addition updates all of them.
"""

from collections.abc import Iterable, Iterator, Sequence
from itertools import islice

Balances = Sequence[tuple[object, int]]

_FORWARD_MAX = 5
"""`find_first_sum` meets in the middle: this many changes go forward from the start, the rest back from the targets."""


class AccountOffsets(dict[object, int]):
    """Maps each account to the offset of its bit field. The offset is assigned on first use."""

    def __init__(self, width: int) -> None:
        super().__init__()
        self.mask = (1 << width) - 1
        self._width = width

    def __missing__(self, account: object) -> int:
        offset = self[account] = len(self) * self._width
        return offset

    def pack(self, balances: Balances) -> int:
        packed = 0
        for account, balance in balances:
            packed += balance << self[account]
        return packed

    def sign_bits(self) -> int:
        """Return a mask that overlaps packed balances if and only if a known account is in debt."""
        return sum(1 << offset + self._width - 1 for offset in self.values())

    def balance(self, packed: int, account: object) -> int:
        offset = self[account]
        bits = (packed + (1 << offset >> 1)) >> offset & self.mask  # rounding returns what a lower debt has borrowed
        return bits - (self.mask + 1 if bits > self.mask >> 1 else 0)

    def unpack(self, packed: int) -> dict[object, int]:
        return {account: self.balance(packed, account) for account in self}


def find_sums(changes: Sequence[int], targets: Sequence[int]) -> Iterator[tuple[int, int]]:
    """Yield (bit mask, index of the target) for each subset that adds up to a target, small subsets first.

    Subsets of more than one member are found by meeting in the middle (Horowitz and Sahni, 1974).
    """
    for index, target in enumerate(targets):
        if not target:
            yield 0, index
    for index, target in enumerate(targets):
        if target in changes:
            yield from [(1 << position, index) for position, change in enumerate(changes) if change == target]
    half = (len(changes) + 1) // 2
    left, right = all_sums(changes[:half]), all_sums(changes[half:])
    known = set(left)
    matches = [
        ((subset := low | high << half).bit_count(), subset, index)
        for index, target in enumerate(targets)
        for high, total in enumerate(right)
        if target - total in known
        for low in _positions(left, target - total)
    ]
    for size, subset, index in sorted(matches):
        if size > 1:
            yield subset, index


def find_first_sum(start: int, changes: Iterable[int], targets: list[int]) -> tuple[int, int] | None:
    """Return (bit mask, index of the target) for a non-empty subset that leads from `start` to a target, or None.

    This also meets in the middle, but it adds one change at a time and stops at the first match. So it is fast if the
    likely changes come first.
    """
    changes, sums, wanted = iter(changes), [start], set(targets)
    for change in islice(changes, _FORWARD_MAX):
        for total in sums[:]:
            total += change
            if total in wanted:
                return len(sums), targets.index(total)
            sums.append(total)
    reachable, remainders = set(sums), targets[:]
    for change in changes:
        new = [total - change for total in remainders]
        remainders += new
        if not reachable.isdisjoint(new):
            matches = []
            for total in reachable.intersection(new):
                high, index = divmod(remainders.index(total), len(targets))
                matches.append((high << _FORWARD_MAX | sums.index(total), index))
            return min(matches)
    return None


def all_sums(changes: Sequence[int]) -> list[int]:
    """Return the sum of every subset. The index of a sum is the bit mask of its subset."""
    sums = [0]
    for change in changes:
        sums += [total + change for total in sums]
    return sums


def _positions(sums: list[int], total: int) -> Iterator[int]:
    position = -1
    for _ in range(sums.count(total)):
        position = sums.index(total, position + 1)
        yield position
