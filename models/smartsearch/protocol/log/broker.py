"""A Kafka-style broker. It hosts partition replicas and serves producers, followers and consumer groups.

A plain `epoch` is a partition's leader epoch. The broker epoch rises with every restart of the broker.
`self.parts` holds the class of each component, and emitted events go to the simulator's checks.
"""

from contextlib import suppress
from struct import Struct
from zlib import crc32

from models.smartsearch.events import (
    DuplicateAnswered,
    IsrProposed,
    LogsKept,
    LogStartAdvanced,
    PositionsServed,
    RecordsRead,
    Recovered,
)
from models.smartsearch.protocol.log import messages as m
from models.smartsearch.protocol.log.partition_log import LOSS_MARKER, record_digest
from models.smartsearch.protocol.log.replica import InSyncReplicas, Replica
from models.smartsearch.protocol.log.retries import ConditionalRetryClient
from models.smartsearch.protocol.server import Server
from sim import Caller, Message, Refused, Timeout, on
from sim.retries import RetryingClient

_CHECKPOINT = Struct("<IQI")  # partition, high watermark, checksum
CHECKPOINT_FILE = "high-watermarks"


class DiskMarker(Message, tag="Installed"):
    """A record that the broker saves once it has registered. If it is missing later, the disk was replaced."""

    broker: str


class DelayedFetch:
    """A long-poll fetch that waits for new records or for its timeout."""

    def __init__(self, broker: "Broker", caller: Caller, request: m.Fetch) -> None:
        self.caller = caller
        self.request = request
        self.partitions = frozenset(item.partition for item in request.items)
        self._broker = broker
        self.timer = broker.timer(self.expire)
        self.timer.reset(request.wait)

    def expire(self) -> None:
        self._broker.complete_fetch(self)


