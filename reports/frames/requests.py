"""The HTTP requests that external systems have received, as a pandas frame."""

from typing import TYPE_CHECKING

from sim.execution.result import Run

if TYPE_CHECKING:
    from pandas import DataFrame

_DTYPES = {
    "at_ns": "int64", "ended_ns": "Int64", "system": "category", "caller": "category", "method": "category",
    "path": "category", "status": "Int64", "returned_status": "Int64", "fault": "category", "tokens": "int64",
}  # fmt: skip


def requests(run: Run) -> "DataFrame":
    """Return a row for each of `run.requests`, in order of arrival. A saved run has none.

    Columns:
    - at_ns (int64)
    - ended_ns (Int64): missing if the response never ended
    - system, caller, method, path (category)
    - status (Int64): the server's own
    - returned_status (Int64): the one that was sent to the caller
    - fault (category): what an `http` fault did, or ""
    - tokens (int64)
    """
    import pandas as pd

    rows = [[getattr(request, column) for column in _DTYPES] for request in run.requests]
    return pd.DataFrame(rows, columns=list(_DTYPES), dtype=object).astype(_DTYPES)
