"""Builds a candidate linearization for a FIFO queue with unique elements. The caller must validate it.

First the elements are sorted into a sequence that respects the real-time order of both enqueues and dequeues. A dequeue
that found the queue empty becomes a dummy element. The dummy enters and leaves at one moment, when the queue can be
empty. Then each enqueue takes effect as late as possible, and each dequeue as early as possible.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from heapq import heappop, heappush
from itertools import accumulate

from sim.checks.history import NEVER_RETURNED
from sim.checks.part import Subhistory


@dataclass(slots=True)
class Element:
    """One element. `enqueue` and `dequeue` are the indices of its two operations, or -1 if there is none.

    The other fields are the event indices at which these operations were called and returned.
    """

    enqueue: int
    dequeue: int
    enqueue_call: float
    enqueue_ret: float
    dequeue_call: float
    dequeue_ret: float


def find_order(
    part: Subhistory, elements: Sequence[Element], empty: Sequence[int], unknown: Sequence[int] = ()
) -> list[int] | None:
    """Return a candidate order, or None.

    `empty` are the dequeues that found the queue empty, and `unknown` are the dequeues of unknown outcome.
    """
    assigned = _assign_unknown(part, elements, empty, unknown) if unknown else elements
    if assigned is None:
        return None
    elements = assigned
    dequeued = [_tightened(element) for element in elements if element.dequeue >= 0]
    remaining = sorted(
        (element for element in elements if element.dequeue < 0), key=lambda element: element.enqueue_call
    )
    empty_times = _EmptyTimes([*dequeued, *remaining])
    dummies = [Element(i, i, time, time, time, time) for i in empty for time in (empty_times.after(part.call[i]),)]
    sequence = _sort_elements([*dequeued, *dummies])
    return None if sequence is None else _Schedule(part, sequence + remaining).run()


def _assign_unknown(
    part: Subhistory, elements: Sequence[Element], empty: Sequence[int], unknown: Sequence[int]
) -> list[Element] | None:
    """Assign a dequeue of unknown outcome to each element that must have left the queue but was never returned."""
    later = sorted([(element.enqueue_call, element.dequeue_ret) for element in elements if element.dequeue >= 0] + [
        (part.call[i], part.ret[i]) for i in empty
    ])  # fmt: skip
    deadlines = list(accumulate((dequeue_ret for _, dequeue_ret in reversed(later)), min))[::-1]
    begins = [enqueue_call for enqueue_call, _ in later]
    assigned, due = [], []
    for element in elements:
        position = bisect_right(begins, element.enqueue_ret) if element.dequeue < 0 else len(later)
        if position < len(later):
            due.append((deadlines[position], element.enqueue, element))
        else:
            assigned.append(element)
    if len(due) > len(unknown):
        return None
    for (until, enqueue, element), dequeue in zip(sorted(due), unknown, strict=False):
        if part.call[dequeue] > until:
            return None
        assigned.append(
            Element(enqueue, dequeue, element.enqueue_call, element.enqueue_ret, part.call[dequeue], NEVER_RETURNED)
        )
    return assigned


def _tightened(element: Element) -> Element:
    """Narrow the two intervals, using the fact that the enqueue takes effect before the dequeue."""
    if element.enqueue_ret < element.dequeue_ret and element.enqueue_call < element.dequeue_call:
        return element
    return Element(
        element.enqueue,
        element.dequeue,
        element.enqueue_call,
        min(element.enqueue_ret, element.dequeue_ret),
        max(element.dequeue_call, element.enqueue_call),
        element.dequeue_ret,
    )


class _EmptyTimes:
    """The times at which the queue can be empty."""

    def __init__(self, elements: Iterable[Element]) -> None:
        self._begins: list[float] = []
        self._ends: list[float] = []
        for begin, end in sorted(
            (element.enqueue_ret, element.dequeue_call)
            for element in elements
            if element.enqueue_ret < element.dequeue_call
        ):
            if self._ends and begin < self._ends[-1]:
                self._ends[-1] = max(end, self._ends[-1])
            else:
                self._begins.append(begin)
                self._ends.append(end)

    def after(self, call: int) -> float:
        """Return the first time after `call` at which the queue can be empty. It lies between two event indices."""
        position = bisect_left(self._begins, call) - 1
        return (call if position < 0 else max(call, self._ends[position])) + 0.5


def _sort_elements(elements: list[Element]) -> list[Element] | None:
    """Sort the elements consistently with real time, or return None. Prefer the element whose dequeue returns first."""
    waiting = sorted(elements, key=lambda element: element.enqueue_call)
    by_enqueue = sorted(elements, key=lambda element: element.enqueue_ret, reverse=True)
    by_dequeue = sorted(elements, key=lambda element: element.dequeue_ret, reverse=True)
    placed = [False] * (max((element.enqueue for element in elements), default=0) + 1)
    ready: list[tuple[float, int, Element]] = []
    order: list[Element] = []
    position = 0
    while len(order) < len(elements):
        while placed[by_enqueue[-1].enqueue]:
            by_enqueue.pop()
        while placed[by_dequeue[-1].enqueue]:
            by_dequeue.pop()
        while position < len(waiting) and waiting[position].enqueue_call <= by_enqueue[-1].enqueue_ret:
            heappush(ready, (waiting[position].dequeue_ret, waiting[position].enqueue, waiting[position]))
            position += 1
        early = []
        while ready and ready[0][2].dequeue_call > by_dequeue[-1].dequeue_ret:
            early.append(heappop(ready))
        if not ready:
            return None
        chosen = heappop(ready)[2]
        for element in early:
            heappush(ready, element)
        placed[chosen.enqueue] = True
        order.append(chosen)
    return order


class _Schedule:
    """Interleaves the enqueues and dequeues of a sequence of elements."""

    def __init__(self, part: Subhistory, sequence: list[Element]) -> None:
        self._part = part
        self._sequence = sequence
        self._rank = [-1] * (len(part) + 1)
        for n, element in enumerate(sequence):
            self._rank[element.enqueue] = self._rank[element.dequeue] = n
        self._called = [False] * (len(part) + 1)
        self._tail = self._head = 0
        self._order: list[int] = []

    def run(self) -> list[int] | None:
        part = self._part
        used = [i for i in range(len(part)) if self._rank[i] >= 0]
        waiting = used[::-1]
        for i in sorted(used, key=part.ret.__getitem__):
            while waiting and part.call[waiting[-1]] < part.ret[i]:
                self._called[waiting.pop()] = True
            self._drain()
            if part.ret[i] < NEVER_RETURNED and not self._extend_to(i):
                return None
        return self._order

    def _extend_to(self, i: int) -> bool:
        """Extend the order until it contains operation i. Return False if that is impossible."""
        n = self._rank[i]
        while self._tail <= n:
            element = self._sequence[self._tail]
            if not self._called[element.enqueue] or (element.enqueue == element.dequeue and self._head < self._tail):
                return False
            self._order.append(element.enqueue)
            self._tail += 1
            self._head += element.enqueue == element.dequeue  # a dummy element leaves at once
            self._drain()
        return i != self._sequence[n].dequeue or self._head > n

    def _drain(self) -> None:
        """Dequeue from the head as long as the matching dequeue has been called."""
        while self._head < self._tail and self._called[self._sequence[self._head].dequeue]:
            self._order.append(self._sequence[self._head].dequeue)
            self._head += 1
