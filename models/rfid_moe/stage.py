"""The staging buffer of a node in a mixture-of-experts cluster: VRAM for one expert that is fetched on demand."""

from abc import ABC, abstractmethod
from collections import deque
from collections.abc import Callable

from models.rfid_moe.images import StoredWeights
from models.rfid_moe.messages import Compute
from models.rfid_moe.settings import Settings
from models.rfid_moe.shards import ABSENT, FULL, LOADING, READY, STAGING_BUFFER, Row
from models.rfid_moe.vram import ResidentShard, ShardTable
from sim import Actor

OnReady = Callable[[], None]


class ShardHost(Actor, ABC):
    """The part of an expert node that the staging buffer uses."""

    settings: Settings
    stored_weights: StoredWeights
    shards: ShardTable  # the experts in VRAM, each in a `ResidentShard`
    epoch: int  # the node's restart number

    @abstractmethod
    def set_state(self, shard: ResidentShard, target: str, why: str) -> None: ...

    @abstractmethod
    def pcie_copy_ns(self, size: int) -> int: ...


class StagingBuffer:
    """Serves fetches in order. The staged expert is replaced only after its queued work is done."""

    def __init__(self, node: ShardHost) -> None:
        self._node = node
        self._waiting: deque[tuple[Compute, OnReady]] = deque()
        self._running = False

    def fetch(self, compute: Compute, ready: OnReady) -> None:
        """Try to load the requested expert, then call `ready`."""
        self._waiting.append((compute, ready))
        if not self._running:
            self._running = True
            self._node.spawn(self._work())

    async def _work(self) -> None:
        while self._waiting:
            compute, ready = self._waiting.popleft()
            expert = compute.pairs[0].expert  # all tokens of such a request want the same expert
            if (
                self._node.shards.find_servable(compute.layer, expert, FULL, release=0) is None
            ):  # no uncompressed copy is loaded
                await self._load(compute.layer, expert)
            ready()
        self._running = False

    async def _load(self, layer: int, expert: int) -> None:
        node = self._node
        while (staged := node.shards.staged) is not None and staged.queued:
            await node.sleep(node.settings.compute)  # the time to compute one token
        self.clear(why="another is wanted")
        reservation = self._reservation()
        if reservation is None or node.name not in node.stored_weights.nodes_storing(layer, expert):
            return
        row = Row(
            reservation.number, node.name, node.epoch, layer, expert, FULL, release=0, size=node.settings.full_bytes
        )
        shard = node.shards.staged = ResidentShard(row, staged=True)
        node.set_state(shard, LOADING, why="staged")
        await node.sleep(node.pcie_copy_ns(row.size))
        if node.shards.staged is shard:
            node.set_state(shard, READY, why="loaded")

    def _reservation(self) -> Row | None:
        """Return the buffer's VRAM reservation, unless the node has none or was asked to free it."""
        shards = self._node.shards
        buffers = (shard.row for shard in shards.resident.values() if shard.row.kind == STAGING_BUFFER)
        return next((row for row in buffers if row.number not in shards.forbidden_rows), None)

    def clear(self, why: str) -> None:
        shard = self._node.shards.staged
        if shard is not None:
            self._node.shards.staged = None
            self._node.set_state(shard, ABSENT, why)
