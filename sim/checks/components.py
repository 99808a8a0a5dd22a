"""Strongly connected components and topological order of a directed graph. Checkers use them to find cycles."""

from collections.abc import Callable, Iterator

Edges = list[list[int]]
"""The successors of each node."""


def cyclic_components(edges: Edges, count: int) -> list[list[int]]:
    """Return the components that have a cycle. Each is a sorted list, without the nodes numbered `count` or higher."""
    candidates = _reachable_from_cycle(edges)
    return [
        group
        for component in _tarjan(edges, candidates)
        if (group := sorted(node for node in component if node < count))
    ]


def topological_order(edges: Edges) -> list[int]:
    """Return a topological order (Kahn 1962). Nodes in a cycle, or reachable from one, are left out."""
    degree = [0] * len(edges)
    for successors in edges:
        for node in successors:
            degree[node] += 1
    ready = [node for node, count in enumerate(degree) if not count]
    for node in ready:  # grows while it is walked
        for successor in edges[node]:
            degree[successor] -= 1
            if not degree[successor]:
                ready.append(successor)
    return ready


def _reachable_from_cycle(edges: Edges) -> list[bool]:
    candidates = [True] * len(edges)
    for node in topological_order(edges):
        candidates[node] = False
    return candidates


def _tarjan(edges: Edges, candidates: list[bool]) -> Iterator[list[int]]:
    """Yield the components of more than one node (Tarjan 1972), without recursion."""
    index: dict[int, int] = {}
    low: dict[int, int] = {}
    path: list[int] = []
    on_path: dict[int, None] = {}
    call_stack: list[tuple[int, Iterator[int]]] = []

    def enter(node: int) -> None:
        index[node] = low[node] = len(index)
        path.append(node)
        on_path[node] = None
        call_stack.append((node, iter(edges[node])))

    for root in range(len(edges)):
        if candidates[root] and root not in index:
            enter(root)
        while call_stack:
            node, successors = call_stack[-1]
            successor = next(
                (other for other in successors if candidates[other] and (other not in index or other in on_path)), -1
            )
            if successor >= 0 and successor not in index:
                enter(successor)
            elif successor >= 0:
                low[node] = min(low[node], index[successor])
            else:
                call_stack.pop()
                if call_stack:
                    low[call_stack[-1][0]] = min(low[call_stack[-1][0]], low[node])
                if low[node] == index[node]:
                    group = _pop_component(path, on_path, node)
                    if len(group) > 1:
                        yield group


def _pop_component(path: list[int], on_path: dict[int, None], node: int) -> list[int]:
    group: list[int] = []
    while not group or group[-1] != node:
        group.append(path.pop())
        del on_path[group[-1]]
    return group


def label_cyclic_components(edges: Edges, check_budget: Callable[[], None] = lambda: None) -> list[int]:
    """Return each node's component id (Tarjan 1972). Ids start at 1, and a node on no cycle gets 0.

    This is faster than `cyclic_components` on large graphs. `check_budget` is called periodically, and may raise to
    abort.
    """
    count = len(edges)
    low, labels = [0] * count, [0] * count
    path: list[int] = []
    entered = cycle_count = 0
    done = count + 1  # greater than any number in `low`, so an edge to a finished component changes nothing
    for root in range(count):
        if low[root] or not edges[root]:
            continue
        entered += 1
        low[root] = entered
        path.append(root)
        call_stack = [(root, entered, iter(edges[root]))]
        while call_stack:
            node, index, successors = call_stack[-1]
            least = low[node]
            for successor in successors:
                reached = low[successor]
                if not reached:
                    low[node] = least
                    entered += 1
                    if not entered & 0xFFFF:
                        check_budget()
                    low[successor] = entered
                    path.append(successor)
                    call_stack.append((successor, entered, iter(edges[successor])))
                    break
                if reached < least:
                    least = reached
            else:
                low[node] = least
                call_stack.pop()
                if least < index:
                    parent = call_stack[-1][0]
                    if least < low[parent]:
                        low[parent] = least
                elif path[-1] == node:
                    low[path.pop()] = done
                else:
                    cycle_count += 1
                    while low[node] != done:
                        member = path.pop()
                        low[member], labels[member] = done, cycle_count
    return labels
