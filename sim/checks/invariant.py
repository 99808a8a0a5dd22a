"""Base classes for checks that judge the events which simulated nodes emit: one for safety, one for liveness."""

from dataclasses import replace

from sim.checks.check import Check, RunRecord
from sim.checks.verdict import Verdict, nothing_judged
from sim.world.message import Emitted, Event
from sim.world.units import format_ns


class Invariant(Check):
    """A check that passes unless it calls `report_violation`. The first violation becomes the verdict.

    A subclass handles events in methods decorated with `@sees(EventType)`, and may judge the finished run in `at_end`.
    """

    claim: str = "no violation"
    """The sentence of a passing verdict."""
    verdict_kind = "invariant"
    not_judged_reason: str = ""
    """The reason for the verdict "nothing to judge". If set, the check gives that verdict unless `judged` is true."""
    judged: bool = False
    """A handler sets this when it sees an event that tests the rule."""
    events_under_test: tuple[type[Event], ...] = ()
    """If this is set, the check passes only if the run emitted one of these events."""

    _violation_verdict: Verdict | None = None
    _unknown_verdict: Verdict | None = None
    _excused_count = 0

    @property
    def violated(self) -> bool:
        return self._violation_verdict is not None

    def report_violation(self, now: Emitted | int, sentence: str, *earlier: Emitted | None, variant: str = "") -> None:
        """Report a violation. `now` is the event that shows it, or a time in ns if no event does.

        `earlier` are the other events involved; the command `sim explain` traces the causes of all these events. A
        check that can fail in several ways names each way with a `variant`. When many seeds fail, their failures are
        grouped by that name.
        """
        if self._violation_verdict is not None:
            return
        evidence: tuple[int, ...] = ()
        # The evidence lists events by their positions in the trace. A check that overrides `observe` instead of using
        # `@sees` might mention its earlier events only in the sentence. The evidence then stays empty, so that `sim
        # explain` looks for the events that the sentence names.
        overrides_observe = type(self).observe is not Check.observe and not self._event_handlers
        if earlier or variant or not overrides_observe:
            evidence = tuple(sorted({event.record for event in (now, *earlier) if isinstance(event, Emitted)}))
            variant = variant or "violation"
        at_ns = now if isinstance(now, int) else now.t_ns
        self._violation_verdict = Verdict(
            self.name, "fail", sentence, self.verdict_kind, at_ns=at_ns, evidence=evidence, variant=variant
        )

    def excused(self, explanation: object) -> bool:
        """Return whether `explanation` is truthy. If it is, count one excused case in the verdict.

        Call this for an anomaly that is a violation unless a fault explains it. Pass the result of a query on
        `record.disturbances`.
        """
        self._excused_count += bool(explanation)
        return bool(explanation)

    def report_unknown(self, sentence: str) -> None:
        """Report that the check cannot decide. The run's result is then unknown, unless a check fails."""
        if self._unknown_verdict is None or self._unknown_verdict.idle:  # `idle`: it came from `not_judged`
            self._unknown_verdict = Verdict(self.name, "unknown", sentence, self.verdict_kind)

    def not_judged(self, reason: str) -> None:
        """Report that the run gave the check nothing to judge. The run's result then depends on the other checks."""
        self._unknown_verdict = self._unknown_verdict or nothing_judged(self.name, reason, self.verdict_kind)

    def at_end(self, record: RunRecord) -> None:
        """Judge the finished run. `conclude` skips this method after a violation."""

    def conclude(self, record: RunRecord) -> Verdict:
        if self._violation_verdict is None:
            self.at_end(record)
        if self.not_judged_reason and not self.judged:
            self.not_judged(self.not_judged_reason)
        if self.events_under_test and not record.may_have_emitted(self.events_under_test):
            self.not_judged(f"nobody emitted {' or '.join(kind.__name__ for kind in self.events_under_test)}")
        count = self._excused_count
        claim = f"{self.claim}; faults excused {count:,} case{'s' if count > 1 else ''}" if count else self.claim
        verdict = (
            self._violation_verdict or self._unknown_verdict or Verdict(self.name, "pass", claim, self.verdict_kind)
        )
        return replace(verdict, excused=count) if count else verdict


class LivenessCheck(Invariant):
    """A check that the system makes progress in the settle phase: the last part of a run, with all faults healed."""

    name = "liveness"
    verdict_kind = "liveness"
    settle_needed_ns = 0
    """The verdict is unknown if the settle phase is shorter than this."""

    def at_end(self, record: RunRecord) -> None:
        settle_ns = record.end_ns - record.settle_ns  # `record.settle_ns` is when the phase began
        if settle_ns <= 0:
            self.not_judged("the run has no settle phase")
        elif settle_ns < self.settle_needed_ns:
            self.report_unknown(
                f"needs a settle phase of {format_ns(self.settle_needed_ns)}; this run has {format_ns(settle_ns)}"
                "; write `settle: auto`, or a longer time"
            )
        else:
            self.after_settle(record)

    def after_settle(self, record: RunRecord) -> None:
        """Call `report_violation` for work that is still not done, or `not_judged` if there was no work."""
        raise TypeError(f"{type(self).__name__} must define after_settle(record) to judge a {type(record).__name__}")
