"""`known` accepts one assertion, test or error message, and no other."""

import json
import re
from xml.etree import ElementTree

import pytest
import yaml

import sim
from sim.cli import main
from sim.execution.known import NamedFailure, named_failures
from sim.explore.explain import explain
from sim.explore.shrink import shrink
from sim.output.error_text import error_gist
from sim.programs.promises.assertion_identity import assertion_identity
from sim.scenario.errors import ScenarioErrors
from tests.programs.linux.running import needs_linux
from tests.programs.services.running import system

pytest_plugins = ["pytester"]

CLIENT = """
    import os

    def serve():
        import time; time.sleep(99)

    class Client:
        def ping(self): ...

        def verify(self, history):
            assert os.environ["BUG"] != "old", "the old bug"
            assert os.environ["BUG"] != "new", "a new bug"
"""
OLD = {
    "check": "verify",
    "failure": "bugs.py, verify: assert os.environ['BUG'] != 'old', 'the old bug'",
    "reason": "t1",
}
SWEEP = ["sweep", "scenario.yaml", "--seeds", "2", "--executor", "serial"]


def scenario(bug, **more):
    systems = {"s": system(main="bugs:serve", client="bugs:Client", environment={"BUG": bug})}
    return {"version": 3, "duration": "1s", "systems": systems, "workload": {"clients": 1, "rate": "5/s"}, **more}


def test_the_printed_entry_accepts_its_failure_after_other_lines_have_changed(project, capsys):
    project.write(bugs=CLIENT)
    project.load(**scenario("old"))
    assert main([*SWEEP, "--no-save"]) == 1
    (entry,) = yaml.safe_load(re.search(r"- \{check.*", capsys.readouterr().out)[0])
    assert entry == {**OLD, "reason": ""}
    with pytest.raises(ScenarioErrors, match=r"known\.0\.reason: expected why this failure is accepted"):
        project.load(**scenario("old", known=[entry]))
    project.write(
        bugs="# a new first line\n" + CLIENT.replace("\n    ", "\n").replace('"the old bug"', "'the old bug'")
    )
    project.load(**scenario("old", known=[OLD]))
    assert main([*SWEEP, "--junit", "out.xml"]) == 0
    out = capsys.readouterr().out
    assert f"known       in 2 runs: verify: {OLD['failure']} (t1)" in out
    assert "PASS  0 of 2 failed, apart from 2 with known failures" in out
    suite = ElementTree.parse("out.xml").getroot()[0]
    assert (suite.get("failures"), suite.get("skipped")) == ("0", "2")
    assert {one.get("type") for one in suite.iter("skipped")} == {"pytest.xfail"}
    assert main([*SWEEP, "--resume", "--json"]) == 0
    assert json.loads(capsys.readouterr().out)["known"] == [{**OLD, "count": 2}]
    assert main(["run", "scenario.yaml", "--junit", "out.xml"]) == 0
    assert "KNOWN" in capsys.readouterr().out
    assert "pytest.xfail" in {one.get("type") for one in ElementTree.parse("out.xml").iter("skipped")}


@pytest.mark.parametrize(("bug", "status"), [("new", 1), ("none", 0)])
def test_another_assertion_fails_and_an_entry_that_did_not_occur_is_reported(project, capsys, bug, status):
    project.write(bugs=CLIENT)
    project.load(**scenario(bug, known=[OLD]))
    assert main([*SWEEP, "--no-save"]) == status
    assert "did not occur in 2 runs: verify: bugs.py" in capsys.readouterr().out


def test_pytest_shows_a_known_failure_as_expected(pytester):
    folder = pytester.mkdir("scenarios")
    (folder / "bugs.py").write_text(CLIENT.replace("\n    ", "\n"))
    for bug in ("old", "new"):
        (folder / f"{bug}.yaml").write_text(yaml.safe_dump({"name": bug, **scenario(bug, known=[OLD])}))
    pytester.runpytest_subprocess("scenarios").assert_outcomes(xfailed=1, failed=1)


@needs_linux
def test_a_known_error_message_does_not_hide_a_later_one(project):
    head = "Traceback (most recent call last):"
    script = f'printf \'{head}\\n  File "x"\\nKeyError: 17\\nlog: {head}\\n  File "y"\\nTypeError: no\\n\'; sleep 9'
    given = {"systems": {"s": system(command=["sh", "-c", script])}, "checks": [{"never-prints": "Traceback"}]}
    assert [one.failure for one in named_failures(project.run(**given))] == ["KeyError: N", "TypeError: no"]
    known = [{"check": "never-prints", "failure": "KeyError: N", "reason": 412}]
    result = project.run(**given, known=known)
    assert (result.ok, [one.identity for one in result.new_failures]) == (False, ["TypeError: no"])
    assert project.run(**given, known=[*known, {**known[0], "failure": "TypeError: no"}]).ok


