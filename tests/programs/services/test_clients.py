"""A client's methods are the workload's verbs, and its `verify` judges the run."""

import re

import pytest

from sim import run
from sim.cli import main
from sim.explore.shrink import shrink
from sim.programs.promises.client_class import client_verbs, read_client_class
from sim.scenario.errors import ScenarioErrors
from tests.programs.services.running import system, verdict

SHOP = """
    import json, socket, socketserver, time

    class Handler(socketserver.StreamRequestHandler):
        def handle(self):
            SOLD.append(json.loads(self.rfile.readline()))
            self.wfile.write(json.dumps(sum(SOLD)).encode())

    SOLD = []

    def main():
        print('open', flush=True); socketserver.TCPServer.allow_reuse_address = True
        socketserver.TCPServer(("", 7000), Handler).serve_forever()

    class Base:
        refused = (ConnectionRefusedError,)

        def _add(self, amount):
            with socket.create_connection(("n1", 7000)) as link:
                link.sendall(b"%d\\n" % amount)
                return int(link.recv(99))

        def browse(self):
            return self._add(0)

    class Client(Base):
        def draw_checkout(self, random, unique):
            return {"order": unique, "amount": random.randint(1, 99)}

        def checkout(self, order, amount):
            self._add(amount)

        def verify(self, history):
            paid = sum(op.arg["amount"] for op in history.ok("checkout"))
            assert self.browse() >= paid, "sales are lost"
"""
SCENARIO = {"systems": {"shop": system(main="shop:main", client="shop:Client")}, "workload": {"clients": 2}}
CRASH = [{"at": "1s", "for": "100ms", "crash": {"nodes": "n1", "disk": "keep"}}]


def with_verify(body, prefix=""):
    return (
        SHOP[: SHOP.index("        def verify")] + f"        {prefix}def verify(self, history):\n            {body}\n"
    )


def test_the_methods_are_the_verbs_and_the_history_has_the_drawn_arguments(project):
    project.write(shop=SHOP)
    result = project.run(**SCENARIO)
    assert {op.f for op in result.history.ops} == {"browse", "checkout"}
    amounts = [op.arg["amount"] for op in result.history.ops if op.f == "checkout"]
    assert len(set(amounts)) > 10
    assert (result.verdict, verdict(result, "verify").detail) == ("pass", "1 assertion held")
    assert run(result.loaded).fingerprint == result.fingerprint
    assert [op.arg["amount"] for op in run(result.loaded, 2).history.ops if op.f == "checkout"][:9] != amounts[:9]


def test_a_failed_assert_is_a_violation_with_its_place_and_values_and_it_shrinks(project):
    project.write(shop=SHOP)
    result = project.run(**SCENARIO, faults=CRASH)
    failed = verdict(result, "verify")
    assert (failed.status, failed.detail) == ("fail", "shop.py:34: assert self.browse() >= paid: sales are lost")
    before, after = (
        sum(op.arg["amount"] for op in result.history.ops if op.arg and op.outcome == "ok" and op.call_ns >= since)
        for since in (0, 10**9)
    )
    assert failed.because == (f"self.browse() = {after}", f"paid = {before}")
    smallest = shrink(result.loaded, result.seed).case
    assert [len(entry["operations"]) for entry in smallest.data["workload"]] == [1]


@pytest.mark.parametrize(
    ("body", "prefix", "status", "detail"),
    [
        ("assert len(history) < 0", "async ", "fail", "shop.py:33: assert len(history) < 0"),
        ("assert all(op.outcome == 'ok' for op in history)", "", "pass", "1 assertion held"),
        (
            "try: assert not history\n            except Exception as e: raise ExceptionGroup('', [e])",
            "",
            "fail",
            ":33",
        ),
        ("history.oops", "", "unknown", "shop.py:33: it did not finish: AttributeError"),
        ("return False", "", "unknown", "it ran no `assert`"),
        ("time.sleep(1000)", "", "unknown", "did not return within 120s"),
    ],
)
def test_only_a_verify_that_asserts_and_returns_passes(project, body, prefix, status, detail):
    project.write(shop=with_verify(body, prefix))
    result = project.run(**SCENARIO)
    assert result.verdict == verdict(result, "verify").status == status
    assert detail in verdict(result, "verify").detail


def test_verify_runs_after_the_workload_has_ended_early(project):
    project.write(shop=SHOP)
    result = project.run(**SCENARIO | {"workload": {"operations": [{"at": "0.5s", "checkout": ["k0", "x"]}]}})
    assert verdict(result, "verify").status == "pass"
    assert verdict(project.run(**SCENARIO | {"workload": []}), "verify").undecided


