"""A Raft leader's replication state for one follower, like etcd's Progress.

In mode PROBE the leader sends one message at a time to find where the logs diverge. In mode REPLICATE it pipelines up
to `in_flight_max` messages. In mode SNAPSHOT it sends a snapshot, because the follower needs compacted entries.
"""

from collections import deque

from models.raft.messages import AppendReply, InstallSnapshot
from models.raft.storage.log import EntryId, Log
from models.raft.storage.snapshots import snapshot_digest

PROBE = "probe"
REPLICATE = "replicate"
SNAPSHOT = "snapshot"


class OutgoingSnapshot:
    """A snapshot being sent to one follower, and the offset of the current chunk."""

    __slots__ = ("_body", "_digest", "last_included", "offset")

    def __init__(self, last_included: EntryId, body: bytes) -> None:
        self.last_included = last_included
        self.offset = 0
        self._body = body
        self._digest = snapshot_digest(body)

    def chunk_request(self, term: int, size: int, round_: int) -> InstallSnapshot:
        """Build the current chunk's message. The follower echoes `round_`, so that the leader can confirm reads."""
        chunk = self._body[self.offset : self.offset + size]
        done = self.offset + len(chunk) == len(self._body)
        last_included = self.last_included
        return InstallSnapshot(
            term,
            last_index=last_included.index,
            last_term=last_included.term,
            offset=self.offset,
            chunk=chunk,
            digest=self._digest,
            done=done,
            round=round_,
        )

    def seek(self, offset: int) -> bool:
        """Move to the offset that the follower requested. Return whether the current chunk changed."""
        moved = offset != self.offset and offset < len(self._body)
        if moved:
            self.offset = offset
        return moved


class Progress:
    """One follower in one term. `match` and `next` are the paper's matchIndex and nextIndex."""

    def __init__(self, next_index: int, in_flight_max: int, first_round: int = 0) -> None:
        self.match = 0
        self.next = next_index
        self.mode = PROBE
        self.probe_sent = False
        self.echoed_round = 0  # the newest heartbeat round that the follower echoed; it confirms reads
        self.first_round = first_round  # replies to earlier rounds date from before the follower joined
        self.replied_since_heartbeat = True
        self.recently_active = False  # replied since the last CheckQuorum
        self.snapshot: OutgoingSnapshot | None = None  # in mode SNAPSHOT
        self._in_flight: deque[int] = deque()  # last index of each unacknowledged message
        self._in_flight_max = in_flight_max

    def may_send(self) -> bool:
        if self.mode == REPLICATE:
            return len(self._in_flight) < self._in_flight_max
        return self.mode == PROBE and not self.probe_sent

    def start_snapshot(self, snapshot: OutgoingSnapshot) -> None:
        self._enter(SNAPSHOT)
        self.snapshot = snapshot

    def on_sent(self, count: int) -> None:
        """Record that `count` entries were sent, starting at `next`."""
        if self.mode == REPLICATE:
            self.next += count
            self._in_flight.append(self.next - 1)
        else:
            self.probe_sent = True

    def update_match(self, reply: AppendReply) -> None:
        """Raise the match index. A late reply never lowers it."""
        if reply.match > self.match:
            self.match = reply.match
            self.next = max(self.next, self.match + 1)

    def on_acknowledged(self) -> None:
        """Release the acknowledged messages and start pipelining, unless a snapshot is still incomplete."""
        if self.snapshot is not None and self.match < self.snapshot.last_included.index:
            return
        if self.mode != REPLICATE:
            self.next = self.match + 1
            self._enter(REPLICATE)
        in_flight = self._in_flight
        while in_flight and in_flight[0] <= self.match:
            in_flight.popleft()

    def is_stale_rejection(self, rejection: AppendReply) -> bool:
        if self.mode == PROBE:
            return rejection.prev_index != self.next - 1
        if self.mode == SNAPSHOT:
            return True
        return rejection.prev_index <= self.match

    def back_off(self, rejection: AppendReply, log: Log) -> None:
        """Lower `next` after a rejection. The follower's hint lets the leader skip whole terms at once.

        `next` always stays above `match`. If it cannot fall any further, the follower has lost acknowledged entries.
        The leader then waits for a heartbeat before it probes again.
        """
        next_index = max(self.match, log.find_conflict_by_term(rejection.hint_term, rejection.hint_index)) + 1
        stuck = next_index >= self.next
        self.next = next_index
        self._enter(PROBE)
        self.probe_sent = stuck

    def on_heartbeat_interval(self) -> None:
        """Return to probing if pipelined messages got no reply during a whole heartbeat interval."""
        if self.mode == REPLICATE:
            if self._in_flight and not self.replied_since_heartbeat:
                self.next = self.match + 1
                self._enter(PROBE)
        elif self.mode == PROBE:
            self.probe_sent = True  # the heartbeat serves as the probe
        self.replied_since_heartbeat = False

    def _enter(self, mode: str) -> None:
        self.mode = mode
        self.probe_sent = False
        self.snapshot = None
        self._in_flight.clear()
