"""Starts the containers that initialise something, stops them, and gives their disks to the world of a run.

The run then begins as after `docker compose stop`, except that a job which has succeeded does not run again. A system
for which that could change the outcome is left out, and the first start is repeated without it. Every run decides that
in the same way, and the cache only saves the time.
"""

import hashlib
import os
from collections.abc import Collection, Mapping, Sequence
from contextlib import closing
from dataclasses import replace
from functools import partial

from sim.programs.events import Asserted, Initialised, RefusedCall
from sim.programs.linux.command import CHANGED_BY_RUNS, find_source
from sim.programs.linux.container import ContainerNode
from sim.programs.linux.first_start import cache, disks
from sim.programs.linux.fs.image import simulator_version
from sim.programs.linux.host_limits import host_limits
from sim.programs.linux.linux_machine import LinuxMachine
from sim.programs.linux.x86_64.tracee import lacks_features
from sim.programs.startup import POLL_INTERVAL, back_off, has_ended, never_ready
from sim.world.disk.calls import FileCall
from sim.world.message import Emitted, Event
from sim.world.node import Node
from sim.world.units import SECOND, format_ns
from sim.world.world import Setting, World

_SEED = 2**63
"""No run has this seed, so no run draws the same random bytes as the first start, such as the same keys."""
_MINUTE = 60 * SECOND
_QUIET, _QUIET_WAIT_MAX = 2 * SECOND, 10 * SECOND
"""A health check may pass while an entrypoint is still at work, so the files must have stopped changing too."""
_SIGNAL_INTERVAL, _STOP_WAIT_MAX = 10 * SECOND, 60 * SECOND

Containers = Mapping[str, ContainerNode]
"""By node, an actor that is never started. It tells what the node would run."""


def initialise(world: World, held_systems: Collection[str], limit_ns: int, events_max: int) -> None:
    """Give the containers of a world that has not booted the disks of their first start.

    `held_systems` start later, and take no part. `limit_ns` is how long the others may take to become ready.
    """
    containers = {
        name: actor
        for name, node in world.nodes.items()
        if not node.is_client
        and getattr(node._factory, "func", None) is ContainerNode
        and isinstance(actor := node._factory(), ContainerNode)
    }
    unfit: dict[str, str] = {}
    while chosen := _chosen(world, containers, {*held_systems, *unfit}):
        sources = [source for actor in chosen.values() for source in _sources(actor)]
        make = partial(_simulate, world, chosen, sources, limit_ns, events_max)
        entry = cache.cached(_key(world, chosen, sources, (limit_ns, events_max)), sources, make)
        if not entry.outcome.unfit:
            _restore(world, chosen, entry)
            break
        unfit |= entry.outcome.unfit
    for system, reason in unfit.items():
        world.notes[f"first start of {system}"] = f"{system} has its first start in every run, because {reason}"


def _chosen(world: World, containers: Containers, excluded: Collection[str]) -> Containers:
    """Return the jobs, the servers with volumes, and what these depend on.

    All must be containers, whose inputs are known. Each must have a sign of readiness, or it could be stopped halfway.
    """
    needs: dict[str, set[str]] = {}
    barred, wanted = set(excluded), set()
    for name, node in world.nodes.items():
        actor = containers.get(name)
        if actor is not None and actor.awaited_sign:
            needs.setdefault(node.system, set()).update(actor._depends_on, actor._starts_after)
            wanted |= {node.system} if actor.is_job or actor.has_volumes else set()
        elif not node.is_client:
            barred.add(node.system)
    while further := {system for system, needed in needs.items() if needed & barred} - barred:
        barred |= further
    wanted -= barred
    while further := {needed for system in wanted for needed in needs.get(system, ())} - wanted:
        wanted |= further
    return {name: actor for name, actor in containers.items() if world.nodes[name].system in wanted}


def _sources(actor: ContainerNode) -> list[str]:
    return [os.path.realpath(find_source(bind.source, actor._folders)) for bind in actor._options.binds if bind.source]


def _hosts(world: World) -> list[Node]:
    """Return the nodes up to the last server. Later clients change no server's address, so they need not count."""
    nodes = [*world.nodes.values()]
    while nodes[-1].is_client:
        nodes.pop()
    return nodes


