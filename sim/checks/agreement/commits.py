"""Checks that all nodes commit one growing log, and apply only committed entries.

A check sees only the events of honest nodes.
"""

from dataclasses import dataclass

from sim.checks.agreement.base import ConsensusInvariant
from sim.checks.agreement.events import Appended, Applied, Committed, Snapshot, Truncated
from sim.checks.agreement.log_tree import LOG_EVENTS, ServerLogs
from sim.checks.check import sees
from sim.checks.formatting import format_value, node_and_time
from sim.world.message import Emitted


@dataclass(frozen=True, slots=True)
class _Prefix:
    """A log prefix that ends at `index`, and the event that reported it."""

    index: int
    digest: bytes  # a hash of the whole prefix
    log: int | None  # the prefix's id in the tree of all logs, or None if no log contained the prefix
    emitted: Emitted


class _CommittedLog:
    """The longest committed prefix so far, and the first commit at each index."""

    def __init__(self) -> None:
        self.logs = ServerLogs()
        self._longest: _Prefix | None = None
        self._first_commit_at: dict[int, _Prefix] = {}

    def prefix(self, emitted: Emitted, index: int, digest: bytes) -> _Prefix:
        return _Prefix(index, digest, self.logs.find_prefix(emitted, index, digest), emitted)

    def conflict(self, prefix: _Prefix) -> tuple[bytes, Emitted] | None:
        """Find an earlier commit that conflicts with the prefix. Return its (digest, event), or None."""
        first = self._first_commit_at.get(prefix.index)
        if first is not None and first.digest != prefix.digest:
            return first.digest, first.emitted
        longest, tree = self._longest, self.logs.tree
        if longest is None or longest.log is None or prefix.log is None:
            return None
        shorter, longer = (prefix, longest) if prefix.index <= longest.index else (longest, prefix)
        assert shorter.log is not None, "both were found"
        assert longer.log is not None, "both were found"
        held = tree.prefix(longer.log, shorter.index)
        if held is None or tree.are_equal(held, shorter.log):
            return None
        return tree.digest[held if longer is longest else shorter.log], longest.emitted

    def can_compare(self, prefix: _Prefix, own_commit: _Prefix | None) -> bool:
        """Return whether enough is known to compare the prefix with all earlier commits.

        `own_commit` is the longest prefix that the same node had committed before.
        """
        longest = self._longest
        if prefix.index in self._first_commit_at or longest is None:
            return True
        if prefix.log is None or longest.log is None:
            return own_commit is not None and own_commit.index == longest.index < prefix.index
        shorter, longer = sorted((prefix, longest), key=lambda commit: commit.index)
        assert longer.log is not None, "both were found"
        return self.logs.tree.prefix(longer.log, shorter.index) is not None

    def extend(self, prefix: _Prefix) -> None:
        self._first_commit_at.setdefault(prefix.index, prefix)
        if self._longest is None or (
            prefix.index > self._longest.index and (prefix.log is not None or self._longest.log is None)
        ):
            self._longest = prefix


