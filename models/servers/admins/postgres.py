"""Administrative operations for a PostgreSQL server."""

from models.servers.clients import postgres


class Client(postgres.Client):
    """Each further method is an operation that a workload can name."""

    async def _execute(self, *statements: str) -> None:
        for statement in statements:
            await (await self._connect()).execute(statement)

    async def compact(self) -> None:
        """Rewrite the tables and their indexes."""
        await self._execute("vacuum full kv, lists")

    async def checkpoint(self) -> None:
        await self._execute("checkpoint")

    async def reconfigure(self) -> None:
        await self._execute("alter system set work_mem = '2MB'", "select pg_reload_conf()")

    async def purge(self) -> None:
        """Empty a table that no other client uses."""
        await self._execute("create table if not exists scratch as select 1 as x", "truncate scratch")
