"""Tries a fault after every step of a scenario.

`rehearsal.py` runs the scenario without faults, and `listing.py` finds its distinct steps. `faults.py` gives the
faults of each step. A trial is an ordinary scenario with one of them, which the scenario's own checks judge. If a trial
passes, it is run again with a second restart, because some damage shows only then. That takes a run of its own, since a
`verify` may change what it reads.

Trials wait in a heap, by the rank of their fault and then by their step's turn in its row. So every operation gets its
most promising faults early. Results are taken in that order too, so they do not depend on the number of workers.
"""

import heapq
import time
from collections import Counter, deque
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import Future
from dataclasses import dataclass, field, replace
from itertools import count
from pathlib import Path
from tempfile import TemporaryDirectory

from sim.execution.snapshots import BOOTED
from sim.explore.case import SeededScenario
from sim.explore.steps.causes import finding_of, unexplained
from sim.explore.steps.fault_free import with_faults, with_repetitions
from sim.explore.steps.faults import FAULTS, RANKS, REPETITIONS, StepFault, StepFaults, label_of, second_restart
from sim.explore.steps.journal import Journal, version_of
from sim.explore.steps.listing import BACKGROUND, START, Place, places_of, spread_out
from sim.explore.steps.rehearsal import rehearse
from sim.explore.steps.result import StepFinding, StepResult, StepTest, Tally
from sim.explore.steps.trials import Call, Failure, Outcome, Remark, Trial, free_snapshots, run_trial
from sim.explore.workers.pool import WorkerPool, open_pool
from sim.explore.workers.worker import new_campaign
from sim.scenario.deployment import (
    REQUEST_CHECKS,
    client_names,
    recorded_workload,
    runs_programs,
    server_names,
    software_of,
)
from sim.scenario.loader import LoadedScenario
from sim.scenario.roles import external_servers, roles_of
from sim.scenario.schema import Scenario
from sim.wire.message import Access
from sim.world.units import MS, SECOND, format_count

_RECOVERY_NS = 2 * SECOND
"""The time from the end of a fault to a second restart, and in which a second fault can come."""
_SECOND_STEPS_MAX = 12
_REMARKS_MAX = 8
_SECOND_FAULTS = ("kill", "lost-reply", "power-cut")
_LOW_PRIORITY, _SECOND_PRIORITY = 8, 20
_DIVERGED = "a run from a snapshot diverged, so others may be wrong too; run this again with SEEDSTORM_SNAPSHOTS=0"


@dataclass(order=True)
class _Attempt:
    """The faults of one trial. The first follows the step of `place`."""

    priority: tuple[int, ...]
    place: Place = field(compare=False)
    faults: tuple[StepFault, ...] = field(compare=False)

    @property
    def names(self) -> list[str]:
        return [fault.name for fault in self.faults]

    @property
    def name(self) -> str:
        last = self.faults[-1].name
        return last if len(self.faults) == 1 or last == "second-restart" else "second fault"


def step_test(
    loaded: LoadedScenario,
    test: StepTest | None = None,
    executor: str = "serial",
    on_progress: Callable[[str], None] = lambda _: None,
    on_finding: Callable[[int, StepFinding], None] = lambda *_: None,
    folder: Path | None = None,
) -> StepResult:
    """Raise CrashTestError if the scenario cannot run. An interrupt returns what is known by then.

    `folder` gets the outcome of each trial, for `StepTest.resumes`, and the requests of a test suite.
    """
    test = test or StepTest()
    pool = open_pool(executor)
    campaign = _Campaign(loaded, test, pool, on_progress, on_finding)
    try:
        with TemporaryDirectory() as scratch:
            campaign.run(folder or Path(scratch), keeps_journal=folder is not None)
    except KeyboardInterrupt:
        campaign.result.interrupted = True
    finally:
        pool.close(wait=not campaign.result.interrupted)
        free_snapshots()
    campaign.conclude()
    return campaign.result


