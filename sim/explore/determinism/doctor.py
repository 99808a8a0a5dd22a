"""Implements `sim doctor`: runs one seed in several variants that must all give the same fingerprint (trace hash).

Each variant changes one thing that a run might depend on by accident, such as memory layout, hash seed, assertions or
Python version. If a variant's fingerprint differs from the baseline's, both runs are repeated to find the first
differing trace record. Linux programs are first run just twice, with every system call in the trace.
"""

import gc
import json
import os
import platform
import subprocess
import sys
import tempfile
from collections.abc import Callable, Sequence
from concurrent.futures import ProcessPoolExecutor
from dataclasses import dataclass
from multiprocessing import get_all_start_methods, get_context
from pathlib import Path

import seedstorm
from sim.execution.running import run
from sim.explore.traces.divergence import (
    NO_RECORDS,
    Divergence,
    RecordedTrace,
    RecordsToKeep,
    Runner,
    find_divergence,
    first_divergence,
    first_kept_index,
    recorded_trace,
)
from sim.explore.traces.records import use_type_names_of
from sim.model import find_model
from sim.scenario.choices import with_seed_choices
from sim.scenario.loader import LoadedScenario, load_text
from sim.scenario.schema import Scenario
from sim.scenario.swarm import drawn_parameters
from sim.world.trace import decode_records


@dataclass(frozen=True)
class ExecutionVariant:
    """A way to execute a run that must not affect its result."""

    name: str
    run_directly: Callable[[LoadedScenario, int, RecordsToKeep], RecordedTrace] | None = None
    """A function that runs the seed. Without one, `python_command` starts a new interpreter."""
    python_command: tuple[str, ...] = ()
    environment: tuple[tuple[str, str], ...] = ()
    start_method: str = "here"
    """How the process is started: here, exec, forkserver or spawn."""

    @property
    def hash_seed(self) -> str:
        """The value of PYTHONHASHSEED in this variant."""
        inherited = os.environ.get("PYTHONHASHSEED", "random")
        return dict(self.environment).get("PYTHONHASHSEED", inherited)


@dataclass(frozen=True)
class VariantResult:
    """The fingerprint of a seed in one variant. If the run gave no fingerprint, `error` says why."""

    seed: int
    variant_name: str
    fingerprint: str
    error: str = ""
    python: str = platform.python_version()


@dataclass(frozen=True)
class Difference:
    """Where one variant diverges from the baseline. `divergence` is None if a rerun did not differ."""

    seed: int
    variant_name: str
    divergence: Divergence | None


def all_variants(pythons: Sequence[str] = ()) -> list[ExecutionVariant]:
    """Return the variants, with the baseline first. `pythons` are additional interpreters."""
    interpreter = sys.executable
    variants = [
        ExecutionVariant("in this process", _run_here),
        ExecutionVariant("again, after junk and a collection", _with_fragmented_heap),
        ExecutionVariant("with the trace kept", lambda loaded, seed, keep: _run_here(loaded, seed, keep or True)),
        ExecutionVariant("with nobody watching", _without_checks),
        ExecutionVariant("from the explicit fault plan", _from_plan),
        ExecutionVariant("after another scenario", _after_another),
        *(ExecutionVariant(f"worker, {method}", _in_worker(method), start_method=method) for method in _START_METHODS),
        _new_process_variant("new process, hash seed 0", (interpreter,), ("PYTHONHASHSEED", "0")),
        _new_process_variant("new process, hash seed 1", (interpreter,), ("PYTHONHASHSEED", "1")),
        _new_process_variant("new process, random hash seed", (interpreter,), ("PYTHONHASHSEED", "random")),
        _new_process_variant("new process, -O", (interpreter, "-O")),
        _new_process_variant("new process, development mode", (interpreter, "-X", "dev"), ("PYTHONMALLOC", "debug")),
    ]
    return variants + [_new_process_variant(python, (python,)) for python in pythons]


