"""Checks of the Kafka-style controller's decisions: they must survive its restarts and allow only safe leaders."""

from models.smartsearch import events as e
from models.smartsearch.invariants.base import LogCheck
from models.smartsearch.invariants.replica_logs import ReplicaLogs
from sim import Emitted
from sim.invariants import Invariant, node_and_time, sees


class ControllerRemembers(Invariant):
    """A restarted controller knows every partition version, broker epoch and producer epoch that another node has used.

    A running broker must not return to an older version of a partition's state.
    """

    name = "controller-remembers"
    claim = "no decision of the controller was forgotten"
    events_under_test = (e.IsrAdopted,)

    def __init__(self) -> None:
        self._highest: dict[str, tuple[int, Emitted]] = {}  # by a label such as "epoch of broker n1"
        self._adopted: dict[tuple[str, int, int], Emitted[e.IsrAdopted]] = {}  # by (broker, incarnation, partition)

    def _record_use(self, what: str, number: int, emitted: Emitted) -> None:
        if number > self._highest.get(what, (0, emitted))[0]:
            self._highest[what] = number, emitted

    @sees(e.SequenceUsed)
    def _on_send(self, emitted: Emitted[e.SequenceUsed]) -> None:
        self._record_use(f"epoch of producer {emitted.event.producer}", emitted.event.producer_epoch, emitted)

    @sees(e.IsrAdopted)
    def _on_adopted(self, emitted: Emitted[e.IsrAdopted]) -> None:
        event = emitted.event
        self._record_use(f"version of partition {event.partition}", event.version, emitted)
        self._record_use(f"epoch of broker {emitted.node}", emitted.incarnation, emitted)
        key = emitted.node, emitted.incarnation, event.partition
        before, self._adopted[key] = self._adopted.get(key), emitted
        if before is not None and event.version < before.event.version:
            detail = f"{node_and_time(emitted)} applies version {event.version} of partition {event.partition}"
            self.report_violation(emitted, f"{detail} after {before.event.version}", before, variant="stale-state")

    @sees(e.ControllerStarted)
    def _on_start(self, emitted: Emitted[e.ControllerStarted]) -> None:
        event = emitted.event
        loaded = {f"version of partition {partition}": version for partition, version in event.versions}
        loaded |= {f"epoch of broker {broker}": epoch for broker, epoch in event.broker_epochs}
        loaded |= {f"epoch of producer {producer}": epoch for producer, epoch in event.producer_epochs}
        for what, (number, used) in self._highest.items():
            if loaded.get(what, 0) < number:
                detail = f"{node_and_time(emitted)} restarts with {loaded.get(what, 0)} as the {what}"
                self.report_violation(
                    emitted, f"{detail}, but {node_and_time(used)} used {number}", used, variant="forgotten"
                )


class IsrJustified(LogCheck):
    """Every replica that the controller may elect has all committed records, and a new leader gets a new epoch.

    A restarted broker is exempt until it has registered, because only then does the controller learn of lost records.
    After an unclean election, the partition's replicas may lack committed records.
    Between elections, a replica may join the in-sync replica set (ISR) only if the leader has proposed it. The proposal
    must be based on the current version of the partition's state.
    """

    name = "isr-justified"
    claim = "every replica that could be elected had all committed records"
    events_under_test = (e.IsrAdopted,)

    def __init__(self, logs: ReplicaLogs) -> None:
        super().__init__(logs)
        self._states: dict[int, e.IsrChanged | e.IsrLoaded] = {}
        self._commits: dict[int, Emitted[e.HighWatermark]] = {}  # each partition's highest watermark
        self._registered: set[str] = set()
        self._unclean: dict[int, int] = {}  # partition -> the epoch of its first unclean election
        self._proposed: set[tuple[int, int, str]] = set()  # (partition, version, member)

    @sees(e.HighWatermark)
    def _on_commit(self, emitted: Emitted[e.HighWatermark]) -> None:
        highest = self._commits.get(emitted.event.partition)
        if highest is None or emitted.event.offset > highest.event.offset:
            self._commits[emitted.event.partition] = emitted

    @sees(e.Recovered)
    def _on_restart(self, emitted: Emitted[e.Recovered]) -> None:
        self._registered.discard(emitted.node)

    @sees(e.UncleanElection)
    def _on_unclean(self, emitted: Emitted[e.UncleanElection]) -> None:
        self._unclean.setdefault(emitted.event.partition, emitted.event.epoch)

    @sees(e.IsrProposed)
    def _on_proposal(self, emitted: Emitted[e.IsrProposed]) -> None:
        event = emitted.event
        self._proposed.update((event.partition, event.version, member) for member in event.isr)

    @sees(e.IsrLoaded)
    def _on_loaded(self, emitted: Emitted[e.IsrLoaded]) -> None:
        event = emitted.event
        self._states[event.partition] = event
        if event.epoch < self._unclean.get(event.partition, 0):  # the controller crashed before it stored the election
            del self._unclean[event.partition]

    @sees(e.IsrChanged)
    def _on_change(self, emitted: Emitted[e.IsrChanged]) -> None:
        event = emitted.event
        before, self._states[event.partition] = self._states.get(event.partition, event), event
        if event.epoch > before.epoch:
            return
        prefix = f"{node_and_time(emitted)} changes partition {event.partition} in epoch {event.epoch}"
        if event.leader not in ("", before.leader):
            self.report_violation(emitted, f"{prefix}: {event.leader} leads without a new epoch", variant="same-epoch")
        for member in event.isr:
            if member not in before.isr and (event.partition, event.version - 1, member) not in self._proposed:
                detail = f"{member} joins the ISR without a proposal for version {event.version - 1}"
                self.report_violation(emitted, f"{prefix}: {detail}", variant="not-proposed")

    @sees(e.IsrAdopted)
    def _on_adopted(self, emitted: Emitted[e.IsrAdopted]) -> None:
        partition = emitted.event.partition
        self._registered.add(emitted.node)
        state, commit = self._states.get(partition), self._commits.get(partition)
        if state is None or commit is None or partition in self._unclean:
            return
        for member in state.isr + state.eligible:
            end = self._logs.log_of(member, partition).end
            if member in self._registered and end < commit.event.offset:
                detail = f"{member} may be elected for partition {partition}, but its log ends at {end}"
                detail += f"; {node_and_time(commit)} committed up to offset {commit.event.offset}"
                self.report_violation(emitted, detail, commit, variant="lacks-records")
