"""MySQL or MariaDB: one server, or a source with asynchronous replicas."""

from collections.abc import Sequence
from typing import Literal

from models.servers.migrations import Migrations, paths_of
from models.servers.recipe import ServerSettings, Value, as_text, recipe
from sim.programs import Command

_TABLES = """
create user app; grant all on *.* to app; create database app; use app;
create table kv (k varchar(200) primary key, value text); create table lists (k varchar(200) primary key, items text);
"""
_SETUP = """
set -e
{initialize} {flags}
{server} --no-defaults {flags} --skip-networking --skip-log-bin &
run() {{ {shell} --no-defaults --socket=/tmp/mysql.sock --user=root --default-character-set=utf8mb4 "$@"; }}
until run -e 'do 1' 2> /dev/null; do kill -0 $!; sleep 1; done
run -e "$0"
for file; do echo "$file"; run app < "$file"; done
run -e shutdown
wait
rm -f db/auto.cnf
"""
_COMMON: dict[str, Value] = {"datadir": "/data/db", "socket": "/tmp/mysql.sock", "innodb_buffer_pool_size": "16M"}
_COMMON |= {"performance_schema": False, "skip_name_resolve": True, "pid_file": "/tmp/mysql.pid"}
_MYSQL: dict[str, Value] = {"innodb_redo_log_capacity": "8M", "mysqlx": False, "secure_file_priv": "NULL"}
_MARIADB: dict[str, Value] = {"innodb_log_file_size": "8M"}


class Settings(ServerSettings):
    """`options` are the server's system variables. The first server is the source, and the others are its replicas."""

    mariadb: bool = False
    """Whether to run MariaDB's programs instead of MySQL's."""
    sql: str = ""
    """SQL statements that run once in the database `app`, before the first start."""
    migrations: Migrations = ""
    """A directory of SQL files, relative to the scenario file. The files run after `sql`, in version order."""
    isolation: Literal["read uncommitted", "read committed", "repeatable read", "serializable"] = "serializable"
    """The isolation level of the clients' transactions."""
    replica_reads: bool = False
    """Whether each client sends `get` to the server assigned to that client, instead of to the source."""


def _flags(options: dict[str, Value]) -> list[str]:
    return [f"--{name}={as_text(value, ('OFF', 'ON'))}" for name, value in options.items()]


def command(settings: Settings, hosts: Sequence[str], index: int) -> Command:
    options: dict[str, Value] = {"server_id": index + 1}
    if settings.mariadb:
        server, shell, base = "mariadbd", "mariadb", _COMMON | _MARIADB
        initialize = (
            "mariadb-install-db --no-defaults --skip-test-db --auth-root-authentication-method=normal "
            '--basedir="$(dirname "$(command -v mariadbd)")/.."'
        )
        options |= {"log_bin": "binlog", "sync_binlog": 1} if len(hosts) > 1 else {}
        follow = "master to master_host='{}', master_user='app', master_connect_retry=1, master_use_gtid=slave_pos"
    else:
        server, shell, base = "mysqld", "mysql", _COMMON | _MYSQL
        initialize = "mysqld --no-defaults --initialize-insecure"
        options |= {"gtid_mode": True, "enforce_gtid_consistency": True}
        follow = (
            "replication source to source_host='{}', source_user='app', source_connect_retry=1, "
            "source_retry_count=86400, source_auto_position=1"
        )
    if index:
        options |= {"read_only": True, "relay_log_recovery": True, "init_file": "/data/follow.sql"}
    script = _SETUP.format(initialize=initialize, server=server, shell=shell, flags=" ".join(_flags(base)))
    ready = f"{server}: ready for connections"
    return Command(
        [server, "--no-defaults", *_flags(base | options | settings.options)],
        setup=["sh", "-c", script, _TABLES + settings.sql, *paths_of(settings.migrations)],
        files={"follow.sql": f"stop replica;\nchange {follow.format(hosts[0])};\nstart replica;\n"} if index else {},
        mounts=[settings.migrations] if settings.migrations else [],
        ready=ready,
        leader=None if index else (ready, "Shutdown complete"),
        helpers=[shell, initialize.split()[0]],
    )


_LIBRARY = ("pymysql", "PyMySQL")
MODEL = recipe(
    "mysql", "the real MySQL or MariaDB", Settings, command,
    client="mysql:Client", library=_LIBRARY, make_target="more-servers",
)  # fmt: skip
TRANSACTIONS = recipe(
    "mysql", "the real MySQL or MariaDB, with transactions that append to lists", Settings, command,
    client="mysql:Client", library=_LIBRARY, spec=None, verbs={"txn": 1}, make_target="more-servers",
)  # fmt: skip
