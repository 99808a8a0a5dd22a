"""Runs a scenario with one seed. Every command and API that simulates goes through this module.

A run depends only on code, scenario and seed. The nodes boot, and faults are injected until the settle phase begins. In
the settle phase all faults are healed, and the system must make progress again. Real programs then get
the time to recover, and their client's `verify` runs. Finally the checks give their verdicts.

The nemesis is the part of a scenario that draws faults at random.
"""

import re
import shlex
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager, suppress
from dataclasses import replace
from functools import partial
from operator import index
from pathlib import Path
from typing import TYPE_CHECKING, SupportsIndex

from sim.checks.assumptions import BrokenAssumption
from sim.checks.check import RunRecord
from sim.checks.history import History
from sim.checks.timeline import FaultSpan
from sim.checks.verdict import NO_CLIENTS, Verdict
from sim.execution.check_setup import BoundCheck, make_checks
from sim.execution.deploy import Deployment, build_world, deploy, for_nemesis, roster, servers_in_order, without_spared
from sim.execution.exposure import FaultExposure
from sim.execution.fault_model import assumption_notes, exception_verdict, usage_notes
from sim.execution.known import with_known
from sim.execution.program_phases import NeverReady, ProgramPhases
from sim.execution.refusals import Refusals
from sim.execution.result import Counts, FiredFault, Run, SkippedFault, meets_expectation, worst_status
from sim.execution.storms import StormWatch
from sim.model import describe_user_error
from sim.scenario.choices import format_choices, with_seed_choices
from sim.scenario.deployment import driver_name, recorded_workload
from sim.scenario.effects import effect_notes
from sim.scenario.fault_injector import FaultInjector, Fired
from sim.scenario.folders import folders_near
from sim.scenario.loader import LoadedScenario, load
from sim.scenario.plan import draw_plan
from sim.scenario.roles import doubtful_roles, external_servers
from sim.scenario.schema import Scenario
from sim.scenario.swarm import drawn_parameters, format_parameters, with_parameters
from sim.scenario.user_modules import add_import_paths
from sim.scenario.versions import spelt_out
from sim.stores import READER_AGENT
from sim.world.crash_site import ModelCrash, find_crash_site
from sim.world.debuggers import ends_test_session
from sim.world.garbage import infrequent_gc
from sim.world.guard import guarded
from sim.world.kernel import OutOfEvents
from sim.world.own_names import top_package
from sim.world.printing import captured_output
from sim.world.received import ReceivedRequest
from sim.world.script import Step
from sim.world.units import MILLION, MS, format_ns
from sim.world.world import World

if TYPE_CHECKING:
    from sim.programs.work import WorkWatch

