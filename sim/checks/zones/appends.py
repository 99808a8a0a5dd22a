"""Decides linearizability of a list with put, append and get, if the written elements (tokens) are unique.

Each read shows the order of its tokens. Values that start from the same put (their root) must be prefixes of one
another, so they form a chain. The operations of a chain are contiguous in any legal order. Such a group is called a
block. The module `blocks` orders the blocks. A write that was never read is a block of its own.
"""

from collections.abc import Hashable, Sequence
from dataclasses import dataclass, field
from itertools import pairwise

from sim.checks.history import NEVER_RETURNED
from sim.checks.part import Subhistory
from sim.checks.proofs.certificate import Certificate
from sim.checks.proofs.result import PartResult
from sim.checks.zones.blocks import (
    CREATION_INDEX,
    CREATION_INTERVAL,
    Block,
    Conflict,
    OpInterval,
    find_conflict,
    legal_order,
)

List = Sequence[Hashable]
"""A tuple of tokens, or a string of concatenated tokens."""

_INITIAL_ROOT = object()
"""The root of the values that grew from the initial empty list."""


class _AmbiguousTokens(Exception):
    """The tokens are not unique, or a string cannot be split into tokens unambiguously."""


@dataclass(slots=True)
class _Chain:
    """The values that grew from one root. Operations are given by their index."""

    value: List  # the longest value that was read
    writers: list[int] = field(default_factory=list)  # the writer of each of its tokens
    reader: int = CREATION_INDEX  # a read of `value`, if any
    readers: dict[int, list[int]] = field(default_factory=dict)  # number of tokens -> the reads of that prefix


class _GuessFailed(Exception):
    """The last token of a value contradicts the assumption of `guess_order`."""


def guess_order(part: Subhistory) -> Sequence[int] | None:
    """Return a likely order, or None. The caller must validate the order by replaying it.

    The guess assumes that each value is a prefix of the longest value with the same root. It compares only the first
    and the last token.
    """
    if part.history.values.needs_typed_comparison:  # `==` might confuse tokens such as 1 and True
        return None
    try:
        chains = _Chains(part, text=False, ends_only=True)
    except (_AmbiguousTokens, _GuessFailed):
        return None
    if chains.violation is not None:
        return None
    blocks = chains.blocks()
    return legal_order(blocks) if find_conflict(blocks) is None else None


def decide(part: Subhistory, *, text: bool) -> PartResult | None:
    """Decide a list, which is a string if `text` is set. Return None if the tokens that were read are ambiguous."""
    if part.history.values.needs_typed_comparison:  # `==` might confuse tokens such as 1 and True
        return None
    try:
        chains = _Chains(part, text=text)
    except _AmbiguousTokens:
        return None
    if chains.violation is not None:
        return PartResult("fail", certificate=chains.violation)
    blocks = chains.blocks()
    conflict = find_conflict(blocks)
    if conflict is not None:
        return PartResult("fail", certificate=chains.certify(conflict))
    return PartResult("pass", legal_order(blocks))


