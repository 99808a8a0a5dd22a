"""The three formats give the same requests, and values carry over from replies."""

import json

import pytest

from sim.recorded.files import BadRecording, Reply, read_recording
from sim.recorded.session import MissingValue, Session
from sim.recorded.shapes import is_success, shape_of
from sim.scenario.errors import ScenarioErrors
from sim.scenario.loader import load_text


@pytest.fixture
def read(tmp_path):
    def read(text, encoding="utf-8"):
        (tmp_path / "file").write_bytes(text.encode(encoding))
        return read_recording("file", [str(tmp_path)])

    return read


def replay(requests, *replies):
    """Return the last request as it is sent after these replies."""
    session = Session(requests)
    for number, reply in enumerate(replies, 1):
        session.learn(number, reply if isinstance(reply, Reply) else Reply(200, (), json.dumps(reply)))
    return session.prepared(len(requests))


def har(*entries):
    def entry(method, url, body="", answer="", headers=(), answer_headers=()):
        def listed(pairs):
            return [{"name": name, "value": value} for name, value in pairs]

        request = {"method": method, "url": url, "headers": listed(headers), "postData": {"text": body}}
        return {
            "request": request,
            "response": {"status": 200, "headers": listed(answer_headers), "content": {"text": answer}},
        }

    return json.dumps({"log": {"entries": [entry(*one) for one in entries]}})


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "cp1252"])
def test_an_http_file_has_variables_names_and_bodies(read, encoding):
    text = """@base = http://localhost:8000
# @name login
POST {{base}}/login HTTP/1.1
Authorization: Basic ann secret

{"city": "Köln"}

### the order
{{base}}/orders/{{login.response.body.$.orders[0].id}}
    ?full=1
Authorization: Bearer {{token}}
"""
    requests = read(text.replace("\n", "\r\n"), encoding).requests
    assert [(one.place, one.name) for one in requests] == [("file:3", "POST /login"), ("file:9", "GET /orders/*")]
    assert (requests[0].body, requests[0].headers) == (
        '{"city": "Köln"}',
        (("Authorization", "Basic YW5uOnNlY3JldA=="),),
    )
    sent = replay(requests, {"access_token": "abc", "orders": [{"id": 7}]})
    assert (sent.url, sent.headers) == ("http://localhost:8000/orders/7?full=1", (("Authorization", "Bearer abc"),))


def test_a_response_handler_of_jetbrains_sets_a_variable(read):
    text = 'POST /login\n\n> {% client.global.set("key", response.body.data.secret); %}\n###\nGET /me?key={{key}}\n'
    requests = read(text).requests
    assert (requests[0].body, replay(requests, {"data": {"secret": "s"}}).url) == ("", "/me?key=s")


def test_curl_lines_are_read_as_a_shell_would(read):
    text = r"""#!/bin/sh
URL=localhost:8000
KEY=$(curl -s $URL/login -d user=ann --data-urlencode 'note=a b' | jq -r '.data.key')
curl -sXPUT "$URL/feeds/${FEED_ID}" -H "X-Key: $KEY" \
  --json '{"price": "$5",
  "it": "is # here"}' | jq .   # it's done
"""
    first, second = read(text).requests
    assert (first.method, first.url, first.body) == ("POST", "http://localhost:8000/login", "user=ann&note=a+b")
    sent = replay([first, second], {"data": {"key": "k"}, "feed": {"feed_id": 3}})
    assert (sent.method, sent.url, dict(sent.headers)["X-Key"]) == ("PUT", "http://localhost:8000/feeds/3", "k")
    assert json.loads(sent.body) == {"price": "$5", "it": "is # here"}


def test_a_har_file_carries_ids_only_to_the_same_noun(read):
    recording = read(har(
        ("POST", "http://localhost/v1/categories", "", '{"id": 7}'),
        ("GET", "http://localhost/app.js"),
        ("POST", "https://tracker.example/hit"),
        ("POST", "http://localhost/v1/feeds", "", '{"id": 7, "token": "recorded-token"}'),
        ("PUT", "http://localhost/v1/feeds/7?page=7", '{"categoryId": 7, "size": 7}', "",
         [("X-Auth", "is recorded-token")]),
    ))  # fmt: skip
    assert "left out 2 requests" in recording.note
    sent = replay(recording.requests, {"id": 1}, {"id": 2, "token": "actual"})
    assert (sent.url, sent.body) == ("http://localhost/v1/feeds/2?page=7", '{"categoryId": 1, "size": 7}')
    assert sent.headers == (("X-Auth", "is actual"),)


