"""Checks that a Raft server whose disk was replaced behaves as a new member."""

from collections import Counter

from models.raft.events import DiskListed, DiskReplaced, Granted, Readmitted, Recovered
from sim import Emitted
from sim.invariants import Invariant, node_and_time, sees


class NewDisks:
    """Knows the servers whose present disk no leader has added to the group."""

    def __init__(self) -> None:
        self._present: Counter[str] = Counter()  # the generation of each server's disk
        self._listed: Counter[str] = Counter()
        self._newest: dict[str, DiskListed] = {}  # the last one of the highest term; a deposed leader's does not count

    def update(self, emitted: Emitted[DiskReplaced | DiskListed]) -> None:
        if isinstance(event := emitted.event, DiskReplaced):
            self._present[emitted.node] = event.generation
        else:
            self._listed[event.server] = max(self._listed[event.server], event.generation)
            if event.term >= self._newest.get(event.server, event).term:
                self._newest[event.server] = event

    @property
    def exist(self) -> bool:
        """Whether any server has lost a disk."""
        return any(self._present.values())

    def has_rejoined(self, member: str) -> bool:
        """Return whether a member was last added with the disk that it has now, whether it knows that or not."""
        return member in self._newest and self._newest[member].generation == self._present[member]

    def is_unlisted(self, server: str) -> bool:
        return self._present.get(server, 0) > self._listed.get(server, 0)


class ReplacedDoesNotVote(Invariant):
    """A server with a new disk does not vote until an operator has added it to the group again.

    Its old disk might have held a vote for the current term, and a second vote could elect a second leader.
    """

    name = "replaced-does-not-vote"
    claim = "no server voted between the loss of its disk and its return as a member"
    not_judged_reason = "no server had to rejoin with a new disk"

    def __init__(self) -> None:
        self._replaced: dict[str, Emitted] = {}  # server -> its first start with the new disk

    @sees(Recovered)
    def on_start(self, start: Emitted[Recovered]) -> None:
        if start.event.newcomer:  # it has a new disk and has not been added again
            self.judged = True
            self._replaced.setdefault(start.node, start)
        else:
            self._replaced.pop(start.node, None)

    @sees(Readmitted)
    def on_readmission(self, readmission: Emitted[Readmitted]) -> None:
        self._replaced.pop(readmission.node, None)

    @sees(Granted)
    def on_vote(self, vote: Emitted[Granted]) -> None:
        if start := self._replaced.get(vote.node):
            sentence = (
                f"{node_and_time(vote)} voted for {vote.event.to} in term {vote.event.asked}, but "
                f"{node_and_time(start)} had started with a new disk"
            )
            self.report_violation(vote, sentence, start)