class Broker(Server):
    """The broker process. It serves requests only after the controller has assigned it a broker epoch."""

    def on_start(self) -> None:
        self.broker_epoch = 0
        self._metadata_version = 0  # of the latest metadata from the controller
        self._delayed_fetches: list[DelayedFetch] = []
        self.checkpointed_watermarks = self._read_checkpoints()
        self.replicas = {partition: self.parts.replica(self, partition) for partition in self.layout.partitions}
        for partition, replica in self.replicas.items():
            # `at_once` emits an event without waiting for pending disk syncs.
            digests = tuple(map(record_digest, replica.log.all_records()))
            self.emit(RecordsRead(partition, replica.log.start, digests), at_once=True)
            self.emit(Recovered(partition, replica.log.start, replica.log.end), at_once=True)
        self.coordinator = self.parts.coordinator(self)
        self._maintenance_timer = self.timer(self.maintain_replicas)
        self._checkpoint_timer = self.timer(self.checkpoint)
        self.spawn(self._run_session())

    # Registration and heartbeats

    async def _run_session(self) -> None:
        """Register with the controller, start replication, then send heartbeats for ever."""
        settings = self.settings
        logs_intact = self._logs_intact()
        if logs_intact:
            self.emit(LogsKept(), at_once=True)
        await self._register(logs_intact=logs_intact)
        # Save the marker only after registering. A new disk has no marker, so the broker reports lost logs. If the
        # marker were saved earlier, a second restart could hide that loss from the controller.
        if self.disk.load(DiskMarker) is None:
            self.disk.save(DiskMarker(self.name))
        if self.disk.exists(LOSS_MARKER):
            self.disk.unlink(LOSS_MARKER)
            self.disk.fsync_dir()
        self.parts.replica_fetcher(self).start()
        self._maintenance_timer.reset(settings.replica_lag // 2)
        self._checkpoint_timer.reset(settings.broker_session)
        while True:
            try:
                await self._heartbeat()
            except Timeout:
                continue  # the timeout took one interval, so the next heartbeat is due
            except Refused:
                await self._register(logs_intact=True)  # the controller has lost the registration
            await self.sleep(settings.broker_heartbeat)

    async def _register(self, *, logs_intact: bool) -> None:
        """Get a new broker epoch. `logs_intact` states that the logs still hold every acknowledged record."""
        timeout, backoff = self.settings.request_timeout, self.settings.broker_heartbeat
        controller = RetryingClient(self, [self.layout.controller], timeout, backoff, retry_refusals=True)
        reply = await controller.call(m.Register(self.name, logs_intact))
        self.broker_epoch = reply.broker_epoch
        self._apply_metadata(reply.metadata)

    def _logs_intact(self) -> bool:
        """Return whether all acknowledged records are certain to have survived the restart.

        A broker never shuts down cleanly. Its records are therefore safe only if it syncs every append and still has
        the same disk, without corruption.
        """
        has_same_disk = self.disk.load(DiskMarker) is not None
        return has_same_disk and self.settings.flush == "each" and not self.disk.exists(LOSS_MARKER)

    async def _heartbeat(self) -> None:
        """Send one heartbeat. Raise Refused if the controller rejects the broker epoch."""
        request = m.BrokerHeartbeat(self.name, self.broker_epoch, self._metadata_version)
        # Time out after one heartbeat interval. With a long wait, a single lost heartbeat could expire the session.
        reply = await self.call(self.layout.controller, request, timeout=self.settings.broker_heartbeat)
        if reply.metadata is not None:
            self._apply_metadata(reply.metadata)

    @on(m.Metadata)
    def metadata(self, _: str, message: m.Metadata) -> None:
        if message.broker_epoch == self.broker_epoch:
            self._apply_metadata(message)

    def _apply_metadata(self, metadata: m.Metadata) -> None:
        if metadata.version < self._metadata_version:
            return
        self._metadata_version = metadata.version
        for state in metadata.partitions:
            self.replicas[state.partition].apply_state(state)
        self.coordinator.refresh()

    # Leader duties

    def maintain_replicas(self) -> None:
        """Propose removing lagging followers from the in-sync replica set (ISR), and apply retention."""
        self._maintenance_timer.reset(max(1, self.settings.replica_lag // 4))
        for replica in self.replicas.values():
            if replica.in_sync is not None:  # set only on a leader
                lagging = replica.in_sync.lagging(self.monotonic(), self.settings.replica_lag)
                if lagging:
                    self._propose_isr(
                        replica, tuple(name for name in replica.in_sync.committed_isr if name not in lagging)
                    )
            if replica.partition != self.layout.offsets_partition:  # the consumer groups' offsets are never deleted
                replica.apply_retention()

    def _maybe_expand_isr(self, replica: Replica, follower: str) -> None:
        in_sync = replica.in_sync
        if in_sync is None:
            return
        followers_to_add = in_sync.followers_to_add(follower, replica.high_watermark, replica.epoch_start_offset)
        if followers_to_add:
            self._propose_isr(replica, (*in_sync.committed_isr, *followers_to_add))

    def _propose_isr(self, replica: Replica, isr: tuple[str, ...]) -> None:
        state, in_sync = replica.state, replica.in_sync
        if state is not None and in_sync is not None and in_sync.proposed_isr is None:
            in_sync.propose(isr)
            self.emit(IsrProposed(replica.partition, state.version, isr), at_once=True)
            replica.advance_high_watermark()
            self.spawn(self._alter_isr(replica, state, in_sync, isr))

    async def _alter_isr(
        self, replica: Replica, state: m.PartitionState, in_sync: InSyncReplicas, isr: tuple[str, ...]
    ) -> None:
        """Send AlterIsr until the controller replies or the proposal is obsolete."""
        broker_epochs = in_sync.proposed_broker_epochs | {self.name: self.broker_epoch}
        members = tuple(m.BrokerAndEpoch(name, broker_epochs[name]) for name in isr)
        request = m.AlterIsr(replica.partition, state.epoch, state.version, members)

        def is_pending() -> bool:
            return replica.state is state and in_sync.proposed_isr == isr

        timeout = self.settings.request_timeout
        controller = ConditionalRetryClient(self, [self.layout.controller], timeout, should_retry=is_pending)
        with suppress(Timeout):
            while is_pending():  # a reply without a newer version leaves the proposal pending
                replica.apply_state(await controller.call(request))
                self.coordinator.refresh()

    def on_high_watermark(self, partition: int) -> None:
        if partition == self.layout.offsets_partition:
            self.coordinator.refresh()
        self._complete_fetches(partition, followers=False)

    def on_append(self, partition: int) -> None:
        self._complete_fetches(partition, followers=True)

    def _complete_fetches(self, partition: int, *, followers: bool) -> None:
        for delayed in [fetch for fetch in self._delayed_fetches if partition in fetch.partitions]:
            if bool(delayed.request.replica) == followers:  # a consumer leaves `replica` empty
                self.complete_fetch(delayed)

    def complete_fetch(self, delayed: DelayedFetch) -> None:
        if delayed in self._delayed_fetches:
            self._delayed_fetches.remove(delayed)
            delayed.timer.cancel()
            self.reply(delayed.caller, m.Fetched(tuple(self._read_partitions(delayed.request, was_delayed=True))))

    # Requests

    def leader_error(self, partition: int, epoch: int) -> str:
        """Return an error code unless this broker leads the partition in `epoch`; otherwise return ""."""
        replica = self.replicas[partition]
        if not replica.is_leader:
            return m.NOT_LEADER
        if epoch != replica.epoch:
            return m.FENCED if epoch < replica.epoch else m.UNKNOWN_EPOCH
        return ""

    @on(m.Produce)
    def produce(self, caller: Caller, request: m.Produce) -> None:
        error = self.leader_error(request.partition, request.epoch)
        if error:
            self.refuse(caller, error)
        else:
            self.replicas[request.partition].produce(caller, request)

    @on(m.ProduceNoAck)
    def produce_no_ack(self, _: str, message: m.ProduceNoAck) -> None:
        if not self.leader_error(message.produce.partition, message.produce.epoch):
            self.replicas[message.produce.partition].produce(caller=None, request=message.produce)

    @on(m.Fetch)
    def fetch(self, caller: Caller, request: m.Fetch) -> m.Fetched | None:
        """Reply at once if there are records or an error. Otherwise delay the reply."""
        items = self._read_partitions(request)
        if request.wait and not any(item.records or item.error for item in items):
            self._delayed_fetches.append(DelayedFetch(self, caller, request))
            return None
        return m.Fetched(tuple(items))

    def _read_partitions(self, request: m.Fetch, *, was_delayed: bool = False) -> list[m.FetchedItem]:
        return [self._read_partition(request, item, was_delayed=was_delayed) for item in request.items]

    def _read_partition(self, request: m.Fetch, item: m.FetchItem, *, was_delayed: bool) -> m.FetchedItem:
        error = self.leader_error(item.partition, item.epoch)
        replica = self.replicas[item.partition]
        if error:
            return m.FetchedItem(item.partition, item.epoch, error, high_watermark=0, start=0, records=())
        if not request.replica:
            return replica.serve_consumer(item)
        if was_delayed:
            return replica.read_for_follower(item)
        fetched = replica.serve_follower(request.replica, request.broker_epoch, item)
        if replica.in_sync is not None and request.replica not in replica.in_sync.committed_isr:
            self._maybe_expand_isr(replica, request.replica)
        return fetched

    @on(m.EndOfEpoch)
    def end_of_epoch(self, caller: Caller, request: m.EndOfEpoch) -> m.EpochEnd | None:
        error = self.leader_error(request.partition, request.leader_epoch)
        replica = self.replicas[request.partition]
        if not error and request.epoch > replica.epoch:
            error = m.UNKNOWN_EPOCH
        if error:
            self.refuse(caller, error)
            return None
        return replica.log.end_of_epoch(request.epoch)

    @on(m.ListOffsets)
    def list_offsets(self, caller: Caller, request: m.ListOffsets) -> m.OffsetRange | None:
        replica = self.replicas[request.partition]
        if not replica.is_leader:
            self.refuse(caller, m.NOT_LEADER)
        elif replica.high_watermark < replica.epoch_start_offset:
            self.refuse(caller, m.OFFSET_NOT_AVAILABLE)
        else:
            return m.OffsetRange(replica.log.start, replica.high_watermark)
        return None

    @on(m.ListLeaders)
    def list_leaders(self, caller: Caller, _: m.ListLeaders) -> m.Leaders | None:
        """Reply with this broker's view of the leaders, which may be stale."""
        states = [replica.state for replica in self.replicas.values() if replica.state is not None]
        if not states:
            self.refuse(caller, m.NOT_LEADER)
            return None
        return m.Leaders(tuple(m.Leader(state.partition, state.leader, state.epoch) for state in states))

    @on(m.JoinGroup)
    def join_group(self, caller: Caller, request: m.JoinGroup) -> None:
        self.coordinator.join(caller, request)

    @on(m.GroupHeartbeat)
    def group_heartbeat(self, caller: Caller, request: m.GroupHeartbeat) -> m.GroupAck | None:
        error = self.coordinator.heartbeat(request)
        if error:
            self.refuse(caller, error)
            return None
        return m.GroupAck()

    @on(m.LeaveGroup)
    def leave_group(self, caller: Caller, request: m.LeaveGroup) -> m.GroupAck | None:
        reply = self.coordinator.leave(request)
        if reply is None:
            self.refuse(caller, m.NOT_COORDINATOR)
        return reply

    @on(m.Commit)
    def commit(self, caller: Caller, request: m.Commit) -> None:
        self.coordinator.commit(caller, request)

    @on(m.ResetPositions)
    def reset_positions(self, caller: Caller, request: m.ResetPositions) -> None:
        self.coordinator.reset(caller, request)

    @on(m.FetchPositions)
    def fetch_positions(self, caller: Caller, request: m.FetchPositions) -> m.Positions | None:
        reply = self.coordinator.positions(request)
        if reply is None:
            self.refuse(caller, m.NOT_COORDINATOR)
        else:
            offsets = tuple((position.partition, position.offset) for position in reply.offsets)
            self.emit(PositionsServed(request.group, self.replicas[self.layout.offsets_partition].epoch, offsets))
        return reply

    # Events and checkpoints

    def emit_duplicate(self, partition: int, request: m.Produce, offset: int) -> None:
        event = DuplicateAnswered(partition, offset, request.producer, request.producer_epoch, request.sequence)
        self.emit(event, at_once=True)

    def emit_log_start(self, partition: int, start: int) -> None:
        self.emit(LogStartAdvanced(partition, start), at_once=True)

    def checkpoint(self) -> None:
        """Write the high watermarks without fsync. A stale checkpoint only delays a new leader briefly."""
        self._checkpoint_timer.reset(self.settings.broker_session)
        checkpoints = b"".join(
            _encode_checkpoint(partition, replica.high_watermark) for partition, replica in self.replicas.items()
        )
        self.disk.write(CHECKPOINT_FILE, 0, checkpoints)

    def _read_checkpoints(self) -> dict[int, int]:
        data = self.disk.read(CHECKPOINT_FILE) if self.disk.exists(CHECKPOINT_FILE) else b""
        checkpoints: dict[int, int] = {}
        for position in range(0, len(data) - _CHECKPOINT.size + 1, _CHECKPOINT.size):
            partition, high_watermark, checksum = _CHECKPOINT.unpack_from(data, position)
            if checksum == crc32(data[position : position + _CHECKPOINT.size - 4]):
                checkpoints[partition] = high_watermark
        return checkpoints


def _encode_checkpoint(partition: int, high_watermark: int) -> bytes:
    body = _CHECKPOINT.pack(partition, high_watermark, 0)[:-4]
    return body + crc32(body).to_bytes(4, "little")