def test_a_run_with_drawn_arguments_is_saved_and_its_page_has_output_requests_and_faults(project):
    project.write(shop=SHOP)
    project.load(**SCENARIO, faults=CRASH)
    assert main(["run", "scenario.yaml"]) == 1
    assert main(["report", "runs/service/1", "-o", "page.html"]) == 0
    page = (project.folder / "page.html").read_text()
    assert re.search(r"\| open.*calls checkout\(order=.*crash of n1.*\| open", page, re.S)
    assert '"amount"' in (project.folder / "runs/service/1/history.jsonl").read_text()


def test_a_verify_that_the_source_does_not_show_is_not_skipped_in_silence(project):
    project.write(shop=SHOP.replace("def verify", "def _verify") + "    Client.verify = Client._verify\n")
    with pytest.raises(Exception, match="does not show its method `verify`"):
        project.run(**SCENARIO)


def test_a_misspelt_verb_is_refused_before_the_run(project):
    project.write(shop=SHOP)
    with pytest.raises(ScenarioErrors, match="no operation 'chekout', did you mean 'checkout'"):
        project.load(**SCENARIO | {"workload": {"mix": {"chekout": 1}}})


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ("random, unique", "rng, unique", "takes 'rng'; expected only random, key, unique"),
        ('"order":', '"odrer":', "missing a required argument: 'order'"),
        ('return {"order"', 'return 1, {"order"', "expected a dict"),
    ],
)
def test_a_wrong_draw_ends_the_run_with_its_place(project, old, new, message):
    project.write(shop=SHOP.replace(old, new))
    with pytest.raises(Exception, match=f"shop.py:26: draw_checkout.*{message}"):
        project.run(**SCENARIO)


def test_bases_are_followed_through_imports_and_helpers_of_a_key_value_client_are_not_drawn(project, monkeypatch):
    monkeypatch.syspath_prepend(project.folder)
    project.write(
        base="raise SystemExit\nclass Store:\n def get(self, key): ...\n def put(self, key, value): ...",
        one="from base import Store as S\nclass C(S):\n def ask(self, *words): ...\n def verify(self, history): ...",
        two="import one\nclass C(one.C):\n @property\n def url(self): ...",
    )
    assert read_client_class("two:C")[:2] == ({"get": 0, "put": 1, "ask": 1}, True)
    assert client_verbs("two:C", {"get": 0, "put": 1})[0] == {"get": 0, "put": 1}


STORE = """
    import time
    def main(): time.sleep(99)
    class Plain:
        def get(self, key): pass
        def put(self, key, value): pass
"""


def run_client(project, body, base="", **workload):
    project.write(store=f"{STORE}    class C({base}):\n" + "".join(f"        {line}\n" for line in body))
    systems = {"s": system(main="store:main", client="store:C")}
    return project.run(systems=systems, duration="1s", workload={"clients": 1, "rate": "20/s", **workload})


@pytest.mark.parametrize(
    ("base", "body"),
    [
        ("Plain", ["def verify(self, reply): assert reply is None"]),
        ("Plain", ["def verify(self): pass"]),
        ("", ["get, put = Plain.get, Plain.put", "def helper(self): pass"]),
        ("(lambda: Plain)()", ["def helper(self): pass"]),
    ],
)
def test_helpers_of_a_key_value_client_do_not_change_its_run(project, base, body):
    result = run_client(project, body, base)
    assert (result.verdict, result.fingerprint) == ("pass", run_client(project, ["pass"], "Plain").fingerprint)


def test_a_verify_that_would_not_be_called_is_refused_if_there_is_no_data_type(project):
    with pytest.raises(ScenarioErrors, match=r"expected `def verify\(self, history\)`"):
        run_client(project, ["def buy(self): pass", "def verify(self, ops): pass"])


def test_a_blocking_verb_times_out_beside_an_async_verify(project):
    body = ["def buy(self): time.sleep(99)", "async def verify(self, history): assert len(history) > 3"]
    assert verdict(run_client(project, body, timeout="50ms"), "verify").status == "pass"


def test_a_verb_gets_the_arguments_that_it_can_take(project):
    body = [
        "@staticmethod", "def a(): pass", "@staticmethod", "def b(key, value): pass", "def c(self, key, /): pass",
        "def d(self, *, most=1): pass", "def e(self, x): pass", "def draw_e(self, most=5): return {'x': most}",
    ]  # fmt: skip
    assert {(op.f, op.outcome) for op in run_client(project, body).history.ops} == {(verb, "ok") for verb in "abcde"}
    with pytest.raises(Exception, match=r"store.py:7: a takes \(x, y, z\); expected .* draw_a"):
        run_client(project, ["def a(self, x, y, z): pass"])


