"""Records what real drivers and servers write to each other: ``python -m tests.wire.capture NAME...``.

Run it in an empty folder, after `make servers more-servers`. `captures/NAME.json` gets each write, together with the
name of its step. Saved findings contain those names, so the existing captures were made with release 0.4.0.
"""

import json
import shutil
import sys
from pathlib import Path

import sim
from sim.execution.running import Running
from sim.steps.watcher import watcher_of

HERE = Path(__file__).parent
SERVERS = {
    "asyncpg": "postgres", "psycopg": "postgres", "redis": "redis", "pymysql": "mysql", "mysql2": "mysql",
    "pymongo": "mongodb", "kafka": "kafka", "pika": "rabbitmq", "grpcio": "etcd", "httpx": "etcd",
}  # fmt: skip


def read(driver):
    """Return (connection, whether the client wrote, data, step name or None) for each write."""
    rows = json.loads((HERE / "captures" / f"{driver}.json").read_text())
    return [(connection, is_client, data.encode("latin-1"), name) for connection, is_client, name, data in rows]


def capture(driver):
    for file in ("drivers.py", "mysql2.js"):
        shutil.copy(HERE / file, file)
    command = "node /app/mysql2.js" if driver == "mysql2" else f"python3 /app/drivers.py {driver}"
    app = {"model": "program", "role": "job", "parameters": {"command": command, "depends_on": ["db"]}}
    systems = {"db": {"model": SERVERS[driver], "nodes": 1}, "app": app}
    Path("capture.yaml").write_text(json.dumps({"version": 3, "name": driver, "duration": "8s", "systems": systems}))
    running = Running(sim.load("capture.yaml"), 1, keep_trace=False)
    rows, steps = [], []
    watcher_of(running.world).listeners.append(steps.append)

    def on_write(node, end, data):
        if {node, end.peer} == {"db/n1", "app/n1"} and data:
            rows.append(
                [end.connection_id, end.has_connected, steps[0].name if steps else None, data.decode("latin-1")]
            )
        steps.clear()

    running.world.write_observers.append(on_write)
    run = running.finish()
    assert not run.failed, run.failed
    (HERE / "captures" / f"{driver}.json").write_text("[\n" + ",\n".join(map(json.dumps, rows)) + "\n]\n")


if __name__ == "__main__":
    for name in sys.argv[1:]:
        capture(name)
