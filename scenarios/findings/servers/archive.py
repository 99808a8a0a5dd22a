"""Publishes to a JetStream stream on one server, which must keep every message until it is purged."""

import nats


async def ignore(_):
    pass


class Client:
    connection = None
    compression = "none"

    async def create(self):
        """With this limit, the stream has blocks of 32 kB."""
        stream = await self._stream()
        await stream.add_stream(name="log", subjects=["log"], max_bytes=120_000, compression=self.compression)

    async def send(self):
        await (await self._stream()).publish("log", bytes(12_000))

    async def describe(self):
        stream = await self._stream()
        await stream.update_stream((await stream.stream_info("log")).config, description="the log")

    async def purge(self):
        await (await self._stream()).purge_stream("log")

    async def verify(self, history):
        streams = await (await self._stream()).streams_info()
        assert streams or not (history.ok("create") or history.ok("send")), "the stream is gone"
        if not streams:
            return
        purged = max((op.ended for op in history.ok("purge")), default=0)
        held, acknowledged = streams[0].state.messages, sum(op.began > purged for op in history.ok("send"))
        assert held >= acknowledged or history.unknown("purge"), "acknowledged messages are lost"
        assert held <= acknowledged + len(history.unknown("send")), "purged messages are back"

    async def close(self):
        if self.connection:
            await self.connection.close()

    async def _stream(self):
        self.connection = self.connection or await nats.connect("nats://n1", allow_reconnect=False, error_cb=ignore)
        return self.connection.jetstream()


class Compressed(Client):
    compression = "s2"
