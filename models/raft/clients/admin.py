"""The client with which an operator adds and removes Raft servers and transfers leadership.

If a workload step names no server, the client picks one at random. A change names the configuration that it replaces.
The client retries it under the newer name if another change came first; the network's copies of a request cannot.
"""

import re
from collections.abc import Iterator, Sequence
from typing import Any

from msgspec.structs import replace
from typing_extensions import override

from models.raft.clients.session import Redirected
from models.raft.events import ChangeAbandoned, ChangeConfirmed
from models.raft.protocol.membership import HAS_ANOTHER_DISK, TOO_FEW_VOTERS
from models.raft.protocol.messages import (
    ChangeMembers,
    Identify,
    Members,
    NotLeader,
    NotNow,
    OperatorReply,
    Outdated,
    ReplaceVoters,
    TransferLeadership,
)
from models.raft.settings import Settings
from sim import MS, Actor, Message, Refused, Step, Stream, System, Timeout
from sim.retries import RetryingClient

ADMIN_VERBS = {"add": 0, "learn": 0, "remove": 0, "replace": 0, "transfer": 0}
"""The operator's workload verbs, each with its count of arguments after the server's name."""
RETRY_DELAY = 50 * MS

_Request = ChangeMembers | ReplaceVoters | TransferLeadership


def removable(system: System[Settings, Any]) -> tuple[str, ...]:
    """Return the servers whose removal `voters_min` does not prevent."""
    named = (step.key for script in system.scripts for step in script.literal or () if step.verb == "remove")
    return tuple(named) if system.parameters.removable is None else system.parameters.removable


def validate_key(verb: str, key: str, servers: Sequence[str]) -> Iterator[str]:
    """Reject unknown servers. A word without digits, such as `any` or `random`, lets the operator draw them."""
    if verb in ADMIN_VERBS and re.search(r"[,\d]", key):
        for name in _names_in(key) if verb == "replace" else [key]:
            if name not in servers:
                yield f"expected 'any' or servers among {', '.join(servers)}, found {name!r}"


def _names_in(text: str) -> list[str]:
    return [name.strip() for name in str(text).split(",")]


class _AdminRetries(RetryingClient):
    """Follows redirects. After a rejection by the leader itself, it retries at the same server."""

    retry_rejections = True
    final_rejection = ""  # a reason that ends the current request
    rejection = ""  # the last reason that a leader gave for the current request

    @override
    def check_reply(self, reply: Message | None) -> None:
        if isinstance(reply, NotNow):
            self.rejection = reply.reason
            if reply.reason in (TOO_FEW_VOTERS, self.final_rejection):
                return  # waiting does not help
        if self.retry_rejections and isinstance(reply, NotLeader | NotNow):
            raise Redirected(reply.hint if isinstance(reply, NotLeader) else self.server)

    @override
    async def prepare_retry(self, error: Refused | Timeout, attempt: int) -> None:
        hint = error.hint if isinstance(error, Redirected) else None
        self.server_index = self.servers.index(hint) if hint else self.server_index + 1
        await self.actor.sleep(RETRY_DELAY)


