"""Volumes and their commit gate, on a VeriStore state machine without Raft."""

from collections.abc import Awaitable
from itertools import count
from typing import cast
from unittest.mock import Mock

import pytest
from hypothesis import given
from hypothesis import strategies as st

from models import veristore
from models.stack.protocol.store.commit_gate import BATCH_BYTES, BATCH_MAX, PAGE_MAX, CommitGate, Head
from models.stack.protocol.store.raft_port import RaftPort
from models.stack.protocol.store.volume import EXTENT_MAX
from sim import DiskError, Timeout
from tests.models.stack.test_late_messages import finish


class Crash(Exception):
    """The writer crashed."""


class Store:
    """Applies each command at once. It then raises the next of `errors`, if there is one."""

    def __init__(self) -> None:
        self.errors: list[Exception] = []
        self.commands: list[veristore.Command] = []
        self._timed_out: list[veristore.Query] = []
        self._machine = veristore.StoreMachine()
        self._indexes = count(1)
        self._tasks: list[Awaitable[object]] = []

    async def ask(self, command: veristore.Command, deadline: int) -> veristore.Reply:
        self.commands.append(command)
        reply = self._machine.apply(next(self._indexes), veristore.encode_command(command))
        if self.errors:
            raise self.errors.pop()
        return veristore.decode_reply(reply)

    async def query(self, query: veristore.Query, deadline: int) -> veristore.Reply:
        reply = self._machine.query(veristore.encode_query(query))
        if len(reply) > 2 * BATCH_BYTES:  # the link is too slow for this reply
            assert query not in self._timed_out, "the same query would time out for ever"
            self._timed_out.append(query)
            raise Timeout
        self._timed_out.clear()
        return veristore.decode_reply(reply)

    def open(self, *, fails_over: bool = False) -> CommitGate:
        host = Mock(monotonic=lambda: 0, spawn=self._tasks.append)
        gate = CommitGate(host, cast("RaftPort", self), "service", fails_over=fails_over)
        finish(gate.open())
        self.flush()
        return gate

    def flush(self) -> None:
        while self._tasks:
            finish(self._tasks.pop())


STEPS = st.tuples(
    st.sampled_from(["append", "append", "truncate", "unlink", "commit", "restart"]),
    st.sampled_from(["log.1", "log.10"]),
    st.sampled_from([0, 1, 5, EXTENT_MAX, EXTENT_MAX + 1]),
)


@given(st.lists(STEPS, max_size=20))
def test_a_new_owner_recovers_the_files_of_the_last_one(steps: list[tuple[str, str, int]]) -> None:
    store, expected = Store(), dict[str, bytes]()
    volume = store.open().volume
    for number, (step, name, size) in enumerate([*steps, ("restart", "", 0)]):
        if step == "append":
            assert volume.append(name, bytes([number]) * size) == len(expected.get(name, b""))
            expected[name] = expected.get(name, b"") + bytes([number]) * size
        elif step == "truncate" and name in expected:
            expected[name] = expected[name][:size].ljust(size, b"\0")
            volume.truncate(name, len(expected[name]))
        elif step == "unlink" and expected.pop(name, None) is not None:
            volume.unlink(name)
        else:
            store.flush()
        if step == "restart":
            checksum, volume = volume.checksum(), store.open().volume
            assert volume.checksum() == checksum
        assert {name: volume.read(name) for name in volume.names()} == expected


def test_output_waits_in_order_for_a_commit_whose_reply_is_lost() -> None:
    store, output = Store(), list[int]()
    gate = store.open()
    gate.after_commit(lambda: output.append(1))
    gate.volume.append("log", b"once")
    gate.after_commit(lambda: gate.after_commit(lambda: output.append(3)))
    gate.after_commit(lambda: output.append(2))
    assert output == [1]
    store.errors.append(Timeout())
    store.flush()
    assert output == [1, 2, 3]
    gate.volume.append("log", b" only")
    store.flush()
    assert store.open().volume.read("log") == b"once only"


def test_late_duplicates_neither_overwrite_a_record_nor_fence_its_owner() -> None:
    store = Store()
    for epoch in (1, 2):
        volume = store.open().volume
        volume.save(Head(epoch, 0, None))
        store.flush()
    for command in store.commands[::-1]:
        finish(store.ask(command, 0))
    volume.append("log", b"still the owner")
    store.flush()
    assert store.open().volume.load(Head) == Head(2, 0, None)


def test_an_old_owner_neither_writes_nor_replies() -> None:
    store, reply = Store(), Mock()
    deposed_leader, old_server, _ = store.open(fails_over=True), store.open(), store.open()
    deposed_leader.after_commit(reply)
    store.flush()
    assert not deposed_leader.is_active
    old_server.volume.append("log", b"late")
    old_server.after_commit(reply)
    with pytest.raises(DiskError, match="newer owner"):
        store.flush()
    reply.assert_not_called()
    assert store.open().volume.names() == []


def test_a_long_file_is_recovered_whole_and_an_interrupted_unlink_is_finished() -> None:
    store, size = Store(), max(PAGE_MAX, BATCH_MAX) + 1
    volume = store.open().volume
    for _ in range(size):
        volume.append("log", b"x")
        store.flush()
    volume = store.open().volume
    assert volume.read("log") == b"x" * size
    volume.unlink("log")
    store.errors.append(Crash())
    with pytest.raises(Crash):
        store.flush()
    store.open().volume.append("log", b"new")
    store.flush()
    assert store.open().volume.read("log") == b"new"


def test_a_large_write_travels_in_small_messages_and_a_crash_leaves_a_prefix() -> None:
    store, reply, data = Store(), Mock(), bytes(range(251)) * 400
    gate = store.open()
    gate.volume.append("log", data)
    store.flush()
    assert max(len(veristore.encode_command(command)) for command in store.commands) < 2 * BATCH_BYTES
    gate.volume.append("log", data)
    gate.after_commit(reply)
    store.errors.append(Crash())
    with pytest.raises(Crash):
        store.flush()
    reply.assert_not_called()
    volume = store.open().volume
    assert len(data) < volume.size("log") < 2 * len(data)
    assert (2 * data).startswith(volume.read("log"))
