"""Runs tests in any language: the commands of an Antithesis test template, or one command as a singleton driver.

The rules are those of https://antithesis.com/docs/test_templates/test_composer_reference/. A run is one of its
timelines: one template, one `first_`, the drivers and `anytime_` under faults, and one `eventually_` or `finally_`.
A command is a further process of the node that has its file.
"""

import os
import shlex
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final, NamedTuple

from sim.output.error_text import last_error
from sim.output.suggestions import did_you_mean
from sim.programs.events import CommandEnded, CommandResults, CommandStarted
from sim.programs.linux.calls import Errno
from sim.programs.linux.node import LinuxNode
from sim.programs.linux.probes import CommandAttempt
from sim.programs.machine.machine import Machine
from sim.programs.promises.junit_reports import REPORT_BYTES_MAX, results_of
from sim.programs.startup import POLL_INTERVAL
from sim.world.units import MS, SECOND

if TYPE_CHECKING:
    from sim.world.world import World

KINDS: Final = ("first", "parallel_driver", "serial_driver", "singleton_driver", "anytime", "eventually", "finally")
FIRST, PARALLEL, SERIAL, SINGLETON, ANYTIME, EVENTUALLY, FINALLY = KINDS
DRIVERS = (PARALLEL, SERIAL, SINGLETON)
_CLOSING = (EVENTUALLY, FINALLY)
_LEADS = tuple(MS << power for power in range(3, 12))
"""How long before a drawn fault a singleton driver starts. It may be over in a few simulated ms."""
_STARTS_UNDER_FAULTS = 3
_SHORT_LEADS = (0, 20 * MS, 40 * MS, 160 * MS)
_PAUSES_AFTER_FAULTS = (0, 5 * SECOND, 30 * SECOND)
"""The pause before each attempt of a singleton that must pass after the faults. A service may reconnect slowly."""


class Options(NamedTuple):
    """The scenario's `tests`. `driver` is the node of `singleton`, and `listed` replaces the seed's choices."""

    folder: str
    template: str
    singleton: Sequence[str]
    driver: str
    parallel: int
    every_ns: int
    awaits_setup: bool
    listed: "Sequence[Planned] | None"
    may_fail_under_faults: bool = False


class Planned(NamedTuple):
    """A command, as `TEMPLATE/FILE`. It starts at `at_ns` of the scenario's time, or when the rules next allow it."""

    name: str
    node: str
    at_ns: int = 0

    @property
    def kind(self) -> str:
        file = os.path.basename(self.name) + "_"
        return next((kind for kind in KINDS if file.startswith(kind + "_")), "")


class CannotTest(Exception):
    """No driver can start. The message says why."""


@dataclass
class _Running:
    planned: Planned
    actor: LinuxNode
    attempt: CommandAttempt


def _has_completed_setup(world: "World") -> bool:
    machines = (node.machine for node in world.nodes.values())
    return any(isinstance(machine, Machine) and machine.health.has_completed_setup for machine in machines)


def await_setup(world: "World", limit_ns: int) -> Iterator[int]:
    """Yield times to run until, while no program has reported `setup_complete`."""
    while not _has_completed_setup(world) and world.now < limit_ns:
        yield world.now + POLL_INTERVAL


