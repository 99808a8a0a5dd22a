"""Depth-first search for a linearization of the operations on one object, with memoisation.

Wing and Gong, "Testing and Verifying Concurrent Objects" (1993); Lowe, "Testing for linearizability" (2017). Five
reductions keep the search small. Each is sound for every specification.

window: Operations are sorted by call. `base` is the first completed operation that is not yet linearized. A bit mask
marks the linearized operations after `base`. The size of the mask depends only on how many operations overlap `base`.

eager: A legal read that may come next is linearized without branching. It changes no state, and no remaining operation
has to precede it, so any solution can be reordered to start with it.

unknown: An operation of unknown outcome is optional, and is used only if it changes the state. The search skips a
configuration (the linearized operations and their state) if it has reached the same one before, using a subset of the
optional operations. Among equivalent operations it tries only one: the first to be called if their outcome is unknown,
and the first to return if they completed.

abstract: States are merged if no operation can distinguish them.

exits: If a remaining operation needs the current state, the search leaves that state only if another remaining
operation can restore it.
"""

from collections.abc import Hashable, Iterable, Iterator

from sim.checks.budget import Budget
from sim.checks.history import NEVER_RETURNED
from sim.checks.linearizability.automaton import Automaton
from sim.checks.part import Subhistory
from sim.checks.proofs.result import PartResult
from sim.checks.specs.spec import Spec

REDUCTIONS = frozenset(("eager", "unknown", "abstract", "exits"))

_Order = tuple["_Order", int] | tuple[()]
"""The linearized operations as a linked list, the last one outermost."""

_Move = tuple[int, int]
"""(operation, next state). Completed operations have the ids 0, 1, 2 ...; those of unknown outcome have -1, -2 ..."""

_BUDGET_CHECK_INTERVAL = 256


class _Node:
    """A configuration: the linearized operations and the resulting state. `used_unknown` is a bit mask."""

    __slots__ = ("base", "moves", "order", "state", "used_unknown", "window")

    def __init__(self, base: int, window: int, state: int, used_unknown: int, order: _Order) -> None:
        self.base = base
        self.window = window
        self.state = state
        self.used_unknown = used_unknown
        self.order = order
        self.moves: Iterator[_Move] = iter(())


