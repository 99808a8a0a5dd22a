"""Pins the simulator and its child processes to one CPU during a run.

Only one of these processes runs at a time, and waking an idle CPU for each switch is slow. When several worker
processes run simulations in parallel, nothing is pinned, because two workers might choose the same CPU.
"""

import ctypes
import multiprocessing
import os
from contextlib import suppress

_saved_affinity: set[int] = set()
"""The simulator's affinity before pinning. It is empty while the simulator is not pinned."""


def pin(pid: int) -> None:
    """Pin the simulator and the process `pid` to the simulator's current CPU."""
    if multiprocessing.parent_process() is not None or not hasattr(os, "sched_setaffinity"):
        return
    with suppress(OSError, AttributeError):
        if not _saved_affinity:
            cpu = ctypes.CDLL(None).sched_getcpu()
            _saved_affinity.update(os.sched_getaffinity(0))
            os.sched_setaffinity(0, {cpu})
        os.sched_setaffinity(pid, os.sched_getaffinity(0))


def unpin() -> None:
    """Restore the simulator's affinity."""
    if _saved_affinity:
        with suppress(OSError):
            os.sched_setaffinity(0, _saved_affinity)
        _saved_affinity.clear()
