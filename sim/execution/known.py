"""Matches the failures of a run with the entries of its scenario's `known`."""

import json
from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from sim.checks.verdict import Verdict
from sim.execution.result import Run
from sim.output.error_text import with_placeholders
from sim.scenario.deployment import REQUEST_CHECKS
from sim.scenario.schema import KnownFailure, Scenario

EXPECTED_FAILURE = "pytest.xfail"
"""JUnit XML has no expected failures. pytest writes them as skipped tests of this type, and CI servers know that."""
BROAD_ENTRY = "broad known entry: "
"""It begins the subject of a warning about an entry that covers more than one failure."""


class NamedFailure(NamedTuple):
    """A failure as `known` names it. `reason` is empty if the scenario does not list it."""

    check: str
    failure: str
    reason: str = ""

    def __str__(self) -> str:
        return f"{self.check}: {self.failure}" if self.failure else self.check

    def is_listed_by(self, entry: KnownFailure) -> bool:
        """An entry may leave out the system before the name of its check."""
        is_same_check = self.check == entry.check or self.check.endswith(f"/{entry.check}")
        return is_same_check and self.failure == entry.failure

    def as_entry(self) -> str:
        """Return the line to paste under `known`. It is invalid until the user has given a reason."""
        failure = f" failure: {_quoted(self.failure)}," if self.failure else ""
        return f"- {{check: {_quoted(self.check)},{failure} reason: {_quoted(self.reason)}}}"


def _quoted(text: str) -> str:
    """A JSON string is a YAML string, except that YAML has no surrogate pairs."""
    escaped = (json.dumps(letter)[1:-1] if letter.isascii() else _escaped_unless_printable(letter) for letter in text)
    return f'"{"".join(escaped)}"'


def _escaped_unless_printable(letter: str) -> str:
    return letter if letter.isprintable() else f"\\U{ord(letter):08x}"


def named_failures(run: Run) -> tuple[NamedFailure, ...]:
    """Return the distinct failures of a run."""
    return tuple(dict.fromkeys(_named(one, run) for verdict in run.failed for one in _with_further(verdict)))


def _with_further(verdict: Verdict) -> Iterator[Verdict]:
    yield replace(verdict, further=())
    yield from (replace(one, check=verdict.check, aliases=verdict.aliases) for one in verdict.further)


def _named(verdict: Verdict, run: Run) -> NamedFailure:
    identity = verdict.identity or verdict.variant
    if not identity and verdict.is_text_only and verdict.kind != "history":
        identity = with_placeholders(verdict.detail, (*run.servers, *run.clients))
    return NamedFailure(str(verdict.check), identity, verdict.known)


def with_known(run: Run, scenario: Scenario) -> Run:
    """Mark the listed failures. Each failure of a check gets its own verdict, so that a known one hides no other."""
    entries = scenario.known
    if not entries or not run.failed:
        return run
    stops_early = scenario.stop == "violation" and run.virtual_ns < run.origin_ns + scenario.duration

    def marked(verdict: Verdict) -> Verdict:
        named = _named(verdict, run)
        names = [named._replace(check=name) for name in (named.check, *verdict.aliases)]
        reasons = (entry.reason for entry in entries if any(name.is_listed_by(entry) for name in names))
        if verdict.status != "fail":
            return verdict
        if (reason := next(reasons, "")) or verdict.check not in REQUEST_CHECKS:
            return replace(verdict, known=reason)
        # Release 0.4.0 printed entries that name only the request and the kind of damage.
        broad = named._replace(failure=verdict.variant)
        if not (reason := next((entry.reason for entry in entries if broad.is_listed_by(entry)), "")):
            return verdict
        warning = warnings[f"{BROAD_ENTRY}{named.failure}"] = (
            f"warning: the known failure {_quoted(broad.failure)} also covers any other damage of its request; "
            f"this entry covers only the present damage: {named._replace(reason=reason).as_entry()}"
        )
        return replace(verdict, known=reason, because=(warning, *(line for line in verdict.because if line != warning)))

    warnings: dict[str, str] = {}
    run = replace(run, checks=tuple(marked(one) for verdict in run.checks for one in _with_further(verdict)))
    added = [warning for warning in warnings.items() if warning not in run.warnings]
    run = replace(run, notes=(*run.notes, *(text for _, text in added)), warnings=(*run.warnings, *added))
    if run.new_failures:
        return replace(run, as_expected=False, is_untested=False)
    if _has_other_doubts(run, stops_early=stops_early):
        return replace(run, verdict="unknown", as_expected=False)
    return replace(run, verdict="fail", as_expected=True, is_untested=False)


def _has_other_doubts(run: Run, *, stops_early: bool) -> bool:
    """Whether the run would be unknown without its known failures, and not as a consequence of them.

    A system that has not recovered cannot be verified, and neither can a run that has stopped at its violation.
    """
    if stops_early or any(verdict.kind == "liveness" for verdict in run.failed):
        return False
    return bool(run.inconclusive) or any(verdict.undecided and verdict.kind != "landmark" for verdict in run.checks)
