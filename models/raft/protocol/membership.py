"""Configurations, quorums and membership changes (Ongaro's dissertation, chapter 4).

A server joins as a learner and is promoted when it has caught up. One voter joins or leaves at a time, so that old and
new majorities overlap; several change at once through a *joint* configuration, which needs both majorities. A
configuration takes effect when its entry is appended, and is undone if that entry is truncated.

A configuration also records each member's disk *generation*: how many times that disk was replaced. A server votes and
counts towards quorums only with the disk of the recorded generation, so one with a new disk must join again.

A change names the configuration that it replaces by its log index, so a late copy of a request has no effect.
"""

from collections import deque
from collections.abc import Collection, Iterable
from typing import TYPE_CHECKING

from models.raft.events import ChangeAccepted, ConfigAppended, DiskListed, MembersReported, Readmitted
from models.raft.protocol.messages import (
    AND,
    CONFIG,
    ChangeMembers,
    Configuration,
    Entry,
    Members,
    NotNow,
    Outdated,
    ReplaceVoters,
    halves,
    servers_in,
)
from models.raft.protocol.storage.log import encode_configuration
from sim import Caller

if TYPE_CHECKING:
    from models.raft.protocol.node import RaftNode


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
        self._base_config_name = self._base_config_index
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

    def config_name_at(self, index: int) -> int:
        """Return the index of the entry that holds the configuration at `index`.

        A snapshot does not record that index, so the snapshot's own stands in for it.
        """
        return max((at for at, _ in self.config_entries() if at <= index), default=self._base_config_name)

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
            self._base_config_name = self.config_name_at(upto)
            self._base_config, self._base_config_index = self.config_at(upto), upto

    def on_snapshot_installed(self, configuration: Configuration, index: int) -> None:
        self._base_config, self._base_config_index, self._base_config_name = configuration, index, index
        self._adopt(self.current_config())

    def _adopt(self, configuration: Configuration) -> None:
        name = self._node.name
        self.voters = configuration.voters
        self._voter_set = frozenset(self.voters)
        self.is_joint = AND in self._voter_set
        servers = servers_in(self.voters)
        self.learners = configuration.learners
        self.disk_generations = configuration.replaced  # (server, generation) for each replaced disk
        self._check_generation(dict(configuration.replaced).get(name, 0))
        self.is_voter = self.disk_is_in_config and name in self.voters
        self.other_voters = tuple(voter for voter in servers if voter != name)
        self.other_members = tuple(member for member in sorted((*servers, *self.learners)) if member != name)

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

    def lists_disk(self, server: str, generation: int) -> bool:
        """Return False if the server's disk was replaced after it joined."""
        return generation <= dict(self.disk_generations).get(server, 0)

    def generation_at(self, server: str, index: int) -> int | None:
        """Return the generation that the configuration at `index` lists, or None if compaction has removed that."""
        return dict(self.config_at(index).replaced).get(server, 0) if index >= self._base_config_name else None

    def majority(self) -> int:
        return len(self.voters) // 2 + 1

    def is_quorum(self, names: Collection[str]) -> bool:
        if self.is_joint:
            return all(2 * len({*names} & {*half}) > len(half) for half in self.halves_that_elect())
        return len(self._voter_set.intersection(names)) >= self.majority()

    def halves_that_elect(self) -> tuple[tuple[str, ...], ...]:
        """A joint configuration needs a majority of the old voters and one of the new voters."""
        return halves(self.voters)

    def halves_that_commit(self) -> tuple[tuple[str, ...], ...]:
        return halves(self.voters)

    def servers_counted_for_commit(self) -> tuple[str, ...]:
        """Return the servers whose copies count towards committing an entry."""
        return self.voters

    def quorum_index(self, matches: Iterable[int]) -> int:
        """Return the highest index that a majority holds, given each voter's match index."""
        if self.is_joint:
            match_of = dict(zip(self.servers_counted_for_commit(), matches, strict=True))
            ranked = (sorted((match_of[name] for name in half), reverse=True) for half in self.halves_that_commit())
            return min(indices[len(indices) // 2] for indices in ranked)
        return sorted(matches, reverse=True)[self.majority() - 1]


def bootstrap(servers: Collection[str], voters: int | None, learners: int) -> Configuration:
    """Return the initial configuration: the first `voters` servers vote, and the next `learners` are learners."""
    names = list(servers)
    count = len(names) - learners if voters is None else voters
    return Configuration(tuple(sorted(names[:count])), tuple(sorted(names[count : count + learners])))


# The leader's handling of changes


NO_CHANGE = "it is so already"
TOO_FEW_VOTERS = "too few voters would be left"
CHANGE_PENDING = "another change is not committed yet, or nothing of this term is"
LAGS = "lags behind"
HAS_ANOTHER_DISK = "is a member with another disk"
STEP_DOWN_REMOVED = "it was removed from the group"


class ConfigChanges:
    """Validates an operator's requests, proposes the new configuration and replies when it commits."""

    def __init__(self, node: "RaftNode") -> None:
        self._node = node
        self._log = node.log
        self._membership = node.membership
        self._commitment = node.commitment
        self._last_index_samples: deque[tuple[int, int]] = deque()  # (monotonic time, last index) of recent heartbeats
        self._operator: Caller | None = None  # waits for the end of a committed joint configuration

    def submit(self, caller: Caller, request: ChangeMembers | ReplaceVoters) -> Members | NotNow | Outdated | None:
        """Take an operator's request, unless a change has committed since the configuration that it names."""
        node = self._node
        if self.is_outdated(request):
            return Outdated(self._membership.config_name_at(self._commitment.commit))
        if isinstance(request, ReplaceVoters):
            reply = self.replace_voters(caller, request)
        else:
            reply = self.handle(caller, request)
        if reply is None:
            node.emit(ChangeAccepted(node.hard_state.term, self._log.last, request.replaces), at_once=True)
            if isinstance(request, ChangeMembers) and request.verb == "learn":
                node.emit(DiskListed(node.hard_state.term, request.server, request.generation), at_once=True)
        return reply

    def is_outdated(self, request: ChangeMembers | ReplaceVoters) -> bool:
        named = request.replaces
        return named is not None and named < self._membership.config_name_at(self._commitment.commit)

    def handle(self, caller: Caller, request: ChangeMembers) -> Members | NotNow | None:
        """Propose the change and return None, or reject it with `NotNow`. The operator may retry after a rejection."""
        if self._membership.is_joint:
            return NotNow(CHANGE_PENDING)
        target = self.target_configuration(request)
        if isinstance(target, NotNow):
            return self.repropose_current(caller) if target.reason == NO_CHANGE else target
        return self._propose(caller, request, target)

    def repropose_current(self, caller: Caller) -> Members | NotNow | None:
        """Propose the current configuration again, for a request that changes nothing.

        An immediate reply could be wrong: the configuration might be uncommitted, or this leader might be stale.
        """
        return self._propose(caller, request=None, target=self._membership.current_config())

    def _propose(self, caller: Caller, request: ChangeMembers | None, target: Configuration) -> NotNow | None:
        if not self.may_change():
            return NotNow(CHANGE_PENDING)
        if request is not None and request.verb == "promote" and not self.is_caught_up(request.server):
            return NotNow(f"{request.server} {LAGS}")
        self._node.proposals.propose_configuration(caller, encode_configuration(target))
        return None

    def target_configuration(self, request: ChangeMembers) -> Configuration | NotNow:
        current, server = self._membership, request.server
        if request.verb == "learn":  # add a learner
            if server in current.voters or server in current.learners:
                same_disk = dict(current.disk_generations).get(server, 0) == request.generation
                return NotNow(NO_CHANGE if same_disk else f"{server} {HAS_ANOTHER_DISK}")
            return Configuration(
                current.voters,
                with_server(current.learners, server),
                self._generations_with(server, request.generation),
            )
        if request.verb == "promote":
            if server in current.voters:
                return NotNow(NO_CHANGE)
            if server not in current.learners:
                return NotNow(f"{server} is no learner")
            return Configuration(
                with_server(current.voters, server), without_server(current.learners, server), current.disk_generations
            )
        if server not in current.voters and server not in current.learners:
            return NotNow(NO_CHANGE)
        if current.voters == (server,):
            return NotNow(f"{server} is the last voter")
        if server in current.voters and not self.may_remove_voter(server):
            return NotNow(TOO_FEW_VOTERS)
        return Configuration(
            without_server(current.voters, server), without_server(current.learners, server), current.disk_generations
        )

    def may_remove_voter(self, server: str) -> bool:
        """An operator's own count of the voters may be out of date, so the leader checks the minimum.

        `removable` is None only for a server that is built outside a scenario, whose caller names each removal.
        """
        settings = self._node.settings
        is_named = settings.removable is None or server in settings.removable
        return is_named or len(self._membership.voters) > settings.voters_min

    def _generations_with(self, server: str, generation: int) -> tuple[tuple[str, int], ...]:
        generations = {**dict(self._membership.disk_generations), server: generation}
        return tuple(sorted((name, number) for name, number in generations.items() if number))

    def may_change(self) -> bool:
        """Allow a change only if the previous change is committed, and an entry of this term is committed too.

        Without the second condition, two leaders can create configurations with disjoint majorities (Ongaro, raft-dev,
        2015).
        """
        return not self._membership.is_joint and self.last_change_committed() and self.has_committed_in_term()

    def last_change_committed(self) -> bool:
        return self._membership.last_config_index() <= self._commitment.commit

    def has_committed_in_term(self) -> bool:
        return self._commitment.has_committed_in_term()

    def is_caught_up(self, server: str) -> bool:
        """Return whether a learner may vote, and holds all entries that the leader had one election timeout ago."""
        progress = self._node.replication.progress.get(server)
        if progress is None or not self._last_index_samples:
            return False
        _, earlier_last_index = self._last_index_samples[0]
        return progress.match >= earlier_last_index and self.knows_its_disk_is_listed(server, progress.match)

    def knows_its_disk_is_listed(self, server: str, match: int) -> bool:
        """A server with a new disk denies every vote until its own log has a configuration that lists the disk.

        As a voter it would raise the quorum without helping to elect, so one more failure could stop the group.
        """
        generation = dict(self._membership.disk_generations).get(server, 0)
        return not generation or self._membership.generation_at(server, match) == generation

    def sample_for_catch_up(self) -> None:
        """Sample the last log index for `is_caught_up`. Every heartbeat calls this."""
        samples = self._last_index_samples
        if len(samples) == 1 and samples[0][1] == self._log.last:  # the only sample is still current
            return
        now = self._node.monotonic()
        samples.append((now, self._log.last))
        window = self._node.settings.election_timeout[0]  # the minimum timeout
        while len(samples) > 1 and samples[1][0] <= now - window:
            samples.popleft()

    def reset(self) -> None:
        self._last_index_samples.clear()
        self._operator = None

    def on_committed(self) -> None:
        """Update replication after a configuration commits. The leader steps down if it is no longer a voter."""
        self._membership.on_config_committed()
        election = self._node.election
        if not election.is_leader():
            return
        self._node.replication.update_followers()
        if self._node.name not in self._membership.voters and self.last_change_committed():
            election.step_down(STEP_DOWN_REMOVED)

    def committed_members(self) -> Members:
        return self.report_members(self._commitment.commit)

    def report_members(self, index: int) -> Members:
        """Return the members at `index` for an operator, and emit an event for the checks."""
        node, configuration = self._node, self._membership.config_at(index)
        node.emit(MembersReported(node.hard_state.term, index, self._log.chain_hash_at(index)))
        return Members(servers_in(configuration.voters), configuration.learners)

    def reply_to_operator(self, entry: Entry) -> None:
        caller = self._node.proposals.pop_waiter(entry.index, entry.term)
        if AND in self._membership.config_at(entry.index).voters:
            self._operator = caller
        elif caller is not None:
            self._node.reply(caller, self.report_members(entry.index))

    def emit_appended(self, entry: Entry) -> None:
        node, index = self._node, entry.index
        configuration = self._membership.config_at(index)
        chain = self._log.chain_hash_at(index)
        node.emit(ConfigAppended(node.hard_state.term, index, chain, configuration.voters, configuration.learners))

    # Joint consensus (Raft paper, section 6; dissertation, 4.3): C_old, then C_old,new, then C_new.

    def replace_voters(self, caller: Caller, request: ReplaceVoters) -> Members | NotNow | None:
        """Propose the joint configuration. The operator gets a reply when the new one is committed."""
        current, new = self._membership, tuple(sorted(set(request.voters)))
        if not self.may_change():
            return NotNow(CHANGE_PENDING)
        if new == current.voters:
            return self.repropose_current(caller)
        if len(new) < min(self._node.settings.voters_min, len(current.voters)):
            return NotNow(TOO_FEW_VOTERS)
        for server in (server for server in new if server not in current.voters):
            if server not in current.learners:
                return NotNow(f"{server} is no learner")
            if not self.is_caught_up(server):
                return NotNow(f"{server} {LAGS}")
        learners = tuple(learner for learner in current.learners if learner not in new)
        joint = Configuration(self.joint_voters(current.voters, new), learners, current.disk_generations)
        self._node.proposals.propose_configuration(caller, encode_configuration(joint))
        return None

    def joint_voters(self, old: tuple[str, ...], new: tuple[str, ...]) -> tuple[str, ...]:
        return (*old, AND, *new)

    def may_leave_joint(self) -> bool:
        return self.last_change_committed() and self.has_committed_in_term()

    def after_joint(self) -> Configuration:
        current = self._membership
        return Configuration(halves(current.voters)[1], current.learners, current.disk_generations)

    def leave_joint(self) -> None:
        """Append the new configuration once the joint one is committed. Any leader does this, not only the first."""
        node = self._node
        if not (node.election.is_leader() and self.may_leave_joint()):
            return
        entry = Entry(
            self._log.last + 1, node.hard_state.term, CONFIG, payload=encode_configuration(self.after_joint())
        )
        if self._operator is not None:
            node.proposals.add_waiter(entry, self._operator)
        self._operator = None
        node.replication.append(entry)


def with_server(names: tuple[str, ...], server: str) -> tuple[str, ...]:
    return tuple(sorted((*names, server)))


def without_server(names: tuple[str, ...], server: str) -> tuple[str, ...]:
    return tuple(name for name in names if name != server)
