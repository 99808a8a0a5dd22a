"""Reconstructs every Raft server's durable log from the events that it emits, for the checks.

An entry is represented by its *chain*, a running hash of the log up to it. The reconstructed logs are never compacted.
To find a snapshot's entries, the code follows the chains backwards. An event's `record` is its position in the trace.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable
from itertools import pairwise
from typing import Any

from models.raft.events import (
    Appended,
    Committed,
    ConfigAppended,
    CopyLost,
    Readmitted,
    Recovered,
    Repaired,
    SnapshotInstalled,
    StartRefused,
    Truncated,
)
from models.raft.protocol.snapshots import SNAPSHOT_FILE
from models.raft.protocol.storage.log import LOG_FILE
from sim import Emitted, Event, RunRecord

LOG_EVENTS: tuple[type[Event], ...] = (
    Appended,
    Committed,
    Truncated,
    Recovered,
    SnapshotInstalled,
    ConfigAppended,
    Readmitted,
    CopyLost,
    Repaired,
    StartRefused,
)
NO_CHAIN = bytes(8)  # the chain of the empty log, and of an entry whose chain was lost
CHAIN_SIZE = 8
_HEADER_SECTORS = 2

VotersAndLearners = tuple[tuple[str, ...], tuple[str, ...]]


def _identifies_data(file: str, sector: int) -> bool:
    """Return False for the bodies of the log and the snapshot. The marks and headers say what those held."""
    return file not in (LOG_FILE, SNAPSHOT_FILE) or sector < _HEADER_SECTORS


class DurableLog:
    """The terms and chains of one server's log. Index 0 stands for the empty log."""

    def __init__(self) -> None:
        self.terms = [0]
        self.chains = [NO_CHAIN]
        self.ever_stored = {NO_CHAIN}  # every chain that was durable here at some time
        self.on_lost_disks: set[bytes] = set()  # the same, up to the last replacement of the disk
        self.readable_before_restart: set[bytes] = set()  # chains that were fully readable before some restart
        self.faulty: set[int] = set()  # indices of corrupt entries that await repair; 0 is the snapshot
        self.uncertain: set[int] = set()  # indices whose chains were lost; `chains` holds a guess or NO_CHAIN there
        self.config_indices: list[int] = []  # indices of configuration entries
        self.last_commit: Committed | None = None
        self.commit_index = 0  # a restart lowers it to the snapshot's index
        self.highest_commit_index = 0  # across restarts

    @property
    def last(self) -> int:
        return len(self.chains) - 1

    def chain_hash_at(self, index: int) -> bytes | None:
        return self.chains[index] if index < len(self.chains) else None

    def append(self, index: int, term: int, chain: bytes) -> None:
        """Put an entry at `index`, replacing all entries from there on."""
        if index < len(self.chains):
            self.truncate(index)
        while len(self.chains) < index:  # only a buggy server leaves a gap
            self.terms.append(0)
            self.chains.append(b"")
        self.terms.append(term)
        self.chains.append(chain)
        self.ever_stored.add(chain)

    def truncate(self, first: int) -> None:
        if first < len(self.chains):
            del self.terms[first:], self.chains[first:]
            self.faulty = {index for index in self.faulty if index < first}
            self.uncertain = {index for index in self.uncertain if index < first}
            while self.config_indices and self.config_indices[-1] >= first:
                self.config_indices.pop()

    def identify(self, index: int, term: int, chain: bytes) -> None:
        """Replace the guess at an uncertain index, and keep the entries after it."""
        if self.chains[index] != chain and index in self.config_indices:
            self.config_indices.remove(index)
        self.terms[index], self.chains[index] = term, chain
        self.ever_stored.add(chain)
        self.uncertain.remove(index)

    def keep_common_prefix(self, first: int, chains: Iterable[bytes]) -> int:
        """Truncate at the first difference from `chains`, which start at index `first`. Return the last equal index."""
        common = 0
        for held, expected in zip(self.chains[first:], chains, strict=False):
            if held != expected:  # a guessed chain can be equal again after this difference
                break
            common += 1
        self.truncate(first + common)
        return first + common - 1


