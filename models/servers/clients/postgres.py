"""Reads and writes rows with asyncpg, and runs Jepsen's list-append transactions."""

import os
from contextlib import suppress
from typing import Any

import asyncpg

from models.servers.clients.cluster import servers
from models.servers.clients.list_append import Step, draw_steps

_GET = "select value from kv where key = $1"
_FENCE = "pg_logical_emit_message(true, 'fence', '')"
"""Only a transaction that has written to the log waits for the synchronous standby."""
_PUT = "insert into kv values ($1, $2) on conflict (key) do update set value = excluded.value"
_APPEND = (
    "insert into lists values ($1, array[$2]) on conflict (key) do update set items = lists.items || excluded.items"
)


class Client:
    """Talks to the last server that takes writes: a standby once it is promoted, and else the primary."""

    refused = (asyncpg.TransactionRollbackError, asyncpg.CannotConnectNowError, ConnectionRefusedError)
    argument_of_txn = staticmethod(draw_steps)

    def __init__(self) -> None:
        self._connection: Any = None
        self._fences = os.environ.get("FENCE") == "true"

    async def _connect(self) -> Any:
        if self._connection is None:
            primary, *standbys = servers()
            for host in standbys:
                with suppress(OSError, asyncpg.PostgresError, asyncpg.TargetServerAttributeNotMatched):
                    self._connection = await _connect(host, timeout=0.2, target_session_attrs="primary")
            self._connection = self._connection or await _connect(primary)
        return self._connection

    async def get(self, key: str) -> object:
        return await (await self._connect()).fetchval(f"select ({_GET}), {_FENCE}" if self._fences else _GET, key)

    async def put(self, key: str, value: str) -> None:
        await (await self._connect()).execute(_PUT, key, value)

    async def txn(self, _: str, *steps: Step) -> list[Step]:
        connection, done = await self._connect(), []
        async with connection.transaction(isolation=os.environ["ISOLATION"].replace(" ", "_")):
            for verb, key, value in steps:
                if verb == "append":
                    await connection.execute(_APPEND, key, value)
                    done.append((verb, key, value))
                else:
                    done.append(
                        (verb, key, await connection.fetchval("select items from lists where key = $1", key) or [])
                    )
            if self._fences:
                await connection.execute(f"select {_FENCE}")
        return done

    async def close(self) -> None:
        if self._connection is not None:
            self._connection.terminate()


async def _connect(host: str, **options: Any) -> Any:
    return await asyncpg.connect(host=host, user="postgres", ssl=False, **options)
