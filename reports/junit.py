"""Writes a run as JUnit XML for CI servers, with one test case per check."""

from typing import NamedTuple
from xml.etree import ElementTree

from sim.execution.known import EXPECTED_FAILURE
from sim.execution.result import Run
from sim.output.visible import escape_for_xml


class Case(NamedTuple):
    """One test case."""

    name: str
    tag: str  # failure, error or skipped; empty if the case passes
    kind: str
    message: str
    output: str = ""


def junit_of(run: Run) -> bytes:
    """Report unknown verdicts as skipped tests. If the run ended as its scenario expects, no test case fails.

    A known failure is an expected failure.

    If no check shows why the run did not end as expected, a further case `expect` does.
    """
    tags = {"pass": "", "fail": "" if run.as_expected else "failure", "unknown": "skipped"}
    cases = [
        Case(f"{check.check} seed={run.seed}", "skipped", EXPECTED_FAILURE, f"{check.known}: {check.detail}")
        if check.known
        else Case(f"{check.check} seed={run.seed}", tags[check.status], check.kind, check.detail)
        for check in run.checks
    ]
    if not run.as_expected and not run.failed and not any(check.undecided for check in run.checks):
        tag = "skipped" if run.verdict == "unknown" else "failure"
        cases.append(Case(f"expect seed={run.seed}", tag, "expect", unmet_expectation(run)))
    return document(run.scenario, cases, run.wall_s, run.reproduce)


def unmet_expectation(run: Run) -> str:
    return f"expected {run.expect}, found {run.verdict}" + (f": {run.unknown_reason}" if run.unknown_reason else "")


def junit_of_error(name: str, message: str) -> bytes:
    """Report a command that ended without a verdict, because its model crashed or its input was invalid."""
    return document(name, [Case(name, "error", "error", message)], wall_s=0.0, command="")


def document(name: str, cases: list[Case], wall_s: float, command: str) -> bytes:
    name, tags = escape_for_xml(name), [case.tag for case in cases]
    root = ElementTree.Element("testsuites")
    suite = ElementTree.SubElement(
        root,
        "testsuite",
        name=name,
        tests=str(len(tags)),
        failures=str(tags.count("failure")),
        errors=str(tags.count("error")),
        skipped=str(tags.count("skipped")),
        time=f"{wall_s:.3f}",
    )
    for case in cases:
        element = ElementTree.SubElement(
            suite, "testcase", classname=name, name=escape_for_xml(case.name), time="0.000"
        )
        if case.tag:
            inner = ElementTree.SubElement(
                element, case.tag, message=escape_for_xml(case.message)[:500], type=case.kind
            )
            inner.text = escape_for_xml(f"{case.message}\n{command}".rstrip())
        if case.output:
            ElementTree.SubElement(element, "system-out").text = escape_for_xml(case.output)
    ElementTree.indent(root)
    text: bytes = ElementTree.tostring(root, encoding="utf-8", xml_declaration=True)
    return text