FAILS = "lambda: self._same(1, 2)"
IN_EXECUTOR = f"asyncio.get_running_loop().run_in_executor(None, {FAILS})"
BUYER = ["def buy(self): pass", "def _same(self, a, b): assert a == b", "async def _later(self): self._same(1, 2)"]


@pytest.mark.parametrize(
    ("body", "status", "detail"),
    [
        ("assert not history.failed('buy')", "pass", "held"),
        ("assert history; return False", "unknown", "returned False"),
        ("assert (not history, 'a message')", "unknown", "of a tuple is always true"),
        ("with contextlib.suppress(OSError): assert open('missing')", "unknown", "ran no `assert`"),
        ("with contextlib.suppress(AssertionError): assert not history", "unknown", "ran no `assert`"),
        ("os._exit(3)", "unknown", "did not finish: exit status 3"),
        (f"assert history; t = threading.Thread(target={FAILS}); t.start(); t.join()", "fail", "assert a == b"),
        (f"with Pool() as pool: assert pool.submit({FAILS})", "fail", "assert a == b"),
        (f"assert history\n         try: Pool().submit({FAILS}).result()\n         except: pass", "pass", "held"),
        (f"assert Pool().submit({FAILS}).exception()", "pass", "held"),
        (f"import concurrent.futures as c; assert c.wait([Pool().submit({FAILS})], None, c.FIRST_EXCEPTION)", "fail",
         "assert a == b"),
        (f"assert await asyncio.gather({IN_EXECUTOR}, return_exceptions=True)", "pass", "held"),
        (f"assert {IN_EXECUTOR}; await asyncio.sleep(1)", "fail", "assert a == b"),
        ("assert asyncio.create_task(self._later()); await asyncio.sleep(1)", "fail", "assert a == b"),
        ("return self._later()", "fail", "assert a == b"),
    ],
)  # fmt: skip
def test_a_mistake_in_verify_is_no_pass(project, body, status, detail):
    imports = "import asyncio, contextlib, os, threading; from concurrent.futures import ThreadPoolExecutor as Pool"
    verify = f"{'async ' * ('await' in body)}def verify(self, history):"
    found = verdict(run_client(project, [*BUYER, "assert True", verify, f" {imports}", f" {body}"]), "verify")
    assert found.status == status
    assert detail in found.detail


@pytest.mark.parametrize("name", ["verfy", "verfiy", "Verify"])
def test_a_misspelt_verify_is_refused(project, name):
    with pytest.raises(ScenarioErrors, match=f"`{name}` .* did you mean `verify`"):
        run_client(project, [*BUYER, "def draw_byu(self): pass", f"def {name}(self, history): pass"])


@pytest.mark.parametrize(
    ("method", "note"),
    [
        ("def draw_byu(self): pass", "did you mean `draw_buy`"),
        ("def verify_totals(self, history): pass", "did you mean `verify`"),
        ("def verify(self, history): assert not history.ok('refund')", "'refund', but no client has that verb"),
    ],
)
def test_what_may_be_meant_for_another_client_gets_a_note(project, method, note):
    result = run_client(project, [*BUYER, method], mix={"buy": 1})
    assert result.verdict == "pass"
    assert note in " ".join(result.notes)


def test_verify_counts_assertions_as_in_released_fingerprints(project):
    body = [
        "assert True", "def verify(self, history):", " for ready in (False, True):", "  try: assert ready",
        "  except AssertionError: pass",
    ]  # fmt: skip
    assert verdict(run_client(project, [*BUYER, *body]), "verify").detail == "3 assertions held"


def test_the_client_of_a_data_type_may_have_a_helper_that_looks_like_a_hook(project):
    body = ["def get(self, key): pass", "def put(self, key, value): pass", "def verify_log(self, history): pass"]
    assert "`verify_log` would not get the history" in " ".join(run_client(project, body).notes)


def test_a_verb_of_the_data_type_that_the_source_does_not_show_is_tried(project):
    body = [*BUYER, "def __init__(self): setattr(self, 'get', lambda key: None)"]
    result = run_client(project, body, mix={"get": 1, "put": 1})
    assert {(op.f, op.outcome) for op in result.history.ops} == {("get", "ok"), ("put", "unknown")}
    assert [note for note in result.notes if note.startswith("put never succeeded; it first raised AttributeError")]


