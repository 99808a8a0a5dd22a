"""The check `kafka`, after Jepsen's: logs to which producers send records, and which consumers poll in order.

The kinds of anomaly have Jepsen's names, but for ``unexpected``. The prefix ``int-`` means within one operation.

| kind | meaning |
|---|---|
| inconsistent-offsets | one offset holds two values |
| duplicate | one value lies at two offsets |
| G1a, unexpected | a poll returned a record whose send failed, or that nobody sent |
| lost-write | nobody polled a committed record, but somebody polled a later one |
| precommitted-read, G1c | a transaction polled its own record; transactions polled each other's records |
| poll-skip, nonmonotonic-poll | a consumer passed over a record, or went back |
| nonmonotonic-send | a producer's later record lies before its earlier one |
| unseen | nobody polled an acknowledged record |

Kafka does not isolate the writes of transactions, so sends that interleave (G0, int-send-skip) are not looked for.
"""

from collections import Counter, defaultdict
from collections.abc import Hashable, Iterator
from graphlib import CycleError, TopologicalSorter
from typing import Self

from pydantic import StrictBool

from sim.checks.check import CheckContext
from sim.checks.history import History
from sim.checks.notation import counted, format_short, format_some
from sim.checks.timeline import format_culprit, format_id
from sim.checks.values import strict_key
from sim.checks.verdict import Verdict
from sim.checks.workloads.base import Finding, WorkloadCheck, about, summarise, verdict_of
from sim.checks.workloads.kafka_log import ASSIGN_VERBS, VERBS, Logs, Record, Steps, shows_no_records

_REBALANCE = "rebalance"
"""The kind of a skip or a step back that a consumer group may cause. It is no violation."""
_FROM_ABSENCE = ("lost-write", "unseen", "poll-skip", "int-poll-skip")
"""The kinds that rest on what polls did not return."""
_SKIPPED_MAX = 4


class Kafka(WorkloadCheck):
    """The records of logs are not lost, duplicated or reordered, and each offset holds one record.

    With `drained`, the run ends with polls that read every log to its end, so a record that nobody polled is lost.

    Example: ``kafka: {drained: true}``
    """

    name = "kafka"

    def __init__(self, *, drained: bool = False) -> None:
        self._drained = drained

    @classmethod
    def from_scenario(cls, context: CheckContext, /, drained: StrictBool = False) -> Self | None:
        return cls(drained=drained) if context.has_clients else None

    def judge(self, history: History) -> Verdict:
        return judge_kafka(history, drained=self._drained)


def find_log_anomalies(logs: Logs) -> list[Finding]:
    """Return all anomalies, with those first that can cause the others."""
    lost = list(_lost_writes(logs))
    lost_records = {record[:2] for record, _ in lost}
    return [
        *_inconsistent_offsets(logs),
        *_duplicates(logs),
        *_bad_reads(logs),
        *(finding for _, finding in lost),
        *_read_cycle(logs),
        *_out_of_order(logs, polls=True),
        *_out_of_order(logs, polls=False),
        *(
            _finding("unseen", record, "and nobody polled it")
            for name, record in logs.sender.items()
            if record.op.outcome == "ok" and name not in logs.reader and name not in lost_records
        ),
    ]


def judge_kafka(history: History, *, drained: bool = True) -> Verdict:
    """Check a history of Kafka-style logs for lost, duplicated and reordered records.

    With ``drained``, which Jepsen assumes, every log was read to its end, so a record that was never polled is lost.
    """
    logs = Logs(history)
    anomalies = find_log_anomalies(logs)
    allowed = (_REBALANCE,) if drained else (_REBALANCE, "unseen")
    findings = [finding for finding in anomalies if finding.kind not in allowed]
    kinds = Counter(finding.kind for finding in anomalies)
    notes = []
    if rebalances := kinds.pop(_REBALANCE, 0):
        notes.append(
            f"{counted(rebalances, 'poll')} skipped records or went back, which consumers that subscribe may do"
        )
    if drained and kinds["unseen"]:
        notes.append("this check assumes that the history ends with polls that read every log to its end")
    sent = sum(record.op.outcome == "ok" for record in logs.sender.values())
    summary = summarise({"sent": sent, "polled": len(logs.reader), **kinds})
    undecided = "" if logs.reader else "no record was polled, so nothing was judged"
    blind = sum(op.outcome == "ok" and shows_no_records(op) for op in history)
    if blind and findings and all(finding.kind in _FROM_ABSENCE for finding in findings):
        findings, undecided = (
            [],
            f"records are missing, but {counted(blind, 'completed poll')} with no result may have had them",
        )
        notes = ["Maelstrom's history.edn can lack the results of the final polls; its history.txt has them"]
    return verdict_of(Kafka.name, history, VERBS, findings, summary, undecided=undecided, notes=notes)


def _finding(kind: str, record: Record, clause: str, *others: Record, polled: bool = False) -> Finding:
    """Describe an anomaly that begins with the send or the poll of a record."""
    did = f"{'polled' if polled else 'sent'} {_format_record(record)}"
    sentence = about(record.key, f"{format_culprit(record.op, did)}, {clause}")
    return Finding(kind, sentence, (record.op, *(other.op for other in others)))


def _format_record(record: Record) -> str:
    return format_short(record.value, 40) + ("" if record.offset is None else f" (offset {record.offset})")


def _contradiction(logs: Logs, kind: str, one: Record, other: Record) -> Finding:
    first, second = sorted((one, other), key=lambda record: record.op.ret)
    clause = f"but {format_id(first.op)} has {_format_record(first)}"
    return _finding(kind, second, clause, first, polled=logs.sender.get(second[:2]) is not second)


