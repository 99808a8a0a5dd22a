"""A client that retries a request after timeouts and refusals, and fails over between servers.

Every attempt sends the same request object. If the request carries an idempotency key and the server honours it, the
operation takes effect at most once.

An attempt that timed out might still have taken effect, so the operation must not be recorded as failed. If a later
attempt is refused, the client therefore raises `Timeout`.
"""

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from itertools import count

from sim.world.actor import Actor
from sim.world.message import Message, R, Refused, Request, Timeout

__all__ = ["RetriesExhausted", "RetryingClient"]


class RetriesExhausted(Timeout):
    """The deadline has passed or all attempts are used. `all_refused` is true if no attempt timed out."""

    def __init__(self, server: str, *, all_refused: bool) -> None:
        super().__init__(server)
        self.all_refused = all_refused


@dataclass
class RetryingClient:
    """Sends the requests of `actor` to one of `servers`, and moves to the next server after a failed attempt."""

    actor: Actor
    servers: Sequence[str]
    attempt_timeout: int
    """How long one attempt waits for its reply, in ns."""
    backoff: int | Callable[[int], int] = 0
    """The pause after a failed attempt, in ns. A function gets the attempt number (from 1) and returns the pause."""
    retry_refusals: bool | Callable[[Refused], bool] = False
    """Whether to retry after a refusal, or a function that decides it for each refusal."""
    trust_refusals: bool = False
    """Whether to raise `Refused` instead of `Timeout` when a refusal follows a timed-out attempt.

    This is safe for reads. It is also safe if the server answers a repeated request with its original reply.
    """
    server_index: int = 0
    """Selects the server for the next attempt. It is kept between calls."""

    @property
    def server(self) -> str:
        return self.servers[self.server_index % len(self.servers)]

    async def call(self, request: Request[R], *, deadline: int | None = None, attempts: int | None = None) -> R:
        """Return the first reply. If neither `deadline` nor `attempts` is given, retry for ever.

        `deadline` is a time on the actor's monotonic clock, in ns.

        Raises Refused if the request certainly had no effect, and Timeout if the outcome is unknown.
        """
        timed_out = False
        for attempt in count(1) if attempts is None else range(1, attempts + 1):
            remaining_ns = self.attempt_timeout if deadline is None else deadline - self.actor.monotonic()
            if remaining_ns <= 0:
                break
            server = self.server
            try:
                reply = await self.attempt(server, request, min(remaining_ns, self.attempt_timeout))
                self.check_reply(reply)
            except Timeout as timeout:
                timed_out = True
                await self.prepare_retry(timeout, attempt)
            except Refused as refusal:
                if self.retry_refusals(refusal) if callable(self.retry_refusals) else self.retry_refusals:
                    await self.prepare_retry(refusal, attempt)
                elif timed_out and not self.trust_refusals:
                    raise Timeout(server) from refusal
                else:
                    raise
            else:
                return reply
        raise RetriesExhausted(self.server, all_refused=not timed_out)

    def attempt(self, server: str, request: Request[R], timeout: int) -> Awaitable[R]:
        """Send the request once. Override this to reach the server in another way."""
        return self.actor.call(server, request, timeout=timeout)

    def check_reply(self, reply: Message | None) -> None:
        """Override this to raise Refused for a reply that rejects the request, such as "not the leader"."""

    async def prepare_retry(self, error: Refused | Timeout, attempt: int) -> None:  # noqa: ARG002
        """Move to the next server and back off. Override this to follow a redirect."""
        self.server_index += 1
        if self.backoff:
            await self.actor.sleep(self.backoff(attempt) if callable(self.backoff) else self.backoff)