def _key(world: World, chosen: Containers, sources: Sequence[str], limits: tuple[int, int]) -> str:
    """Hash all that `_simulate` takes from its arguments. The nodes' order decides their addresses."""
    commands = {}
    for name, actor in chosen.items():
        options = replace(
            actor._options, binds=[bind._replace(source=bind.source and "*") for bind in actor._options.binds]
        )
        commands[name] = replace(actor._command, container=actor._container.id, container_options=options)
    nodes = [(node.name, node.system, node.is_client) for node in _hosts(world)]
    bound = [cache.version_of(source, CHANGED_BY_RUNS) for source in sources]
    nesting = [disks.place_of(source, sources) for source in sources]
    host = (simulator_version(), lacks_features(), host_limits())
    facts = (host, world.setting.programs, limits, nodes, commands, bound, nesting)
    return hashlib.sha256(ascii(facts).encode()).hexdigest()[:40]


def _restore(world: World, chosen: Containers, entry: cache.Entry) -> None:
    outcome, sources = entry.outcome, [source for actor in chosen.values() for source in _sources(actor)]
    for name, actor in chosen.items():
        node = world.nodes[name]
        node.machine = machine = LinuxMachine(node)
        disks.restore(outcome.disks[name], machine, actor._container, sources, entry.contents)
        if actor.is_job:
            machine.health.has_worked = machine.health.has_succeeded = True
        world.host_files[f"the image {actor._command.container}"] = str(actor._container.file)
        world.record_event(node, Initialised(hashlib.sha256(cache.to_json(outcome.disks[name])).hexdigest()[:32]))
    targets = [bind.target for actor in chosen.values() for bind in actor._options.binds if bind.source]
    world.host_files |= {
        targets[index] + rest: sources[index] + rest for index, rest in (read.place for read in outcome.inputs)
    }
    programs = world.setting.programs
    pause_ns = (outcome.took_ns // _MINUTE + 1) * _MINUTE  # no clock goes back from the first start to the run
    world.setting = replace(world.setting, programs=replace(programs, boot_unix_ns=programs.boot_unix_ns + pause_ns))
    world.printed += [(0, name, line) for name, line in outcome.printed]
    world.notes |= outcome.notes
    systems = ", ".join(dict.fromkeys(world.nodes[name].system for name in chosen))
    world.notes["first start"] = f"{systems} had a first start before the run; `first_start: every-run` tests it too"


def _simulate(run: World, chosen: Containers, sources: Sequence[str], limit_ns: int, events_max: int) -> cache.Entry:
    world = World(_SEED, Setting(programs=run.setting.programs))
    for node in _hosts(run):
        world.add(node.name, node._factory, system=node.system, is_client=node.is_client)
    outcome, contents = cache.Outcome([]), dict[str, bytes]()
    with closing(world):
        first_start = _FirstStart(world, [*chosen], events_max)
        first_start.start(limit_ns)
        outcome.printed = [(name, line) for _, name, line in world.printed]  # without the complaints of a shutdown
        outcome.notes = {subject: text for subject, text in world.notes.items() if subject != "binaries"}
        first_start.stop()
        outcome.took_ns = world.now
    for machine in first_start.machines():
        for path, hidden in machine.lower.host_paths.items() if machine.lower else ():
            outcome.inputs.append(cache.Input(disks.place_of(path, sources), [*hidden], cache.version_of(path, hidden)))
    if first_start.unfit:
        return cache.Entry(cache.Outcome(outcome.inputs, unfit=first_start.unfit), {})
    outcome.disks = {machine.node.name: disks.save(machine, sources, contents) for machine in first_start.machines()}
    return cache.Entry(outcome, contents)


class _FirstStart:
    """Runs the nodes `names` of a world. It does nothing more once a system is found `unfit`."""

    def __init__(self, world: World, names: Sequence[str], events_max: int) -> None:
        self._world, self._events_max = world, events_max
        self._nodes = [world.nodes[name] for name in names]
        self._changed_ns = 0
        self._synced_ns: dict[str, int] = {}
        self._contacted_ns: dict[str, dict[str, int]] = {}  # by node and peer, the first time
        self.unfit: dict[str, str] = {}
        world.file_call_observers.append(self._on_file_call)
        world.contact_observers.append(self._on_contact)
        world.subscribe((Asserted, RefusedCall), self._on_event)

    def machines(self) -> list[LinuxMachine]:
        return [node.machine for node in self._nodes if isinstance(node.machine, LinuxMachine)]

    def _on_file_call(self, name: str, call: FileCall) -> None:
        self._changed_ns = self._world.now
        if call.name == "fsync":
            self._synced_ns[name] = self._world.now

    def _on_contact(self, name: str, peer: str) -> None:
        if self._world.nodes[peer] not in self._nodes:
            self._exclude(name, f"it contacts {peer}, which starts only in the run")
        elif peer != name:
            self._contacted_ns.setdefault(name, {}).setdefault(peer, self._world.now)

    def _on_event(self, emitted: Emitted[Event]) -> None:
        """The checks of the run must see these."""
        if not isinstance(emitted.event, RefusedCall):
            self._exclude(emitted.node, "it makes assertions")
        elif not emitted.event.is_accepted(self._world.setting.programs.accepted_refusals):
            self._exclude(emitted.node, "it makes a call that is not simulated")

    def _exclude(self, name: str, reason: str) -> None:
        self.unfit.setdefault(self._world.nodes[name].system, reason)

    def _step(self) -> None:
        world = self._world
        world.run_until(world.now + POLL_INTERVAL, limit=self._events_max)
        for machine in self.machines():
            if machine.health.has_completed_setup:
                self._exclude(machine.node.name, "it reports `setup_complete`")

    def start(self, limit_ns: int) -> None:
        world = self._world
        for node in self._nodes:
            world.at(0, node.start)
        self._step()
        back_off(world, enabled=True)
        while not self.unfit and (late := never_ready(world)):
            if has_ended(late[0]) or world.now >= limit_ns:
                self._exclude(late[0].name, "it did not become ready without the other systems")
            self._step()
        ready_ns = world.now
        while not self.unfit and world.now < min(self._changed_ns + _QUIET, ready_ns + _QUIET_WAIT_MAX):
            self._step()

    def stop(self) -> None:
        """Stop each server after those that depend on it. Then see whether what they sent each other is on a disk."""
        actors = {node.name: node.actor for node in self._nodes if isinstance(node.actor, ContainerNode)}
        for node in () if self.unfit else self._nodes:
            if node.name not in actors or not (actors[node.name].is_running or actors[node.name].is_job):
                self._exclude(node.name, "it did not stay up")
        running = {name: actor for name, actor in actors.items() if not actor.is_job}
        while running and not self.unfit:
            needed = {system for actor in running.values() for system in (*actor._depends_on, *actor._starts_after)}
            free = [name for name in running if self._world.nodes[name].system not in needed]
            self._stop_together([running.pop(name) for name in free or [*running]])
        for name in () if self.unfit else actors:
            for peer, since_ns in self._contacted_ns.get(name, {}).items():
                if self._synced_ns.get(peer, -1) < since_ns:
                    self._exclude(name, f"{peer} syncs no file after {name} has contacted it")

    def _stop_together(self, actors: Sequence[ContainerNode]) -> None:
        """An entrypoint that is still at work ignores the signal, or dies of it."""
        began_ns = next_signal_ns = self._world.now
        while not self.unfit and (left := [actor for actor in actors if actor.is_running]):
            if self._world.now >= began_ns + _STOP_WAIT_MAX:
                for actor in left:
                    self._exclude(actor.name, f"it has not stopped {format_ns(_STOP_WAIT_MAX)} after its stop signal")
            elif self._world.now >= next_signal_ns:
                next_signal_ns += _SIGNAL_INTERVAL
                for actor in left:
                    actor.supervisor = "never"
                    actor.notify((0, "signal", actor.stop_signal))
            self._step()
        for actor in (actor for actor in actors if actor._fatal_signal):
            self._exclude(actor.name, f"it does not handle {actor.stop_signal_name}")
