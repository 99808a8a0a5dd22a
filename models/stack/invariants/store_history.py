"""Checks that the calls which the layers make to VeriStore, for objects and for volumes, are linearizable.

Each Raft group has its own history, with one register per key:

| call | operation |
|---|---|
| create an object, read its metadata, delete it | cas from nil to its ETag, get, delete |
| take over a volume, or commit a batch to it | cas on the volume's head, and a put or delete of each extent |
| read a volume's head, scan its extents | get of the head, get of each extent in the scanned range |

The chunks of an object are immutable, and the store's own checks compare them with the ETag.
"""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Any, NamedTuple
from zlib import crc32

from msgspec import DecodeError
from typing_extensions import override

from models.stack.events import StoreCalled, StoreReplied
from models.stack.invariants.layers.verdicts import LayerVerdicts
from models.stack.protocol.store import whole_put
from models.stack.protocol.store.commit_gate import HEAD_PREFIX, decode_head
from models.veristore.protocol.machine import commands, queries, replies
from sim import Check, Emitted, RunRecord, Verdict
from sim.checks import SPECS, Budget, History, Op
from sim.checks.history import NEVER_RETURNED
from sim.checks.linearizability.linearizable import judge, why_nothing_to_judge, with_internal_ops
from sim.invariants import nothing_judged, sees

PRECONDITION_FAILED = 412


@dataclass(slots=True)
class _Call:
    """`began` and `ended` are positions in the sequence of all calls and replies."""

    call: Emitted[StoreCalled]
    began: int
    reply: Emitted[StoreReplied] | None = None
    ended: int = NEVER_RETURNED


class _Access(NamedTuple):
    """What a call did to one register."""

    verb: str
    key: str
    arg: object = None
    result: object = None


class StoreLinearizable(Check):
    """Every call to a Raft group appears to take effect at one instant between its start and its reply.

    `groups` maps each group's layer to its servers. A violation also counts as one of that layer. A group is left out
    if a Byzantine node called it, because such a node need not send what it reports.
    """

    name = "linearizable"

    def __init__(self, groups: Mapping[str, Sequence[str]], verdicts: LayerVerdicts) -> None:
        self._groups = groups
        self._verdicts = verdicts
        self._budget = 500_000
        self._calls: list[_Call] = []
        self._position = 0

    @override
    def configure(self, **options: Any) -> None:
        self._budget = options.get("budget", self._budget)

    @sees(StoreCalled)
    def on_call(self, emitted: Emitted[StoreCalled]) -> None:
        self._position += 1
        self._calls.append(_Call(emitted, self._position))

    @sees(StoreReplied)
    def on_reply(self, emitted: Emitted[StoreReplied]) -> None:
        self._position += 1
        call = next(call for call in reversed(self._calls) if call.call.event is emitted.event.call)
        call.reply, call.ended = emitted, self._position

    @override
    def conclude(self, record: RunRecord) -> Verdict:
        verdicts: dict[str, Verdict] = {}
        left_out = []
        for layer, servers in self._groups.items():
            calls = [call for call in self._calls if call.call.event.server in servers]
            if record.byzantine.intersection(call.call.node for call in calls).difference(servers):
                left_out.append(f"{layer}: left out, because a Byzantine node called it")
            elif (verdict := self._judge(layer, calls, record)) is not None:
                verdicts[layer] = verdict
        if not verdicts:
            return nothing_judged(self.name, "; ".join(left_out) or "no layer read from the store", "history")
        for status in ("fail", "unknown"):
            if layers := tuple(layer for layer, verdict in verdicts.items() if verdict.status == status):
                lowest = verdicts[layers[0]]
                return replace(lowest, detail=f"{layers[0]}: {lowest.detail}", layers=layers)
        details = [f"{layer}: {verdict.detail}" for layer, verdict in verdicts.items()]
        work = sum(verdict.work for verdict in verdicts.values())
        return Verdict(self.name, "pass", "; ".join((*details, *left_out)), "history", work=work)

    def _judge(self, layer: str, calls: Sequence[_Call], record: RunRecord) -> Verdict | None:
        history = _history_of(calls)
        if why_nothing_to_judge(history, SPECS["kv"]):
            return None
        verdict = judge(history, SPECS["kv"], Budget(self._budget), record.faults)
        if verdict.status == "fail":
            verdict = replace(with_internal_ops(verdict, history), variant=layer)
            self._verdicts.add(layer, replace(verdict, check=f"{layer}/{self.name}"))
        return verdict


