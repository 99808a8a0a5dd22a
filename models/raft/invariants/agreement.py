"""The check `agreement`, which says for each Raft group how many replicas agreed on how many log entries."""

from collections.abc import Mapping, Sequence

from models.raft.events import Applied
from sim import Emitted, RunRecord
from sim.invariants import Invariant, node_and_time, sees


class ReplicasAgree(Invariant):
    """The replicas of a group apply the same entry at each index (section 5.4.3).

    An entry counts as agreed once two replicas have applied it. A group without such an entry shows nothing.
    """

    name = "agreement"

    def __init__(self, groups: Mapping[str, Sequence[str]]) -> None:
        self._groups = groups
        self._group_of = {server: group for group, servers in groups.items() for server in servers}
        self._first_applied: dict[tuple[str, int], Emitted[Applied]] = {}  # by group and index
        self._agreed_indexes: dict[str, set[int]] = {group: set() for group in groups}
        self._compared_servers: set[str] = set()

    @sees(Applied)
    def on_applied(self, applied: Emitted[Applied]) -> None:
        group, index = self._group_of[applied.node], applied.event.index
        first = self._first_applied.setdefault((group, index), applied)
        if first.event.chain != applied.event.chain:
            servers = f"{node_and_time(first)} and {node_and_time(applied)}"
            sentence = f"{group}: {servers} applied different entries at index {index}"
            self.report_violation(applied, sentence, first, variant=group)
        elif first.node != applied.node:
            self._agreed_indexes[group].add(index)
            self._compared_servers.update((first.node, applied.node))

    def at_end(self, record: RunRecord) -> None:  # noqa: ARG002
        claims = []
        for group, servers in self._groups.items():
            count = len(self._agreed_indexes[group])
            if not count:
                self.report_unknown(f"{group}: no entry was applied by two replicas, so there is nothing to compare")
            replicas = len(self._compared_servers.intersection(servers))
            claims.append(f"{group}: {replicas} replicas agreed on {count:,} {'entry' if count == 1 else 'entries'}")
        self.claim = "; ".join(claims)
