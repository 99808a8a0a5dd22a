"""Derives session order and the reads-from relation from a key-value history, for consistency checks.

An access is an operation that is known to have taken effect. It is identified by its position in `Accesses.all`.
"""

from collections.abc import Hashable
from dataclasses import dataclass, field
from typing import Literal

from sim.checks.consistency.effects import SUPPORTED_VERBS, Effect, effect_of
from sim.checks.history import History, Op
from sim.checks.values import strict_key  # 1, True and 1.0 get different keys

INITIAL_VALUE = -1
"""A value of `read_from`: the read returned the initial value."""

THIN_AIR = -2
"""A value of `read_from`: no operation wrote the value."""

SEVERAL_WRITERS = -3
"""A value of `read_from`: the value has several possible writers."""

SessionScope = Literal["client", "process"]

_KeyValue = tuple[Hashable, Hashable]
"""(key, value)"""


@dataclass(frozen=True, slots=True)
class Access:
    """An operation that took effect."""

    position: int
    op: Op
    key: Hashable
    session: int
    session_step: int
    """The access's place in its session, from 1.

    A write of unknown outcome does not advance this count. It has the step of the access before it, or 0.
    """
    reads: bool
    writes: bool
    read_from: int | None
    """For a read: the position of the write that it saw, or one of the negative constants above. Otherwise None."""
    unknown_write_bit: int
    """For a write of unknown outcome: the bit that stands for it in bit sets. Otherwise -1."""
    effect: Effect  # the values that it read and wrote

    @property
    def is_unknown_write(self) -> bool:
        """Whether this is a write of unknown outcome. Somebody read its value, so it took effect."""
        return self.unknown_write_bit >= 0


@dataclass(slots=True)
class Accesses:
    """The accesses of a history, in order of call. Concurrent operations of a client belong to different sessions."""

    all: list[Access] = field(default_factory=list)
    session_predecessors: list[tuple[int, ...]] = field(default_factory=list)
    """For each access, its direct predecessor in each session of the same client, starting with its own session."""
    writes: dict[Hashable, list[int]] = field(default_factory=dict)
    """The positions of the writes of each key."""
    session_count: int = 0
    unknown_write_count: int = 0
    ambiguous_reads: int = 0
    """The number of reads with several possible writers."""
    initial: Hashable = None  # the value of an unwritten or deleted key
    unsupported_verbs: tuple[str, ...] = ()
    """The names of operations whose effect this module cannot interpret."""
    failed_writes: dict[_KeyValue, Op] = field(default_factory=dict)  # the first one for each value

    def add(self, effect: Effect, session: int, before: tuple[int, ...], source: int | None) -> None:
        """Append an access that follows the accesses `before` and read from `source`."""
        unknown = effect.op.outcome == "unknown"
        same_session = bool(before) and self.all[before[0]].session == session
        index = (self.all[before[0]].session_step if same_session else 0) + (not unknown)
        position, unknown_write_bit = len(self.all), self.unknown_write_count if unknown else -1
        reads, writes = bool(effect.read), bool(effect.wrote)
        self.all.append(
            Access(position, effect.op, effect.key, session, index, reads, writes, source, unknown_write_bit, effect)
        )
        self.session_predecessors.append(before)
        self.unknown_write_count += unknown
        self.ambiguous_reads += source == SEVERAL_WRITERS
        if writes:
            self.writes.setdefault(effect.key, []).append(position)


def read_accesses(history: History, sessions: SessionScope = "client", initial: object = None) -> Accesses:
    """Return the accesses of all get, put, delete and compare-and-swap operations that did not fail.

    A write of unknown outcome counts only if its value was read. Such a write follows the client's earlier
    operations. It does not precede the client's later operations, because it might have taken effect late. `initial` is
    the value of an unwritten or deleted key.
    """
    return _AccessBuilder(history, initial).accesses(sessions)


@dataclass(slots=True, eq=False)
class _Session:
    """Operations of one client that do not overlap. `process` and `ret` belong to the last one."""

    session: int
    positions: list[int] = field(default_factory=list)
    process: int = -1
    ret: int = -1  # the position of its return among all calls and returns

    def append(self, position: int, op: Op) -> None:
        self.positions.append(position)
        self.process, self.ret = op.process, op.ret


