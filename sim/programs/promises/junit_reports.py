"""Reads the JUnit XML that a test command has written, to learn which of its tests failed."""

from collections.abc import Iterable, Iterator
from contextlib import suppress
from xml.etree import ElementTree

from sim.output.error_text import without_colours
from sim.programs.events import CommandResults

REPORT_BYTES_MAX = 64 << 20
_MESSAGE_CHARACTERS_MAX = 300


def results_of(documents: Iterable[bytes], error: str, *, has_succeeded: bool) -> CommandResults:
    """Sum up the reports among these documents. A suite may write other XML too, such as its coverage."""
    executed = skipped = 0
    failures: dict[str, str] = {}
    passed: set[str] = set()
    for case in (case for document in documents for case in _test_cases(document)):
        problem = next((child for child in case if child.tag in ("failure", "error")), None)
        if problem is None and case.find("skipped") is not None:
            skipped += 1
            continue
        executed += 1
        name = "::".join(dict.fromkeys(filter(None, (case.get("classname"), case.get("name")))))
        if problem is None:
            passed.add(name)
        else:
            message = without_colours(problem.get("message") or problem.text or "").strip().partition("\n")[0]
            failures.setdefault(name, message[:_MESSAGE_CHARACTERS_MAX])
    if has_succeeded:  # the runner has repeated these tests, and accepted the result
        failures = {name: message for name, message in failures.items() if name not in passed}
    return CommandResults(executed, skipped, tuple(failures.items()), error)


def _test_cases(document: bytes) -> Iterator[ElementTree.Element]:
    with suppress(ElementTree.ParseError, ValueError, LookupError):  # the last two stand for an unknown encoding
        root = ElementTree.fromstring(document)
        if root.tag in ("testsuites", "testsuite"):
            yield from root.iter("testcase")
