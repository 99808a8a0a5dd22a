"""Administrative operations for the JetStream stream."""

import json

from models.servers.clients import nats


class Client(nats.Client):
    """Each further method is an operation that a workload can name."""

    async def purge(self, key: str) -> None:
        """Delete all messages of a key but the last."""
        await (await self._jetstream()).purge_stream("log", subject=f"log.{key}", keep=1)

    async def reconfigure(self) -> None:
        """Change the stream's description, and change it back."""
        jetstream = await self._jetstream()
        config = (await jetstream.stream_info("log")).config
        await jetstream.update_stream(config, description="changed")
        await jetstream.update_stream(config)

    async def step_down(self) -> None:
        await self._jetstream()
        reply = await self._connection.request("$JS.API.STREAM.LEADER.STEPDOWN.log", timeout=5)
        if error := json.loads(reply.data).get("error"):
            raise RuntimeError(error["description"])
