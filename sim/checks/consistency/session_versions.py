"""Tracks, step by step, the versions that each client session has written or read, to check session guarantees.

An access is a read or write that took effect. A version is identified by the position of its write among all accesses.
"""

from bisect import bisect_right
from collections.abc import Hashable

from sim.checks.consistency.accesses import Access
from sim.checks.consistency.order import KnownVersions, VersionOrder

_EMPTY = KnownVersions()


class SessionVersions:
    """The versions known to each session, by key and step."""

    def __init__(self, order: VersionOrder) -> None:
        self._order = order
        self._timelines: dict[tuple[int, Hashable], tuple[list[int], list[KnownVersions]]] = {}

    def record(self, access: Access, version: int) -> None:
        """Record that the session of `access` knows this version from the step of `access` on."""
        indices, known = self._timelines.setdefault((access.session, access.key), ([], []))
        before = known[-1] if known else _EMPTY
        after = before.with_version(version, access, self._order)
        if after is not before:
            indices.append(access.session_step)
            known.append(after)

    def up_to(self, session: int, key: Hashable, index: int) -> KnownVersions:
        """Return the versions of a key that a session knew after its step `index`."""
        timeline = self._timelines.get((session, key))
        if timeline is None:
            return _EMPTY
        count = bisect_right(timeline[0], index)
        return timeline[1][count - 1] if count else _EMPTY