class _AccessBuilder:
    """Indexes the writes by key and value, then matches each read with its write."""

    def __init__(self, history: History, initial: object) -> None:
        self._effects = [effect_of(op, initial) for op in history]
        self._initial = strict_key(initial)
        self._writers: dict[_KeyValue, list[int]] = {}
        self._failed: dict[_KeyValue, Op] = {}
        self._unsupported: dict[Hashable, str] = {}
        for row, effect in enumerate(self._effects):  # a row is an index into the whole history
            self._index_write(row, effect)
        self._observed_unknown_rows = self._find_observed_writes()

    def _index_write(self, row: int, effect: Effect) -> None:
        op = effect.op
        if op.f not in SUPPORTED_VERBS:  # `op.f` is the operation's name
            if op.outcome != "fail":
                self._unsupported.setdefault(effect.key, op.f)
        elif effect.wrote and op.outcome == "fail":
            self._failed.setdefault((effect.key, effect.wrote[0]), op)
        elif effect.wrote:
            self._writers.setdefault((effect.key, effect.wrote[0]), []).append(row)

    def _find_observed_writes(self) -> set[int]:
        """Return the rows of the writes of unknown outcome whose value was read.

        Such a write took effect. If it is a compare-and-swap, it also read its expected value. So the write of that
        expected value took effect too.
        """
        happened: set[int] = set()
        observed = [(other.key, other.read[0]) for other in self._effects if other.read and other.op.outcome == "ok"]
        for key_value in observed:  # grows while it is walked
            rows = self._writers.get(key_value, [])
            if (
                len(rows) != 1
                or rows[0] in happened
                or key_value[1] == self._initial
                or self._has_unsupported_op(key_value[0])
            ):
                continue
            effect = self._effects[rows[0]]
            if effect.op.outcome == "unknown":
                happened.add(rows[0])
                observed += [(effect.key, old) for old in effect.read]
        return happened

    def _has_unsupported_op(self, key: Hashable) -> bool:
        return key in self._unsupported or None in self._unsupported  # an operation without a key may affect any key

    def accesses(self, sessions: SessionScope) -> Accesses:
        unsupported = tuple(dict.fromkeys(self._unsupported.values()))
        accesses = Accesses(initial=self._initial, failed_writes=self._failed, unsupported_verbs=unsupported)
        rows = [row for row, effect in enumerate(self._effects) if self._took_effect(row, effect)]
        position_of = {row: position for position, row in enumerate(rows)}
        by_client: dict[Hashable, list[_Session]] = {}
        for position, row in enumerate(rows):
            effect = self._effects[row]
            op = effect.op
            client_sessions = by_client.setdefault(op.client if sessions == "client" else op.process, [])
            idle = [session for session in client_sessions if session.ret < op.call]
            session = max(idle, key=lambda other: (other.process == op.process, other.ret), default=None)
            if session is None:
                session = _Session(accesses.session_count)
                client_sessions.append(session)
                accesses.session_count += 1
            before = [other.positions[-1] for other in (session, *idle) if other.positions]
            before += [
                other.positions[-2]
                for other in client_sessions
                if other is not session and other not in idle and len(other.positions) > 1
            ]
            source = self._source(effect, position_of) if effect.read else None
            accesses.add(effect, session.session, tuple(dict.fromkeys(before)), source)
            if op.outcome == "ok":
                session.append(position, op)
        return accesses

    def _took_effect(self, row: int, effect: Effect) -> bool:
        if effect.op.outcome == "ok":
            return bool(effect.read or effect.wrote or effect.failed_cas_expected)
        return effect.op.outcome == "unknown" and row in self._observed_unknown_rows

    def _source(self, effect: Effect, position_of: dict[int, int]) -> int:
        value = effect.read[0]
        writers = self._writers.get((effect.key, value), [])
        initial = value == self._initial
        if len(writers) + initial > 1 or self._has_unsupported_op(effect.key):
            return SEVERAL_WRITERS
        return INITIAL_VALUE if initial else position_of[writers[0]] if writers else THIN_AIR
