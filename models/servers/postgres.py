"""PostgreSQL: one server, or a primary with streaming standbys."""

from collections.abc import Sequence
from typing import Literal

from models.servers.migrations import Migrations, paths_of
from models.servers.recipe import ServerSettings, Value, as_text, recipe
from sim.programs import Command

_TABLES = "create table kv (key text primary key, value text); create table lists (key text primary key, items text[]);"
_ESCAPES = str.maketrans({"'": "''", "\\": "\\\\", "\n": "\\n"})
_SETUP = """
set -e
initdb --pgdata=/data --username=postgres --auth=trust --locale=C --encoding=UTF8 --wal-segsize=1 --no-sync
printf 'host all all all trust\\nhost replication all all trust\\n' >> pg_hba.conf
printf '%s\\n\\n' "$0" | postgres --single -j -D /data -c exit_on_error=on postgres
"""
_MIGRATE = """
pg_ctl start -D /data --silent --log=/tmp/log -o '-k /tmp -c shared_buffers=16MB'
for file; do psql --quiet --host=/tmp --username=postgres --set=ON_ERROR_STOP=1 --file="$file"; done
pg_ctl stop -D /data --silent
"""
_FAILOVER = """
while [ -e standby.signal ]; do
    sleep 1
    if pg_isready --quiet --host="$0" --timeout=1; then missed=0; else missed=$((missed + 1)); fi
    if [ "$missed" -ge 2 ]; then pg_ctl promote -D /data; fi
done &
exec postgres -D /data
"""
_REMEDY = "PostgreSQL is known to refuse the lock file of a crashed start; `remove_lock_file: true` removes it"


class Settings(ServerSettings):
    """`options` are lines of postgresql.conf. The first server is the primary, and the others are its standbys."""

    sql: str = ""
    """SQL statements that run once in the database `postgres`, before the first start. A blank line after `;` ends a
    transaction.
    """
    migrations: Migrations = ""
    """A directory of SQL files, relative to the scenario file. The files run after `sql`, in version order."""
    failover: bool = False
    """Whether the second server promotes itself after the primary has failed two health probes. The clients then switch
    to the new primary.
    """
    fence: bool = False
    """Whether reads also wait for the synchronous standby. Once the standby is promoted, the old primary can then no
    longer answer reads.
    """
    remove_lock_file: bool = False
    """Whether postmaster.pid is removed before each start. PostgreSQL refuses to start if a power failure has left that
    file empty.
    """
    isolation: Literal["read committed", "repeatable read", "serializable"] = "serializable"
    """The isolation level of the clients' transactions."""


def command(settings: Settings, hosts: Sequence[str], index: int) -> Command:
    options: dict[str, Value] = {"listen_addresses": "0.0.0.0", "unix_socket_directories": "/tmp"}
    options |= {"shared_buffers": "16MB", "wal_keep_size": "64MB"}
    if index:
        options["primary_conninfo"] = f"host={hosts[0]} user=postgres application_name={hosts[index]}"
    options |= settings.options
    promotes = settings.failover and index == 1
    if promotes and settings.fence:
        options["synchronous_standby_names"] = ""  # nobody follows it, so its commits would wait for ever
    texts = {name: as_text(value, ("off", "on")).translate(_ESCAPES) for name, value in options.items()}
    files = {"postgresql.auto.conf": "".join(f"{name} = '{text}'\n" for name, text in texts.items())}
    migrations = paths_of(settings.migrations)
    arguments = ["sh", "-c", _FAILOVER, hosts[0]] if promotes else ["postgres", "-D", "/data"]
    if settings.remove_lock_file:
        arguments = ["sh", "-c", 'rm -f /data/postmaster.pid; exec "$@"', "sh", *arguments]
    return Command(
        arguments,
        setup=[
            "sh",
            "-c",
            _SETUP + (_MIGRATE if migrations else ""),
            f"{_TABLES}\n\n{settings.sql}".strip(),
            *migrations,
        ],
        mounts=[settings.migrations] if migrations else [],
        files=files | ({"standby.signal": ""} if index else {}),
        ready="database system is ready to accept",
        leader=("database system is ready to accept connections", "database system is shut down"),
        helpers=["initdb", "postgres"],
        remedies={} if settings.remove_lock_file else {'lock file "postmaster.pid"': _REMEDY},
    )


_LIBRARY = ("asyncpg", "asyncpg")
MODEL = recipe("postgres", "the real PostgreSQL", Settings, command, client="postgres:Client", library=_LIBRARY)
TRANSACTIONS = recipe(
    "postgres", "the real PostgreSQL, with transactions that append to lists", Settings, command,
    client="postgres:Client", library=_LIBRARY, spec=None, verbs={"txn": 1},
)  # fmt: skip
