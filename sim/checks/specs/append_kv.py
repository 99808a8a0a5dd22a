"""The sequential specification of a list for each key, with get, put and append, for the linearizability check."""

from collections.abc import Callable, Iterable, Mapping, Sequence

from sim.checks.history import Op
from sim.checks.notation import format_datum
from sim.checks.part import Subhistory
from sim.checks.proofs.certificate import Certificate
from sim.checks.proofs.result import PartResult
from sim.checks.proofs.verify_appends import verify_appends
from sim.checks.proofs.witness import find_list_flaw, find_text_flaw
from sim.checks.specs.spec import Action, Exit, Spec, State, initial_elements
from sim.checks.values import strict_key, strictly_equal  # 1, True and 1.0 get different keys
from sim.checks.zones import appends

_UNOBSERVED = ("no read shows this list or a longer one",)


class AppendKv(Spec):
    """A list of tokens (elements). `put` replaces the list, `append` adds a token, and `get` returns the list.

    With `text` the list is a string and the tokens are substrings. A missing list is empty.
    """

    name = "kv-append"
    verbs = {"get": "the list", "put": "(token)", "append": "(token)"}
    reads = frozenset(("get",))
    blind_writes = frozenset(("put", "append"))
    ignores_client_and_time = True
    by_key = True

    def __init__(self, *, text: bool = False) -> None:
        self._text = text

    def for_part(self, part: Subhistory) -> Spec:
        """Switch to text mode if any get returned a string."""
        observed = zip(part.verb, part.result, strict=True)
        return AppendKv(text=any(verb == "get" and isinstance(result, str) for verb, result in observed))

    def expected_if_malformed(self, op: Op) -> str:
        if super().expected_if_malformed(op) or op.f != "get" or op.outcome != "ok":  # `op.f` is the verb
            return super().expected_if_malformed(op) or self.expected_if_write_is_false(op)
        return "" if op.result is None or isinstance(op.result, (tuple, str)) else "a list or a text"

    def initial(self) -> State:
        return "" if self._text else ()

    def setup_ops(self, value: object) -> Iterable[Action]:
        return [("append", token, None) for token in ((value,) if isinstance(value, str) else initial_elements(value))]

    def step(self, state: State, op: Op) -> tuple[State, ...]:
        """Return the possible next states; none if the operation is illegal."""
        if op.f == "get":
            observed = self.initial() if op.result is None else op.result
            return (state,) if op.outcome == "unknown" or strictly_equal(observed, state) else ()
        token = self._as_list(op.arg)
        if op.f == "put":
            return (token,)
        return (state + token,)  # type: ignore[operator]  # both are texts or both tuples

    def _as_list(self, arg: object) -> State:
        if self._text:
            return str(arg)
        return arg if isinstance(arg, tuple) else (arg,)

    def decide_without_search(self, part: Subhistory) -> PartResult | None:
        """Decide without a search if the tokens that were read are unique."""
        order = None if self._text else appends.guess_order(part)
        if order is not None and not self.find_order_flaw(part, order):
            return PartResult("pass", order, replayed=True)
        return appends.decide(part, text=self._text)

    def abstraction(self, part: Subhistory) -> Callable[[State], State]:
        """Return a function that merges search states: all lists that no read begins with become one state."""
        observed: dict[object, None] = {}
        for value in self._values_read(part):
            for length in range(len(value), -1, -1):
                prefix = strict_key(value[:length])
                if prefix in observed:
                    break
                observed[prefix] = None
        return lambda state: state if strict_key(state) in observed else _UNOBSERVED

    def dead_end_finder(self, part: Subhistory) -> Callable[[State, State], Exit | None]:
        """Return a function with which the search recognises dead ends.

        Given a change of the list, the function returns an `Exit`. The `Exit` names the reads that the change makes
        impossible. It also names the puts that could make those reads possible again.
        """
        puts = [(self._as_list(part.arg[i]), i) for i, verb in enumerate(part.verb) if verb == "put"]
        reads = [
            (self.initial() if part.result[index] is None else part.result[index], index)
            for index, verb in enumerate(part.verb)
            if verb == "get" and not part.unknown[index]
        ]

        def exit_of(before: State, after: State) -> Exit | None:
            blocked = [
                (value, i) for value, i in reads if _starts_with(value, before) and not _starts_with(value, after)
            ]
            writers = [[i for piece, i in puts if _starts_with(value, piece)] for value, _ in blocked]
            lost = [i for (_, i), restoring in zip(blocked, writers, strict=True) if not restoring]
            if lost:
                return Exit(readers=lost, writers=())
            return Exit([i for _, i in blocked], [i for restoring in writers for i in restoring]) if blocked else None

        return exit_of

    def find_order_flaw(self, part: Subhistory, order: Sequence[int]) -> str:
        return find_text_flaw(part, order) if self._text else find_list_flaw(part, order)

    def find_certificate_flaw(self, ops: Mapping[int, Op], proof: Certificate) -> str:
        return verify_appends(ops, proof)

    def removable_groups(self, part: Subhistory) -> Sequence[Sequence[int]]:
        """Return groups of operations that may be deleted to shrink a counterexample.

        Each write that was never read is a group. If every write was read, each put forms a group with the operations
        that build on it.
        """
        observed = [value for value in self._values_read(part) if value]
        writes = [i for i, verb in enumerate(part.verb) if verb != "get"]
        unseen = [i for i in writes if not any(_contains(value, self._as_list(part.arg[i])) for value in observed)]
        if unseen or self._text:
            return [[i] for i in unseen]
        roots = [i for i in writes if part.verb[i] == "put"]
        return [block for root in roots if (block := self._block(part, self._as_list(part.arg[root]), root))]

    def _block(self, part: Subhistory, root: State, put: int) -> list[int]:
        """Return a put with the appends and reads that build on it.

        Return nothing if any other read contains one of their tokens.
        """
        reads = [i for i, verb in enumerate(part.verb) if verb == "get" and _starts_with(part.result[i], root)]
        tokens = {strict_key(token): None for i in reads for token in part.result[i]}  # type: ignore[attr-defined]
        others = [value for i, value in enumerate(part.result) if part.verb[i] == "get" and i not in reads]
        if any(strict_key(token) in tokens for value in others if isinstance(value, tuple) for token in value):
            return []
        writes = [i for i, verb in enumerate(part.verb) if verb != "get" and strict_key(part.arg[i]) in tokens]
        return sorted({put, *reads, *writes})

    def _values_read(self, part: Subhistory) -> list[tuple[object, ...] | str]:
        observed = zip(part.verb, part.result, part.unknown, strict=True)
        read = [result for verb, result, unknown in observed if verb == "get" and not unknown]
        return (
            [result for result in read if isinstance(result, (str, tuple))]
            + ([""] if self._text else [])
            + ([()] if not self._text else [])
        )

    def format_state(self, state: State) -> str:
        if state is _UNOBSERVED:
            return "a list that nobody read"
        if isinstance(state, str):
            return repr(state if len(state) <= 40 else f"…{state[-40:]}")
        tail = state[-4:] if isinstance(state, tuple) else ()
        more = "…, " if isinstance(state, tuple) and len(state) > len(tail) else ""
        return f"[{more}{', '.join(map(format_datum, tail))}]"


def _starts_with(value: object, prefix: State) -> bool:
    if isinstance(value, str):
        return isinstance(prefix, str) and value.startswith(prefix)
    return isinstance(value, tuple) and isinstance(prefix, tuple) and value[: len(prefix)] == prefix


def _contains(value: tuple[object, ...] | str, piece: State) -> bool:
    if isinstance(value, str):
        return str(piece) in value
    return isinstance(piece, tuple) and any(token in value for token in piece)
