"""Repeats a run with tracing on, to get the messages and events that data frames and figures need.

A `Run` normally holds no trace, but runs are deterministic, so the same seed recreates the trace. Comparing the
fingerprints (hashes of the trace) confirms that the two runs are identical.
"""

import sys
import weakref
from collections.abc import Mapping
from contextvars import copy_context
from dataclasses import dataclass
from typing import Any

from sim.explore.traces.records import TraceRecord, records_of, use_type_names_of
from sim.model import find_model
from sim.result import Run
from sim.running import Running
from sim.scenario.loader import LoadedScenario
from sim.world.actor import Actor
from sim.world.link import arrive
from sim.world.message import CallReply, CallRequest, Emitted, Event, Message, tag_of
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
    """The trace, the events and the role changes of a run.

    `records` is the decoded trace. The trace identifies each class by a tag. A renamed class keeps its old name as its
    tag.
    """

    records: tuple[list[Any], ...]
    emitted: tuple[Emitted, ...]
    in_flight: tuple[InFlightMessage, ...]
    roles: tuple[RoleChange, ...]


class NotRecordable(Exception):
    """The run cannot be repeated, or repeating it gave a different fingerprint."""


_CACHE: dict[int, Recording] = {}


def recording_of(run: Run) -> Recording:
    """Record a run on first use, and cache the recording for the lifetime of the `Run` object."""
    recording = _CACHE.get(id(run))
    if recording is None:
        if run.loaded is None:
            raise NotRecordable(f"{run.scenario} seed {run.seed} does not know its scenario, so it cannot run again")
        sys.stderr.write(f"{run.scenario} seed {run.seed} runs again, with everything recorded\n")
        recording = _record(run, run.loaded)
        _CACHE[id(run)] = recording
        weakref.finalize(run, _CACHE.pop, id(run), None)
    return recording


def records_with_current_names(run: Run) -> list[TraceRecord]:
    """Return the run's trace, with the old tags of renamed classes replaced by the class names."""
    raw_records = recording_of(run).records
    assert run.loaded is not None, "only a run with a scenario can be recorded"
    context = copy_context()  # the type names are a context variable; leave the caller's unchanged
    context.run(use_type_names_of, run.loaded.scenario)
    return context.run(records_of, raw_records)


def _record(run: Run, loaded: LoadedScenario) -> Recording:
    ended_by_checks = loaded.scenario.stop == "violation"  # checks are needed only if they can end the run
    running = Running(loaded, run.seed, keep_trace=True, checks_enabled=ended_by_checks)
    world = running.world
    emitted: list[Emitted] = []
    tracker = RoleTracker(loaded, world)
    world.subscribe([Event], emitted.append)
    world.subscribe([Event], tracker.poll)
    repeated = running.finish()
    if repeated.fingerprint != run.fingerprint:
        reason = "the code has changed, or the run depends on more than its seed (sim doctor finds the cause)"
        raise NotRecordable(f"{run.scenario} seed {run.seed} came out differently when it ran again: {reason}")
    return Recording(
        tuple(world.trace.records()), tuple(emitted), tuple(messages_in_flight(world)), tuple(tracker.changes)
    )


_SAMPLE_AFTER = 300
"""Poll the roles at every event of a type, up to this count. After that, poll at one event in `_SAMPLE_EVERY`."""
_SAMPLE_EVERY = 40


class RoleTracker:
    """Tracks the roles of servers by polling the model's role functions when a node emits an event.

    The tracker skips roles with an argument, such as ``only:0/3``. Such roles only select the targets of faults, and a
    model can have hundreds of them.
    """

    def __init__(self, loaded: LoadedScenario, world: World) -> None:
        self.changes: list[RoleChange] = []
        self._event_counts: dict[type[Event], int] = {}
        self._world = world
        self._role_functions = {
            name: {role: holders for role, holders in find_model(entry.model).roles.items() if ":" not in role}
            for name, entry in loaded.scenario.systems.items()
        }
        self._servers = {
            system: tuple(name for name, node in world.nodes.items() if node.system == system and not node.is_client)
            for system in self._role_functions
        }
        self._current_roles: dict[str, str] = {}

    def poll(self, emitted: Emitted) -> None:
        """Record any role changes in the system of the emitting node."""
        kind = type(emitted.event)
        self._event_counts[kind] = seen = self._event_counts.get(kind, 0) + 1
        if seen > _SAMPLE_AFTER and seen % _SAMPLE_EVERY:
            return
        system = self._world.nodes[emitted.node].system
        roles = self._role_functions.get(system)
        if not roles:
            return
        live = self._running_actors(system)
        current = {name: role for role, holders in roles.items() for name in holders(live)}
        for name in self._servers[system]:
            role = current.get(name, "")
            if self._current_roles.get(name) != role:
                self._current_roles[name] = role
                self.changes.append(RoleChange(emitted.t_ns, name, role))

    def _running_actors(self, system: str) -> Mapping[str, Actor]:
        actors = ((name, self._world.nodes[name].actor) for name in self._servers[system])
        return {name: actor for name, actor in actors if actor is not None}


def messages_in_flight(world: World) -> list[InFlightMessage]:
    """Return the undelivered messages.

    Messages in transit come first, by arrival time. Messages that wait at paused nodes or on slow links follow.
    """
    # An entry in the event queue starts with three sort keys and an action. The action `arrive` delivers a message.
    queued = [entry for entry in sorted(world.kernel._queue, key=lambda packet: packet[:3]) if entry[3] is arrive]
    waiting = [packet for node in world.nodes.values() for action, packet, _ in node._backlog if action is arrive]
    return [
        InFlightMessage(link.source, link.target, sent_ns, cause, message)
        for *_, link, message, sent_ns, cause in (*queued, *waiting, *world.network.queued())
    ]
