"""The faults that the simulator can inject. Other packages add faults through the entry point `seedstorm.faults`."""

from functools import cache
from importlib.metadata import entry_points

from sim.faults import (
    byzantine,
    call,
    clock,
    coin,
    crash,
    damage,
    disk,
    hold,
    http,
    kill,
    link,
    oom,
    partition,
    pause,
    rollback,
    schedule,
    services,
    stall,
    straggle,
)
from sim.faults.fault import FAULTS, Fault, FaultContext, Heal

__all__ = [
    "FAULTS",
    "Fault",
    "FaultContext",
    "Heal",
    "byzantine",
    "call",
    "clock",
    "coin",
    "crash",
    "damage",
    "disk",
    "hold",
    "http",
    "kill",
    "link",
    "load_installed_faults",
    "oom",
    "partition",
    "pause",
    "rollback",
    "schedule",
    "services",
    "stall",
    "straggle",
]


@cache
def load_installed_faults() -> None:
    """Register the faults of other packages. They import this package, so do not call this at import time."""
    for entry_point in entry_points(group="seedstorm.faults"):
        entry_point.load()
