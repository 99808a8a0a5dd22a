"""Infers the version order of each append-only list from its longest read, for the isolation check.

Kingsbury and Alvaro, "Elle: Inferring Isolation Anomalies from Experimental Observations" (2020), section 4. Lists only
grow, so an element that no read shows was appended after all elements that were read.

A `txn` is the index of a transaction, or -1 for none.
"""

from collections.abc import Hashable, Iterator, Sequence

from sim.checks.notation import format_datum
from sim.checks.transactions.anomaly import Anomaly, AssumedOrder, Edge
from sim.checks.transactions.direct import find_anomalies_without_cycle
from sim.checks.transactions.internal import external_list_reads
from sim.checks.transactions.transaction import List, Transaction, as_list, format_read
from sim.checks.transactions.versions import VersionEdge, VersionedKey, Versions, transaction_name, which_committed
from sim.checks.values import strict_key  # 1, True and 1.0 get different keys


class ListKey(VersionedKey):
    """One list. Version n is the list of its first n elements.

    writers: element -> (transaction, whether it is that transaction's last append to the list).
    multiple_appends: transaction -> its elements in their order, for transactions that appended several.
    observed_lists: (transaction, list without what the reader itself had appended, number of the step).
    """

    def __init__(self, name: Hashable) -> None:
        self.name = name
        self.has_version_order = True
        self.writers: dict[Hashable, tuple[int, bool]] = {}
        self.multiple_appends: dict[int, List] = {}
        self.observed_lists: list[tuple[int, List, int]] = []
        self.longest_read: List = ()
        self.reads = []
        self.writer_of = [-1]
        self.unread_writers: list[int] = []
        """The committed transactions with an append that was never read."""
        self._last: dict[int, int] = {}  # writer -> the last version that it wrote

    def order_versions(self, aborted: Sequence[bool]) -> None:
        """Find the order of versions, and whether all reads agree with it."""
        longest_read = self.longest_read = max((value for _, value, _ in self.observed_lists), key=len, default=())
        writers = (self.writers.get(element, (-1, False))[0] for element in longest_read)
        self.writer_of = [-1, *(-1 if writer >= 0 and aborted[writer] else writer for writer in writers)]
        self.reads = [(txn, len(value), step) for txn, value, step in self.observed_lists]
        self.has_version_order = self.has_version_order and not any(
            longest_read[: len(value)] != value for _, value, _ in self.observed_lists
        )
        self._last = {writer: version for version, writer in enumerate(self.writer_of)}

    def order_unread(self, is_committed: Sequence[bool]) -> None:
        """Order the committed appends that were never read: they follow all appends that were read."""
        if len(self.writers) == len(self.longest_read):
            return
        shown = frozenset(self.longest_read)
        unread = dict.fromkeys(txn for element, (txn, _) in self.writers.items() if element not in shown)
        self.unread_writers = [txn for txn in unread if is_committed[txn]]
        self._last.update(dict.fromkeys(self.unread_writers, len(self.longest_read) + 1))

    def observed_writers(self) -> Iterator[int]:
        lists = (self.longest_read,) if self.has_version_order else (value for _, value, _ in self.observed_lists)
        return (self.writers[element][0] for value in lists for element in value if element in self.writers)

    def version_edges(self) -> Iterator[VersionEdge]:
        """Yield the version order as (version, writers of the next version, edge type, what the edge relies on)."""
        writer_of = self.writer_of
        for version in range(1, len(writer_of)):
            writer = writer_of[version]
            if writer >= 0:
                yield version - 1, (writer,), Edge.WW, AssumedOrder.DATA
        if self.unread_writers:
            yield len(self.longest_read), self.unread_writers, Edge.WW, AssumedOrder.DATA

    def is_older_than_write(self, version: int, writer: int) -> bool:
        """Return whether a version is older than the writer's last append."""
        return self._last.get(writer, 0) > version

    def unordered_writers(self) -> Sequence[int]:
        return self.unread_writers if self.has_version_order else ()

    def wrote(self, txn: int) -> bool:
        return txn in self._last

    def format_version(self, version: int) -> str:
        return format_read(self.longest_read[:version])

    def explain_edge(self, before: str, after: str, edge: Edge, version: int, writer: int) -> str:
        longest_read = self.longest_read
        if edge is Edge.WR:
            return f"{after} read {before}'s {format_datum(longest_read[version - 1])} in {self.label}."
        if edge is Edge.RW:
            return f"{before} read {self.label} as {self.format_version(version)} and so missed what {after} appended."
        last = f"right behind {before}'s {format_datum(longest_read[version - 1])}"
        if version < len(longest_read):
            return f"{self.label} shows {after}'s {format_datum(longest_read[version])} {last}."
        lost = next(
            element for element, (txn, _) in self.writers.items() if txn == writer and element not in longest_read
        )
        previous = longest_read[version - 1]
        unread = f"no read of {self.label} shows {after}'s {format_datum(lost)}"
        return f"{unread}, so it came after {before}'s {format_datum(previous)}."


