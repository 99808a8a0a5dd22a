"""Finds a short cycle of each class in the dependency graph of transactions.

Adya, "Weak Consistency" (1999), chapter 4; Kingsbury and Alvaro (2020), section 4. The classes, the worst first:

1. G0: only write-write dependencies.
2. G1c: write-write and write-read dependencies.
3. G-single: one anti-dependency. G-nonadjacent: several, but no two in a row.
4. G2: two anti-dependencies in a row.

Strongly connected components decide in linear time whether there is a cycle of a class. A breadth-first search then
finds one.

Snapshot isolation forbids the third class (Cerone and Gotsman, "Analysing Snapshot Isolation", 2016). To find that
class, the search gives each transaction a second node. Other edges enter a second node, which leads on to the first
node. An anti-dependency leaves a second node and enters a first node. So no path has two anti-dependencies in a row.
"""

from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from functools import cached_property

from sim.checks.components import Edges, label_cyclic_components, topological_order
from sim.checks.transactions.anomaly import AssumedOrder, Edge
from sim.checks.transactions.graph import Graph, comes_before
from sim.checks.transactions.paths import Hop, Paths
from sim.checks.transactions.transaction import Transaction

G0, G1C, G_NONADJACENT, G2 = range(4)
"""The classes of cycles, the worst first. G_NONADJACENT includes G-single."""

EDGE_TYPES_OF_CLASS = {
    G0: (Edge.WW, Edge.ORDER),
    G1C: (Edge.WW, Edge.WR, Edge.ORDER),
    G_NONADJACENT: (Edge.WW, Edge.WR, Edge.INFERRED, Edge.ORDER),
    G2: tuple(Edge),
}
"""G_NONADJACENT also allows anti-dependencies (RW), but no two in a row.

ORDER is session or real-time order. INFERRED is a version order that holds only if reads never go backwards.
"""


ClassifiedCycle = tuple[int, list[Hop], Hashable]
"""(class, cycle, key). The key is set only if two transactions of the cycle wrote that key in an unknown order.

Each `Hop` of the cycle is (transaction, next transaction, whether the edge is an anti-dependency).
"""


