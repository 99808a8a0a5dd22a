"""Runs a scenario with one seed. Every command and API that simulates goes through this module.

A run depends only on code, scenario and seed. The nodes boot, and faults are injected until the settle phase begins. In
the settle phase all faults are healed, and the system must make progress again. Finally the checks give their verdicts.

The nemesis is the part of a scenario that draws faults at random.
"""

import shlex
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack, suppress
from dataclasses import replace
from operator import index
from pathlib import Path
from typing import SupportsIndex

from sim.checks.check import RunRecord
from sim.checks.history import History
from sim.checks.timeline import FaultSpan
from sim.checks.verdict import Verdict
from sim.execution.check_setup import make_checks
from sim.execution.deploy import Deployment, build_world, deploy, roster
from sim.execution.result import Counts, FiredFault, Run, SkippedFault, meets_expectation, worst_status
from sim.scenario.choices import format_choices, with_seed_choices
from sim.scenario.fault_injector import FaultInjector, Fired
from sim.scenario.folders import folders_near
from sim.scenario.loader import LoadedScenario, load
from sim.scenario.plan import draw_plan
from sim.scenario.swarm import drawn_parameters, format_parameters, with_parameters
from sim.scenario.user_modules import add_import_paths
from sim.world.crash_site import ModelCrash, find_crash_site
from sim.world.debuggers import ends_test_session
from sim.world.garbage import infrequent_gc
from sim.world.guard import guarded
from sim.world.kernel import OutOfEvents
from sim.world.message import Emitted, Unsimulated
from sim.world.own_names import top_package
from sim.world.printing import captured_output
from sim.world.script import Step
from sim.world.units import format_ns

_real_clock = time.perf_counter  # saved here, because `guarded` replaces the real clocks during a run
_LAST_TIE = 2**64 - 1
_NEVER_ACTED_NOTES_MAX = 3
"""If more than this many random faults had no effect, the result has one note for all of them, not one for each."""


def run(
    scenario: str | Path | LoadedScenario,
    seed: SupportsIndex | None = None,
    *,
    keep_trace: bool | range = False,
    checks_enabled: bool = True,
) -> Run:
    """Run a scenario, given as a path or as the result of `load`. `seed` defaults to the scenario's.

    `keep_trace=True` stores all trace records. A range of record numbers stores only the parts of the trace that
    contain those records. Disabling the checks changes only the verdict.

    Raise ScenarioErrors for an invalid file, and ModelCrash if a model raises.
    """
    loaded = scenario if isinstance(scenario, LoadedScenario) else load(scenario)
    number = loaded.scenario.seed if seed is None else _validate_seed(seed)
    with infrequent_gc():  # one collection at the end frees the whole simulation
        return Running(loaded, number, keep_trace=keep_trace, checks_enabled=checks_enabled).finish()


def _validate_seed(seed: SupportsIndex) -> int:
    """Validate a seed and convert it to `int`. Notebooks often pass numpy integers."""
    try:
        number = index(seed)
    except TypeError:
        raise TypeError(f"seed {seed!r}: expected a whole number") from None
    if not 0 <= number < 2**63:
        raise ValueError(f"seed {number}: expected 0 to 2**63 - 1")
    return number