class AdminClient:
    """Sends administrative requests to the leader. Deadlines are in ns on the client's monotonic clock."""

    def __init__(self, client: Actor, servers: Sequence[str], settings: Settings, stream: Stream) -> None:
        self._client = client
        self._servers = tuple(servers)
        self._settings = settings
        self._stream = stream
        self._retries = _AdminRetries(client, servers, settings.attempt_timeout, retry_refusals=True)
        self._config_name = 0  # the newest one that a leader has reported

    async def perform(self, step: Step, deadline: int) -> None:
        """Fetch the current members, then retry the step until it succeeds or the deadline passes."""
        # A transfer without a target only asks for the members.
        members = await self._call_leader(TransferLeadership(server=""), deadline)
        if not isinstance(members, Members):
            return
        if step.verb == "replace":
            await self._replace_voters(step.key, members, deadline)
            return
        server = step.key if step.key in self._servers else self._pick(step.verb, members)
        if server is None:
            return
        if step.verb == "transfer":
            await self._call_leader(TransferLeadership(server), deadline, retry_rejections=False)
        elif step.verb == "remove":
            await self._call_leader(ChangeMembers("remove", server), deadline)
        else:
            await self._add_server(server, deadline, promote=step.verb == "add")

    async def readmit(self, server: str, generation: int, deadline: int) -> bool:
        """Make a server a voter with the disk of this generation. Return whether a leader has confirmed that.

        A member with an earlier disk is removed first. The call can be repeated from any point.
        """
        learn = ChangeMembers("learn", server, generation)
        reply = await self._call_leader(learn, deadline, final_rejection=f"{server} {HAS_ANOTHER_DISK}")
        if isinstance(reply, NotNow):
            reply = await self._call_leader(ChangeMembers("remove", server), deadline)
            if isinstance(reply, Members):
                reply = await self._call_leader(learn, deadline)
        if isinstance(reply, Members) and server not in reply.voters:
            reply = await self._call_leader(ChangeMembers("promote", server), deadline)
        return isinstance(reply, Members)

    def _pick(self, verb: str, members: Members) -> str | None:
        # "learn" adds a learner. "add" adds a learner and then promotes it to a voter.
        if verb in ("add", "learn"):
            eligible = [server for server in self._servers if server not in members.voters]
        elif verb == "transfer":
            eligible = [*members.voters]
        else:
            eligible = [*members.voters] if len(members.voters) > self._settings.voters_min else []
        return self._stream.choice(eligible) if eligible else None

    async def _replace_voters(self, named: str, members: Members, deadline: int) -> None:
        """Make the named servers (``n3,n4,n5``) the voters, or else as many random servers as vote now."""
        voters = _names_in(named)
        if not {*voters} <= {*self._servers}:
            voters = self._stream.sample(self._servers, min(len(members.voters), len(self._servers)))
        for server in voters:
            if server not in members.voters:
                await self._add_server(server, deadline, promote=False)
        await self._call_leader(ReplaceVoters(tuple(sorted(set(voters)))), deadline)

    async def _add_server(self, server: str, deadline: int, *, promote: bool) -> None:
        """Add a server as a learner. With `promote`, make it a voter once it has caught up."""
        generation = await self.disk_generation(server, deadline)
        if generation is None:
            return
        reply = await self._call_leader(ChangeMembers("learn", server, generation), deadline)
        if promote and isinstance(reply, Members):
            await self._call_leader(ChangeMembers("promote", server), deadline)

    async def disk_generation(self, server: str, deadline: int) -> int | None:
        """Return how many times the server's disk was replaced, or None at the deadline."""
        client = RetryingClient(
            self._client, [server], self._settings.attempt_timeout, backoff=RETRY_DELAY, retry_refusals=True
        )
        try:
            return (await client.call(Identify(), deadline=deadline)).generation
        except Timeout:
            return None

    def _named(self, request: _Request) -> _Request:
        return request if isinstance(request, TransferLeadership) else replace(request, replaces=self._config_name)

    async def _call_leader(
        self, request: _Request, deadline: int, *, retry_rejections: bool = True, final_rejection: str = ""
    ) -> OperatorReply | None:
        """Retry until a reply is final, and return that reply. Return None at the deadline."""
        began = self._client.monotonic()
        self._retries.retry_rejections, self._retries.rejection = retry_rejections, ""
        self._retries.final_rejection = final_rejection
        try:
            while isinstance(reply := await self._retries.call(self._named(request), deadline=deadline), Outdated):
                self._config_name = reply.index
        except Timeout:
            self._client.emit(ChangeAbandoned(repr(request), self._client.monotonic() - began, self._retries.rejection))
            return None
        if self._settings.debug_events and isinstance(reply, Members):
            if isinstance(request, ChangeMembers):
                self._client.emit(ChangeConfirmed(request.verb, request.server, reply.voters, reply.learners))
            elif isinstance(request, ReplaceVoters):
                self._client.emit(ChangeConfirmed("replace", ",".join(request.voters), reply.voters, reply.learners))
        return reply
