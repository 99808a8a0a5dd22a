"""The types of the objects that commands print with `--json`.

Keys are stable: a release may add keys but never renames one. Times are integers (`_ns`) or floats (`_s`). A missing
value is null. `low` and `high` are the bounds of a 95% confidence interval.
"""

import argparse
import json
import time
from collections.abc import Mapping
from typing import Any, NotRequired, TypedDict

from reports.performance import VerbPerformance
from sim.execution import run_files


class OutcomeCounts(TypedDict):
    """The number of operations with each outcome."""

    ok: int
    fail: int
    unknown: int


class FaultCounts(TypedDict):
    """The number of faults that were injected, and that were skipped because they had no target."""

    fired: int
    skipped: int


class Seeds(TypedDict):
    """The number of seeds requested (null for a time-limited sweep), run, and left without a verdict."""

    asked: int | None
    run: int
    unknown: int


class Event(TypedDict):
    """The number of the first event that differs between two runs, and its text in each run if known."""

    event: int
    left: str | None
    right: str | None


class Versions(TypedDict):
    """The versions that can affect a run."""

    sim: str
    python: str
    code: str


class Size(TypedDict):
    """The size of a scenario and its run."""

    faults: int
    nodes: int
    clients: int
    operations: int
    duration_ns: int
    events: int
    stalls: NotRequired[int]


class Traffic(TypedDict):
    """Message counts. `bytes` is null unless the trace was recorded."""

    sent: int
    delivered: int
    lost: int
    duplicated: int
    corrupted: int
    bytes: int | None


class CheckVerdict(TypedDict):
    """The verdict of one check."""

    name: str
    verdict: str
    detail: str
    kind: str
    algorithm: str
    work: int  # the number of states that the check's search examined
    involved: list[int]  # the client operations that show the violation
    evidence: NotRequired[list[int]]
    """The numbers of the trace records that show the violation."""
    variant: NotRequired[str]
    """A stable name for the way in which the check failed."""
    excused: NotRequired[int]
    """The number of cases that would have been violations, had no fault explained them."""
    identity: NotRequired[str]
    """The assertion, test or error message that failed, if `variant` does not name it."""
    known: NotRequired[str]
    """The reason with which the scenario lists this failure under `known`, or else empty."""
    internal_ops: NotRequired[list[dict[str, str | int | None]]]
    """The operations between servers that show the violation."""
    layers: NotRequired[list[str]]
    """The layers in which the check failed or is undecided, lowest first."""


class Skipped(TypedDict):
    """A fault that found no target."""

    id: str
    kind: str
    at_ns: int
    reason: str


class SweepFailure(TypedDict):
    """One kind of failure in a sweep. It occurred in `count` runs. In `first` of those, no failure preceded it."""

    kind: str
    check: str
    count: int
    first: int
    share: float
    low: float
    high: float | None
    smallest_seed: int
    point: list[str]  # the varied scenario values of the run with `smallest_seed`
    detail: str
    reproduce: str
    shrink: str
    seeds: NotRequired[list[int]]
    """All seeds that fail in this way, at any point."""
    needs: NotRequired[list[str] | None]
    """The kinds of fault that the run with `smallest_seed` needs, and that all these runs have. Null if unknown."""
    artefact: NotRequired[str | None]
    """The folder in which the run with `smallest_seed` is saved."""


class SkippedFaults(TypedDict):
    """The faults of one kind that found no target for one reason, over all runs of a sweep."""

    kind: str
    reason: str
    count: int


class UnknownRuns(TypedDict):
    """The runs of a sweep that are unknown for one reason. `detail` is that of the first seed."""

    detail: str
    count: int
    seeds: list[int]


class CausalStep(TypedDict):
    """One event that led to a failure. `layer` is the node's `layer/role`, or empty in a system without layers."""

    t_ns: int
    node: str
    layer: str
    text: str
    record: int


class StateStep(TypedDict):
    """A record, and for each field that its handler changed: `field`, `text` and the `line` of code."""

    t_ns: int
    node: str
    text: str
    record: int
    changes: list[dict[str, str]]


class History(TypedDict):
    """The verdict on one history. `involved` lists the offending operations.

    `sentence` is a copy of `detail`, and `minimal` is a copy of `involved`.
    """

    file: str
    format: str
    verdict: str
    detail: str
    sentence: str
    algorithm: str
    work: int
    operations: OutcomeCounts
    involved: list[int]
    minimal: list[int]
    because: list[str]
    notes: list[str]


class MutantResult(TypedDict):
    """The result for one deliberate bug on one scenario. `promise` lists the checks that should find the bug."""

    id: str
    model: str
    promise: list[str]
    scenario: str
    killed: bool
    runs: int
    median: int | None
    low: float
    high: float | None


class FalseAlarm(TypedDict):
    """A check that failed on the correct model."""

    scenario: str
    seed: int
    check: str
    detail: str


