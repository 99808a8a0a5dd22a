"""Verifies certificates: small proofs that the history of a list (get, put, append) is not linearizable.

A token is one written element. A block starts with a put (its root) or with the initial empty list. The block includes
the appends and reads that build on that start. No code is shared with the checker that produces the certificates.
"""

from collections.abc import Hashable, Mapping

from sim.checks.history import NEVER_RETURNED, Op
from sim.checks.proofs.certificate import Certificate
from sim.checks.values import strict_key  # 1, True and 1.0 get different keys

CREATION = -1
"""The index of the virtual operation that created the list."""

Tokens = tuple[Hashable, ...]


def verify_appends(ops: Mapping[int, Op], proof: Certificate) -> str:
    """Return the flaw in a certificate, or an empty string if it is valid."""
    return _Verifier(ops).find_flaw(proof)


class _Verifier:
    """Checks a certificate against the writers of each token."""

    def __init__(self, ops: Mapping[int, Op]) -> None:
        self._ops = ops
        self._writers: dict[Hashable, list[int]] = {}
        for index, op in ops.items():
            if op.f != "get":
                for token in self._tokens_written(op):
                    self._writers.setdefault(token, []).append(index)

    def find_flaw(self, proof: Certificate) -> str:
        if proof.kind == "thin-air":  # a read shows a token that nobody had begun to write
            return self._thin_air_flaw(self._ops[proof.op_groups[0][0]])
        if proof.kind == "fork":  # two reads of one block diverge
            return self._fork_flaw(self._value(proof.op_groups[0][0]), self._value(proof.op_groups[1][0]))
        if proof.kind == "misplaced":  # a token that was written once appears at two positions
            return self._misplaced_flaw(proof)
        for returned, called in proof.real_time_pairs:
            if not self._ret(returned) < self._call(called):
                return "an operation did not return before the other was called"
        longest = [self._longest_read(group) for group in proof.op_groups]
        for group, value in zip(proof.op_groups, longest, strict=True):
            if not self._is_one_block(group, value):
                return "what was read does not put these into one block"
        if proof.kind == "order":  # the order within a block contradicts real time
            ((returned, called),) = proof.real_time_pairs
            ahead = self._rank_in_block(called, longest[0]) < self._rank_in_block(returned, longest[0])
            return "" if ahead else "the operation called later need not come first"
        return self._overlap_flaw(proof, longest)

    def _thin_air_flaw(self, reader: Op) -> str:
        text = reader.result
        if isinstance(text, str):
            return "" if self._split(text, reader.ret) is None else "the text is made of tokens that were written"
        known = all(self._written(token, reader.ret) for token in self._value_of(reader) or ())
        return "all of its tokens were written before" if known else ""

    def _fork_flaw(self, one: Tokens | None, other: Tokens | None) -> str:
        if one is None or other is None:
            return "a text is not made of tokens"
        length = next((i for i, (a, b) in enumerate(zip(one, other, strict=False)) if a != b), -1)
        if length < 0:
            return "one value begins with the other"
        if length > 0:
            return "" if len(self._writers.get(one[0], ())) == 1 else "the root was written twice"
        puts = [index for token in (one[0], other[0]) for index in self._writers.get(token, ()) if self._is_put(index)]
        return "the values have different roots" if puts else ""

    def _misplaced_flaw(self, proof: Certificate) -> str:
        token = strict_key(proof.value)
        writers = self._writers.get(token, [])
        if len(writers) != 1:
            return "the token has several writers"
        values = [self._value(group[0]) or () for group in proof.op_groups[1:]]
        before = dict.fromkeys(value[:i] for value in values for i, candidate in enumerate(value) if candidate == token)
        misplaced = len(before) > 1 or (self._is_put(writers[0]) and any(before))
        return "" if misplaced else "the token has only one position"

    def _overlap_flaw(self, proof: Certificate, longest: list[Tokens]) -> str:
        """Check the claim that each of two different blocks must come before the other."""
        (a1, b1), (b2, a2) = proof.real_time_pairs
        if not ({a1, a2} <= set(proof.op_groups[0]) and {b1, b2} <= set(proof.op_groups[1])):
            return "the pairs are not of these blocks"
        roots = [self._root(value) for value in longest]
        unobserved = [
            group[0] for group, value in zip(proof.op_groups, longest, strict=True) if value == () and group[0] >= 0
        ]
        foreign = [
            p
            for p in unobserved
            if self._ops[p].f != "get" and not set(self._tokens_written(self._ops[p])) & {*longest[0], *longest[1]}
        ]
        return "" if roots[0] != roots[1] or foreign else "these are not two blocks"

    def _is_one_block(self, group: tuple[int, ...], value: Tokens) -> bool:
        """Return whether the group belongs to the block of `value`.

        Each read must return a prefix of `value`. Each write must be the only writer of a token in `value`.
        """
        if len(set(group)) == 1 and group[0] != CREATION and self._ops[group[0]].f != "get":
            return self._ops[group[0]].ret < NEVER_RETURNED  # a lone write must have returned
        if value and len(self._writers.get(value[0], ())) != 1:
            return False
        for index in group:
            if index == CREATION or self._ops[index].f == "get":
                tokens = () if index == CREATION else self._value(index)
                if tokens is None or value[: len(tokens)] != tokens or (not tokens and self._root(value) is not None):
                    return False
            elif not any(
                token in value and self._writers[token] == [index] for token in self._tokens_written(self._ops[index])
            ):
                return False
        return True

    def _root(self, value: Tokens) -> Hashable:
        """Return the token of the put that starts the value; None if it grew from the initial list."""
        return value[0] if value and any(map(self._is_put, self._writers.get(value[0], ()))) else None

    def _rank_in_block(self, index: int, value: Tokens) -> int:
        """Return an operation's rank in its block: 2n if it wrote the nth token, and 2n + 1 if it read n tokens."""
        if index == CREATION:
            return 0
        op = self._ops[index]
        return (
            2 * len(self._value(index) or ()) + 1 if op.f == "get" else 2 * value.index(self._tokens_written(op)[0]) + 2
        )

    def _longest_read(self, group: tuple[int, ...]) -> Tokens:
        values = [self._value(index) or () for index in group if index >= 0 and self._ops[index].f == "get"]
        return max(values, key=len, default=())

    def _value(self, index: int) -> Tokens | None:
        return self._value_of(self._ops[index])

    def _value_of(self, op: Op) -> Tokens | None:
        if isinstance(op.result, str):
            return self._split(op.result, NEVER_RETURNED)
        return tuple(map(strict_key, op.result)) if isinstance(op.result, tuple) else ()

    def _split(self, text: str, before: int) -> Tokens | None:
        """Split a string into tokens whose writes were called before event `before`; None if that is impossible."""
        tokens: list[Hashable] = []
        while text:
            token = next(
                (candidate for candidate in self._writers if isinstance(candidate, str) and text.startswith(candidate)),
                None,
            )
            if token is None or not self._written(token, before):
                return None
            tokens.append(token)
            text = text[len(token) :]
        return tuple(tokens)

    def _written(self, token: Hashable, before: int) -> bool:
        return any(self._ops[index].call < before for index in self._writers.get(token, ()))

    def _tokens_written(self, op: Op) -> Tokens:
        return tuple(map(strict_key, op.arg)) if op.f == "put" and isinstance(op.arg, tuple) else (strict_key(op.arg),)

    def _is_put(self, index: int) -> bool:
        return self._ops[index].f == "put"

    def _ret(self, index: int) -> int:
        return -1 if index == CREATION else self._ops[index].ret

    def _call(self, index: int) -> int:
        return -2 if index == CREATION else self._ops[index].call
