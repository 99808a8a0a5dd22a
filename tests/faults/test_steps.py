"""Requests and replies get names without ids, and `after` can wait for them."""

import pytest

from sim.faults.awaited import dump_awaited, parse_awaited
from tests.wire.watching import steps_of


def command(*words):
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%b\r\n" % (len(word), word) for word in words)


def query(text):
    return b"Q" + (len(text) + 5).to_bytes(4) + text + b"\0"


def test_a_pipeline_is_one_step():
    pipeline = command(b"MULTI") + command(b"HSET", b"job:17", b"a", b"1") + command(b"LPUSH", b"jobs", b"17")
    request, reply = steps_of((True, pipeline + command(b"EXEC")), (False, b"+OK\r\n+QUEUED\r\n+QUEUED\r\n*0\r\n"))
    assert (request.name, reply.name, reply.request) == ("HSET job:*; LPUSH jobs", request.name, request)


def test_a_commit_names_the_changes_of_its_transaction():
    startup = (True, b"\0\0\0\x09\0\x03\0\0\0")
    statements = (b"BEGIN", b"select 1 for update skip locked", b"INSERT INTO orders VALUES (7, 'a')", b"COMMIT")
    *_, insert, commit = steps_of(startup, *((True, query(text)) for text in statements))
    assert (insert.name, *commit.changes) == ("INSERT INTO orders VALUES (?, ?)", "INSERT INTO orders")


def test_an_http_reply_without_a_length_is_a_step():
    head = b"POST /v1/orders/17?x=1 HTTP/1.1\r\nHost: a\r\nIdempotency-Key: k\r\nContent-Length: 2\r\n\r\n"
    request, reply = steps_of((True, head), (True, b"{}"), (False, b"HTTP/1.0 201 OK\r\n\r\n"), (False, b"body"))
    assert (request.name, "repeatable" in request.traits, reply.outcome) == ("POST /v1/orders/*", True, "201")


def test_an_unknown_protocol_is_named_by_its_words_or_its_size():
    steps = steps_of((True, b"PUB orders.7 5\r\n"), (True, b"\x17\x03\x03\0\x05hello"))
    assert [step.name for step in steps] == ["PUB orders", "10 bytes"]


@pytest.mark.parametrize(
    "written",
    [
        {"request": "COMMIT", "nth": 2, "node": "web/n1", "to": "db/n1", "from": "1s"},
        {"reply": "GET /", "protocol": "HTTP", "nth": 1},
        {"call": "fsync", "file": "*", "nth": 1, "from": "5ms"},
    ],
)
def test_a_trigger_is_written_as_it_was_read(written):
    assert dump_awaited(parse_awaited(written)) == written


@pytest.mark.parametrize(
    ("written", "message"),
    [
        ({"request": ""}, "expected the beginning of a request"),
        ({"request": "A", "reply": "A"}, "no key named 'reply'"),
        ({"reply": "A", "from": "soon"}, "from: "),
        ({"reply": "A", "protocol": "sql"}, "protocol: expected one of HTTP, "),
        ({"reply": "A", "nth": 0}, "nth: "),
    ],
)
def test_a_bad_trigger_is_refused(written, message):
    with pytest.raises(ValueError, match=message):
        parse_awaited(written)