_real_clock = time.perf_counter  # saved here, because `guarded` replaces the real clocks during a run
_TARGETS_NAMED_MAX = 12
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
    loaded = scenario.from_here() if isinstance(scenario, LoadedScenario) else load(scenario)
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
        self,
        loaded: LoadedScenario,
        seed: int,
        *,
        keep_trace: bool | range,
        checks_enabled: bool = True,
        is_trunk: bool = False,
    ) -> None:
        scenario = self._choose(loaded, seed)
        self._deployments = self._deploy()
        self.world = build_world(scenario, seed, self._deployments, keep_trace=keep_trace, is_reseedable=is_trunk)
        self._roster = roster(scenario, self._deployments, self.world)  # the nodes, with their zones and roles
        self._checks = make_checks(scenario, self._deployments) if checks_enabled else []
        for check in self._checks:
            check.subscribe(
                self.world, stop_at_violation=check.may_stop_run(scenario.expect) and scenario.stop == "violation"
            )
        self._checks_enabled = checks_enabled
        self.at_end: Callable[[], None] = lambda: None
        """Is called when the run has reached the end that its result describes. The world may run on after that."""
        self.has_programs = has_programs = any(item.system.runs_programs for item in self._deployments)
        self._storm_watch = StormWatch(self.world, scenario.limits.storm if has_programs else None)
        self._work_watch = self._watch_work() if has_programs else None
        self._verify_start_ns: int | None = None
        self._exception_verdicts: tuple[Verdict, ...] = ()
        self._has_booted = self._has_begun = False
        self.limit_message = ""
        """After `finish`, the limit that has ended the run, if one has."""
        self._fingerprint, self._sealed_at = "", -1
        self._refusals = Refusals(self.world, scenario.accept_refusals)
        self._plan_run()

    def _plan_run(self) -> None:
        """Set up what depends on the scenario and the seed, but not on the boot."""
        targets = without_spared(self._roster, self.scenario)
        self._plan = draw_plan(self.scenario, self.seed, len(targets.servers))
        external = external_servers(self.scenario)
        self._injector = FaultInjector(
            self.world, self._plan, targets, self._settle_start_ns, external, for_nemesis(targets, self.scenario)
        )
        systems = [item.system for item in self._deployments if item.system.runs_programs]
        self._programs = ProgramPhases(self.world, self.scenario, systems, self.seed) if systems else None

    def _watch_work(self) -> "WorkWatch":
        from sim.programs.work import WorkWatch  # a run of models does not load it

        return WorkWatch(self.world, is_driven=bool(self._roster.clients) or self.scenario.tests is not None)

    def _choose(self, loaded: LoadedScenario, seed: int) -> Scenario:
        self._started_s = _real_clock()
        add_import_paths(folders_near(loaded.path))  # another project's scenario may have been loaded since
        self._given, self._user_overrides = loaded, loaded.overrides
        # Swarm testing: the seed chooses among the listed values of scenario settings, then of model parameters.
        self._loaded = loaded = with_seed_choices(loaded, seed)
        self._drawn_parameters = drawn_parameters(loaded.scenario, seed)
        self.scenario = scenario = with_parameters(loaded.scenario, self._drawn_parameters)
        self.seed = seed
        self._settle_start_ns = scenario.duration - scenario.settle
        return scenario

    def _deploy(self) -> list[Deployment]:
        return deploy(
            self.scenario,
            now=lambda: self.world.now - self.world.origin,
            path=self._loaded.path,
            origin=lambda: self.world.origin,
            has_restarted=lambda name: name in self.world.nodes and self.world.nodes[name].incarnation > 1,
        )

    def advance(self, t_ns: int) -> None:
        """Run to a time between the origin and the end of the duration. `finish` goes on from there."""
        with infrequent_gc(), self._simulating():
            self._boot(None)
            self._begin()
            self._run_until(t_ns, None)

    def run_trunk(self, until_ns: int | None) -> None:
        """With `is_trunk`, boot, and run for this long. Nothing that the scenario plans for later is queued."""
        world = self.world
        with self._simulating():
            self._boot(None)
            if until_ns is not None:
                self._injector.trunk_ns = until_ns
                earlier = tuple((at, seed) for at, seed in world.setting.reseeds if at < until_ns)
                world.setting = replace(world.setting, reseeds=earlier)
                self._begin()
                self._run_until(world.origin + until_ns, None)

    def branch(self, loaded: LoadedScenario, seed: int) -> None:
        """After `run_trunk`, become the run of another scenario and seed, which has been the same so far."""
        world, scenario = self.world, self._choose(loaded, seed)
        world.setting = replace(world.setting, reseeds=tuple((entry.at, entry.seed) for entry in scenario.reseed))
        if recorded_workload(scenario) is not None:
            from sim.execution.baselines import give_options  # most scenarios have no need of it

            give_options(world, scenario)
        if (trunk_ns := self._injector.trunk_ns) is not None:
            self._plan = draw_plan(scenario, seed, len(without_spared(self._roster, scenario).servers))
            self._injector.branch(self._plan, self._settle_start_ns)
            world.plan_reseeds(entry for entry in world.setting.reseeds if entry[0] >= trunk_ns)
            return
        self._deployments = self._deploy()
        for item in self._deployments:
            for name, (factory, _) in item.system.factories.items():
                world.nodes[name]._factory = factory
        self._plan_run()

    def progress(self) -> str:
        """Say how far the run has come, as in "at 1.2s of 20s"."""
        world, now = self.world, format_ns(self.world.now // MS * MS)
        if not self._has_begun:
            return f"at {now}, before all systems are ready"
        end = world.origin + self.scenario.duration
        return f"at {now} of {format_ns(end)}" + (", waiting for recovery or `verify`" if world.now > end else "")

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
                result = with_known(self._execute(after_instant), self.scenario)
        except BaseException:
            with suppress(Exception):  # report the original exception
                self.world.close()
            raise
        try:
            self.world.close()
        except Exception as error:
            site = find_crash_site(error, self.world.now)
            if not (self._checks_enabled and self._may_be_unsafe(site.node)):
                raise ModelCrash(site) from error
            if not self._exception_verdicts:  # a task has raised, and nothing has awaited it
                return self._with_late_exception(result, exception_verdict(site))
        return result

    def _with_late_exception(self, result: Run, verdict: Verdict) -> Run:
        self._exception_verdicts = (verdict,)
        added = [warning for warning in self._assumption_notes(()) if warning not in result.warnings]
        notes = tuple(note for _, note in added)
        checks = (*result.checks, verdict)
        failed = replace(
            result,
            verdict="fail",
            as_expected=meets_expectation(result.expect, "fail", checks),
            checks=checks,
            notes=(*result.notes, *notes),
            warnings=(*result.warnings, *added),
            broken_assumptions=(*result.broken_assumptions, *notes),
        )
        return with_known(failed, self.scenario)

    def _execute(self, after_instant: Callable[[], None] | None) -> Run:
        programs = self._programs
        result = self._conclude(limit_message := self._within_limits(partial(self._run, after_instant)))
        if programs is None:
            return result
        if self.scenario.recovery.wait == "after-verify" and self.world.in_epilogue and not limit_message:
            # This wait shows in the result only if it finds something, so seeds of earlier releases keep their runs.
            limit_message = self._within_limits(self._recover)
            if limit_message or programs.has_found_something:
                result = self._conclude(limit_message)
        result = programs.with_recovery(result, judged=self._checks_enabled, doubt=self._refusals.doubt)
        result = programs.with_deadlocks(result) if self._checks_enabled else result
        return programs.with_control_of_tests(with_known(result, self.scenario), self._without_faults)

    def _within_limits(self, action: Callable[[], None]) -> str:
        """Return a message if the action hits a limit, and otherwise an empty string."""
        try:
            action()
        except NeverReady as error:
            return str(error)
        except OutOfEvents as error:
            return f"{error}{self._storm_watch.culprit()}"
        except ModelCrash as crash:
            if not (self._checks_enabled and self._may_be_unsafe(crash.site.node)):
                raise
            self._exception_verdicts = (exception_verdict(crash.site),)
        return ""

    def _broken_assumptions(self, deployment: Deployment) -> list[BrokenAssumption]:
        record = self._record(History(()), frozenset(deployment.system.factories))
        return list(deployment.model.assumptions(deployment.system, record))

    def _may_be_unsafe(self, node: str) -> bool:
        """Return whether the faults so far have broken an assumption on which the safety of this node's system rests.

        The system can then be in a state that its code and its checks hold impossible. An empty name means any system.
        """
        deployments = (item for item in self._deployments if not node or node in item.system.factories)
        return any(broken.may_explain_anything for item in deployments for broken in self._broken_assumptions(item))

    def _assumption_notes(self, judged: Sequence[tuple[frozenset[str], Verdict]]) -> list[tuple[str, str]]:
        notes = []
        for item in self._deployments:
            verdicts = [verdict for nodes, verdict in judged if not nodes.isdisjoint(item.system.factories)]
            verdicts += self._exception_verdicts
            if any(verdict.status == "fail" or verdict.undecided for verdict in verdicts):
                notes += assumption_notes(self._broken_assumptions(item), verdicts)
        return notes

    def _run(self, after_instant: Callable[[], None] | None) -> None:
        world, scenario = self.world, self.scenario
        with self._simulating():
            self._boot(after_instant)
            self._begin(after_instant)
            self._run_until(world.origin + scenario.duration, after_instant)
        if world.now < world.origin + scenario.duration:
            return
        world.is_halted = False  # a violation at the very end has stopped nothing
        world.in_epilogue = True
        if recorded_workload(scenario) is not None:
            from sim.execution.baselines import answering_systems, give_baseline  # most scenarios have no need of it

            give_baseline(world, self._loaded, self.seed, partial(Running, keep_trace=False, checks_enabled=False))
            if self._programs is not None:
                self._programs.known_to_work = answering_systems(world)
        if scenario.recovery.wait == "before-verify":
            self._recover()
        self._verify_start_ns = world.now
        with self._simulating():
            world.run_epilogues(scenario.limits.events)

    def _boot(self, after_instant: Callable[[], None] | None) -> None:
        if self._programs is not None and not self._has_booted:
            self._has_booted = True
            self._programs.start(partial(self._run_until, after_instant=after_instant))

    def _begin(self, after_instant: Callable[[], None] | None = None) -> None:
        if self._has_begun:
            return
        if self._programs is not None:
            self._programs.prepare_tests(partial(self._run_until, after_instant=after_instant))
        self._has_begun = True
        if self.scenario.boot_seed is not None:
            self.world.reseed(self.seed)
            self.world.trace.cause = 0
        self._injector.start()
        self.world.boot()
        if self._programs is not None:
            self._programs.begin_tests(self._plan.faults)

    def _recover(self) -> None:
        if self._programs is not None:
            self._programs.recover(self._fault_spans(), self._simulating, self._without_faults)

    @contextmanager
    def _without_faults(self) -> Iterator[ProgramPhases]:
        """Set up the same run again. Its faults are never injected."""
        calm = Running(self._given, self.seed, keep_trace=False, checks_enabled=False)
        assert calm._programs is not None
        with closing(calm.world), calm._simulating():
            yield calm._programs

    @contextmanager
    def _simulating(self) -> Iterator[None]:
        """Guard the models against real clocks and the like, and turn their exceptions into ModelCrash."""
        with guarded(_model_packages(self._deployments)), captured_output(self.world):
            try:
                yield
            except (OutOfEvents, NeverReady):
                raise
            except Exception as error:
                if ends_test_session(error):
                    raise
                site = error.site if isinstance(error, ModelCrash) else find_crash_site(error, self.world.now)
                failed_checks = tuple(bound.name for bound in self._checks if bound.check.violated)
                raise ModelCrash(replace(site, failed_checks=failed_checks).with_output(self.world.printed)) from error

    def _seal(self) -> None:
        """Take the fingerprint, unless it has been taken. In either case write the records that sum up the run."""
        if self._sealed_at != self.world.now:
            self._sealed_at = self.world.now
            for write_records in self.world.before_fingerprint:
                write_records()
        self._fingerprint = self._fingerprint or self.world.trace.fingerprint()

    def _run_until(self, end: int, after_instant: Callable[[], None] | None) -> None:
        if after_instant is None:
            self.world.run_until(end, limit=self.scenario.limits.events)
        else:
            self._run_observed(end, after_instant)

    def _run_observed(self, end: int, after_instant: Callable[[], None]) -> None:
        """Run with an extra queue entry behind each instant. These entries do not count towards the event limit."""
        kernel, limit = self.world.kernel, self.scenario.limits.events
        observations = 0

        def observe(_: object) -> None:
            nonlocal observations
            observations += 1
            after_instant()
            if kernel.now < end:
                kernel.at(int(kernel.peek()), _LAST_TIE, observe, None)

        kernel.at(kernel.now, _LAST_TIE, observe, None)
        remaining = limit
        while remaining:
            with suppress(OutOfEvents):
                self.world.run_until(end, limit=remaining)
                return
            remaining, observations = observations, 0
        raise OutOfEvents(f"{limit} events were not enough: the run has reached {kernel.now} ns of {end} ns")

    def _conclude(self, limit_message: str) -> Run:
        scenario, world, injector = self.scenario, self.world, self._injector
        self.limit_message = limit_message
        self._seal()
        self.at_end()
        if self._programs is not None:
            self._programs.note_readiness()
        history = History.from_log(world.operations.rows, _fault_times(injector.fired), world.byzantine)
        judged = self._judge(history)
        verdicts = (*(verdict for _, verdict in judged), *self._exception_verdicts, *self._refusals.verdicts())
        assumptions = self._assumption_notes(judged)
        exposure = self._exposure()
        inconclusive, is_untested = self._why_inconclusive(limit_message, history, verdicts, exposure)
        warnings = [*self._warnings(), *assumptions]
        unhelpful = [*self._never_acted_notes(), *(note for bound in self._checks for note in bound.check.run_notes)]
        unhelpful += (*self._idle_option_notes(), *usage_notes(scenario, self._deployments, history))
        verdict = worst_status((*verdicts, *(Verdict("run", "unknown", reason) for reason in inconclusive)))
        return Run(
            scenario=scenario.name,
            seed=self.seed,
            verdict=verdict,
            as_expected=meets_expectation(scenario.expect, verdict, verdicts),
            expect=scenario.expect,
            fingerprint=self._fingerprint,
            checks=verdicts,
            model_check_names=tuple(check.name for check in self._checks if check.from_model),
            plan=tuple(injector.replay_plan().as_entries()),
            fired=tuple(_as_fired_fault(fault, scenario.version) for fault in injector.fired),
            skipped=tuple(SkippedFault(fault.id, fault.kind, fault.at_ns, fault.reason) for fault in injector.skipped),
            history=history,
            counts=self._counts(history),
            servers=servers_in_order(self._deployments),
            clients=self._roster.clients,
            virtual_ns=world.now,
            wall_s=_real_clock() - self._started_s,
            notes=(
                *(note for _, note in warnings),
                *self._plan.notes,
                *format_choices(self._loaded.overrides[len(self._user_overrides) :]),
                *format_parameters(self._drawn_parameters),
                *self._injector.damaged_disks.warnings(),
                *((limit_message,) if limit_message else ()),
                *self._early_stop_note(),
                *(reason for reason in inconclusive if reason != limit_message),
                *unhelpful,
            ),
            checkpoints=tuple(world.trace.checkpoints),
            reproduce=self._reproduce(),
            trace=world.trace.chunks(),
            previous_task_steps=world.trace.follows,
            steps=self._steps(),
            loaded=self._loaded,
            printed=tuple(world.printed),
            settle_start_ns=world.origin + self._settle_start_ns,
            inconclusive=inconclusive,
            test_commands=self._programs.test_commands() if self._programs else (),
            host_files=dict(world.host_files),
            exposure=() if exposure is None else exposure.by_system(),
            is_untested=is_untested,
            verify_start_ns=self._verify_start_ns,
            requests=_requests_of_systems(world),
            broken_assumptions=tuple(note for _, note in assumptions),
            origin_ns=world.origin if self._has_begun else 0,
            warnings=(
                *((kind, note) for kind, note in warnings if kind != "binaries"),
                *(("damaged disks", note) for note in self._injector.damaged_disks.warnings()),
                *((re.sub(r"\d+", "N", note), note) for note in unhelpful if not note.startswith("nemesis")),
            ),
        )

    def _warnings(self) -> list[tuple[str, str]]:
        """Return (kind, note) for what the programs, the world and the scenario have to tell the user."""
        notes = (*self._loaded.notes, *effect_notes(self.scenario, self.world.received))
        return [*self._refusals.notes(), *self.world.notes.items(), *((note, note) for note in notes)]

    def _exposure(self) -> FaultExposure | None:
        if self._work_watch is None or not self._has_begun:
            return None
        systems = (item.system for item in self._deployments)
        unobserved = [name for system in systems if not system.must_recover for name in system.servers]
        fired, spans = self._injector.fired, self._fault_spans()
        return FaultExposure(self.world, self.scenario, self._work_watch, unobserved, fired, spans)

    def _why_inconclusive(
        self, limit_message: str, history: History, verdicts: Sequence[Verdict], exposure: FaultExposure | None
    ) -> tuple[tuple[str, ...], bool]:
        """Return why the run cannot pass, and whether the only reason is that its random faults hit no work."""
        reasons = (*filter(None, [limit_message]), *(self._no_fault_note() if self._has_begun else ()))
        if self._programs is None or exposure is None or limit_message:
            return reasons, False
        has_failed = any(verdict.status == "fail" for verdict in verdicts) and not self.scenario.known
        if self._programs.has_found_something or has_failed:
            return reasons, False
        is_undecided = any(verdict.undecided and verdict.kind != "landmark" for verdict in verdicts)  # that says more
        missed = reasons or (() if is_undecided else tuple(exposure.why_untested(history)))
        others = () if reasons else tuple(self._programs.why_untested(history, verdicts))
        is_drawn = self.scenario.nemesis is not None and exposure.has_only_drawn_faults
        is_all_else_well = not others and not any(verdict.undecided for verdict in verdicts)
        return (*missed, *others), bool(missed) and is_drawn and is_all_else_well

    def _judge(self, history: History) -> list[tuple[frozenset[str], Verdict]]:
        """Return the verdicts of all checks, each with the nodes that it is about."""
        history = self._without_administration(history)
        records = {nodes: self._record(history, nodes) for nodes in {check.nodes for check in self._checks}}
        judged = []
        for check in self._checks:
            for verdict in self._verdicts_of(check, records[check.nodes]):
                # A system without clients, such as the database behind a service, is judged through the others.
                is_idle = len(history) and _lacks_only_clients(verdict, records[check.nodes])
                reported = replace(verdict, idle=True, variant=NO_CLIENTS) if is_idle else verdict
                if verdict.is_of("answers") and verdict.undecided and self._programs and self._programs.known_to_work:
                    reported = replace(verdict, idle=True)  # a fault has hit the first of the recorded requests
                judged.append((check.nodes, self._refusals.doubt(reported)))
        return judged

    def _verdicts_of(self, check: BoundCheck, record: RunRecord) -> list[Verdict]:
        try:
            return check.verdicts(record)
        except Exception as error:
            if not (check.from_model and self._may_be_unsafe(min(check.nodes))):
                raise
            return [Verdict(check.name, "unknown", f"the check cannot follow this run: {describe_user_error(error)}")]

    def _without_administration(self, history: History) -> History:
        """An administrator's operations belong to no data type, so the checks do not see them."""
        verbs = {one.system.name: one.system.unjudged_verbs for one in self._deployments}
        if not any(verbs.values()):
            return history
        return history.without({op.op for op in history if op.f in verbs[self.world.nodes[op.client].system]})

    def _record(self, history: History, nodes: frozenset[str]) -> RunRecord:
        """Return the part of the run that the checks of these nodes may see."""
        servers, clients = self._roster.servers, self._roster.clients
        network, clock = self.scenario.network, self.scenario.machines.clock
        own_history = history if nodes.issuperset(clients) else history.of_clients(nodes)
        return RunRecord(
            history=own_history,
            settle_ns=self.world.origin + self._settle_start_ns,
            end_ns=self.world.now,
            fired=len(self._injector.fired),
            servers=tuple(name for name in servers if name in nodes),
            clients=tuple(name for name in clients if name in nodes and name != driver_name(self.scenario)),
            faults=self._fault_spans(),
            byzantine=frozenset(name for name in self.world.byzantine if name in nodes),
            down=tuple(name for name in servers if name in nodes and self.world.nodes[name].crash_faults),
            # Operation -> the time at which its client stopped waiting for the reply.
            given_up={row.op: row.given_up_ns for row in self.world.operations.rows if row.given_up_ns is not None},
            kinds=self.world.kinds_emitted,
            printed=self.world.printed,
            requests=_requests_of_systems(self.world),
            effect_rules=self.world.setting.programs.effects,
            has_lossy_network=bool(network.loss or network.corrupt or network.missing),
            clock_error_ns_max=abs(clock.offset) + abs(clock.drift) * self.world.now // MILLION,
            drops=self.world.network.traffic.drops,
            duplicates=self.world.network.traffic.duplicates,
        )

    def _fault_spans(self) -> tuple[FaultSpan, ...]:
        return tuple(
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
        now, end = self.world.now, self.world.origin + self.scenario.duration
        if self.scenario.stop == "end" or now >= end or not self._has_begun:
            return ()
        return (f"stopped at the first violation, at {format_ns(now)} of {format_ns(end)}",)

    def _no_fault_note(self) -> tuple[str, ...]:
        planned = len(self._plan.faults)
        if self._injector.fired or not planned:
            return ()
        note = f"no fault fired ({planned} were planned): this run says nothing about surviving faults"
        if self.world.origin and any(fault.after is not None for fault in self._plan.faults):
            note += "; `after` sees the first start only with `count_from: boot`"
        return (note,)

    def _idle_option_notes(self) -> Iterator[str]:
        scenario = self.scenario
        aims = (entry.when.aim for entry in scenario.faults)
        if self._programs is None and any(aim and (aim.step or aim.calls) for aim in aims):
            yield "only real programs have the `step` or `calls` of an `aim`, so its fault waited for all of `within`"
        if self._programs is not None and (note := doubtful_roles(scenario)):
            yield note
        if any(phase.at >= scenario.duration for entry in scenario.workload for phase in entry.phases):
            yield "a phase of the workload begins after the run's `duration`"

    def effective_faults(self) -> tuple[str, ...]:
        """Return the ids of the injected faults, without those that waited in vain for a message or a request."""
        fired = self._injector.fired
        return tuple(fault.id for fault in fired if not fault.action_counts or any(fault.action_counts.values()))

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
        end = self.world.now - self.world.origin
        taken = [
            (script.client, at, step)
            for script in scripts
            for index, (at, step) in enumerate(script.taken)
            if at < end and not (index in script.not_begun and script.has_resumed())
        ]
        return tuple(sorted(taken, key=lambda item: item[1]))

    def _reproduce(self) -> str:
        command = ["sim", "run", self._loaded.path, "--seed", str(self.seed)]
        for override in self._user_overrides:
            command += ["--set", override]
        return shlex.join(command)


def _as_fired_fault(fault: Fired, version: int) -> FiredFault:
    written = spelt_out({fault.kind: fault.fault.as_body()}, version)
    return FiredFault(fault.id, fault.kind, fault.inject_ns, fault.heal_ns, fault.targets, fault.effect, written)


def _fault_label(fault: Fired) -> str:
    targets = ", ".join(fault.targets) if len(fault.targets) <= _TARGETS_NAMED_MAX else f"{len(fault.targets)} nodes"
    return " ".join((fault.kind, targets, f"({fault.id})")).replace("  ", " ")


def _fault_times(fired: Sequence[Fired]) -> list[int]:
    """Return the times at which a fault began or ended."""
    times = {fault.inject_ns for fault in fired} | {fault.heal_ns for fault in fired if fault.heal_ns is not None}
    return sorted(times)


def _lacks_only_clients(verdict: Verdict, record: RunRecord) -> bool:
    judges_clients = verdict.kind in ("history", "liveness")
    return verdict.status == "unknown" and judges_clients and not record.clients and not len(record.history)


def _model_packages(deployments: Sequence[Deployment]) -> list[str]:
    """Return the models' top-level packages. `guarded` blocks real clocks and other nondeterminism in them."""
    tops = {top_package(deployment.model.build.__module__) for deployment in deployments}
    return sorted(tops)


def _requests_of_systems(world: World) -> tuple[ReceivedRequest, ...]:
    """Leave out the requests with which the simulator has read a store."""
    return tuple(
        request for request in world.received if not request.headers.get("user-agent", "").startswith(READER_AGENT)
    )
