"""Finds the databases of a scenario, and reads the SQLite files on its disks.

PostgreSQL, MySQL and Redis are read over the simulated network, by the client's process.
"""

import re
import sqlite3
from collections.abc import Iterator
from contextlib import closing
from itertools import pairwise
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final, NamedTuple
from urllib.parse import unquote

from sim.programs.machine.addresses import hostname
from sim.programs.python.child.clients.rows import ROWS_MAX, Tables, as_cell
from sim.recorded.driver import CannotReplay, Procedure, note
from sim.scenario.deployment import server_names
from sim.scenario.roles import roles_of, words_of
from sim.scenario.schema import Scenario, SystemEntry
from sim.world.node import Node
from sim.world.world import World

_KINDS: Final = {
    "postgres": r"postgres|pgvector|postgis|timescale",
    "mysql": r"mysql|mariadb|percona",
    "redis": r"redis|valkey|keydb|dragonfly",
}
_PORTS: Final = {"postgres": 5432, "mysql": 3306, "redis": 6379}
_URL = re.compile(
    r"(?P<scheme>[a-z][\w+]*)://(?:(?P<user>[^:@/\s]*)(?::(?P<password>[^@\s]*))?@)?(?P<host>[\w.-]+)(?::(?P<port>\d+))?(?:/(?P<database>[\w-]*))?"
)
_SQLITE_HEADER = b"SQLite format 3\0"


class Store(NamedTuple):
    """How to log in to a server. All databases that the user may read count; `database` is only for the login."""

    system: str
    kind: str
    host: str
    port: int
    user: str = ""
    password: str = ""
    database: str = ""


def find_stores(scenario: Scenario, urls: tuple[str, ...]) -> dict[str, list[Store]]:
    """Return the logins to try for each system. A store of another kind has none.

    They come from `urls`, from the variables of the official images, and from URLs in any system's variables.
    """
    hosts = {
        host: name
        for name, entry in scenario.systems.items()
        for host in (name.lower(), *entry.aliases, hostname(server_names(scenario)[name][0]))
    }
    found: dict[str, list[Store]] = {name: [] for name, role in roles_of(scenario).items() if role == "store"}
    texts = [str(value) for entry in scenario.systems.values() for value in _variables(entry).values()]
    configured = (store for name in tuple(found) for store in _from_settings(scenario, name))
    for store in (*_from_urls(urls, hosts), *configured, *_from_urls(texts, hosts)):
        if store not in found.setdefault(store.system, []):
            found[store.system].append(store)
    return found


def _kind_of(text: str) -> str:
    return next((kind for kind, pattern in _KINDS.items() if re.search(pattern, text)), "")


def _variables(entry: SystemEntry) -> dict[str, str]:
    given = entry.parameters.get("environment")
    return {key: str(value) for key, value in given.items()} if isinstance(given, dict) else {}


def _from_urls(texts: "tuple[str, ...] | list[str]", hosts: dict[str, str]) -> Iterator[Store]:
    for url in (match for text in texts for match in _URL.finditer(text)):
        if (kind := _kind_of(url["scheme"])) and url["host"] in hosts:
            user, password, database = (unquote(url[part] or "") for part in ("user", "password", "database"))
            yield Store(
                hosts[url["host"]], kind, url["host"], int(url["port"] or _PORTS[kind]), user, password, database
            )


def _from_settings(scenario: Scenario, name: str) -> Iterator[Store]:
    entry, host = scenario.systems[name], hostname(server_names(scenario)[name][0])
    words, variables = words_of(entry, "command"), _variables(entry)
    kind = _kind_of(" ".join((entry.model, str(entry.parameters.get("container", "")), *words[:1])))
    if not kind:
        return
    store = Store(name, kind, host, _PORTS[kind])
    if kind == "postgres":
        user = variables.get("POSTGRES_USER", "postgres")
        yield store._replace(user=user, password=variables.get("POSTGRES_PASSWORD", ""), database="postgres")
    elif kind == "redis":
        given = dict(pairwise(words)).get("--requirepass")
        yield store._replace(password=given or variables.get("REDIS_PASSWORD", ""))
    else:
        for prefix in ("MYSQL", "MARIADB"):
            if f"{prefix}_USER" in variables:
                yield store._replace(user=variables[f"{prefix}_USER"], password=variables.get(f"{prefix}_PASSWORD", ""))
        password = variables.get("MYSQL_ROOT_PASSWORD") or variables.get("MARIADB_ROOT_PASSWORD", "")
        yield store._replace(
            user="root" if "container" in entry.parameters and entry.model == "program" else "app", password=password
        )


def read_sqlite(node: Node) -> Tables:
    """Read a copy of each SQLite database on a node's disk, with its journal. Raise sqlite3.Error."""
    disk, tables = node.disk_if_created, Tables()
    if disk is None:
        return tables
    files = disk.volume.directory.cached
    for name in sorted(name for name, inode in files.items() if inode.cached[:16] == _SQLITE_HEADER):
        with TemporaryDirectory() as folder:
            for suffix in ("", "-wal", "-journal"):
                if name + suffix in files:
                    Path(folder, "db" + suffix).write_bytes(files[name + suffix].cached)
            with closing(sqlite3.connect(Path(folder, "db"))) as database:
                database.text_factory = lambda data: data.decode(errors="replace")
                tables |= {f"{name.rpartition('/')[2]}.{table}": rows for table, rows in _sqlite_tables(database)}
    return tables


def _sqlite_tables(database: sqlite3.Connection) -> Iterator[tuple[str, list[dict[str, str]]]]:
    """A virtual table may need an extension, and its shadow tables hold no rows that a user would know."""
    listed = database.execute("select name, sql from sqlite_master where type = 'table' order by name").fetchall()
    hidden = ("sqlite_", *(f"{name}_" for name, sql in listed if re.match(r"(?i)create\s+virtual", sql or "")))
    for name in (name for name, _ in listed if not f"{name}_".startswith(hidden)):
        quoted = name.replace('"', '""')
        cursor = database.execute(f'select * from "{quoted}" limit {ROWS_MAX + 1}')
        columns = [column[0] for column in cursor.description]
        yield name, [dict(zip(columns, map(as_cell, row), strict=True)) for row in cursor]


class StoreReader:
    """Reads all stores of one run."""

    def __init__(self, world: World, scenario: Scenario, urls: tuple[str, ...]) -> None:
        self._world = world
        self._roles = roles_of(scenario)
        self._stores = find_stores(scenario, urls)

    def read(self) -> Procedure[Tables]:
        tables = Tables()
        for system, logins in self._stores.items():
            errors = []
            for store in logins:
                error, own = yield ("read", *store[1:])
                if not error:
                    tables |= {f"{system}.{name}": rows for name, rows in own.items()}
                    break
                errors.append(error)
            if not logins:
                note(
                    self._world,
                    f"store {system}",
                    f"{system} is not compared: only PostgreSQL, MySQL, Redis and SQLite are",
                )
            elif len(errors) == len(logins):
                raise CannotReplay(f"{system} cannot be read: {errors[0]}; `requests.stores` takes a URL with a login")
        for node in self._world.nodes.values():
            if not node.is_client and self._roles.get(node.system) != "external":
                try:
                    tables |= {f"{node.name}.{name}": rows for name, rows in read_sqlite(node).items()}
                except sqlite3.Error as error:
                    raise CannotReplay(f"an SQLite database of {node.name} cannot be read: {error}") from None
        return tables
