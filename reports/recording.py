"""Records what pages, exports, frames and figures need of a run: its trace, its events and the roles of its servers.

A `Run` normally holds no trace, but runs are deterministic, so the same seed recreates the trace. Comparing the
fingerprints (hashes of the trace) confirms that the two runs are identical. A saved run brings its recording with it.
"""

import io
import sys
import weakref
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, redirect_stderr, redirect_stdout
from contextvars import copy_context
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import Path
from typing import Any

from sim.execution.result import Run
from sim.execution.running import Running
from sim.explore.debugger.state_log import LoggedChange, StateLog
from sim.explore.debugger.steps import packets_in_flight
from sim.explore.traces.current_names import SavedNames
from sim.explore.traces.excerpt import TraceExcerpt
from sim.explore.traces.layers import LayerView, layer_view_of
from sim.explore.traces.lies import with_lies
from sim.explore.traces.records import TraceRecord, TypeNames, records_of, type_names_of
from sim.model import Roles, describe_user_error, find_model
from sim.scenario.loader import LoadedScenario
from sim.scenario.schema import Scenario, SystemEntry
from sim.world.alterations import Alteration
from sim.world.crash_site import ModelCrash
from sim.world.message import CallReply, CallRequest, Emitted, Event, Message, tag_of
from sim.world.output_mode import repeating
from sim.world.trace import decode_records
from sim.world.world import World


@dataclass(frozen=True)
class InFlightMessage:
    """A message that was still on its way when the run ended."""

    source: str
    target: str
    sent_ns: int
    cause: int  # the number of the trace record that caused the send
    message: Message

    @property
    def kind(self) -> str:
        """The class name of the message, or of the body of an RPC request or reply."""
        message = self.message
        if not isinstance(message, (CallRequest, CallReply)):
            return type(message).__name__
        return tag_of(type(message)) if message.body is None else type(message.body).__name__


@dataclass(frozen=True)
class RoleChange:
    """A node took a role, such as `leader`, at `t_ns`. An empty string means no role."""

    t_ns: int
    node: str
    role: str


@dataclass(frozen=True)
class Recording:
    """The trace of a run, and what only its model and its live nodes can add to it."""

    trace: Sequence[bytes] = ()
    numbers: Sequence[int] | None = None
    """The number of each record, if `trace` is only an excerpt."""
    emitted: tuple[Emitted, ...] = ()
    in_flight: tuple[InFlightMessage, ...] = ()
    roles: tuple[RoleChange, ...] = ()
    names: TypeNames = TypeNames({}, SavedNames((), {}))
    previous_task_steps: Mapping[int, int] = field(default_factory=dict)
    systems: Mapping[str, str] = field(default_factory=dict)  # node -> its system
    zones: Mapping[str, str] = field(default_factory=dict)  # node -> its zone
    byzantine: tuple[str, ...] = ()
    specs: Mapping[str, str] = field(default_factory=dict)
    """The data type against which each system's history was checked for linearizability."""
    layer_view: LayerView | None = None
    missing: str = ""
    """What the recording lacks and why, in one line."""
    states: Sequence[LoggedChange] = ()
    """The changes of the actors' fields, if the run was recorded with them."""
    alterations: Sequence[Alteration] = ()
    """The messages that Byzantine nodes altered or forged."""

    @cached_property
    def records(self) -> tuple[list[Any], ...]:
        """The decoded trace. It identifies each class by a tag. A renamed class keeps its old name as its tag."""
        return tuple(decode_records(b"".join(self.trace)))

    def with_current_names(self) -> Sequence[TraceRecord]:
        """Return the trace with causes and current names. Record number n is at index n - 1."""
        context = copy_context()  # the type names are a context variable; leave the caller's unchanged
        context.run(self.names.use)
        names = self.names.current
        if self.numbers is not None:
            excerpt = TraceExcerpt.of(
                list(zip(self.numbers, self.records, strict=True)), names, self.previous_task_steps
            )
            return TraceExcerpt(context.run(with_lies, excerpt, self.alterations, names))
        records = context.run(records_of, self.records, 0, self.previous_task_steps)
        return tuple(context.run(with_lies, records, self.alterations, names))


@dataclass(frozen=True, repr=False, kw_only=True)
class SavedRun(Run):
    """A run that was read from its folder. It has no `loaded` scenario, because its model may be gone."""

    folder: Path = field(compare=False)
    outline: LoadedScenario = field(compare=False)
    """The scenario as far as it can be read without its models."""
    versions: Mapping[str, str] = field(compare=False)
    """The versions that produced the run."""
    find_recording: Callable[["SavedRun"], Recording] = field(compare=False)

    @property
    def systems(self) -> Mapping[str, SystemEntry]:
        return self.outline.scenario.systems


class NotRecordable(Exception):
    """The run has no saved trace and cannot be repeated, or repeating it gave a different fingerprint."""


_CACHE: dict[int, Recording] = {}


def recording_of(run: Run) -> Recording:
    """Return a run's recording, which is cached for the lifetime of the `Run` object. Raise NotRecordable."""
    recording = _CACHE.get(id(run))
    if recording is None:
        if isinstance(run, SavedRun):
            recording = run.find_recording(run)
            if not recording.trace:
                raise NotRecordable(f"{run.folder}: {recording.missing}")
        elif run.loaded is None:
            raise NotRecordable(f"{run.scenario} seed {run.seed} does not know its scenario, so it cannot run again")
        else:
            sys.stderr.write(f"{run.scenario} seed {run.seed} runs again, with everything recorded\n")
            recording = record_again(run, run.loaded)
        if recording.missing:
            sys.stderr.write(f"{run.scenario} seed {run.seed}: {recording.missing}\n")
        _CACHE[id(run)] = recording
        weakref.finalize(run, _CACHE.pop, id(run), None)
    return recording


