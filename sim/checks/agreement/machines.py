"""Checks replicated state machines: they apply the same entries in order, and their snapshots match the log.

A check sees only the events of honest nodes.
"""

from sim.checks.agreement.base import ConsensusInvariant
from sim.checks.agreement.events import Applied, Committed, Snapshot
from sim.checks.check import RunRecord, sees
from sim.checks.formatting import format_value, node_and_time
from sim.world.message import Emitted

_PrefixEvent = Emitted[Applied | Committed | Snapshot]


class StateMachineSafety(ConsensusInvariant):
    """All nodes apply the same entry at an index, even across restarts (Raft, section 5.4.3).

    The check compares digests. A digest is a hash of the whole log up to its index. A node that holds a snapshot counts
    as having applied the snapshot's last entry.
    """

    name = "state-machine-safety"
    required_events = (Applied,)
    claim = "every index was applied as the same entry everywhere"

    def __init__(self, *, byzantine: frozenset[str] | None = None, f: int | None = None) -> None:
        super().__init__(byzantine=byzantine, f=f)
        self._first_seen: dict[int, tuple[bytes, _PrefixEvent]] = {}

    @sees(Applied, Snapshot)
    def _on_applied_or_snapshot(self, emitted: Emitted[Applied | Snapshot]) -> None:
        event = emitted.event
        digest, first = self._first_seen.setdefault(event.index, (event.digest, emitted))
        if digest != event.digest:
            self.report_violation(
                emitted, f"at index {event.index} {_format_state(first)}, {_format_state(emitted)}", first
            )


class AppliedInOrder(ConsensusInvariant):
    """A node applies consecutive indices. It may skip ahead to a snapshot, and go back after a restart."""

    name = "applied-in-order"
    required_events = (Applied,)
    claim = "every node applied consecutive indices"

    def __init__(self, *, byzantine: frozenset[str] | None = None, f: int | None = None) -> None:
        super().__init__(byzantine=byzantine, f=f)
        self._last_in_incarnation: dict[tuple[str, int], int] = {}
        self._highest_ever: dict[str, int] = {}

    @sees(Snapshot)
    def _on_snapshot(self, emitted: Emitted[Snapshot]) -> None:
        index, incarnation = emitted.event.index, (emitted.node, emitted.incarnation)
        self._highest_ever[emitted.node] = max(self._highest_ever.get(emitted.node, 0), index)
        self._last_in_incarnation[incarnation] = max(self._last_in_incarnation.get(incarnation, index), index)

    @sees(Applied)
    def _on_applied(self, emitted: Emitted[Applied]) -> None:
        index, incarnation = emitted.event.index, (emitted.node, emitted.incarnation)
        last, highest = self._last_in_incarnation.get(incarnation), self._highest_ever.get(emitted.node, 0)
        self._highest_ever[emitted.node] = max(highest, index)
        self._last_in_incarnation[incarnation] = index
        if last is not None and index != last + 1:
            self.report_violation(
                emitted, f"{node_and_time(emitted)} applied index {index} directly after {last}", variant="out-of-order"
            )
        elif last is None and not 1 <= index <= highest + 1:
            self.report_violation(
                emitted,
                f"{node_and_time(emitted)} began to apply with index {index}; no incarnation of it had gone "
                f"beyond {highest}",
                variant="wrong-start",
            )


class SnapshotPrefix(ConsensusInvariant):
    """A snapshot's digest equals the digest that some node applied or committed at the same index."""

    name = "snapshot-prefix"
    required_events = (Snapshot,)
    claim = "every snapshot stood for the prefix that was applied"

    def __init__(self, *, byzantine: frozenset[str] | None = None, f: int | None = None) -> None:
        super().__init__(byzantine=byzantine, f=f)
        self._prefixes: dict[int, _PrefixEvent] = {}
        self._snapshots: dict[int, _PrefixEvent] = {}

    @sees(Applied, Committed)
    def _on_prefix(self, emitted: Emitted[Applied | Committed]) -> None:
        self._prefixes.setdefault(emitted.event.index, emitted)
        self._compare(emitted, self._snapshots.get(emitted.event.index), "wrong-prefix")

    @sees(Snapshot)
    def _on_snapshot(self, emitted: Emitted[Snapshot]) -> None:
        self._compare(emitted, self._snapshots.setdefault(emitted.event.index, emitted), "snapshots-differ")
        self._compare(emitted, self._prefixes.get(emitted.event.index), "wrong-prefix")

    def _compare(self, emitted: _PrefixEvent, earlier: _PrefixEvent | None, variant: str) -> None:
        if earlier is not None and earlier.event.digest != emitted.event.digest:
            self.report_violation(
                emitted,
                f"at index {emitted.event.index} {_format_state(earlier)}, {_format_state(emitted)}",
                earlier,
                variant=variant,
            )

    def at_end(self, record: RunRecord) -> None:  # noqa: ARG002 - the events are all that counts
        for index, emitted in self._snapshots.items():
            if index not in self._prefixes:
                self.report_unknown(f"{_format_state(emitted)} at index {index}, which nobody applied or committed")


def _format_state(emitted: _PrefixEvent) -> str:
    action = {Applied: "applied", Committed: "committed"}.get(type(emitted.event), "has a snapshot of")
    return f"{node_and_time(emitted)} {action} {format_value(emitted.event.digest)}"
