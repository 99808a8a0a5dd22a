"""Breadth-first search in the dependency graph of transactions. Only transactions count towards a path's length.

Nodes below `graph.transaction_count` are transactions. The next nodes, below `graph.node_count`, are helpers that only
reduce the number of edges. Any higher node is the second node of a transaction (see `Paths.with_second_nodes`).
"""

from collections.abc import Callable, Collection, Iterator, Sequence

from sim.checks.components import Edges
from sim.checks.transactions.anomaly import AssumedOrder, Edge
from sim.checks.transactions.graph import Graph

Hop = tuple[int, int, bool | None]
"""(transaction, next transaction, whether the edge is an anti-dependency). None means that it may be of any type."""


class Paths:
    """Finds shortest paths. Each search subtracts its work from `steps_left`."""

    def __init__(self, graph: Graph, steps_max: int, check_budget: Callable[[], None]) -> None:
        self.graph = graph
        self.steps_max = steps_max
        self.steps_left = steps_max
        self.check_budget = check_budget

    def path(self, start: int, goal: int, successors: Edges, limit: int, avoid: int = -1) -> list[int] | None:
        """Return a shortest path of at most `limit` transactions, without `start`, or None."""
        if start == goal:
            return []
        transaction_count, node_count = self.graph.transaction_count, self.graph.node_count
        parent = {start: -1, avoid: -1}
        level, length = [start], 0
        while level and length <= limit:
            for node in level:  # grows: a step to a helper, or between the two nodes of a transaction, is free
                for successor in successors[node]:
                    if successor not in parent and (
                        transaction_count <= successor < node_count or node - node_count == successor
                    ):
                        parent[successor] = node
                        level.append(successor)
            if goal in parent:
                return _trace_back(parent, start, goal)
            self.check_budget()
            next_level = []
            for node in level if length < limit else ():
                self.steps_left -= 1 + len(successors[node])
                for successor in successors[node]:
                    if successor not in parent:
                        parent[successor] = node
                        next_level.append(successor)
            level, length = next_level, length + 1
        return None

    def reachable(self, start: int, successors: Edges) -> set[int]:
        """Return all nodes that are reachable from `start`."""
        visited, queue = {start}, [start]
        for node in queue:  # grows
            unvisited = [successor for successor in successors[node] if successor not in visited]
            self.steps_left -= 1 + len(successors[node])
            visited.update(unvisited)
            queue += unvisited
        self.check_budget()
        return visited

    def hops(self, start: int, path: Sequence[int], second_node_offset: int) -> list[Hop]:
        """Convert a path to hops between transactions, skipping helper nodes.

        `second_node_offset` is the offset of the second nodes, or 0 if the graph has none.
        """
        hops: list[Hop] = []
        current = start
        for node in path:
            if self.graph.transaction_count <= node < self.graph.node_count:
                continue
            txn = node - second_node_offset if node >= self.graph.node_count else node
            if txn != current:
                hops.append((current, txn, node < self.graph.transaction_count if second_node_offset else None))
                current = txn
        return _without_loop(hops)

    def edges_of_types(self, kinds: Collection[Edge], assumption: AssumedOrder) -> Iterator[tuple[int, int]]:
        """Yield the edges of these types that rely at most on `assumption`: the data, session order or real time."""
        for (edge, assumed), (sources, targets) in self.graph.links.items():
            if edge in kinds and assumed <= assumption:
                yield from zip(sources, targets, strict=True)

    def with_second_nodes(self, kinds: Collection[Edge], assumption: AssumedOrder) -> Edges:
        """Return a graph in which no path has two anti-dependencies in a row.

        Each transaction gets a second node, `node + node_count`. Anti-dependencies leave only the second node and
        enter only the first.
        """
        transaction_count, node_count = self.graph.transaction_count, self.graph.node_count
        successors: Edges = [[] for _ in range(node_count)]
        successors += ([node] for node in range(transaction_count))
        for a, b in self.edges_of_types(kinds, assumption):
            successors[a].append(b + node_count if b < transaction_count else b)
        for a, b in self.edges_of_types((Edge.RW,), assumption):
            successors[a + node_count if a < transaction_count else a].append(b)
        return successors


def _trace_back(parent: dict[int, int], start: int, goal: int) -> list[int]:
    path = [goal]
    while parent[path[-1]] != start:
        path.append(parent[path[-1]])
    return path[::-1]


def _without_loop(hops: list[Hop]) -> list[Hop]:
    """Return the inner cycle if the hops visit a transaction twice, and otherwise all hops."""
    seen: dict[int, int] = {}
    for i, (txn, _, _) in enumerate(hops):
        if txn in seen:
            return hops[seen[txn] : i]
        seen[txn] = i
    return hops
