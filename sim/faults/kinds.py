"""Names the kinds of fault as finely as protocols make claims about them: `power-cut`, not only `crash`.

A nemesis excludes kinds by these names, and a sweep says which of them a failure needs.
"""

from collections.abc import Collection, Iterable
from typing import Final

from sim.faults.clock import Clock
from sim.faults.crash import Crash
from sim.faults.disk import Disk
from sim.faults.fault import FAULTS, Fault
from sim.faults.hold import Hold
from sim.faults.link import Link
from sim.faults.straggle import Straggle

_OPTIONS: Final[dict[type[Fault], dict[str, str]]] = {
    Clock: {"jump": "clock-jump", "drift": "clock-drift", "freeze": "clock-freeze"},
    Link: {
        "loss": "loss", "latency": "delay", "reorder": "delay", "bandwidth": "delay", "duplicate": "duplicate",
        "replay": "duplicate", "corrupt": "corrupt",
    },
    Disk: {
        "slow": "slow-disk", "stall": "slow-disk", "full": "full-disk", "failing_fsync": "failing-fsync",
        "lying_fsync": "lying-fsync", "lost_write": "lost-write", "misdirected_write": "misdirected-write",
        "bit_rot": "bit-rot", "unreadable": "unreadable", "read_only": "read-only",
    },
}  # fmt: skip
"""The kind that each option of a fault stands for."""

GROUPS: Final = {
    Crash.verb: ("process-crash", "power-cut", "wipe"),
    **{fault.verb: tuple(dict.fromkeys(options.values())) for fault, options in _OPTIONS.items()},
}
"""The faults that have several kinds. Any other fault is a kind of its own."""

NETWORK_FAULTS: Final = frozenset(("connection", "dns", "hold", "http", "link", "partition", "schedule", "straggle"))
"""The faults that leave the processes, disks and clocks of their targets alone."""


def known_kinds() -> list[str]:
    return [*FAULTS, *(kind for kinds in GROUPS.values() for kind in kinds)]


def expanded(names: Iterable[str]) -> list[str]:
    """Replace each group, such as `clock`, by its kinds."""
    return list(dict.fromkeys(kind for name in names for kind in GROUPS.get(name, (name,))))


def verb_of(kind: str) -> str:
    """Return the fault that has this kind, such as `crash` for `power-cut`."""
    return next((verb for verb, kinds in GROUPS.items() if kind in kinds), kind)


def kind_of_option(name: str) -> str | None:
    """Return the kind that an option of a fault stands for, such as `delay` for `reorder`."""
    if name in ("lose-unsynced", "torn", "reordered"):
        return "power-cut"
    return next((options[name] for options in _OPTIONS.values() if name in options), None)


def kinds_of(fault: Fault) -> tuple[str, ...]:
    if isinstance(fault, Crash):
        return ({"keep": "process-crash", "wipe": "wipe"}.get(fault.disk, "power-cut"),)
    if isinstance(fault, Straggle):
        return ("delay", "duplicate") if fault.copy_ else ("delay",)
    if isinstance(fault, Hold):
        return ("loss" if fault.drop else "duplicate" if fault.copy_ else "delay",)
    options, given = _OPTIONS.get(type(fault), {}), fault.model_dump(exclude_defaults=True)
    return tuple(dict.fromkeys(kind for option, kind in options.items() if option in given)) or (fault.verb,)


def without_kinds(fault: Fault, excluded: Collection[str]) -> Fault | None:
    """Return what is left of a fault without these kinds, or None if that is nothing. Groups must be expanded."""
    kinds = kinds_of(fault)
    left = [kind for kind in kinds if kind not in excluded]
    if not left or fault.verb in excluded:
        return None
    if len(left) == len(kinds):
        return fault
    if isinstance(fault, Straggle):  # a message that is not copied is delayed
        return fault.model_copy(update={"copy_": 0 if left == ["delay"] else 1_000_000_000})
    dropped = (option for option, kind in _OPTIONS[Link].items() if kind in excluded)
    return fault.model_copy(update={option: Link.model_fields[option].default for option in dropped})
