"""Joins a run, its scenario and its recording into the input of pages and exports."""

import gc
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass

from reports import recording as recorded
from reports.recording import InFlightMessage, RoleChange, SavedRun
from sim.execution import run_files
from sim.execution.result import Run
from sim.explore.debugger.state_log import LoggedChange
from sim.explore.traces.layers import LayerView
from sim.explore.traces.records import TraceRecord, TypeNames
from sim.explore.traffic.connections import Connection, connections_of, with_message_texts
from sim.scenario.choices import with_seed_choices
from sim.scenario.loader import LoadedScenario
from sim.world.message import Emitted


@dataclass(frozen=True)
class Recording:
    """A run with its trace."""

    loaded: LoadedScenario  # of a saved run, only its outline
    run: Run
    records: Sequence[TraceRecord]
    """Record number n is at index n - 1."""
    emitted: tuple[Emitted, ...]  # each event, with its node and time
    roles: tuple[RoleChange, ...]
    in_flight: tuple[InFlightMessage, ...]  # undelivered when the run ended
    systems: Mapping[str, str]
    """Maps each node to the name of the system that it belongs to, if any."""
    zones: Mapping[str, str]  # node -> its zone
    byzantine: tuple[str, ...]
    names: TypeNames
    specs: Mapping[str, str]  # system -> the data type against which its history was checked
    versions: Mapping[str, str]
    missing: str
    """What the recording lacks and why, in one line."""
    layer_view: LayerView | None = None
    """The assignment of nodes to layers, if the model has layers."""
    states: Sequence[LoggedChange] = ()
    connections: Sequence[Connection] = ()

    @property
    def nodes(self) -> tuple[str, ...]:
        return (*self.run.servers, *self.run.clients)

    @property
    def settle_start_ns(self) -> int:
        return self.run.virtual_ns if self.run.settle_start_ns is None else self.run.settle_start_ns

    def use_model_names(self) -> None:
        """Make the trace formatter use the type and field names of this run's models."""
        self.names.use()


@contextmanager
def gc_paused() -> Iterator[None]:
    """Pause garbage collection while building large tables.

    The tables have no reference cycles to collect, yet scanning them would take over half of the build time.
    """
    was_on = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if was_on:
            gc.enable()


def record(loaded: LoadedScenario, seed: int, *, states: bool = False) -> Recording:
    """Run a scenario with one seed and record it. Raise ModelCrash if a model raises an exception."""
    loaded = with_seed_choices(loaded, seed)  # fix the scenario values that are drawn from the seed
    return _joined(loaded, *recorded.run_recorded(loaded, seed, states=states), run_files.versions(loaded))


def saved_recording(run: SavedRun) -> Recording:
    """Return the recording of a saved run. If there is no trace to be had, it has no records and says why."""
    return _joined(run.outline, run, run.find_recording(run), run.versions)


@gc_paused()
def _joined(loaded: LoadedScenario, run: Run, recording: recorded.Recording, versions: Mapping[str, str]) -> Recording:
    recording.names.use()
    records = recording.with_current_names()
    connections = connections_of(records)
    return Recording(
        loaded=loaded,
        run=run,
        records=with_message_texts(records, connections),
        connections=connections,
        emitted=recording.emitted,
        roles=recording.roles,
        in_flight=recording.in_flight,
        systems=recording.systems,
        zones=recording.zones,
        byzantine=recording.byzantine,
        names=recording.names,
        specs=recording.specs,
        versions=versions,
        missing=recording.missing,
        layer_view=recording.layer_view,
        states=recording.states,
    )
