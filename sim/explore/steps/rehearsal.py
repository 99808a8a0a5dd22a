"""Runs a scenario without faults, and records its steps. The trials are derived from this run."""

import json
import os
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path

from sim.explore.case import SeededScenario, case_of
from sim.explore.crashes.commands import CrashTestError
from sim.explore.failure import CRASH_CHECK
from sim.explore.steps.fault_free import BACKGROUND_NS, fault_free, recorded_requests, with_faults
from sim.explore.steps.suite import with_recorded_requests
from sim.explore.steps.trials import Call, Outcome, Trial, run_trial
from sim.recorded.files import REQUESTS_MAX
from sim.recorded.replay import background_ns
from sim.scenario.deployment import recorded_workload, runs_programs
from sim.scenario.errors import ScenarioErrors
from sim.scenario.folders import folders_near, local_or_bundled
from sim.scenario.loader import LoadedScenario
from sim.scenario.roles import roles_of
from sim.world.units import SECOND, format_count

_ROUNDS_MAX = 3
_LATE_WORK_NS = 26 * SECOND
"""How much longer a service is watched. An outbox or a delayed job may act long after its request."""


@dataclass
class Rehearsal:
    """A fault-free scenario, and what happened in it."""

    case: SeededScenario
    outcome: Outcome
    busy_until_ns: int
    """When its workload and the usual background work have ended."""
    notes: list[str] = field(default_factory=list)
    untried: list[str] = field(default_factory=list)


def rehearse(loaded: LoadedScenario, seed: int, campaign: str, folder: Path) -> Rehearsal:
    """Raise CrashTestError if the scenario cannot run. The requests of a test suite are saved in `folder`."""
    rehearsal = _with_enough_rounds(loaded, seed, campaign)
    tests, outcome = loaded.scenario.tests, rehearsal.outcome
    if tests is not None and tests.singleton and not (outcome.failures or outcome.undecided):
        try:
            rehearsal = _of_suite(loaded, rehearsal, campaign, folder)
        except _CannotReplay as reason:
            rehearsal.untried.append(f"the checks of recorded requests, because {reason}; only the suite judges")
    if runs_programs(loaded.scenario) and (failing := _never_succeeded(rehearsal.outcome.calls)):
        rehearsal.untried.append(f"a successful {' or '.join(failing)}: there was none without faults")
    return rehearsal


def _with_enough_rounds(loaded: LoadedScenario, seed: int, campaign: str) -> Rehearsal:
    """If a verb never succeeds, it may need what a later verb does, so add further rounds."""
    scenario, case = loaded.scenario, None
    is_service = runs_programs(scenario) and scenario.workload and "service" in roles_of(scenario).values()
    extra_ns = _LATE_WORK_NS if is_service else 0
    if (workload := recorded_workload(scenario)) is not None and workload.requests is not None:
        extra_ns = max(extra_ns, background_ns(workload.requests))
    for rounds in range(1, _ROUNDS_MAX + 1):
        if case == (case := fault_free(loaded, seed, rounds)):
            break
        rehearsal = _run(case, case.duration_ns - case.settle_ns, extra_ns, campaign)
        if rehearsal.outcome.failures or not _never_succeeded(rehearsal.outcome.calls):
            break
    calls = rehearsal.outcome.calls
    if recorded_workload(scenario) is not None and calls and not rehearsal.outcome.failures:
        needed_ns = calls[: recorded_requests(loaded)][-1].t_ns + 2 * BACKGROUND_NS
        if needed_ns > rehearsal.busy_until_ns + _LATE_WORK_NS // 2:  # the replies were slow
            return _run(rehearsal.case, needed_ns, extra_ns, campaign)
    return rehearsal


def _run(case: SeededScenario, busy_until_ns: int, extra_ns: int, campaign: str) -> Rehearsal:
    case = with_faults(case, [], busy_until_ns + extra_ns)
    outcome = run_trial(Trial(case, records_steps=True, campaign=campaign))
    if outcome.failures and outcome.failures[0].kind.check == CRASH_CHECK:
        raise CrashTestError(f"without any fault, the run stops: {outcome.failures[0].detail}")
    return Rehearsal(case, outcome, busy_until_ns, list(outcome.notes))


class _CannotReplay(Exception):
    """The message says why the requests of a suite cannot stand for it."""


def _of_suite(loaded: LoadedScenario, original: Rehearsal, campaign: str, folder: Path) -> Rehearsal:
    """Replay the requests of a suite. They must have the results that they had in the suite."""
    answered = [entry for entry in original.outcome.exchanges if "response" in entry]
    if not answered:
        raise _CannotReplay("the suite has no plain HTTP request with a complete reply")
    ((system, _),) = Counter(entry["_system"] for entry in answered).most_common(1)
    entries = [entry for entry in answered if entry["_system"] == system][:REQUESTS_MAX]
    (path := folder / "suite.har").write_text(json.dumps({"log": {"version": "1.2", "entries": entries}}, indent=1))
    file = os.path.relpath(path.resolve(), folders_near(str(local_or_bundled(loaded.path)))[0])
    try:
        replayed = with_recorded_requests(case_of(loaded, original.case.seed), system, file).load()
    except ScenarioErrors as errors:
        raise _CannotReplay(f"the suite's requests cannot be its workload ({errors.problems[0].message})") from None
    rehearsal = _with_enough_rounds(replayed, original.case.seed, campaign)
    outcome, count = rehearsal.outcome, recorded_requests(replayed)
    if problem := outcome.failures[0].detail if outcome.failures else outcome.undecided:
        raise _CannotReplay(f"a replay of the suite's requests is no pass ({problem})")
    refused = sum(entry["response"]["status"] >= 400 for entry in entries)
    if sum(not call.has_succeeded for call in outcome.calls[:count]) > refused:
        raise _CannotReplay("some of the suite's requests fail when they are replayed")
    rehearsal.notes.insert(0, f"the workload is a replay of {format_count(count, 'request')} that the suite has sent")
    rehearsal.untried.append("the suite's own assertions under faults; `sim sweep` tries those")
    if left_out := len(original.outcome.exchanges) - count:
        rehearsal.untried.append(f"{format_count(left_out, 'further request')} of the suite")
    return rehearsal


def _never_succeeded(calls: Sequence[Call]) -> list[str]:
    successful = {call.name for call in calls if call.has_succeeded}
    return [name for name in dict.fromkeys(call.name for call in calls) if name not in successful]
