"""Mutants (planted bugs) in how a server of a Byzantine agreement recovers from crashes and from full buffers."""

from typing_extensions import override

from models.bft.mutants.catalogue import DERIVED, MUTANTS
from models.bft.protocol.core.journal import Journal
from models.bft.protocol.core.link import Numbered, ReliableLinks
from models.bft.protocol.core.protocol import WINDOW
from models.bft.protocol.services.replicated_log import ReplicatedLog


@MUTANTS.add(
    "journal-keeps-torn-tail",
    replaces="journal",
    breaks="faithful-replay no-double-sign termination",
    source=DERIVED,
    scenario="repeated-power-loss",
)
class KeepsTornTail(Journal):
    """Appends behind a torn record, so the next replay stops early."""

    @override
    def cut_torn_tail(self, valid_bytes: int) -> None:
        pass


@MUTANTS.add(
    "journal-rot-is-torn",
    replaces="journal",
    breaks="faithful-replay termination",
    source="Ganesan and others, FAST 2017: crashes and corruption are entangled",
    scenario="journal-rot",
)
class RotIsTorn(Journal):
    """Takes any bad record for a torn tail, and so forgets all that follows it."""

    @override
    def is_corrupt(self, data: bytes, valid_bytes: int) -> bool:
        return False


@MUTANTS.add(
    "unbuffered-message-marked-seen", replaces="links", breaks="termination", source=DERIVED, scenario="full-buffers"
)
class MarksRefusedAsSeen(ReliableLinks):
    """Treats the retransmission of a message that did not fit into the buffer as a duplicate."""

    @override
    def unmark_received(self, source: str, message: Numbered) -> None:
        pass


@MUTANTS.add(
    "journal-replayed-unsynced",
    replaces="journal",
    breaks="faithful-replay no-double-sign termination",
    source=DERIVED,
    scenario="swarm-restarts",
)
class ReplaysUnsynced(Journal):
    """Replays records that are only in the page cache, so a power loss can undo steps that others have seen."""

    @override
    def sync_before_replay(self) -> None:
        pass


@MUTANTS.add(
    "window-one-short", replaces="log", breaks="honest-messages-kept termination", source=DERIVED, scenario="swarm-lag"
)
class WindowOneShort(ReplicatedLog):
    """Acknowledges the messages of the last epoch in its window, but does not buffer them."""

    @override
    def is_early(self, name: str) -> bool:
        return self.epoch < self._parse_epoch(name) < self.epoch + WINDOW
