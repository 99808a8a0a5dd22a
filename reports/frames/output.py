"""Builds a frame of what the nodes of a run printed or logged."""

from typing import TYPE_CHECKING

from sim.execution.result import Run

if TYPE_CHECKING:
    from pandas import DataFrame


def output(run: Run) -> "DataFrame":
    """Return a row for each line that the nodes printed, in time order.

    Columns:
    - t_ns (int64)
    - node (category)
    - line (string)
    """
    import pandas as pd

    frame = pd.DataFrame(list(run.printed), columns=["t_ns", "node", "line"])
    return frame.astype({"t_ns": "int64", "node": "category", "line": "string"})
