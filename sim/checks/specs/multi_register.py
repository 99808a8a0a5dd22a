"""The sequential specification of Knossos' multi-register: an operation reads and writes several keys atomically."""

from collections.abc import Hashable, Iterable
from copy import copy

from sim.checks.history import History, Op
from sim.checks.specs.spec import Action, Spec, State, separate_keys
from sim.checks.values import strict_key, strictly_equal  # 1, True and 1.0 get different keys

_READ, _WRITE = "r", "w"


class MultiRegister(Spec):
    """Registers by key. An operation is a list of steps: (r, key, value seen) and (w, key, value), in their order.

    A read of None matches any value: it means that the value was not recorded.
    """

    name = "multi-register"
    verbs = {
        "txn": "steps such as [r key value] and [w key value]",
        "read": "steps such as [r key value]",
        "write": "steps such as [w key value]",
    }
    ignores_client_and_time = True
    _values_read: frozenset[Hashable] | None = None
    """The (key, value) pairs that the history reads; None until the history is known."""

    def for_history(self, history: History) -> tuple[History, Spec]:
        """Note which values are read. If the operations also have an `op.key`, each such key gets its own registers."""
        spec = copy(self)
        steps = (step for op in history if op.outcome != "fail" for step in _steps_of(op))
        spec._values_read = frozenset((key, strict_key(value)) for verb, key, value in steps if verb != _WRITE)
        return history, separate_keys(spec, history)

    def read_only(self, op: Op) -> bool:
        """Let the checkers ignore an operation of unknown outcome if nobody read any of its writes.

        A legal order stays legal without that operation. Ignoring it saves the search from trying it at every later
        step.
        """
        if op.outcome != "unknown" or self._values_read is None:
            return False
        return self._values_read.isdisjoint(
            (key, strict_key(value)) for verb, key, value in _steps_of(op) if verb == _WRITE
        )

    def initial(self) -> State:
        return ()

    def setup_ops(self, value: object) -> Iterable[Action]:
        assert isinstance(value, tuple), "registers are pairs of key and value"
        return [("txn", tuple((_WRITE, key, contents) for key, contents in value), None)]

    def registers_of(self, ops: Iterable[Op]) -> list[object]:
        """Return the keys of all registers that operations touch."""
        return list(dict.fromkeys(key for op in ops for _, key, _ in _steps_of(op)))

    def first_value_read(self, ops: Iterable[Op]) -> object:
        """Return the value that the earliest completed read saw in any register, or None."""
        completed = sorted((op for op in ops if op.outcome == "ok"), key=lambda op: op.ret)
        values = (value for op in completed for verb, _, value in _steps_of(op) if verb != _WRITE)
        return next((value for value in values if value is not None), None)

    def step(self, state: State, op: Op) -> tuple[State, ...]:
        """Return the possible next states; none if the operation is illegal."""
        assert isinstance(state, tuple), "registers are pairs of key and value"
        contents = dict(state)
        for verb, key, value in _steps_of(op):
            if verb == _WRITE:
                contents[key] = value
            elif value is not None and not strictly_equal(contents.get(key), value):
                return ()
        return (tuple(sorted(contents.items(), key=lambda pair: repr(pair[0]))),)

    def expected_if_malformed(self, op: Op) -> str:
        steps = _steps_of(op)
        valid = isinstance(steps, tuple) and all(
            isinstance(step, tuple) and len(step) == 3 and step[0] in (_READ, _WRITE) for step in steps
        )
        return super().expected_if_malformed(op) or ("" if valid else self.verbs[op.f])  # `op.f` is the verb


def _steps_of(op: Op) -> tuple[tuple[object, object, object], ...]:
    """Return the steps, with the values read if the operation completed."""
    return op.arg if op.result is None else op.result  # type: ignore[return-value] # `expected_if_malformed` validated them
