"""Small services that each show one pattern get the right verdict. Each program's docstring says what it does.

The first two tests try the faults that decide the verdict. The last one makes the complete searches.
"""

import json
import re
import shutil
import sys
from pathlib import Path

import pytest

import sim
from sim.cli import main
from sim.explore.steps.campaign import step_test
from sim.explore.steps.faults import FAULTS
from sim.explore.steps.result import StepTest
from tests.programs.linux.running import needs_linux
from tests.programs.services.running import needs_servers

pytestmark = needs_linux

CORPUS = Path(__file__).with_name("corpus")
IN_CI = pytest.mark.always(only_in_ci=True)
WITH_SERVERS = ("sequences", "bad-lock-without-expiry", "bad-stale-cache", "bad-power-cut", "ok-cache-aside")
NEVER_SAMPLED = ("bad-charge-without-order", "bad-retry-doubles", "bad-pool-leak", "create", "ok-saga", "library")

BROKEN = {
    "bad-charge-without-order": ("kill", "POST /orders: half-done in outside: POST /charges"),
    "bad-order-without-message": ("kill", "POST /orders: half-done in orders"),
    "bad-row-and-file": ("kill", "POST /uploads: half-done in "),
    "bad-foreign-key": ("slow-reply", "POST /orders: half-done in orders.customer_id"),
    "bad-lock-without-expiry": ("kill", "PUT /price: half-done in the status 409 of its retry"),
    "bad-stale-cache": ("lost-request", "PUT /price: half-done in GET /price"),
    "bad-retry-doubles": ("kill", "POST /orders: doubled in "),
    "bad-power-cut": ("power-cut", "POST /orders: lost in order"),
    "bad-pool-leak": ("repeated-failure", "PUT /quote: 503"),
    "bad-stuck-job": ("kill", "POST /jobs: half-done in jobs.status"),
    "bad-doubled-count": ("kill", "POST /votes: doubled in votes"),
    "bad-locked-money": ("kill", "POST /bids: half-done in wallets.locked"),
    "bad-renewal": ("kill", "POST /renewals: half-done in payments"),
    "bad-redirected-post": ("kill", "POST /new: half-done in accounts.credits"),
    "probe-document": ("kill", "POST /transfers: half-done in accounts.doc.cents"),
    "probe-long-job": ("kill", "POST /jobs: half-done in jobs.status"),
    "probe-api-key": ("error-after-effect", "POST /orders: external in outside: POST /charges"),
    "create": ("kill", "POST /create: half-done in the status 409 of its retry"),
    "upload": ("kill", "POST /upload: half-done in project"),
    "promote": ("kill", "POST /promote: half-done in history"),
    "close": ("callee-restart", "POST /close: half-done in setting.value"),
    "stuck": ("callee-restart", "POST /"),
}
"""Each service with a fault that finds its bug, and the beginning of the entry for `known`."""
CORRECT = {
    "ok-outbox": "failing-fsync",
    "ok-reconciler": "kill",
    "ok-saga": "kill",
    "ok-idempotency-table": "kill",
    "ok-get-or-create": "kill",
    "ok-breaker": "rate-limit",
    "ok-cache-aside": "lost-request",
    "ok-soft-delete": "kill",
    "ok-minute-worker": "kill",
    "ok-newest-first": "kill",
    "ok-login-redirect": "kill",
    "ok-csrf-token": "kill",
    "ok-chat-sessions": "kill",
    "ok-expiring-token": "kill",
    "probe-graphql": "error-after-effect",
    "probe-token": "error-after-effect",
    "probe-start": "full-disk",
    "library": "kill",
    "sequences": "kill",
}
"""Each service with the fault that is most likely to cause a false alarm."""


def cases(names):
    marks = {name: [needs_servers, pytest.mark.nightly] for name in WITH_SERVERS} | {
        name: [IN_CI] for name in NEVER_SAMPLED
    }
    return [pytest.param(name, marks=marks.get(name, [pytest.mark.nightly])) for name in names]


@pytest.fixture(autouse=True)
def corpus(tmp_path, monkeypatch):
    monkeypatch.setattr(sys, "path", list(sys.path))
    monkeypatch.chdir(shutil.copytree(CORPUS, tmp_path / "corpus"))


def search(name, *faults, overrides=()):
    return step_test(sim.load(f"{name}.yaml", overrides), StepTest(faults=faults or FAULTS))