class Composer:
    """Starts the commands of one run, and emits how they end."""

    def __init__(self, world: "World", options: Options) -> None:
        self._world = world
        self._options = options
        self._random = world.stream("tests")
        self._commands: Sequence[Planned] = ()
        self._running: list[_Running] = []
        self._next: dict[Iterator[Planned], Planned | None] = {}  # of the drivers, and of `anytime_`
        self._has_failed = self._has_lost_driver = False
        self._excusable: Sequence[str] = ("failed", "unfinished", "killed") if options.may_fail_under_faults else ()
        """The outcomes that do not count now, if there has been a fault."""
        self._last_outcome = ""
        self.started: list[Planned] = []

    # Before the faults.

    def prepare(self, limit_ns: int) -> Iterator[int]:
        """Yield times to run until, while `setup_complete` is awaited and `first_` runs. Raise CannotTest."""
        world = self._world
        self._commands = self._find_commands()
        if self._options.awaits_setup:
            yield from await_setup(world, limit_ns)
            if not _has_completed_setup(world):
                raise CannotTest(
                    "no program reported `setup_complete`; `tests: {wait_for: ready}` does not wait for it"
                )
        if firsts := self._of_kinds(FIRST):
            first = self._random.choice(firsts)
            yield from self._run_alone(first, world.now + limit_ns, "limits.start")
            if self._has_failed:
                raise CannotTest(f"{first.name} did not succeed")

    def _find_commands(self) -> Sequence[Planned]:
        options = self._options
        found = [Planned(SINGLETON, options.driver)] if options.singleton else list(self._in_templates())
        for one in options.listed or ():
            if one._replace(at_ns=0) not in found:
                hint = did_you_mean(one.name, [other.name for other in found if other.node == one.node])
                raise CannotTest(f"{one.node} has no test command {one.name}{hint}")
        if options.listed is not None:
            return sorted(options.listed, key=lambda one: one.at_ns)
        templates = sorted({os.path.dirname(one.name) for one in found if one.kind in (*DRIVERS, ANYTIME)})
        if not templates:
            raise CannotTest(f"no running node has a driver, such as {options.folder}/main/parallel_driver_load")
        if options.template not in ("", *templates):
            raise CannotTest(f"there is no template {options.template!r}{did_you_mean(options.template, templates)}")
        chosen = options.template or self._random.choice(templates)
        return [one for one in found if os.path.dirname(one.name) == chosen]

    def _in_templates(self) -> Iterator[Planned]:
        folder = self._options.folder
        for node in self._world.nodes.values():
            for template in node.actor.listing(folder) if isinstance(node.actor, LinuxNode) else ():
                assert isinstance(node.actor, LinuxNode)
                for file in () if template.startswith("helper_") else node.actor.listing(f"{folder}/{template}"):
                    one = Planned(f"{template}/{file}", node.name)
                    if one.kind:
                        yield one
                    elif not file.startswith(("helper_", "__pycache__", ".")):
                        note = f"{one.name} never runs: its name begins with none of {'_, '.join(KINDS)}_ and helper_"
                        self._world.notes[f"test command {one.name}"] = note

    def _of_kinds(self, *kinds: str) -> list[Planned]:
        return [one for one in self._commands if one.kind in kinds]

    # Under faults.

    def drive(self, until_ns: int, drawn_fault_times: Sequence[int]) -> None:
        """Start drivers and `anytime_` commands until this time of the scenario."""
        drivers, monitors = self._of_kinds(*DRIVERS), self._of_kinds(ANYTIME)
        if self._options.listed is not None:
            queues = [iter(drivers), iter(monitors)]
        elif self._options.may_fail_under_faults:
            chosen_times = self._random.sample(drawn_fault_times, min(len(drawn_fault_times), _STARTS_UNDER_FAULTS))
            starts = sorted(max(0, at_ns - self._random.choice(_SHORT_LEADS)) for at_ns in chosen_times or [0])
            queues = [iter([drivers[0]._replace(at_ns=at_ns) for at_ns in starts])]
        elif drivers and (chosen := self._random.choice(drivers)).kind == SINGLETON:
            times = drawn_fault_times or [0]
            at_ns = max(self._random.choice(times) - self._random.choice(_LEADS), min(times))
            queues = [iter([chosen._replace(at_ns=at_ns)]), self._drawn(monitors, until_ns)]
        else:
            queues = [self._drawn(self._of_kinds(PARALLEL, SERIAL), until_ns), self._drawn(monitors, until_ns)]
        self._next = {queue: next(queue, None) for queue in queues}
        self._world.at(self._world.now + MS, self._tick)

    def _drawn(self, commands: Sequence[Planned], until_ns: int) -> Iterator[Planned]:
        at_ns = 0
        while commands and at_ns < until_ns:
            yield self._random.choice(commands)._replace(at_ns=at_ns)
            at_ns = self._world.now - self._world.origin + self._random.between(0, 2 * self._options.every_ns)

    def _tick(self) -> None:
        world = self._world
        self._collect()
        now = world.now - world.origin
        for queue, due in self._next.items():
            if due is not None and due.at_ns <= now and self._may_start(due) and self._start(due, now):
                self._next[queue] = next(queue, None)
        world.at(world.now + POLL_INTERVAL, self._tick)

    def _may_start(self, planned: Planned) -> bool:
        rivals = [
            one.planned.kind for one in self._running if (one.planned.kind == ANYTIME) == (planned.kind == ANYTIME)
        ]
        if planned.kind in (SERIAL, SINGLETON):
            return not rivals
        return len(rivals) < self._options.parallel and set(rivals) <= {planned.kind}

    # After the faults.

    def finish(self, limit_ns: int) -> Iterator[int]:
        """The epilogue. `eventually_` kills the drivers, and `finally_` needs all to have ended by themselves."""
        world = self._world
        if self._options.may_fail_under_faults:
            yield from self._repeat_after_faults(limit_ns)
            return
        if not any(one.kind in DRIVERS for one in self.started):
            for due in self._next.values():
                if due is not None and due.kind in DRIVERS:
                    self._report(due, "unfinished", "it could not start before the end of the run; see `tests.spare`")
        self._next = {}
        closing = self._of_kinds(*([EVENTUALLY] if self._has_lost_driver else _CLOSING))
        last = self._world.stream("tests", "last").choice(closing) if closing else None
        if last is not None and last.kind == EVENTUALLY:
            self._stop(DRIVERS, "killed", f"{last.name} began")
        yield from self._await(DRIVERS, world.now + limit_ns, "limits.verify")
        if last is not None and (last.kind == EVENTUALLY or not self._has_lost_driver):
            yield from self._run_alone(last, world.now + limit_ns, "limits.verify")
        elif skipped := self._of_kinds(FINALLY):
            self._report(skipped[0], "unfinished", "it may not start, because a driver was killed; see `tests.spare`")
        yield from self._await(KINDS, world.now + limit_ns, "limits.verify")

    def _repeat_after_faults(self, limit_ns: int) -> Iterator[int]:
        """Let the singleton end, and then run it again until it passes."""
        world, self._next = self._world, {}
        yield from self._await(DRIVERS, world.now + limit_ns, "limits.verify")
        self._excusable = ("failed",)
        for number, pause_ns in enumerate(_PAUSES_AFTER_FAULTS, 1):
            yield world.now + pause_ns
            if number == len(_PAUSES_AFTER_FAULTS):
                self._excusable = ()
            yield from self.run_singleton(limit_ns)
            if self._last_outcome == "passed" and number > 1:
                world.notes["tests after faults"] = "the tests passed only at a later attempt after the faults"
            if self._last_outcome != "excused":
                break

    def run_singleton(self, limit_ns: int) -> Iterator[int]:
        """Run it once, outside the plan of commands."""
        planned = list(self.started)
        yield from self._run_alone(
            Planned(SINGLETON, self._options.driver), self._world.now + limit_ns, "limits.verify"
        )
        self.started = planned

    # Processes.

    def _run_alone(self, planned: Planned, deadline: int, limit: str) -> Iterator[int]:
        while not self._start(planned, 0):
            if self._world.now >= deadline:
                self._report(planned, "unfinished", "its node did not run")
                return
            yield self._world.now + POLL_INTERVAL
        yield from self._await([planned.kind], deadline, limit)

    def _await(self, kinds: Sequence[str], deadline: int, limit: str) -> Iterator[int]:
        while any(one.planned.kind in kinds for one in self._running) and self._world.now < deadline:
            yield self._world.now + POLL_INTERVAL
            self._collect()
        self._stop(kinds, "unfinished", f"`{limit}` gives it more time")

    def _start(self, planned: Planned, at_ns: int) -> bool:
        """Return False if its node cannot run it now."""
        node = self._world.nodes[planned.node]
        actor = node.actor
        if not isinstance(actor, LinuxNode) or not actor.is_running or node.paused:
            return False
        self.started.append(planned._replace(at_ns=at_ns))
        self._world.record_event(node, CommandStarted(self._title(planned)))
        try:
            attempt = actor.execute(self._options.singleton or [f"{self._options.folder}/{planned.name}"])
        except Errno as error:
            self._report(planned, "unfinished", f"it cannot be executed: {os.strerror(error.code)}")
        else:
            self._running.append(_Running(planned, actor, attempt))
        return True

    def _collect(self) -> None:
        for one in list(self._running):
            one.attempt.poll()
            if one.attempt.outcome is not None:
                results = _results_of(one.attempt)
                self._world.record_event(self._world.nodes[one.planned.node], results)
                has_failed = one.attempt.outcome or results.failures  # a pipe to a report writer loses the status
                self._report(one.planned, "failed" if has_failed else "passed", one.attempt.outcome)
            elif not one.actor.is_running:
                outcome = "killed" if one.planned.kind in (*DRIVERS, ANYTIME) else "unfinished"
                self._report(one.planned, outcome, "its node stopped")
            else:
                continue
            self._running.remove(one)

    def _stop(self, kinds: Sequence[str], outcome: str, reason: str) -> None:
        self._collect()
        for one in [one for one in self._running if one.planned.kind in kinds]:
            self._running.remove(one)
            if outcome == "unfinished":
                one.actor.look_for_deadlocks_of(one.attempt)
            one.attempt.close()
            one.actor.on_runnable()
            self._report(one.planned, outcome, reason)

    def _title(self, planned: Planned) -> str:
        return shlex.join(self._options.singleton) or planned.name

    def _report(self, planned: Planned, outcome: str, detail: str) -> None:
        if outcome in self._excusable and self._world.has_seen_fault:
            outcome = "excused"
            if set().union(*self._world.fault_kinds.values()) == {"stall"}:
                self._world.notes["tests under stalls"] = (
                    "a test failed while threads stalled, which may show a race; `tests.must_pass: always` counts that"
                )
        self._last_outcome = outcome
        self._has_failed |= outcome != "passed"
        self._has_lost_driver |= planned.kind in DRIVERS and outcome not in ("passed", "failed")
        event = CommandEnded(self._title(planned), planned.kind, outcome, detail)
        self._world.record_event(self._world.nodes[planned.node], event)


def _results_of(attempt: CommandAttempt) -> CommandResults:
    documents = []
    for file in attempt.xml_files.values():
        with suppress(Errno):
            documents.append(file.read(0, min(file.size(), REPORT_BYTES_MAX)))
    return results_of(documents, last_error(attempt.lines()), has_succeeded=not attempt.outcome)
