"""The maintenance client of the object store. It advances the store's logical clock and triggers garbage collection."""

from collections.abc import Sequence

from models import raft, veristore
from models.stack.protocol.store.operator import readmit_wiped_replicas
from models.stack.protocol.store.raft_port import RaftPort
from models.stack.protocol.store.settings import StoreSettings
from sim import Actor


class StoreMaintenance(Actor):
    """Runs each of the two tasks with its own Raft session. Both tasks are safe to repeat after a restart.

    It is also the operator of the Raft groups in `operated`.
    """

    def __init__(self, servers: Sequence[str], settings: StoreSettings, operated: Sequence[Sequence[str]] = ()) -> None:
        self._operated = operated
        self._servers = tuple(servers)
        self._settings = settings

    def on_start(self) -> None:
        self.spawn(veristore.Caretaker(self, self._port("time"), self._settings).keep_time())
        self.spawn(veristore.Caretaker(self, self._port("sweep"), self._settings).sweep())
        for group in self._operated:
            self.spawn(readmit_wiped_replicas(self, group, self._settings))

    def _port(self, purpose: str) -> RaftPort:
        return RaftPort(raft.ClientSession(self, self._servers, self._settings, self.random.child("retries", purpose)))
