"""Presents simulation results as console text, pandas frames, figures, HTML pages and exports."""

from typing import TYPE_CHECKING

from sim.deprecation import install_aliases

if TYPE_CHECKING:
    from sim.execution.result import Run
    from sim.world.message import Emitted

__all__ = ["emitted"]


def emitted(run: "Run") -> "tuple[Emitted, ...]":
    """Return the events that the run's actors emitted, in order. The first call may execute the run again.

    An event from a saved run is an instance of its original class if that class has been imported. Otherwise it is an
    instance of a generated class with the same name and fields.
    """
    from reports.recording import SavedRun, recording_of
    from reports.saved_events import with_loaded_classes

    recording = recording_of(run)
    return with_loaded_classes(recording) if isinstance(run, SavedRun) else recording.emitted


install_aliases(__name__)