class _Campaign:
    """One search under way."""

    _base: SeededScenario
    _scenario: Scenario

    def __init__(
        self,
        loaded: LoadedScenario,
        test: StepTest,
        pool: WorkerPool,
        on_progress: Callable[[str], None],
        on_finding: Callable[[int, StepFinding], None],
    ) -> None:
        self._loaded, self._test, self._pool = loaded.from_here(), test, pool
        self._journal: Journal | None = None
        self._on_progress, self._on_finding = on_progress, on_finding
        scenario = loaded.scenario
        self.result = StepResult(name=scenario.name, seed=scenario.seed if test.seed is None else test.seed)
        self._deadline = None if test.time_limit_s is None else time.monotonic() + test.time_limit_s
        self._id = new_campaign()
        self._heap: list[_Attempt] = []
        self._serials = count()
        self._first_call_ns = 0
        self._undecided: Counter[str] = Counter()
        self._examples: dict[str, str] = {}  # for each reason in `_undecided`
        self._remarks: dict[Remark, str] = {}  # each with the first fault that has caused it

    def run(self, folder: Path, *, keeps_journal: bool) -> None:
        self._on_progress("running without faults")
        rehearsal = rehearse(self._loaded, self.result.seed, self._id, folder)
        self._base, recorded, self._scenario = rehearsal.case, rehearsal.outcome, rehearsal.case.load().scenario
        self.result.notes += rehearsal.notes
        self.result.untried += rehearsal.untried
        # Recorded requests pause at the first fault.
        self._busy_until_ns = 0 if self._is_recorded else rehearsal.busy_until_ns
        if recorded.failures:
            subject = _subject_of(recorded.failures[0], row="")
            self._add_finding(StepFinding(f"{subject} without any fault", recorded.failures, self._base, []))
            self.result.undecided.append("no fault was tried, because the scenario fails without any")
            return
        if recorded.undecided:
            self.result.undecided.append(f"without any fault, {recorded.undecided}")
            return
        if recorded.unjudged:
            self.result.undecided.append(recorded.unjudged)
        if keeps_journal:
            version = version_of(self._loaded, recorded)
            self._journal = Journal(folder / "trials.jsonl", version, resumes=self._test.resumes)
        self._plan(recorded)
        waiting: deque[tuple[_Attempt, Trial, Future[Outcome]]] = deque()
        while self._heap or waiting:
            # A result adds only trials of a higher rank. Finish a rank first, to keep the order for any capacity.
            while self._heap and len(waiting) < max(1, self._pool.workers) and not self._is_out_of_time():
                if waiting and self._heap[0].priority[0] > waiting[0][0].priority[0]:
                    break
                trial = self._trial_of(attempt := heapq.heappop(self._heap))
                waiting.append((attempt, trial, self._submit(trial)))
            if not waiting:
                return
            attempt, trial, future = waiting.popleft()
            self._judge(attempt, trial, self._result_of(future, trial))
            self._show_progress()

    def _submit(self, trial: Trial) -> Future[Outcome]:
        if self._journal is None or (outcome := self._journal.outcome_of(trial)) is None:
            return self._pool.submit(run_trial, trial)
        future = Future[Outcome]()
        future.set_result(outcome)
        return future

    def _is_out_of_time(self) -> bool:
        return self._deadline is not None and time.monotonic() >= self._deadline

    def _result_of(self, future: Future[Outcome], trial: Trial) -> Outcome:
        return self._pool.result_with_retries(future, run_trial, trial) or Outcome(undecided="its worker died")

    # The plan.

    @property
    def _is_recorded(self) -> bool:
        return recorded_workload(self._scenario) is not None

    def _plan(self, recorded: Outcome) -> None:
        scenario, result = self._scenario, self.result
        servers = server_names(scenario)
        self._systems = {node: system for system, nodes in servers.items() for node in nodes}
        self._systems |= dict.fromkeys((*client_names(scenario), *recorded.clients), "clients")
        self._names = {node: node for node in self._systems}
        self._names |= {nodes[0]: system for system, nodes in servers.items() if len(nodes) == 1}
        self._external, self._stores = frozenset(external_servers(scenario)), _stores_behind_services(scenario)
        self._timeout_ns = max((entry.timeout for entry in scenario.workload), default=SECOND)
        self._end_ns = scenario.duration - scenario.settle
        calls = [call for call in _calls_of(recorded) if call.t_ns < self._end_ns] if runs_programs(scenario) else []
        self._first_call_ns = calls[0].t_ns if calls else 0
        faults = self._faults_for(recorded, [call.t_ns for call in calls])
        for name, places in places_of(recorded.steps, calls, self._systems, self._end_ns).items():
            for position, place in enumerate(spread_out(places)):
                for fault in faults.at(place):
                    if fault.name in self._test.faults:
                        is_minor = name in (START, BACKGROUND) or place.repetition > 0
                        rank = fault.rank(place) + (_LOW_PRIORITY if is_minor else 0)
                        self._add(rank, position, place, (fault,))
            if planned := [place for place in places if place.planned]:
                result.rows[name] = planned
        result.untried += self._left_out(recorded)
        result.notes += self._undecoded()
        if not self._heap:
            why = "none of the chosen faults applies to its steps" if recorded.steps else "the scenario has no steps"
            result.undecided.append(why)

    def _faults_for(self, recorded: Outcome, starts_ns: Sequence[int]) -> StepFaults:
        return StepFaults(
            recorded, starts_ns, self._names, external=self._external, stores=self._stores,
            client_timeout_ns=self._timeout_ns, repeatable_calls=recorded.calls if self._is_recorded else (),
        )  # fmt: skip

    def _left_out(self, recorded: Outcome) -> Iterator[str]:
        scenario = self._loaded.scenario
        if len(scenario.faults) > len(self._base.faults) or scenario.nemesis:
            yield "the scenario's own `faults` and `nemesis`"
        if skipped := sum(place.skipped for place in self.result.places):
            most = max(self.result.places, key=lambda place: place.skipped)
            example = f"{most.skipped:,} of {label_of(most.step)} in {most.row}"
            yield f"{format_count(skipped, 'repetition')} of the steps above, such as {example}"
        writers = {step.node for step in recorded.steps if step.kind == "file"}
        if stores := sorted({self._systems[node] for node in self._stores & writers}):
            yield f"file calls of {', '.join(stores)} (`role: store`, without a workload of its own)"
        if external := sorted({self._systems[node] for node in self._external}):
            yield f"crashes of {', '.join(external)} (`role: external`)"
        patient = [node for node, timeouts in recorded.timeouts.items() if max(timeouts, default=0) > 60 * SECOND]
        if names := sorted({self._systems[node] for node in patient if node in self._systems} - {"clients"}):
            yield f"replies that are later than the timeouts of over 60s which {', '.join(names)} can set"
        if others := [name for name in FAULTS if name not in self._test.faults]:
            yield f"the faults {', '.join(others)}"
        if self._test.depth == 1:
            yield "a second fault during the retry or recovery (--depth 2)"

    def _undecoded(self) -> Iterator[str]:
        steps = (place.step for place in self.result.places if place.step.access is Access.UNDECODED)
        callees = {(step.protocol, self._systems[step.node if step.kind == "reply" else step.peer]) for step in steps}
        for protocol, system in sorted(callees):
            yield f"{protocol} traffic to {system} is not decoded, so each write is a step"

    def _add(self, rank: int, position: int, place: Place, faults: tuple[StepFault, ...]) -> None:
        attempt = _Attempt((rank, position, next(self._serials)), place, faults)
        heapq.heappush(self._heap, attempt)
        place.planned += 1
        self.result.tallies.setdefault(attempt.name, Tally()).planned += 1

    # Trials.

    def _until_ns(self, faults: Sequence[StepFault]) -> int:
        """Return when the settle phase of a trial begins."""
        has_second_faults = self._test.depth > 1 and len(faults) == 1
        return max(self._busy_until_ns, faults[-1].healed_ns + (_RECOVERY_NS if has_second_faults else MS))

    def _trial_of(self, attempt: _Attempt) -> Trial:
        faults = attempt.faults
        entries = [{"id": _id_of(number, fault), **fault.entry} for number, fault in enumerate(faults, 1)]
        case = with_faults(self._base, entries, self._until_ns(faults))
        is_repeated = faults[0].name == "repeated-failure"
        case = with_repetitions(case, REPETITIONS) if is_repeated else case
        snapshot_ns = self._first_call_ns - 2  # a fault that must be in place before its step comes 1 ns early
        if faults[0].from_ns <= snapshot_ns or snapshot_ns < 0:
            snapshot_ns = BOOTED
        can_branch = snapshot_ns != BOOTED or self._loaded.scenario.count_from == "ready"
        can_branch &= not self._base.faults  # a snapshot's run has no faults
        can_branch &= not (is_repeated and self._scenario.checks)  # and it has all checks
        records_steps = self._test.depth > 1 and len(faults) == 1 and not is_repeated
        return Trial(case, self._base if can_branch else None, snapshot_ns, records_steps, self._id)

    def _judge(self, attempt: _Attempt, trial: Trial, outcome: Outcome) -> None:
        if outcome.is_copy and unexplained(self.result, attempt.place, attempt.names, outcome.failures):
            straight = replace(trial, trunk=None)
            confirmed = self._result_of(self._pool.submit(run_trial, straight), straight)
            outcome = replace(confirmed, has_diverged=confirmed.fingerprint != outcome.fingerprint)
        self._note_snapshots(outcome)
        if self._journal is not None:
            self._journal.add(trial, outcome)
        place, tally = attempt.place, self.result.tallies[attempt.name]
        place.tried += 1
        tally.tried += 1
        for remark in outcome.remarks:
            self._remarks.setdefault(remark, _phrase_of(attempt))
        if outcome.failures:
            place.failed += 1
            self._report(attempt, trial.case, outcome.failures)
        has_missed = any(fault["id"] not in outcome.fired for fault in trial.case.faults[len(self._base.faults) :])
        if not outcome.failures and outcome.fingerprint and has_missed:
            tally.missed += 1
            place.missed += 1
        elif outcome.undecided:  # a known failure does not decide a run either
            reason = outcome.undecided.partition(":")[0]
            self._undecided[reason] += 1
            self._examples.setdefault(reason, f"if {_phrase_of(attempt)}, {outcome.undecided}")
        elif not outcome.failures:
            if len(attempt.faults) == 1:
                place.survived.add(attempt.name)
            self._go_deeper(attempt, outcome)

    def _note_snapshots(self, outcome: Outcome) -> None:
        result, note = self.result, f"every run boots again, because {outcome.snapshot_problem}"
        if outcome.has_diverged and _DIVERGED not in result.undecided:
            result.undecided.append(_DIVERGED)
        if outcome.snapshot_problem and note not in result.notes:
            result.notes.append(note)

    def _go_deeper(self, attempt: _Attempt, outcome: Outcome) -> None:
        """Add the trials that continue one which has passed."""
        (rank, position, _), place, last = attempt.priority, attempt.place, attempt.faults[-1]
        if last.name != "second-restart" and "second-restart" in self._test.faults and last.node:
            restart = second_restart(last.node, max(self._busy_until_ns, last.healed_ns + _RECOVERY_NS))
            keeps_files = place.step.kind in ("file", "write")
            later = RANKS[restart.name] // 2 if keeps_files else RANKS[restart.name] * 2
            self._add(rank + later, position, place, (*attempt.faults, restart))
        if not outcome.steps:
            return
        # The trigger of the second fault counts from just after the first step, which is the same in both runs.
        since_ns = place.step.t_ns + 2
        steps = [step for step in outcome.steps if step.t_ns > since_ns and step.node not in outcome.clients]
        steps = [step for step in steps if last.node in (step.node, step.peer)]
        rows = places_of(steps, [], self._systems, last.healed_ns + _RECOVERY_NS)
        places = sorted((one for row in rows.values() for one in row), key=lambda one: one.step.t_ns)
        faults = self._faults_for(outcome, [since_ns])
        for index, second in enumerate(places[:_SECOND_STEPS_MAX]):
            for fault in faults.at(second):
                if fault.name in _SECOND_FAULTS and fault.name in self._test.faults:
                    self._add(_SECOND_PRIORITY + rank + fault.rank(second), index, place, (last, fault))

    # Findings.

    def _add_finding(self, finding: StepFinding) -> int:
        self.result.findings.append(finding)
        self._on_finding(len(self.result.findings), finding)
        return len(self.result.findings)

    def _report(self, attempt: _Attempt, case: SeededScenario, failures: tuple[Failure, ...]) -> None:
        place = attempt.place
        if (new := unexplained(self.result, place, attempt.names, failures)) is not None:
            sentence = f"{_subject_of(new, place.row if self._first_call_ns else '')} if {_phrase_of(attempt)}"
            ordered = (new, *(failure for failure in failures if failure is not new))
            finding = StepFinding(sentence, ordered, case, [place], depth=len(attempt.faults), fault=attempt.names[0])
            place.findings.append(self._add_finding(finding))
            return
        number = finding_of(self.result, place, attempt.names, failures[0])
        assert number is not None
        self.result.findings[number - 1].runs += 1
        self.result.findings[number - 1].add_kinds(failures)
        if number not in place.findings:
            self.result.findings[number - 1].places.append(place)
            place.findings.append(number)

    def conclude(self) -> None:
        result = self.result
        if self._journal is not None and self._test.resumes:
            result.notes.append(f"{format_count(self._journal.reused, 'run')} taken from the earlier search")
        notes: list[str] = []
        for remark, phrase in self._remarks.items():
            (result.warnings if remark.is_warning else notes).append(f"if {phrase}: {remark.text}")
        result.notes += notes[:_REMARKS_MAX]
        if hidden := notes[_REMARKS_MAX:]:
            result.notes.append(f"{format_count(len(hidden), 'further note')} of this kind")
        for reason, runs in self._undecided.items():
            result.undecided.append(f"{format_count(runs, 'run')} had no verdict: {self._examples[reason]}")
        if self._heap and not result.interrupted:
            result.undecided.append(f"the time was over with {format_count(len(self._heap), 'run')} left")
        if result.runs and all(tally.missed == tally.tried for tally in result.tallies.values()):
            result.undecided.append("no fault had a target")

    def _show_progress(self) -> None:
        result, planned = self.result, sum(tally.planned for tally in self.result.tallies.values())
        steps = f"{sum(place.tried > 0 for place in result.places):,} of {len(result.places):,} steps"
        self._on_progress(
            f"{steps}, {result.runs:,} of {planned:,} runs, {format_count(len(result.findings), 'finding')}"
        )


