"""Each reader gives the request that the original tool would send, or refuses the file, or notes what it leaves out."""

import json

import pytest

from sim.recorded.files import BadRecording, Reply, read_recording
from tests.recorded.test_files import replay

FILES = {"two.txt": "a b\r\nc\n", "set.js": 'client.global.set("key", response.body["k"][0]);'}


@pytest.fixture
def read(tmp_path):
    def read(text, **files):
        for name, content in (FILES | files | {"file": text}).items():
            (tmp_path / name).write_bytes(content.encode())
        return read_recording("file", [str(tmp_path)])

    return read


def lines(recording):
    return [f"{sent.method} {sent.url.removeprefix('http://h')} {sent.body}".rstrip(" ") for sent in recording.requests]


def entry(method, url, second=0, response=None, **request):
    return {
        "startedDateTime": f"2030-01-01T00:00:0{second}Z",
        "request": {"method": method, "url": url, **request},
        "response": response or {"status": 200},
    }


def har(*entries):
    return json.dumps({"log": {"entries": entries}})


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("curl h/a && curl h/b; curl h/c || true", ["GET /a", "GET /b", "GET /c"]),
        ("curl -d x h/a h/b --next h/c", ["POST /a x", "POST /b x", "GET /c"]),
        ("curl h/a -d ''", ["POST /a"]),
        ("curl h/a -d @two.txt", ["POST /a a bc"]),
        ("curl h/a --data-binary @two.txt", ["POST /a a b\r\nc\n"]),
        ("curl h/a --data-urlencode n@two.txt --data-urlencode 'j={}'", ["POST /a n=a+b%0D%0Ac%0A&j=%7B%7D"]),
        ("curl --request=PUT --data=a=b --url=h/a", ["PUT /a a=b"]),
        ("echo hi | curl h/a -d @-", ["POST /a hi"]),
        ('N=1\ncurl h/a -d @- <<EOF\n{"n": $N}\nEOF\ncurl h/b', ['POST /a {"n": 1}', "GET /b"]),
        ('curl h/a -d "$(cat two.txt)"', ["POST /a a b\r\nc"]),
        ("curl -sG h/a -d x=1 --url-query 'y=a b'", ["GET /a?x=1&y=a+b"]),
        ("curl h/a --json '{' --json '}'", ["POST /a {}"]),
        ("curl -T two.txt h/a/", ["PUT /a/two.txt a b\r\nc\n"]),
        ('OPTIONS="-X PUT"\ncurl $OPTIONS "${URL:-h}/a"', ["PUT /a"]),
        (r"curl 'h/a\[0\]' -d $'\u00f6\'\n'", ["POST /a[0] ö'\n"]),
        (
            'curl ^"http://h/a?b=1^&c=^%^20^" ^\r\n  --data-raw ^"^{^\\^"a^\\^":^\n\n1^}^" &\r\ncurl ^"http://h/b^"',
            ['POST /a?b=1&c=%20 {"a":\n1}', "GET /b"],
        ),
        ('curl http://h/a ^\n -d "{""a"": \\"^\\"}"', ['POST /a {"a": ""}']),  # cmd.exe sees ^ outside quotes
        ("POST /a\n\nx\n\n>> out.json\n<> old.json", ["POST /a x"]),
        ("GET http://h\n  /a\n  ?b=1 HTTP/1.1", ["GET /a?b=1"]),
        ("GET /{{%a}}\n###\n@a = {{b}} c\n@b = b", ["GET /b%20c"]),
        ("POST /a\n\ncurl is a tool", ["POST /a curl is a tool"]),
        ("GET /a\n###\ncurl h/b -d x", ["GET /a", "POST /b x"]),
        ("POST /a\nContent-Type: application/x-www-form-urlencoded\n\na = 1 &\nb = x y", ["POST /a a=1&b=x+y"]),
        (
            "POST /a\nContent-Type: multipart/x\n\n--b\n\n< two.txt\n--b--",
            ["POST /a --b\r\n\r\na b\r\nc\n\r\n--b--\r\n"],
        ),
        ('GRAPHQL /a\n\nquery { a }\n\n{"b": 1}', ['POST /a {"query": "query { a }", "variables": {"b": 1}}']),
        (har(entry("GET", "http://h/b", 2), entry("GET", "http://h/a", 1)), ["GET /a", "GET /b"]),
    ],
)
def test_requests_are_read_as_their_tool_sends_them(read, text, expected):
    assert lines(read(text)) == expected


def test_curl_and_har_give_the_same_multipart_form(read):
    params = [{"name": "a", "value": "1"}, {"name": "f", "fileName": "two.txt", "contentType": "text/plain"}]
    params[1]["value"] = FILES["two.txt"]
    posted = entry("POST", "http://h/", postData={"mimeType": "multipart/form-data", "params": params})
    for text in ("curl h -F a=1 -F f=@two.txt", har(posted)):
        (request,) = read(text).requests
        assert request.body.replace(dict(request.headers)["Content-Type"].partition("boundary=")[2], "B") == (
            '--B\r\nContent-Disposition: form-data; name="a"\r\n\r\n1\r\n--B\r\nContent-Disposition: form-data; '
            'name="f"; filename="two.txt"\r\nContent-Type: text/plain\r\n\r\na b\r\nc\n\r\n--B--\r\n'
        )


