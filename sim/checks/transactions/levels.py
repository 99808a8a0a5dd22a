"""The hierarchy of transaction isolation levels, and the levels that each anomaly rules out.

Sources:

* Read uncommitted (PL-1), read committed (PL-2), repeatable read (PL-2.99): Adya, "Weak Consistency" (1999).
* Monotonic atomic view: Bailis and others, "Highly Available Transactions" (2013).
* Read atomic: Bailis and others, "Scalable Atomic Visibility with RAMP Transactions" (2014).
* Sessions: Crooks and others, "Seeing is Believing" (2017).

The histories that are checked have no predicate reads. Repeatable read is therefore as strict as serializable, and in
particular forbids fractured reads.
"""

from collections.abc import Iterable
from typing import Literal

Level = Literal[
    "read-uncommitted",
    "read-committed",
    "monotonic-atomic-view",
    "read-atomic",
    "repeatable-read",
    "snapshot-isolation",
    "serializable",
    "strong-session-read-committed",
    "strong-session-snapshot-isolation",
    "strong-session-serializable",
    "strong-read-committed",
    "strong-snapshot-isolation",
    "strict-serializable",
]

WEAKER: dict[str, tuple[str, ...]] = {
    "read-uncommitted": (),
    "read-committed": ("read-uncommitted",),
    "monotonic-atomic-view": ("read-committed",),
    "read-atomic": ("monotonic-atomic-view",),
    "repeatable-read": ("read-atomic",),
    "snapshot-isolation": ("read-atomic",),
    "serializable": ("repeatable-read", "snapshot-isolation"),
    "strong-session-read-committed": ("read-committed",),
    "strong-session-snapshot-isolation": ("snapshot-isolation", "strong-session-read-committed"),
    "strong-session-serializable": ("serializable", "strong-session-snapshot-isolation"),
    "strong-read-committed": ("strong-session-read-committed",),
    "strong-snapshot-isolation": ("strong-session-snapshot-isolation", "strong-read-committed"),
    "strict-serializable": ("strong-session-serializable", "strong-snapshot-isolation"),
}
"""Level -> the levels that it directly implies."""

_RULED_OUT: dict[str, tuple[str, ...]] = {
    "G0": ("read-uncommitted",),
    "duplicate-append": ("read-uncommitted",),
    "duplicate-elements": ("read-uncommitted",),
    "thin-air": ("read-committed",),
    "G1a": ("read-committed",),
    "G1b": ("read-committed",),
    "G1c": ("read-committed",),
    "incompatible-order": ("read-committed",),
    "future-read": ("read-committed",),
    "lost-append": ("read-committed",),
    "reordered-appends": ("read-committed",),
    "observed-transaction-vanishes": ("monotonic-atomic-view",),
    "fractured-read": ("read-atomic",),
    "internal": ("read-atomic",),
    "lost-update": ("snapshot-isolation", "repeatable-read"),
    "concurrent-writes": ("snapshot-isolation",),
    "G-single": ("snapshot-isolation", "repeatable-read"),
    "G-nonadjacent": ("snapshot-isolation", "repeatable-read"),
    "G2": ("repeatable-read",),
}
"""Anomaly -> the weakest levels that it rules out."""

_STRONGER_FORM = {
    "read-uncommitted": "read-committed",
    "read-committed": "read-committed",
    "snapshot-isolation": "snapshot-isolation",
    "repeatable-read": "serializable",
}
"""Maps a level to the nearest level that has ``strong-`` and ``strong-session-`` variants.

For example, G2-realtime relies on real-time order. Plain serializability does not promise that order, so the anomaly
rules out only the strong variant. Names that end in -session work the same way.
"""


def ruled_out(names: Iterable[str]) -> tuple[str, ...]:
    """All levels that anomalies of these names rule out, the weaker first."""
    weakest = {level for name in names for level in _weakest(name)}
    return tuple(level for level in WEAKER if weakest & {level, *implied_levels(level)})


def implied_levels(level: str) -> set[str]:
    """All levels that a level implies."""
    return {weaker for direct in WEAKER[level] for weaker in (direct, *implied_levels(direct))}


def strongest(levels: Iterable[str]) -> tuple[str, ...]:
    """Return the levels that none of the other given levels implies."""
    levels = list(levels)
    implied = {weaker for level in levels for weaker in implied_levels(level)}
    return tuple(level for level in levels if level not in implied)


def _weakest(name: str) -> tuple[str, ...]:
    for suffix, prefix in (("-realtime", "strong-"), ("-session", "strong-session-")):
        if name.endswith(suffix):
            forms = dict.fromkeys(_STRONGER_FORM[level] for level in _RULED_OUT[name.removesuffix(suffix)])
            strict = {"strong-serializable": "strict-serializable"}
            return tuple(strict.get(prefix + form, prefix + form) for form in forms)
    return _RULED_OUT[name]