def test_cookies_form_tokens_and_redirects_are_carried_over(read):
    form = '<input type="hidden" name="csrf" value="{}">'
    recorded = [("Set-Cookie", "sid=old; Path=/"), ("Location", "/carts/5")]
    requests = read(har(
        ("GET", "http://localhost/", "", form.format("recorded/token"), (), recorded),
        ("POST", "http://localhost/carts/5", "csrf=recorded%2Ftoken", "", [("Cookie", "sid=old; theme=dark")]),
    )).requests  # fmt: skip
    sent = replay(requests, Reply(200, (("set-cookie", "sid=new"), ("location", "/carts/9")), form.format("a+b")))
    assert (sent.url, sent.body) == ("http://localhost/carts/9", "csrf=a%2Bb")
    assert sent.headers == (("Cookie", "sid=new; theme=dark"),)


def test_a_request_that_is_sent_again_keeps_its_key_and_its_ids(read):
    text = "POST /a\n###\nPOST /a/{{id}}\nIdempotency-Key: {{$uuid}}\n###\nPOST /b\nIdempotency-Key: {{$uuid}}\n"
    session = Session(read(text).requests)
    session.learn(1, Reply(200, (), '{"id": 1}'))
    first = session.prepared(2)
    session.learn(2, Reply(200, (), '{"id": 2}'))
    assert session.prepared(3).headers != first.headers
    assert session.prepared(2) == first


def test_an_id_that_a_script_spells_out_follows_the_reply(read):
    session = Session(read("POST /orders\n###\nGET /orders/1?page=1\n").requests)
    session.expect({1: {"id": "1"}})
    session.learn(1, Reply(201, (), '{"id": 34}'))
    assert session.prepared(2).url.endswith("/orders/34?page=1")


@pytest.mark.parametrize(
    ("text", "redirects"),
    [
        ("curl localhost/a -d x", "ignore"),
        ("curl -L localhost/a -d x", "follow"),
        ("curl -L -X POST localhost/a", "follow-with-method"),
        ("POST /a", "follow"),
        ("# @no-redirect\nPOST /a", "ignore"),
    ],
)
def test_redirects_are_followed_as_the_recorded_client_would(read, text, redirects):
    assert read(text).requests[0].redirects == redirects


def test_a_stream_that_ends_early_is_no_acknowledgement():
    def shape(*events):
        body = "".join(f"data: {event}\n\n" for event in events)
        return shape_of(Reply(200, (("Content-Type", "text/event-stream"),), body))

    usual = [shape("a", "[DONE]"), shape("a", "b", "[DONE]")]
    assert [is_success(found, usual) for found in (shape("c", "[DONE]"), shape("a", "b"), shape())] == [
        True,
        False,
        False,
    ]


def test_a_missing_value_names_its_line(read):
    with pytest.raises(MissingValue, match="file:1: no earlier reply has a value for 'id'"):
        replay(read("GET /a/{{id}}").requests)


@pytest.mark.parametrize(
    ("usual", "found", "expected"),
    [
        ('{"ok": true, "id": 1}', '{"ok": true, "id": 2}', True),
        ('{"ok": true, "id": 1}', '{"ok": true, "id": 2, "retried": 1}', True),
        ('{"ok": true, "id": 1}', '{"ok": false, "id": 2}', False),
        ('{"data": 1}', '{"data": null, "errors": []}', False),
        ('{"data": {"order": {"id": 1}}}', '{"data": {"order": null}}', False),
        ('{"status": "paid"}', '{"status": "pending"}', False),
        ('{"message": "saved"}', '{"message": "saving has failed"}', False),
        ("<p>Saved", "<p>An error has occurred", False),
        ("<p>Saved 1", "<p>Saved 2", True),
    ],
)
def test_an_error_in_a_200_is_no_acknowledgement(usual, found, expected):
    assert is_success(shape_of(Reply(200, (), found)), [shape_of(Reply(200, (), usual))] * 2) == expected


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("", "expected 1 to 200 requests, found 0"),
        ("GET /\n###\n" * 201, "found 201"),
        ("hello there", "file:1: expected a request"),
        ('POST /a\n{"a": 1}', "file:2: expected a header"),
        ("POST /a\n\n< absent.json", "cannot read absent.json"),
        ("GET http://host:port/", "expected a URL"),
        ('{"log":\n[}', "file:2: expected the JSON of a HAR file"),
        ('{"log": {}}', "found no key 'entries'"),
        ("curl --digest localhost", "file:1: found curl's option --digest"),
        ("curl localhost\nrm -r x", "file:2: expected a curl command"),
        ("curl localhost -d 'open", "file:1: expected the end of this command"),
        ("curl -s", "expected a URL"),
    ],
)
def test_a_bad_file_gets_one_message(read, text, message):
    with pytest.raises(BadRecording, match=message):
        read(text)


def test_a_scenario_refuses_requests_that_cannot_be_judged(tmp_path):
    text = "{version: 3, name: a, duration: 1s, systems: {kv: {model: raft}}, workload: {requests: a.har, rate: 1/s}}"
    with pytest.raises(ScenarioErrors) as raised:
        load_text(text, str(tmp_path / "a.yaml"))
    for message in ("does not apply to `requests`", "kv is a model", "there is no file 'a.har'"):
        assert message in str(raised.value)
