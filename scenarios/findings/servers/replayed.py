"""Prepares a JetStream stream in one of three ways, and at the end expects every replica to hold what it held then."""

import asyncio
import json
import os
from contextlib import suppress

import nats
from nats.js.errors import NotFoundError

SERVERS = os.environ["SERVERS"].split(",")


class Client:
    async def cap(self):
        """Purge a flood, and set a limit that the remaining messages are well below."""
        config = await self._create()
        await self._publish(["order"] * 2 + ["noise"] * 5)
        await self.stream.purge_stream("log", subject="noise")
        await self.stream.update_stream(config, max_msgs=4)
        return await self._finish()

    async def subscribe(self):
        """Add a consumer for a subject in which nobody had an interest."""
        await self._create(retention="interest", max_msgs=4)
        await self.stream.add_consumer("log", durable_name="orders", filter_subject="order")
        await self._publish(["order"] * 2 + ["noise"] * 5)
        await self.stream.add_consumer("log", durable_name="noise", filter_subject="noise")
        return await self._finish()

    async def trim(self):
        """Purge all but the last message of a subject, to stay below the limit."""
        await self._create(max_msgs=8)
        await self._publish(["order"] * 2 + ["noise"] * 5)
        await self.stream.purge_stream("log", subject="noise", keep=1)
        await self._publish(["noise"] * 2)
        return await self._finish()

    async def verify(self, history):
        (expected,) = [list(op.result) for op in history if op.outcome == "ok"]
        await self._connect()
        for server in SERVERS:
            while (await self.stream.stream_info("log")).cluster.leader != server:
                wish = json.dumps({"placement": {"preferred": server}})
                await self.connection.request("$JS.API.STREAM.LEADER.STEPDOWN.log", wish.encode(), timeout=5)
                await asyncio.sleep(1)
            held = await self._messages()
            assert held == expected, f"{server} holds other messages than before"

    async def _connect(self):
        self.connection = await nats.connect(f"nats://{SERVERS[0]}")
        self.stream = self.connection.jetstream()

    async def _create(self, **limits):
        await self._connect()
        info = await self.stream.add_stream(name="log", subjects=["order", "noise"], num_replicas=3, **limits)
        return info.config

    async def _publish(self, subjects):
        await asyncio.sleep(0.2)  # until all servers know of the last change
        for subject in subjects:
            await self.stream.publish(subject, b"text")
        await asyncio.sleep(1.2)  # until all servers have applied the messages

    async def _finish(self):
        await self._publish(["order"])
        messages = await self._messages()
        await self.connection.close()
        return messages

    async def _messages(self):
        found = []
        for number in range(1, (await self.stream.stream_info("log")).state.last_seq + 1):
            with suppress(NotFoundError):
                found.append(f"{(await self.stream.get_msg('log', number)).subject} {number}")
        return found
