"""The public API for writing checks: base classes, and helpers that format verdicts.

The decorator `sees` subscribes a method of a check to event types.
"""

from sim.checks.assumptions import BrokenAssumption
from sim.checks.bounded import Bounded, Length
from sim.checks.check import CheckContext, NotApplicable, sees
from sim.checks.consistency.events import ReplicaGone, ReplicaState
from sim.checks.disturbances import Disturbance, Disturbances
from sim.checks.formatting import format_value, join_names, node_and_time
from sim.checks.invariant import Invariant, LivenessCheck
from sim.checks.verdict import NO_CLIENTS, nothing_judged
from sim.world.message import tag_of
from sim.world.units import format_ns

__all__ = [
    "NO_CLIENTS",
    "Bounded",
    "BrokenAssumption",
    "CheckContext",
    "Disturbance",
    "Disturbances",
    "Invariant",
    "Length",
    "LivenessCheck",
    "NotApplicable",
    "ReplicaGone",
    "ReplicaState",
    "format_ns",
    "format_value",
    "join_names",
    "node_and_time",
    "nothing_judged",
    "sees",
    "tag_of",
]
