"""Redis and the servers that speak its protocol: the keys that do not expire."""

from collections.abc import Callable, Iterator
from contextlib import closing
from itertools import pairwise
from typing import Any, Final

from sim.stores.contents import ROWS_MAX, Contents, Tables, as_cell, row_of
from sim.stores.store import TIMEOUT_S, Login, Server, Settings
from sim.wire.names import without_ids


def logins(address: Login, settings: Settings) -> Iterator[Login]:
    given = dict(pairwise(settings.command)).get("--requirepass")
    yield address._replace(password=given or settings.variables.get("REDIS_PASSWORD", ""))


def read(redis: Any, login: Login) -> Contents:
    """Keys that differ only in ids form a table. A key that expires is a cache entry, a session or a lock."""
    tables = Tables()
    options = {"host": login.host, "port": login.port, "username": login.user or None}
    options |= {"password": login.password or None, "socket_timeout": TIMEOUT_S, "protocol": 2}
    with closing(redis.Redis(**options)) as server:
        numbers = sorted(int(name.removeprefix("db")) for name in server.info("keyspace"))
    for number in numbers:
        with closing(redis.Redis(db=number, **options)) as server:
            for key in sorted(server.keys())[: ROWS_MAX + 1]:
                if server.ttl(key) == -1:
                    name = (f"{number}." if number else "") + without_ids(key.decode(errors="backslashreplace"))
                    tables.setdefault(name, []).extend(_rows_of(server, key))
    return Contents(tables)


def _rows_of(server: Any, key: bytes) -> list[dict[str, str]]:
    """Each member of a collection is a row. Members are often ids, which a retry may change."""
    kind = server.type(key).decode()
    if kind == "string":
        return [row_of({"value": server.get(key)})]
    if kind == "hash":
        fields = server.hgetall(key)
        if all(without_ids(as_cell(name)) != as_cell(name) for name in fields):  # a table with ids as its keys
            return [row_of({"id": name, "value": value}) for name, value in sorted(fields.items())]
        return [row_of(fields)]
    readers: dict[str, Callable[[], Any]] = {
        "list": lambda: server.lrange(key, 0, ROWS_MAX),
        "set": lambda: sorted(server.smembers(key)),
        "zset": lambda: server.zrange(key, 0, ROWS_MAX),
        "stream": lambda: [repr(fields).encode() for _, fields in server.xrange(key, count=ROWS_MAX + 1)],
    }
    members = readers[kind]() if kind in readers else [kind.encode()]
    return [{"member": as_cell(without_ids(member.decode(errors="backslashreplace")))} for member in members]


SERVER: Final = Server(
    name="Redis",
    pattern="redis|valkey|keydb|dragonfly",
    role_images=("dragonfly", "keydb", "redis", "redis-server", "redis-stack-server", "valkey", "valkey-server"),
    port=6379,
    library="redis",
    read=read,
    example_url="redis://:PASSWORD@{address}",
    logins=logins,
    is_read_if_ignored=True,
)