class CommitStable(ConsensusInvariant):
    """All nodes commit prefixes of one log. A node must not truncate or overwrite an entry that it has committed.

    With `volatile`, a restart may reset a node's commit index, but must not change the entries.
    """

    name = "commit-stable"
    required_events = (Committed,)
    claim = "nothing that was committed changed"

    def __init__(
        self, *, volatile: bool = False, byzantine: frozenset[str] | None = None, f: int | None = None
    ) -> None:
        super().__init__(byzantine=byzantine, f=f)
        self._volatile = volatile
        self._committed = _CommittedLog()
        self._longest_commit_by_node: dict[str, _Prefix] = {}  # survives restarts
        self._last_commit_by_node: dict[str, _Prefix] = {}

    @sees(Truncated)
    def _on_truncated(self, emitted: Emitted[Truncated]) -> None:
        own_commit = self._longest_commit_by_node.get(emitted.node)
        if own_commit is not None and emitted.event.first <= own_commit.index:
            self.report_violation(
                emitted,
                f"{node_and_time(emitted)} cut its log from index {emitted.event.first} on, but "
                f"{node_and_time(own_commit.emitted)} had committed up to {own_commit.index}",
                own_commit.emitted,
                variant="truncated",
            )

    @sees(Appended)
    def _on_appended(self, emitted: Emitted[Appended]) -> None:
        own_commit = self._longest_commit_by_node.get(emitted.node)
        if own_commit is not None and emitted.event.index <= own_commit.index:
            self._check_overwrite(emitted, own_commit)

    @sees(*LOG_EVENTS)
    def _on_log_event(self, emitted: Emitted) -> None:
        self._committed.logs.update(emitted)

    def _check_overwrite(self, emitted: Emitted[Appended], own_commit: _Prefix) -> None:
        event = emitted.event
        tree = self._committed.logs.tree
        held = None if own_commit.log is None else tree.prefix(own_commit.log, event.index)
        digest = own_commit.digest if event.index == own_commit.index else None if held is None else tree.digest[held]
        if digest is not None and digest != event.digest:
            self.report_violation(
                emitted,
                f"{node_and_time(emitted)} put {format_value(event.digest)} at index {event.index} of its log in "
                f"place of {format_value(digest)}, "
                f"but {node_and_time(own_commit.emitted)} had committed up to {own_commit.index}",
                own_commit.emitted,
                variant="overwritten",
            )

    @sees(Committed)
    def _on_committed(self, emitted: Emitted[Committed]) -> None:
        event, own_commit = emitted.event, self._longest_commit_by_node.get(emitted.node)
        prefix = self._committed.prefix(emitted, event.index, event.digest)
        last = self._last_commit_by_node.get(emitted.node)
        self._last_commit_by_node[emitted.node] = prefix
        reset_by_restart = last is not None and last.emitted.incarnation != emitted.incarnation and self._volatile
        if last is not None and event.index < last.index and not reset_by_restart:
            sentence = (
                f"{node_and_time(emitted)} fell back to commit {event.index}; {node_and_time(last.emitted)} had "
                f"committed {last.index}"
            )
            self.report_violation(emitted, sentence, last.emitted, variant="index-decreased")
        conflict = self._committed.conflict(prefix)
        if conflict is not None:
            other, other_commit = conflict
            self.report_violation(
                emitted,
                f"at or before index {event.index} the committed logs differ: {node_and_time(other_commit)} had "
                f"committed {format_value(other)}, {node_and_time(emitted)} {format_value(event.digest)}",
                other_commit,
                variant="diverged",
            )
        elif not self._committed.can_compare(prefix, own_commit):
            self.report_unknown(
                f"{node_and_time(emitted)} committed up to {event.index}; no event reported those entries"
            )
        self._committed.extend(prefix)
        if own_commit is None or own_commit.index <= prefix.index:
            self._longest_commit_by_node[emitted.node] = prefix


class AppliedCommitted(ConsensusInvariant):
    """A node applies only committed entries, up to the index of its own latest commit or snapshot."""

    name = "applied-committed"
    required_events = (Applied,)
    claim = "no node applied more than it had committed"

    def __init__(self, *, byzantine: frozenset[str] | None = None, f: int | None = None) -> None:
        super().__init__(byzantine=byzantine, f=f)
        self._committed = _CommittedLog()
        self._commit_indices: dict[str, int] = {}  # node -> its highest commit index so far; survives restarts

    @sees(*LOG_EVENTS)
    def _on_log_event(self, emitted: Emitted) -> None:
        self._committed.logs.update(emitted)

    @sees(Committed, Snapshot)
    def _on_commit_index(self, emitted: Emitted[Committed | Snapshot]) -> None:
        self._commit_indices[emitted.node] = max(self._commit_indices.get(emitted.node, 0), emitted.event.index)

    @sees(Committed)
    def _on_committed(self, emitted: Emitted[Committed]) -> None:
        prefix = self._committed.prefix(emitted, emitted.event.index, emitted.event.digest)
        if self._committed.conflict(prefix) is None:
            self._committed.extend(prefix)

    @sees(Applied)
    def _on_applied(self, emitted: Emitted[Applied]) -> None:
        event, commit_index = emitted.event, self._commit_indices.get(emitted.node, 0)
        action = f"{node_and_time(emitted)} applied {format_value(event.digest)} at index {event.index}"
        if event.index > commit_index:
            self.report_violation(
                emitted, f"{action}, knowing of commits only up to {commit_index}", variant="uncommitted"
            )
            return
        conflict = self._committed.conflict(self._committed.prefix(emitted, event.index, event.digest))
        if conflict is not None:
            other, other_commit = conflict
            self.report_violation(
                emitted,
                f"{action}, but {node_and_time(other_commit)} had committed {format_value(other)} at or before that",
                other_commit,
                variant="different-entry",
            )
