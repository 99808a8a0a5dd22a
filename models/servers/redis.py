"""Redis: one server, or a master with replicas, optionally with a Sentinel on each node."""

from collections.abc import Sequence

from models.servers.recipe import ServerSettings, Value, as_text, recipe
from sim.programs import Command

_REPAIR = """
for file in "$0/$1" "$0/$2"; do [ -e "$file" ] && echo y | redis-check-aof --fix "$file"; done
shift 2
exec "$@"
"""
_REMEDY = "Redis is known to refuse its log after a power cut; `repair_aof: true` repairs it, as an operator would"


class Settings(ServerSettings):
    """`options` are lines of redis.conf. The first server starts as the master, and the others as its replicas."""

    sentinels: bool = False
    """Whether every node also runs a Sentinel, which the clients ask for the master."""
    repair_aof: bool = False
    """Whether `redis-check-aof --fix` runs before each start. Redis refuses to load an append-only file in which a
    power failure has left zeros.
    """


def command(settings: Settings, hosts: Sequence[str], index: int) -> Command:
    options: dict[str, Value] = {"bind": "0.0.0.0", "protected-mode": False, "repl-diskless-sync-delay": 0}
    if index:
        options["replicaof"] = f"{{ip:{hosts[0]}}} 6379"
    options |= settings.options
    texts = {name: as_text(value, ("no", "yes")) or '""' for name, value in options.items()}
    files = {"redis.conf": "".join(f"{name} {text}\n" for name, text in texts.items())}
    arguments = ["redis-server", "/data/redis.conf"]
    if settings.sentinels:
        files["sentinel.conf"] = (
            "bind 0.0.0.0\n"
            f"sentinel monitor main {{ip:{hosts[0]}}} 6379 {len(hosts) // 2 + 1}\n"
            "sentinel down-after-milliseconds main 1000\n"
            "sentinel failover-timeout main 3000\n"
        ) + "".join(f"sentinel known-replica main {{ip:{host}}} 6379\n" for host in hosts[1:])
        arguments = ["sh", "-c", "redis-server /data/sentinel.conf --sentinel & exec redis-server /data/redis.conf"]
    if settings.repair_aof:
        name = options.get("appendfilename", "appendonly.aof")  # before Redis 7, the log is this one file
        files_of_log = f"{options.get('appenddirname', 'appendonlydir')}/{name}.manifest", str(name)
        arguments = ["sh", "-c", _REPAIR, str(options.get("dir", "/data")), *files_of_log, *arguments]
    return Command(
        arguments,
        files=files,
        ready="Ready to accept connections",
        leader=("Running mode=standalone|MASTER MODE enabled", "Connecting to MASTER"),
        helpers=["redis-server", *(["redis-check-aof"] if settings.repair_aof else [])],
        remedies={} if settings.repair_aof else {"-check-aof --fix": _REMEDY},
    )


MODEL = recipe(
    "redis",
    "the real Redis",
    Settings,
    command,
    client="redis:Client",
    library=("redis", "redis"),
    example_note=(
        "Expect `linearizable` to fail: by default Redis only takes snapshots, so a crash loses acknowledged writes. "
        "To keep them, add `parameters: {options: {appendonly: true, appendfsync: always}, repair_aof: true}`."
    ),
)
