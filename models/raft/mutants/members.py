"""Planted bugs in Raft's membership changes, leases and transfers. Each class overrides one rule of a server.

`replaces` names the component, `breaks` lists the checks that can catch the bug, and `scenario` exposes it.
"""

from typing_extensions import override

from models.raft.mutants.catalogue import EARLIER_VERSION, MUTANTS
from models.raft.protocol.election import Election
from models.raft.protocol.membership import ConfigChanges, Membership
from models.raft.protocol.messages import ChangeMembers, Configuration, Entry, Members, ReplaceVoters, servers_in
from models.raft.protocol.reads import Lease
from models.raft.protocol.transfer import LeadershipTransfer
from sim import Caller


@MUTANTS.add(
    "early-change",
    replaces="changes",
    breaks="config-one-by-one leader-completeness quorum-log",
    source="Ongaro, raft-dev, 2015; copycat #23, sorock #60, AxonIQ #120",
    scenario="mutants/early-change",
)
class EarlyChange(ConfigChanges):
    """Changes the group before it has committed anything in its term."""

    @override
    def has_committed_in_term(self) -> bool:
        return True


@MUTANTS.add(
    "told-early", replaces="changes", breaks="members-committed", source=EARLIER_VERSION, scenario="removal-told-early"
)
class ConfirmsChangeEarly(ConfigChanges):
    """Confirms a membership change before it is committed."""

    @override
    def repropose_current(self, caller: Caller) -> Members:
        return self.report_members(max(self._membership.last_config_index(), self._commitment.commit))


@MUTANTS.add(
    "trusts-operators", replaces="changes", breaks="enough-voters", source=EARLIER_VERSION, scenario="voters-min"
)
class TrustsOperators(ConfigChanges):
    """Leaves the minimum number of voters to the operators, who count at the same time."""

    @override
    def may_remove_voter(self, server: str) -> bool:
        return True


@MUTANTS.add(
    "two-changes",
    replaces="changes",
    breaks="config-one-by-one election-safety",
    source="dissertation, section 4.1",
    scenario="change-and-partition",
)
class TwoChanges(ConfigChanges):
    """Starts a membership change before the previous one is committed."""

    @override
    def last_change_committed(self) -> bool:
        return True


@MUTANTS.add(
    "change-at-commit",
    replaces="membership",
    breaks="leader-completeness election-safety quorum-log committed-stable campaign-eligibility",
    source="discussed in etcd #5004, #7625",
    scenario="mutants/change-at-commit",
)
class ChangeAtCommit(Membership):
    """Uses the committed configuration instead of the newest one in its log."""

    @override
    def current_config(self) -> Configuration:
        return self.config_at(self._node.commitment.commit)


@MUTANTS.add(
    "config-sticks",
    replaces="membership",
    breaks="campaign-eligibility config-one-by-one election-safety leader-completeness liveness quorum-log",
    source="camunda #57386",
    scenario="mutants/config-sticks",
)
class ConfigSticks(Membership):
    """Keeps a configuration whose entry was truncated."""

    @override
    def on_log_truncated(self) -> None:
        pass


@MUTANTS.add(
    "restart-old-config",
    replaces="membership",
    breaks="election-safety leader-completeness quorum-log liveness campaign-eligibility",
    source="camunda #57386",
    scenario="mutants/restart-old-config",
)
class RestartOldConfig(Membership):
    """Goes back to the configuration of the snapshot when it restarts."""

    @override
    def config_at_start(self) -> Configuration:
        return self._base_config


@MUTANTS.add(
    "learner-counts",
    replaces="membership",
    breaks="quorum-log leader-completeness committed-stable",
    source="derived from the dissertation, section 4.2.1",
    scenario="mutants/learner-counts",
)
class LearnerCounts(Membership):
    """Counts learners towards the commit quorum."""

    @override
    def servers_counted_for_commit(self) -> tuple[str, ...]:
        return (*self.voters, *self.learners)


@MUTANTS.add(
    "removed-never-stands",
    replaces="membership",
    breaks="liveness campaign-eligibility",
    source="an earlier version of this model; dissertation, section 4.2.2",
    scenario="remove-leader-of-two",
)
class RemovedNeverCampaigns(Membership):
    """Stops campaigning before its removal is committed."""

    @override
    def is_eligible_to_lead(self) -> bool:
        return self.is_voter


@MUTANTS.add(
    "asks-own-config",
    replaces="election",
    breaks="denial-justified liveness",
    source="camunda #57386; etcd campaign_learner_must_vote",
    scenario="mutants/asks-own-config",
)
class AsksOwnConfig(Election):
    """Denies votes to candidates that are not voters in its own configuration."""

    @override
    def accepts_candidate(self, source: str) -> bool:
        return source in self._membership.voters


@MUTANTS.add(
    "bold-lease",
    replaces="lease",
    breaks="one-lease read-fresh linearizable",
    source="tikv #964",
    scenario="mutants/bold-lease",
)
class LeaseIgnoresDrift(Lease):
    """Uses the full election timeout as the lease, ignoring clock drift."""

    @override
    def length(self) -> int:
        return self._settings.election_timeout[0]  # the minimum timeout