def entries_of(result):
    return [kind.failure for finding in result.new_findings for kind in finding.kinds]


@pytest.mark.parametrize("name", cases(BROKEN))
def test_a_broken_service_has_one_finding(name):
    fault, entry = BROKEN[name]
    result = search(name, fault)
    assert (len(result.findings), result.findings[0].places != []) == (1, True), result
    assert any(found.startswith(entry) for found in entries_of(result)), entries_of(result)


@pytest.mark.parametrize("name", cases(CORRECT))
def test_a_correct_service_passes(name):
    result = search(name, CORRECT[name])
    assert result.ok, result
    assert any(tally.tried > tally.missed for tally in result.tallies.values())


@pytest.mark.nightly
@needs_servers
@pytest.mark.parametrize("name", [name for name in (*BROKEN, *CORRECT) if name.startswith(("bad-", "ok-"))])
def test_a_complete_search_gives_the_right_verdict(name):
    result = search(name)
    assert (result.verdict, len(result.findings)) == (("fail", 1) if name in BROKEN else ("pass", 0)), result


@pytest.mark.nightly
def test_a_page_shows_a_loan_without_its_fee():
    result = search("library", "kill", overrides=("systems.web.parameters.environment.BUG=two-commits",))
    assert "=None instead of 50" in "\n".join(result.findings[0].failure.because)


@IN_CI
def test_a_read_with_other_data_is_a_warning():
    result = search("bad-swallowed-error", "unavailable")
    assert result.ok
    assert ["GET /debts gets status 200 with other data" in warning for warning in result.warnings] == [True]


@pytest.mark.nightly
def test_the_steps_of_a_worker_that_starts_after_a_minute_are_tried():
    result = search("ok-minute-worker", "lost-request")
    assert "POST /mails" in {place.step.name for place in result.places if place.was_hit}


@pytest.mark.parametrize("file", [pytest.param("stream.sh", marks=IN_CI), "lines.sh", "redirect.http", "plain.sh"])
def test_writes_after_a_stream_or_a_redirect_are_judged(file):
    result = search("desk", "kill", overrides=(f"workload.requests.file={file}",))
    assert any(re.search(": half-done in (tickets|charges)$", entry) for entry in entries_of(result)), result


@IN_CI
def test_a_write_that_fails_without_faults_is_no_pass_and_the_cause_is_named():
    result = search("desk", "lost-reply", overrides=("workload.requests.file=sanitized.har",))
    assert result.verdict == "unknown"
    assert "the export has no Authorization header" in result.undecided[0]


@IN_CI
def test_an_old_known_entry_still_matches_and_a_narrow_one_hides_no_other_damage():
    result = search("probe-known", "kill")
    narrow = "POST /notes: half-done in accounts.credits, topics"
    assert (result.ok, narrow in result.warnings[0]) == (True, True)
    (finding,) = result.findings
    for failure, is_known in ((narrow, True), ("POST /notes: half-done in topics", False)):
        known = [{"check": "all-or-nothing", "failure": failure, "reason": "a ticket"}]
        assert sim.run(finding.case.load().with_({"known": known})).as_expected == is_known


@IN_CI
def test_a_search_is_not_resumed_after_its_configuration_has_changed(capsys):
    command = ["crash", "probe-resume.yaml", "--faults", "error-after-effect", "--jobs", "1"]
    assert main(command) == 0
    Path("report.json").write_text("{}")
    assert main([*command, "--resume"]) == 0
    assert "1 run taken from the earlier search" in capsys.readouterr().out
    Path("settings.json").write_text('{"attempts": 2}')
    assert main([*command, "--resume"]) == 1


@IN_CI
def test_a_finding_at_the_first_request_can_be_known_and_passes_once_it_is_fixed():
    Path("books.sh").write_text("curl -X POST localhost:8000/transfers\n")  # no operation succeeds after the crash
    command = ["run", "books-finding.yaml", "--no-save"]
    known = [{"check": "all-or-nothing", "failure": "POST /transfers: half-done in debits", "reason": "a ticket"}]
    assert main(command) == 1
    assert main([*command, "--set", f"known={json.dumps(known)}"]) == 0
    assert main([*command, "--set", "systems.web.parameters.command=python3 -S /app/books_fixed.py"]) == 0
