"""The traffic of real drivers is decoded, wherever its writes are cut, and saved triggers still fire."""

import random
from collections import Counter

import pytest

from sim.faults.awaited import on_each_step, parse_awaited
from sim.wire.conversation import DECODERS, Conversation
from sim.wire.message import Access, Request
from tests.wire.capture import SERVERS, read
from tests.wire.watching import Watched

pytestmark = pytest.mark.always
each_driver = pytest.mark.parametrize("driver", SERVERS)

COMMITS = {
    "asyncpg": ["create table orders (id serial, item text)", "COMMIT; <- insert into orders <- update orders"],
    "psycopg": [
        "COMMIT <- create table orders", "-- a comment insert into orders (item) values (?)", "select setval(?, ?)",
    ],
    "redis": ["SET order:*", "HSET job:*; LPUSH jobs", "EVAL 2bab3b66", "INCRBY jobs"],
    "pymysql": [
        "create table orders (id serial, item text)", "COMMIT <- insert into orders",
        "SET AUTOCOMMIT = ? <- delete from orders", "update orders set item = ?",
    ],
    "mysql2": [
        "create table orders (id serial, item text, price double)",
        *["insert into orders (item, price) values (?, ?)"] * 2, "COMMIT <- delete from orders",
    ],
    "pymongo": [
        "insert shop.orders", "commitTransaction", "insert shop.orders", "delete shop.orders", "aggregate shop.orders",
    ],
    "kafka": [*["InitProducerId"] * 2, *["Produce k0"] * 2, *["JoinGroup"] * 2, "SyncGroup", "OffsetCommit k0"],
    "pika": [
        "queue.declare orders", *["basic.publish orders"] * 2, "basic.get orders", "basic.ack orders",
        "basic.consume orders", "basic.nack orders", "tx.commit <- basic.publish amq.topic order.*",
        "queue.declare missing",
    ],
    "grpcio": ["/etcdserverpb.Watch/Watch", "/etcdserverpb.KV/Put", "/etcdserverpb.KV/Range", "/etcdserverpb.KV/Put"],
    "httpx": ["POST /v3/kv/put"],
}  # fmt: skip


def replay(driver, watched):
    """Yield the index of each write before it is made."""
    for index, (connection, is_client, data, _) in enumerate(read(driver)):
        yield index
        watched.write(data, is_client=is_client, connection=connection)


def steps_of(driver):
    watched = Watched()
    list(replay(driver, watched))
    return watched.steps


def messages_of(driver, cut=lambda data: [data]):
    conversations, known_names, messages = {}, {}, []
    for connection, is_client, data, _ in read(driver):
        conversation = conversations.setdefault(connection, Conversation(known_names))
        for piece in cut(data):
            found = conversation.from_client(piece) if is_client else conversation.from_server(piece)
            messages += found if conversation.decoder else []
    return messages


def summary_of(messages):
    return [
        (message.name, message.text, message.commits)
        if isinstance(message, Request)
        else (message.outcome, message.text, message.request and message.request.text)
        for message in messages
        if isinstance(message, Request) or message.is_last
    ]


def test_each_decoder_has_a_capture():
    assert {step.protocol for driver in SERVERS for step in steps_of(driver)} == {kind.protocol for kind in DECODERS}


@each_driver
def test_exactly_the_requests_that_commit_are_commits(driver):
    requests = [step for step in steps_of(driver) if step.kind == "request"]
    assert Access.UNDECODED not in {step.access for step in requests}
    assert [" <- ".join((step.name, *step.changes)) for step in requests if step.is_commit] == COMMITS[driver]


@pytest.mark.parametrize(
    ("driver", "request_text", "outcome", "is_success"),
    [
        ("asyncpg", "update orders set item = 'lamp'; update orders set item = 'desk'", "UPDATE N; UPDATE N", True),
        ("asyncpg", "select 1/0", "ERROR N", False),
        ("psycopg", "copy orders", "COPY N", True),
        ("redis", "GET order:18", "nil", True),
        ("redis", "INCRBY jobs", "data", False),
        ("pymysql", "select * from orders; select", "ROWS N; ROWS 0", True),
        ("pymysql", "select * from missing", "ERROR 1146", False),
        ("mysql2", "insert into orders (item, price) values (NULL, 9.5)", "OK N", True),
        ("pymongo", '"documents": [{"_id": 1}]', "error in a write", False),
        ("pymongo", "aggregate", "ok 0", True),  # it follows a request that gets no reply
        ("kafka", "Produce k0", "ok", True),
        ("kafka", "Fetch k0", "records", True),
        ("pika", "basic.publish orders book", "basic.ack", True),
        ("pika", "queue.declare missing", "channel.close 404", False),
        ("grpcio", "KV/Put <13 bytes: order book>", "OK", True),
        ("httpx", "POST /v3/kv/put", "200", True),
        ("httpx", "GET /orders/17", "404", False),
    ],
)
def test_a_reply_belongs_to_its_request(driver, request_text, outcome, is_success):
    replies = (message for message in messages_of(driver) if not isinstance(message, Request) and message.is_last)
    (reply,) = (reply for reply in replies if reply.request and request_text in reply.request.text)
    assert (reply.outcome, reply.is_success) == (outcome, is_success)


@each_driver
@pytest.mark.parametrize("size", [1, 2, 7, 50])
def test_the_boundaries_of_writes_change_no_message(driver, size):
    pieces = messages_of(driver, lambda data: [data[start : start + size] for start in range(0, len(data), size)])
    assert summary_of(pieces) == summary_of(messages_of(driver))


@each_driver
def test_damaged_bytes_raise_nothing_and_give_printable_text(driver):
    stream = random.Random(driver)

    def damage(data):
        at = stream.randrange(len(data))
        return [data[:at] + stream.randbytes(1) + data[at + 1 :] if stream.random() < 0.15 else data]

    for _ in range(60):
        assert all(message.text.isprintable() for message in messages_of(driver, damage))


def first_firings(driver, triggers):
    """Return the index of the write at which each trigger fires first."""
    watched, fired, current = Watched(), {}, []
    for number, trigger in enumerate(triggers):
        on_each_step(
            watched.world, parse_awaited(trigger), None, lambda _, key=number: fired.setdefault(key, current[-1])
        )
    current.extend(replay(driver, watched))
    return [fired.get(number) for number in range(len(triggers))]


@each_driver
def test_each_trigger_of_release_0_4_fires_at_the_same_write(driver):
    triggers, seen = {}, Counter()
    for index, (_, is_client, _, name) in enumerate(read(driver)):
        if name is not None:
            seen[is_client, name] += 1
            nth = sum(count for (side, other), count in seen.items() if side == is_client and other.startswith(name))
            triggers[index] = {"request" if is_client else "reply": name, "nth": nth}
    assert first_firings(driver, list(triggers.values())) == list(triggers)


def test_a_trigger_with_a_protocol_counts_only_decoded_names():
    trigger = {"request": "insert into orders"}
    prepare, execute, other = first_firings(
        "mysql2", [trigger, trigger | {"protocol": "mysql"}, trigger | {"protocol": "Redis"}]
    )
    assert (execute, other) == (prepare + 2, None)
    assert first_firings("kafka", [{"request": "Produce"}]) != [None]
