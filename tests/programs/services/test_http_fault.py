"""The fault `http`, in front of plain servers and of `https` stubs, and the costs that the same gateway charges."""

import sys
from itertools import pairwise
from pathlib import Path

import pytest

import sim
from sim.explore.case import case_of
from sim.scenario.errors import ScenarioErrors
from sim.scenario.plan import draw_plan
from sim.world.units import MS, SECOND
from tests.programs.linux.running import needs_linux
from tests.programs.services.running import system, verdict

pytestmark = needs_linux

APPS = "tests.programs.services.gateway_apps"
SOURCE = Path(__file__).with_name("gateway_apps.py").read_text()
WHOLE, STREAM = "200 12345678", "200 01234"
everywhere = pytest.mark.parametrize("server", ["asgi", "wsgi", "asgi+tls", "wsgi+tls"])


@pytest.fixture
def project(shared_project):
    return shared_project


@pytest.fixture
def calls(project):
    def load(server, requests, *faults, web=None, environment=None, **scenario):
        name, _, tls = server.partition("+")
        entry = system(main=f"{APPS}:{name}") | ({"https": "api.example.com"} if tls else {}) | (web or {})
        environment = ({"HOST": "api.example.com"} if tls else {}) | (environment or {})
        caller = system(main=f"{APPS}:call", arguments=requests, environment=environment)
        return project.load(
            **{"version": 2, "duration": "4s", "systems": {"web": entry, "app": caller}, "faults": faults} | scenario
        )

    return load


def http(at="500ms", lasts="1s", **options):
    return {"at": at, "for": lasts, "http": {"nodes": "web/n1", **options}}


def printed(result, word):
    return [line.removeprefix(word).strip() for _, _, line in result.printed if line.startswith(word)]


