"""Tracks the Raft replicas that have lost their disks, and checks that the stack's operator brings them back."""

from collections.abc import Collection, Sequence

from models.raft.events import ConfigAppended, Readmitted, Recovered
from models.stack.protocol.deployment import Deployment
from sim import Emitted, RunRecord, format_ns
from sim.invariants import LivenessCheck, node_and_time, sees


class WipedReplicas:
    """The replicas that started with a new disk and are not voters again. Several checks share this view."""

    def __init__(self) -> None:
        self.starts: dict[str, Emitted] = {}  # the first such start of each

    def with_down(self, record: RunRecord) -> tuple[str, ...]:
        """Return the servers that count for nothing at the end of the run."""
        return tuple(dict.fromkeys((*record.down, *self.starts)))


def has_quorum(group: Sequence[str], lost: Collection[str]) -> bool:
    return 2 * sum(name not in lost for name in group) > len(group)


class ReplicasReturn(LivenessCheck):
    """A replica that has lost its disk is a voter again within `timeout` ns after the faults have healed.

    That needs the operator, and a majority of the group that has kept its disks.
    """

    name = "replicas-return"
    claim = "every wiped replica became a voter again"

    def __init__(self, wiped: WipedReplicas, deployment: Deployment, timeout: int, *, has_operator: bool) -> None:
        self._wiped = wiped
        self._deployment = deployment
        self._timeout = timeout
        self._has_operator = has_operator
        self._readmitted: set[str] = set()  # they have a new disk that a configuration lists

    @sees(Recovered)
    def on_start(self, start: Emitted[Recovered]) -> None:
        if start.event.newcomer:
            self._wiped.starts.setdefault(start.node, start)
            self._readmitted.discard(start.node)

    @sees(Readmitted)
    def on_readmission(self, readmission: Emitted[Readmitted]) -> None:
        self._readmitted.add(readmission.node)

    @sees(ConfigAppended)
    def on_configuration(self, appended: Emitted[ConfigAppended]) -> None:
        for server in self._readmitted.intersection(appended.event.voters):
            self.judged |= self._wiped.starts.pop(server, None) is not None

    def at_end(self, record: RunRecord) -> None:
        if self._wiped.starts and not self._has_operator:
            advice = "set the parameter operator to true, or use version 3"
            self.run_notes = (f"nobody added {', '.join(self._wiped.starts)} again after the wipe: {advice}",)
        lost = self._wiped.with_down(record)
        for group in self._deployment.raft_groups.values() if self._has_operator else ():
            for server in (server for server in group if server in self._wiped.starts):
                start = self._wiped.starts[server]
                due = max(start.t_ns, record.settle_ns) + self._timeout
                is_impossible = not has_quorum(group, lost) or {server, self._deployment.caretaker} & set(record.down)
                if due <= record.end_ns and not self.excused(is_impossible):
                    sentence = f"{node_and_time(start)} started with a new disk, and was no voter by {format_ns(due)}"
                    self.report_violation(due, sentence, start)
        if not self.judged:
            self.not_judged("no wiped replica could return")
