"""Administrative operations for a Redis server."""

from models.servers.clients import redis


class Client(redis.Client):
    """Each further method is an operation that a workload can name."""

    def compact(self) -> None:
        """Start a rewrite of the append-only file."""
        self.redis.bgrewriteaof()

    def snapshot(self) -> None:
        self.redis.bgsave()

    def reconfigure(self) -> None:
        self.redis.config_set("slowlog-max-len", 64)

    def purge(self) -> None:
        """Empty a database that no other client uses."""
        self.redis.pipeline().select(1).set("scratch", "x").flushdb().select(0).execute()
