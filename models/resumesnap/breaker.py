"""A circuit breaker: it stops calls to a failing service, then probes it one call at a time (Nygard, 2007)."""

from collections import deque
from collections.abc import Callable

from sim import SECOND

CLOSED, OPEN, HALF_OPEN = "CLOSED", "OPEN", "HALF_OPEN"
# The breaker opens when at least FAILURE_PERCENT of the last WINDOW calls have failed. It needs MIN_CALLS calls first.
WINDOW, MIN_CALLS, FAILURE_PERCENT = 20, 10, 50
OPEN_DURATION = 5 * SECOND
PROBES_TO_CLOSE = 3


class Breaker:
    """Guards the calls of one worker to one service. Times are ns on the worker's monotonic clock."""

    def __init__(self, on_transition: Callable[[str, str], None]) -> None:
        self._on_transition = on_transition
        self._recent_successes: deque[bool] = deque(maxlen=WINDOW)
        self._opened_at = 0
        self._is_probing = False
        self._successful_probes = 0
        self.state = CLOSED

    def try_admit(self, now: int) -> bool:
        """Return whether a call may start. In HALF_OPEN this reserves the single probe."""
        if self.state == CLOSED:
            return True
        if self.state == OPEN and now >= self._opened_at + OPEN_DURATION:
            self._transition(HALF_OPEN)
            self._successful_probes = 0
            self._is_probing = False
        if self.state == OPEN or self._is_probing:
            return False
        self._is_probing = True
        return True

    def record_success(self) -> None:
        if self.state == HALF_OPEN:
            self._is_probing = False
            self._successful_probes += 1
            if self._successful_probes >= PROBES_TO_CLOSE:
                self._recent_successes.clear()
                self._transition(CLOSED)
        else:
            self._recent_successes.append(True)

    def record_failure(self, now: int) -> None:
        if self.state == HALF_OPEN:
            self._open(now)
            return
        self._recent_successes.append(False)
        failures = self._recent_successes.count(False)
        if (
            self.state == CLOSED
            and len(self._recent_successes) >= MIN_CALLS
            and failures * 100 >= FAILURE_PERCENT * len(self._recent_successes)
        ):
            self._open(now)

    def record_timeout(self, now: int) -> None:
        """Count a call that timed out or was cancelled as a failure."""
        self.record_failure(now)

    def record_rejection(self, now: int) -> None:
        """Do nothing: a call that the breaker itself rejects is not a failure. Mutation tests override this."""

    def _open(self, now: int) -> None:
        self._opened_at, self._is_probing = now, False
        self._transition(OPEN)

    def _transition(self, state: str) -> None:
        before, self.state = self.state, state
        self._on_transition(before, state)
