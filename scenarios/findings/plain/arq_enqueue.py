"""arq 0.28.0 returns None from `enqueue_job` if the connection breaks at the start of its transaction.

None is documented to mean that the job already exists, but no job is stored. A proxy breaks the first attempt, and
the second attempt is the control. Needs `redis-server` and `pip install arq==0.28.0 redis==5.3.1`.
"""

import asyncio
import tempfile

from arq import create_pool
from arq.connections import RedisSettings
from loopback import free_ports, kill, start_redis


class BreakingProxy:
    """Forwards connections to Redis, and closes the first connection that starts a transaction."""

    def __init__(self, redis_port: int) -> None:
        self.redis_port = redis_port
        self.has_broken = False

    async def serve(self, client_reader: asyncio.StreamReader, client_writer: asyncio.StreamWriter) -> None:
        redis_reader, redis_writer = await asyncio.open_connection("127.0.0.1", self.redis_port)
        await asyncio.gather(self.forward(client_reader, redis_writer), self.forward(redis_reader, client_writer))

    async def forward(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        while data := await reader.read(65536):
            if b"MULTI" in data and not self.has_broken:
                self.has_broken = True
                break
            writer.write(data)
        writer.close()


async def enqueue_twice(redis_port: int) -> None:
    proxy = await asyncio.start_server(BreakingProxy(redis_port).serve, "127.0.0.1", 0)
    pool = await create_pool(RedisSettings("127.0.0.1", proxy.sockets[0].getsockname()[1]))
    for title in ("broken: ", "control:"):
        print(title, await pool.enqueue_job("work"), "jobs stored:", len(await pool.keys("arq:job:*")))
    await pool.aclose()


def main() -> None:
    (port,) = free_ports(1)
    with tempfile.TemporaryDirectory() as folder:
        redis = start_redis(port, folder)
        try:
            asyncio.run(enqueue_twice(port))
        finally:
            kill(redis)


if __name__ == "__main__":
    main()