@MUTANTS.add(
    "lease-from-reply",
    replaces="lease",
    breaks="one-lease read-fresh linearizable",
    source="dissertation, section 6.4.1",
    scenario="mutants/lease-from-reply",
)
class LeaseFromReply(Lease):
    """Starts the lease when the replies arrive instead of when the heartbeat was sent."""

    @override
    def start_time(self, sent_at: int) -> int:
        return self._node.monotonic()


@MUTANTS.add(
    "lease-over-transfer",
    replaces="transfer",
    breaks="one-lease read-fresh linearizable",
    source="derived from the dissertation, sections 3.10 and 6.4.1",
    scenario="transfer-storm",
)
class LeaseOverTransfer(LeadershipTransfer):
    """Keeps its lease after it has sent TimeoutNow."""

    @override
    def end_lease(self) -> None:
        pass


@MUTANTS.add(
    "counts-new-disk",
    replaces="membership",
    breaks="match-index-correct read-fresh linearizable",
    source=EARLIER_VERSION,
    scenario="swarm-rejoin",
)
class CountsNewDisk(Membership):
    """Counts the replies of a server that has lost its disk, and with it its term."""

    @override
    def lists_disk(self, server: str, generation: int) -> bool:
        return True


@MUTANTS.add(
    "repeats-change", replaces="changes", breaks="changes-as-requested", source=EARLIER_VERSION, scenario="swarm-rejoin"
)
class RepeatsChange(ConfigChanges):
    """Executes a late copy of a request, whatever has changed since."""

    @override
    def is_outdated(self, request: ChangeMembers | ReplaceVoters) -> bool:
        return False


@MUTANTS.add(
    "change-unanswered",
    replaces="changes",
    breaks="changes-as-requested",
    source="a common mistake",
    scenario="swarm-joint",
)
class ChangeUnanswered(ConfigChanges):
    """Forgets the operator on the way from the joint configuration to the new one."""

    @override
    def reply_to_operator(self, entry: Entry) -> None:
        super().reply_to_operator(entry)
        self._operator = None


_JOINT = "Raft paper, section 6"


@MUTANTS.add("skips-joint", replaces="changes", breaks="config-one-by-one", source=_JOINT, scenario="swarm-joint")
class SkipsJoint(ConfigChanges):
    """Goes from the old voters straight to the new ones."""

    @override
    def joint_voters(self, old: tuple[str, ...], new: tuple[str, ...]) -> tuple[str, ...]:
        return new


@MUTANTS.add(
    "leaves-joint-early", replaces="changes", breaks="config-one-by-one", source=_JOINT, scenario="swarm-joint"
)
class LeavesJointEarly(ConfigChanges):
    """Appends the new configuration before the joint one is committed."""

    @override
    def may_leave_joint(self) -> bool:
        return self.has_committed_in_term()


@MUTANTS.add(
    "stays-joint", replaces="changes", breaks="changes-as-requested liveness", source=_JOINT, scenario="swarm-joint"
)
class StaysJoint(ConfigChanges):
    """Leaves a joint configuration only as the leader that appended it."""

    @override
    def may_leave_joint(self) -> bool:
        return super().may_leave_joint() and self._operator is not None


@MUTANTS.add("joint-old-commits", replaces="membership", breaks="quorum-log", source=_JOINT, scenario="swarm-joint")
class JointOldCommits(Membership):
    """Commits in a joint configuration with a majority of the old voters alone."""

    @override
    def halves_that_commit(self) -> tuple[tuple[str, ...], ...]:
        return super().halves_that_commit()[:1]


@MUTANTS.add(
    "joint-one-majority",
    replaces="membership",
    breaks="elected-by-quorum read-fresh",
    source=_JOINT,
    scenario="swarm-joint",
)
class JointOneMajority(Membership):
    """Counts votes in a joint configuration as one majority of all voters."""

    @override
    def halves_that_elect(self) -> tuple[tuple[str, ...], ...]:
        return (servers_in(self.voters),)


@MUTANTS.add(
    "promotes-unaware",
    replaces="changes",
    breaks="liveness",
    source=EARLIER_VERSION,
    scenario="mutants/promotes-unaware",
)
class PromotesUnaware(ConfigChanges):
    """Promotes a server with a new disk before it has the entry that lets it vote."""

    @override
    def knows_its_disk_is_listed(self, server: str, match: int) -> bool:
        return True


@MUTANTS.add(
    "joint-forgets-disks",
    replaces="changes",
    breaks="campaign-eligibility liveness",
    source=_JOINT,
    scenario="swarm-new-disks",
)
class JointForgetsDisks(ConfigChanges):
    """Leaves a joint configuration without its list of replaced disks."""

    @override
    def after_joint(self) -> Configuration:
        new = super().after_joint()
        return Configuration(new.voters, new.learners)
