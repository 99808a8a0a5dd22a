"""Checks that a Raft group makes progress in the settle phase, the end of a run in which all faults are healed.

The check assumes PreVote, CheckQuorum, and a connected majority with delays well below the election timeout.
"""

from functools import cached_property
from operator import attrgetter

from models.raft.events import (
    BecameLeader,
    ChangeAbandoned,
    Committed,
    ConfigAppended,
    Denied,
    DiskListed,
    DiskReplaced,
    HardStateSaved,
    Recovered,
    SnapshotInstalled,
    SteppedDown,
    TimeoutNowObeyed,
    TransferStarted,
)
from models.raft.invariants.base import LogInvariant, has_majority
from models.raft.invariants.logs import DurableLogs, VotersAndLearners
from models.raft.invariants.replaced_disks import NewDisks
from models.raft.invariants.starvation import find_starvation
from models.raft.protocol.election import DENIAL_LEADER_ACTIVE
from models.raft.protocol.membership import CHANGE_PENDING, LAGS, STEP_DOWN_REMOVED
from models.raft.protocol.messages import AND, servers_in
from models.raft.settings import Settings
from sim import Emitted, RunRecord, format_ns
from sim.invariants import LivenessCheck, node_and_time, sees

RECOVERY_TIMEOUTS = 10
"""The group must recover within this multiple of the maximum election timeout."""
STABLE_TIMEOUTS = 5
"""After the recovery, the leader must stay in office for this multiple of the minimum election timeout."""


