"""A Raft server's view of the configuration, and all quorum arithmetic (Ongaro's dissertation, chapter 4).

One voter joins or leaves at a time, so old and new majorities overlap. A configuration takes effect when its entry is
appended, and is undone if that entry is truncated. A configuration also records each member's disk *generation*: how
many times that disk was replaced. A server may vote only with the disk of the recorded generation.
"""

from collections.abc import Collection, Iterable
from typing import TYPE_CHECKING

from models.raft.events import Readmitted
from models.raft.messages import Configuration

if TYPE_CHECKING:
    from models.raft.node import RaftNode


class Membership:
    """The current configuration. The members are the voters and the learners."""

    def __init__(self, node: "RaftNode", bootstrap: Configuration) -> None:
        self._node = node
        self._log = node.log
        # The unsafe setting `rejoin: voter` ignores disk replacements, so a server with a new disk votes at once.
        self._generation = 0 if node.settings.rejoin == "voter" else node.disk.replacements
        self.has_new_disk = self._generation > 0
        self.disk_is_in_config = False
        snapshot = node.snapshots.newest
        self._base_config = bootstrap if snapshot is None else snapshot.configuration
        self._base_config_index = 0 if snapshot is None else snapshot.index  # config entries up to here are ignored
        self._adopt(self.config_at_start())

    def config_at_start(self) -> Configuration:
        return self.current_config()

    def current_config(self) -> Configuration:
        """Return the newest configuration, whether or not it is committed."""
        entries = self.config_entries()
        return entries[-1][1] if entries else self._base_config

    def config_entries(self) -> list[tuple[int, Configuration]]:
        """Return (index, configuration) for the entries after the snapshot."""
        return [(index, config) for index, config in self._log.configurations if index > self._base_config_index]

    def config_at(self, index: int) -> Configuration:
        """Return the configuration at `index`, which must not precede the snapshot."""
        entries = [configuration for entry_index, configuration in self.config_entries() if entry_index <= index]
        return entries[-1] if entries else self._base_config

    def last_config_index(self) -> int:
        """Return the index of the last configuration entry in the log, or 0."""
        entries = self._log.configurations
        return entries[-1][0] if entries else 0

    # Updates. They are separate methods so that a mutation test can override one.

    def on_config_appended(self) -> None:
        self._adopt(self.current_config())

    def on_log_truncated(self) -> None:
        self._adopt(self.current_config())

    def on_config_committed(self) -> None:
        self._adopt(self.current_config())

    def remember_config_at(self, upto: int) -> None:
        """Remember the configuration at `upto` before the log is compacted up to there."""
        if upto > self._base_config_index:
            self._base_config, self._base_config_index = self.config_at(upto), upto

    def on_snapshot_installed(self, configuration: Configuration, index: int) -> None:
        self._base_config, self._base_config_index = configuration, index
        self._adopt(self.current_config())

    def _adopt(self, configuration: Configuration) -> None:
        name = self._node.name
        self.voters = configuration.voters
        self._voter_set = frozenset(self.voters)
        self.learners = configuration.learners
        self.disk_generations = configuration.replaced  # (server, generation) for each replaced disk
        self._check_generation(dict(configuration.replaced).get(name, 0))
        self.is_voter = self.disk_is_in_config and name in self.voters
        self.other_voters = tuple(voter for voter in self.voters if voter != name)
        self.other_members = tuple(member for member in sorted((*self.voters, *self.learners)) if member != name)

    def _check_generation(self, generation: int) -> None:
        """Allow voting only if the configuration lists this disk. A replaced disk has lost the earlier votes."""
        was_admitted, self.disk_is_in_config = self.disk_is_in_config, generation == self._generation
        if self._generation and self.disk_is_in_config and not was_admitted:
            self._node.emit(Readmitted(self._node.hard_state.term, generation))

    def is_eligible_to_lead(self) -> bool:
        """Return whether this server is a voter, or was removed by an uncommitted entry.

        A removed server might be the only one that can win an election (dissertation, 4.2.2). Its own vote does not
        count.
        """
        newest = self.last_config_index()
        is_uncommitted = self.disk_is_in_config and newest > self._node.commitment.commit
        return self.is_voter or (is_uncommitted and self._node.name in self.config_at(newest - 1).voters)

    # Counting

    def majority(self) -> int:
        return len(self.voters) // 2 + 1

    def is_quorum(self, names: Collection[str]) -> bool:
        return len(self._voter_set.intersection(names)) >= self.majority()

    def servers_counted_for_commit(self) -> tuple[str, ...]:
        """Return the servers whose copies count towards committing an entry."""
        return self.voters

    def quorum_index(self, matches: Iterable[int]) -> int:
        """Return the highest index that a majority holds, given each voter's match index."""
        return sorted(matches, reverse=True)[self.majority() - 1]


def bootstrap(servers: Collection[str], voters: int | None, learners: int) -> Configuration:
    """Return the initial configuration: the first `voters` servers vote, and the next `learners` are learners."""
    names = list(servers)
    count = len(names) - learners if voters is None else voters
    return Configuration(tuple(sorted(names[:count])), tuple(sorted(names[count : count + learners])))
