"""The check `test-commands`, which judges how the commands of `tests` have ended."""

import re
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from sim.checks.check import Check, RunRecord, sees
from sim.checks.verdict import Verdict
from sim.output.error_text import error_gist, without_colours
from sim.programs.events import CommandEnded, CommandResults
from sim.programs.promises.composer import ANYTIME, DRIVERS, FIRST
from sim.world.message import Emitted
from sim.world.units import format_count, format_ns

_ABNORMAL_STATUS = re.compile(r"status (-\d+|12[4-9]|1[3-9]\d)")
"""A signal, or the status with which `timeout` or a shell reports a command that did not end by itself."""
_NO_RESULTS = CommandResults(0, 0, (), "")


class _End(NamedTuple):
    emitted: Emitted[CommandEnded]
    results: CommandResults

    @property
    def kind(self) -> str:
        return self.emitted.event.kind

    @property
    def title(self) -> str:
        return f"{self.emitted.event.command} on {self.emitted.node}"


class CommandsSucceed(Check):
    """Every test command that ends by itself does so with status 0, and one does after a fault."""

    name = "test-commands"
    per_system = False

    def __init__(self) -> None:
        self._ends: defaultdict[str, list[_End]] = defaultdict(list)  # by outcome
        self._results = _NO_RESULTS

    @property
    def violated(self) -> bool:
        return bool(self._ends["failed"])

    @sees(CommandResults)
    def on_results(self, emitted: Emitted[CommandResults]) -> None:
        self._results = emitted.event

    @sees(CommandEnded)
    def on_ended(self, emitted: Emitted[CommandEnded]) -> None:
        self._ends[emitted.event.outcome].append(_End(emitted, self._results))
        self._results = _NO_RESULTS

    def take_failures(self) -> dict[str, Verdict]:
        """Return the failures so far by identity, and forget them."""
        failures = self._failures()
        self._ends["failed"].clear()
        return failures

    def _failures(self) -> dict[str, Verdict]:
        failures: dict[str, Verdict] = {}
        for verdict in (verdict for end in self._ends["failed"] for verdict in self._verdicts_of(end)):
            failures.setdefault(verdict.identity, verdict)
        return failures

    def _verdicts_of(self, end: _End) -> Iterator[Verdict]:
        """Yield a failure for each failed test of its report, and one for a status that these do not explain."""
        emitted, event = end.emitted, end.emitted.event
        detail = f"{end.title} ends at {format_ns(emitted.t_ns)} with {without_colours(event.detail)}"
        whole = Verdict(
            self.name, "fail", detail, at_ns=emitted.t_ns, evidence=(emitted.record,), variant=event.command
        )
        status = event.detail.partition(":")[0]
        if not end.results.failures or _ABNORMAL_STATUS.fullmatch(status):
            yield replace(
                whole, identity=": ".join(filter(None, (event.command, status, error_gist(end.results.error))))
            )
        for test, message in end.results.failures:
            detail = f"{test} fails on {emitted.node} at {format_ns(emitted.t_ns)}" + (message and f": {message}")
            yield replace(whole, detail=detail, variant=test, identity=test)

    def conclude(self, record: RunRecord) -> Verdict:
        if failures := self._failures():
            first, *further = failures.values()
            return replace(first, further=tuple(further))
        if reason := self._why_unknown(record):
            return Verdict(self.name, "unknown", reason)
        passed, killed, excused = (len(self._ends[outcome]) for outcome in ("passed", "killed", "excused"))
        parts = [f"{format_count(passed, 'command')} ended with status 0"]
        parts += [f"{killed} killed"] if killed else []
        parts += [f"{excused} did not while faults were active"] if excused else []
        return Verdict(self.name, "pass", ", ".join(parts), work=passed)

    def _why_unknown(self, record: RunRecord) -> str:
        killed, tests = self._ends["killed"], [end for end in self._ends["passed"] if end.kind != FIRST]
        for end in self._ends["unfinished"]:
            return f"{end.title} did not end; {end.emitted.event.detail}"
        if not tests:
            return "no test command ran to completion" + ("; see `tests.spare`" if killed else "")
        if any(end.kind in DRIVERS for end in killed) and all(end.kind == ANYTIME for end in tests):
            return "every driver was killed with its node; see `tests.spare`"
        last = tests[-1]
        if last.results.skipped and not last.results.executed:  # as a suite does that cannot reach its server
            return f"{last.title} skipped all of its {format_count(last.results.skipped, 'test')}"
        since_ns = min((fault.since_ns for fault in record.faults), default=0)
        if last.emitted.t_ns < since_ns:
            ended = f"the last command ended at {format_ns(last.emitted.t_ns)}"
            return f"{ended}, before the first fault at {format_ns(since_ns)}; schedule the faults earlier"
        return ""
