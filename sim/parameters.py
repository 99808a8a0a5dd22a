"""Types for a model's parameters. Scenarios must give them with a unit, and the model receives an integer.

class Settings(Parameters):
    clock_drift_max: Drift = 200      # 200ppm
    chunk: Size = 4096                # 4KiB

`Defaults` holds the values that a model supplies for the keys which a scenario omits.
"""

from sim.model import Defaults
from sim.world.quantities import VERSIONED, Bandwidth, Drift, Duration, DurationRange, Probability, Rate, Size
from sim.world.units import PERCENT

__all__ = [
    "PERCENT",
    "VERSIONED",
    "Bandwidth",
    "Defaults",
    "Drift",
    "Duration",
    "DurationRange",
    "Probability",
    "Rate",
    "Size",
]
