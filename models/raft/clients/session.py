"""The client's side of Raft sessions: it finds the leader and retries (Ongaro's dissertation, sections 6.2 and 6.3).

All attempts at an operation carry the same session id and serial number, so the operation takes effect at most once.
After a timeout the client opens a new session, because the last operation might still take effect.

A restarted leader accepts a write only if it carries the current term. The leader sends that term in a `CallAgain`
reply, and the client repeats the write with it. The term proves that the write is not an old duplicate.
"""

from collections.abc import Sequence

from msgspec.structs import replace
from typing_extensions import override

from models.raft.events import WriteAnswered, WriteEnded
from models.raft.protocol.messages import Call, CallAgain, ClientReply, Done, NotLeader, OpenSession
from models.raft.settings import Settings
from sim import MS, Actor, Message, Refused, Stream, Timeout
from sim.retries import RetriesExhausted, RetryingClient

BACK_OFF = (5 * MS, 50 * MS)  # the shortest and the longest delay before a retry


class Redirected(Refused):
    """A server rejected a request. `hint` is the server to try next, if known."""

    def __init__(self, hint: str | None) -> None:
        super().__init__("redirected")
        self.hint = hint


class _SessionRetries(RetryingClient):
    """Follows a redirect to the leader, but never two in a row, because stale redirects can form a cycle."""

    followed_hint = False
    maybe_applied = False  # an attempt at the current request has an unknown outcome

    @override
    def check_reply(self, reply: Message | None) -> None:
        if isinstance(reply, NotLeader):
            raise Redirected(reply.hint)

    @override
    async def prepare_retry(self, error: Refused | Timeout, attempt: int) -> None:
        self.maybe_applied |= isinstance(error, Timeout)
        hint = error.hint if isinstance(error, Redirected) else None
        self.followed_hint = hint in self.servers and hint != self.server and not self.followed_hint
        if self.followed_hint:
            self.server_index = self.servers.index(hint)
        else:
            await super().prepare_retry(error, attempt)


class ClientSession:
    """Sends one operation at a time to `servers`.

    `retries` is a random stream. It picks the first server to contact and the backoff delays.
    """

    def __init__(self, client: Actor, servers: Sequence[str], settings: Settings, retries: Stream) -> None:
        self.client, self.servers = client, tuple(servers)
        self._retries = _SessionRetries(
            client,
            self.servers,
            settings.attempt_timeout,
            backoff=lambda _: retries.between(*BACK_OFF),
            retry_refusals=lambda refusal: isinstance(refusal, Redirected),
            server_index=retries.below(len(servers)),
        )
        self._session: int | None = None
        self._serial = 0
        self._term = 0
        self._debug_events = settings.debug_events
        self._attempts: list[tuple[int, int]] = []  # (session, serial number) of the current operation

    async def ask(self, operation: bytes, deadline: int, *, read: bool) -> bytes:
        """Return the state machine's reply. `deadline` is in ns on the client's monotonic clock.

        Raises Refused if the operation did not take effect, and Timeout if the outcome is unknown.
        """
        self._attempts = []
        try:
            value = await self._execute(operation, deadline, read=read)
        except Timeout:
            self._session = None
            self._emit_ended("unknown", read=read)
            raise
        except Refused:
            self._emit_ended("refused", read=read)
            self._emit_answer(operation, None, read=read)
            raise
        self._emit_ended("ok", read=read)
        self._emit_answer(operation, value, read=read)
        return value

    def _emit_answer(self, command: bytes, reply: bytes | None, *, read: bool) -> None:
        if not read:
            answer = WriteAnswered(tuple(self._retries.servers), tuple(self._attempts), command, reply)
            self._retries.actor.emit(answer, at_once=True)

    def _emit_ended(self, outcome: str, *, read: bool) -> None:
        if self._debug_events and not read:
            self._retries.actor.emit(WriteEnded(tuple(self._attempts), outcome))

    async def _execute(self, operation: bytes, deadline: int, *, read: bool) -> bytes:
        while True:
            session = await self._open_session(deadline)
            self._serial += 1
            self._attempts.append((session, self._serial))
            reply = await self._call_with_retries(Call(session, self._serial, operation, read, self._term), deadline)
            if isinstance(reply, Done):
                return reply.value
            self._session = None  # the session expired and no attempt took effect, so retry in a new one

    async def _open_session(self, deadline: int) -> int:
        """Return the session id, opening a session if needed. On a timeout raise Refused: no operation was sent."""
        if self._session is None:
            try:
                reply = await self._call_with_retries(OpenSession(), deadline)
            except Timeout:
                raise Refused("no session was opened in time") from None
            if not isinstance(reply, Done):  # a Byzantine node has attached the reply to another request
                raise Refused("no session was opened")
            self._session, self._serial = reply.session, 0
        return self._session

    async def _call_with_retries(self, request: Call | OpenSession, deadline: int) -> ClientReply:
        """Return `Done`, or `SessionExpired` if no attempt took effect."""
        retries = self._retries
        retries.maybe_applied = retries.followed_hint = False
        try:
            while isinstance(reply := await retries.call(request, deadline=deadline), CallAgain):
                self._term, retries.maybe_applied = reply.term, True
                request = replace(request, term=reply.term)
        except RetriesExhausted:
            if not retries.maybe_applied:
                raise Refused("every attempt was refused") from None
        else:
            if isinstance(reply, Done) or not retries.maybe_applied:
                return reply
        raise Timeout(retries.server)
