"""Saves runs for `sim run` and `sim sweep`. A failing run is saved with its recording, so it opens without its model.

Recording slows a model down, so a run that was not recorded is repeated once it has failed.
"""

from __future__ import annotations

import sys
from collections import Counter
from collections.abc import Iterable
from pathlib import Path
from typing import TYPE_CHECKING

from sim.execution import run_files
from sim.execution.result import Run
from sim.model import describe_user_error
from sim.output.visible import escape_invisible
from sim.scenario.loader import LoadedScenario, load_text

if TYPE_CHECKING:
    from reports.recording import Recording
    from sim.explore.row import RunSummary
    from sim.explore.sweeps.summary import FailureGroup

_SLOW_S = 2.0
"""Repeating a run that took longer than this is announced."""


def save_run(
    run: Run, loaded: LoadedScenario, folder: Path, recording: Recording | None = None, name: str = ""
) -> Path:
    """Save a run and return its folder. Raise OSError or ValueError."""
    if recording is None and run.failed:
        recording = _record_failure(run, loaded)
    kept = run_files.keep_earlier_failure(run, folder / run.scenario / (name or str(run.seed)))
    if kept is not None:
        _say(f"the earlier run of seed {run.seed}, which failed, is now in {kept}")
    if recording is not None:
        from reports.saved_runs import save_recorded

        if recording.missing:
            _say(f"seed {run.seed}: {recording.missing}")
        try:
            return save_recorded(run, recording, loaded, folder, name=name)
        except OSError:
            raise
        except Exception as error:  # the model's description of its layers may raise anything
            _say(f"the run is saved without its recording: {describe_user_error(error)}")
    return run_files.save(run, loaded, folder, name=name)


def _record_failure(run: Run, loaded: LoadedScenario) -> Recording | None:
    from reports.recording import record_again
    from reports.saved_runs import within_size_limit

    if run.wall_s > _SLOW_S:
        _say(f"seed {run.seed} fails, and runs again to record its messages (Ctrl-C skips that)")
    try:
        return within_size_limit(run, record_again(run, loaded))
    except (Exception, KeyboardInterrupt) as error:  # nothing that goes wrong here may cost the verdict
        _say(f"the run is saved without its messages: {str(error) or 'interrupted'}")
        return None


def save_failures(loaded: LoadedScenario, groups: Iterable[FailureGroup], folder: Path) -> dict[RunSummary, Path]:
    """Save the first run of each kind of failure in a sweep. A run that crashed has no result to save."""
    from reports.recording import run_recorded, silenced
    from reports.saved_runs import within_size_limit

    saved: dict[RunSummary, Path] = {}
    seeds: Counter[int] = Counter()  # a seed can fail at several points
    for row in dict.fromkeys(group.example_run for group in groups if group.example_run.outcome == "violation"):
        seeds[row.seed] += 1
        name = str(row.seed) if seeds[row.seed] == 1 else f"{row.seed}.{seeds[row.seed]}"
        if row.wall_s > _SLOW_S:
            _say(f"seed {row.seed} runs again to be saved (Ctrl-C skips the rest)")
        try:
            at_point = load_text(loaded.text, loaded.path, (*loaded.overrides, *row.varied_overrides))
            with silenced():
                run, recording = run_recorded(at_point, row.seed)
            if run.fingerprint != row.fingerprint:
                raise ValueError("the rerun diverged (sim doctor finds the cause)")
            saved[row] = save_run(run, at_point, folder, within_size_limit(run, recording), name)
        except Exception as error:  # this must not cost the result of the sweep
            _say(f"seed {row.seed} cannot be saved in {folder}: {getattr(error, 'strerror', None) or error}")
        except KeyboardInterrupt:
            _say(f"interrupted: seed {row.seed} and later failures are not saved")
            break
    return saved


def _say(text: str) -> None:
    print(f"sim: {escape_invisible(text)}", file=sys.stderr)
