"""Recognises the events that a store repeats when recovery replays a command, or when another replica applies it."""

from collections.abc import Mapping

from sim import Emitted, Event


class ReplayFilter:
    """Tracks the highest sequence number of each store. With `replicated`, all nodes count as one store.

    `primaries` maps each standby to its primary, and the two count as one store. A standby's own events are incomplete,
    because it emits none for the commands that it receives in a snapshot.
    """

    def __init__(self, *, replicated: bool = False, primaries: Mapping[str, str] | None = None) -> None:
        self._replicated = replicated
        self._primaries = primaries or {}
        # By store: the highest sequence number, and the (node, incarnation) that first applied that command.
        self._highest: dict[str, tuple[int, tuple[str, int]]] = {}
        self._positions: dict[str, dict[Event, int]] = {}  # by store: where in the trace that command's events are

    def store_name(self, emitted: Emitted) -> str:
        """Return the name of the store that emitted the event. Replicas share the empty name."""
        return "" if self._replicated else self._primaries.get(emitted.node, emitted.node)

    def is_first_application(self, emitted: Emitted, seq: int) -> bool:
        """Return whether the event was emitted when command `seq` was applied for the first time.

        One command can emit several events. All of them count, if they come from the process that applied the command
        first. That process may apply it again, because recovery starts over when the disk is full.
        """
        store, emitter = self.store_name(emitted), (emitted.node, emitted.incarnation)
        highest, first_emitter = self._highest.get(store, (0, emitter))
        if seq > highest:
            self._highest[store] = seq, emitter
            self._positions[store] = {}
        elif seq < highest or emitter != first_emitter:
            return False
        return self._positions.setdefault(store, {}).setdefault(emitted.event, emitted.record) == emitted.record
