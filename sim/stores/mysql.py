"""MySQL, MariaDB and Percona Server: the tables of every database that the login may read."""

from collections.abc import Iterator
from contextlib import closing
from typing import Any, Final

from sim.stores.contents import ROWS_MAX, Contents, Tables, row_of
from sim.stores.store import TIMEOUT_S, Login, Server, Settings

_TABLES = """
select table_schema, table_name from information_schema.tables where table_type = 'BASE TABLE'
and table_schema not in ('mysql', 'sys', 'information_schema', 'performance_schema') order by 1, 2
"""
_KEYS = "select table_schema, table_name, column_name from information_schema.columns where extra = 'auto_increment'"


def logins(address: Login, settings: Settings) -> Iterator[Login]:
    variables = settings.variables
    for prefix in ("MYSQL", "MARIADB"):
        if f"{prefix}_USER" in variables:
            yield address._replace(user=variables[f"{prefix}_USER"], password=variables.get(f"{prefix}_PASSWORD", ""))
    password = variables.get("MYSQL_ROOT_PASSWORD") or variables.get("MARIADB_ROOT_PASSWORD", "")
    yield address._replace(user="root" if settings.runs_entrypoint else "app", password=password)


def read(pymysql: Any, login: Login) -> Contents:
    tables = Tables()
    options = {"host": login.host, "port": login.port, "user": login.user, "password": login.password}
    with closing(pymysql.connect(**options, connect_timeout=TIMEOUT_S, read_timeout=TIMEOUT_S)) as connection:
        cursor = connection.cursor()
        cursor.execute("start transaction with consistent snapshot")
        cursor.execute(_TABLES)
        for names in cursor.fetchall():
            quoted = ".".join("`" + name.replace("`", "``") + "`" for name in names)
            cursor.execute(f"select * from {quoted} limit {ROWS_MAX + 1}")
            columns = [column[0] for column in cursor.description]
            tables[".".join(names)] = [row_of(dict(zip(columns, row, strict=True))) for row in cursor.fetchall()]
        cursor.execute(_KEYS)
        keys = [(f"{database}.{table}", column) for database, table, column in cursor.fetchall()]
    return Contents(tables, keys=keys)


SERVER: Final = Server(
    name="MySQL",
    pattern="mysql|mariadb|percona",
    images=("percona", "percona-server"),
    role_images=("mariadb", "mariadbd", "mysql", "mysqld"),
    port=3306,
    library="pymysql",
    read=read,
    example_url="mysql://USER:PASSWORD@{address}",
    logins=logins,
    is_read_if_ignored=True,
)
