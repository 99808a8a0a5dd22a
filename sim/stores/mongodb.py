"""MongoDB: each collection is a table, each document a row, and each nested field a column such as `address.city`."""

from collections.abc import Iterator
from contextlib import closing
from typing import Any, Final
from urllib.parse import parse_qsl

from sim.stores.contents import ROWS_MAX, Contents, Tables, row_of
from sim.stores.store import TIMEOUT_S, Login, Server, Settings

_SERVER_DATABASES = ("admin", "config", "local")


def logins(address: Login, settings: Settings) -> Iterator[Login]:
    variables = settings.variables
    for prefix in ("MONGO_INITDB_ROOT", "MONGODB_INITDB_ROOT"):
        if user := variables.get(f"{prefix}_USERNAME"):
            yield address._replace(user=user, password=variables.get(f"{prefix}_PASSWORD", ""))
    if password := variables.get("MONGODB_ROOT_PASSWORD"):
        yield address._replace(user=variables.get("MONGODB_ROOT_USER", "root"), password=password)
    yield address


def read(pymongo: Any, login: Login) -> Contents:
    """Read the one member that the login names, even if it is a secondary."""
    query = dict(parse_qsl(login.target.partition("?")[2]))
    client = pymongo.MongoClient(
        login.host,
        login.port,
        username=login.user or None,
        password=login.password or None,
        authSource=query.get("authSource") or login.database or "admin",
        directConnection=True,
        serverMonitoringMode="poll",
        timeoutMS=TIMEOUT_S * 1000,
        datetime_conversion="DATETIME_AUTO",
    )
    tables = Tables()
    with closing(client):
        for database in sorted(set(client.list_database_names()).difference(_SERVER_DATABASES)):
            for name in sorted(client[database].list_collection_names(filter={"type": {"$ne": "view"}})):
                if not name.startswith("system."):
                    documents = client[database][name].find(limit=ROWS_MAX + 1)
                    tables[f"{database}.{name}"] = [row_of(document) for document in documents]
    return Contents(without_orphan_chunks(tables))


def without_orphan_chunks(tables: Tables) -> Tables:
    """GridFS writes a file's chunks before its entry, and deletes them after it. No reader sees them in between."""
    kept = Tables(tables)
    for name, rows in tables.items():
        if name.endswith(".chunks") and all(row.keys() == {"_id", "files_id", "n", "data"} for row in rows):
            files = {row.get("_id") for row in tables.get(name.removesuffix("chunks") + "files", ())}
            kept[name] = [row for row in rows if row["files_id"] in files]
    return kept


SERVER: Final = Server(
    name="MongoDB",
    pattern="mongo",
    images=("mongodb-community-server", "percona-server-mongodb"),
    role_images=("mongo", "mongod", "mongodb"),
    port=27017,
    library="pymongo",
    read=read,
    example_url="mongodb://USER:PASSWORD@{address}/?authSource=admin",
    logins=logins,
)