class DepthFirstSearch:
    """A search that can be paused and resumed."""

    def __init__(self, part: Subhistory, spec: Spec, reductions: Iterable[str] = REDUCTIONS) -> None:
        active = frozenset(reductions)
        self._eager, self._prune_unknown, self._exits = "eager" in active, "unknown" in active, "exits" in active
        self._automaton = Automaton(part, spec, abstract="abstract" in active)
        # Operations with identical transitions share a class.
        classes, reads = self._automaton.class_of_op, self._automaton.is_read_only
        self._completed = [i for i in range(len(part)) if not part.unknown[i]]
        last = max((part.ret[i] for i in self._completed), default=-1)
        self._unknown = [
            i for i in range(len(part)) if part.unknown[i] and part.call[i] < last and not reads[classes[i]]
        ]
        self._count = len(self._completed)
        self._calls = [part.call[i] for i in self._completed]
        self._rets = [part.ret[i] for i in self._completed]
        self._op_classes = [classes[i] for i in self._completed]
        self._reads = [reads[op_class] for op_class in self._op_classes]
        self._unknown_calls = [part.call[i] for i in self._unknown]
        self._unknown_classes = [classes[i] for i in self._unknown]
        self._position = {i: done for done, i in enumerate(self._completed)} | {
            i: ~n for n, i in enumerate(self._unknown)
        }
        self._seen: dict[tuple[int, int, int], int | list[int]] = {}
        self._exit_cache: dict[tuple[int, int], tuple[list[int], list[int]] | None] = {}
        self._step = self._automaton.step
        self.legal_until_event = -1  # a legal order exists up to this event index
        self._stack = [self._expand(_Node(base=0, window=0, state=0, used_unknown=0, order=()))]

    def run(self, limit: int, budget: Budget | None = None) -> PartResult | None:
        """Examine up to `limit` more configurations and charge them to `budget`. Return None if still undecided."""
        stack, examined, result = self._stack, 0, None
        while result is None:
            if not stack:
                result = PartResult("fail", legal_until_event=self.legal_until_event)
                break
            node = stack[-1]
            if node.base == self._count:
                result = PartResult("pass", self._witness(node.order), legal_until_event=NEVER_RETURNED)
                break
            move = next(node.moves, None)
            if move is None:
                stack.pop()
                continue
            if examined >= limit or (
                examined % _BUDGET_CHECK_INTERVAL == 0 and budget is not None and budget.exceeded_limit()
            ):
                node.moves = _prepend(move, node.moves)
                break
            examined += 1
            child = self._expand(self._linearize(node, *move))
            if self._is_new(child):
                stack.append(child)
        if budget is not None:
            budget.spent += examined
        return result

    def states(self) -> tuple[Hashable, ...]:
        """Return the states on the current search path."""
        return tuple(dict.fromkeys(self._automaton.state(node.state) for node in self._stack))

    def _linearize(self, node: _Node, op: int, state: int) -> _Node:
        if op < 0:
            return _Node(node.base, node.window, state, node.used_unknown | 1 << ~op, (node.order, op))
        return _Node(node.base, node.window | 1 << (op - node.base), state, node.used_unknown, (node.order, op))

    def _expand(self, node: _Node) -> _Node:
        """Advance the base, linearize the reads that are legal now, and prepare the node's moves."""
        step, op_classes = self._step, self._op_classes
        while True:
            while node.window & 1:
                node.window >>= 1
                node.base += 1
            enabled, first_return = self._enabled(node.base, node.window)
            if self._eager:
                taken = [op for op in enabled if self._reads[op] and step(node.state, op_classes[op])]
                if taken:
                    for op in taken:
                        node.window |= 1 << (op - node.base)
                        node.order = (node.order, op)
                    continue
            if first_return > self.legal_until_event:
                self.legal_until_event = first_return
            node.moves = self._moves(node, enabled, first_return)
            return node

    def _enabled(self, base: int, window: int) -> tuple[list[int], int]:
        """Return the completed operations that may come next, and the earliest return among the remaining ones."""
        first_return, enabled, calls, rets = NEVER_RETURNED, [], self._calls, self._rets
        op, count = base, self._count
        while op < count and calls[op] < first_return:
            if not window & 1:
                enabled.append(op)
                if rets[op] < first_return:
                    first_return = rets[op]
            window >>= 1
            op += 1
        while enabled and calls[enabled[-1]] > first_return:
            enabled.pop()
        return enabled, first_return

    def _moves(self, node: _Node, enabled: list[int], first_return: int) -> Iterator[_Move]:
        tried_classes: dict[int, None] = {}
        state, step = node.state, self._step
        for op in sorted(enabled, key=self._rets.__getitem__):
            op_class = self._op_classes[op]
            if self._prune_unknown:
                if op_class in tried_classes:
                    continue
                tried_classes[op_class] = None
            for after in step(state, op_class):
                if after == state or not self._is_dead_end(node, op, after):
                    yield op, after
        tried_classes.clear()
        for number, call in enumerate(self._unknown_calls):
            if call >= first_return:
                break
            op_class = self._unknown_classes[number]
            if node.used_unknown >> number & 1 or (self._prune_unknown and op_class in tried_classes):
                continue
            tried_classes[op_class] = None
            for after in step(state, op_class):
                if after != state and not self._is_dead_end(node, ~number, after):
                    yield ~number, after

    def _is_dead_end(self, node: _Node, op: int, after: int) -> bool:
        """Return whether `op` moves away from a state that is still needed and cannot be restored."""
        if not self._exits:
            return False
        pair = (node.state, after)
        if pair not in self._exit_cache:
            constraint = self._automaton.exit_of(*pair)  # its `readers` need the state; its `writers` restore it
            position = self._position
            self._exit_cache[pair] = None if constraint is None else (
                [position[i] for i in constraint.readers if i in position],
                [position[i] for i in constraint.writers if i in position]
            )  # fmt: skip
        needs = self._exit_cache[pair]
        return (
            needs is not None
            and self._any_remaining(needs[0], node, op)
            and not self._any_remaining(needs[1], node, op)
        )

    def _any_remaining(self, indices: list[int], node: _Node, taken: int) -> bool:
        """Return whether any of these operations, except `taken`, is not yet linearized."""
        base, window, used_unknown = node.base, node.window, node.used_unknown
        for op in reversed(indices):
            if op == taken:
                continue
            if op < 0:
                if not used_unknown >> ~op & 1:
                    return True
            elif op >= base and not window >> (op - base) & 1:
                return True
        return False

    def _is_new(self, node: _Node) -> bool:
        key, used_unknown = (node.base, node.window, node.state), node.used_unknown
        before = self._seen.get(key)
        if before is None:
            self._seen[key] = used_unknown
            return True
        known = [before] if isinstance(before, int) else before
        if self._prune_unknown:
            if any(mask & used_unknown == mask for mask in known):
                return False
            known = [mask for mask in known if mask & used_unknown != used_unknown]
        elif used_unknown in known:
            return False
        self._seen[key] = [*known, used_unknown]
        return True

    def _witness(self, order: _Order) -> tuple[int, ...]:
        backwards = []
        while order:
            order, op = order
            backwards.append(self._completed[op] if op >= 0 else self._unknown[~op])
        return tuple(reversed(backwards))


def _prepend(move: _Move, moves: Iterator[_Move]) -> Iterator[_Move]:
    yield move
    yield from moves