class Liveness(LogInvariant, LivenessCheck):
    """After healing, the leader is stable, every client is served, every member catches up, and changes end."""

    def __init__(
        self, settings: Settings, logs: DurableLogs, initial_config: VotersAndLearners, client_timeout_ns: int
    ) -> None:
        super().__init__(logs)
        timeout_min, timeout_max = settings.election_timeout
        self._recovery_ns = RECOVERY_TIMEOUTS * timeout_max
        self.settle_needed_ns = self._recovery_ns + STABLE_TIMEOUTS * timeout_min
        self.claim = f"the group recovered within {format_ns(self._recovery_ns)} of healing and stayed stable"
        self._unreachable = settings.outside  # servers that are permanently cut off from the majority
        self._client_timeout_ns = client_timeout_ns
        self._initial_config = initial_config
        self._unplanned_elections: list[Emitted] = []
        self._ended_by_operator: int | None = None  # a term; the next election after it is planned
        self._planned_election: Emitted[BecameLeader] | None = None  # the last one
        self._rivalry_ns = timeout_max
        self._transfer_terms: set[int] = set()
        self._terms: dict[str, int] = {}  # by server
        self._terms_of_added: set[int] = set()  # those that were above the leader's when it added their server
        self._changes: dict[bytes, Emitted[ConfigAppended]] = {}  # by chain, from the leader that appended each
        self._abandoned: list[Emitted[ChangeAbandoned]] = []
        self._last_denial: Emitted[Denied] | None = None
        self._new_disks = NewDisks()

    @sees(DiskReplaced, DiskListed)
    def on_disk(self, disk: Emitted[DiskReplaced | DiskListed]) -> None:
        self._new_disks.update(disk)

    @sees(BecameLeader)
    def on_election(self, election: Emitted[BecameLeader]) -> None:
        self._terms_of_added.discard(election.event.term)
        if self._ended_by_operator is not None and self._ended_by_operator < election.event.term:
            self._ended_by_operator, self._planned_election = None, election
        else:
            self._unplanned_elections.append(election)

    @sees(TransferStarted)
    def on_transfer(self, transfer: Emitted[TransferStarted]) -> None:
        self._transfer_terms.add(transfer.event.term)

    @sees(TimeoutNowObeyed)
    def on_takeover(self, takeover: Emitted[TimeoutNowObeyed]) -> None:
        """A transfer explains an election only if its target has campaigned."""
        if takeover.event.term in self._transfer_terms:
            self._ended_by_operator = takeover.event.term

    @sees(HardStateSaved, Recovered)
    def on_term(self, saved: Emitted[HardStateSaved | Recovered]) -> None:
        self._terms[saved.node] = saved.event.term

    @sees(ConfigAppended)
    def on_change(self, change: Emitted[ConfigAppended]) -> None:
        """A server that returns with a higher term deposes the leader with its first reply."""
        event = change.event
        if self._changes.setdefault(event.chain, change) is change:
            voters, learners = self._logs.newest_config(change.node, self._initial_config, before=event.index)
            terms = (self._terms.get(server, 0) for server in event.learners if server not in (*voters, *learners))
            self._terms_of_added.update(term for term in terms if term > event.term)

    @sees(ChangeAbandoned)
    def on_abandoned(self, abandoned: Emitted[ChangeAbandoned]) -> None:
        self._abandoned.append(abandoned)

    @sees(SteppedDown)
    def on_step_down(self, step_down: Emitted[SteppedDown]) -> None:
        if step_down.event.why == STEP_DOWN_REMOVED:
            self._ended_by_operator = step_down.event.term
        elif step_down.event.term in self._terms_of_added or self._yields_to_rival(step_down):
            self._ended_by_operator = step_down.event.term - 1

    def _yields_to_rival(self, step_down: Emitted[SteppedDown]) -> bool:
        """The winner of a planned election may meet the higher term of a rival that campaigned at the same time."""
        won = self._planned_election
        if won is None or won.node != step_down.node:
            return False
        return step_down.event.term > won.event.term and step_down.t_ns - won.t_ns < self._rivalry_ns

    @sees(Denied)
    def on_denial(self, denial: Emitted[Denied]) -> None:
        if denial.event.why != DENIAL_LEADER_ACTIVE:  # denying a vote while a leader is active is normal
            self._last_denial = denial

    def after_settle(self, record: RunRecord) -> None:
        if self._has_lost_majority_with_disks(record):
            self.not_judged("too many voters have lost their disks, or stay down")
            return
        healed = record.settle_ns
        stable_from, stable_until = healed + self._recovery_ns, healed + self.settle_needed_ns
        for election in self._unplanned_elections:
            if stable_from < election.t_ns <= stable_until:
                sentence = (
                    f"{node_and_time(election)} became leader, though everything healed at {format_ns(healed)} "
                    f"and the group had to be stable from {format_ns(stable_from)} on"
                )
                self._report(record, election, sentence, variant="leader-changed")
        if starvation := find_starvation(record, healed, self._client_timeout_ns, limit=self._recovery_ns):
            self._report(record, *starvation, variant="client-starved")
        self._check_caught_up(record, stable_from, stable_until)
        self._check_changes_end(record)

    def _has_lost_majority_with_disks(self, record: RunRecord) -> bool:
        """A voter with a new disk counts for nothing, and only a majority of the others can add it again.

        That holds for the committed configuration, and for an uncommitted one, which takes effect all the same. Once a
        leader has added the new disk, the wipe explains nothing: the leader must not promote a server that cannot vote.
        Until the promotion, the group has one voter fewer to lose.
        """
        logs, commit = self._logs, max(self._commit_indices(record.end_ns).values(), default=0)
        wiped = {server for server in record.servers if self._is_ignored(server)}
        able = {*record.servers} - {*wiped, *record.down, *self._unreachable}
        configs = [logs.newest_config(self._furthest, self._initial_config, before=commit + 1)]
        configs += [config for server in able for index, config in logs.config_entries(server) if index > commit]
        return self._new_disks.exist and any(not has_majority(able, voters) for voters, _ in configs)

    def _is_ignored(self, server: str) -> bool:
        """A leader ignores a member with a new disk until it has added that disk. Then the member must catch up."""
        return not self._logs.may_vote(server) and not self._new_disks.has_rejoined(server)

    def _check_changes_end(self, record: RunRecord) -> None:
        """No configuration stays joint, and an operator gives up only for a lasting reason or behind other changes."""
        for index, (voters, _) in self._logs.config_entries(self._furthest)[-1:]:
            joint = self._changes.get(self._logs.by_server[self._furthest].chains[index])
            if AND in voters and joint and max(joint.t_ns, record.settle_ns) + self._recovery_ns <= record.end_ns:
                sentence = f"the joint configuration that {node_and_time(joint)} appended was never left"
                self.report_violation(record.end_ns, sentence, joint, variant="change-stuck")
        absent = {*record.down, *self._unreachable, *self._logs.servers_too_damaged_to_start(record)}
        able = (server for server in record.servers if server not in absent and not self._is_ignored(server))
        passing = {"", CHANGE_PENDING, *(f"{server} {LAGS}" for server in able)}
        for abandoned in self._abandoned:
            event = abandoned.event
            since = abandoned.t_ns - event.waited_ns
            is_overdue = (
                abandoned.t_ns >= record.settle_ns + self._recovery_ns and 2 * event.waited_ns >= self._recovery_ns
            )
            is_contended = any(since <= change.t_ns <= abandoned.t_ns for change in self._changes.values())
            if is_overdue and event.why in passing and not is_contended:
                sentence = f"{node_and_time(abandoned)} gave up {event.request} after {format_ns(event.waited_ns)}"
                self._report(record, abandoned, f"{sentence}: {event.why or 'no leader replied'}", variant="unanswered")

    def _check_caught_up(self, record: RunRecord, stable_from: int, stable_until: int) -> None:
        # `record.down` lists the servers that a fault keeps down.
        exempt = {*record.down, *self._unreachable}
        damaged = self._logs.servers_too_damaged_to_start(record)
        damaged |= {server for server in record.servers if self._is_ignored(server)}
        target = max(self._commit_indices(stable_from).values(), default=0)
        reached = self._commit_indices(stable_until)
        for server in self._members_since(record.settle_ns):
            index = reached.get(server, 0)
            if index < target and server not in exempt and not self.excused(server in damaged):
                sentence = (
                    f"{server} had committed up to {index} at {format_ns(stable_until)}; "
                    f"the group had reached {target} at {format_ns(stable_from)}"
                )
                self._report(record, stable_until, sentence, variant="member-behind")

    def _commit_indices(self, t_ns: int) -> dict[str, int]:
        """Return the highest commit index that each server had reached by a time."""
        return {commit.node: commit.event.index for commit in self._commits_by_index if commit.t_ns <= t_ns}

    @cached_property
    def _commits_by_index(self) -> list[Emitted[Committed | SnapshotInstalled]]:
        """All commits of the finished run. They are sorted by index, and from latest to earliest within an index."""
        return sorted(self._logs.commits, key=attrgetter("event.index"), reverse=True)[::-1]

    @cached_property
    def _furthest(self) -> str:
        """The server that first reached the highest commit index, or else another whose disk still has that entry."""
        for commit in reversed(self._commits_by_index):
            for server in (commit.node, *self._logs.by_server):
                if self._logs.by_server[server].chain_hash_at(commit.event.index) == commit.event.chain:
                    return server
        return ""

    def _members_since(self, since_ns: int) -> list[str]:
        """Return the servers that are in every configuration from `since_ns` on."""
        since_index = max(self._commit_indices(since_ns).values(), default=0)
        furthest = self._furthest
        configs = [self._logs.newest_config(furthest, self._initial_config, before=since_index + 1)]
        configs += [config for index, config in self._logs.config_entries(furthest) if index > since_index]
        first, *later = [{*servers_in(voters), *learners} for voters, learners in configs]
        return sorted(first.intersection(*later))

    def _report(self, record: RunRecord, event_or_ns: Emitted | int, sentence: str, *, variant: str) -> None:
        """Report a violation. Mention the last denied vote, unless a log changed after that denial."""
        denial = self._last_denial
        if denial is None or denial.t_ns < record.settle_ns or denial.record < self._logs.last_change_position:
            self.report_violation(event_or_ns, sentence, variant=variant)
            return
        event = denial.event
        kind = "pre-vote" if event.pre else "vote"
        sentence += f"; finally {node_and_time(denial)} refused {event.to} a {kind} for term {event.asked}: {event.why}"
        self.report_violation(event_or_ns, sentence, denial, variant=variant)
