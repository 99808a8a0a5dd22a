"""The follower's side of AppendEntries (Raft paper, section 5.3).

With protocol-aware recovery the log can hold *faulty* entries, which the disk has corrupted. A faulty entry is
*unknown* if its term and hash are lost too. Emitted events go to the simulator's checks.
"""

from collections.abc import Sequence
from typing import TYPE_CHECKING

from models.raft.events import AcknowledgedWhileFaulty, Appended, Truncated
from models.raft.messages import CONFIG, AppendEntries, AppendReply, Entry, append_accepted, append_rejected

if TYPE_CHECKING:
    from models.raft.node import RaftNode

NO_ROUND = 0
"""A reply normally echoes the leader's heartbeat round, which confirms reads. A reply with this number does not."""


class AppendEntriesHandler:
    """Checks a leader's entries against the local log, stores them and replies."""

    def __init__(self, node: "RaftNode") -> None:
        self._node = node
        self._hard_state = node.hard_state
        self._log = node.log
        self._commitment = node.commitment

    def handle(self, source: str, request: AppendEntries) -> None:
        """Handle a request from the leader of the current term."""
        commitment = self._commitment
        # Committed entries always match the leader's, so most heartbeats need no consistency check.
        if request.prev_index > commitment.commit and not self.matches_prev(request):
            self._node.send(source, self.rejection(request))
            return
        last_new = request.prev_index
        if request.entries:
            self.merge(source, request)
            last_new += len(request.entries)
        match = verified = last_new
        if self._log.last_intact_index() < last_new:  # an entry up to `last_new` is faulty
            match, verified = self.match_index(last_new), self.verified_upto(last_new)
            self._node.emit(AcknowledgedWhileFaulty(self._hard_state.term, match))
        if request.commit > commitment.commit:
            commitment.advance(self.safe_commit(request.commit, verified))
        self._node.send(source, append_accepted(self._hard_state.term, match, request.prev_index, request.round))

    def verified_upto(self, last_new: int) -> int:
        """Return the last index before the first unknown entry. An unknown entry might differ from the leader's."""
        log = self._log
        unknown = (index for index in range(log.last_intact_index() + 1, last_new + 1) if log.is_unknown(index))
        return next(unknown, last_new + 1) - 1

    def match_index(self, last_new: int) -> int:
        """Return the index to acknowledge. A follower must not acknowledge an entry that it cannot read."""
        return min(last_new, self._log.last_intact_index())

    def matches_prev(self, request: AppendEntries) -> bool:
        return self._log.term_at(request.prev_index) == request.prev_term

    def merge(self, source: str, request: AppendEntries) -> None:
        """Repair faulty entries and store new ones. The request might be stale, so truncate only on a conflict."""
        log, entries = self._log, request.entries
        if request.prev_index == log.last == log.last_intact_index():  # usually the entries extend an intact log
            self.store(log.last + 1, entries)
            return
        for entry in entries:
            if entry.index > log.last_intact_index() and log.is_faulty(entry.index):
                self._node.repair.accept_copy(source, entry)
        # A corrupt snapshot leaves the commit index at 0. The snapshot's entries are committed all the same.
        commit = max(self._commitment.commit, self._node.snapshots.last_included.index)
        for position, entry in enumerate(entries):
            if entry.index > commit and log.conflicts_with(entry):
                while position and log.is_unknown(entries[position].index - 1):
                    position -= 1  # unknown entries before a conflict cannot be verified, so replace them too
                if not log.is_unknown(entries[position].index - 1):
                    self.store(entries[position].index, entries[position:], conflict=entry.index)
                return

    def store(self, first: int, entries: Sequence[Entry], conflict: int | None = None) -> None:
        """Replace the log from index `first` on with `entries`, and sync it.

        `conflict` is the first index at which the logs are known to differ. Unknown entries before that index might be
        committed. So the log overwrites them atomically, and the `Truncated` event excludes them.
        """
        node, log, term = self._node, self._log, self._hard_state.term
        truncates = first <= log.last
        if truncates:
            log.replace(entries)
            node.membership.on_log_truncated()
        else:
            log.append(entries)
        if log.configurations and log.configurations[-1][0] >= first:
            node.membership.on_config_appended()
        log.sync()
        if truncates:
            node.emit(Truncated(term, conflict or first))
        for entry in entries:
            node.emit(Appended(term, entry.index, entry.term, log.chain_hash_at(entry.index), entry.kind))
            if entry.kind == CONFIG:
                node.config_changes.emit_appended(entry)

    def safe_commit(self, leader_commit: int, last_new: int) -> int:
        """Limit the commit index to the request's last entry, because later entries might be from another leader."""
        return min(leader_commit, last_new)

    def rejection(self, request: AppendEntries) -> AppendReply:
        """Build a rejection. Its hint is the last local entry with a term of at most `prev_term`."""
        log = self._log
        index = log.find_conflict_by_term(request.prev_term, request.prev_index)
        hint_term = log.term_at(index) or 0
        return append_rejected(
            self._hard_state.term, request.prev_index, request.round, hint_index=index, hint_term=hint_term
        )

    def reject_stale_term(self, source: str, prev_index: int, round_: int) -> None:  # noqa: ARG002 - overrides use it
        """Send the current term to a stale leader. Otherwise the two servers could ignore each other for ever.

        The reply does not echo the heartbeat round. The sender might have won the current term in the meantime. It
        would then mistake the echo for a confirmation of its new reads.
        """
        self._node.send(source, append_rejected(self._hard_state.term, prev_index, NO_ROUND))
