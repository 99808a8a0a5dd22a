"""The base class of the GPU job orchestrator's checks. They share one cluster state, rebuilt from events."""

from collections.abc import Callable, Collection
from functools import wraps
from typing import Any, TypeVar

from models.veriflow.invariants.cluster_state import ClusterState
from models.veriflow.settings import Settings
from sim import Emitted, Event, RunRecord
from sim.invariants import Disturbances, Invariant, node_and_time, sees


class ClusterCheck(Invariant):
    """An invariant over the cluster state."""

    def __init__(self, cluster: ClusterState, settings: Settings) -> None:
        self.cluster = cluster
        self.settings = settings

    def fail(self, emitted: Emitted, variant: str, sentence: str, *earlier: Emitted | None) -> None:
        """Report a violation of the kind `variant` at this event, and cite the `earlier` events as evidence."""
        self.report_violation(emitted, f"{sentence}, {node_and_time(emitted)}", *earlier, variant=variant)

    def at_end(self, record: RunRecord) -> None:  # noqa: ARG002
        if not self.cluster.jobs_by_uid:
            self.not_judged("no job was created")

    def fault_free_ns(self, record: RunRecord, begin: int, end: int, bystanders: Collection[str] = ()) -> int:
        """Return the ns from `begin` to `end`, minus the duration of each fault and of the recovery from it.

        The faults of the servers in `bystanders` do not count.
        """
        settings = self.settings
        # The time to declare a silent node lost, to wait out two leader leases, and to resync.
        recovery = settings.lost + settings.tolerance + 2 * settings.leader + settings.resync
        faults = record.disturbances.among(set(record.servers).difference(bystanders)).until_healed()
        return end - begin - faults.with_recovery(recovery, tolerated_ns=self.tolerated_ns).delay_ns(begin, end)

    @property
    def tolerated_ns(self) -> int:
        """A delay that neither costs a lease nor times out a call."""
        return min(self.settings.renew, self.settings.call_timeout) // 20

    def sent_since(self, carriers: Disturbances, arrival_ns: int) -> int:
        """Return the earliest time at which a message may have been sent that these faults held up until it arrived."""
        holding = carriers.causing("delay", "duplicate", "paused", "slow-disk").exceeding(self.tolerated_ns)
        since_ns = arrival_ns
        for item in sorted(holding, key=lambda item: -item.until_ns):  # one fault may hand it on to the next
            if item.until_ns + self.settings.call_timeout >= since_ns:
                since_ns = min(since_ns, item.since_ns)
        return since_ns

    def took_too_long(
        self, record: RunRecord, begin: int, end: int, limit_ns: int, bystanders: Collection[str] = ()
    ) -> bool:
        """Return whether the interval exceeds the limit by more than the faults explain."""
        return end - begin > limit_ns and not self.excused(
            self.fault_free_ns(record, begin, end, bystanders) <= limit_ns
        )


C = TypeVar("C", bound=ClusterCheck)
Handler = Callable[[C, Emitted[Any]], None]


def sees_deduplicated(*kinds: type[Event]) -> Callable[[Handler[C]], Handler[C]]:
    """Mark a method as the handler of these event types.

    The cluster state is updated before the handler runs. Events that a restarted store emits again are skipped.
    """

    def decorate(handler: Handler[C]) -> Handler[C]:
        @wraps(handler)
        def handle(check: C, emitted: Emitted) -> None:
            if check.cluster.update(emitted):
                handler(check, emitted)

        return sees(*kinds)(handle)

    return decorate
