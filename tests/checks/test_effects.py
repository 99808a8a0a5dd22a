"""A repeated request is a second effect, unless a key or a narrow guess excuses it. Each guess is printed."""

import gzip
import json
from types import SimpleNamespace

import pytest

from sim.checks.effects import advice_on, effects_of, guesses_about
from sim.checks.requests import EffectsOnce
from sim.world.received import EffectRules, ReceivedRequest

GRPC = {"content-type": "application/grpc"}
FORM = b'--b\r\nContent-Disposition: form-data; name="idempotency_key"\r\n\r\na\r\n--b--\r\n'
JOB = b"\0\0\0\0\x07\x08\x05\x1a\x03abc"  # field 1 is 5, and field 3 is "abc"


def post(target, body=b"", headers=None, **fields):
    data = body if isinstance(body, bytes) else json.dumps(body).encode()
    return ReceivedRequest("bank", "bank/n1", "web/n1", 0, "POST", target, headers or {}, data, 200)._replace(**fields)


def count_of_two(request, **rules):
    return len(effects_of([request, request], {"bank": EffectRules(**rules)}))


@pytest.mark.parametrize(
    "sent",
    [
        post("/charges", {"event_id": "e7", "key": "account", "message_id": "m1"}),
        post("/charges?key=abc"),
        post("/charges", {"request_id": 7}),
        post("/charges", {"client_token": "a credential"}),
        post("/charges", {"idempotency_key": None, "dedup_key": "", "idempotent": True, "dedupe": "yes"}),
        post("/charges", {"note": '"idempotency_key": "a"'}),
        post("/charges", headers={"x-request-id": "a", "idempotency-key": ""}),
        post("/surveys/7/responses", {"answer": "yes"}, tokens=4),
        post("/surveys/7/responses", {"input": "yes"}, tokens=4),
        post("/charges", status=303),
        post("/query", b"BEGIN; INSERT OR REPLACE INTO charges VALUES (1)"),
        post("/query?q=update%20a%20set%20b=1"),
        post("/query", {"query": "mutation { pay }"}),
        post("/query", {"sql": "insert into charges values (1)"}),
        post("/graphql", {"query": "query A { rate } mutation B { pay }", "operationName": "B"}),
        post("/graphql", {"query": "# query\nfragment F on T { id }\nmutation($a: Int) { pay { ...F } }"}),
        post("/saved-searches", {"query": "{ rate }", "name": "mine"}),
        post("/shop.Carts/CheckOut", JOB, GRPC),
        post("/shop.Counters/GetAndIncrement", JOB, GRPC),
        post("/shop.Offers/Countersign", JOB, GRPC),
    ],
)
def test_ordinary_data_excuses_nothing(sent):
    assert count_of_two(sent) == 2
    assert not list(guesses_about([sent], {}))


@pytest.mark.parametrize(
    ("sent", "count", "note"),
    [
        (post("/charges", {"idempotency_key": "a"}), 1, "`idempotency_key` is taken for"),
        (post("/graphql", {"query": "mutation { pay }", "variables": {"input": {"idempotencyKey": "a"}}}), 1, "Key`"),
        (post("/charges", [{"idempotency_key": "a"}]), 1, "key`"),
        (post("/charges", b'{"idempotency_key": "a", "scan": "cut off'), 1, "key`"),
        (post("/charges", gzip.compress(b'{"idempotency_key": "a"}'), {"content-encoding": "gzip"}), 1, "key`"),
        (post("/charges", FORM, {"content-type": "multipart/form-data; boundary=b"}), 1, "key`"),
        (post("/?MessageDeduplicationId=a"), 1, "`MessageDeduplicationId`"),
        (post("/jobs", {"requestId": "4f2a"}), 1, "`requestId`"),
        (post("/", {"ClientToken": "a"}, {"x-amz-date": "1"}), 1, "`ClientToken`"),
        (post("/graphql", {"query": '{ rate(note: "} mutation {") }'}), 0, "a GraphQL query"),
        (post("/graphql", {"query": "query A { rate } mutation B { pay }", "operationName": "A"}), 0, "a GraphQL"),
        (post("/embed", {"inputs": "insert the coin into the slot"}), 0, "its path ends in /embed"),
        (post("/oauth/token"), 0, "its path ends in /token"),
        (post("/shop.v1.Prices/GetPrice", JOB, GRPC), 0, "it calls GetPrice"),
    ],
)
def test_a_guess_is_printed_and_can_be_overridden(sent, count, note):
    assert count_of_two(sent) == count
    assert note in next(guesses_about([sent], {}))
    assert count_of_two(sent, writes=(sent.message.name,), keys=(("*", ()),)) == 2


def test_the_standard_header_is_no_guess_and_holds_for_one_path():
    sent = post("/charges", headers={"idempotency-key": "a"})
    assert not list(guesses_about([sent], {}))
    assert len(effects_of([sent, sent, sent._replace(target="/refunds")], {})) == 2


def test_a_user_can_declare_keys_and_reads():
    sent = post("/charges", {"event_id": 7})
    assert '{key: "event_id"}' in advice_on(sent, sent)
    assert count_of_two(sent, keys=(("*", ("Event_ID",)),)) == 1
    assert count_of_two(sent, reads=("/charges",)) == 0
    assert count_of_two(post("/cluster.Jobs/Launch", JOB, GRPC), keys=(("*", ("3",)),)) == 1


def test_only_what_the_caller_sent_and_the_server_may_have_done_counts():
    sent = [
        post("/a", fault="copy"),
        post("/b", fault="refused", status=None),
        post("/c", status=409),
        post("/d", status=None),
    ]
    assert [(effect.request.path, effect.is_certain) for effect in effects_of(sent, {})] == [("/d", False)]


@pytest.mark.parametrize(("row", "status"), [(b"\x08\x01", "fail"), (b"\x08\x02", "pass")])
def test_two_grpc_streams_are_equal_only_if_all_their_messages_are(row, status):
    sent = [post("/a.Rows/Upload", JOB + b"\0\0\0\0\2" + last, GRPC) for last in (b"\x08\x01", row)]
    assert EffectsOnce().conclude(SimpleNamespace(requests=sent, effect_rules={})).status == status
