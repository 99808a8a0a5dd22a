"""Finds fractured reads and lost updates in a history of transactions.

A read is fractured if the reader sees one write of a transaction W, but misses W's write to another key (Bailis and
others, "Scalable Atomic Visibility with RAMP Transactions", 2014). If the reader first sees a write of W and later
misses one, W was observed and then vanished. Monotonic atomic view forbids that ("Highly Available Transactions",
2013).
"""

from collections.abc import Container, Hashable, Iterator, Sequence
from typing import NamedTuple

from sim.checks.transactions.anomaly import Anomaly
from sim.checks.transactions.transaction import Transaction
from sim.checks.transactions.versions import VersionedKey, Versions, reads_by_transaction, transaction_name
from sim.checks.values import strict_key  # 1, True and 1.0 get different keys


class _Read(NamedTuple):
    key: VersionedKey
    version: int
    step: int  # the read's position within its transaction


def find_fractured(
    transactions: Sequence[Transaction], versions: Versions, candidates: Container[int]
) -> Iterator[Anomaly]:
    """Yield the first fractured read and the first vanishing transaction.

    Only the `candidates` are examined: the transactions that lie on a dependency cycle.
    """
    unreported = ["fractured-read", "observed-transaction-vanishes"]
    for txn, reads in reads_by_transaction(versions.keys.values(), candidates).items():
        sources: dict[int, _Read] = {}  # writer -> the first read that saw one of its writes
        for key, version, step in reads:
            writer = key.writer_of[version]
            if writer >= 0 and writer != txn and (writer not in sources or step < sources[writer].step):
                sources[writer] = _Read(key, version, step)
        by_key: dict[Hashable, list[_Read]] = {}
        for read in map(_Read._make, reads):
            by_key.setdefault(strict_key(read.key.name), []).append(read)
        for writer, source in sources.items():
            # A step is (kind, key, value).
            wrote = dict.fromkeys(strict_key(step[1]) for step in transactions[writer].steps if step[0] != "r")
            for old in (read for key_id in wrote for read in by_key.get(key_id, ())):
                vanished = old.step > source.step
                name = "observed-transaction-vanishes" if vanished else "fractured-read"
                if (
                    name in unreported
                    and (vanished or old.key is not source.key)
                    and old.key.is_older_than_write(old.version, writer)
                ):
                    unreported.remove(name)
                    yield _fractured(transactions, name, txn, writer, source, old)
                    if not unreported:
                        return


def _fractured(
    transactions: Sequence[Transaction],
    name: str,
    txn: int,
    writer: int,
    source: _Read,
    old: _Read,
) -> Anomaly:
    reader, other = transaction_name(transactions, txn), transaction_name(transactions, writer)
    text = (
        f"{reader} read {source.key.label} as {source.key.format_version(source.version)}, which {other} wrote, "
        f"but {old.key.label} as {old.key.format_version(old.version)}, from before {other} wrote there"
    )
    keys = tuple(dict.fromkeys((source.key.name, old.key.name)))
    return Anomaly(name, (txn, writer), keys, text)


def find_lost_updates(
    transactions: Sequence[Transaction], versions: Versions, candidates: Container[int]
) -> Iterator[Anomaly]:
    """Yield the first lost update of each key: two completed transactions read one version, and both wrote the key."""
    for key in versions.keys.values():
        if not key.has_version_order:
            continue
        last = {txn: version for txn, version, _ in key.reads if txn in candidates and key.wrote(txn)}
        first: dict[int, int] = {}
        for txn, version in last.items():
            if first.setdefault(version, txn) != txn:
                txns = (first[version], txn)
                yield _lost(transactions, key, version, txns)
                break


def _lost(transactions: Sequence[Transaction], key: VersionedKey, version: int, txns: tuple[int, int]) -> Anomaly:
    first, second = (transaction_name(transactions, txn) for txn in txns)
    text = (
        f"{first} and {second} both read {key.label} as {key.format_version(version)} and "
        "then wrote to it; the second writer should have seen the first write"
    )
    return Anomaly("lost-update", txns, (key.name,), text)