def test_the_notes_point_to_mistakes_in_verbs(project):
    body = [
        "calls = []", "def sell(self): return nmae", "def count(self): assert False",
        "def buy(self): self.calls.append(1); return self.calls[1]",
    ]  # fmt: skip
    assert sorted(run_client(project, body).notes) == [
        "count raised AssertionError at store.py:9; that is an unknown outcome, and a violation only in `verify`",
        "sell never succeeded; it first raised NameError: name 'nmae' is not defined at store.py:8",
    ]  # fmt: skip


@pytest.mark.parametrize(
    "verb", ["def buy(self): self.time.sleep(99)", "async def buy(self): await self.asyncio.sleep(99)"]
)
def test_a_timeout_names_the_line_at_which_the_call_waits(project, verb):
    notes = run_client(project, ["import asyncio, time", verb], timeout="100ms").notes
    assert [note for note in notes if re.fullmatch(r"buy never succeeded; .* TimeoutError.* at store.py:8", note)]


def test_enums_are_recorded_as_plain_values_and_refused_may_be_a_list(project):
    body = [
        "import http", "refused = [KeyError]", "def sell(self): raise KeyError",
        "def buy(self): return self.http.HTTPStatus.OK, self.http.HTTPMethod.GET, True",
    ]  # fmt: skip
    found = {(op.outcome, repr(op.result)) for op in run_client(project, body).history.ops}
    assert found == {("ok", "(200, 'GET', True)"), ("fail", "None")}
    with pytest.raises(Exception, match="buy returned an int of over 64 bits"):
        run_client(project, ["def buy(self): return 2**64"])


def test_a_base_from_the_standard_library_leaves_a_client_its_own_verbs(project):
    project.write(remote="import http.client\nclass A(http.client.HTTPConnection):\n def ping(self): pass")
    assert client_verbs("remote:A", {"get": 0}) == ({"ping": 0}, {"ping": 0, "get": 0})


OWN_LOAD = """
    import collections, http, time, sim

    def main():
        time.sleep(0.1)
        with sim.operation("put", key=http.HTTPMethod.GET, arg=%s) as op:
            op.ok(collections.namedtuple("Reply", "status")(http.HTTPStatus.OK))
        time.sleep(9)
"""


def test_a_server_may_record_enums_lists_and_dicts(project):
    project.write(own_load=OWN_LOAD % "{1: [http.HTTPStatus.OK, True]}")
    (op,) = project.run(systems={"s": system(main="own_load:main")}).history.ops
    assert repr((op.key, op.arg, op.result)) == "('GET', {'1': (200, True)}, (200,))"


@pytest.mark.parametrize(
    ("arg", "found"), [("[2**64]", "an int of over 64 bits"), ("object()", "a value of type object")]
)
def test_a_server_is_told_what_cannot_be_recorded(project, arg, found):
    project.write(own_load=OWN_LOAD.replace("http.HTTPMethod.GET", "1").replace("op.ok", "str") % arg)
    with pytest.raises(Exception, match=f"own_load.py:5: sim.operation got {found}"):
        project.run(systems={"s": system(main="own_load:main")})


def test_a_client_that_restarts_repeats_no_unique_value(project):
    project.write(shop=SHOP)
    result = project.run(**SCENARIO, faults=[{"at": "1s", "for": "10ms", "crash": {"nodes": "c1", "disk": "keep"}}])
    orders = [op.arg["order"] for op in result.history.ops if op.f == "checkout"]
    assert len(set(orders)) == len(orders) > 10


@pytest.mark.parametrize(("module", "status"), [("installed", "unknown"), ("own", "pass")])
def test_the_asserts_of_a_library_beside_the_client_prove_nothing(project, module, status):
    project.write(installed="assert True", own="assert True")
    (project.folder / "installed-1.0.dist-info").mkdir()
    (project.folder / "installed-1.0.dist-info/RECORD").write_text("installed.py,,\n")
    result = run_client(project, [*BUYER, "def verify(self, history):", f" import {module}"])
    assert verdict(result, "verify").status == status


def test_a_library_that_verify_does_not_import_leaves_the_fingerprint(project):
    project.write(own="assert True")
    body = [*BUYER, "def verify(self, history):", " import own"]
    before = run_client(project, body).fingerprint
    (project.folder / "unused-1.0.dist-info").mkdir()
    (project.folder / "unused-1.0.dist-info/RECORD").write_text("unused.py,,\n")
    assert run_client(project, body).fingerprint == before
