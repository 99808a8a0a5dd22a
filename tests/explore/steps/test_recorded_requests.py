"""Each check of recorded requests finds its planted bug, and none raises an alarm on the correct service."""

import json

import pytest

import sim as seedstorm
from sim.explore.steps.campaign import step_test
from sim.explore.steps.result import StepTest
from tests.programs.linux.running import needs_linux
from tests.programs.services.running import needs_servers

pytestmark = needs_linux


def search(project, mistake, *faults, overrides=()):
    loaded = seedstorm.load(
        project / "shop.yaml", (f"systems.web.parameters.environment.MISTAKE={mistake}", *overrides)
    )
    return step_test(loaded, StepTest(faults=faults))


def test_the_correct_service_passes_although_it_has_logs_times_and_random_tokens(project):
    result = search(project, "none", "kill", "lost-request", "lost-reply", "slow-reply", "callee-restart")
    assert result.ok, result
    assert "compared: web/n1.shop.db.orders, web/n1.shop.db.parcels" in result.notes
    assert any("starts" in note and "visits" in note for note in result.notes)
    assert not any(tally.missed for tally in result.tallies.values())


@pytest.mark.parametrize(
    ("mistake", "fault", "check", "sentence"),
    [
        ("two-commits", "kill", "all-or-nothing", "POST /orders is left half done if web crashes after `"),
        (
            "undurable",
            "power-cut",
            "all-or-nothing",
            "POST /orders is acknowledged, but partly lost if web loses power",
        ),
        (
            "no-key",
            "lost-reply",
            "no-double-effect",
            "takes effect twice if the reply of bank to `POST /charges` is lost",
        ),
        ("no-key", "slow-reply", "no-double-effect", "the reply of bank to `POST /charges` is 1.5s late"),
        ("new-key", "lost-reply", "no-double-effect", "takes effect twice"),
        ("drops", "lost-reply", "healthy", "GET /orders/* gets no reply although all systems are ready"),
        ("hangs", "lost-request", "request-ends", "POST /orders gets neither an answer nor an error"),
        ("stays-broken", "lost-reply", "healthy", "GET /orders/* gets status 500 although all systems are ready"),
    ],
)
def test_a_planted_bug_is_one_finding(project, mistake, fault, check, sentence):
    (finding,) = search(project, mistake, fault).findings
    assert finding.kind == check
    assert sentence in finding.sentence
    assert [verdict.check for verdict in seedstorm.run(finding.case.load()).failed] == [check]


def test_a_finding_shows_its_rows_and_one_line_ignores_a_table(project):
    (finding,) = search(project, "late-receipt", "kill").findings
    assert "web/n1.shop.db.orders: as after the whole request" in finding.failure.because
    assert "  missing: item=book" in finding.failure.because
    assert seedstorm.run(finding.case.load().with_({"workload.0.requests.ignore": "receipt*"})).verdict == "pass"


def test_a_system_that_honours_no_key_fails_both_checks_and_the_finding_gives_advice(project):
    overrides = ("systems.bank.effects.key=[]", "checks=[effects-once]")
    (finding,) = search(project, "none", "error-after-effect", overrides=overrides).findings
    assert {failure.kind.check for failure in finding.failures} == {"effects-once", "no-double-effect"}
    assert all('`effects: {key: "idempotency-key"}`' in failure.because[-1] for failure in finding.failures)


def test_work_that_begins_long_after_its_request_has_steps(project):
    result = search(project, "late-work", "lost-request")
    assert "POST /receipts" in {place.step.name for place in result.places if place.was_hit}


def test_the_requests_of_a_test_suite_get_the_same_checks(project, sim):
    (project / "suite.py").write_text(
        "import stepshop, urllib.request\n"
        "token = stepshop.post('http://web:8000/orders', {'item': 'book'})['token']\n"
        "urllib.request.urlopen('http://web:8000/orders/' + token).read()\n"
    )
    text = (project / "shop.yaml").read_text().replace("MISTAKE: none", "MISTAKE: no-key").partition("workload:")[0]
    (project / "suite.yaml").write_text(text + "tests: {singleton: python suite.py}\n")
    status, text = sim("crash", "app/suite.yaml", "--faults", "lost-reply")
    assert (status, "1. POST /orders takes effect twice" in text, "a replay of 2 requests" in text) == (1, True, True)
    assert sim("run", "runs/shop/crash/finding-1.yaml")[0] == 1


def test_a_write_that_nothing_judges_is_no_pass_unless_it_is_excluded(project):
    def ignoring(*names):
        return search(project, "none", "lost-reply", overrides=(f"workload.requests.ignore={json.dumps(names)}",))

    blind = ("orders", "parcels", "GET /orders/*", "bank.POST /charges")
    result = ignoring(*blind)
    assert (result.verdict, result.runs > 0) == ("unknown", True)
    assert result.undecided[0].startswith("nothing judges POST /orders")
    assert ignoring(*blind, "POST /orders").ok
    (finding,) = search(project, "no-key", "lost-reply", overrides=('workload.requests.ignore="*"',)).findings
    assert finding.kind == "no-double-effect"


def test_a_variable_without_a_value_is_named_with_its_line(project):
    (project / "unset.http").write_text("\nGET /orders/{{receipt}}\n")
    run = seedstorm.run(seedstorm.load(project / "shop.yaml", ("workload.requests.file=unset.http",)))
    assert run.verdict == "unknown"
    assert any("unset.http:2: no earlier reply has a value for 'receipt'" in verdict.detail for verdict in run.checks)


@needs_servers
def test_a_write_to_postgresql_and_one_to_redis_can_be_separated(project):
    (project / "order.sh").write_text("""curl localhost/orders --json '{"item": "book"}'\n""")
    web = {"main": "stepshop:on_servers", "environment": {"DATABASE_URL": "postgresql://postgres@db/postgres"}}
    systems = {
        "db": {"model": "postgres", "parameters": {"sql": "create table orders (number serial, item text)"}},
        "queue": {"model": "redis"},
        "web": {"model": "program", "parameters": {**web, "depends_on": ["db", "queue"]}},
    }
    overrides = (f"systems={json.dumps(systems)}", "workload.requests.file=order.sh")
    result = step_test(seedstorm.load(project / "shop.yaml", overrides), StepTest(faults=("kill",)))
    (finding,) = result.findings
    assert finding.sentence.startswith(
        "POST /orders is left half done if web crashes after `COMMIT;` (insert into orders)"
    )
    assert "compared: db.orders, queue.parcels" in result.notes