class Cycles:
    """Searches a graph for cycles. Once a cycle is found, `steps_max` limits the search for a shorter one.

    `unordered_writers` lists, by key, the writers whose order is unknown.
    """

    def __init__(
        self,
        graph: Graph,
        transactions: Sequence[Transaction],
        unordered_writers: Sequence[tuple[Hashable, Sequence[int]]],
        steps_max: int,
        check_budget: Callable[[], None],
    ) -> None:
        self._unordered_writers = unordered_writers
        self._graph = graph
        self._transactions = transactions
        self._paths = Paths(graph, steps_max, check_budget)
        self._check_budget = check_budget

    def find(self, assumption: AssumedOrder, worse_than: int) -> Iterator[ClassifiedCycle]:
        """Yield a cycle of each class that is worse than the class `worse_than`.

        `assumption` says what edges may rely on: the data alone, session order or real-time order.
        """
        all_edges = self._graph.successors(EDGE_TYPES_OF_CLASS[G2], assumption) if worse_than > G_NONADJACENT else []
        component_of = label_cyclic_components(all_edges, self._check_budget)  # 0 for a node on no cycle
        if worse_than > G_NONADJACENT and not any(component_of):
            return
        found_worse = False
        for cycle_class, hops in self._find_severe(assumption, worse_than):
            found_worse = True
            yield cycle_class, hops, None
        self._paths.steps_left = self._paths.steps_max
        if not found_worse and worse_than > G_NONADJACENT:
            yield from self._find_concurrent_writes(component_of, assumption)
        if worse_than > G2:
            match = self._find_g2(all_edges, component_of, assumption, only_g2=not found_worse)
            if match is not None:
                yield G2, match, None

    def find_stale_pair(self, assumption: AssumedOrder) -> list[Hop] | None:
        """Find a transaction that missed a write, although the writer had returned before its call."""
        return self._find_order_violation(self._paths.edges_of_types((Edge.RW,), assumption), assumption, rw=True)

    def _find_order_violation(
        self, links: Iterable[tuple[int, int]], assumption: AssumedOrder, *, rw: bool
    ) -> list[Hop] | None:
        """Find an edge that contradicts session or real-time order, and so closes a cycle of two transactions."""
        # Nodes below `transaction_count` are transactions. The others are helpers that only reduce the number of edges.
        transactions, transaction_count = self._transactions, self._graph.transaction_count
        pairs = (
            (a, b)
            for a, b in links
            if a < transaction_count
            and b < transaction_count
            and comes_before(transactions[b], transactions[a], assumption)
        )
        match = next(pairs, None)
        return None if match is None else [(*match, rw), (match[1], match[0], False)]

    @cached_property
    def _has_g0_or_g1c(self) -> bool:
        """Whether the graph with all edges has a G0 or G1c cycle. If not, weaker assumptions cannot give one."""
        flow = self._graph.successors(EDGE_TYPES_OF_CLASS[G1C], AssumedOrder.REALTIME)
        return len(topological_order(flow)) < len(flow)

    def _find_severe(self, assumption: AssumedOrder, worse_than: int) -> Iterator[tuple[int, list[Hop]]]:
        """Yield cycles of the classes G0, G1C and G_NONADJACENT."""
        flow = self._graph.successors(EDGE_TYPES_OF_CLASS[G1C], assumption) if self._has_g0_or_g1c else []
        component_of = label_cyclic_components(flow, self._check_budget)
        searches: tuple[tuple[int, bool, Callable[[], list[Hop] | None]], ...] = (
            (G0, any(component_of), lambda: self._find_g0(assumption)),
            (G1C, any(component_of), lambda: self._find_cycle_through(flow, component_of, Edge.WR, assumption)),
            (G_NONADJACENT, True, lambda: self._find_nonadjacent(assumption)),
            (
                G_NONADJACENT,
                any(self._paths.edges_of_types((Edge.INFERRED,), assumption)),
                lambda: self._find_inferred(assumption),
            ),
        )
        for cycle_class, possible, search in searches:
            self._paths.steps_left = self._paths.steps_max
            hops = search() if possible and cycle_class < worse_than else None
            if hops is not None:
                yield cycle_class, hops

    def _find_concurrent_writes(
        self, component_of: Sequence[int], assumption: AssumedOrder
    ) -> Iterator[ClassifiedCycle]:
        """Find two concurrent writers of one key: each began before the other committed.

        Snapshot isolation forbids this, whichever of the two writes came first.
        """
        successors = self._paths.with_second_nodes(EDGE_TYPES_OF_CLASS[G_NONADJACENT], assumption)
        second_node_offset = self._graph.node_count
        for name, txns in self._unordered_writers:
            groups: dict[int, list[int]] = {}
            for txn in txns:
                if component_of[txn]:
                    groups.setdefault(component_of[txn], []).append(txn)
            for group in groups.values():
                reachable: dict[int, set[int]] = {}
                for writer in group if len(group) > 1 else ():
                    match = self._paths.reachable(writer + second_node_offset, successors).intersection(group)
                    other = next((other for other in reachable if other in match and writer in reachable[other]), None)
                    reachable[writer] = match
                    if other is not None:
                        directions = [(writer, other), (other, writer)]
                        yield (
                            G_NONADJACENT,
                            [hop for a, b in directions for hop in self._hops_between(a, b, successors)],
                            name,
                        )
                        return
                    if self._paths.steps_left <= 0:
                        return

    def _hops_between(self, start: int, goal: int, successors: Edges) -> list[Hop]:
        path = self._paths.path(start + self._graph.node_count, goal, successors, self._graph.transaction_count)
        return self._paths.hops(start, path or [], self._graph.node_count)

    def _find_g0(self, assumption: AssumedOrder) -> list[Hop] | None:
        successors = self._graph.successors(EDGE_TYPES_OF_CLASS[G0], assumption)
        return self._find_cycle_through(
            successors, label_cyclic_components(successors, self._check_budget), Edge.WW, assumption
        )

    def _find_cycle_through(
        self, successors: Edges, component_of: Sequence[int], wanted: Edge, assumption: AssumedOrder
    ) -> list[Hop] | None:
        """Find a cycle through an edge of type `wanted`."""
        starts = [
            (a, b)
            for a, b in self._paths.edges_of_types((wanted,), assumption)
            if component_of[a] and component_of[a] == component_of[b]
        ]
        return self._shortest(starts, successors, assumption, rw=False) if starts else None

    def _find_inferred(self, assumption: AssumedOrder) -> list[Hop] | None:
        """Find a cycle through an inferred version order, without anti-dependencies."""
        successors = self._graph.successors(EDGE_TYPES_OF_CLASS[G_NONADJACENT], assumption)
        return self._find_cycle_through(
            successors, label_cyclic_components(successors, self._check_budget), Edge.INFERRED, assumption
        )

    def _find_nonadjacent(self, assumption: AssumedOrder) -> list[Hop] | None:
        """Find a cycle without adjacent anti-dependencies, preferably with a single one."""
        successors = self._paths.with_second_nodes(EDGE_TYPES_OF_CLASS[G_NONADJACENT], assumption)
        second_node_offset = self._graph.node_count
        component_of = label_cyclic_components(successors, self._check_budget)
        links = self._paths.edges_of_types((Edge.RW,), assumption)
        starts = [
            (a, b)
            for a, b in links
            if a < self._graph.transaction_count and 0 < component_of[a + second_node_offset] == component_of[b]
        ]
        if not starts:
            return None
        direct = [(a, b) for a, b in starts if b < self._graph.transaction_count]
        single = self._shortest(
            direct, self._graph.successors(EDGE_TYPES_OF_CLASS[G_NONADJACENT], assumption), assumption, rw=True
        )
        return single or self._shortest(starts, successors, assumption, rw=True, second_node_offset=second_node_offset)

    def _find_g2(
        self, successors: Edges, component_of: Sequence[int], assumption: AssumedOrder, *, only_g2: bool
    ) -> list[Hop] | None:
        """Find a cycle with adjacent anti-dependencies. `only_g2` says that the graph has no other cycles."""
        starts = [
            (a, b)
            for a, b in self._paths.edges_of_types((Edge.RW,), assumption)
            if component_of[a] and component_of[a] == component_of[b]
        ]
        rw_successors: dict[int, list[int]] = {}
        for a, b in starts:
            rw_successors.setdefault(a, []).append(b)
        linked = dict.fromkeys(starts)
        mutual = next(((a, b) for a, b in starts if (b, a) in linked), None)
        if mutual is not None:
            a, b = mutual
            return [(a, b, True), (b, a, True)]
        starts = [(a, b) for a, b in starts if a < self._graph.transaction_count]
        if only_g2:
            return self._shortest(starts, successors, assumption, rw=True) if starts else None
        best: list[Hop] | None = None
        for a, b in starts:
            for c in rw_successors.get(b, ()) if b < self._graph.transaction_count else ():
                if self._paths.steps_left <= 0:
                    return best
                path = self._paths.path(
                    c, a, successors, len(best) - 3 if best else self._graph.transaction_count, avoid=b
                )
                if path is not None:
                    best = [(a, b, True), (b, c, True), *self._paths.hops(c, path, second_node_offset=0)]
        return best

    def _shortest(
        self,
        starts: Sequence[tuple[int, int]],
        successors: Edges,
        assumption: AssumedOrder,
        *,
        rw: bool,
        second_node_offset: int = 0,
    ) -> list[Hop] | None:
        """Find a short cycle through one of the edges `starts`."""
        best = self._find_order_violation(starts, assumption, rw=rw)
        if best is not None:
            return best
        for a, b in starts:
            path = self._paths.path(
                b, a + second_node_offset, successors, len(best) - 2 if best else self._graph.transaction_count
            )
            if path is not None:
                best = self._paths.hops(a, [b, *path], second_node_offset)
                best[0] = (best[0][0], best[0][1], rw)
            if self._paths.steps_left <= 0 or (best is not None and len(best) == 2):
                break
        return best
