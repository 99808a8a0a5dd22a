"""Which SQL statements commit, and where HTTP/1 has its steps."""

import pytest

from sim.wire.sql import Session
from tests.wire.watching import steps_of

POST = b"POST /charges HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\n{}"
CREATED = b"HTTP/1.1 201 Created\r\nContent-Length: 2\r\n\r\n{}"


@pytest.mark.parametrize(
    "statements",
    [
        ["select 'update a set b'", "select count(*) from a for update skip locked", "!select enqueue(7)"],
        ["!with gone as (delete from a returning *) select * from gone", "!select 1 into b", "!call tidy()"],
        ["begin", "update a set b = 1", "savepoint s", "rollback to s", "!end"],
        ["begin", "update a set b = 1", "rollback", "commit"],
        ["!begin; update a set b = 1; commit; begin", "update a set b = 2"],
        ["begin", "update a set b = 1", "!prepare transaction 'x'", "!commit prepared 'x'"],
        ["!do $$ begin perform 1; end $$", "!/* it's */ truncate a"],
        ["set names utf8", "!set @id = place_order(1)", "!select to_ledger(1)", r"!select E'it\'s', charge('a')"],
        ["SELECT pg_advisory_unlock_all(); CLOSE ALL; UNLISTEN *; RESET ALL;"],
    ],
)
def test_the_marked_statements_commit(statements):
    session = Session()
    for statement in statements:
        assert session.request("", "", [statement.lstrip("!")]).commits == statement.startswith("!"), statement


def test_a_copy_commits_when_its_data_ends():
    copy = b"Q\0\0\0\x16copy a from stdin\0"
    *_, end = steps_of((True, b"\0\0\0\x09\0\x03\0\0\0"), (True, copy), (True, b"d\0\0\0\x061\n"), (True, b"c\0\0\0\4"))
    assert (end.name, end.is_commit) == ("(end of data)", True)


@pytest.mark.parametrize("interim", [b"", b"HTTP/1.1 100 Continue\r\n\r\n", b"HTTP/1.1 103 Hints\r\nLink: a\r\n\r\n"])
def test_a_reply_is_one_step_wherever_it_is_cut(interim):
    reply = interim + CREATED
    for cut in range(len(reply)):
        steps = steps_of(*[(True, POST), (False, reply[:cut]), (False, reply[cut:])] * 2)
        assert [(step.outcome, step.request) for step in steps] == [
            ("", None),
            ("201", steps[0]),
            ("", None),
            ("201", steps[2]),
        ]


def test_the_status_line_is_the_step_even_without_its_headers():
    assert steps_of((True, POST), (False, b"HTTP/1.0 200 OK\r\n"))[-1].outcome == "200"


def test_a_body_that_looks_like_a_reply_is_no_step():
    head = b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n" % len(CREATED)
    assert len(steps_of((True, POST), (False, head), (False, CREATED))) == 2


def test_a_sloppy_response_does_not_end_the_decoding():
    steps = steps_of(
        (True, POST), (False, b"HTTP/1.1 200 OK\r\nbad header\r\n\r\n"), (False, b"{}"), (True, POST), (False, CREATED)
    )
    assert [step.outcome for step in steps] == ["", "200", "", "201"]


def test_a_reply_before_the_end_of_its_request_does_not_shift_later_ones():
    *_, request, reply = steps_of((True, POST[:-1]), (False, CREATED), (True, b"}"), (True, POST), (False, CREATED))
    assert reply.request is request


def test_the_frames_of_a_websocket_are_undecoded_steps():
    upgrade = b"HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\n\r\n"
    *_, frame = steps_of((True, b"GET / HTTP/1.1\r\nHost: a\r\n\r\n"), (False, upgrade), (True, b"\x81\x81abcd\x01"))
    assert (frame.protocol, frame.may_commit) == ("TCP", True)