class DurableLogs:
    """The durable logs of all servers. The checks of a run share one instance."""

    def __init__(self) -> None:
        self.by_server: defaultdict[str, DurableLog] = defaultdict(DurableLog)
        self.commits: list[Emitted[Committed | SnapshotInstalled]] = []  # every rise of a commit index
        self.last_commit_ns = 0
        self.last_change_position = 0  # in the trace
        self.has_subscriber = False  # one check already passes events to this instance
        self._predecessors: dict[bytes, tuple[bytes, int]] = {}  # chain -> (previous chain, entry's term)
        self._members: dict[bytes, VotersAndLearners] = {}  # by the chain of a configuration entry
        self._configs_in_force: dict[bytes, VotersAndLearners] = {}  # the results of `config_up_to`
        self._awaiting_readmission: set[str] = set()  # servers with a new disk, until an operator adds them again
        self._failed_to_start: set[str] = set()
        self._last_record = 0  # the trace position of the last event that was applied

    def observers(self) -> list[tuple[type[Event], Callable[[Emitted[Any]], None]]]:
        """Return the function to call for each event type. The two frequent types bypass `update`."""
        direct: dict[type[Event], Callable[[Emitted[Any]], None]] = {
            Appended: self._on_append,
            Committed: self._on_commit,
        }
        return [(kind, direct.get(kind, self.update)) for kind in LOG_EVENTS]

    def update(self, emitted: Emitted[Any]) -> None:
        """Apply an event. Several checks may pass the same event, and only the first call counts."""
        if emitted.record <= self._last_record:
            return
        if isinstance(emitted.event, Appended):
            self._on_append(emitted)
        elif isinstance(emitted.event, Committed):
            self._on_commit(emitted)
        else:
            self._on_other_change(emitted)

    def _on_append(self, append: Emitted[Appended]) -> None:
        self._last_record = self.last_change_position = append.record
        event = append.event
        self._append(self.by_server[append.node], event.index, event.entry_term, event.chain)

    def _on_commit(self, commit: Emitted[Committed]) -> None:
        self._last_record, self.last_commit_ns = commit.record, commit.t_ns
        self.commits.append(commit)
        event, log = commit.event, self.by_server[commit.node]
        log.last_commit, log.commit_index = event, event.index
        log.highest_commit_index = max(log.highest_commit_index, event.index)

    def _on_other_change(self, emitted: Emitted[Any]) -> None:
        self._last_record = self.last_change_position = emitted.record
        event, log = emitted.event, self.by_server[emitted.node]
        if isinstance(event, Truncated):
            log.truncate(event.first)
        elif isinstance(event, ConfigAppended):
            self._members[event.chain] = (event.voters, event.learners)
            if event.index not in log.config_indices:
                log.config_indices.append(event.index)
        elif isinstance(event, SnapshotInstalled):
            self.commits.append(emitted)
            log.commit_index = max(log.commit_index, event.index)
            self._identify_uncertain(log)  # a wrong guess at the snapshot's index would drop the later entries
            if log.chain_hash_at(event.index) != event.chain:
                self._install(log, event.index, event.entry_term, event.chain)
            log.faulty = {index for index in log.faulty if index > event.index}
        elif isinstance(event, Recovered):
            log.readable_before_restart.update(log.chains[: min(log.faulty, default=log.last + 1)])
            log.faulty, log.commit_index = set(), event.snapshot_index
            self._failed_to_start.discard(emitted.node)
            self._recover(emitted.node, log, event)
        else:
            self._update_damage(emitted.node, log, event)

    def _update_damage(self, node: str, log: DurableLog, event: Event) -> None:
        if isinstance(event, Readmitted):
            self._awaiting_readmission.discard(node)
        elif isinstance(event, StartRefused):
            self._failed_to_start.add(node)
        elif isinstance(event, CopyLost):  # the server found an entry or its snapshot corrupt
            log.faulty.add(event.index)
        elif isinstance(event, Repaired):
            log.faulty.discard(event.index)
            if event.index in log.uncertain:
                self._identify_repaired(log, event)
            if event.chain in self._members and log.chain_hash_at(event.index) == event.chain:
                log.config_indices = sorted({*log.config_indices, event.index})

    def _identify_repaired(self, log: DurableLog, repair: Repaired) -> None:
        """If the repaired index stays uncertain, no event says which entry was lost. The log then adopts the copy."""
        self._identify_uncertain(log)
        if repair.index in log.uncertain:
            log.identify(repair.index, repair.entry_term, repair.chain)

    def _identify_uncertain(self, log: DurableLog) -> None:
        """Derive the uncertain chains from entries that peers have reported since the restart."""
        for index in sorted(log.uncertain, reverse=True):
            successor = log.chain_hash_at(index + 1)
            if index + 1 not in log.uncertain and successor in self._predecessors:
                chain = self._predecessors[successor][0]
                _, term = self._predecessors.get(chain, (NO_CHAIN, log.terms[index]))
                log.identify(index, term, chain)

    def servers_too_damaged_to_start(self, record: RunRecord) -> set[str]:
        """Return the servers that failed their last start and have damage that no peer can repair."""
        faults = record.disturbances.corrupting()
        return {node for node in self._failed_to_start if faults.damaging(node, _identifies_data)}

    def newest_config(
        self, node: str, initial_config: VotersAndLearners, before: int | None = None
    ) -> VotersAndLearners:
        """Return the newest configuration in a server's log, or `initial_config` if there is none.

        With `before`, only entries at lower indices count.
        """
        log = self.by_server[node]
        config_indices = [index for index in log.config_indices if before is None or index < before]
        return self._members.get(log.chains[config_indices[-1]], initial_config) if config_indices else initial_config

    def config_entries(self, node: str) -> list[tuple[int, VotersAndLearners]]:
        """Return (index, members) for every configuration entry in a server's log."""
        log = self.by_server[node]
        return [(index, self._members[log.chains[index]]) for index in log.config_indices]

    def config_up_to(self, chain: bytes, initial_config: VotersAndLearners) -> VotersAndLearners | None:
        """Return the configuration in force at the entry with this chain, or None if no event shows its history."""
        at = chain
        while at != NO_CHAIN and at not in self._members and at not in self._configs_in_force:
            if at not in self._predecessors:
                return None
            at = self._predecessors[at][0]
        config = self._configs_in_force[chain] = self._members.get(at) or self._configs_in_force.get(at, initial_config)
        return config

    def may_vote(self, node: str) -> bool:
        """Return False between the replacement of a server's disk and its readmission."""
        return node not in self._awaiting_readmission

    def _append(self, log: DurableLog, index: int, term: int, chain: bytes) -> None:
        log.append(index, term, chain)
        is_link_known = chain != NO_CHAIN and (index == 1 or log.chains[-2] != NO_CHAIN)
        if is_link_known and index not in log.uncertain and index - 1 not in log.uncertain:
            self._predecessors.setdefault(chain, (log.chains[-2], term))
        if chain in self._members:
            log.config_indices.append(index)

    def _install(self, log: DurableLog, last: int, term: int, chain: bytes) -> None:
        """Replace a log with the entries that a snapshot covers."""
        history = self._history(last, term, chain)
        common = log.keep_common_prefix(1, [entry_chain for _, entry_chain in history])
        for index, (entry_term, entry_chain) in enumerate(history[common:], common + 1):
            self._append(log, index, entry_term, entry_chain)
        log.truncate(last + 1)

    def _recover(self, node: str, log: DurableLog, event: Recovered) -> None:
        """Adopt a recovered log. It can include durable changes whose events were lost in the crash."""
        self._members.update({chain: (voters, learners) for chain, voters, learners in event.configurations})
        if event.newcomer:  # the disk was replaced
            self._awaiting_readmission.add(node)
            if not event.last:
                log.on_lost_disks = set(log.ever_stored)
        if log.chain_hash_at(event.first - 1) != event.base_chain:
            self._install(log, last=event.first - 1, term=0, chain=event.base_chain)
        recovered = [event.chains[offset : offset + CHAIN_SIZE] for offset in range(0, len(event.chains), CHAIN_SIZE)]
        self._infer_lost_chains(recovered)
        uncertain = {index for index, chain in enumerate(recovered, event.first) if chain == NO_CHAIN}
        recovered = [
            self._chain_or_previous(log, event.first + position, chain) for position, chain in enumerate(recovered)
        ]
        common = log.keep_common_prefix(event.first, recovered)
        log.uncertain = uncertain
        # `event.terms` holds (first index, term) for each term in the log.
        bounds = [*event.terms, (event.last + 1, 0)]
        for (first, term), (end, _) in pairwise(bounds):
            for index in range(max(first, common + 1), end):
                self._append(log, index, term, recovered[index - event.first])

    def _infer_lost_chains(self, chains: list[bytes]) -> None:
        """Derive each lost chain from the chain after it, if any server has stored both.

        A power failure can leave part of a batch on a disk. No event has reported that server's copies of the batch.
        """
        for position in reversed(range(len(chains) - 1)):
            if chains[position] == NO_CHAIN and chains[position + 1] in self._predecessors:
                chains[position] = self._predecessors[chains[position + 1]][0]

    def _chain_or_previous(self, log: DurableLog, index: int, chain: bytes) -> bytes:
        """Return the recovered chain. If it is lost, guess the chain last seen at this index.

        The guess is wrong if a torn batch has replaced that entry before the server could report the change.
        """
        return chain if chain != NO_CHAIN else log.chain_hash_at(index) or chain

    def _history(self, last: int, term: int, chain: bytes) -> list[tuple[int, bytes]]:
        """Return (term, chain) for the indices 1 to `last`. The arguments describe the entry at `last`."""
        history: list[tuple[int, bytes]] = []
        for _ in range(last):
            before, entry_term = self._predecessors.get(chain, (b"", 0))
            history.append((entry_term or term, chain))
            chain, term = before, 0
        return history[::-1]
