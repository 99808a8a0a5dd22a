"""Prints the fingerprint of one seed of containers, for `.ci/as-user compare`. `docker` adds that seccomp profile.

The Python program's output follows its addresses, and Redis starts threads and forks.
"""

import json
import sys

from sim import run
from sim.programs.linux.x86_64.container_profile import install_filter
from sim.scenario.loader import load_text

WRITER = """import redis, time
peers = set(object() for _ in range(2000))
client = redis.Redis("store")
for number, peer in enumerate(peers):
    client.set(number, id(peer))
    if number % 100 == 0:
        client.bgsave()
        print("wrote", id(peer), flush=True)
    time.sleep(0.1)
"""

if __name__ == "__main__":
    if sys.argv[1] == "docker":
        install_filter()
    writer = {"container": "debian", "command": ["python3", "-c", WRITER], "depends_on": "store"}
    systems = {"store": {"container": "redis:7"}, "writer": writer}
    scenario = {
        "version": 3,
        "name": "hosts",
        "duration": "4s",
        "systems": {name: {"model": "program", "parameters": own} for name, own in systems.items()},
        "faults": [{"at": "1s", "for": "100ms", "crash": {"nodes": "store/n1"}}],
    }
    result = run(load_text(json.dumps(scenario)))
    assert sum(line.startswith("wrote") for _, _, line in result.printed) > 1, result.notes
    sys.stdout.write(f"{result.fingerprint}\n")
