"""Matches each transaction's register reads with their writers, and infers the order of each register's versions.

A `txn` is the index of a transaction, or -1 for none. A step is ("r" or "w", key, value).
"""

import json
from bisect import bisect_right
from collections.abc import Hashable, Iterator, Sequence

from sim.checks.notation import format_datum, format_name
from sim.checks.transactions.anomaly import Anomaly, AssumedOrder, Edge
from sim.checks.transactions.registers import RegisterKey
from sim.checks.transactions.transaction import Transaction
from sim.checks.transactions.versions import INITIAL, Versions, transaction_name, which_committed
from sim.checks.values import strict_key  # 1, True and 1.0 get different keys

Keys = dict[Hashable, RegisterKey]
ExternalReads = dict[Hashable, list[tuple[int, int]]]
"""One transaction's reads, except those that saw its own writes: key -> list of (version, step number)."""


def read_registers(
    transactions: Sequence[Transaction], initial: object, assumptions: Sequence[AssumedOrder]
) -> Versions:
    """Infer the versions of all registers, and find the anomalies that need no cycle search.

    `initial` is the value of an unwritten register. `assumptions` lists what the inference may rely on: the data,
    session order, real-time order.
    """
    keys: Keys = {}
    anomalies: dict[tuple[str, Hashable], Anomaly] = {}
    for txn, transaction in enumerate(transactions):
        last = _last_writes(transaction)
        for number, (kind, name, value) in enumerate(transaction.steps):
            key_id = strict_key(name)
            if key_id not in keys:
                keys[key_id] = RegisterKey(name, initial)
            if kind == "w":
                keys[key_id].write(txn, value, last=last[key_id] == number)
    external_reads = [
        _external_reads(transactions, txn, keys, anomalies) if transaction.outcome == "ok" else {}
        for txn, transaction in enumerate(transactions)
    ]
    writers = (key.writer_of[version] for key in keys.values() for _, version, _ in key.reads)
    is_committed = which_committed(transactions, (writer for writer in writers if writer >= 0))
    for key in keys.values():
        key.drop_uncommitted(is_committed)
        for txn in key.last_version_of:
            key.order_after(INITIAL, txn)  # the write of `txn` follows the initial version
    for txn, reads in enumerate(external_reads):
        _order_by_reads(transactions[txn], txn, reads, keys, transactions)
    for assumption in assumptions:
        if assumption is not AssumedOrder.DATA:
            _order_by_time(transactions, external_reads, keys, assumption)
    repeated = sum(len(key.repeated_versions) for key in keys.values())
    notes = (f"{repeated:,} values were written several times: their reads give no dependencies",) if repeated else ()
    return Versions(dict(keys), tuple(anomalies.values()), notes)


def _last_writes(transaction: Transaction) -> dict[Hashable, int]:
    """Key -> number of the last step that wrote it."""
    return {strict_key(name): number for number, (kind, name, _) in enumerate(transaction.steps) if kind == "w"}


def _external_reads(
    transactions: Sequence[Transaction], txn: int, keys: Keys, anomalies: dict[tuple[str, Hashable], Anomaly]
) -> ExternalReads:
    """Return a transaction's external reads. Add impossible reads to `anomalies`."""
    reader = transaction_name(transactions, txn)
    external_reads: ExternalReads = {}
    known: dict[Hashable, int] = {}
    own_writes: set[tuple[Hashable, int]] = set()
    for number, (kind, name, value) in enumerate(transactions[txn].steps):
        key_id = strict_key(name)
        key, version = keys[key_id], keys[key_id].version(value)
        if kind == "w":
            known[key_id] = version
            own_writes.add((key_id, version))
            continue
        expected = known.get(key_id, version)
        if version == expected and (key_id, version) in own_writes:
            continue
        if version != expected:
            after = f"given its own earlier steps it should have seen {key.format_version(expected)}"
            text = f"{reader} read {format_name(name)} as {format_datum(value)}, but {after}"
            anomalies.setdefault(("internal", key_id), Anomaly("internal", (txn,), (name,), text))
        known[key_id] = version
        if version in key.repeated_versions:
            continue  # the value does not identify its writer
        key.reads.append((txn, version, number))
        external_reads.setdefault(key_id, []).append((version, number))
        anomaly = _wrong_source(transactions, txn, key, version, before_own_write=(key_id, version) not in own_writes)
        if anomaly is not None:
            anomalies.setdefault((anomaly.name, key_id), anomaly)
    return external_reads