class Run(TypedDict):
    """`sim run`."""

    scenario: str
    seed: int
    verdict: str
    expect: str
    met: bool  # whether the outcome matches `expect`
    fingerprint: str
    checks: list[CheckVerdict]
    events: int
    messages: int
    virtual_s: float
    faults: FaultCounts
    operations: OutcomeCounts
    performance: NotRequired[dict[str, VerbPerformance]]
    traffic: Traffic
    skipped: list[Skipped]
    sometimes: dict[str, int]  # how often each `sometimes:` condition was reached
    nodes: list[str]
    reproduce: str
    artefact: str | None  # the folder of the saved run
    notes: list[str]


class NotedRuns(TypedDict):
    """The runs with one kind of note. `note` is that of the first seed."""

    note: str
    count: int
    seeds: list[int]


class SystemExposure(TypedDict):
    """The number of runs in which a fault hit work in progress on a system, in all and by kind of fault."""

    system: str
    role: str
    runs: int
    kinds: dict[str, int]


class KnownFailure(TypedDict):
    """An entry of `known`, with its number of runs. A failure that the scenario does not list has no `reason`."""

    check: str
    failure: str
    reason: str | None
    count: int


class Sweep(TypedDict):
    """`sim sweep`. `results` is the path of the sqlite file."""

    scenario: str
    expect: str
    executor: str
    interrupted: bool
    points: list[list[str]]
    runs: int
    seeds: Seeds
    reused: int
    outcomes: dict[str, int]
    decided: int
    failed: int
    failures: list[SweepFailure]
    rule_of_three: float | None  # if no run failed, the 95% upper bound on the failure rate
    residual: dict[str, Any] | None  # an estimate of the behaviour that no run has shown yet
    fired: dict[str, int]
    skipped: NotRequired[list[SkippedFaults]]
    undecided: NotRequired[list[UnknownRuns]]
    run_notes: NotRequired[list[NotedRuns]]
    exposure: NotRequired[list[SystemExposure]]
    known: NotRequired[list[KnownFailure]]
    never_fired: list[str]
    never_reached: list[str]
    cpu_s: float
    found_cpu_s: float | None  # the CPU time until the first failure
    rate_per_s: float | None
    notes: list[str]
    results: str | None


class Replay(TypedDict):
    """`sim replay`. `diverged_at` is null if the runs are identical."""

    identical: bool
    events: int
    fingerprint: str
    diverged_at: Event | None
    equal_records: int
    differs_by: int | None  # an upper bound on the position of the first difference
    divergence: dict[str, Any] | None
    unstable: bool  # whether two new runs also differ from each other
    changed_versions: list[str]


class Shrink(TypedDict):
    """`sim shrink`. `scenario` is the reduced scenario. `file` and `test` are the paths that the command wrote."""

    seed: int
    kind: str
    check: str
    detail: str
    finished: bool
    interrupted: bool
    runs: int
    steps: list[str]
    before: Size
    after: Size
    needed: list[dict[str, Any]]
    network: str
    scenario: dict[str, Any]
    file: str | None
    test: str | None


class Explain(TypedDict):
    """`sim explain`. `story` lists the events that led to the failure.

    In a layered system, `lead` says which layers passed their own checks. `network` is the network behaviour that the
    failure needs. `fork` is the first difference from a second run, which is made for comparison. `needed` and the
    other results about faults are null if the limit on runs was reached.
    """

    seed: int
    fingerprint: NotRequired[str]  # of the run that is explained
    check: str
    kind: str
    violation: str
    needed: list[dict[str, Any]] | None
    irrelevant: list[dict[str, Any]] | None
    sufficient: bool | None
    added: list[dict[str, Any]]  # further faults that cause the failure together with the needed ones
    instead: list[dict[str, Any]]  # if `added` has one fault, the faults that could each replace it
    network: str | None
    runs: int | None
    pairings: list[dict[str, Any]]  # failure counts with and without each needed fault
    story: list[CausalStep]
    lead: str
    events: int
    fork: dict[str, Any] | None
    stalls: NotRequired[list[str]]  # a sentence on each stall that the failure needs
    state: NotRequired[list[StateStep]]  # the steps that last changed the fields of the guilty node
    so_far: NotRequired[dict[str, Any] | None]  # if the budget ran out: the needed, removable and undecided faults
    programs: NotRequired[dict[str, Any] | None]  # the story of a value, and what the processes wait for


class Debug(TypedDict):
    """`sim debug`: the world after the handler of `record`. The mappings have a key for each node, or for `--node`."""

    seed: int
    fingerprint: str | None  # null if the model raised an exception
    violations: dict[str, str]  # by check
    node: str
    record: int
    t_ns: int
    text: str
    changes: list[dict[str, str]]
    state: dict[str, dict[str, Any] | None]  # null for a node that is down
    status: dict[str, str]
    timers: dict[str, list[dict[str, Any]]]
    tasks: dict[str, list[str]]
    disks: dict[str, dict[str, Any]]
    messages: list[dict[str, Any]]


class Check(TypedDict):
    """`sim check`."""

    spec: str
    histories: list[History]


