"""etcd: a cluster of all the system's servers."""

from collections.abc import Sequence

from models.servers.recipe import ServerSettings, Value, always, as_text, recipe
from sim.programs import Command


class Settings(ServerSettings):
    """`options` are etcd's flags."""

    serializable: bool = False
    """Whether a member serves reads from its local copy, without consulting a quorum."""
    fencing: bool = True
    """Whether a lock holder's write succeeds only if the lock's key still has the revision at which the client acquired
    the lock.
    """


def command(settings: Settings, hosts: Sequence[str], index: int) -> Command:
    flags: dict[str, Value] = {
        "name": hosts[index],
        "data-dir": "/data/etcd",
        "logger": "zap",
        "listen-client-urls": "http://0.0.0.0:2379",
        "listen-peer-urls": "http://0.0.0.0:2380",
        "advertise-client-urls": "http://{ip}:2379",
        "initial-advertise-peer-urls": "http://{ip}:2380",
        "initial-cluster": ",".join(f"{host}=http://{{ip:{host}}}:2380" for host in hosts),
    }
    return Command(
        ["etcd", *(f"--{name}={as_text(value)}" for name, value in (flags | settings.options).items())],
        ready="serving client traffic",
        leader=("became leader at term", "became follower at term"),
    )


_LIBRARY = ("etcd3gw", "etcd3gw")
MODEL = recipe(
    "etcd", "the real etcd", Settings, command, client="etcd:Client", library=_LIBRARY, needs_only_majority=always
)
LOCKED_SET = recipe(
    "etcd", "the real etcd, with a set that clients change under a lock", Settings, command,
    client="etcd:Client", library=_LIBRARY, spec="set", verbs={"add": 1, "read": 0}, needs_only_majority=always,
)  # fmt: skip