def _stores_behind_services(scenario: Scenario) -> frozenset[str]:
    """Return the nodes of the real stores that only other systems use. Their file formats are not under test."""
    roles, servers = roles_of(scenario), server_names(scenario)
    if not {"service", "job"} & set(roles.values()):
        return frozenset()
    tested = {entry.system for entry in scenario.workload}
    stores = (name for name, role in roles.items() if role == "store" and name not in tested)
    return frozenset(
        node for name in stores if software_of(scenario.systems[name]) != "actors" for node in servers[name]
    )


def _id_of(number: int, fault: StepFault) -> str:
    """The id seeds the fault's draws, such as where a write tears. So it differs from step to step."""
    return f"{fault.name}-{number}-{fault.healed_ns // 1000}"


def _subject_of(failure: Failure, row: str) -> str:
    if failure.kind.check in REQUEST_CHECKS:  # these name the request
        return failure.detail
    return f"{failure.kind.check} fails" + (row and f" {'during' if row in (START, BACKGROUND) else 'after'} {row}")


def _phrase_of(attempt: _Attempt) -> str:
    return ", and then ".join(fault.phrase for fault in attempt.faults)


def _calls_of(recorded: Outcome) -> Sequence[Call]:
    """A test suite records no operations, so its requests stand for them."""
    requests = (step for step in recorded.steps if step.kind == "request" and step.node in recorded.clients)
    return recorded.calls or [Call(step.t_ns, step.name, has_succeeded=True) for step in requests]
