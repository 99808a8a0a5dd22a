"""Reconstructs each server's log from its events, for the checks of replicated logs.

All logs share one prefix tree. Each tree node is one entry. The id of a log is the id of its last tree node.
"""

from sim.checks.agreement.events import Appended, Recovered, Snapshot, Truncated
from sim.checks.formatting import format_value
from sim.world.message import Emitted, Event

EMPTY_LOG = 0

UNKNOWN_TERM = -1
"""The term of an entry that no event reported."""

LOG_EVENTS: tuple[type[Event], ...] = (Appended, Truncated, Recovered, Snapshot)


class LogTree:
    """Entries with their index, term and prefix digest (a hash of the log up to the entry).

    A log is fully known if all entries back to index 1 are known. If a log starts with a snapshot, the entries inside
    the snapshot might be unknown.

    Each node has a jump pointer to an ancestor. The jump lengths follow the skew binary numbers (Myers 1983), so the
    ancestor at any index is found in O(log n) steps.
    """

    def __init__(self) -> None:
        self.last_index = [0]
        self.term = [0]
        self.digest = [b""]
        self._root = [EMPTY_LOG]  # EMPTY_LOG for a fully known log, otherwise the first known entry
        self._parent = [EMPTY_LOG]
        self._jump = [EMPTY_LOG]
        self._child: dict[tuple[int, int, bytes], int] = {}
        self._by_digest: dict[tuple[int, bytes], int] = {}

    def append(self, parent: int | None, index: int, term: int, digest: bytes) -> int:
        """Return the log `parent` plus one entry. `parent` is None if the preceding entries are unknown."""
        if parent is None or not self.is_fully_known(parent):
            known = self._by_digest.get((index, digest))
            if known is not None and (
                parent is None or (self.is_fully_known(known) and self._matches_at_root(parent, known))
            ):
                return known
        if parent is None:
            return self._add(len(self.last_index), index, term, digest)
        node = self._child.get((parent, term, digest))
        if node is None:
            node = self._child[parent, term, digest] = self._add(parent, index, term, digest)
        return node

    def _add(self, parent: int, index: int, term: int, digest: bytes) -> int:
        node = len(self.last_index)
        root = parent == node
        self.last_index.append(index)
        self.term.append(term)
        self.digest.append(digest)
        self._root.append(node if root else self._root[parent])
        self._parent.append(parent)
        self._jump.append(node if root else self._jump_over(parent))
        known = self._by_digest.setdefault((index, digest), node)
        if self.is_fully_known(node) and not self.is_fully_known(known):
            self._by_digest[index, digest] = node
        return node

    def _jump_over(self, parent: int) -> int:
        near = self._jump[parent]
        far = self._jump[near]
        even = self.last_index[parent] - self.last_index[near] == self.last_index[near] - self.last_index[far]
        return far if even else parent

    def prefix(self, node: int, index: int) -> int | None:
        """Return the first `index` entries of a log, or None if the log is shorter or is not known that far back."""
        if index == 0:
            return EMPTY_LOG
        if index < 0 or index > self.last_index[node]:
            return None
        while self.last_index[node] > index:
            jump = self._jump[node]
            step = jump if self.last_index[jump] >= index else self._parent[node]
            if step == node:  # no earlier entry is known here, but another log with this digest might know more
                step = self._by_digest[self.last_index[node], self.digest[node]]
            if step == node:
                return None
            node = step
        return node

    def find_by_digest(self, index: int, digest: bytes) -> int | None:
        """Return a log of this length and digest, preferably a fully known one."""
        return EMPTY_LOG if index == 0 else self._by_digest.get((index, digest))

    def format_entry(self, node: int) -> str:
        """Format the last entry: ``3a3a (term 2)``."""
        term = self.term[node]
        return format_value(self.digest[node]) + ("" if term == UNKNOWN_TERM else f" (term {term})")

    def is_fully_known(self, node: int) -> bool:
        return self._root[node] == EMPTY_LOG

    def are_equal(self, left: int, right: int) -> bool:
        """Return whether two logs of equal length are equal.

        If a log is not fully known, only the digests of its first and last known entries are compared.
        """
        if left == right:
            return True
        if (self.is_fully_known(left) and self.is_fully_known(right)) or self.digest[left] != self.digest[right]:
            return False
        return self._matches_at_root(left, right) and self._matches_at_root(right, left)

    def _matches_at_root(self, node: int, other: int) -> bool:
        """Return False if `other` has a different digest at the first known entry of `node`."""
        root = self._root[node]
        prefix = self.prefix(other, self.last_index[root])
        return prefix is None or self.digest[prefix] == self.digest[root]


class ServerLogs:
    """The current log of each server."""

    def __init__(self) -> None:
        self.tree = LogTree()
        self._latest: dict[str, tuple[int, int | None]] = {}  # server -> (number of its latest boot, its log)

    def current_log(self, emitted: Emitted) -> int | None:
        """Return the log of the event's server, or None if it has not emitted `Recovered` since its restart."""
        latest = self._latest.get(emitted.node)
        if latest is None:
            return EMPTY_LOG if emitted.incarnation <= 1 else None
        return latest[1] if latest[0] == emitted.incarnation else None

    def find_prefix(self, emitted: Emitted, index: int, digest: bytes) -> int | None:
        """Find a prefix in the log of the event's server, or else in any other log."""
        log = self.current_log(emitted)
        prefix = None if log is None else self.tree.prefix(log, index)
        if prefix is not None and self.tree.digest[prefix] == digest:
            return prefix
        return self.tree.find_by_digest(index, digest)

    def update(self, emitted: Emitted) -> None:
        """Update a log with one of the `LOG_EVENTS`. Ignore other events."""
        event, log = emitted.event, self.current_log(emitted)
        if isinstance(event, Appended):
            before = EMPTY_LOG if event.index == 1 else None if log is None else self.tree.prefix(log, event.index - 1)
            log = self.tree.append(before, event.index, event.term, event.digest)
        elif isinstance(event, Truncated):
            log = EMPTY_LOG if event.first <= 1 else None if log is None else self._truncate(log, event.first)
        elif isinstance(event, Recovered):
            log = self._recover(event)
        elif isinstance(event, Snapshot):
            log = self._install(event, log)
        else:
            return
        self._latest[emitted.node] = (emitted.incarnation, log)

    def _truncate(self, log: int, first: int) -> int | None:
        return log if first > self.tree.last_index[log] else self.tree.prefix(log, first - 1)

    def _recover(self, event: Recovered) -> int:
        entries = event.entries or ((UNKNOWN_TERM, event.digest),)
        first = event.index - len(entries) + 1
        log: int | None = EMPTY_LOG if first <= 1 and event.entries else None
        for index, (term, digest) in enumerate(entries, first):
            known = self.tree.find_by_digest(index, digest)
            log = known if known is not None else self.tree.append(log, index, term, digest)
        return EMPTY_LOG if log is None else log

    def _install(self, event: Snapshot, log: int | None) -> int:
        """Return the log after a snapshot. If the log lacks the snapshot's prefix, the snapshot replaces the log."""
        prefix = None if log is None else self.tree.prefix(log, event.index)
        if log is not None and prefix is not None and self.tree.digest[prefix] == event.digest:
            return log
        known = self.tree.find_by_digest(event.index, event.digest)
        return known if known is not None else self.tree.append(None, event.index, UNKNOWN_TERM, event.digest)