def times(result, word):
    return [(at - result.origin_ns) // (10 * MS) / 100 for at, _, line in result.printed if line.startswith(word)]


@everywhere
@pytest.mark.parametrize("handled", [False, True])
def test_an_error_comes_before_or_after_the_server_until_the_fault_heals(calls, server, handled):
    fault = http(status=429, retry_after="1500ms", handled=handled)
    result = sim.run(calls(server, ["0.1 POST /a", "1 POST /b", "2 POST /c"], fault))
    assert printed(result, "got") == [WHOLE, '429 2 {"error": "Too Many Requests"}', WHOLE]
    assert ("POST /b" in printed(result, "handled")) == handled


@everywhere
def test_a_duplicate_reaches_only_requests_that_may_be_repeated(calls, server):
    requests = ["0.6 PUT /a", "0.7 POST /b", "0.8 POST /c Idempotency-Key:1"]
    result = sim.run(calls(server, requests, http(duplicate=True)))
    assert printed(result, "handled") == ["PUT /a", "PUT /a", "POST /b", "POST /c", "POST /c"]
    assert printed(result, "got") == [WHOLE] * 3
    declared = sim.run(calls(server, requests, http(duplicate=True, repeatable=True, path="/b")))
    assert printed(declared, "handled") == ["PUT /a", "POST /b", "POST /b", "POST /c"]


@everywhere
def test_a_cut_is_clean_or_broken(calls, server):
    requests = ["0.6 GET /stream", "1 GET /whole", "2 GET /stream"]
    assert printed(sim.run(calls(server, requests, http(cut="clean"))), "got") == ["200 01", WHOLE, STREAM]
    error = "IncompleteRead" if server.startswith("asgi") else "ConnectionResetError"
    broken = sim.run(calls(server, requests, http(cut="broken", chunks=3)))
    assert printed(broken, "got") == [f"200 {error} 012", "200 short 1234", STREAM]


@everywhere
def test_a_fault_reaches_a_stream_that_is_under_way(calls, server):
    result = sim.run(calls(server, ["0.1 GET /stream"], http(at="280ms", cut="clean")))
    assert printed(result, "got") == ["200 0123"]


@everywhere
def test_a_stalled_response_goes_on_when_the_fault_heals(calls, server):
    loaded = calls(server, ["0.6 GET /whole"], http(stall=True))
    result = sim.run(loaded)
    assert (printed(result, "got"), times(result, "got")) == ([WHOLE], [1.5])
    impatient = sim.run(calls(server, ["0.6 GET /stream"], http(stall=True), environment={"TIMEOUT": "0.3"}))
    assert printed(impatient, "got") == ["200 TimeoutError 01"]


@pytest.mark.parametrize("server", ["asgi", "wsgi"])
def test_a_stalled_response_outlives_the_program_that_wrote_it(calls, server):
    crash = {"at": "1s", "for": "100ms", "crash": {"nodes": "web/n1", "disk": "keep"}}
    result = sim.run(calls(server, ["0.6 GET /stream"], http(stall=True), crash))
    assert (printed(result, "got"), times(result, "got")) == ([STREAM], [1.5])


def test_the_options_select_requests(calls):
    requests = ["0.6 GET /a/1", "0.7 POST /b", "0.8 POST /a/2?x=1", "0.9 POST /a/3"]
    result = sim.run(calls("asgi", requests, http(status=500, body="no", method="post", path="/a/*", count=1)))
    assert printed(result, "got") == [WHOLE, WHOLE, "500 no", WHOLE]
    others = sim.run(calls("asgi", requests, http(status=500, **{"from": "web/n1"})))
    assert printed(others, "got") == [WHOLE] * 4
    assert any("no `http` fault acted" in reason for reason in others.inconclusive)


@pytest.mark.parametrize("server", ["asgi", "asgi+tls"])
def test_a_request_triggers_a_fault_that_hits_it(calls, server):
    fault = {"after": {"request": "POST /b"}, "for": "2s", "http": {"status": 503, "count": 1, "body": ""}}
    loaded = calls(server, ["0.1 POST /a", "1 POST /b", "1.5 POST /b"], fault)
    result = sim.run(loaded)
    assert printed(result, "got") == [WHOLE, "503", WHOLE]
    again = sim.run(case_of(loaded, result.seed).with_faults(list(result.plan)).load(), result.seed)
    assert again.fingerprint == result.fingerprint


def test_decrypted_runs_repeat_and_older_scenarios_stay_encrypted(calls):
    requests = ["0.1 POST /a", "1 GET /stream"]
    first, second = (sim.run(calls("asgi+tls", requests, version=3)) for _ in range(2))
    assert first.fingerprint == second.fingerprint
    assert [(request.path, request.status) for request in first.requests] == [("/a", 200), ("/stream", 200)]
    assert sim.run(calls("asgi+tls", requests)).requests == ()
    opaque = sim.run(calls("asgi+tls", requests, http(status=500), network={"https": "opaque"}))
    assert printed(opaque, "got") == [WHOLE, STREAM]
    assert any("did not touch the TLS traffic to web" in note for note in opaque.notes)


def test_it_works_between_linux_programs_with_their_own_tls(project):
    project.write(apps=SOURCE)
    serve = "exec gunicorn -b 0.0.0.0:443 --certfile $SEEDSTORM_CERTIFICATE --pythonpath /app apps:wsgi"
    call = [sys.executable, "-c", "import apps; apps.call()", "0.1 GET /stream", "1 PUT /a", "1.2 POST /b"]
    systems = {
        "web": system(command=["sh", "-c", serve], ready="Booting worker") | {"https": "api.example.com"},
        "app": system(command=call, environment={"HOST": "api.example.com", "PYTHONPATH": "/app"}, depends_on="web"),
    }
    faults = [http("0s", "3s", **options) for options in ({"cut": "clean"}, {"duplicate": True, "path": "/a"})]
    loaded = project.load(version=3, duration="4s", systems=systems, faults=faults)
    result = sim.run(loaded)
    assert printed(result, "got") == ["200 01", WHOLE, WHOLE]
    assert printed(result, "handled") == ["GET /stream", "PUT /a", "PUT /a", "POST /b"]
    assert [request.fault for request in result.requests] == ["cut", "duplicated", "copy", ""]
    assert sim.run(loaded).fingerprint == result.fingerprint


RAW = """
    import socket, sys, time

    def serve():
        listener = socket.create_server(("", 8000))
        while True:
            peer, _ = listener.accept()
            while peer.recv(999)[-1:] not in b"\\n":
                pass
            for piece in sys.argv[1:]:
                peer.sendall(piece.encode())
                time.sleep(0.1)
            peer.close()

    def call():
        time.sleep(0.1)
        peer = socket.create_connection(("web", 8000))
        for piece in sys.argv[1:]:
            peer.sendall(piece.encode())
            time.sleep(0.01)
        print("got", repr(peer.makefile("rb").read()))
        time.sleep(9)
"""
GET = "GET / HTTP/1.1\r\nHost: web\r\n\r\n"
CHUNKED = "HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nTransfer-Encoding: chunked\r\n\r\n"


def raw(project, request, response, fault):
    project.write(raw=RAW)
    systems = {"web": system(main="raw:serve", arguments=response), "app": system(main="raw:call", arguments=request)}
    return project.run(version=2, systems=systems, faults=[fault])


def test_a_cut_waits_for_the_end_of_a_frame_and_of_an_event(project):
    response = [CHUNKED + "6\r\na\n\n", "b\n\n", "\r\n", "2\r\nc\n\r\n", "4\r\n\nd\n\n\r\n0\r\n\r\n"]
    result = raw(project, [GET], response, http(at="150ms", cut="clean", chunks=3))
    expected = CHUNKED + "6\r\na\n\nb\n\n\r\n2\r\nc\n\r\n1\r\n\n\r\n0\r\n\r\n"
    assert printed(result, "got") == [repr(expected.encode())]


def test_a_request_in_pieces_is_refused_whole(project):
    request = ["POST / HTTP/1.1\r\n", "Host: web\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n", "a", "b"]
    (got,) = printed(raw(project, request, [], http(at="0s", status=503)), "got")
    assert got.startswith(r"b'HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 503 Service Unavailable\r\n")


@pytest.mark.parametrize(
    ("request_text", "response"),
    [
        ("*1\r\n$4\r\nPING\r\n", "+PONG\r\n"),
        ("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", "no frames at all"),
        (GET, "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\n\r\nframes"),
        (GET, "no HTTP at all\r\n\r\n"),
        ("GET / HTTP/1.1\r\nbad header\r\n\r\n", "HTTP/1.1 400 Bad\r\n\r\n"),
    ],
)
def test_other_traffic_passes_untouched(project, request_text, response):
    result = raw(project, [request_text], [response], http(at="0s", cut="broken"))
    assert printed(result, "got") == [repr(response.encode())]


@pytest.mark.parametrize("cut", [1, 4, 9, 15])
def test_a_request_line_in_two_writes_is_recognised(project, cut):
    response = "HTTP/1.1 204 No Content\r\n\r\n"
    result = raw(project, [GET[:cut], GET[cut:]], [response], http(at="0s", status=502, handled=True))
    assert printed(result, "got")[0].startswith("b'HTTP/1.1 502")


def test_an_empty_line_before_a_request_is_ignored(project):
    """RFC 9112, section 2.2."""
    requests = ["POST /a HTTP/1.1\r\nHost: web\r\nContent-Length: 1\r\n\r\nx\r\n", "\r\n" + GET]
    project.write(raw=RAW)
    web = system(main="raw:serve", arguments=["HTTP/1.1 204 No Content\r\n\r\n"]) | {"role": "external"}
    systems = {"web": web, "app": system(main="raw:call", arguments=requests, supervisor="never")}
    result = project.run(version=2, systems=systems)
    assert [request.path for request in result.requests] == ["/a", "/"]


def test_a_note_says_that_requests_could_not_be_read(project):
    result = raw(project, ["GET / HTTP/1.1\r\n\r\n"], ["HTTP/1.1 200 OK\r\n\r\n"], http(at="0s", status=503))
    assert "`http` faults did not touch the malformed HTTP traffic to web" in result.notes


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({}, "expected one of status, duplicate, stall, cut; found none"),
        ({"status": 500, "cut": "clean"}, "found status and cut"),
        ({"stall": True, "retry_after": "1s"}, "`retry_after` goes with `status`, found `stall`"),
        ({"status": 500, "chunks": 0}, "`chunks` goes with `stall` or `cut`"),
        ({"status": 200}, "400"),
        ({"status": 500, "path": "v1"}, "expected a path or a glob"),
        ({"status": 500, "from": "nobody/n1"}, "nobody"),
    ],
)
def test_mistakes_get_a_message(calls, options, message):
    with pytest.raises(ScenarioErrors, match=message):
        calls("asgi", [], http(**options))


