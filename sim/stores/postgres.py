"""PostgreSQL: the permanent tables of every database that the login may read."""

import asyncio
import json
from collections.abc import Iterator
from typing import Any, Final

from sim.stores.contents import ROWS_MAX, Contents, row_of
from sim.stores.store import TIMEOUT_S, Login, Server, Settings

_TABLES = """
select c.oid::regclass::text, array(
  select a.attname::text from pg_attribute a left join pg_attrdef d on (d.adrelid, d.adnum) = (a.attrelid, a.attnum)
  where a.attrelid = c.oid and (a.attidentity <> '' or pg_get_expr(d.adbin, d.adrelid) like 'nextval%'))
from pg_class c join pg_namespace n on n.oid = c.relnamespace
where c.relkind in ('r', 'p') and not c.relispartition and c.relpersistence = 'p'
  and n.nspname not in ('pg_catalog', 'information_schema') and has_table_privilege(c.oid, 'select') order by 1
"""
"""Each table, with the columns that hold numbers from a sequence."""


def logins(address: Login, settings: Settings) -> Iterator[Login]:
    user = settings.variables.get("POSTGRES_USER", "postgres")
    yield address._replace(user=user, password=settings.variables.get("POSTGRES_PASSWORD", ""), database="postgres")


def read(asyncpg: Any, login: Login) -> Contents:
    return asyncio.run(_read_tables(asyncpg, login))


async def _read_tables(asyncpg: Any, login: Login) -> Contents:
    options = {"host": login.host, "port": login.port, "user": login.user or "postgres", "password": login.password}
    options |= {"ssl": False, "timeout": TIMEOUT_S, "command_timeout": TIMEOUT_S}
    connection = await asyncpg.connect(database=login.database or None, **options)
    allowed = "select datname from pg_database where not datistemplate and has_database_privilege(oid, 'connect')"
    databases = [name for (name,) in await connection.fetch(f"{allowed} and datallowconn order by 1")]
    await connection.close()
    contents = Contents()
    for database in databases:
        connection = await asyncpg.connect(database=database, **options)
        try:
            async with connection.transaction(isolation="repeatable_read", readonly=True):
                for table, numbered in await connection.fetch(_TABLES):
                    found = await connection.fetch(f"select to_json(t.*)::text from {table} t limit {ROWS_MAX + 1}")
                    rows = (json.loads(text, parse_float=str) for (text,) in found)
                    name = table.replace('"', "") if database == "postgres" else f"{database}.{table}".replace('"', "")
                    contents.tables[name] = list(map(row_of, rows))
                    contents.keys += [(name, column) for column in numbered]
        finally:
            connection.terminate()
    return contents


SERVER: Final = Server(
    name="PostgreSQL",
    pattern="postgres|pgvector|postgis|timescale",
    role_images=("pgvector", "postgis", "postgres", "postgresql", "timescaledb"),
    port=5432,
    library="asyncpg",
    read=read,
    example_url="postgresql://USER:PASSWORD@{address}/DATABASE",
    logins=logins,
    is_read_if_ignored=True,
)
