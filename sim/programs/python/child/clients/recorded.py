"""The process of the client that sends recorded requests. It runs the simulator's jobs, one at a time."""

import asyncio
import http.client
import importlib
import json
import socket
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, suppress
from typing import Any

from sim.programs.python.child.clients.client_runner import _OperationQueue
from sim.programs.python.child.clients.rows import ROWS_MAX, Tables, as_cell
from sim.programs.python.child.concurrency.scheduler import scheduler
from sim.programs.python.child.diagnostics import abort_if_unsupported
from sim.wire.names import without_ids

_LIBRARIES = {"postgres": "asyncpg", "mysql": "pymysql", "redis": "redis"}
_TIMEOUT_S = 10
_BODY_BYTES_MAX = 4 << 20
_POSTGRES_TABLES = """
select c.oid::regclass::text, array(
  select a.attname::text from pg_attribute a left join pg_attrdef d on (d.adrelid, d.adnum) = (a.attrelid, a.attnum)
  where a.attrelid = c.oid and (a.attidentity <> '' or pg_get_expr(d.adbin, d.adrelid) like 'nextval%' or (
    a.atttypid in (20, 21, 23)
    and exists (select from pg_constraint where conrelid = c.oid and contype = 'f' and a.attnum = any(conkey)))))
from pg_class c join pg_namespace n on n.oid = c.relnamespace
where c.relkind in ('r', 'p') and not c.relispartition and c.relpersistence = 'p'
  and n.nspname not in ('pg_catalog', 'information_schema') and has_table_privilege(c.oid, 'select') order by 1
"""
"""Each table, with the columns that hold numbers from a sequence. A rollback skips such numbers."""
_MYSQL_TABLES = """
select table_schema, table_name from information_schema.tables where table_type = 'BASE TABLE'
and table_schema not in ('mysql', 'sys', 'information_schema', 'performance_schema') order by 1, 2
"""


def main() -> None:
    for kind in sys.argv[1:]:
        with suppress(ImportError):  # reading the store reports it
            importlib.import_module(_LIBRARIES[kind])
    jobs: dict[str, Callable[..., Any]] = {"send": _send, "read": _read}
    queue = _OperationQueue()
    while True:
        name, *arguments = queue.next()
        try:
            scheduler.simulator.post("job done", "", jobs[name](*arguments))
        except ImportError as error:
            scheduler.simulator.post("job done", f"it needs a library: pip install {error.name}", None)
        except Exception as error:
            abort_if_unsupported(error)
            scheduler.simulator.post("job done", f"{type(error).__name__}: {error}"[:200], None)


def _send(host: str, port: int, method: str, target: str, headers: Sequence[tuple[str, str]], body: bytes) -> Any:
    """There is no timeout. Keepalives end the wait for a machine that has lost its power, as a proxy would."""
    with closing(http.client.HTTPConnection(host, port)) as connection:
        connection.connect()
        connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        connection.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, 5)
        encoded = {key: value.encode(errors="surrogateescape") for key, value in headers}
        connection.request(method, target, body or None, encoded)
        response = connection.getresponse()
        is_endless = response.getheader("Content-Type", "").startswith("text/event-stream")
        return response.status, tuple(response.getheaders()), b"" if is_endless else response.read(_BODY_BYTES_MAX)


def _read(kind: str, host: str, port: int, user: str, password: str, database: str) -> Tables:
    library = importlib.import_module(_LIBRARIES[kind])
    login = {"host": host, "port": port, "password": password}
    if kind == "postgres":
        return asyncio.run(_read_postgres(library, login | {"user": user or "postgres"}, database or None))
    if kind == "mysql":
        return dict(_read_mysql(library, login | {"user": user}))
    return _read_redis(library, login | {"username": user or None, "password": password or None})


async def _read_postgres(asyncpg: Any, login: dict[str, Any], first: str | None) -> Tables:
    options = login | {"ssl": False, "timeout": _TIMEOUT_S, "command_timeout": _TIMEOUT_S}
    connection = await asyncpg.connect(database=first, **options)
    allowed = "select datname from pg_database where not datistemplate and has_database_privilege(oid, 'connect')"
    databases = [name for (name,) in await connection.fetch(f"{allowed} and datallowconn order by 1")]
    await connection.close()
    tables = Tables()
    for database in databases:
        connection = await asyncpg.connect(database=database, **options)
        try:
            async with connection.transaction(isolation="repeatable_read", readonly=True):
                for table, numbered in await connection.fetch(_POSTGRES_TABLES):
                    found = await connection.fetch(f"select to_json(t.*)::text from {table} t limit {ROWS_MAX + 1}")
                    rows = (json.loads(text, parse_float=str) for (text,) in found)
                    name = table.replace('"', "") if database == "postgres" else f"{database}.{table}".replace('"', "")
                    tables[name] = [{key: as_cell(row[key]) for key in row if key not in numbered} for row in rows]
        finally:
            connection.terminate()
    return tables


def _read_mysql(pymysql: Any, login: dict[str, Any]) -> Iterator[tuple[str, list[dict[str, str]]]]:
    with closing(pymysql.connect(**login, connect_timeout=_TIMEOUT_S, read_timeout=_TIMEOUT_S)) as connection:
        cursor = connection.cursor()
        cursor.execute("start transaction with consistent snapshot")
        cursor.execute(_MYSQL_TABLES)
        for names in cursor.fetchall():
            quoted = ".".join("`" + name.replace("`", "``") + "`" for name in names)
            cursor.execute(f"select * from {quoted} limit {ROWS_MAX + 1}")
            columns = [column[0] for column in cursor.description]
            yield ".".join(names), [dict(zip(columns, map(as_cell, row), strict=True)) for row in cursor.fetchall()]


def _read_redis(redis: Any, login: dict[str, Any]) -> Tables:
    """Keys that differ only in ids form a table. A key that expires is a cache entry, a session or a lock."""
    tables, options = Tables(), login | {"socket_timeout": _TIMEOUT_S, "protocol": 2}
    with closing(redis.Redis(**options)) as server:
        numbers = sorted(int(name.removeprefix("db")) for name in server.info("keyspace"))
    for number in numbers:
        with closing(redis.Redis(db=number, **options)) as server:
            for key in sorted(server.keys())[: ROWS_MAX + 1]:
                if server.ttl(key) == -1:
                    name = (f"{number}." if number else "") + without_ids(key.decode(errors="backslashreplace"))
                    tables.setdefault(name, []).extend(_redis_rows(server, key))
    return tables


def _redis_rows(server: Any, key: bytes) -> list[dict[str, str]]:
    """Each member of a collection is a row. Members are often ids, which a retry may change."""
    kind = server.type(key).decode()
    if kind == "string":
        return [{"value": as_cell(server.get(key))}]
    if kind == "hash":
        return [{as_cell(name): as_cell(value) for name, value in server.hgetall(key).items()}]
    readers: dict[str, Callable[[], Any]] = {
        "list": lambda: server.lrange(key, 0, ROWS_MAX),
        "set": lambda: sorted(server.smembers(key)),
        "zset": lambda: server.zrange(key, 0, ROWS_MAX),
        "stream": lambda: [repr(fields).encode() for _, fields in server.xrange(key, count=ROWS_MAX + 1)],
    }
    members = readers[kind]() if kind in readers else [kind.encode()]
    return [{"member": as_cell(without_ids(member.decode(errors="backslashreplace")))} for member in members]