def drawn(loaded):
    plans = (draw_plan(loaded.scenario, seed, 2) for seed in range(8))
    return [planned.fault for plan in plans for planned in plan.faults if planned.fault.verb == "http"]


def test_auto_draws_it_in_version_3_but_not_for_stores(calls):
    faults = drawn(calls("asgi", [], version=3, nemesis="auto"))
    assert {fault.status for fault in faults} == {None, 429, 502, 503}
    assert all(fault.from_ == ("servers",) for fault in faults if fault.status or fault.cut == "clean")
    assert not any(fault.repeatable for fault in faults)
    assert not drawn(calls("asgi", [], nemesis="auto"))
    assert not drawn(calls("asgi", [], version=3, nemesis={"except": ["http"]}))
    of_store = drawn(calls("asgi", [], version=3, nemesis="auto", web={"role": "store"}))
    assert {fault.nodes for fault in of_store} == {("app/random:1",)}


def test_auto_puts_no_gateway_between_the_servers_of_one_system(calls):
    faults = drawn(calls("asgi", [], version=3, nemesis="auto", web={"nodes": 3}))
    assert {fault.from_ for fault in faults if fault.status and fault.nodes == ("web/random:1",)} == {("app/servers",)}


def test_some_seeds_stop_no_program_if_there_is_an_external_system(calls):
    def verbs(server):
        scenario = calls(server, [], version=3, nemesis="auto", duration="20s").scenario
        return {planned.fault.verb for planned in draw_plan(scenario, 6, 2).faults}

    assert "crash" in verbs("asgi")
    assert verbs("asgi+tls") & {"http", "crash", "kill", "deploy", "pause"} == {"http"}


