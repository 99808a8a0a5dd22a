"""The base class of sequential specifications, against which linearizability is checked.

A user's specification needs only `initial` and `step`. A part is the subhistory of one object. A witness is a legal
order of its operations, and a certificate is a small proof that no such order exists.
"""

from collections.abc import Callable, Hashable, Iterable, Mapping, Sequence
from copy import copy
from dataclasses import dataclass, field
from typing import NamedTuple

from sim.checks.history import History, HistoryError, Op
from sim.checks.notation import format_datum
from sim.checks.part import Subhistory
from sim.checks.proofs.certificate import Certificate
from sim.checks.proofs.result import PartResult
from sim.checks.proofs.witness import find_order_flaw

State = Hashable
"""The state of an object. It must be immutable."""


Action = tuple[str, object, object]
"""An operation as (verb, argument, result). The verb is the operation's name, `op.f`."""


class Together(NamedTuple):
    """The names of several objects that one operation touches. The checker puts these objects into one part."""

    parts: tuple[Hashable, ...]


class Exit(NamedTuple):
    """The operations that need a state (`readers`), and those that can restore it (`writers`).

    Suppose that a reader is not yet linearized and no writer is left. Leaving the state is then a dead end.
    """

    readers: Sequence[int]
    writers: Sequence[int]


@dataclass(frozen=True, slots=True)
class SweepResult:
    """The result of deciding many keys in one pass."""

    passed: int
    """The number of keys that passed."""
    undecided: list[int]
    """All other keys, as indices into `history.keys`."""
    order: Sequence[int] = ()
    """The witness for the keys that passed, as rows of the history. It has been replayed."""
    suspects: Mapping[int, list[int]] = field(default_factory=dict)
    """For some keys in `undecided`, the rows that conflict with each other."""


def initial_elements(value: object) -> tuple[object, ...]:
    """Return the initial elements of a collection. Raises HistoryError if the value is not a collection."""
    if not isinstance(value, (tuple, frozenset)):
        raise HistoryError(f"expected a list of elements to begin with, found {format_datum(value)}")
    return tuple(value)


class Spec:
    """A sequential object, defined by `initial` and `step`. The other methods validate input or speed up the check."""

    name = ""
    verbs: Mapping[str, str] = {}
    """A description of each verb's argument and result. If it is empty, any verb is accepted."""
    reads: frozenset[str] = frozenset()
    """Verbs that never change any state."""
    blind_writes: frozenset[str] = frozenset()
    """Verbs that are legal in every state if they return None or True, such as a write."""
    ignores_client_and_time = False
    """Whether `step` depends only on an operation's verb, key, argument, result and outcome."""
    by_key = False
    """Whether each key is an independent object."""
    validates_types_only = False
    """Whether `expected_if_malformed` looks only at the structure and types of values, not at their contents."""

    def initial(self) -> State:
        """Return the state before the first operation."""
        raise TypeError(f"{type(self).__name__} has no initial(): what does the object hold at first?")

    def setup_ops(self, value: object) -> Iterable[Action]:
        """Return the operations that bring a new object to `value`. Raises HistoryError if that is impossible."""
        message = "return it from initial()" if not self.name or not self.verbs else f"{self.name} begins empty"
        raise HistoryError(f"{type(self).__name__} takes no value {format_datum(value)} to begin with: {message}")

    def step(self, state: State, op: Op) -> tuple[State, ...]:
        """Return the states that `op` can lead to: none if it is illegal, several if the object is nondeterministic.

        An operation of unknown outcome has no result to compare.
        """
        raise TypeError(f"{type(self).__name__} has no step(): what follows {op} in {format_datum(state)}?")

    def part(self, op: Op) -> Hashable | Together | None:
        """Return the name of the object that the operation touches, or None if the history cannot be split."""
        return op.key if self.by_key else None

    def read_only(self, op: Op) -> bool:
        """Return whether the operation leaves every possible state unchanged."""
        return op.f in self.reads

    def has_checkable_result(self, op: Op) -> bool:
        """Return whether a completed operation has a result that could be wrong."""
        return op.f not in self.blind_writes or not (op.result is None or op.result is True)

    def for_history(self, history: History) -> "tuple[History, Spec]":
        """Return the history and specification to check.

        Override this to translate or inspect the whole history first.
        """
        return history, self

    def for_part(self, part: Subhistory) -> "Spec":
        """Return the specification to use for this part."""
        return self

    def expected_if_malformed(self, op: Op) -> str:
        """Validate an operation. Return what was expected instead, or an empty string if it is valid."""
        if not self.verbs or op.f in self.verbs:
            return ""
        return f"one of {', '.join(self.verbs)}"

    def expected_if_write_is_false(self, op: Op) -> str:
        """Validate a blind write: it must not return False, because such a write should be recorded as failed."""
        invalid = op.f in self.blind_writes and op.outcome == "ok" and op.result is False
        return "the type fail for an operation without effect" if invalid else ""

    def decide_all_keys(self, history: History) -> SweepResult | None:
        """Decide many keys in one pass, or return None if that is not supported."""
        return None

    def find_obvious_violation(self, part: Subhistory) -> PartResult | None:
        """Return a violation that a cheap scan finds, if any."""
        return None

    def decide_without_search(self, part: Subhistory) -> PartResult | None:
        """Decide a part with a fast, exact algorithm. Return None if none applies."""
        return None

    def guess_order(self, part: Subhistory) -> Sequence[int] | None:
        """Return a likely witness from a fast heuristic, or None. The caller replays it."""
        return None

    def suspect_excerpts(self, part: Subhistory) -> Iterable[Subhistory]:
        """Return short excerpts to check first, for a part that no fast algorithm has decided.

        If an excerpt is not linearizable, the whole part must not be linearizable either.
        """
        return ()

    def find_order_flaw(self, part: Subhistory, order: Sequence[int]) -> str:
        """Return the flaw in a witness, or an empty string if it is valid."""
        return find_order_flaw(part, order, self)

    def find_certificate_flaw(self, ops: Mapping[int, Op], proof: Certificate) -> str:
        """Return the flaw in a certificate, or an empty string if it is valid."""
        return f"this specification cannot verify a certificate of kind {proof.kind} for {len(ops)} operations"

    def order_hint(self, op: Op) -> int | None:
        """Return a revision or offset from the result. Sorting by it may give a witness."""
        return None

    def abstraction(self, part: Subhistory) -> Callable[[State], State] | None:
        """Return a function that maps two states to the same value if no operation of this part can tell them apart."""
        return None

    def dead_end_finder(self, part: Subhistory) -> Callable[[State, State], Exit | None] | None:
        """Return a function from (state, next state) to an `Exit`, which lets the search prune dead ends."""
        return None

    def removable_groups(self, part: Subhistory) -> Iterable[Sequence[int]]:
        """Return groups of operation indices. Deleting a group must never make a linearizable history fail."""
        return ()

    def format_state(self, state: State) -> str:
        return format_datum(state)


def separate_keys(spec: Spec, history: History) -> Spec:
    """Return the specification with `by_key` set if the history has several keys and every operation has one."""
    if len(history.keys) > 1 and history.keys.find(None) < 0:
        spec = copy(spec)
        spec.by_key = True
    return spec
