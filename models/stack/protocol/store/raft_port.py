"""Sends the commands and queries of a client of VeriStore, the object store, through a Raft session."""

from models import raft, veristore
from models.stack.events import StoreCalled, StoreReplied
from models.stack.protocol.store.whole_put import WholePut
from models.stack.protocol.store.whole_put import encode as encode_whole
from sim import Refused, Timeout


class RaftPort:
    """A connection to the replicated store. The session deduplicates resent commands.

    All calls of the layers pass through here, so the port reports them for the check of linearizability.
    """

    def __init__(self, client: raft.ClientSession) -> None:
        self._client = client

    async def ask(self, command: veristore.Command, deadline: int) -> veristore.Reply:
        """Execute a command. Raise Refused if it was never logged, and Timeout if it might have been logged."""
        body = veristore.encode_command(command)
        return await self._call(body, deadline, is_query=False)

    async def put_whole(self, put: WholePut, deadline: int) -> veristore.Reply:
        """Write a small object with a single log entry."""
        return await self._call(encode_whole(put), deadline, is_query=False)

    async def query(self, question: veristore.Query, deadline: int) -> veristore.Reply:
        """Run a query as a Raft read. A query has no effect, so a timeout is reported as Refused."""
        body = veristore.encode_query(question)
        try:
            return await self._call(body, deadline, is_query=True)
        except Timeout:
            raise Refused("no answer to a question") from None

    async def _call(self, request: bytes, deadline: int, *, is_query: bool) -> veristore.Reply:
        actor, call = self._client.client, StoreCalled(self._client.servers[0], request, is_query)
        actor.emit(call, at_once=True)
        try:
            reply = await self._client.ask(request, deadline, read=is_query)
        except Refused:
            actor.emit(StoreReplied(call, None), at_once=True)
            raise
        if not reply:  # a Byzantine caller has altered its serial number, and got the initial reply of its session
            raise Timeout("the store")
        decoded = veristore.decode_reply(reply)
        actor.emit(StoreReplied(call, reply), at_once=True)
        return decoded