def test_a_drawn_fault_acts_replays_and_is_never_listed_as_skipped(calls):
    requests = [f"{number / 10} POST /a" for number in range(1, 35)]
    loaded = calls("asgi+tls", requests, version=3, nemesis={"keep": ["duration"]}, settle="500ms")
    result = sim.run(loaded, 1)
    assert len({request.fault for request in result.requests} - {""}) > 1
    assert not [fault for fault in result.skipped if fault.kind == "http"]
    assert "http" in result.exposure[0].kinds
    replay = case_of(loaded.with_({"nemesis": None}), 1).with_faults(list(result.plan))
    assert sim.run(replay.load(), 1).fingerprint == result.fingerprint


# Records and their checks.


@pytest.mark.parametrize(
    ("requests", "options", "status"),
    [
        (["0.6 POST /pay?order=1", "2 POST /pay?order=1"], {}, "fail"),
        (["0.6 POST /pay?order=1", "2 POST /pay?order=2"], {}, "pass"),
        (["0.6 POST /pay Idempotency-Key:a", "2 POST /pay Idempotency-Key:a"], {}, "pass"),
        (["0.6 POST /pay Idempotency-Key:a", "2 POST /pay Idempotency-Key:b"], {}, "fail"),
        (["0.6 POST /pay?order=1&key=a", "2 POST /pay?order=1&key=a"], {"key": "key"}, "pass"),
        (["0.6 POST /pay?order=1&try=1", "2 POST /pay?order=1&try=2"], {"by": "order"}, "fail"),
        (["0.6 POST /pay?order=1"], {"by": "id"}, "unknown"),
        (["0.6 GET /pay", "2 GET /pay"], {}, "unknown"),
    ],
)
def test_an_effect_counts_even_if_its_caller_got_an_error(calls, requests, options, status):
    external = {"web": {"role": "external"}, "checks": [{"effects-once": options}]}
    assert (
        verdict(sim.run(calls("asgi", requests, http(status=502, handled=True), **external)), "effects-once").status
        == status
    )


