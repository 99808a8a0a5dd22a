"""The checks of the storage engine, by name. Each factory creates the check for one run."""

from collections.abc import Callable, Mapping

from models.veristore.invariants.durability import BatchAtomic, DurablePrefix, NoCorruptApply, ReplayDeterministic
from models.veristore.invariants.files import LogFloor, RecoveryEnds, SnapshotEqual, SpaceReclaimed
from models.veristore.invariants.replies import AckedDurable, DeletedStays, ReadsCurrent, SeqRises
from models.veristore.invariants.shadow_log import ShadowLogs
from models.veristore.invariants.standby import StandbyFollows, StandbySame
from models.veristore.settings import Settings
from sim import Check, System


def primary_and_standby(system: System[Settings]) -> tuple[str, str]:
    """Return the names of the primary and its standby. The second is empty if there is no standby."""
    first, *others = system.servers
    has_standby = system.parameters.standby and bool(others)
    return first, others[-1] if has_standby else ""


def _has_strict_recovery(system: System[Settings]) -> bool:
    return system.parameters.recovery == "absolute"  # this mode rejects even a torn tail of the log


# `ShadowLogs` rebuilds each store's log from events. The checks of a run share one instance.
ENGINE_CHECKS: Mapping[str, Callable[[System[Settings]], Check]] = {
    "durable-prefix": lambda system: DurablePrefix(
        system.shared(ShadowLogs), strict_recovery=_has_strict_recovery(system)
    ),
    "replay-deterministic": lambda system: ReplayDeterministic(system.shared(ShadowLogs)),
    "no-corrupt-apply": lambda system: NoCorruptApply(system.shared(ShadowLogs)),
    "seq-rises": lambda _: SeqRises(),
    "acked-durable": lambda _: AckedDurable(),
    "deleted-stays": lambda system: DeletedStays(system.shared(ShadowLogs)),
    "reads-current": lambda system: ReadsCurrent(system.shared(ShadowLogs)),
    "batch-atomic": lambda _: BatchAtomic(),
    "snapshot-equal": lambda system: SnapshotEqual(system.shared(ShadowLogs)),
    "log-floor": lambda _: LogFloor(),
    "space-reclaimed": lambda _: SpaceReclaimed(),
    "standby-follows": lambda system: StandbyFollows(*primary_and_standby(system)),
    "standby-same": lambda system: StandbySame(*primary_and_standby(system)),
    "recovery-ends": lambda _: RecoveryEnds(),
}
