"""What real programs add to a run: a wait for their first start, a wait for their recovery, and reasons not to pass.

`sim.programs` is imported only when it is used, so that a run of models does not load it.
"""

from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager, suppress
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from sim.checks.history import History
from sim.checks.timeline import FaultSpan
from sim.checks.verdict import Verdict
from sim.execution.result import Run, with_checks
from sim.model import System
from sim.scenario.deployment import driver_name, recorded_workload
from sim.scenario.planned import PlannedFault
from sim.scenario.roles import jobs_under_test
from sim.scenario.schema import Scenario
from sim.world.kernel import OutOfEvents
from sim.world.quantities import show_exact_ns
from sim.world.units import MS, SECOND, format_count, format_ns
from sim.world.world import World

if TYPE_CHECKING:
    from sim.programs.promises.composer import Composer
    from sim.programs.promises.recovery import Recovery

_READS = ("get", "read", "dequeue")
_CALM_STEP = 100 * MS
_CALM_OVERTIME = 2 * SECOND
"""A program without a sign of readiness shows that it works by running for a while, and a short run has no room."""
_CALM_WAIT = 5 * SECOND


class NeverReady(Exception):
    """The scenario's times cannot begin, because a system has not become ready."""


class ProgramPhases:
    """Runs and judges these phases for the `systems` of one world."""

    def __init__(self, world: World, scenario: Scenario, systems: Sequence[System[Any]], seed: int) -> None:
        self._world, self._scenario, self._seed = world, scenario, seed
        self._judged = [system for system in systems if system.must_recover]
        self.known_to_work: Sequence[str] = ()
        """The systems that have answered in a fault-free run, so that `recover` need not make another."""
        self._verdict: Verdict | None = None
        self._notes: list[tuple[str, str]] = []
        self._composer: Composer | None = None

    def start(self, run_until: Callable[[int], None]) -> None:
        """With `count_from: ready`, start the servers, and set the world's origin when they are ready."""
        from sim.programs.startup import has_ended, never_ready, start_servers

        world, limit_ns = self._world, self._scenario.limits.start
        if self._scenario.count_from == "boot":
            return
        jobs = jobs_under_test(self._scenario)
        if self._scenario.first_start == "once":
            from sim.programs.linux.first_start.simulation import initialise

            initialise(world, jobs, limit_ns, self._scenario.limits.events)
        for end in start_servers(world, limit_ns, jobs):
            run_until(end)
        world.origin = world.now
        if late := never_ready(world, jobs):
            limit = f" within {format_ns(limit_ns)} (`limits.start`)" if world.now >= limit_ns else ""
            if has_ended(late[0]):
                raise NeverReady(f"the run never began, because {late[0].name} exited before it was ready")
            raise NeverReady(f"the run never began, because {late[0].name} was not ready{limit}")
        if (tests := self._scenario.tests) and self._scenario.seeds_per_boot > 1 and tests.awaits_setup:
            from sim.programs.promises.composer import await_setup

            for end in await_setup(world, limit_ns):  # seeds that share a boot share this wait too
                run_until(end)

    def note_readiness(self) -> None:
        from sim.programs.startup import note_readiness

        note_readiness(self._world)

    # Test commands.

    def prepare_tests(self, run_until: Callable[[int], None]) -> None:
        """After `start`, run `first_` and move the origin behind it. With a shared boot, the seed still chooses."""
        if (tests := self._scenario.tests) is None or self._scenario.count_from == "boot":
            return
        from sim.programs.promises.composer import CannotTest, Composer, Options, Planned

        if self._scenario.seeds_per_boot > 1 and self._scenario.boot_seed is not None:
            self._world.reseed(self._seed)
        options = Options(
            folder=tests.folder, template=tests.template, singleton=tests.singleton, driver=driver_name(self._scenario),
            parallel=tests.parallel, every_ns=tests.every, may_fail_under_faults=tests.must_pass == "after-faults",
            awaits_setup=tests.awaits_setup,
            listed=None if tests.commands is None else [Planned(one.run, one.node, one.at) for one in tests.commands],
        )  # fmt: skip
        self._composer = Composer(self._world, options)
        try:
            for end in self._composer.prepare(self._scenario.limits.start):
                run_until(end)
        except CannotTest as error:
            raise NeverReady(f"the run never began, because {error}") from None
        self._world.origin = self._world.now

    def begin_tests(self, faults: Sequence[PlannedFault]) -> None:
        if self._composer is not None:
            scenario = self._scenario
            drawn = [fault.at_ns for fault in faults if fault.at_ns is not None and scenario.nemesis is not None]
            self._composer.drive(scenario.duration - scenario.settle, drawn)
            self._world.epilogues[""] = self._composer.finish(scenario.limits.verify)

    def test_commands(self) -> tuple[dict[str, object], ...]:
        """Return the entries of `tests.commands` that repeat this run."""
        return tuple(
            {**({"at": show_exact_ns(one.at_ns)} if one.at_ns else {}), "node": one.node, "run": one.name}
            for one in (self._composer.started if self._composer else ())
        )

    def with_control_of_tests(
        self, run: Run, without_faults: Callable[[], AbstractContextManager["ProgramPhases"]]
    ) -> Run:
        """Check a failure of tests that have run several times, by running them twice in a world without faults.

        A test that fails there only the second time cannot be repeated, and says nothing about the faults.
        """
        tests, failed = self._scenario.tests, [one for one in run.new_failures if one.is_of("test-commands")]
        if tests is None or tests.must_pass != "after-faults" or not (failed and run.fired and self._composer):
            return run
        with without_faults() as calm:
            first, second = calm._failures_of_two_runs()
        spoilt = [name for name in second if name not in first] if self._composer.started else []
        kept = []
        for verdict in (one for top in failed for one in (top, *top.further) if one.identity not in spoilt):
            how = "fails without faults too" if verdict.identity in first else "passes twice in a run without faults"
            kept.append(replace(verdict, further=(), because=(*verdict.because, f"it {how}")))
        advice = "make the suite clean up before it starts, or write `tests: {must_pass: always}`"
        note = f"without any fault, a second run of the tests fails ({'; '.join(spoilt)}); {advice}"
        outcome = replace(kept[0], further=tuple(kept[1:])) if kept else Verdict(failed[0].check, "unknown", note)
        checks = tuple(outcome if one is failed[0] else one for one in run.checks if one not in failed[1:])
        run = replace(run, notes=(*run.notes, note)) if kept and spoilt else run
        return with_checks(run, checks)

    def _failures_of_two_runs(self) -> tuple[list[str], list[str]]:
        """Run the singleton twice in this new world, and return the identities of the failures of each run."""
        from sim.programs.promises.command_check import CommandsSucceed

        check = CommandsSucceed()
        found: list[list[str]] = [[], []]
        self._world.subscribe(check.watches, check.observe)
        with suppress(OutOfEvents, NeverReady):
            self._boot()
            assert self._composer is not None
            for failures in found:
                self._world.run_steps(
                    self._composer.run_singleton(self._scenario.limits.verify), self._scenario.limits.events
                )
                failures += check.take_failures()
        return found[0], found[1]

    # Recovery.

    def _recovery(self, faults: Sequence[FaultSpan], limit_ns: int) -> "Recovery":
        from sim.programs.promises.recovery import Recovery

        scripts = {system.name: system.scripts for system in self._judged}
        entry = self._scenario.recovery
        return Recovery(
            self._world, scripts, faults, limit_ns, backs_off=entry.back_off, with_majority=entry.with_majority,
            judges_operations=recorded_workload(self._scenario) is None,  # recorded requests have their own checks
        )  # fmt: skip

    def recover(
        self,
        faults: Sequence[FaultSpan],
        simulating: Callable[[], AbstractContextManager[None]],
        without_faults: Callable[[], AbstractContextManager["ProgramPhases"]],
    ) -> None:
        """Wait until the programs have recovered, and judge that.

        What has never worked is first tried in another world, without faults. If it does not work there either, the
        scenario or the installation is to blame, and every seed says so. Operations that only raise are compared with
        such a world too, because that may be the right answer, as when all is sold out.
        """
        if not (self._scenario.recovery.required and self._judged) or self._world.is_halted:
            return
        recovery = self._recovery(faults, self._scenario.recovery.within)
        jobs = self._job_servers()  # these may rightly run for longer than the duration
        broken = [name for name in recovery.never_worked() if name not in jobs]
        if faults and all(name in self.known_to_work for name in broken):
            broken = []
        if broken and (faults or recovery.any_lacks_a_sign(broken)):
            with without_faults() as calm:
                broken = calm._not_working(broken)
        if broken:
            self._verdict = recovery.verdict_on_broken(broken)
            return
        try:
            with simulating():
                self._world.run_steps(recovery.wait(), self._scenario.limits.events)
        except BaseException as stop:  # such as a sweep's limit of wall time
            for line in recovery.awaited():
                stop.add_note(line)
            raise
        if self._world.is_halted:
            return
        unfinished = [name for name in recovery.never_worked() if name in jobs]
        if unfinished and faults:
            with without_faults() as calm:
                unfinished = calm._not_working(unfinished, self._scenario.recovery.within)
        if unfinished:
            self._verdict = recovery.verdict_on_broken(unfinished)
            return
        if faults and recovery.has_only_rejections():
            with without_faults() as calm:
                recovery.compare_with(calm._recovery_at_end(faults))
        self._verdict, self._notes = recovery.verdict(), recovery.notes()

    def _job_servers(self) -> list[str]:
        jobs = jobs_under_test(self._scenario)
        return [name for system in self._judged if system.name in jobs for name in system.servers]

    def _not_working(self, suspects: Sequence[str], overtime_ns: int = _CALM_OVERTIME) -> list[str]:
        """Run this new world without faults, and return those of the servers and systems that never work in it."""
        world, recovery = self._world, self._recovery((), _CALM_WAIT)
        duration = self._scenario.duration + self._scenario.machines.restart + overtime_ns
        with suppress(OutOfEvents, NeverReady):
            self._boot()
            while world.now < world.origin + duration and not recovery.all_work(suspects):
                self._run_until(world.now + _CALM_STEP)
        return [name for name in suspects if not recovery.all_work([name])]

    def _recovery_at_end(self, faults: Sequence[FaultSpan]) -> "Recovery":
        """Run this new world without faults, and look at it as if these had happened."""
        world, recovery = self._world, self._recovery(faults, _CALM_WAIT)
        with suppress(OutOfEvents, NeverReady):
            self._boot()
            self._run_until(world.origin + self._scenario.duration)
            world.in_epilogue = True
            world.run_steps(recovery.wait(), self._scenario.limits.events)
        return recovery

    def _boot(self) -> None:
        self.start(self._run_until)
        self.prepare_tests(self._run_until)
        if self._scenario.boot_seed is not None:
            self._world.reseed(self._seed)
        self._world.boot()

    def _run_until(self, end: int) -> None:
        self._world.run_until(end, limit=self._scenario.limits.events)

    @property
    def has_found_something(self) -> bool:
        return self._verdict is not None and (self._verdict.status == "fail" or self._verdict.undecided)

    def with_recovery(self, run: Run, *, judged: bool, doubt: Callable[[Verdict], Verdict]) -> Run:
        """Add the notes of `recover` to a result, and if checks are `judged` its verdict."""
        from sim.programs.startup import half_open_notes

        notes = [*self._notes]
        if self.has_found_something or any(verdict.is_of("verify") for verdict in run.failed):
            notes += half_open_notes(self._world)
        run = replace(run, notes=(*run.notes, *(note for _, note in notes)), warnings=(*run.warnings, *notes))
        if self._verdict is None or not judged:
            return run
        run = with_checks(run, (*run.checks, doubt(self._verdict)))
        return replace(
            run,
            is_untested=run.is_untested and not self.has_found_something,
            model_check_names=(*run.model_check_names, self._verdict.check),
        )

    def with_deadlocks(self, run: Run) -> Run:
        """Add a failure if threads of a Linux program wait for each other. The world must not run again."""
        from sim.programs.promises.deadlock_check import deadlock_verdict

        known = set(self._world.notes)
        verdict = deadlock_verdict(self._world, has_hung=self.has_found_something)
        notes = [(subject, note) for subject, note in self._world.notes.items() if subject not in known]
        run = replace(run, notes=(*run.notes, *(note for _, note in notes)), warnings=(*run.warnings, *notes))
        if verdict is None:
            return run
        run = with_checks(run, (*run.checks, verdict))
        return replace(run, is_untested=False, model_check_names=(*run.model_check_names, verdict.check))

    # Runs that have tested nothing.

    def why_untested(self, history: History, verdicts: Sequence[Verdict]) -> Iterator[str]:
        """Yield the reasons why these verdicts would be too easy a pass."""
        if recorded_workload(self._scenario) is not None:  # its checks say what has judged each write
            return
        for system in () if any(verdict.undecided for verdict in verdicts) else self._judged:
            yield from _without_writes(history.of_clients(frozenset(system.factories)))


def _without_writes(history: History) -> Iterator[str]:
    """Yield a reason if clients tried to write and never succeeded. Every answer to a read is then right.

    The writes are the operations that carry a value, or if there are none, all that are not known to be reads.
    """
    others = [op for op in history if op.f not in _READS]
    writes = [op for op in others if op.arg is not None] or others
    if writes and not any(op.outcome == "ok" for op in writes):
        verbs = " or ".join(dict.fromkeys(op.f for op in writes))
        yield f"no {verbs} succeeded in {format_count(len(writes), 'call')}, so the faults could not lose any data"