def _history_of(calls: Sequence[_Call]) -> History:
    """Keys that are only written are left out."""
    translator = _Translator()
    accesses = [(call, access) for call in calls for access in translator.accesses(call)]
    observed = {access.key for _, access in accesses if access.verb in ("get", "cas")}
    accesses = [(call, access) for call, access in accesses if access.key in observed]
    scale = len(accesses)  # the accesses of one call need distinct positions
    ops = [
        Op(
            op=number,
            process=number,
            client=call.call.node,
            f=access.verb,
            key=access.key,
            arg=access.arg,
            result=access.result if call.reply else None,
            outcome="ok" if call.reply else "unknown",
            call=call.began * scale + number,
            ret=call.ended * scale + number if call.reply else NEVER_RETURNED,
            call_ns=call.call.t_ns,
            ret_ns=call.reply.t_ns if call.reply else None,
            record=(call.reply or call.call).record,
        )
        for number, (call, access) in enumerate(accesses)
    ]
    return History(ops)


class _Translator:
    """Turns the calls to one group, in order of their start, into accesses to registers."""

    def __init__(self) -> None:
        self._uploads: dict[int, commands.OpenPut] = {}
        self._values: dict[tuple[bytes, int], str] = {}  # by key and version; a caller knows a version from a reply
        self._written_keys: set[bytes] = set()

    def accesses(self, call: _Call) -> list[_Access]:
        """Return nothing for a call that had no effect and shows nothing."""
        event, encoded = call.call.event, call.reply and call.reply.event.reply
        reply = replies.decode_reply(encoded) if encoded else None
        if reply is None and (call.reply or event.is_query):
            return []
        if event.is_query:
            return list(self._reads(queries.decode_query(event.request), reply))
        command = whole_put.decode(event.request) or commands.decode_command(event.request).command
        return list(self._writes(command, reply))

    def _reads(self, query: queries.Query, reply: replies.Reply | None) -> Iterator[_Access]:
        match query, reply:
            case queries.Head(bucket, key), replies.Found(meta):
                yield _Access("get", f"{bucket}/{key}", result=meta.etag)
            case queries.Head(bucket, key), replies.Absent():
                yield _Access("get", f"{bucket}/{key}")
            case queries.Get(name), replies.Value(value, version):
                self._values.setdefault((name, version), _describe(name, value))
                yield _Access("get", _text(name), result=_describe(name, value))
            case queries.Get(name), replies.Absent():
                yield _Access("get", _text(name))
            case queries.Scan(prefix, after), replies.Items(items, more):
                found = {item.key: _describe(item.key, item.value) for item in items}
                for name in sorted(self._written_keys.union(found)):
                    if name.startswith(prefix) and name > after and not (more and name > max(found, default=b"")):
                        yield _Access("get", _text(name), result=found.get(name))

    def _writes(self, command: object, reply: replies.Reply | None) -> Iterator[_Access]:
        """`reply` is None if the outcome is unknown."""
        match command:
            case whole_put.WholePut(bucket, key, md5=md5):
                yield from _creation(f"{bucket}/{key}", md5, reply)
            case commands.OpenPut() if isinstance(reply, replies.UploadOpen):
                self._uploads[reply.upload] = command
            case commands.CommitPut(upload, commands.IfAbsent()) if upload in self._uploads:
                opened = self._uploads[upload]
                yield from _creation(f"{opened.bucket}/{opened.key}", opened.md5, reply)
            case commands.DeleteObject(bucket, key) if not isinstance(reply, replies.Denied):
                yield _Access("delete", f"{bucket}/{key}")
            case commands.Cas(name, version, value):
                batch = commands.Batch((commands.Put(name, value),), (commands.Expectation(name, version),))
                yield from self._batch(batch, reply)
            case commands.Batch():
                yield from self._batch(command, reply)

    def _batch(self, batch: commands.Batch, reply: replies.Reply | None) -> Iterator[_Access]:
        if isinstance(reply, replies.Denied):
            return
        expected = {condition.key: condition.version for condition in batch.conditions}
        has_failed = isinstance(reply, replies.Mismatch)
        for key, write in {write.key: write for write in batch.ops}.items():  # the last write of a key counts
            value = _describe(key, write.value) if isinstance(write, commands.Put) else None
            self._written_keys.add(key)
            if isinstance(reply, replies.Written) and value is not None:
                self._values[key, reply.version] = value
            if key in expected:
                version = expected[key]
                old = None if version is None else self._values.get((key, version), f"version {version}")
                yield _Access("cas", _text(key), (old, value), result=not has_failed)
            elif not has_failed:
                yield _Access("delete" if value is None else "put", _text(key), value)


def _creation(key: str, etag: str, reply: replies.Reply | None) -> Iterator[_Access]:
    if not isinstance(reply, replies.Denied):
        yield _Access("cas", key, (None, etag), result=True)
    elif reply.status == PRECONDITION_FAILED:
        yield _Access("cas", key, (None, etag), result=False)


def _describe(key: bytes, value: bytes) -> str:
    """Name a value. A head never has the same value twice, so its value stands for its version."""
    if key.startswith(HEAD_PREFIX):
        with suppress(DecodeError):  # a Byzantine server may have altered it
            head = decode_head(value)
            return f"epoch {head.epoch} batch {head.batch}"
    return f"crc {crc32(value):08x}"


def _text(key: bytes) -> str:
    return key.decode(errors="backslashreplace")