class Running:
    """A simulation that is set up but has not started. `finish` executes it."""

    def __init__(
        self, loaded: LoadedScenario, seed: int, *, keep_trace: bool | range, checks_enabled: bool = True
    ) -> None:
        self._started_s = _real_clock()
        add_import_paths(folders_near(loaded.path))  # another project's scenario may have been loaded since
        self._user_overrides = loaded.overrides
        # Swarm testing: the seed chooses among the listed values of scenario settings, then of model parameters.
        self._loaded = loaded = with_seed_choices(loaded, seed)
        self._drawn_parameters = drawn_parameters(loaded.scenario, seed)
        self.scenario = scenario = with_parameters(loaded.scenario, self._drawn_parameters)
        self.seed = seed
        self._settle_start_ns = scenario.duration - scenario.settle
        self._deployments = deploy(scenario, lambda: self.world.now, loaded.path)
        self.world = build_world(scenario, seed, self._deployments, keep_trace=keep_trace)
        self._roster = roster(scenario, self._deployments, self.world)  # the nodes, with their zones and roles
        self._checks = make_checks(scenario, self._deployments) if checks_enabled else []
        for check in self._checks:
            check.subscribe(
                self.world, stop_at_violation=check.may_stop_run(scenario.expect) and scenario.stop == "violation"
            )
        self._unsimulated: dict[str, str] = {}  # description -> the first node that reported it
        self.world.subscribe((Unsimulated,), self._on_unsimulated)
        self._plan = draw_plan(scenario, seed, len(self._roster.servers))
        self._injector = FaultInjector(self.world, self._plan, self._roster, self._settle_start_ns)

    def _on_unsimulated(self, emitted: Emitted) -> None:
        assert isinstance(emitted.event, Unsimulated)
        self._unsimulated.setdefault(emitted.event.describe(), emitted.node)

    def finish(
        self, after_instant: Callable[[], None] | None = None, *, before_close: Callable[[], None] | None = None
    ) -> Run:
        """Run to the end, collect the verdicts, and close the remaining tasks.

        `after_instant` is called after the last event of each instant. It must not change the simulation.
        `before_close` is called while the tasks and programs still exist, even if the model has raised an exception.
        """
        try:
            with infrequent_gc(), ExitStack() as stack:
                if before_close is not None:
                    stack.callback(before_close)
                result = self._conclude(self._run(after_instant))
        except BaseException:
            with suppress(Exception):  # report the original exception
                self.world.close()
            raise
        try:
            self.world.close()
        except Exception as error:
            raise ModelCrash(find_crash_site(error, self.world.now)) from error
        return result

    def _run(self, after_instant: Callable[[], None] | None) -> str:
        """Run the simulation. Return a message if it hit the event limit, and otherwise an empty string."""
        limit_message = ""
        with guarded(_model_packages(self._deployments)), captured_output(self.world):
            try:
                self._injector.start()
                self.world.boot()
                if after_instant is None:
                    self.world.run_until(self.scenario.duration, limit=self.scenario.limits.events)
                else:
                    self._run_observed(after_instant)
                if self.world.now >= self.scenario.duration:
                    self.world.run_epilogues(self.scenario.limits.events)
            except OutOfEvents as error:
                limit_message = str(error)
            except Exception as error:
                if ends_test_session(error):
                    raise
                site = error.site if isinstance(error, ModelCrash) else find_crash_site(error, self.world.now)
                failed_checks = tuple(bound.name for bound in self._checks if bound.check.violated)
                raise ModelCrash(replace(site, failed_checks=failed_checks).with_output(self.world.printed)) from error
        return limit_message

    def _run_observed(self, after_instant: Callable[[], None]) -> None:
        """Run with an extra queue entry behind each instant. These entries do not count towards the event limit."""
        kernel, end, limit = self.world.kernel, self.scenario.duration, self.scenario.limits.events
        observations = 0

        def observe(_: object) -> None:
            nonlocal observations
            observations += 1
            after_instant()
            if kernel.now < end:
                kernel.at(int(kernel.peek()), _LAST_TIE, observe, None)

        kernel.at(0, _LAST_TIE, observe, None)
        remaining = limit
        while remaining:
            with suppress(OutOfEvents):
                self.world.run_until(end, limit=remaining)
                return
            remaining, observations = observations, 0
        raise OutOfEvents(f"{limit} events were not enough: the run stands at {kernel.now} ns of {end} ns")

    def _conclude(self, limit_message: str) -> Run:
        scenario, world, injector = self.scenario, self.world, self._injector
        for write_records in world.before_fingerprint:
            write_records()
        fingerprint = world.trace.fingerprint()
        history = History.from_log(world.operations.rows, _fault_times(injector.fired))
        verdicts = self._verdicts(history)
        inconclusive = (*((limit_message,) if limit_message else ()), *self._no_fault_note())
        verdict = worst_status((*verdicts, *(Verdict("run", "unknown", reason) for reason in inconclusive)))
        return Run(
            scenario=scenario.name,
            seed=self.seed,
            verdict=verdict,
            as_expected=meets_expectation(scenario.expect, verdict, verdicts),
            expect=scenario.expect,
            fingerprint=fingerprint,
            checks=verdicts,
            model_check_names=tuple(check.name for check in self._checks if check.from_model),
            plan=tuple(injector.replay_plan().as_entries()),
            fired=tuple(map(_as_fired_fault, injector.fired)),
            skipped=tuple(SkippedFault(fault.id, fault.kind, fault.at_ns, fault.reason) for fault in injector.skipped),
            history=history,
            counts=self._counts(history),
            servers=self._roster.servers,
            clients=self._roster.clients,
            virtual_ns=world.now,
            wall_s=_real_clock() - self._started_s,
            notes=(
                *(f"refused on {node}: {text}" for text, node in self._unsimulated.items()),
                *world.notes.values(),
                *self._plan.notes,
                *format_choices(self._loaded.overrides[len(self._user_overrides) :]),
                *format_parameters(self._drawn_parameters),
                *self._injector.damaged_disks.warnings(),
                *((limit_message,) if limit_message else ()),
                *self._early_stop_note(),
                *self._no_fault_note(),
                *self._never_acted_notes(),
                *(note for bound in self._checks for note in bound.check.run_notes),
            ),
            checkpoints=tuple(world.trace.checkpoints),
            reproduce=self._reproduce(),
            trace=world.trace.chunks(),
            previous_task_steps=world.trace.follows,
            steps=self._steps(),
            loaded=self._loaded,
            printed=tuple(world.printed),
            settle_start_ns=self._settle_start_ns,
            inconclusive=inconclusive,
        )

    def _verdicts(self, history: History) -> tuple[Verdict, ...]:
        records = {nodes: self._record(history, nodes) for nodes in {check.nodes for check in self._checks}}
        judged = [(check, verdict) for check in self._checks for verdict in check.verdicts(records[check.nodes])]
        verdicts = tuple(verdict for _, verdict in judged)
        if len(
            history
        ):  # a system without clients, such as the database behind a service, is judged through the others
            verdicts = tuple(
                replace(verdict, idle=True) if _lacks_only_clients(verdict, records[check.nodes]) else verdict
                for check, verdict in judged
            )
        return _after_refusals(verdicts, len(self._unsimulated)) if self._unsimulated else verdicts

    def _record(self, history: History, nodes: frozenset[str]) -> RunRecord:
        """Return the part of the run that the checks of these nodes may see."""
        servers, clients = self._roster.servers, self._roster.clients
        own_history = history if nodes.issuperset(clients) else history.of_clients(nodes)
        return RunRecord(
            history=own_history,
            settle_ns=self._settle_start_ns,
            end_ns=self.world.now,
            fired=len(self._injector.fired),
            servers=tuple(name for name in servers if name in nodes),
            clients=tuple(name for name in clients if name in nodes),
            faults=tuple(
                FaultSpan(
                    _fault_label(fault),
                    fault.inject_ns,
                    fault.heal_ns,
                    damaged=fault.targets if fault.fault.destroys_synced_data() else (),
                    kind=fault.kind,
                    targets=fault.targets,
                    impact=fault.impact,
                )
                for fault in self._injector.fired
            ),
            byzantine=frozenset(name for name in self.world.byzantine if name in nodes),
            down=tuple(name for name in servers if name in nodes and self.world.nodes[name].crash_faults),
            # Operation -> the time at which its client stopped waiting for the reply.
            given_up={row.op: row.given_up_ns for row in self.world.operations.rows if row.given_up_ns is not None},
            kinds=self.world.kinds_emitted,
            printed=self.world.printed,
        )

    def _counts(self, history: History) -> Counts:
        traffic = self.world.network.traffic
        return Counts(
            events=self.world.trace.record_count,
            sent=traffic.sent,
            delivered=traffic.delivered,
            lost=traffic.lost,
            duplicated=traffic.duplicated,
            corrupted=traffic.corrupted,
            ok=history.count("ok"),
            fail=history.count("fail"),
            unknown=history.count("unknown"),
        )

    def _early_stop_note(self) -> tuple[str, ...]:
        now, end = self.world.now, self.scenario.duration
        if self.scenario.stop == "end" or now >= end:
            return ()
        return (f"stopped at the first violation, at {format_ns(now)} of {format_ns(end)}",)

    def _no_fault_note(self) -> tuple[str, ...]:
        planned = len(self._plan.faults)
        if self._injector.fired or not planned:
            return ()
        return (f"no fault fired ({planned} were planned): this run says nothing about surviving faults",)

    def _never_acted_notes(self) -> tuple[str, ...]:
        """Return a note on each injected fault that had no effect. The run has not really tested such a fault.

        The nemesis's random faults often have no effect. If more than `_NEVER_ACTED_NOTES_MAX` of them had none, a
        single note gives their count.
        """
        never_acted = [
            (fault.id, part)
            for fault in self._injector.fired
            for part, count in fault.action_counts.items()
            if not count
        ]
        from_nemesis = [name for name, _ in never_acted if name.startswith("nemesis-")]
        if len(from_nemesis) <= _NEVER_ACTED_NOTES_MAX:
            return tuple(f"{name}: {part} never acted" for name, part in never_acted)
        notes = (f"{name}: {part} never acted" for name, part in never_acted if name not in from_nemesis)
        return (*notes, f"nemesis: {len(from_nemesis)} faults never acted")

    def _steps(self) -> tuple[tuple[str, int, Step], ...]:
        """Return the workload steps that were due before the end of the run, in time order."""
        scripts = [script for item in self._deployments for script in item.system.scripts]
        taken = [(script.client, at, step) for script in scripts for at, step in script.taken if at < self.world.now]
        return tuple(sorted(taken, key=lambda item: item[1]))

    def _reproduce(self) -> str:
        command = ["sim", "run", self._loaded.path, "--seed", str(self.seed)]
        for override in self._user_overrides:
            command += ["--set", override]
        return shlex.join(command)


