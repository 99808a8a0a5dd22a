"""The history of a run, as in Jepsen: the operations that clients called, and their outcomes.

Every call and return has a unique event index. Operation A precedes operation B if A's return has a lower index than
B's call. An operation of unknown outcome has no return: it may take effect at any time after its call, or never.

A history is stored in columns, validated once and never changed. An `Op` is one row, built on demand.
"""

from bisect import bisect_right
from collections.abc import Collection, Container, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, NamedTuple

from sim.checks.columns import OUTCOMES, UNKNOWN, Columns, Row
from sim.checks.failed_writes import warn_of_failed_writes_read
from sim.checks.notation import format_arguments
from sim.checks.values import InternTable
from sim.world.operations import OperationRow, Outcome

if TYPE_CHECKING:
    from pandas import DataFrame

INITIAL_CLIENT = "(the beginning)"
"""The client name of the synthetic operations that write an initial state."""

NEVER_RETURNED = 2**62
"""The return index of an operation that never returned."""

NUMPY_OPS_MIN = 600
"""Histories of at least this many operations use numpy. For smaller ones its overhead exceeds the gain."""


@dataclass(frozen=True, slots=True)
class Op:
    """One operation. `call` and `ret` are event indices; `call_ns` and `ret_ns` are simulated times."""

    op: int
    """The operation's id."""
    process: int
    """A logical thread, as in Jepsen: a client continues as a new process after an unknown outcome."""
    client: str
    f: str
    """The verb, such as ``read``."""
    key: object
    arg: object
    result: object
    outcome: Outcome
    call: int
    ret: int
    call_ns: int
    ret_ns: int | None
    record: int = 0
    """The call's position in the trace, or its line in an imported file."""
    epoch: int = 0
    """How often the set of active faults had changed before the call."""

    def __str__(self) -> str:
        return f"{self.f}{format_arguments(self.arg, 80)}#{self.op} by {self.client}"


class DrainStep(NamedTuple):
    """The argument of a dequeue that stands for one element of a drain. It follows the drain's earlier positions."""

    drain: int
    position: int

    def __str__(self) -> str:
        return f"element {self.position + 1} of a drain"


class HistoryError(ValueError):
    """The history is malformed. The message names the operation."""