@pytest.mark.parametrize(("header", "status"), [("", "unknown"), ("Idempotency-Key:a", "pass")])
def test_an_attempt_whose_caller_left_may_have_had_its_effect(calls, header, status):
    requests = ["0.1 POST /pay", f"0.5 POST /slow {header}", f"2 POST /slow {header}"]
    external = {"web": {"role": "external"}, "checks": ["effects-once"]}
    result = sim.run(calls("asgi", requests, environment={"TIMEOUT": "0.2"}, **external))
    assert printed(result, "handled").count("POST /slow") == 2
    assert verdict(result, "effects-once").status == status


def test_an_incomplete_request_has_no_effect(project):
    project.write(raw=RAW)
    head = "POST /pay HTTP/1.1\r\nHost: web\r\nContent-Length: 9\r\n\r\n"
    systems = {
        "web": system(main="raw:serve") | {"role": "external"},
        "app": system(2, main="raw:call", arguments=[head]),
    }
    result = project.run(version=2, systems=systems, checks=["effects-once"])
    assert len(result.requests) == 2
    assert "carried out no POST" in verdict(result, "effects-once").detail


def test_a_refused_request_has_no_effect_but_costs_tokens(calls):
    requests = [f"{second} POST /v1/chat/completions" for second in (0.6, 0.7, 0.8)] + ["0.9 POST /pay", "2 POST /pay"]
    checks = ["effects-once", {"token-budget": {"tokens": 2, "per": "prompt"}}]
    result = sim.run(calls("asgi", requests, http(status=429), web={"role": "external"}, checks=checks))
    assert verdict(result, "effects-once").status == "pass"
    assert verdict(result, "token-budget").detail == "3 requests cost 3 tokens; the budget is 2 for one prompt"
    assert verdict(result, "token-budget").status == "fail"
    assert '"code": "rate_limit_exceeded"' in printed(result, "got")[0]


@pytest.mark.parametrize("client_as", ["main", "command"])
def test_verify_reads_the_requests_until_now(project, client_as):
    project.write(
        payer="""
        from urllib.request import urlopen

        class Client:
            def pay(self):
                urlopen("http://n1:8000/pay?order=7", b"amount=3").read()

            def verify(self, history):
                before = len(history.requests("bank"))
                self.pay()
                assert len(history.requests()) == before + 1 == len(history) + 1
                assert history.requests()[0].fields == {"order": "7", "amount": "3"}
        """
    )
    bank = system(main=f"{APPS}:asgi", client="payer:Client", client_as=client_as)
    scenario = {"version": 3, "workload": {"clients": 1, "rate": "3/s"}}
    assert verdict(project.run(systems={"bank": bank | {"role": "external"}}, **scenario), "verify").status == "pass"
    assert "`role: external`" in verdict(project.run(systems={"bank": bank}, **scenario), "verify").detail