class _Chains:
    """Builds the chains from the distinct values that were read, in linear time. If that fails, `violation` is set."""

    def __init__(self, part: Subhistory, text: bool, *, ends_only: bool = False) -> None:
        self._part = part
        self._text = text
        self.violation: Certificate | None = None
        self._chains: dict[object, _Chain] = {}
        self._location: dict[int, tuple[object, int]] = {}  # operation -> (root, number of tokens after it has run)
        self._first_reader: dict[Hashable, int] = {}
        self._writers, self._repeated_tokens = self._find_writers()
        if text:
            self._lengths = _token_lengths(self._writers)
        values = self._by_value()
        add_value = self._add_value_by_ends if ends_only else self._add_value
        for value, readers in reversed(values) if ends_only else values:
            add_value(value, readers)
            if self.violation is not None:
                return

    def _add_value_by_ends(self, value: List, readers: list[int]) -> None:
        """Like `_add_value`, but trust the first and last token. The longest value must come first."""
        root = self._root(value, readers[0])
        chain = self._chains.get(root)
        if chain is None:
            self._add_value(value, readers)
            return
        if value and self._location.get(self._writers.get(value[-1], CREATION_INDEX)) != (root, len(value)):
            raise _GuessFailed
        chain.readers.setdefault(len(value), []).extend(readers)
        self._location.update((reader, (root, len(value))) for reader in readers)

    def _find_writers(self) -> tuple[dict[Hashable, int], dict[Hashable, None]]:
        writers: dict[Hashable, int] = {}
        repeated: dict[Hashable, None] = {}
        for index, (verb, arg) in enumerate(zip(self._part.verb, self._part.arg, strict=True)):
            if verb != "get":
                if isinstance(arg, tuple):
                    if len(arg) != 1:
                        raise _AmbiguousTokens
                    arg = arg[0]
                if self._text and not arg:
                    raise _AmbiguousTokens
                if writers.setdefault(arg, index) != index:
                    repeated[arg] = None
        return writers, repeated

    def _by_value(self) -> list[tuple[List, list[int]]]:
        """Return each distinct value with the indices of its reads, the shortest first."""
        part, codes = self._part, self._part.history.columns.result
        by_code: dict[int, tuple[List, list[int]]] = {}
        for index, (verb, result, unknown) in enumerate(zip(part.verb, part.result, part.unknown, strict=True)):
            if verb == "get" and not unknown:
                empty: List = "" if self._text else ()
                value = result if isinstance(result, (tuple, str)) else empty
                if result is not None and not isinstance(result, str if self._text else tuple):
                    raise _AmbiguousTokens
                by_code.setdefault(codes[part.rows[index]], (value, []))[1].append(index)
        return sorted(by_code.values(), key=lambda entry: len(entry[0]))

    def _add_value(self, value: List, readers: list[int]) -> None:
        root = self._root(value, readers[0])
        if self.violation is not None:
            return
        chain = self._chains.setdefault(root, _Chain(value[:0]))
        known = chain.value
        if value[: len(known)] != known:
            self._report_fork(chain, value, readers[0])
            return
        for token in self._tokens(value, len(known), readers[0]):
            self._append(chain, root, token, readers[0])
            if self.violation is not None:
                return
        chain.value, chain.reader = value, readers[0]
        length = len(chain.writers)
        chain.readers.setdefault(length, []).extend(readers)
        self._location.update((reader, (root, length)) for reader in readers)

    def _report_fork(self, chain: _Chain, value: List, reader: int) -> None:
        """Report that `value` diverges from its chain. If nobody wrote one of its tokens, report that instead."""
        for token in self._tokens(value, 0, reader):
            if token in self._repeated_tokens:
                raise _AmbiguousTokens
            if token not in self._writers:
                self.violation = Certificate("thin-air", op_groups=((reader,),), value=token)
        self.violation = self.violation or Certificate("fork", op_groups=((chain.reader,), (reader,)), value=value)

    def _root(self, value: List, reader: int) -> object:
        if not value:
            return _INITIAL_ROOT
        first = self._tokens(value, 0, reader, 1)
        writer = self._writers.get(first[0], CREATION_INDEX) if first else CREATION_INDEX
        return first[0] if writer >= 0 and self._part.verb[writer] == "put" else _INITIAL_ROOT

    def _append(self, chain: _Chain, root: object, token: Hashable, reader: int) -> None:
        writer = self._writers.get(token, CREATION_INDEX)
        if token in self._repeated_tokens:
            raise _AmbiguousTokens
        if writer < 0:
            self.violation = Certificate("thin-air", op_groups=((reader,),), value=token)
            return
        other = self._first_reader.setdefault(token, reader)
        if writer in self._location or (self._part.verb[writer] == "put" and chain.writers):
            self.violation = Certificate("misplaced", op_groups=((writer,), (other,), (reader,)), value=token)
            return
        chain.writers.append(writer)
        self._location[writer] = (root, len(chain.writers))

    def _tokens(self, value: List, start: int, reader: int, limit: int = NEVER_RETURNED) -> Sequence[Hashable]:
        """Return at most `limit` tokens of a value, from `start` on."""
        if not isinstance(value, str):
            return value[start : start + limit] if limit < NEVER_RETURNED else value[start:]
        tokens: list[Hashable] = []
        while start < len(value) and len(tokens) < limit:
            size = next((size for size in self._lengths if value[start : start + size] in self._writers), 0)
            if not size:
                self.violation = Certificate("thin-air", op_groups=((reader,),), value=value[start : start + 40])
                return ()
            tokens.append(value[start : start + size])
            start += size
        return tokens

    def blocks(self) -> list[Block]:
        part = self._part
        blocks = [self._block(root, chain) for root, chain in self._chains.items()]
        for index, (verb, unknown) in enumerate(zip(part.verb, part.unknown, strict=True)):
            if verb != "get" and not unknown and index not in self._location:
                blocks.append(Block([[self._interval(index)]]))
                self._location[index] = (("alone", index), 0)
        return blocks

    def _block(self, root: object, chain: _Chain) -> Block:
        call, ret = self._part.call, self._part.ret
        layers: list[list[OpInterval]] = [[CREATION_INTERVAL]] if root is _INITIAL_ROOT else []
        if root is _INITIAL_ROOT and chain.readers.get(0):
            layers.append([self._interval(reader) for reader in chain.readers[0]])
        for length, writer in enumerate(chain.writers, 1):
            layers.append([OpInterval(writer, call[writer], ret[writer])])
            readers = chain.readers.get(length)
            if readers:
                layers.append([OpInterval(reader, call[reader], ret[reader]) for reader in readers])
        return Block(layers)

    def certify(self, conflict: Conflict) -> Certificate:
        """Turn a conflict between blocks into a certificate."""
        if conflict.kind == "order":  # the conflict lies within one block
            return Certificate("order", conflict.pairs, (self._evidence(conflict.pairs[0]),))
        (a1, b1), (b2, a2) = conflict.pairs
        return Certificate("overlap", conflict.pairs, (self._evidence((a1, a2)), self._evidence((b1, b2))))

    def _evidence(self, indices: tuple[int, ...]) -> tuple[int, ...]:
        """Return these operations together with the root and the longest read of their chain."""
        root = next((self._location[index][0] for index in indices if index != CREATION_INDEX), _INITIAL_ROOT)
        chain = self._chains.get(root)
        if chain is None:
            return tuple(dict.fromkeys(indices))
        first = CREATION_INDEX if root is _INITIAL_ROOT else chain.writers[0]
        return tuple(dict.fromkeys((first, *indices, chain.reader)))

    def _interval(self, index: int) -> OpInterval:
        return OpInterval(index, self._part.call[index], self._part.ret[index])


def _token_lengths(tokens: dict[Hashable, int]) -> list[int]:
    """Return the distinct token lengths. Raises _AmbiguousTokens if a token is a prefix of another."""
    texts = sorted(str(token) for token in tokens)
    if any(after.startswith(text) for text, after in pairwise(texts)):
        raise _AmbiguousTokens
    return sorted({len(text) for text in texts})
