"""Checks that the serverless cluster serves and preloads again in the settle phase, when all faults are healed."""

from itertools import pairwise

from models.tyche.events import Asked, GaveUp, Postponed, ReplyReceived, Routed
from models.tyche.settings import Settings
from sim import Emitted, RunRecord, format_ns
from sim.invariants import LivenessCheck, sees


def _waited_until_ns(sent: Emitted[Asked], record: RunRecord) -> int:
    """A client that has crashed waits for no reply."""
    crashes = record.disturbances.on(sent.node).causing("down")
    return min((crash.since_ns for crash in crashes if crash.since_ns >= sent.t_ns), default=record.end_ns)


class Liveness(LivenessCheck):
    """Every request gets a reply within `serve_within`. Time before the settle phase does not count.

    Arrivals go on during an outage. A later reply is excused while the cluster steadily works off the requests from
    before the settle phase, by at most the time that those have waited under faults.

    The controller postpones a function's preloads while the function has a request in flight. If the client abandons
    that request, preloading must resume within `forget_after`, plus the message delay.
    """

    def __init__(self, settings: Settings) -> None:
        self.settle_needed_ns = self._reply_timeout = settings.serve_within
        self.claim = f"every request was answered within {format_ns(self._reply_timeout)}"
        self._forget_after = settings.forget_after + settings.delay_max
        self.settle_wanted_ns = self._reply_timeout + self._forget_after
        self._routing_delay = settings.overhead[1] + settings.delay_max
        self._retry = settings.retry
        self._saw_request = False
        self._abandoned_at: dict[str, int] = {}
        self._postponed: list[tuple[Emitted[Postponed], int]] = []
        self._pending: dict[str, Emitted[Asked]] = {}
        self._slow_replies: list[tuple[Emitted[Asked], int]] = []
        self._late: list[tuple[Emitted[Asked], int]] = []

    @sees(Asked)
    def on_request(self, emitted: Emitted[Asked]) -> None:
        self._pending[emitted.event.request] = emitted
        self._saw_request = True

    @sees(ReplyReceived)
    def on_reply(self, emitted: Emitted[ReplyReceived]) -> None:
        sent = self._pending.pop(emitted.event.request, None)
        if sent is not None and emitted.t_ns - sent.t_ns > self._retry:
            self._slow_replies.append((sent, emitted.t_ns))
        if sent is not None and emitted.t_ns - sent.t_ns > self._reply_timeout:
            self._late.append((sent, emitted.t_ns))

    @sees(GaveUp)
    def on_abandoned(self, emitted: Emitted[GaveUp]) -> None:
        self._abandoned_at[emitted.event.function] = emitted.t_ns
        self._late.append((self._pending.pop(emitted.event.request), emitted.t_ns))

    @sees(Routed)
    def on_routed(self, emitted: Emitted[Routed]) -> None:
        """Handle a late duplicate of a finished request. No client waits for it, so it counts as abandoned now."""
        function, arrived_at = emitted.event.function, emitted.t_ns - self._routing_delay
        if emitted.event.request not in self._pending:
            self._abandoned_at[function] = emitted.t_ns
            self._postponed = [
                (postponed, since)
                for postponed, since in self._postponed
                if postponed.event.function != function or postponed.t_ns < arrived_at
            ]

    @sees(Postponed)
    def on_postponed(self, emitted: Emitted[Postponed]) -> None:
        function = emitted.event.function
        if not any(sent.event.function == function for sent in self._pending.values()):
            self._postponed.append((emitted, self._abandoned_at.get(function, 0)))

    def _is_behind_backlog(self, sent: Emitted[Asked], due: int, until: int, record: RunRecord) -> bool:
        is_draining = any(
            other is not sent and other.t_ns < record.settle_ns and until - self._retry <= answered <= until
            for other, answered in self._slow_replies
        )
        since = record.settle_ns + self._reply_timeout // 2  # the first half is for recovery
        replies = [since, *(answered for _, answered in self._slow_replies if since < answered < until), until]
        if not is_draining or any(later - earlier > self._retry for earlier, later in pairwise(replies)):
            return False
        oldest = min(other.t_ns for other, answered in self._slow_replies if answered >= record.settle_ns)
        faults = record.disturbances.on(record.servers) | record.disturbances.between(record.servers)
        return until - due <= faults.exceeding(self._retry).delay_ns(oldest, record.settle_ns)

    def after_settle(self, record: RunRecord) -> None:
        unanswered = [(sent, _waited_until_ns(sent, record)) for sent in self._pending.values()]
        for sent, until in [*self._late, *unanswered]:
            due = max(sent.t_ns, record.settle_ns) + self._reply_timeout
            if due < until and not self.excused(self._is_behind_backlog(sent, due, until, record)):
                outcome = f"still unanswered at {format_ns(until)}" if until < record.end_ns else "never answered"
                detail = f"{sent.event.request} of {sent.event.function}, sent at {format_ns(sent.t_ns)}, was {outcome}"
                self.report_violation(
                    due, f"{detail}; the reply was due at {format_ns(due)}", sent, variant="late-reply"
                )
        for emitted, since in self._postponed:
            if emitted.t_ns > max(since, record.settle_ns) + self._forget_after:
                detail = f"{emitted.event.function} is not preloaded at {format_ns(emitted.t_ns)} because of a request"
                self.report_violation(
                    emitted, f"{detail}, but no client has waited since {format_ns(since)}", variant="busy"
                )
        if not self._saw_request:
            self.not_judged("no client sent a request")
