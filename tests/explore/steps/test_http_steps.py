"""`sim crash` tries the `http` faults, also at requests to an `https` stub, whose effects it counts."""

import re

import pytest

from tests.programs.linux.running import needs_linux

pytestmark = needs_linux

PROGRAMS = """
import os, sqlite3, ssl, time
from urllib.request import Request, urlopen

def bank(environ, start_response):
    environ["wsgi.input"].read(int(environ.get("CONTENT_LENGTH") or 0))
    start_response("200 OK", [("content-type", "text/event-stream")])
    return iter([b"data: a\\n\\n", b"data: b\\n\\n", b"data: paid\\n\\n"])

def web(environ, start_response):
    environ["wsgi.input"].read(int(environ.get("CONTENT_LENGTH") or 0))
    with sqlite3.connect("shop.db") as db:
        db.execute("CREATE TABLE IF NOT EXISTS orders (item)")
        if environ["REQUEST_METHOD"] == "POST":
            db.execute("INSERT INTO orders VALUES ('book')")
    headers = {"Idempotency-Key": os.urandom(8).hex()} if os.environ["KEY"] == "yes" else {}
    request, status = Request("https://api.bank.test/pay", b"{}", headers), "503 Later"
    for _ in range(2 if environ["REQUEST_METHOD"] == "POST" else 0):
        try:
            if b"paid" in urlopen(request, timeout=2, context=ssl.SSLContext(ssl.PROTOCOL_TLS)).read():
                status = "200 OK"
                break
        except OSError:
            time.sleep(1.1)
    start_response(status, [])
    return [b"ok"]
"""
SCENARIO = """
version: 2
name: paying
duration: 6s
systems:
  web: {model: program, parameters: {main: "httpsteps:web", environment: {KEY: "yes"}}}
  bank: {model: program, role: external, https: api.bank.test, parameters: {main: "httpsteps:bank"}}
workload: {system: web, requests: {file: paying.http, quiet: 1s, within: 1s}}
"""
FAULTS = "rate-limit,unavailable,error-after-effect,duplicate-request,stalled-response,broken-response,short-stream"
NO_KEY = ("--set", "systems.web.parameters.environment.KEY='no'")


@pytest.fixture(autouse=True)
def files(project):
    for name, text in (
        ("httpsteps.py", PROGRAMS),
        ("paying.yaml", SCENARIO),
        ("paying.http", "POST http://localhost/orders"),
    ):
        (project / name).write_text(text)


def test_a_retry_with_a_key_survives_them_all(sim):
    status, text = sim("crash", "app/paying.yaml", "--faults", FAULTS + ",lost-request,lost-reply", "-v")
    assert status == 0, text
    assert all(re.search(rf"{name}: [1-9]", text) for name in FAULTS.split(",")), text


@pytest.mark.parametrize(
    ("fault", "phrase"),
    [
        ("error-after-effect", "bank handles `POST /pay`, but a gateway answers 502"),
        ("short-stream", "the stream with which bank answers `POST /pay` ends early, but cleanly"),
        ("lost-reply", "the reply of bank to `POST /pay` is lost"),
    ],
)
def test_a_retry_without_a_key_doubles_an_effect_behind_tls(sim, fault, phrase):
    status, text = sim("crash", "app/paying.yaml", "--faults", fault, *NO_KEY)
    assert (status, phrase in text, "no-double-effect" in text) == (1, True, True), text


def test_a_finding_is_explained(sim):
    sim("crash", "app/paying.yaml", "--faults", "error-after-effect", *NO_KEY)
    _, text = sim("explain", "runs/paying/crash/finding-1.yaml")
    assert "status 502" in text, text
