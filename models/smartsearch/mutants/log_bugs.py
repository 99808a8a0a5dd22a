"""Planted bugs of the Kafka-style brokers and their controller. Each class breaks one rule of a component."""

from collections.abc import Sequence

from typing_extensions import override

from models.smartsearch.mutants.catalogue import MUTANTS
from models.smartsearch.protocol.log.controller import Controller, Election
from models.smartsearch.protocol.log.messages import (
    EpochEnd,
    PartitionState,
    Produce,
    ProducerState,
    Record,
)
from models.smartsearch.protocol.log.partition_log import PartitionLog, Segment, Segments
from models.smartsearch.protocol.log.producer_table import ProducerTable, Session
from models.smartsearch.protocol.log.replica import Follower, InSyncReplicas, Replica


@MUTANTS.add(
    "cuts-to-hw",
    replaces="replica",
    breaks="acked-kept one-order",
    source="Apache Kafka before KIP-101",
    scenario="mutants/cuts-to-hw",
)
class CutsToHw(Replica):
    """Truncates to its own high watermark, which may lag behind acknowledged records."""

    @override
    def truncation_offset(self, epoch: int, end: int) -> int:
        return self.high_watermark


@MUTANTS.add(
    "epoch-once",
    replaces="replica",
    breaks="one-order acked-kept",
    source="Apache Kafka before KIP-279",
    scenario="mutants/epoch-once",
)
class EpochOnce(Replica):
    """Asks the leader only once where the logs diverge, although a reply with an earlier epoch needs another round."""

    @override
    def is_reconciled(self, epoch: int) -> bool:
        return True


@MUTANTS.add(
    "shrinks-early",
    replaces="in_sync",
    breaks="acked-kept one-order isr-complete",
    source="Apache Kafka before KIP-497",
    scenario="mutants/shrinks-early",
)
class ShrinksEarly(InSyncReplicas):
    """Uses the proposed in-sync replica set (ISR), which the controller may never store."""

    @override
    def maximal_isr(self) -> tuple[str, ...]:
        return self.committed_isr if self.proposed_isr is None else self.proposed_isr


@MUTANTS.add(
    "silent-unclean",
    replaces="election",
    breaks="acked-kept one-order",
    source="Apache Kafka, unclean.leader.election.enable",
    scenario="mutants/silent-unclean",
)
class SilentUnclean(Election):
    """Elects any live replica, even one that is out of sync."""

    @override
    def candidates(self, state: PartitionState) -> Sequence[str]:
        return state.replicas


@MUTANTS.add(
    "amnesiac-isr",
    replaces="controller",
    breaks="acked-kept one-order",
    source="Apache Kafka before KIP-966",
    scenario="mutants/amnesiac-isr",
)
class AmnesiacIsr(Controller):
    """Keeps a restarted broker in the ISR although it may have lost unsynced records."""

    @override
    def stays_in_sync(self, logs_intact: bool) -> bool:
        return True


@MUTANTS.add(
    "duplicate-registration",
    replaces="controller",
    breaks="acked-kept one-order",
    source="derived from Apache Kafka, ClusterControlManager.registerBroker",
    scenario="log-only-late-registration",
)
class DuplicateRegistration(Controller):
    """Takes a late duplicate of a registration for a restart that may have lost records."""

    @override
    def has_restarted(self, old_epoch: int, epoch: int) -> bool:
        return old_epoch > 0


@MUTANTS.add(
    "acks-replaced",
    replaces="replica",
    breaks="acked-kept",
    source="a common mistake",
    scenario="log-only-patient-swarm",
)
class AcksReplaced(Replica):
    """Keeps its waiting producers when it is deposed, and later acknowledges whatever is then at their offsets."""

    @override
    def drop_pending_acks(self) -> None:
        pass


@MUTANTS.add(
    "acks-local", replaces="replica", breaks="acked-kept", source="a common mistake", scenario="mutants/acks-local"
)
class AcksLocal(Replica):
    """Acknowledges records before they are replicated."""

    @override
    def can_acknowledge(self, acks: str, offset: int) -> bool:
        return True


@MUTANTS.add(
    "reads-past-hw",
    replaces="replica",
    breaks="one-order linearizable",
    source="a common mistake",
    scenario="mutants/reads-past-hw",
)
class ReadsPastHw(Replica):
    """Lets consumers read uncommitted records."""

    @override
    def visible_end(self) -> int:
        return self.log.end


@MUTANTS.add(
    "volatile-sequence",
    replaces="producer_table",
    breaks="no-duplicate",
    source="Apache Kafka before KIP-360",
    scenario="mutants/volatile-sequence",
)
class VolatileSequence(ProducerTable):
    """Does not rebuild the producer table on a new leader."""

    @override
    def rebuild(self, records: Sequence[Record], snapshot: Sequence[ProducerState] = ()) -> None:
        self._sessions.clear()