def variants_for_programs(scenario: Scenario) -> list[ExecutionVariant]:
    """Return the further variants that concern only Linux programs."""
    settings = [("addresses as in a container", "SEEDSTORM_PLACE_MEMORY", "1")] if _linux_systems(scenario) else []
    if scenario.first_start == "once":
        settings.append(("first start without the cache", "SEEDSTORM_FIRST_START_MB", "0"))
    return [_new_process_variant(name, (sys.executable,), (variable, value)) for name, variable, value in settings]


def _new_process_variant(name: str, python: tuple[str, ...], *environment: tuple[str, str]) -> ExecutionVariant:
    return ExecutionVariant(name, python_command=python, environment=environment, start_method="exec")


def run_variant(loaded: LoadedScenario, seed: int, variant: ExecutionVariant) -> VariantResult:
    if variant.run_directly is not None:
        return VariantResult(seed, variant.name, variant.run_directly(loaded, seed, NO_RECORDS).fingerprint)
    process = _run_subprocess(loaded, seed, variant, ["--no-save"])
    try:
        report = json.loads(process.stdout)
        return VariantResult(seed, variant.name, str(report["fingerprint"]), python=str(report["versions"]["python"]))
    except (json.JSONDecodeError, KeyError):
        output = (process.stderr or process.stdout).strip().splitlines()
        return VariantResult(
            seed, variant.name, fingerprint="", error=output[-1] if output else f"exit status {process.returncode}"
        )


def find_difference(loaded: LoadedScenario, seed: int, variant: ExecutionVariant) -> Difference:
    """Rerun a seed in the baseline and in this variant, and find the first record that differs."""
    use_type_names_of(loaded.scenario)
    systems = _linux_systems(loaded.scenario)
    loaded = loaded.with_({f"systems.{name}.parameters.strace": True for name in systems})
    left, right = (_runner(side, loaded, seed) for side in (all_variants()[0], variant))
    if systems:  # a server may take minutes, and may part at another place every time
        return Difference(seed, variant.name, first_divergence(left(True).records, right(True).records))
    return Difference(seed, variant.name, find_divergence(left, right))


def compare_two_runs(loaded: LoadedScenario, seed: int) -> Difference | None:
    """Return the first call of a Linux program that differs between two runs in this process, if there is one."""
    if not _linux_systems(loaded.scenario):
        return None
    difference = find_difference(loaded, seed, ExecutionVariant("a second run", _run_here))
    return None if difference.divergence is None else difference


def _linux_systems(scenario: Scenario) -> list[str]:
    """Return the systems of Linux programs. A trace holds only a digest of their calls, unless `strace` is set."""
    return [
        name
        for name, entry in scenario.systems.items()
        if "strace" in find_model(entry.model).parameters.model_fields and "main" not in entry.parameters
    ]


def _run_here(loaded: LoadedScenario, seed: int, keep: RecordsToKeep) -> RecordedTrace:
    return recorded_trace(run(loaded, seed, keep_trace=keep))


def _without_checks(loaded: LoadedScenario, seed: int, keep: RecordsToKeep) -> RecordedTrace:
    return recorded_trace(run(loaded, seed, keep_trace=keep, checks_enabled=False))


def _after_another(loaded: LoadedScenario, seed: int, keep: RecordsToKeep) -> RecordedTrace:
    """Run after another scenario, to expose state that a model keeps in its module."""
    run(load_text(_OTHER_SCENARIO), seed + 1)
    return _run_here(loaded, seed, keep)


_OTHER_SCENARIO = """\
version: 1
name: another
duration: 2s
systems: {kv: {model: raft, nodes: 3, parameters: {pre_vote: false}}}
workload: {clients: 2, rate: 20/s, keys: 2, mix: {get: 1, put: 1, cas: 1}}
faults: [{at: 500ms, for: 300ms, crash: {nodes: leader}}]
"""


_START_METHODS = [method for method in ("forkserver", "spawn") if method in get_all_start_methods()]
"""Fork is left out, because the child would inherit the state of this process."""


