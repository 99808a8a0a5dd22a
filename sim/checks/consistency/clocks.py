"""Computes the causal order of a history's reads and writes (accesses), with one vector clock for each access.

A write of unknown outcome might take effect late, so it is not ordered before the later accesses of its session. Each
such write would therefore need a clock component of its own. Instead, a bit set beside each clock tracks these writes.
That keeps the total size at O(n x sessions).
"""

from collections.abc import Iterable

from sim.checks.components import Edges, cyclic_components, topological_order
from sim.checks.consistency.accesses import Accesses

Clock = list[int]
"""For each session, how many of its accesses are in the causal past. An access counts as part of its own past."""


class VectorClocks:
    """The transitive closure of session order and reads-from. Accesses are identified by their position.

    If the relation is cyclic, `cycle` holds one cycle and no clocks are computed.
    """

    def __init__(self, accesses: Accesses) -> None:
        self._all = accesses.all
        self._session_predecessors = accesses.session_predecessors
        self.cycle: list[int] = []
        order: Iterable[int] = range(len(accesses.all))
        # `read_from` is the position of the write that was read, or negative if there is no unique one.
        # The positions are already in topological order, unless a read saw a write that was called later.
        if any(access.read_from is not None and access.read_from > access.position for access in accesses.all):
            edges = direct_edges(accesses)
            groups = cyclic_components(edges, len(accesses.all))
            if groups:
                self.cycle = shortest_path(edges, groups[0][0], groups[0][0])
                return
            order = topological_order(edges)
        self._clocks: list[Clock] = [[]] * len(accesses.all)
        self._unknown_bits: list[int] = [0] * len(accesses.all)
        self._compute(order, accesses.session_count)

    def happens_before(self, first: int, other: int) -> bool:
        access = self._all[first]
        if access.unknown_write_bit >= 0:
            return bool(self._unknown_bits[other] >> access.unknown_write_bit & 1)
        return first != other and self._clocks[other][access.session] >= access.session_step

    def of(self, position: int) -> Clock:
        return self._clocks[position]

    def unknown_before(self, position: int) -> int:
        """The writes of unknown outcome before an access, as a set of bits."""
        return self._unknown_bits[position]

    def _compute(self, order: Iterable[int], sessions: int) -> None:
        clocks, unknown = self._clocks, self._unknown_bits
        for position in order:
            access = self._all[position]
            before, source = self._session_predecessors[position], access.read_from
            clock = clocks[before[0]].copy() if before else [0] * sessions
            bits = unknown[before[0]] if before else 0
            for other in before[1:]:
                clock = [a if a > b else b for a, b in zip(clock, clocks[other], strict=True)]
                bits |= unknown[other]
            if source is not None and source >= 0:
                clock = [a if a > b else b for a, b in zip(clock, clocks[source], strict=True)]
                unknown_write_bit = self._all[source].unknown_write_bit
                bits |= unknown[source] | (1 << unknown_write_bit if unknown_write_bit >= 0 else 0)
            if access.unknown_write_bit < 0:
                clock[access.session] = access.session_step
            clocks[position], unknown[position] = clock, bits


def direct_edges(accesses: Accesses) -> Edges:
    """Return the edges of session order and reads-from."""
    after: Edges = [[] for _ in accesses.all]
    for access in accesses.all:
        for before in accesses.session_predecessors[access.position]:
            after[before].append(access.position)
        if access.read_from is not None and access.read_from >= 0:
            after[access.read_from].append(access.position)
    return after


def shortest_path(edges: Edges, start: int, end: int) -> list[int]:
    """Return a shortest path of at least one edge, with both ends, or an empty list if there is none."""
    parent: dict[int, int] = {}
    queue = [start]
    for node in queue:  # grows while it is walked
        for after in edges[node]:
            if after not in parent:
                parent[after] = node
                queue.append(after)
        if end in parent:
            break
    if end not in parent:
        return []
    path = [end]
    while len(path) == 1 or path[-1] != start:
        path.append(parent[path[-1]])
    return path[::-1]
