"""The Kafka-style group coordinator. It rebalances consumer groups and stores their offsets.

The broker that leads the offsets partition (Kafka's `__consumer_offsets`) coordinates all groups.
"""

from typing import TYPE_CHECKING

from models.smartsearch.events import Generation, OffsetCommitted, Rebalancing
from models.smartsearch.log import messages as m
from models.smartsearch.log.group import COMPLETING, EMPTY, PREPARING, STABLE, Group
from models.smartsearch.log.offsets import (
    GroupOffsets,
    OffsetsRecord,
    StoredGeneration,
    StoredOffset,
    StoredReset,
    encode,
)
from sim import Caller

if TYPE_CHECKING:
    from models.smartsearch.log.broker import Broker


class Coordinator:
    """Keeps group membership in memory, and generations and offsets in the offsets partition."""

    def __init__(self, broker: "Broker") -> None:
        self._broker = broker
        self._settings = broker.settings
        self._replica = broker.replicas[broker.layout.offsets_partition]
        self._partitions = range(broker.layout.task_partition_count)
        self._leader_epoch = -1  # the leader epoch in which the state below was built
        self._offsets = GroupOffsets()
        self._groups: dict[str, Group] = {}
        self._pending_acks: list[tuple[int, Caller]] = []  # each caller waits until that log offset is committed
        self._timer = broker.timer(self.check_sessions)
        self._timer.reset(self._settings.group_heartbeat)

    # The offsets partition

    def refresh(self) -> None:
        """Apply records up to the high watermark. In a new leader epoch, discard the state and replay the log first."""
        replica = self._replica
        if not replica.is_leader:
            self._leader_epoch = -1
            return
        if self._leader_epoch != replica.epoch:
            self._leader_epoch = replica.epoch
            self._offsets, self._groups, self._pending_acks = GroupOffsets(), {}, []
        end = replica.high_watermark
        for record in replica.log.read(self._offsets.next_offset, end, count=end):
            self._on_committed(record.key, record.offset, self._offsets.apply(record.offset, record.key, record.value))
        ready = [caller for offset, caller in self._pending_acks if offset < self._offsets.next_offset]
        self._pending_acks = [waiter for waiter in self._pending_acks if waiter[0] >= self._offsets.next_offset]
        for caller in ready:
            self._broker.reply(caller, m.GroupAck())

    def _on_committed(self, group: str, log_offset: int, stored: OffsetsRecord) -> None:
        emit = self._broker.emit
        if isinstance(stored, StoredGeneration):
            emit(Generation(group, stored.generation, stored.assignment, log_offset))
            self._start_generation(group, stored)
        elif isinstance(stored, StoredOffset):
            emit(OffsetCommitted(group, stored.partition, stored.offset, stored.generation, stored.member, log_offset))
        else:
            for partition in stored.partitions:
                emit(OffsetCommitted(group, partition, stored.offset, generation=0, member="", at=log_offset))

    def _is_loaded_leader(self) -> bool:
        """Return whether this broker leads the offsets partition and has read all that earlier coordinators stored."""
        self.refresh()
        replica = self._replica
        return replica.is_leader and self._offsets.next_offset >= replica.epoch_start_offset

    def _group(self, name: str) -> Group:
        group = self._groups.get(name)
        if group is None:
            # `parts.group` is the class Group, unless a mutation test has replaced it.
            group = self._broker.parts.group(name, self._offsets.generations.get(name, 0))
            self._groups[name] = group
        return group

    # Members

    def join(self, caller: Caller, request: m.JoinGroup) -> None:
        """Add a member. The member gets its reply when the next generation is committed."""
        if not self._is_loaded_leader():
            self._broker.refuse(caller, m.NOT_COORDINATOR)
            return
        group = self._group(request.group)
        group.join(request.member, caller, self._broker.monotonic())
        if group.state != PREPARING:
            self._start_rebalance(group, f"{request.member} joins")
        if group.all_joined() and group.assignment:  # a new group first waits for more members
            self._complete_rebalance(group)

    def _start_rebalance(self, group: Group, reason: str) -> None:
        group.state = PREPARING
        group.rebalance_start = self._broker.monotonic()
        self._broker.emit(Rebalancing(group.name, reason, self._leader_epoch))

    def leave(self, request: m.LeaveGroup) -> m.GroupAck | None:
        """Remove a member. Return None if this broker is not the coordinator."""
        if not self._is_loaded_leader():
            return None
        group = self._group(request.group)
        if request.member in group.members:
            self._remove_member(group, request.member, "leaves")
        return m.GroupAck()

    def _remove_member(self, group: Group, member: str, reason: str) -> None:
        group.drop(member)
        if group.members:
            self._start_rebalance(group, f"{member} {reason}")
        else:
            group.state, group.assignment = EMPTY, {}

    def check_sessions(self) -> None:
        """Remove members with expired sessions, and finish rebalances whose join phase has timed out."""
        self._timer.reset(self._settings.group_heartbeat)
        if not self._is_loaded_leader():
            return
        now, settings = self._broker.monotonic(), self._settings
        for group in self._groups.values():
            for member in group.expired(now, settings.group_session):
                self._remove_member(group, member, "was not heard")
            join_timeout = settings.group_session if group.assignment else settings.rebalance_delay
            timed_out = now - group.rebalance_start >= join_timeout
            if group.state == PREPARING and timed_out:
                group.drop_absent()
                if not group.members:
                    group.state, group.assignment = EMPTY, {}
            may_complete = group.assignment or timed_out  # a new group first waits for more members
            if group.state == PREPARING and group.all_joined() and may_complete:
                self._complete_rebalance(group)

    def _complete_rebalance(self, group: Group) -> None:
        """Assign the partitions and append the next generation to the log."""
        if not self._has_min_isr():
            return
        group.state = COMPLETING
        group.generation = max(group.generation, self._offsets.generations.get(group.name, 0)) + 1
        group.assignment = group.assign(self._partitions)
        stored = StoredGeneration(group.generation, tuple(sorted(group.assignment.items())))
        self._replica.append_internal(group.name, encode(stored))

    def _has_min_isr(self) -> bool:
        return self._replica.in_sync is not None and self._replica.in_sync.has_min_isr

    def _start_generation(self, name: str, stored: StoredGeneration) -> None:
        """Handle a committed generation. If the group is waiting for this generation, reply to the joining members."""
        group = self._groups.get(name)
        if group is None or group.state != COMPLETING or group.generation != stored.generation:
            return
        group.state = STABLE
        for member, membership in group.members.items():
            membership.last_heartbeat = self._broker.monotonic()
            if membership.pending_join is not None:
                self._broker.reply(
                    membership.pending_join, m.Joined(stored.generation, group.assignment.get(member, ()))
                )
                membership.pending_join = None

    def heartbeat(self, request: m.GroupHeartbeat) -> str:
        """Record a heartbeat. Return an error code, or "" on success."""
        if not self._is_loaded_leader():
            return m.NOT_COORDINATOR
        group = self._group(request.group)
        member = group.members.get(request.member)
        if member is None:
            return m.UNKNOWN_MEMBER
        member.last_heartbeat = self._broker.monotonic()
        if group.state == COMPLETING and request.generation == group.generation:
            return ""
        if group.state != STABLE:
            return m.REBALANCING
        return "" if request.generation == group.generation else m.STALE_GENERATION

    # Offsets

    def commit(self, caller: Caller, request: m.Commit) -> None:
        """Append the consumer's offset to the log. Reply when that record is below the high watermark."""
        if not self._is_loaded_leader() or not self._has_min_isr():
            self._broker.refuse(caller, m.NOT_COORDINATOR)
        elif not self._group(request.group).is_current(request.member, request.generation):
            self._broker.refuse(caller, m.STALE_GENERATION)
        else:
            stored = StoredOffset(request.partition, request.offset, request.generation, request.member, request.epoch)
            self._append_and_reply_later(caller, request.group, stored)

    def reset(self, caller: Caller, request: m.ResetPositions) -> None:
        """Reset the offsets of an empty group for a replay."""
        if not self._is_loaded_leader() or not self._has_min_isr():
            self._broker.refuse(caller, m.NOT_COORDINATOR)
        elif self._group(request.group).members:
            self._broker.refuse(caller, m.NOT_EMPTY)
        else:
            self._append_and_reply_later(caller, request.group, StoredReset(tuple(self._partitions), request.offset))

    def _append_and_reply_later(self, caller: Caller, group: str, stored: OffsetsRecord) -> None:
        self._pending_acks.append((self._replica.append_internal(group, encode(stored)), caller))
        self.refresh()

    def positions(self, request: m.FetchPositions) -> m.Positions | None:
        """Return the committed offsets, or None if this broker is not the coordinator."""
        return m.Positions(self._offsets.positions(request.group)) if self._is_loaded_leader() else None
