"""A Hypothesis strategy for histories of concurrent operations on one object.

Each operation has three steps: it is invoked, takes effect, and returns. The steps of different clients interleave. The
sequential specification computes the results, so a history is linearizable unless the caller asks for wrong results.
If a reply is lost, the operation's outcome is unknown.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from hypothesis import strategies as st
from hypothesis.strategies import DrawFn, SearchStrategy

from sim.checks.history import NEVER_RETURNED, History, Op
from sim.checks.specs import SPECS, Spec, State
from sim.world.units import MS

_VALUES = st.integers(0, 3)
_PAIRS = st.tuples(_VALUES, _VALUES)
_NO_ARGUMENT = st.none()
_ARGUMENTS: dict[str, Mapping[str, SearchStrategy[Any]]] = {
    "register": {"get": _NO_ARGUMENT, "put": _VALUES},
    "cas-register": {"get": _NO_ARGUMENT, "put": _VALUES, "cas": _PAIRS},
    "kv": {"get": _NO_ARGUMENT, "put": _VALUES, "cas": _PAIRS, "delete": _NO_ARGUMENT},
    "kv-append": {"get": _NO_ARGUMENT, "append": st.integers(0, 99)},
    "counter": {"add": st.integers(-1, 2), "read": _NO_ARGUMENT},
    "set": {"add": _VALUES, "remove": _VALUES, "contains": _VALUES, "read": _NO_ARGUMENT},
    "queue": {"enqueue": _VALUES, "dequeue": _NO_ARGUMENT},
}
"""The strategy for the argument of each operation, by specification."""


@dataclass
class _Client:
    """A client, with at most one pending operation."""

    name: str
    process: int
    pending_op: Op | None = None
    took_effect: bool = False


@dataclass
class _SharedObject:
    """The object that all clients share."""

    spec: Spec
    state_by_key: dict[object, State] = field(default_factory=dict)
    finished_ops: list[Op] = field(default_factory=list)
    logical_time: int = 0

    def tick(self) -> int:
        self.logical_time += 1
        return self.logical_time - 1

    def apply(self, op: Op) -> Op:
        """Apply an operation, and return it with a result that the specification allows."""
        state = self.state_by_key.setdefault(op.key, self.spec.initial())
        candidates = (replace(op, result=result) for result in _candidate_results(state, op))
        legal = next(candidate for candidate in candidates if self.spec.step(state, candidate))
        self.state_by_key[op.key] = self.spec.step(state, legal)[0]
        return legal


def _candidate_results(state: State, op: Op) -> Iterable[object]:
    """Yield the results that an operation could have; `op.f` is its verb. The caller picks a legal result."""
    elements = state if isinstance(state, (tuple, frozenset)) else ()
    yield from (None, True, False) if op.f in ("put", "append", "cas", "delete", "enqueue", "remove") else ()
    if op.f == "contains":
        yield op.arg in elements
    yield tuple(sorted(elements)) if isinstance(state, frozenset) else state
    yield from (*elements[:1], None) if isinstance(elements, tuple) else (None,)


def histories(
    spec: str, *, unknown: float = 0.2, wrong: float = 0.0, clients: int = 3, keys: int = 2, max_operations: int = 12
) -> SearchStrategy[History]:
    """Generate histories for the named specification, with keys k0, k1, ...

    `unknown` is the share of operations with an unknown outcome. `wrong` is the share of results that are replaced at
    random, which may make the history illegal.
    """
    assert spec in _ARGUMENTS, f"histories can be generated for {', '.join(_ARGUMENTS)}, but not for {spec!r}"
    return _histories(spec, unknown, wrong, clients, keys, max_operations)


@st.composite
def _histories(
    draw: DrawFn, spec: str, unknown: float, wrong: float, clients: int, keys: int, max_operations: int
) -> History:
    shared = _SharedObject(SPECS[spec])
    all_clients = [_Client(f"c{number + 1}", number) for number in range(clients)]
    for pick in draw(st.lists(st.integers(0, clients - 1), max_size=3 * max_operations)):
        client = all_clients[pick]
        if client.pending_op is None:
            client.pending_op = _invoke(shared, spec, client, draw, keys)
        elif not client.took_effect and not _happens(draw, unknown / 2):
            client.pending_op, client.took_effect = shared.apply(client.pending_op), True
        else:
            _complete(shared, client, draw, lost=not client.took_effect or _happens(draw, unknown / 2), wrong=wrong)
            # As in Jepsen, a client continues as a new process after an operation with an unknown outcome.
            client.process += clients if shared.finished_ops[-1].outcome == "unknown" else 0
    for client in all_clients:
        if client.pending_op is not None:
            _complete(shared, client, draw, lost=True, wrong=0.0)
    return History(sorted(shared.finished_ops, key=lambda op: op.call))


def _happens(draw: DrawFn, share: float) -> bool:
    return bool(share) and draw(st.integers(0, 999)) >= 1000 - round(1000 * share)


def _invoke(shared: _SharedObject, spec: str, client: _Client, draw: DrawFn, keys: int) -> Op:
    verb = draw(st.sampled_from(list(_ARGUMENTS[spec])))
    key = f"k{draw(st.integers(0, keys - 1))}" if shared.spec.by_key else None
    moment = shared.tick()
    return Op(
        op=moment,  # the operation's number
        process=client.process,
        client=client.name,
        f=verb,
        key=key,
        arg=draw(_ARGUMENTS[spec][verb]),
        result=None,
        outcome="ok",
        call=moment,
        ret=NEVER_RETURNED,
        call_ns=moment * MS,
        ret_ns=None,
    )


def _complete(shared: _SharedObject, client: _Client, draw: DrawFn, *, lost: bool, wrong: float) -> None:
    op = client.pending_op
    assert op is not None, "the client must have a pending operation"
    if lost:
        shared.finished_ops.append(replace(op, result=None, outcome="unknown"))
    else:
        moment = shared.tick()
        result = draw(_VALUES) if op.result is not None and _happens(draw, wrong) else op.result
        shared.finished_ops.append(replace(op, result=result, ret=moment, ret_ns=moment * MS))
    client.pending_op, client.took_effect = None, False
