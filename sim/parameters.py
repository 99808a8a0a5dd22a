"""Types for a model's parameters. Scenarios must give them with a unit, and the model receives an integer.

class Settings(Parameters):
    clock_drift_max: Drift = 200      # 200ppm
    chunk: Size = 4096                # 4KiB
"""

from sim.world.quantities import VERSIONED, Bandwidth, Drift, Duration, DurationRange, Probability, Rate, Size
from sim.world.units import PERCENT

__all__ = ["PERCENT", "VERSIONED", "Bandwidth", "Drift", "Duration", "DurationRange", "Probability", "Rate", "Size"]
