"""MongoDB: a replica set of all the system's servers."""

import struct
from collections.abc import Sequence
from typing import Literal

from models.servers.recipe import ServerSettings, Value, always, as_text, recipe
from sim.programs import CannotRun, Command

_OP_MSG = 2013
# MongoDB's shell is a package of its own, and costs more to start than the server. So bash sends the one command,
# until the server is a member of a set.
_INITIATE = """
until { printf "$0" >&3 && dd bs=4096 count=1 <&3; } 3<> /dev/tcp/127.0.0.1/27017 | grep -aq AlreadyInitialized; do
    sleep 0.5
done 2> /dev/null &
exec "$@"
"""


class Settings(ServerSettings):
    """`options` are mongod's flags. Write `setParameter.NAME` for a server parameter."""

    write_concern: Literal[1, "majority"] = "majority"
    """How many members must have a write before it is acknowledged: the clients' `w`."""
    read_concern: Literal["local", "majority", "linearizable"] = "linearizable"
    """The read concern of `get`. In a transaction, `linearizable` stands for `snapshot`."""
    read_preference: Literal["primary", "primaryPreferred", "secondary", "nearest"] = "primary"
    """The read preference of `get`, which selects the members that serve it."""


def _initiate(hosts: Sequence[str]) -> str:
    """Return the replSetInitiate message, as a format string for printf."""
    try:
        import bson
    except ImportError:
        raise CannotRun("`model: mongodb` needs a library: pip install pymongo") from None
    members = [{"_id": number, "host": host} for number, host in enumerate(hosts)]
    timing = {"electionTimeoutMillis": 2000, "heartbeatIntervalMillis": 500}  # a failover fits into a short run
    body = bson.encode({"replSetInitiate": {"_id": "main", "members": members, "settings": timing}, "$db": "admin"})
    header = struct.Struct("<iiiiIB")
    return "".join(f"\\x{byte:02x}" for byte in header.pack(header.size + len(body), 1, 0, _OP_MSG, 0, 0) + body)


def command(settings: Settings, hosts: Sequence[str], index: int) -> Command:
    options: dict[str, Value] = {"dbpath": "/data", "bind_ip": "0.0.0.0", "replSet": "main", "oplogSize": 64}
    options |= {"wiredTigerCacheSizeGB": 0.25, "setParameter.diagnosticDataCollectionEnabled": False}
    options["wiredTigerEngineConfigString"] = "log=(file_max=2MB,prealloc=false),eviction=(threads_min=1,threads_max=1)"
    arguments = ["mongod"]
    for name, value in (options | settings.options).items():
        if "." in name or not isinstance(value, bool):
            arguments.append(f"--{name.replace('.', '=', 1)}={as_text(value)}")
        elif value:
            arguments.append(f"--{name}")
    return Command(
        arguments if index else ["bash", "-c", _INITIATE, _initiate(hosts), *arguments],
        ready='"newState":"SECONDARY"',
        leader=("Transition to primary complete", '"oldState":"PRIMARY"'),
        helpers=["mongod"],
    )


_LIBRARY = ("pymongo", "pymongo")
MODEL = recipe(
    "mongodb", "the real MongoDB", Settings, command,
    client="mongodb:Client", library=_LIBRARY, make_target="more-servers",
    needs_only_majority=always,
)  # fmt: skip
TRANSACTIONS = recipe(
    "mongodb", "the real MongoDB, with transactions that append to lists", Settings, command,
    client="mongodb:Client", library=_LIBRARY, spec=None, verbs={"txn": 1}, make_target="more-servers",
    needs_only_majority=always,
)  # fmt: skip
