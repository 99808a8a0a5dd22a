"""Orders the versions of a key, for the checks of session guarantees such as monotonic reads.

An access is a read or write that took effect. A revision is the version number that the system under test gave to a
write.
"""

from collections.abc import Callable, Iterator
from dataclasses import dataclass

from sim.checks.consistency.accesses import INITIAL_VALUE, Access, Accesses
from sim.checks.consistency.clocks import VectorClocks
from sim.checks.history import Op

Revision = Callable[[Op], int | None]
"""Returns the system's own version number for a write, or None if it is unknown."""

_Version = tuple[int, Access]
"""A version, and the access that wrote or saw it."""


class VersionOrder:
    """A partial order of versions: by revision if both have one, and otherwise by causality.

    A version is identified by the position of its write among all accesses. INITIAL_VALUE is the oldest version.
    """

    def __init__(self, accesses: Accesses, clocks: VectorClocks, revision: Revision | None) -> None:
        self._clocks = clocks
        self.is_causality_acyclic = not clocks.cycle
        self._revisions: dict[int, int] = {}
        if revision is not None:
            for access in accesses.all:
                revision_number = revision(access.op) if access.writes else None
                if revision_number is not None:
                    self._revisions[access.position] = revision_number

        writes = sum(access.writes for access in accesses.all)
        self.is_known = self.is_causality_acyclic or len(self._revisions) == writes
        """Whether an order exists. It does if causality has no cycle, or if every version has a revision."""

    def revision_number(self, version: int) -> int | None:
        return self._revisions.get(version)

    def is_older(self, candidate: int, other: int) -> bool | None:
        """Return whether `candidate` is older than `other`, or None if they are not ordered."""
        if candidate == other or other == INITIAL_VALUE:
            return False
        if candidate == INITIAL_VALUE:
            return True
        first, second = self._revisions.get(candidate), self._revisions.get(other)
        if first is not None and second is not None:
            return first < second
        if not self.is_causality_acyclic:
            return None
        if self._clocks.happens_before(candidate, other):
            return True
        return False if self._clocks.happens_before(other, candidate) else None

    def is_causally_older(self, candidate: int, other: int) -> bool:
        """Whether `candidate` was written causally before `other`."""
        return self._clocks.happens_before(candidate, other)


@dataclass(frozen=True, slots=True)
class KnownVersions:
    """The newest versions of a key that a session has seen or written."""

    newest: _Version | None = None
    """The version with the greatest revision."""
    with_revision: tuple[_Version, ...] = ()
    """The causally latest versions that have a revision."""
    without_revision: tuple[_Version, ...] = ()
    """The causally latest versions that have no revision."""

    def with_version(self, version: int, access: Access, order: VersionOrder) -> "KnownVersions":
        """Return a copy that includes `version`."""
        if version == INITIAL_VALUE:
            return self
        revision_number, candidate = order.revision_number(version), (version, access)
        if revision_number is None:
            return KnownVersions(self.newest, self.with_revision, _add_maximal(self.without_revision, candidate, order))
        before = None if self.newest is None else order.revision_number(self.newest[0])
        newest = candidate if before is None or revision_number >= before else self.newest
        return KnownVersions(newest, _add_maximal(self.with_revision, candidate, order), self.without_revision)

    def to_compare_with(self, seen: int, order: VersionOrder) -> Iterator[_Version]:
        """Yield the versions with which a read of `seen` must be compared."""
        if seen != INITIAL_VALUE and order.revision_number(seen) is not None:
            if self.newest is not None:
                yield self.newest
        else:
            yield from self.with_revision
        yield from self.without_revision


def _add_maximal(known: tuple[_Version, ...], candidate: _Version, order: VersionOrder) -> tuple[_Version, ...]:
    """Add a version and drop its causal predecessors. If causality has a cycle, keep only the new version."""
    if not order.is_causality_acyclic:
        return (candidate,)
    return (
        *(old for old in known if old[0] != candidate[0] and not order.is_causally_older(old[0], candidate[0])),
        candidate,
    )