class Mutants(TypedDict):
    """`sim mutants` without `--strategy`."""

    repeat: int
    limit: int
    found_a_minute: float  # detections per minute of CPU time
    interrupted: bool
    survivors: list[str]
    mutants: list[MutantResult]
    false_positives: list[FalseAlarm]


class SourceMutation(TypedDict):
    """One generated source mutation. `check`, `scenario` and `seed` identify the run that detected it."""

    id: str
    file: str
    line: int
    operator: str
    before: str
    after: str
    status: str
    runs: int
    runs_that_differ: int
    runs_left: int
    cpu_s: float
    check: str | None
    detail: str | None
    scenario: str | None
    seed: int | None
    hint: str | None
    reason: str | None


class Unguarded(TypedDict):
    """`sim mutants --generate`. `files` holds the source of each file that has changes."""

    model: str
    scenarios: list[str]
    seeds: int
    references: int  # the number of runs of the unchanged model
    interrupted: bool
    out_of_time: bool
    lines: int
    unguarded_lines: int
    cpu_s: float
    changes: list[SourceMutation]
    false_positives: list[FalseAlarm]
    files: dict[str, str]


class CrashFinding(TypedDict):
    """One bug. `needs` is kill, ext4 or posix. `states` counts the different disks that failed because of it."""

    kind: str
    sentence: str
    needs: str
    in_recovery: bool
    calls: list[dict[str, Any]]
    check: str
    states: int
    artefact: str | None  # the folder with the crashed disk, the workload's output by then, and report.md
    lost: NotRequired[str | None]  # last-commit, older-data or whole-store
    crashes: NotRequired[list[str]]  # each fault that led to the disk, in order
    recovery_calls: NotRequired[list[dict[str, Any]]]  # the recovery's calls up to the second crash
    check_output: NotRequired[list[str]]
    also: NotRequired[list[str]]  # the sentences of further failures with the same cause
    thread_order: NotRequired[int]


class Crash(TypedDict):
    """`sim crash`. `points` has an entry for each call of the workload."""

    verdict: str
    filesystem: str
    seed: int
    interrupted: bool
    findings: list[CrashFinding]
    points: list[dict[str, Any]]
    coverage: dict[str, int]
    undecided: list[str]
    notes: list[str]


class StepFinding(TypedDict):
    """One cause. `faults` are the entries of the first run that has shown it, and `runs` counts all such runs."""

    check: str
    sentence: str
    detail: str
    because: list[str]
    faults: list[dict[str, Any]]
    runs: int
    known: str  # the reason, if the scenario lists it
    artefact: str | None  # the saved scenario


class TriedStep(TypedDict):
    """A distinct step. `planned`, `tried` and `failed` count runs, and `findings` are numbered from 1."""

    operation: str
    kind: str
    node: str
    peer: str
    name: str
    planned: int
    tried: int
    failed: int
    findings: list[int]


class CrashScenario(TypedDict):
    """`sim crash SCENARIO`. `runs` has the planned, tried and missed runs of each fault."""

    verdict: str
    scenario: str
    seed: int
    interrupted: bool
    findings: list[StepFinding]
    steps: list[TriedStep]
    runs: dict[str, dict[str, int]]
    untried: list[str]
    undecided: list[str]
    notes: list[str]
    warnings: list[str]


class Validate(TypedDict):
    """`sim validate`."""

    files: int
    problems: list[dict[str, Any]]


class Search(TypedDict):
    """`sim search`."""

    strategy: str
    runs: int
    features: int
    interrupted: bool
    finds: list[dict[str, Any]]


class ListEntry(TypedDict):
    """One line of `sim list`."""

    name: str
    about: str


class Listing(TypedDict, total=False):
    """`sim list`. Only the key of the requested list is present."""

    scenarios: list[ListEntry]
    models: list[ListEntry]
    faults: list[ListEntry]
    checks: list[ListEntry]
    events: list[ListEntry]
    mutants: list[ListEntry]


OUTPUTS: dict[str, type] = {
    "run": Run, "sweep": Sweep, "replay": Replay, "shrink": Shrink, "explain": Explain, "check": Check,
    "mutants": Mutants, "unguarded": Unguarded, "validate": Validate, "search": Search, "list": Listing,
    "debug": Debug, "crash": Crash, "crash-scenario": CrashScenario,
}  # fmt: skip
"""The type of each command's output, which also has the keys of `Head`."""


class Head(TypedDict):
    """The keys that every command prints."""

    schema: str
    command: str
    versions: Versions
    wall_s: float


def print_json(arguments: argparse.Namespace, command: str, body: Mapping[str, object]) -> None:
    """Print a command's JSON object. `arguments.began` is the command's start on the monotonic clock."""
    wall_s = round(time.monotonic() - getattr(arguments, "began", time.monotonic()), 4)
    head = {"schema": run_files.SCHEMA, "command": command, "versions": run_files.versions(), "wall_s": wall_s}
    print(json.dumps({**head, **body}))