def test_the_failures_of_a_model_can_be_known_too():
    loaded = sim.load("scenarios/known_bugs/forgets-vote.yaml").with_(expect="pass", stop="violation")
    entries = [{"check": one.check, "failure": one.failure, "reason": "x"} for one in named_failures(sim.run(loaded))]
    result = sim.run(loaded.with_(known=entries))
    assert (result.verdict, result.ok) == ("fail", True)


@pytest.mark.parametrize(
    ("more", "message"),
    [
        ({"known": [{**OLD, "check": "verfy"}]}, "known.0.check: no check named 'verfy', did you mean 'verify'"),
        ({"known": [OLD], "expect": {"violates": "verify"}}, "expect: `expect` would hide failures"),
    ],
)
def test_an_entry_that_would_mislead_is_refused(project, more, message):
    project.write(bugs=CLIENT)
    with pytest.raises(ScenarioErrors, match=message):
        project.load(**scenario("old", **more))


def test_an_assertion_is_named_by_its_source(project):
    project.write(
        named="""
        def require(holds, message):
            assert holds, message

        def verify(a):
            assert a, "first"
            assert a, "first"  # again
            assert all(
                [a, "#"],
            ), f"lost {a}"
        """
    )
    names = [assertion_identity([f"named.py:{line}"], "assert holds: order c1.17 is lost") for line in (2, 5, 6, 7)]
    assert [name.removeprefix("named.py, ") for name in names] == [
        "require: assert holds, message [order N is lost]",
        "verify: assert a, 'first'",
        "verify: assert a, 'first' (number 2)",
        "verify: assert all([a, '#']), f'lost {a}'",
    ]
    assert assertion_identity(["gone.py:3"], "assert x: 17 lost") == "gone.py: assert x: N lost"


@pytest.mark.parametrize(
    ("message", "gist"),
    [
        ("\x1b[31mERROR\x1b[0m no index", "ERROR no index"),
        ("2027-01-01 00:00:07.123 UTC [41] FATAL:  lock file exists", "N UTC [N] FATAL: lock file exists"),
        ("1:M 01 Jan 2027 00:00:00.002 # Bad file format", "N:M N # Bad file format"),
        ("HTTP Error 500: failed at askers.py:6", "HTTP Error 500: failed at askers.py:N"),
        ("job 0f8fad5b-d9cb-469f-a165-70867728950e: S3Error", "job N: S3Error"),
    ],
)
def test_the_gist_of_an_error_has_no_times_ids_or_lines(message, gist):
    assert error_gist(message) == gist


@pytest.mark.parametrize("text", ['say "no": {a}\\', "é 😀 \u2028 \x7f \x85 #"])
def test_any_text_survives_its_entry(text):
    assert yaml.safe_load(NamedFailure("verify", text).as_entry())[0]["failure"] == text


def test_an_assert_in_a_helper_has_an_entry_for_each_caller(project):
    client = """
        import os

        def same(got, wanted):
            assert got == wanted

        class Client:
            def ping(self): ...

            def verify(self, history):
                same(os.environ["BUG"], "new")
                same(os.environ["BUG"], "old")
    """
    project.write(bugs="import time\nserve = lambda: time.sleep(99)\n" + client.replace("\n        ", "\n"))
    (old,), (new,) = (named_failures(project.run(**scenario(bug))) for bug in ("old", "new"))
    assert old.failure == "bugs.py, verify: same(os.environ['BUG'], 'new') > bugs.py, same: assert got == wanted"
    assert new.failure != old.failure


def test_a_known_failure_does_not_hide_that_another_check_is_undecided(project):
    project.write(bugs=CLIENT.replace("import time;", "print('ERROR old', flush=True); import time;"))
    given = scenario("none", checks=[{"never-prints": "ERROR"}])
    given["known"] = [{"check": "never-prints", "failure": "ERROR old", "reason": "x"}]
    assert project.run(**given).ok
    del given["systems"]["s"]["parameters"]["environment"]  # `verify` now raises a KeyError
    assert (project.run(**given).verdict, main([*SWEEP, "--no-save"])) == ("unknown", 2)


@needs_linux
def test_explain_and_shrink_follow_the_new_failure(project):
    script = "echo ERROR old; test -e started && echo ERROR new; touch started; sleep 99"
    loaded = project.load(
        systems={"s": system(command=["sh", "-c", script])},
        faults=[{"id": "cause", "at": "1s", "for": "1ms", "crash": {"nodes": "n1", "disk": "keep"}}],
        checks=[{"never-prints": "ERROR"}],
        known=[{"check": "never-prints", "failure": "ERROR old", "reason": "x"}],
    )
    assert [fault["id"] for fault in explain(loaded, 1).attribution.needed] == ["cause"]
    shrunk = shrink(loaded, 1)
    assert ([fault["id"] for fault in shrunk.case.faults], shrunk.result.ok) == (["cause"], True)