class History:
    """All operations of a run, in call order.

    `columns` holds codes: indices into the tables `clients`, `verbs`, `keys` and `values`.
    """

    __slots__ = ("_notes", "_ops", "clients", "columns", "keys", "values", "verbs")

    def __init__(self, ops: Iterable[Op] = ()) -> None:
        self._init_empty()
        for op in ops:
            ret_ns, outcome = -1 if op.ret_ns is None else op.ret_ns, OUTCOMES.index(op.outcome)
            self._add(
                Row(op.op, op.process, op.call, op.ret, outcome, op.call_ns, ret_ns, op.epoch, op.record),
                op.client, op.f, op.key, op.arg, op.result,
            )  # fmt: skip
        _validate(self)

    @classmethod
    def from_log(
        cls, rows: Iterable[OperationRow], changes: Sequence[int] = (), byzantine: Collection[str] = ()
    ) -> "History":
        """Build the history from a run's operation log. Pending operations get an unknown outcome.

        `changes` are the ascending times in ns at which a fault began or ended. They determine each `Op.epoch`.
        The operations of a `byzantine` client may overlap, because it can run as twins.
        """
        history = cls.__new__(cls)
        history._init_empty()
        rows = list(rows)
        process: dict[str, int] = {}
        for row in rows:
            process.setdefault(row.client, len(process))
        clients = len(process)
        for row in rows:
            outcome = OUTCOMES.index(row.outcome or "unknown")
            ret = NEVER_RETURNED if row.ret is None else row.ret
            ret_ns = -1 if row.ret_ns is None else row.ret_ns
            epoch = bisect_right(changes, row.call_ns)
            history._add(
                Row(row.op, process[row.client], row.call, ret, outcome, row.call_ns, ret_ns, epoch, row.record),
                row.client, row.f, row.key, row.arg, row.result,
            )  # fmt: skip
            if outcome == UNKNOWN or row.client in byzantine:
                process[row.client] += clients  # the client continues under an unused process id
        _validate(history)
        return history

    @classmethod
    def from_columns(
        cls, columns: Columns, clients: InternTable, verbs: InternTable, keys: InternTable, values: InternTable
    ) -> "History":
        """Build a history from columns and their tables, without copying them."""
        history = cls.__new__(cls)
        history._init_empty()
        history.columns = columns
        history.clients, history.verbs, history.keys, history.values = clients, verbs, keys, values
        _validate(history)
        return history

    @classmethod
    def from_frame(cls, frame: "DataFrame") -> "History":
        """Build a history from a pandas frame whose columns are named like the fields of `Op`."""
        names = [name for name in Op.__dataclass_fields__ if name in frame.columns]
        rows = zip(*(frame[name].tolist() for name in names), strict=True)
        return cls(Op(**dict(zip(names, row, strict=True))) for row in rows)

    def _init_empty(self) -> None:
        self.columns = Columns()
        self.clients, self.verbs, self.keys, self.values = InternTable(), InternTable(), InternTable(), InternTable()
        self._ops: tuple[Op, ...] | None = None
        self._notes: tuple[str, ...] | None = None

    def _add(self, row: Row, client: str, f: str, key: object, arg: object, result: object) -> None:
        code = self.values.code
        result_code = -1 if row.outcome == UNKNOWN else code(result)
        self.columns.add(
            row, self.clients.code(client), self.verbs.code(f), self.keys.code(key), code(arg), result_code
        )

    @property
    def notes(self) -> tuple[str, ...]:
        """Warnings about suspicious operations, computed on first use."""
        if self._notes is None:
            self._notes = warn_of_failed_writes_read(self)
        return self._notes

    @notes.setter
    def notes(self, notes: tuple[str, ...]) -> None:
        self._notes = notes

    def __len__(self) -> int:
        return len(self.columns.call)

    def __iter__(self) -> Iterator[Op]:
        return iter(self.ops)

    @property
    def ops(self) -> tuple[Op, ...]:
        if self._ops is None:
            self._ops = tuple(map(self.op, range(len(self))))
        return self._ops

    def op(self, row: int) -> Op:
        columns, result, ret_ns = self.columns, self.columns.result[row], self.columns.ret_ns[row]
        return Op(
            columns.op[row],
            columns.process[row],
            str(self.clients[columns.client[row]]),
            str(self.verbs[columns.f[row]]),
            self.keys[columns.key[row]],
            self.values[columns.arg[row]],
            None if result < 0 else self.values[result],
            OUTCOMES[columns.outcome[row]],
            columns.call[row],
            columns.ret[row],
            columns.call_ns[row],
            None if ret_ns < 0 else ret_ns,
            columns.record[row],
            columns.epoch[row],
        )

    def count(self, outcome: Outcome) -> int:
        return self.columns.outcome.tobytes().count(OUTCOMES.index(outcome))

    def of_clients(self, names: Container[str]) -> "History":
        """Return the history of these clients only."""
        return History(op for op in self.ops if op.client in names)

    def only(self, key: object) -> list[Op]:
        """Return the operations on one key."""
        key_code = self.keys.find(key)
        return [self.op(row) for row, code in enumerate(self.columns.key) if code == key_code]

    def without(self, ops: Container[int]) -> "History":
        """Return the history without the operations that have these ids."""
        return History(op for op in self.ops if op.op not in ops)

    def cut(self, index: int) -> "History":
        """Return the prefix up to event `index`. Operations still pending at that event get an unknown outcome."""
        return History(cut(self.ops, index))

    def to_frame(self) -> "DataFrame":
        """Return a pandas frame with a row for each operation and a column for each field of Op (times in ns)."""
        from pandas import DataFrame

        names = tuple(Op.__dataclass_fields__)
        rows = [tuple(getattr(op, name) for name in names) for op in self.ops]
        return DataFrame(rows, columns=list(names), dtype=object)


def cut(ops: Iterable[Op], index: int) -> list[Op]:
    """Return the prefix up to event `index`. Every prefix of a linearizable history is linearizable."""
    return [
        op if op.ret <= index else replace(op, ret=NEVER_RETURNED, ret_ns=None, result=None, outcome="unknown")
        for op in ops
        if op.call <= index
    ]


def _validate(history: History) -> None:
    columns = history.columns
    if len(history) >= NUMPY_OPS_MIN:
        from sim.checks.well_formed import is_well_formed

        if is_well_formed(
            columns, NEVER_RETURNED
        ):  # a fast test with numpy; if it fails, the loop below finds the flaw
            return
    last: dict[int, int] = {}
    latest = -1
    for row, (process, call, ret) in enumerate(zip(columns.process, columns.call, columns.ret, strict=True)):
        if ret <= call:
            raise HistoryError(f"{history.op(row)} returned at event {ret}, before its call at {call}")
        if call <= latest:
            raise HistoryError(f"{history.op(row)} was called at event {call}, not after the call before it ({latest})")
        if (ret == NEVER_RETURNED) != (columns.outcome[row] == UNKNOWN):
            message = "unknown, but has a return" if ret != NEVER_RETURNED else "not unknown, but has no return"
            raise HistoryError(f"{history.op(row)} is {message}")
        latest = call
        before = last.get(process)
        if before is not None and columns.ret[before] > call:
            unknown = columns.ret[before] == NEVER_RETURNED
            state = "is unknown, after which a process never acts again" if unknown else "was still open"
            raise HistoryError(f"process {process} called {history.op(row)} while {history.op(before)} {state}")
        last[process] = row
