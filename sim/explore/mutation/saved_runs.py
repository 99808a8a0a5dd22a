"""Saves the runs of mutation testing in the SQLite format of `sim sweep`, so that `--resume` can skip them."""

from collections.abc import Iterable
from pathlib import Path

from sim.explore.row import RunSummary
from sim.explore.sweeps.results import ResultsFile, SweepKey, scenario_hash
from sim.scenario.loader import LoadedScenario


class SavedRuns:
    """A results file, keyed by scenario and code version. If `path` is None, nothing is saved.

    Each run's `varied_overrides` hold the name of the mutation, and are empty for the unchanged model. The methods
    identify a scenario by its index in `scenarios`.
    """

    def __init__(self, path: Path | None, code: str, scenarios: Iterable[LoadedScenario], *, resume: bool) -> None:
        self.path = path
        self._results = None if path is None else ResultsFile(path)
        self._keys = [SweepKey(scenario_hash(loaded), code) for loaded in scenarios]
        self._rows: dict[tuple[int, str], dict[int, RunSummary]] = {}
        if self._results is not None and resume:
            for number, key in enumerate(self._keys):
                for row in self._results.rows(key):
                    self._rows.setdefault((number, "".join(row.varied_overrides)), {})[row.seed] = row

    def rows(self, scenario: int, change: str) -> dict[int, RunSummary]:
        """Return the rows that earlier invocations saved for the mutation named `change` ("" for none), by seed."""
        return self._rows.get((scenario, change), {})

    def add(self, scenario: int, row: RunSummary) -> None:
        if self._results is not None:
            self._results.add(self._keys[scenario], [row])

    def close(self) -> None:
        if self._results is not None:
            self._results.close()