def records_with_current_names(run: Run) -> Sequence[TraceRecord]:
    """Return the run's trace, with the old tags of renamed classes replaced by the class names."""
    return recording_of(run).with_current_names()


def run_recorded(
    loaded: LoadedScenario, seed: int, *, checks_enabled: bool = True, states: bool = False
) -> tuple[Run, Recording]:
    """Run a scenario with one seed and record it. Raise ModelCrash if a model raises an exception."""
    running = Running(loaded, seed, keep_trace=True, checks_enabled=checks_enabled)
    world, scenario = running.world, running.scenario
    emitted: list[Emitted] = []
    world.subscribe([Event], emitted.append)
    tracker = RoleTracker(scenario, world)
    log = StateLog(world) if states else None
    at_end: list[Recording] = []
    running.at_end = lambda: at_end.append(
        Recording(emitted=tuple(emitted), in_flight=tuple(messages_in_flight(world)))
    )
    run = running.finish(tracker.poll, before_close=None if log is None else log.stepper.end_step)
    return run, replace(
        described_by_models(scenario, seed),
        trace=run.trace,
        emitted=at_end[-1].emitted,
        in_flight=at_end[-1].in_flight,
        roles=tuple(tracker.changes),
        previous_task_steps=run.previous_task_steps,
        systems={name: node.system for name, node in world.nodes.items() if node.system},
        zones={name: node.zone for name, node in world.nodes.items() if node.zone},
        byzantine=tuple(world.byzantine),
        alterations=tuple(world.alterations.entries),
        missing=tracker.error,
        states=() if log is None else log.changes,
    )


def described_by_models(scenario: Scenario, seed: int) -> Recording:
    """Return the parts of a recording that need the scenario's models but no run."""
    is_checked = any(entry.name == "linearizable" for entry in scenario.checks)
    specs = {name: find_model(entry.model).spec for name, entry in scenario.systems.items()}
    return Recording(
        names=type_names_of(scenario),
        specs={name: spec for name, spec in specs.items() if spec is not None and is_checked},
        layer_view=layer_view_of(scenario, seed),
    )


def record_again(run: Run, loaded: LoadedScenario) -> Recording:
    """Repeat a run to record it. Raise NotRecordable if it comes out differently."""
    # Checks are needed only if they can end the run. A seed may choose `stop` for itself.
    may_stop = loaded.scenario.stop == "violation" or run.virtual_ns < run.origin_ns + loaded.scenario.duration
    try:
        with silenced():
            repeated, recording = run_recorded(loaded, run.seed, checks_enabled=may_stop)
        if repeated.fingerprint == run.fingerprint:
            return recording
    except ModelCrash:
        pass  # the first run did not crash
    reason = "the code has changed, or the run depends on more than its seed (sim doctor finds the cause)"
    raise NotRecordable(f"{run.scenario} seed {run.seed} diverged when it was run again: {reason}")


@contextmanager
def silenced() -> Iterator[None]:
    """Like `repeating`, and also hide what a model prints outside its actors."""
    with redirect_stdout(io.StringIO()), redirect_stderr(io.StringIO()), repeating():
        yield


class RoleTracker:
    """Tracks the roles of servers by polling the model's role functions after each instant.

    The tracker skips roles with an argument, such as ``only:0/3``. Such roles only select the targets of faults, and a
    model can have hundreds of them.
    """

    def __init__(self, scenario: Scenario, world: World) -> None:
        self.changes: list[RoleChange] = []
        self.error = ""
        self._world = world
        self._records_seen = 0
        self._role_functions = {
            name: _by_precedence(find_model(entry.model).roles) for name, entry in scenario.systems.items()
        }
        self._servers = {
            system: [node for node in world.nodes.values() if node.system == system and not node.is_client]
            for system, roles in self._role_functions.items()
            if roles
        }
        self._current_roles: dict[str, str] = {}

    def poll(self) -> None:
        if self._records_seen == self._world.trace.record_count:
            return  # no actor has run
        self._records_seen = self._world.trace.record_count
        for system, servers in self._servers.items():
            live = {node.name: node.actor for node in servers if node.actor is not None and node.booted}
            current: dict[str, str] = {}
            for role, holders in self._role_functions[system].items():
                try:
                    current.update(dict.fromkeys(holders(live), role))
                except Exception as error:  # the run itself calls the function only when a fault fires
                    self.error = f"The role {role} is missing where its function raised {describe_user_error(error)}"
            for node in servers:
                role = current.get(node.name, "")
                if self._current_roles.get(node.name) != role:
                    self._current_roles[node.name] = role
                    self.changes.append(RoleChange(self._world.now, node.name, role))


def _by_precedence(roles: Roles) -> Roles:
    """Order the roles so that the last one of a server is shown. The leader of a layer outranks its other roles."""
    leaders = [role for role in reversed(list(roles)) if role.endswith("/leader")]
    return {
        role: roles[role] for role in (*(role for role in roles if role not in leaders), *leaders) if ":" not in role
    }


def messages_in_flight(world: World) -> list[InFlightMessage]:
    return [
        InFlightMessage(link.source, link.target, sent_ns, cause, message)
        for *_, link, message, sent_ns, cause in packets_in_flight(world)
    ]