def _wrong_source(
    transactions: Sequence[Transaction], txn: int, key: RegisterKey, version: int, *, before_own_write: bool
) -> Anomaly | None:
    """Return an anomaly if the version is unwritten, aborted, intermediate, or the reader's own later write."""
    writer = key.writer_of[version]
    sentence = f"{transaction_name(transactions, txn)} read {key.label} as {key.format_version(version)}"
    if version == INITIAL:
        return None
    if writer < 0:
        hint = f"if that is the registers' initial value, pass --initial {json.dumps(key.values[version], default=str)}"
        return Anomaly("thin-air", (txn,), (key.name,), f"{sentence}, which nobody wrote", hint=hint)
    other = transaction_name(transactions, writer)
    if transactions[writer].outcome == "fail":
        return Anomaly("G1a", (writer, txn), (key.name,), f"{sentence}, which {other} wrote before it aborted")
    if writer == txn:
        return (
            Anomaly("future-read", (txn,), (key.name,), f"{sentence} before it wrote that itself")
            if before_own_write
            else None
        )
    if key.last_version_of[writer] != version:
        last = key.format_version(key.last_version_of[writer])
        return Anomaly("G1b", (writer, txn), (key.name,), f"{sentence}, but {other} went on and wrote {last}")
    return None


def _order_by_reads(
    transaction: Transaction, txn: int, reads: ExternalReads, keys: Keys, transactions: Sequence[Transaction]
) -> None:
    """Infer version orders from one transaction's reads.

    Call the transaction T. There are two rules:
    1. If T read a key and then wrote it, T's version follows the version that T read.
    2. If T read from a transaction W, T must see all of W's writes. So on each key that W wrote, any other version that
       T read or wrote follows W's version.
    """
    last = _last_writes(transaction) if reads else {}
    sources: dict[int, None] = {}
    for key_id, versions in reads.items():
        for version, number in versions:
            if number < last.get(key_id, -1):
                keys[key_id].order_after(version, txn)
            writer = keys[key_id].writer_of[version]
            if writer >= 0 and writer != txn:
                sources[writer] = None
    for source in sources if len(reads) + len(last) > 1 else ():
        for key_id in _last_writes(transactions[source]):
            older = keys[key_id].last_version_of.get(source)
            if older is None:
                continue
            if key_id in last:
                keys[key_id].order_after(older, txn)
            for version, _ in reads.get(key_id, ()):
                writer = keys[key_id].writer_of[version]
                if writer not in (-1, source, txn):
                    keys[key_id].order_after(older, writer, Edge.INFERRED)  # holds only if reads are atomic


KeyAccess = tuple[int, int, int, int]
"""(call, return, first version, last version) of one transaction on one key."""


def _order_by_time(
    transactions: Sequence[Transaction], external_reads: Sequence[ExternalReads], keys: Keys, assumption: AssumedOrder
) -> None:
    """If transaction A returned before B was called, A's versions of a key come before B's."""
    accesses: dict[tuple[Hashable, str], list[KeyAccess]] = {}
    for txn, transaction in enumerate(transactions):
        client = transaction.client if assumption is AssumedOrder.SESSION else ""
        for key_id in dict.fromkeys((*external_reads[txn], *_last_writes(transaction))):
            wrote = keys[key_id].last_version_of.get(txn)
            versions = [version for version, _ in external_reads[txn].get(key_id, ())]
            if wrote is not None:
                versions.append(wrote)
            if versions:
                accesses.setdefault((key_id, client), []).append(
                    (transaction.call, transaction.ret, versions[0], versions[-1])
                )
    for (key_id, _), key_accesses in accesses.items():
        key = keys[key_id]
        for older, newer in _consecutive_versions(key_accesses):
            if older != newer and newer not in key.repeated_versions and key.writer_of[newer] >= 0:
                key.order_after(older, key.writer_of[newer], Edge.INFERRED, assumption)


def _consecutive_versions(accesses: Sequence[KeyAccess]) -> Iterator[tuple[int, int]]:
    """Yield (last version of A, first version of B) if B follows A and no transaction lies wholly between them."""
    calls = [call for call, _, _, _ in accesses]
    earliest_return = [ret for _, ret, _, _ in accesses]
    for i in range(len(earliest_return) - 2, -1, -1):
        earliest_return[i] = min(earliest_return[i], earliest_return[i + 1])
    for _, ret, _, last in accesses:
        begin = bisect_right(calls, ret)
        if begin < len(calls):
            for _, _, first, _ in accesses[begin : bisect_right(calls, earliest_return[begin])]:
                yield last, first
