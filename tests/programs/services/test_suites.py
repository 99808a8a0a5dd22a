"""An ordinary test suite may fail during a fault, but must pass when the faults are over."""

from sim.execution.known import named_failures
from tests.programs.linux.running import needs_linux
from tests.programs.services.running import lines, system, verdict

pytestmark = needs_linux

SERVER = """
    import os, time

    restarted, began, seen = os.path.exists("started"), time.time(), set()
    open("started", "w").close()

    def app(environ, start):
        path, broken_s = environ["PATH_INFO"], float(os.environ["BROKEN_S"])
        fails = (path == "/b" and restarted and time.time() < began + broken_s) or (path == "/once" and path in seen)
        seen.add(path)
        start("500 No" if fails else "200 OK", [("content-length", "0")])
        return []
"""
SUITE = """
    import os, socket, sys, time

    cases = []
    for name in sys.argv[1:]:
        try:
            with socket.create_connection(("s", 8000), timeout=1) as connection:
                connection.sendall(f"GET /{name} HTTP/1.0\\r\\n\\r\\n".encode())
                problem = "" if b" 200 " in connection.makefile("rb").readline() else '<failure message="not 200"/>'
        except OSError:
            problem = '<error message="no connection"/>'
        inner = "<skipped/>" if name == "skip" else problem
        cases.append(f'<testcase classname="api" name="{name}">{inner}</testcase>')
        time.sleep(0.2)
    open("/tmp/report.xml", "w").write(f"<testsuites><testsuite>{''.join(cases)}</testsuite></testsuites>")
    open("/tmp/coverage.xml", "w").write("<coverage")
    print("ran")
    sys.exit(int(os.environ.get("STATUS", any("message" in case for case in cases))))
"""
LATE_CRASH = {"at": "1s", "for": "200ms", "crash": {"nodes": "n1", "disk": "keep"}}


def run_suite(project, names="a b c", broken_s=0, tests=None, **more):
    project.write(server=SERVER, suite=SUITE)
    crash = {"at": "100ms", "for": "200ms", "crash": {"nodes": "n1", "disk": "keep"}}
    return project.run(
        version=3,
        systems={"s": system(main="server:app", environment={"BROKEN_S": broken_s})},
        tests={"singleton": f"python -S /app/suite.py {names}", **(tests or {})},
        **{"faults": [crash], **more},
    )


def test_a_failure_during_a_fault_counts_only_with_must_pass_always(project):
    result = run_suite(project)
    assert (result.verdict, lines(result).count("ran")) == ("pass", 2)
    strict = verdict(run_suite(project, tests={"must_pass": "always"}), "test-commands")
    assert (strict.status, strict.identity) == ("fail", "api::b")


def test_a_test_that_stays_broken_fails_by_its_name_and_can_be_known(project):
    result = run_suite(project, broken_s=9999)
    assert [one.failure for one in named_failures(result)] == ["api::b"]
    assert verdict(result, "test-commands").because == ("it passes twice in a run without faults",)
    assert run_suite(project, broken_s=9999, known=[{"check": "test-commands", "failure": "api::b", "reason": "x"}]).ok


def test_a_service_may_take_its_time_to_recover(project):
    result = run_suite(project, broken_s=20)
    assert result.verdict == "pass"
    assert "the tests passed only at a later attempt after the faults" in result.notes


def test_a_suite_that_cannot_run_twice_is_not_blamed_on_the_faults(project):
    result = run_suite(project, "once", faults=[{"at": "1s", "for": "1ms", "pause": {"nodes": "n1"}}])
    assert result.verdict == "unknown"
    assert "without any fault, a second run of the tests fails (api::once)" in result.unknown_reason


def test_a_suite_that_skips_everything_does_not_pass(project):
    assert "skipped all of its 1 test" in run_suite(project, "skip").unknown_reason


def test_neither_a_status_of_0_nor_a_known_test_hides_a_failure(project):
    def failures(status):
        result = run_suite(project, "b", broken_s=9999, tests={"environment": {"STATUS": status}}, faults=[LATE_CRASH])
        return [one.failure for one in named_failures(result)]

    assert failures(0) == ["api::b"]
    assert failures(139) == ["python -S /app/suite.py b: status 139: ran", "api::b"]