def test_headers_are_joined_removed_and_taken_from_the_url(read):
    (request,) = read("curl a:b@h -d x -H Content-Type: -H 'E;' -H 'X: 1' -H 'X: 2'").requests
    assert (request.url, dict(request.headers)) == ("http://h", {"E": "", "X": "1, 2", "Authorization": "Basic YTpi"})


@pytest.mark.parametrize(
    "text",
    [
        'curl "h/b/$(curl h/a | jq -r .k[0])"',
        'R=$(curl h/a)\nK=$(echo "$R" | jq -r ".k[0]")\ncurl h/b/$K',
        "@key = old\nGET /a\n\n> set.js\n###\nGET http://h/b/{{key}}",
        'GET /a\n> {% client.global.set("key", response.headers.valueOf("K")) %}\n###\nGET http://h/b/{{key}}',
    ],
)
def test_a_value_of_a_reply_reaches_the_next_request(read, text):
    assert replay(read(text).requests, Reply(200, (("K", "7"),), '{"k": [7]}')).url == "http://h/b/7"


def test_the_environment_for_this_machine_is_used(read):
    public = {"$shared": {"v": 1}, "dev": {"host": "localhost:81"}, "live": {"host": "example.com"}}
    files = {"http-client.env.json": json.dumps(public), "http-client.private.env.json": '{"dev": {"key": "k"}}'}
    recording = read("GET {{host}}/{{v}}/{{key}}", **files)
    assert (recording.requests[0].url, len(recording.included)) == ("http://localhost:81/1/k", 2)
    with pytest.raises(BadRecording, match="file:1: expected one value for key, found different values"):
        read("GET /{{key}}", **{"http-client.env.json": '{"live": {"key": "other"}}'})


def test_entries_that_the_application_did_not_get_are_named(read):
    recording = read(har(
        entry("POST", "http://h/a", 1, {"status": 307, "redirectURL": "https://h/a"}),
        entry("POST", "https://h/a", 2, {"status": 303, "redirectURL": "/a/1"}),
        entry("GET", "https://h/a/1", 3),
        entry("POST", "https://h/b", 4, {"status": 0, "_error": "net::ERR_BLOCKED_BY_CLIENT"}),
    ))  # fmt: skip
    assert [request.place for request in recording.requests] == ["file, entry 2", "file, entry 3"]
    assert "entry 1: left out, because it was only redirected to HTTPS" in recording.note
    assert "entry 4: left out, because it failed or was blocked (net::ERR_BLOCKED_BY_CLIENT)" in recording.note
    assert replay(recording.requests, Reply(303, (("Location", "/a/9"),))).url == "https://h/a/9"


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("curl h\ncurl h/a?b=1&c=2", "file:2: expected quotes around a URL"),
        ("curl h || curl h/b", "expected true, exit or echo after"),
        ('curl h -d "$(date)"', "found the output of another command"),
        ("curl h -d `date`", "found '`date`'"),
        ("curl h | xargs curl", "found 'xargs curl'"),
        ("for a in 1 2; do curl h; done", "file:1: expected a curl command"),
        ("curl h -d @-", "expected a pipe"),
        ("curl h -d @- <<EOF\na", "found no line EOF"),
        ("curl h \\ \n -d a", "a space after the backslash"),
        ("curl h -o two.txt\ncurl h -d @two.txt", "file:2: found two.txt, which an earlier request writes"),
        ("curl 'h/[1-3]'", "without a list or a range"),
        ("curl h -u $LOGIN:x", "expected a value for LOGIN"),
        ("curl h -b cookies.txt", "NAME=VALUE after -b"),
        ("curl h -d a -F b=c", "expected one of -d, -F and -T"),
        ("GET /a\n\nGET /b", "file:3: expected a line of ###"),
        ('GET /a\n\n> {% client.global.set("a", 1 + 1); %}', "file:3: expected response.body.FIELD"),
        ("< {% request.variables.set('a', 1) %}\nGET /a", "pre-request script"),
        ("GET /a\nAuthorization: Digest ann secret", "file:2: expected Basic"),
        ("@a = {{b}}\n@b = {{a}}\nGET /{{a}}", "a -> b -> a"),
        (har(entry("POST", "http://h/", bodySize=9)), "entry 1: expected a body of 9 bytes"),
        (
            har(
                entry(
                    "POST",
                    "http://h/",
                    postData={"mimeType": "multipart/x", "params": [{"name": "f", "fileName": "a"}]},
                )
            ),
            "entry 1: expected the content of the upload 'f'",
        ),
    ],
)
def test_what_cannot_be_replayed_is_refused(read, text, message):
    with pytest.raises(BadRecording, match=message):
        read(text)