@MUTANTS.add(
    "unfenced-producer",
    replaces="producer_table",
    breaks="no-duplicate effect-once",
    source="Apache Kafka before KIP-98",
    scenario="mutants/unfenced-producer",
)
class UnfencedProducer(ProducerTable):
    """Accepts records from an old producer epoch."""

    @override
    def is_fenced(self, request: Produce, session: Session) -> bool:
        return False


@MUTANTS.add(
    "welcomes-the-dead",
    replaces="in_sync",
    breaks="log-liveness",
    source="derived from Apache Kafka, Partition.maybeExpandIsr",
    scenario="log-only-one-back-of-two",
)
class WelcomesTheDead(InSyncReplicas):
    """Proposes every follower that had caught up at its last fetch, including dead ones."""

    @override
    def followers_to_add(self, follower: str, high_watermark: int, epoch_start_offset: int) -> tuple[str, ...]:
        min_end = max(high_watermark, epoch_start_offset)
        return tuple(name for name in self.followers if self.has_reached(name, min_end))


@MUTANTS.add(
    "waits-for-news",
    replaces="controller",
    breaks="log-liveness",
    source="derived from Apache Kafka, PartitionStateMachine.startup",
    scenario="log-only-controller-restart",
)
class WaitsForNews(Controller):
    """Elects no leaders after its own restart until a broker joins or fails."""

    @override
    def elect_at_startup(self) -> None:
        pass


@MUTANTS.add(
    "cuts-old-epochs",
    replaces="replica",
    breaks="high-watermark-monotonic one-order",
    source="derived from Apache Kafka, LeaderEpochFileCache.endOffsetFor",
    scenario="log-only-retention-failover",
)
class CutsOldEpochs(Replica):
    """Drops its whole log if retention has left the leader with only records of newer epochs."""

    @override
    def restart_at_leader_start(self, reply: EpochEnd) -> None:
        self.truncate(self.log.start)


@MUTANTS.add(
    "keeps-old-epochs",
    replaces="replica",
    breaks="one-order",
    source="derived from Apache Kafka, where followers take over the leader's log start",
    scenario="log-only-retention-diverged",
)
class KeepsOldEpochs(Replica):
    """Keeps uncommitted records below the leader's log start."""

    @override
    def restart_at_leader_start(self, reply: EpochEnd) -> None:
        self.truncate(reply.end)


class _NamelessSegments(Segments):
    """Deletes even the last segment file, whose name holds the log start offset. Recovery does not recreate it."""

    @override
    def truncate(self, end: int) -> None:
        super().truncate(end)
        if self._segments and not self._segments[-1].record_ends:
            self._disk.unlink(self._segments.pop().name)
            self._disk.fsync_dir()

    @override
    def drop_before(self, start: int) -> None:
        if self._disk.names(self._prefix):
            super().drop_before(start)


@MUTANTS.add(
    "empty-log-forgets",
    replaces="log",
    breaks="one-order high-watermark-monotonic isr-complete",
    source="a common mistake",
    scenario="log-only-retention-empty-log",
)
class EmptyLogForgets(PartitionLog):
    """Restarts a completely truncated log at offset 0."""

    segments_class = _NamelessSegments


@MUTANTS.add(
    "producers-go-too",
    replaces="log",
    breaks="no-duplicate",
    source="Apache Kafka before KIP-360",
    scenario="log-only-retention-producer",
)
class ProducersGoToo(PartitionLog):
    """Loses the producer state when retention deletes records."""

    @property
    @override
    def producers_at_start(self) -> tuple[ProducerState, ...]:
        return ()


@MUTANTS.add(
    "takes-stale-fetch",
    replaces="in_sync",
    breaks="isr-complete acked-kept",
    source="derived from Apache Kafka, Replica.updateFetchStateOrThrow",
    scenario="log-only-stale-fetch",
)
class TakesStaleFetch(InSyncReplicas):
    """Accepts a fetch that a follower sent before it restarted."""

    @override
    def is_stale_fetch(self, follower: Follower, broker_epoch: int) -> bool:
        return False


class _RotIsTornSegments(Segments):
    """Takes any bad record for a torn tail."""

    @override
    def is_corrupt(self, segment: Segment, data: bytes, position: int) -> bool:
        return False


@MUTANTS.add(
    "rot-is-torn",
    replaces="log",
    breaks="acked-kept",
    source="Ganesan and others, FAST 2017: crashes and corruption are entangled",
    scenario="log-rot",
)
class RotIsTorn(PartitionLog):
    """Drops the records after a bad one, and still reports an intact log."""

    segments_class = _RotIsTornSegments
