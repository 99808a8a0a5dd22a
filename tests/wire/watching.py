"""Feeds writes to a watcher, as the machines of a running world do."""

from types import SimpleNamespace

from sim.steps.watcher import watcher_of
from sim.world.world import World


class Watched:
    def __init__(self):
        self.world = World(1)
        for name in ("web", "db"):
            self.world.add(name, lambda: None)
        self.watcher = watcher_of(self.world)
        self.steps = []
        self.watcher.listeners.append(self.steps.append)

    def write(self, data, *, is_client, connection=1):
        end = SimpleNamespace(peer="db" if is_client else "web", connection_id=connection, has_connected=is_client)
        self.watcher("web" if is_client else "db", end, data)


def steps_of(*writes):
    """Each write is (whether the client makes it, data)."""
    watched = Watched()
    for is_client, data in writes:
        watched.write(data, is_client=is_client)
    return watched.steps