def _in_worker(method: str) -> Callable[[LoadedScenario, int, RecordsToKeep], RecordedTrace]:

    def submit(loaded: LoadedScenario, seed: int, keep: RecordsToKeep) -> RecordedTrace:
        with ProcessPoolExecutor(1, mp_context=get_context(method)) as pool:
            return pool.submit(_load_and_run, loaded.text, loaded.path, loaded.overrides, seed, keep, sys.path).result()

    return submit


def _load_and_run(
    text: str, path: str, overrides: tuple[str, ...], seed: int, keep: RecordsToKeep, import_paths: list[str]
) -> RecordedTrace:
    sys.path += [folder for folder in import_paths if folder not in sys.path]
    return _run_here(load_text(text, path, overrides), seed, keep)


def _with_fragmented_heap(loaded: LoadedScenario, seed: int, keep: RecordsToKeep) -> RecordedTrace:
    """Run with a fragmented heap, to expose a dependence on addresses."""
    junk = [object() for _ in range(50_000)]
    del junk[::2]
    gc.collect()
    try:
        return _run_here(loaded, seed, keep)
    finally:
        junk.clear()


def _from_plan(loaded: LoadedScenario, seed: int, keep: RecordsToKeep) -> RecordedTrace:
    """Draw this seed's random faults, write them into the scenario, and run the result."""
    return _run_here(with_literal_plan(loaded, run(loaded, seed).plan, seed), seed, keep)


def with_literal_plan(loaded: LoadedScenario, plan: Sequence[dict[str, object]], seed: int) -> LoadedScenario:
    """Remove the scenario's nemesis, the section that draws faults and settings at random.

    The returned scenario lists the faults in `plan`, and the settings that this seed drew.
    """
    loaded = with_seed_choices(loaded, seed)
    chosen = [
        f"systems.{system}.parameters.{name}={json.dumps(value)}"
        for system, values in drawn_parameters(loaded.scenario, seed).items()
        for name, value in values.items()
    ]
    overrides = (*loaded.overrides, *chosen, f"faults={json.dumps(list(plan))}", "nemesis=")
    return load_text(loaded.text, loaded.path, overrides)


def _run_subprocess(
    loaded: LoadedScenario, seed: int, variant: ExecutionVariant, arguments: list[str]
) -> "subprocess.CompletedProcess[str]":
    sets = [argument for override in loaded.overrides for argument in ("--set", override)]
    command = [
        *variant.python_command,
        "-m",
        "seedstorm",
        "run",
        loaded.path,
        "--seed",
        str(seed),
        "--json",
        *sets,
        *arguments,
    ]
    root = str(Path(seedstorm.__file__).parents[1])
    path = os.pathsep.join(filter(None, (os.environ.get("PYTHONPATH"), root)))
    environment = os.environ | {"PYTHONPATH": path} | dict(variant.environment)
    return subprocess.run(command, check=False, capture_output=True, text=True, env=environment)


def _runner(variant: ExecutionVariant, loaded: LoadedScenario, seed: int) -> Runner:
    run_directly = variant.run_directly
    if run_directly is not None:
        return lambda keep: run_directly(loaded, seed, keep)
    return lambda keep: _run_in_new_process(loaded, seed, variant, keep)


def _run_in_new_process(
    loaded: LoadedScenario, seed: int, variant: ExecutionVariant, keep: RecordsToKeep
) -> RecordedTrace:
    with tempfile.TemporaryDirectory() as folder:
        _run_subprocess(loaded, seed, variant, ["--trace", "--save", folder])
        files = list(Path(folder).rglob("run.json"))
        if not files:
            return RecordedTrace(fingerprint="", checkpoints=(), records=())
        report = json.loads(files[0].read_text())
        records = list(decode_records(files[0].with_name("trace.msgpack").read_bytes()))
        kept = records[first_kept_index(keep) : keep.stop] if isinstance(keep, range) else records
        return RecordedTrace(str(report["fingerprint"]), report["checkpoints"], kept)
