"""Collects the verdicts of the `REQUEST_CHECKS` in one run, and puts them into words."""

from collections.abc import Callable, Iterator, Sequence

from sim.recorded.baseline import Baseline
from sim.recorded.client import RequestsJudged
from sim.recorded.comparison import Comparison
from sim.recorded.coverage import excerpt_of, judges_of
from sim.recorded.damage import Damage
from sim.recorded.driver import TIMED_OUT
from sim.recorded.logins import is_ignored
from sim.recorded.state import Answer
from sim.scenario.deployment import REQUEST_CHECKS
from sim.scenario.schema import RequestsEntry
from sim.world.units import format_count, format_ns

ALL_OR_NOTHING, NO_DOUBLE_EFFECT, ENDS, HEALTHY = REQUEST_CHECKS

_WORDS = {
    "half-done": (ALL_OR_NOTHING, "is left half done"),
    "lost": (ALL_OR_NOTHING, "is acknowledged, but lost"),
    "doubled": (NO_DOUBLE_EFFECT, "takes effect twice"),
    "external": (NO_DOUBLE_EFFECT, "takes effect twice"),
}
"""For each kind of damage, its check and its words."""
_SEVERITY = ("idle", "pass", "unknown", "fail")


class Verdicts:
    """`last_record` returns the trace record that has ended the latest request."""

    def __init__(self, timeout_ns: int, last_record: Callable[[], int]) -> None:
        self._timeout_ns = timeout_ns
        self._last_record = last_record
        self._events: dict[str, RequestsJudged] = {}

    def __iter__(self) -> Iterator[RequestsJudged]:
        for check in REQUEST_CHECKS:
            yield self._events.get(check) or RequestsJudged(check, "idle", "another check has ended the replay")

    def has_failed(self, check: str) -> bool:
        return check in self._events and self._events[check].status == "fail"

    def add(
        self, check: str, status: str, detail: str, variant: str = "", because: Sequence[str] = (), identity: str = ""
    ) -> None:
        """The first of the most severe verdicts of a check stands."""
        if check not in self._events or _SEVERITY.index(status) > _SEVERITY.index(self._events[check].status):
            detail, *lines = (line.encode(errors="replace").decode() for line in (detail, *because))
            identity = identity.encode(errors="replace").decode()
            record = self._last_record()
            self._events[check] = RequestsJudged(check, status, detail, variant, tuple(lines), record, identity)

    def add_answer(self, name: str, answer: Answer) -> None:
        if answer.error == TIMED_OUT:
            waited = f"it had none {format_ns(self._timeout_ns)} after the faults had ended; `timeout` waits longer"
            self.add(ENDS, "fail", f"{name} gets neither an answer nor an error", name, [waited])
        else:
            self.add(ENDS, "pass", "every request got an answer or an error")

    def add_server_error(self, name: str, answer: Answer, *because: str) -> None:
        """The first line of the explanation is the error itself, by which a search groups these failures."""
        got = f"status {answer.reply.status}" if answer.reply else "no reply"
        lines = (*(excerpt_of(answer.reply) or [answer.error or "the reply has no body"]), *because)
        variant = f"{name}: {got.removeprefix('status ')}"
        self.add(HEALTHY, "fail", f"{name} gets {got} although all systems are ready", variant, lines)

    def add_healthy(self) -> None:
        self.add(HEALTHY, "pass", "no request got a 5xx while all systems were ready")

    def add_agreement(self, baseline: Baseline, match: Comparison, options: RequestsEntry, *, reads: int) -> None:
        """A state agrees with a fault-free one. That is a pass only if something has been compared."""
        for system, why in baseline.plan.stores.unreadable.items():
            if not is_ignored(system, options):
                self.add(ALL_OR_NOTHING, "unknown", why)
                self.add(NO_DOUBLE_EFFECT, "unknown", why)
        changed = baseline.changed_by(match.last)
        counts = {
            "read": reads,
            "table": sum(part.kind == "table" for part in changed),
            "file": len(baseline.files.changed_by(match.last)),
            "external effect": sum(part.kind == "effect" for part in changed),
        }
        if compared := [format_count(count, noun) for noun, count in counts.items() if count]:
            self.add(ALL_OR_NOTHING, "pass", f"{', '.join(compared)} as without faults")
        self.add(ALL_OR_NOTHING, "idle", "the requests so far change nothing that can be compared")
        for name in match.unconfirmed:
            why = "an attempt that was never answered may have taken effect too; send a key"
            self.add(NO_DOUBLE_EFFECT, "unknown", f"{name} arrived again without an idempotency key, and {why}")
        if any(judges_of(baseline, write) for write in baseline.plan.writes if write <= match.last):
            self.add(NO_DOUBLE_EFFECT, "pass", "no effect occurred more often than without faults")
        self.add(NO_DOUBLE_EFFECT, "idle", "the requests have no effect that can be counted")
        if reads:
            self.add_healthy()

    def add_damage(self, damage: Damage, blamed: str, write: str, story: str, later: Sequence[str] = ()) -> None:
        """`blamed` may be a read that was sent during the background work of `write`. Old `known` entries name it."""
        check, words = _WORDS[damage.kind]
        if damage.kind == "lost" and damage.is_partly_kept:
            words = "is acknowledged, but partly lost"
        advice = "if a difference is harmless, list its name under `requests.ignore`"
        because = damage.lines if damage.kind == "external" else (f"{story}:", *damage.lines, *later, advice)
        identity = f"{write}: {damage.kind} in {', '.join(damage.places)}"
        self.add(check, "fail", f"{write} {words}", f"{blamed}: {damage.kind}", because, identity)

    def add_refusal(self, write: str, refused: str, answer: Answer, because: Sequence[str]) -> None:
        """`refused` is the interrupted write or a later request."""
        what = "its retry" if refused == write else refused
        detail = f"{write} blocks {what}, which gets status {answer.status} for good"
        identity = f"{write}: half-done in the status {answer.status} of {what}"
        self.add(
            ALL_OR_NOTHING, "fail", detail, f"{write}: half-done", (*excerpt_of(answer.outcome), *because), identity
        )