def read_lists(transactions: Sequence[Transaction]) -> Versions:
    """Infer the versions of all lists, and find the anomalies that need no cycle search."""
    keys: dict[Hashable, ListKey] = {}
    anomalies: list[Anomaly] = []
    for txn, transaction in enumerate(transactions):
        steps = transaction.steps
        if len(steps) > 1 and len({step[1] for step in steps}) < len(steps):
            _add_repeated_key_steps(keys, transactions, txn, anomalies)
            continue
        for number, (kind, name, value) in enumerate(steps):
            key = _get_or_add_key(keys, name)
            if kind == "append":
                _append(key, transactions, txn, value, anomalies, last=True)
            elif transaction.outcome == "ok":
                key.observed_lists.append((txn, as_list(value), number))
    aborted = [transaction.outcome == "fail" for transaction in transactions]
    for key in keys.values():
        key.order_versions(aborted)
    is_committed = which_committed(transactions, (writer for key in keys.values() for writer in key.observed_writers()))
    for key in keys.values():
        key.order_unread(is_committed)
        anomalies += find_anomalies_without_cycle(transactions, key)
    count = sum(not key.has_version_order for key in keys.values())
    notes = (
        (f"{count:,} of {len(keys):,} keys have no consistent version order and gave no dependencies",) if count else ()
    )
    return Versions(dict(keys), tuple(anomalies), notes)


def _add_repeated_key_steps(
    keys: dict[Hashable, ListKey], transactions: Sequence[Transaction], txn: int, anomalies: list[Anomaly]
) -> None:
    """Add a transaction that has several steps on one key."""
    steps_of: dict[Hashable, list[tuple[int, str, object]]] = {}
    for number, (kind, name, value) in enumerate(transactions[txn].steps):
        steps_of.setdefault(strict_key(name), []).append((number, kind, value))
        _get_or_add_key(keys, name)
    for code, steps in steps_of.items():
        key = keys[code]
        elements = [value for _, kind, value in steps if kind == "append"]
        appends = tuple(map(strict_key, elements))
        for count, element in enumerate(elements, 1):
            _append(key, transactions, txn, element, anomalies, last=count == len(appends))
        if len(appends) > 1:
            key.multiple_appends[txn] = appends
        if transactions[txn].outcome == "ok":
            reads = external_list_reads(transactions, txn, key.name, steps, appends, anomalies)
            key.observed_lists += ((txn, value, number) for value, number in reads)


def _append(
    key: ListKey,
    transactions: Sequence[Transaction],
    txn: int,
    element: object,
    anomalies: list[Anomaly],
    *,
    last: bool,
) -> None:
    code = strict_key(element)
    other = key.writers.get(code)
    if other is None:
        key.writers[code] = (txn, last)
        return
    key.has_version_order = False
    first, second = transaction_name(transactions, other[0]), transaction_name(transactions, txn)
    appenders = f"{first} and {second} both" if other[0] != txn else f"{first} twice"
    sentence = f"{appenders} appended {format_datum(element)} to {key.label}, whose elements must be unique"
    anomalies.append(Anomaly("duplicate-append", tuple(dict.fromkeys((other[0], txn))), (key.name,), sentence))


def _get_or_add_key(keys: dict[Hashable, ListKey], name: Hashable) -> ListKey:
    code = strict_key(name)
    key = keys.get(code)
    if key is None:
        key = keys[code] = ListKey(name)
    return key