def _inconsistent_offsets(logs: Logs) -> Iterator[Finding]:
    for entries in logs.entries.values():
        for entry in entries:
            if len(entry) > 1:
                yield _contradiction(logs, "inconsistent-offsets", *list(entry.values())[:2])


def _duplicates(logs: Logs) -> Iterator[Finding]:
    for (key, value), indices in logs.indices.items():
        if len(indices) > 1:
            yield _contradiction(logs, "duplicate", *(logs.entries[key][index][value] for index in indices[:2]))


def _bad_reads(logs: Logs) -> Iterator[Finding]:
    for name, read in logs.reader.items():
        send = logs.sender.get(name)
        if send is None:
            yield _finding("unexpected", read, "which nobody sent", polled=True)
        elif send.op.outcome == "fail":
            yield _finding("G1a", read, f"whose {format_id(send.op)} failed", send, polled=True)
    for steps in logs.ops:
        own = {record[:2] for record in steps.sent}
        for read in steps.polled if own else ():
            if read[:2] in own:
                yield _finding("precommitted-read", read, "which it had sent and not yet committed", polled=True)


def _lost_writes(logs: Logs) -> Iterator[tuple[Record, Finding]]:
    """Yield the committed records that nobody polled, although they lie no later than one that was polled."""
    furthest: dict[Hashable, tuple[int, Record]] = {}
    for name, read in logs.reader.items():
        if name in logs.indices and logs.indices[name][0] > furthest.get(read.key, (-1,))[0]:
            furthest[read.key] = logs.indices[name][0], read
    for name, send in logs.sender.items():
        if name not in logs.reader and name in logs.indices and send.key in furthest and send.op.op in logs.committed:
            index, read = furthest[send.key]
            if logs.indices[name][-1] <= index:
                clause = f"and nobody polled it, although {format_id(read.op)} got as far as {_format_record(read)}"
                yield send, _finding("lost-write", send, clause, read)


def _read_cycle(logs: Logs) -> Iterator[Finding]:
    """Yield one cycle of transactions in which each polled a record of the one before."""
    sources: dict[int, dict[int, Record]] = defaultdict(dict)
    for steps in logs.ops:
        for read in steps.polled if steps.sent and steps.op.op in logs.committed else ():
            send = logs.sender.get(read[:2])
            if send is not None and send.op is not steps.op:
                sources[steps.op.op].setdefault(send.op.op, read)
    try:
        TopologicalSorter(sources).prepare()
    except CycleError as error:
        cycle = error.args[1]
        read, *others = (sources[cycle[i]][cycle[i - 1]] for i in range(len(cycle) - 1, 0, -1))
        clause = f"from {format_id(others[0].op)}, which depends on a record that {format_id(read.op)} itself sent"
        yield _finding("G1c", read, clause, *others, polled=True)


def _out_of_order(logs: Logs, *, polls: bool) -> Iterator[Finding]:
    """Compare each record that a process polled, or sent, with its previous one of that key.

    A consumer returns to its position when a transaction aborts. It forgets the keys that an assignment leaves out,
    and a poll with a key and an argument starts at that offset.
    """
    in_group = any(steps.op.f == "subscribe" for steps in logs.ops)
    positions: dict[int, dict[Hashable, Record]] = defaultdict(dict)
    for steps in logs.ops:
        op, position = steps.op, positions[steps.op.process]
        _forget(steps, position, polls=polls)
        latest: dict[Hashable, Record] = {}
        for record in steps.polled if polls else steps.sent:
            previous = latest.get(record.key) or (position.get(record.key) if polls or op.outcome != "fail" else None)
            latest[record.key] = record
            if previous is not None:
                yield from _compare(logs, previous, record, polls=polls, in_group=in_group)
        if op.outcome == "ok":
            position |= latest


def _forget(steps: Steps, position: dict[Hashable, Record], *, polls: bool) -> None:
    op = steps.op
    if op.f in ASSIGN_VERBS and op.outcome != "fail":
        kept = op.arg if isinstance(op.arg, (tuple, frozenset)) else ()
        for key in position.keys() - set(map(strict_key, kept)):
            del position[key]
    elif polls and op.f == "poll" and op.key is not None and op.arg is not None:
        position.pop(strict_key(op.key), None)


def _compare(logs: Logs, previous: Record, record: Record, *, polls: bool, in_group: bool) -> Iterator[Finding]:
    before, index = logs.index_of(previous), logs.index_of(record)
    if before is None or index is None or index == before + 1 or (index > before and not polls):
        return
    is_internal = previous.op is record.op
    clause = f"after {_format_record(previous)}" + ("" if is_internal else f" in {format_id(previous.op)}")
    if index > before:
        skipped = logs.entries[record.key][before + 1 : min(index, before + 1 + _SKIPPED_MAX)]
        more = index - before - 1 - len(skipped)
        values = format_some(next(iter(entry)) for entry in skipped) + (f" and {more:,} more" if more else "")
        kind, clause = "poll-skip", f"{clause}, and so skipped {values}"
    else:
        kind, clause = "nonmonotonic-poll" if polls else "nonmonotonic-send", f"{clause}, and so went back in the log"
    if polls and in_group and not (is_internal and previous.step == record.step):
        yield _finding(_REBALANCE, record, clause, previous, polled=True)
    else:
        yield _finding(f"int-{kind}" if is_internal else kind, record, clause, previous, polled=polls)
