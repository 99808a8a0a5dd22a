"""Builds a frame of a sweep's results, with a row per run. A sweep runs one scenario with many seeds."""

from typing import TYPE_CHECKING

from sim.explore.sweeps.sweep import Sweep
from sim.world.units import SECOND

if TYPE_CHECKING:
    from pandas import DataFrame


def rows(sweep: Sweep) -> "DataFrame":
    """Return the runs, ordered by point (the combination of varied scenario values) and seed.

    Columns:
    - seed (int64)
    - one category column for each varied path, such as `network.loss`, with the values as written in a scenario
    - outcome (category): pass, violation, unknown, crashed or crashed-worker
    - kind (category): the first check that failed, if any
    - fingerprint (string): a hash of the run's trace
    - events, messages (int64)
    - virtual_s, wall_s (float64)
    - fired (int32): the number of injected faults
    - first_violation_s (float64): the virtual time of the first violation, if any
    """
    import numpy as np
    import pandas as pd

    results = sweep.rows
    columns: dict[str, object] = {"seed": np.asarray([row.seed for row in results], dtype=np.int64)}
    for path, values in _varied(sweep).items():
        columns[path] = pd.Categorical(values, categories=list(dict.fromkeys(values)))
    outcomes = ["pass", "violation", "unknown", "crashed", "crashed-worker", "known"]
    columns |= {
        "outcome": pd.Categorical([row.outcome for row in results], categories=outcomes),
        "kind": pd.Categorical([None if row.first_failure is None else row.first_failure.check for row in results]),
        "fingerprint": pd.array([row.fingerprint or None for row in results], dtype="string"),
        "events": np.asarray([row.events for row in results], dtype=np.int64),
        "messages": np.asarray([row.messages for row in results], dtype=np.int64),
        "virtual_s": np.asarray([row.virtual_ns / SECOND for row in results], dtype=np.float64),
        "wall_s": np.asarray([row.wall_s for row in results], dtype=np.float64),
        "fired": np.asarray([sum(count for _, count in row.fault_counts) for row in results], dtype=np.int32),
        "first_violation_s": np.asarray(
            [np.nan if row.violation_ns is None else row.violation_ns / SECOND for row in results], dtype=np.float64
        ),
    }
    return pd.DataFrame(columns)


def _varied(sweep: Sweep) -> dict[str, list[str]]:
    """Return the column of values for each varied scenario path."""
    paths = dict.fromkeys(override.partition("=")[0] for point in sweep.spec.points for override in point)
    values_by_row = [dict(override.split("=", 1) for override in row.varied_overrides) for row in sweep.rows]
    return {path: [values.get(path, "") for values in values_by_row] for path in paths}
