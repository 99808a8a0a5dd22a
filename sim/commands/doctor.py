"""`sim doctor [FILE]`: find sources of nondeterminism. Without a file, check the installation first.

The command runs the same seeds in several variants that must not affect a run, such as another hash seed or another
interpreter. It compares the runs' fingerprints (hashes of the whole trace). In the output, "way" means variant.
"""

import argparse
import platform

from sim.commands import common
from sim.commands.installation import examine_installation
from sim.commands.output import print_json
from sim.commands.usage import UsageError
from sim.explore.commands import reproduce_command
from sim.explore.determinism.doctor import (
    Difference,
    ExecutionVariant,
    VariantResult,
    all_variants,
    compare_two_runs,
    find_difference,
    run_variant,
    variants_for_programs,
)
from sim.explore.determinism.lint import LintWarning, lint_module
from sim.model import find_model
from sim.output import status
from sim.scenario.loader import LoadedScenario
from sim.world.own_names import package_of

DEFAULT_SCENARIO = "scenarios/raft/partition.yaml"


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "file", nargs="?", metavar="FILE", help=f"a scenario (default: check the installation, then {DEFAULT_SCENARIO})"
    )
    parser.add_argument("--seeds", type=int, default=3, help="number of seeds, starting at 1 (default: 3)")
    parser.add_argument("--python", action="append", default=[], metavar="PATH", help="another interpreter, repeatable")
    parser.add_argument("--set", action="append", default=[], metavar="PATH=VALUE", help="such as duration=10s")
    parser.add_argument("--json", action="store_true", help="print one JSON object instead of text")


def execute(arguments: argparse.Namespace) -> int:
    """Return the exit status: 0 if all variants agree, 6 if one diverges, and 3 if one could not run."""
    if arguments.seeds < 1:
        raise UsageError("--seeds: expected 1 or more")
    loaded = common.load_scenario(arguments.file or DEFAULT_SCENARIO, tuple(arguments.set))
    parts = [] if arguments.file else examine_installation()
    if parts and not arguments.json:
        print("  the installation; protocols and histories need none of this", *parts, "", sep="\n")
    results_by_variant: list[tuple[ExecutionVariant, list[VariantResult]]] = []
    if not arguments.json:
        head = _columns("way", "Python", "hash seed", "start", f"fingerprints of seeds 1 to {arguments.seeds}")
        print(f"  {loaded.scenario.name} on {platform.platform()}\n       {head}", flush=True)
    at_once = common.report_model_crash(lambda: compare_two_runs(loaded, 1), reproduce_command(loaded, 1))
    for variant in () if at_once else (*all_variants(arguments.python), *variants_for_programs(loaded.scenario)):
        results = [_run_or_report_crash(loaded, seed, variant) for seed in range(1, arguments.seeds + 1)]
        results_by_variant.append((variant, results))
        if not arguments.json:
            print(_row(variant, results, results_by_variant[0][1]), flush=True)
    differences = [at_once] if at_once else _differences(loaded, results_by_variant)
    warnings = _lint_models(loaded)
    had_errors = any(result.error for _, results in results_by_variant for result in results)
    if arguments.json:
        body = _as_json(loaded, results_by_variant, differences, warnings)
        print_json(arguments, "doctor", body | {"installation": [part._asdict() for part in parts]})
    else:
        _print(loaded, arguments.seeds, differences, had_errors=had_errors)
        print("".join(f"  look  {warning}\n" for warning in warnings), end="")
    return status.DIVERGED if differences else status.CRASHED if had_errors else status.PASS


def _run_or_report_crash(loaded: LoadedScenario, seed: int, variant: ExecutionVariant) -> VariantResult:
    return common.report_model_crash(lambda: run_variant(loaded, seed, variant), reproduce_command(loaded, seed))


def _row(variant: ExecutionVariant, results: list[VariantResult], baseline: list[VariantResult]) -> str:
    errors = [result.error for result in results if result.error]
    same = [result.fingerprint for result in results] == [result.fingerprint for result in baseline]
    mark = "??   " if errors else "ok   " if same else "FAIL "
    text = errors[0] if errors else " ".join(result.fingerprint[:12] for result in results[:4])
    return f"  {mark}{_columns(variant.name, results[0].python, variant.hash_seed, variant.start_method, text)}"


def _columns(variant: str, python: str, hash_seed: str, start: str, text: str) -> str:
    return f"{variant:<36} {python:<8} {hash_seed:<9} {start:<10} {text}"


def _differences(
    loaded: LoadedScenario, results_by_variant: list[tuple[ExecutionVariant, list[VariantResult]]]
) -> list[Difference]:
    """For each variant, take the first seed whose fingerprint differs, and find where its run diverges."""
    expected = [result.fingerprint for result in results_by_variant[0][1]]
    differences = []
    for variant, results in results_by_variant:
        pairs = zip(results, expected, strict=True)
        diverged = [result for result, fingerprint in pairs if not result.error and result.fingerprint != fingerprint]
        if diverged:
            differences.append(find_difference(loaded, diverged[0].seed, variant))
    return differences


def _lint_models(loaded: LoadedScenario) -> list[LintWarning]:
    """Scan the source code of the scenario's models for nondeterministic constructs."""
    builds = {find_model(entry.model).build.__module__ for entry in loaded.scenario.systems.values()}
    packages = {package_of(name) for name in builds}
    return [warning for package in sorted(packages) for warning in lint_module(package)]


def _as_json(
    loaded: LoadedScenario,
    results_by_variant: list[tuple[ExecutionVariant, list[VariantResult]]],
    differences: list[Difference],
    warnings: list[LintWarning],
) -> dict[str, object]:
    return {
        "platform": platform.platform(),
        "scenario": loaded.path,
        "seeds": [result.seed for result in results_by_variant[0][1]] if results_by_variant else [1],
        "ways": [
            {
                "way": variant.name,
                "python": results[0].python if results else "",
                "hash_seed": variant.hash_seed,
                "start": variant.start_method,
                "fingerprints": [result.fingerprint for result in results],
                "problems": [result.error for result in results if result.error],
            }
            for variant, results in results_by_variant
        ],
        "sources": [str(warning) for warning in warnings],
        "differences": [
            {
                "seed": difference.seed,
                "way": difference.variant_name,
                "divergence": None if difference.divergence is None else difference.divergence.as_json(),
            }
            for difference in differences
        ],
    }


def _print(loaded: LoadedScenario, seeds: int, differences: list[Difference], *, had_errors: bool) -> None:
    if had_errors:
        print(f"??    {loaded.scenario.name}: some runs did not finish, so their fingerprints were not compared")
    elif not differences:
        print(f"PASS  {loaded.scenario.name}: {seeds} seeds, every way of running them gives the same fingerprint")
    for difference in differences:
        divergence = difference.divergence
        where = (
            ", but not when it was run again" if divergence is None else f" at record {divergence.equal_records + 1:,}"
        )
        print(f"FAIL  seed {difference.seed}, {difference.variant_name}: diverges from the first run{where}")
        if divergence is not None:
            print("\n".join(f"  both   {record}" for record in divergence.last_common_records))
            for name, side in (("left", divergence.left), ("right", divergence.right)):
                print(
                    "\n".join(
                        [f"  {name:<6} {side.description}", *(f"           because {cause}" for cause in side.causes)]
                    )
                )