def _as_fired_fault(fault: Fired) -> FiredFault:
    written: dict[str, object] = {fault.kind: fault.fault.as_body()}
    return FiredFault(fault.id, fault.kind, fault.inject_ns, fault.heal_ns, fault.targets, fault.effect, written)


def _fault_label(fault: Fired) -> str:
    return " ".join((fault.kind, ", ".join(fault.targets), f"({fault.id})")).replace("  ", " ")


def _fault_times(fired: Sequence[Fired]) -> list[int]:
    """Return the times at which a fault began or ended."""
    times = {fault.inject_ns for fault in fired} | {fault.heal_ns for fault in fired if fault.heal_ns is not None}
    return sorted(times)


def _lacks_only_clients(verdict: Verdict, record: RunRecord) -> bool:
    judges_clients = verdict.kind in ("history", "liveness")
    return verdict.status == "unknown" and judges_clients and not record.clients and not len(record.history)


def _after_refusals(verdicts: Sequence[Verdict], count: int) -> tuple[Verdict, ...]:
    """Make the run unknown. A refused call may itself have caused a violation, so none is reported."""
    doubted = (
        Verdict(item.check, "unknown", f"a refused call may have caused this: {item.detail}", item.kind)
        if item.status == "fail"
        else item
        for item in verdicts
    )
    calls = "1 call was" if count == 1 else f"{count} calls were"
    return (*doubted, Verdict("simulated", "unknown", f"{calls} refused, so the program did not run as on Linux"))


def _model_packages(deployments: Sequence[Deployment]) -> list[str]:
    """Return the models' top-level packages. `guarded` blocks real clocks and other nondeterminism in them."""
    tops = {top_package(deployment.model.build.__module__) for deployment in deployments}
    return sorted(tops)
