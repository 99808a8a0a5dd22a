"""Verifies certificates: small proofs that the history of a register is not linearizable.

No code is shared with the checkers that produce the certificates. The verifier returns the flaw in the certificate, or
an empty string if it is valid.

A block starts with a write, its root. It continues with the chain of compare-and-swaps that starts from the written
value. It also includes the reads of all values in that chain.
"""

from collections.abc import Callable, Hashable, Mapping
from typing import NamedTuple

from sim.checks.history import NEVER_RETURNED, Op
from sim.checks.proofs.certificate import Certificate
from sim.checks.values import strict_key  # 1, True and 1.0 get different keys

CREATION = -1
"""The index of the virtual operation that wrote the initial value."""


class Effect(NamedTuple):
    """The value that an operation read and the value that it wrote. Each tuple has at most one member."""

    seen: tuple[Hashable, ...]
    written: tuple[Hashable, ...]


Ops = Mapping[int, Op]
EffectOf = Callable[[Op], Effect]


def register_effect(op: Op, kinds: Mapping[str, str], empty: object) -> Effect:
    """Return the effect of an operation. `kinds` maps each verb (`op.f`) to read, write, delete or cas.

    `empty` is the value of an unwritten register.
    """
    kind, unknown = kinds[op.f], op.ret == NEVER_RETURNED
    if kind == "read":
        return Effect(seen=() if unknown else (strict_key(op.result),), written=())
    if kind != "cas":
        return Effect(seen=(), written=(strict_key(empty if kind == "delete" else op.arg),))
    assert isinstance(op.arg, tuple), "a cas has the argument (old, new)"
    old, new = map(strict_key, op.arg)
    if op.result is False:
        return Effect(seen=(), written=())
    if unknown or op.result is True or strict_key(op.result) == old:
        return Effect(seen=(old,), written=() if old == new else (new,))
    return Effect(seen=(strict_key(op.result),), written=())


def verify_register(ops: Ops, proof: Certificate, effect_of: EffectOf, empty: object) -> str:
    return _Verifier(ops, effect_of, strict_key(empty)).find_flaw(proof)


class _Verifier:
    """Checks a certificate against the possible writers of each value."""

    def __init__(self, ops: Ops, effect_of: EffectOf, empty: Hashable) -> None:
        self._ops = ops
        self._effects = {index: effect_of(op) for index, op in ops.items()}
        self._writers: dict[Hashable, list[int]] = {empty: [CREATION]}
        for index, effect in self._effects.items():
            for value in effect.written:
                self._writers.setdefault(value, []).append(index)

    def find_flaw(self, proof: Certificate) -> str:
        for group in proof.op_groups:
            for index in group:
                if index != CREATION and not self._happened(index):
                    return f"{self._ops[index]} need not have happened"
        if proof.kind == "thin-air":  # a read returned a value that nobody had begun to write
            return self._thin_air_flaw(proof.op_groups[0][0])
        if proof.kind == "two-swaps":
            return self._two_swaps_flaw(proof.op_groups[0][0], proof.op_groups[1][0])
        for returned, called in proof.real_time_pairs:
            if not self._ret(returned) < self._call(called):
                return "an operation did not return before the other was called"
        roots = [[self._root(index) for index in group] for group in proof.op_groups]
        if proof.kind == "loop":  # swaps read each other's values in a cycle
            return "" if roots == [[None] * len(roots[0])] else "a swap of the loop is reached by a write"
        if any(root is None or root != group[0] for group in roots for root in group):
            return "the operations of a block have different roots"
        return self._order_flaw(proof) if proof.kind == "order" else self._overlap_flaw(proof)

    def _thin_air_flaw(self, reader: int) -> str:
        writers = [index for value in self._effects[reader].seen for index in self._writers.get(value, ())]
        early = [index for index in writers if self._call(index) < self._ret(reader)]
        return "somebody can have written that value before" if early or not self._effects[reader].seen else ""

    def _two_swaps_flaw(self, one: int, other: int) -> str:
        value, other_value = self._effects[one].seen, self._effects[other].seen
        both = one != other and value == other_value and self._effects[one].written and self._effects[other].written
        unique = bool(value) and len(self._writers.get(value[0], ())) <= 1
        return "" if both and unique else "the two do not swap one value that was written once"

    def _order_flaw(self, proof: Certificate) -> str:
        """Check the claim that the order within a block contradicts real time."""
        ((returned, called),) = proof.real_time_pairs
        ahead = self._rank_in_block(called) < self._rank_in_block(returned)
        same = self._root(returned) == self._root(called)
        return "" if ahead and same else "the operation called later need not come first"

    def _overlap_flaw(self, proof: Certificate) -> str:
        """Check the claim that each of two different blocks must come before the other."""
        (a1, b1), (b2, a2) = proof.real_time_pairs
        one = {self._root(a1), self._root(a2)}
        other = {self._root(b1), self._root(b2)}
        return "" if len(one) == len(other) == 1 and one != other else "these are not two blocks"

    def _happened(self, index: int) -> bool:
        """Return whether the operation completed, or is the only writer of a value that was certainly read."""
        if self._ops[index].ret < NEVER_RETURNED:
            return True
        written = self._effects[index].written
        unique = bool(written) and self._writers[written[0]] == [index]
        return unique and any(self._effects[other].seen == written for other in self._certain() if other != index)

    def _certain(self) -> list[int]:
        """Return all operations that certainly took effect."""
        certain = {index: None for index, op in self._ops.items() if op.ret < NEVER_RETURNED}
        waiting = list(certain)
        while waiting:
            for value in self._effects[waiting.pop()].seen:
                writers = self._writers.get(value, [])
                if len(writers) == 1 and writers[0] != CREATION and writers[0] not in certain:
                    certain[writers[0]] = None
                    waiting.append(writers[0])
        return list(certain)

    def _root(self, index: int) -> int | None:
        """Return the write that starts the operation's block.

        Return None if the swaps form a cycle, or if a value has no unique writer.
        """
        for _ in range(len(self._ops) + 2):
            if index == CREATION:
                return index
            if not self._effects[index].seen:
                return index if self._effects[index].written else None
            writers = self._writers.get(self._effects[index].seen[0], [])
            if len(writers) != 1:
                return None
            index = writers[0]
        return None

    def _rank_in_block(self, index: int) -> int:
        """Return an operation's rank in its block: 2n for the nth swap, and 2n + 1 for a read of that swap's value."""
        depth = 0
        while index != CREATION and self._effects[index].seen:
            depth += 2 if self._effects[index].written else 1
            index = self._writers[self._effects[index].seen[0]][0]
        return depth

    def _ret(self, index: int) -> int:
        return -1 if index == CREATION else self._ops[index].ret

    def _call(self, index: int) -> int:
        return -2 if index == CREATION else self._ops[index].call
