"""Seedstorm: a deterministic discrete-event simulator for fault injection.

Write a model: Actor, on, Timer, Message, Request, Event, Caller, Timeout, Refused, DiskError, Stream, Script, Step
Describe it:   Model, Parameters, System, Mutant, Landmark
Check it:      Invariant, LivenessCheck, sees, Check, RunRecord, Emitted, Verdict
Durations:     Duration, DurationRange, MS, SECOND, format_ns
Run it:        load, run, Run, open_run, open_sweep, and the commands sweep, shrink, explain, mutants
In a program:  operation, which lets a real Python program record an operation for the consistency checks

Names are imported on first use, which keeps `import sim` fast. README.md in this folder lists the other public modules.
"""

import importlib
from typing import TYPE_CHECKING

from sim.deprecation import install_aliases

if TYPE_CHECKING:
    from sim.checks.check import Check, RunRecord, sees
    from sim.checks.invariant import Invariant, LivenessCheck
    from sim.checks.landmark import Landmark
    from sim.checks.verdict import Verdict
    from sim.commands.notebook_api import explain, mutants, open_run, open_sweep, shrink, sweep
    from sim.execution.result import Run
    from sim.execution.running import run
    from sim.model import Model, Mutant, Parameters, System
    from sim.programs.promises.operations import operation
    from sim.scenario.loader import load
    from sim.world.actor import Actor, on
    from sim.world.disk import DiskError
    from sim.world.message import Caller, Emitted, Event, Message, Refused, Request, Timeout
    from sim.world.quantities import Duration, DurationRange
    from sim.world.script import Script, Step
    from sim.world.streams import Stream
    from sim.world.timer import Timer
    from sim.world.units import MS, SECOND, format_ns

_EXPORTS = {
    ".checks.check": ("Check", "RunRecord", "sees"),
    ".checks.invariant": ("Invariant", "LivenessCheck"),
    ".checks.landmark": ("Landmark",),
    ".checks.verdict": ("Verdict",),
    ".commands.notebook_api": ("explain", "mutants", "open_run", "open_sweep", "shrink", "sweep"),
    ".model": ("Model", "Mutant", "Parameters", "System"),
    ".programs.promises.operations": ("operation",),
    ".execution.result": ("Run",),
    ".execution.running": ("run",),
    ".scenario.loader": ("load",),
    ".world.actor": ("Actor", "on"),
    ".world.disk": ("DiskError",),
    ".world.message": ("Caller", "Emitted", "Event", "Message", "Refused", "Request", "Timeout"),
    ".world.quantities": ("Duration", "DurationRange"),
    ".world.script": ("Script", "Step"),
    ".world.streams": ("Stream",),
    ".world.timer": ("Timer",),
    ".world.units": ("MS", "SECOND", "format_ns"),
}
_MODULE_OF = {name: module for module, names in _EXPORTS.items() for name in names}

__all__ = [
    "MS",
    "SECOND",
    "Actor",
    "Caller",
    "Check",
    "DiskError",
    "Duration",
    "DurationRange",
    "Emitted",
    "Event",
    "Invariant",
    "Landmark",
    "LivenessCheck",
    "Message",
    "Model",
    "Mutant",
    "Parameters",
    "Refused",
    "Request",
    "Run",
    "RunRecord",
    "Script",
    "Step",
    "Stream",
    "System",
    "Timeout",
    "Timer",
    "Verdict",
    "explain",
    "format_ns",
    "load",
    "mutants",
    "on",
    "open_run",
    "open_sweep",
    "operation",
    "run",
    "sees",
    "shrink",
    "sweep",
]


def __getattr__(name: str) -> object:
    module = _MODULE_OF.get(name)
    if module is None:
        raise AttributeError(f"module 'sim' has no attribute {name!r}; public names: {', '.join(__all__)}")
    value = getattr(importlib.import_module(module, __name__), name)
    globals()[name] = value
    return value


def __dir__() -> list[str]:
    return sorted(__all__)


install_aliases(__name__)
