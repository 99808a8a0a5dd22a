"""Checks Log Matching: two logs with the same term at an index are equal up to that index (Raft, section 5.3).

A check sees only the events of honest nodes.
"""

from bisect import bisect_left

from sim.checks.agreement.base import ConsensusInvariant
from sim.checks.agreement.events import Appended, Recovered
from sim.checks.agreement.log_tree import LOG_EVENTS, LogTree, ServerLogs
from sim.checks.check import sees
from sim.checks.formatting import node_and_time
from sim.world.message import Emitted


class LogMatching(ConsensusInvariant):
    """An index and a term identify one log prefix, on all nodes and at all times.

    The check compares prefixes entry by entry. A log might begin with a snapshot of unknown content. The check then
    compares digests instead.
    """

    name = "log-matching"
    required_events = (Appended,)
    claim = "one index and term never named two prefixes"

    def __init__(self, *, byzantine: frozenset[str] | None = None, f: int | None = None) -> None:
        super().__init__(byzantine=byzantine, f=f)
        self._logs = ServerLogs()  # holds the logs of all nodes in one prefix tree; a `log` below is an id in that tree
        self._first_seen: dict[tuple[int, int], tuple[int, Emitted]] = {}

    @sees(*LOG_EVENTS)
    def _on_log_event(self, emitted: Emitted) -> None:
        self._logs.update(emitted)

    @sees(Appended)
    def _on_appended(self, emitted: Emitted[Appended]) -> None:
        log = self._logs.current_log(emitted)
        if log is not None:
            self._compare(emitted, emitted.event.index, emitted.event.term, log)

    @sees(Recovered)
    def _on_recovered(self, emitted: Emitted[Recovered]) -> None:
        event, log = emitted.event, self._logs.current_log(emitted)
        if log is None:
            return
        for index, (term, _) in enumerate(event.entries, event.index - len(event.entries) + 1):
            prefix = self._logs.tree.prefix(log, index)
            if prefix is not None:
                self._compare(emitted, index, term, prefix)

    def _compare(self, emitted: Emitted, index: int, term: int, log: int) -> None:
        first_log, first = self._first_seen.setdefault((index, term), (log, emitted))
        tree = self._logs.tree
        if not tree.are_equal(first_log, log):
            shared = f"two logs have an entry of index {index} and term {term} but differ"
            self.report_violation(emitted, f"{shared} {self._format_difference(first, emitted, first_log, log)}", first)
        elif tree.is_fully_known(log) and not tree.is_fully_known(first_log):
            self._first_seen[index, term] = (log, emitted)

    def _format_difference(self, first: Emitted, emitted: Emitted, first_log: int, log: int) -> str:
        tree = self._logs.tree
        fork = first_differing_index(tree, first_log, log, tree.last_index[log])
        where = "at" if tree.is_fully_known(first_log) and tree.is_fully_known(log) else "at or before"
        left, right = tree.prefix(first_log, fork), tree.prefix(log, fork)
        assert left is not None, "a log is known where it was compared"
        assert right is not None, "a log is known where it was compared"
        return (
            f"{where} index {fork}: {node_and_time(first)} held {tree.format_entry(left)} there, "
            f"{node_and_time(emitted)} {tree.format_entry(right)}"
        )


def first_differing_index(tree: LogTree, left: int, right: int, index: int) -> int:
    """Return the first index at which two logs are known to differ. They must differ at `index`."""

    def differ(at: int) -> bool:
        left_prefix, right_prefix = tree.prefix(left, at), tree.prefix(right, at)
        return left_prefix is not None and right_prefix is not None and not tree.are_equal(left_prefix, right_prefix)

    return bisect_left(range(index), True, key=differ)
