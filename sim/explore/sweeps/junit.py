"""Formats a sweep (one scenario run with many seeds) as JUnit XML, with one test case for each run."""

from xml.etree import ElementTree

from sim.execution.known import EXPECTED_FAILURE
from sim.explore.commands import reproduce_command
from sim.explore.row import RunSummary
from sim.explore.sweeps.sweep import Sweep
from sim.output.visible import escape_for_xml


def junit(sweep: Sweep) -> bytes:
    """Report runs with an unknown verdict as skipped, known failures as expected failures, and crashes as errors."""
    scenario = sweep.spec.loaded.scenario
    outcomes = [row.outcome for row in sweep.rows]
    suite = ElementTree.Element(
        "testsuite",
        name=scenario.name,
        tests=str(len(outcomes)),
        failures=str(sum(not row.as_expected and row.outcome in ("violation", "pass") for row in sweep.rows)),
        errors=str(outcomes.count("crashed") + outcomes.count("crashed-worker")),
        skipped=str(sum(not row.as_expected and not row.has_verdict for row in sweep.rows) + outcomes.count("known")),
        time=f"{sum(row.wall_s for row in sweep.rows):.3f}",
    )
    for row in sweep.rows:
        suite.append(_test_case(sweep, row))
    root = ElementTree.Element("testsuites")
    root.append(suite)
    ElementTree.indent(root)
    text: bytes = ElementTree.tostring(root, encoding="utf-8", xml_declaration=True)
    return text


def _test_case(sweep: Sweep, row: RunSummary) -> ElementTree.Element:
    scenario = sweep.spec.loaded.scenario
    name = escape_for_xml(" ".join((f"seed={row.seed}", *row.varied_overrides)))
    case = ElementTree.Element("testcase", classname=scenario.name, name=name, time=f"{row.wall_s:.3f}")
    if row.outcome == "known":
        message = escape_for_xml("; ".join(f"{failure.reason}: {failure}" for failure in row.named_failures))
        ElementTree.SubElement(case, "skipped", type=EXPECTED_FAILURE, message=message[:500]).text = message
    if row.as_expected or row.only_missed_landmark:
        return case
    tag = {"crashed": "error", "crashed-worker": "error", "unknown": "skipped"}.get(row.outcome, "failure")
    message = row.detail or f"expected: {scenario.expect}; the run passed"
    inner = ElementTree.SubElement(case, tag, message=escape_for_xml(message)[:500])
    if row.first_failure is not None:
        inner.set("type", row.first_failure.check)
    inner.text = escape_for_xml(f"{message}\n{reproduce_command(sweep.spec.loaded, row.seed, row.varied_overrides)}")
    return case
