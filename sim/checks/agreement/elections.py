"""Checks Election Safety and Leader Completeness (Raft paper, 2014, figure 3).

A check sees only the events of honest nodes.
"""

from bisect import bisect_left, bisect_right
from dataclasses import dataclass

from sim.checks.agreement.base import ConsensusInvariant
from sim.checks.agreement.events import Committed, Elected
from sim.checks.agreement.log_tree import LOG_EVENTS, ServerLogs
from sim.checks.check import sees
from sim.checks.formatting import format_value, node_and_time
from sim.world.message import Emitted


class ElectionSafety(ConsensusInvariant):
    """At most one node leads a term, over the whole run and not only at one instant (section 5.2)."""

    name = "election-safety"
    required_events = (Elected,)
    claim = "no term had two leaders"

    def __init__(self, *, byzantine: frozenset[str] | None = None, f: int | None = None) -> None:
        super().__init__(byzantine=byzantine, f=f)
        self._leaders: dict[int, Emitted] = {}

    @sees(Elected)
    def _on_elected(self, emitted: Emitted[Elected]) -> None:
        event = emitted.event
        first = self._leaders.setdefault(event.term, emitted)
        if first.node != emitted.node:
            self.report_violation(
                emitted,
                f"term {event.term} has two leaders: {node_and_time(first)} and {node_and_time(emitted)}",
                first,
            )


@dataclass(frozen=True, slots=True)
class _LogAtTerm:
    """A commit or an election in `term`. `log` is the committed prefix, or the new leader's log."""

    term: int
    index: int
    log: int  # an id in the prefix tree that holds the logs of all nodes
    emitted: Emitted


class LeaderCompleteness(ConsensusInvariant):
    """An entry that is committed in a term is in the log of the leader of every later term (section 5.4).

    For each term in which the committed log grew, the check keeps the longest prefix committed in that term. It also
    keeps the forks: commits that conflict with those prefixes. A new leader's log must contain the longest prefix from
    earlier terms, and every fork from earlier terms.
    """

    name = "leader-completeness"
    required_events = (Elected,)
    claim = "every leader held what had been committed before its term"

    def __init__(self, *, byzantine: frozenset[str] | None = None, f: int | None = None) -> None:
        super().__init__(byzantine=byzantine, f=f)
        self._logs = ServerLogs()
        self._terms: list[int] = []  # the term of each item of `_longest_commits`, ascending
        self._longest_commits: list[_LogAtTerm] = []
        self._forks: list[_LogAtTerm] = []
        self._elections: list[_LogAtTerm] = []  # sorted by term

    @sees(*LOG_EVENTS)
    def _on_log_event(self, emitted: Emitted) -> None:
        self._logs.update(emitted)

    @sees(Elected)
    def _on_elected(self, emitted: Emitted[Elected]) -> None:
        log = self._logs.current_log(emitted)
        if log is None:
            self.report_unknown(f"{node_and_time(emitted)} was elected after a restart without emitting Recovered")
        else:
            self._elect(_LogAtTerm(emitted.event.term, self._logs.tree.last_index[log], log, emitted))

    @sees(Committed)
    def _on_committed(self, emitted: Emitted[Committed]) -> None:
        event = emitted.event
        log = self._logs.find_prefix(emitted, event.index, event.digest)
        if log is None:
            self.report_unknown(
                f"{node_and_time(emitted)} committed {format_value(event.digest)} at index {event.index}, which no "
                "log held"
            )
        else:
            self._commit(_LogAtTerm(event.term, event.index, log, emitted))

    def _elect(self, election: _LogAtTerm) -> None:
        self._elections.insert(bisect_right(self._elections, election.term, key=lambda other: other.term), election)
        position = bisect_left(self._terms, election.term)
        if position:
            self._check_leader_has_commit(election, election, self._longest_commits[position - 1])
        for fork in self._forks:
            if fork.term < election.term:
                self._check_leader_has_commit(election, election, fork)

    def _commit(self, commit: _LogAtTerm) -> None:
        already_known = self._merge_commit(commit)
        if already_known:
            return
        for election in self._elections[bisect_right(self._elections, commit.term, key=lambda other: other.term) :]:
            self._check_leader_has_commit(commit, election, commit)

    def _merge_commit(self, commit: _LogAtTerm) -> bool:
        """Record a commit. Return True if it adds nothing, because a known prefix already contains it."""
        position = bisect_right(self._terms, commit.term)
        if position and self._longest_commits[position - 1].index >= commit.index:
            if self._contains(self._longest_commits[position - 1], commit):
                return True
            self._forks.append(commit)
            return False
        first = position - 1 if position and self._terms[position - 1] == commit.term else position
        last = first
        while last < len(self._longest_commits) and self._longest_commits[last].index <= commit.index:
            if not self._contains(commit, self._longest_commits[last]):
                self._forks.append(self._longest_commits[last])
            last += 1
        self._longest_commits[first:last], self._terms[first:last] = [commit], [commit.term]
        return False

    def _contains(self, longer: _LogAtTerm, shorter: _LogAtTerm) -> bool:
        prefix = self._logs.tree.prefix(longer.log, shorter.index)
        return prefix is not None and self._logs.tree.are_equal(prefix, shorter.log)

    def _check_leader_has_commit(self, later: _LogAtTerm, election: _LogAtTerm, commit: _LogAtTerm) -> None:
        """Check that the elected leader's log contains the commit. `later` is the later of the two events."""
        if election.index >= commit.index:
            held = self._logs.tree.prefix(election.log, commit.index)
            if held is None:
                self.report_unknown(
                    f"it is not known what {node_and_time(election.emitted)} held at index {commit.index} when elected"
                )
                return
            if self._logs.tree.are_equal(held, commit.log):
                return
            leader_log = f"with {format_value(self._logs.tree.digest[held])} there"
        else:
            leader_log = f"with a log that ends at {election.index}"
        digest = self._logs.tree.digest[commit.log]
        self.report_violation(
            later.emitted,
            f"{node_and_time(commit.emitted)} committed {format_value(digest)} at index {commit.index} in term "
            f"{commit.term}; {node_and_time(election.emitted)} became leader of term {election.term} {leader_log}",
            commit.emitted,
            election.emitted,
        )