def test_a_failure_shrinks_to_one_request_of_one_fault(calls):
    faults = (http(status=502, handled=True), http(at="1700ms", stall=True))
    checks = [{"never-prints": "got 502"}]
    shrunk = sim.shrink(sim.run(calls("wsgi", ["0.6 POST /a", "0.7 POST /b"], *faults, checks=checks)), jobs=1)
    ((_, options),) = (fault.written.popitem() for fault in shrunk.run.fired)
    assert options == {"nodes": "web/n1", "count": 1, "status": 502}


# Costs.


@everywhere
def test_a_request_costs_time_unless_its_path_is_free(calls, server):
    cost = {"cost": {"request": "400ms", "path": "/a*"}}
    result = sim.run(calls(server, ["0.1 GET /a", "1 GET /health"], web=cost))
    assert (printed(result, "got"), times(result, "got")) == ([WHOLE, WHOLE], [0.5, 1.0])


def test_requests_queue_behind_each_other(project):
    systems = {
        "web": system(main=f"{APPS}:asgi") | {"cost": {"request": "400ms"}},
        "app": system(3, main=f"{APPS}:call", arguments=["0.1 GET /a"]),
    }
    assert times(project.run(version=3, systems=systems), "got") == [0.5, 0.9, 1.3]


@pytest.mark.parametrize("kind", ["main", "command"])
def test_a_server_that_pays_for_each_chunk_notices_that_its_caller_has_left(calls, project, kind):
    web = {"cost": {"chunk": "200ms"}}
    if kind == "command":
        project.write(apps=SOURCE)
        web |= system(command="gunicorn -b 0.0.0.0:8000 --preload --pythonpath /app apps:wsgi", ready=8000)
    whole = sim.run(calls("wsgi", ["1 GET /burst"], web=web))
    assert printed(whole, "got") == [STREAM]
    written = times(whole, "wrote")
    assert [round(later - earlier, 1) for earlier, later in pairwise(written[1:])] == [0.2] * 3
    left = sim.run(calls("wsgi", ["1 GET /burst"], web=web, environment={"TIMEOUT": "0.1"}))
    assert len(printed(left, "wrote")) < 5


def test_every_start_costs_time_and_a_crash_loses_the_work_under_way(calls):
    crash = {"at": "300ms", "for": "100ms", "crash": {"nodes": "web/n1", "disk": "keep"}}
    web = {"cost": {"start": "2s", "request": "1s"}}
    result = sim.run(calls("asgi", ["2.1 GET /a", "4 GET /a", "4.6 GET /a"], crash, web=web))
    assert result.origin_ns // SECOND == 2
    assert printed(result, "got") == ["RemoteDisconnected", "ConnectionRefusedError", WHOLE]


def test_a_note_names_the_traffic_that_stays_free(project):
    project.write(raw=RAW)
    web = system(main="raw:serve", arguments=["+PONG"]) | {"cost": {"request": "1s"}}
    result = project.run(version=3, systems={"web": web, "app": system(main="raw:call", arguments=["PING\r\n"])})
    assert "`cost` did not touch the non-HTTP traffic to web" in result.notes


def test_a_model_cannot_have_a_cost(project):
    with pytest.raises(ScenarioErrors, match="applies only to real programs"):
        project.load(systems={"kv": {"model": "raft", "cost": {"request": "1s"}}})


@pytest.mark.parametrize("checks", [[], ["effects-once"]])
def test_notes_name_the_guesses_and_the_declarations_without_influence(calls, checks):
    web = {"role": "external", "effects": {"writes": ["/pay", "/pya"]}}
    notes = "\n".join(sim.run(calls("asgi", ["0.1 POST /pay", "0.2 POST /token"], web=web, checks=checks)).notes)
    assert "no request to web matches '/pya'" in notes
    assert "'/pay'" not in notes
    assert ("POST /token may be repeated" in notes) == bool(checks)
    assert ("no check uses the `effects` of web" in notes) == (not checks)
