"""The dependency graph of transactions (Adya 1999, section 4.2).

Nodes are numbered. The transactions come first. The remaining ones are helper nodes that keep the number of
edges linear. For example, a barrier node stands for an instant. Transactions that returned earlier point to the
barrier, and the barrier points to transactions that were called later.

An edge relies on the data alone, on session order, or on real-time order. `AssumedOrder` says which.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from itertools import pairwise

from sim.checks.components import Edges, label_cyclic_components
from sim.checks.transactions.anomaly import AssumedOrder, Edge
from sim.checks.transactions.transaction import Transaction
from sim.checks.transactions.versions import VersionedKey

_DIRECT_MAX = 4
"""If linking readers to writers directly takes more edges per transaction than this, helper nodes are used."""


Links = tuple[list[int], list[int]]
"""Edges as two columns: sources and targets."""


class Graph:
    """The edges between transactions, grouped by their type and by the order that they assume."""

    def __init__(self, transaction_count: int) -> None:
        self.transaction_count = transaction_count
        self.node_count = transaction_count
        self.links: dict[tuple[Edge, AssumedOrder], Links] = {}

    def edge_group(self, edge: Edge, assumption: AssumedOrder = AssumedOrder.DATA) -> Links:
        """Return the mutable columns of one group of edges."""
        return self.links.setdefault((edge, assumption), ([], []))

    def add_helper(self) -> int:
        self.node_count += 1
        return self.node_count - 1

    def prune_to_cycles(self, assumption: AssumedOrder, check_budget: Callable[[], None]) -> dict[int, None]:
        """Drop the edges that lie on no cycle. Return the transactions that lie on a cycle."""
        # Each node's strongly connected component, or 0 if it lies on no cycle.
        labels = label_cyclic_components(self.successors(tuple(Edge), assumption), check_budget)
        for sources, targets in self.links.values():
            kept = [i for i, a in enumerate(sources) if labels[a] and labels[a] == labels[targets[i]]]
            sources[:], targets[:] = [sources[i] for i in kept], [targets[i] for i in kept]
        return dict.fromkeys(txn for txn in range(self.transaction_count) if labels[txn])

    def successors(self, kinds: Collection[Edge], assumption: AssumedOrder) -> Edges:
        """Return the adjacency lists for edges of these types that assume at most `assumption`."""
        after: Edges = [[] for _ in range(self.node_count)]
        for (edge, assumed), (sources, targets) in self.links.items():
            if edge in kinds and assumed <= assumption:
                for a, b in zip(sources, targets, strict=True):
                    after[a].append(b)
        return after


def add_key_dependencies(graph: Graph, key: VersionedKey) -> None:
    """Add the dependencies of one key, unless its reads contradict each other."""
    if not key.has_version_order:
        return
    sources, targets = graph.edge_group(Edge.WR)
    writer_of = key.writer_of  # the committed writer of each version, or -1
    readers: dict[int, list[int]] = {}
    for txn, version, _ in key.reads:
        writer = writer_of[version]
        if writer >= 0 and writer != txn:
            sources.append(writer)
            targets.append(txn)
        readers.setdefault(version, []).append(txn)
    for version, next_writers, edge, assumption in key.version_edges():
        writer = writer_of[version]
        if writer >= 0:
            sources, targets = graph.edge_group(edge, assumption)
            for txn in next_writers:
                if txn != writer:
                    sources.append(writer)
                    targets.append(txn)
        if version in readers:
            _link_readers_to_writers(graph, readers[version], next_writers, graph.edge_group(Edge.RW, assumption))


def _link_readers_to_writers(graph: Graph, readers: Sequence[int], writers: Sequence[int], links: Links) -> None:
    """Link each reader to each writer except itself, through helper nodes if there are many of both."""
    sources, targets = links
    if len(readers) * len(writers) <= _DIRECT_MAX * (len(readers) + len(writers)):
        for reader in readers:
            for writer in writers:
                if writer != reader:
                    sources.append(reader)
                    targets.append(writer)
        return
    # The helper `first[i]` reaches writers 0 to i, and `last[i]` reaches writer i and all later ones. A reader that is
    # also writer i links to `first[i - 1]` and `last[i + 1]`, and so skips itself.
    first, last = ([graph.add_helper() for _ in writers] for _ in range(2))
    pairs = [*zip(first, writers, strict=True), *zip(last, writers, strict=True)]
    pairs += [(after, before) for before, after in pairwise(first)]
    pairs += pairwise(last)
    position = {writer: i for i, writer in enumerate(writers)}
    for reader in dict.fromkeys(readers):
        own_position = position.get(reader)
        if own_position is None:
            pairs.append((reader, last[0]))
            continue
        if own_position:
            pairs.append((reader, first[own_position - 1]))
        if own_position + 1 < len(writers):
            pairs.append((reader, last[own_position + 1]))
    for a, b in pairs:
        sources.append(a)
        targets.append(b)


def add_order_edges(
    graph: Graph, transactions: Sequence[Transaction], assumption: AssumedOrder, candidates: Iterable[int] | None = None
) -> None:
    """Add session order or real-time order among the `candidates` (default: all transactions).

    These orders put nothing after a transaction of unknown outcome, because it may take effect arbitrarily late.
    """
    chosen = range(len(transactions)) if candidates is None else candidates
    txns = [txn for txn in chosen if transactions[txn].outcome != "fail"]
    links = graph.edge_group(Edge.ORDER, assumption)
    if assumption is AssumedOrder.REALTIME:
        _add_barrier_chain(graph, transactions, txns, links)
    elif assumption is AssumedOrder.SESSION:
        clients: dict[str, list[int]] = {}
        for txn in txns:
            clients.setdefault(transactions[txn].client, []).append(txn)
        for session in clients.values():
            _add_barrier_chain(graph, transactions, session, links)


def _add_barrier_chain(graph: Graph, transactions: Sequence[Transaction], txns: Iterable[int], links: Links) -> None:
    """Add a barrier node after each group of consecutive returns, and link the barriers in a chain."""
    sources, targets = links
    barrier, needs_barrier = -1, True
    for txn, has_returned in _events(transactions, txns):
        if has_returned:
            if needs_barrier:
                last, barrier, needs_barrier = barrier, graph.add_helper(), False
                if last >= 0:
                    sources.append(last)
                    targets.append(barrier)
            sources.append(txn)
            targets.append(barrier)
        elif barrier >= 0:
            sources.append(barrier)
            targets.append(txn)
            needs_barrier = True


def _events(transactions: Sequence[Transaction], txns: Iterable[int]) -> Iterator[tuple[int, bool]]:
    """Return the calls and returns in order, as (transaction, whether it is a return)."""
    events = []
    for txn in txns:
        transaction = transactions[txn]
        events.append((transaction.call, txn, False))
        if transaction.outcome == "ok":
            events.append((transaction.ret, txn, True))
    events.sort()
    return ((txn, has_returned) for _, txn, has_returned in events)


def comes_before(transaction: Transaction, other: Transaction, assumption: AssumedOrder) -> bool:
    """Whether the order of sessions or of real time puts one transaction before another."""
    if (
        assumption is AssumedOrder.DATA
        or transaction.outcome != "ok"
        or other.outcome == "fail"
        or transaction.ret >= other.call
    ):
        return False
    return assumption is AssumedOrder.REALTIME or transaction.client == other.client
