"""`sim explain FILE --seed N`: show the faults that a failure needs and the events that led to it.

It also shows where the failing run first differs from a passing one. `sim.explore` does the analysis.
"""

import argparse
from pathlib import Path

import msgspec

from reports.progress import ProgressLine
from sim.commands import common, output
from sim.commands.output import print_json
from sim.commands.usage import UsageError
from sim.commands.workers import executor_of, report_worker_errors, worker_options
from sim.explore.debugger.findings import Findings
from sim.explore.explain import ComparisonRun, Explanation, explain
from sim.explore.shrunk import NothingToShrink, NotReproducible, ShrinkBudget
from sim.explore.traffic.story import Sighting
from sim.output import status
from sim.scenario.deployment import runs_programs
from sim.scenario.folders import folders_near
from sim.scenario.loader import LoadedScenario


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("file", metavar="FILE", help="a scenario that fails under this seed, or a saved run")
    parser.add_argument("--seed", type=common.parse_seed, help="default: the scenario's seed")
    parser.add_argument("--check", metavar="NAME", help="which failure to explain, if there are several")
    parser.add_argument(
        "--vs", type=common.parse_seed, metavar="SEED", help="compare with the same faults on this seed"
    )
    parser.add_argument("--seeds", type=int, default=0, metavar="K", help="test the necessary faults on K more seeds")
    parser.add_argument(
        "--runs",
        type=int,
        default=1000,
        metavar="N",
        help="maximum reruns to find the necessary faults; 1 skips the search (default: 1000)",
    )
    parser.add_argument("--for", dest="time_limit", default="5m", metavar="TIME", help="their time limit (default: 5m)")
    parser.add_argument("--follow", default="", metavar="VALUE", help="follow this value through real programs")
    parser.add_argument("--set", action="append", default=[], metavar="PATH=VALUE", help="such as network.loss=1%%")
    worker_options(parser)
    common.output_options(parser)


def execute(arguments: argparse.Namespace) -> int:
    if arguments.runs < 1 or arguments.seeds < 0:
        raise UsageError("--runs: expected 1 or more, and --seeds 0 or more")
    loaded, seed = common.load_scenario_or_saved_run(arguments.file, tuple(arguments.set), arguments.seed)
    if Path(arguments.file).is_dir() and not arguments.set and arguments.seed is None:
        common.require_same_run(arguments.file, loaded, "sim explain")
    explanation = report_worker_errors(lambda: _explain(arguments, loaded, seed))
    if arguments.json:
        print_json(arguments, "explain", _as_json(explanation))
    else:
        from reports.console import console
        from reports.explanations import show_explanation

        show_explanation(console(plain=arguments.plain, color=arguments.color), explanation)
    return status.PASS


def _explain(arguments: argparse.Namespace, loaded: LoadedScenario, seed: int) -> Explanation:
    try:
        budget = ShrinkBudget(arguments.runs, common.parse_seconds(arguments.time_limit))
    except ValueError as error:
        raise UsageError(f"--for: {error}") from None
    if arguments.follow and not runs_programs(loaded.scenario):
        raise UsageError("--follow is for real programs; `when FIELD` in sim debug follows a model's values")
    progress = ProgressLine(quiet=arguments.quiet or arguments.json)
    executor, import_paths = executor_of(arguments), folders_near(loaded.path)
    try:
        return explain(
            loaded, seed, check=arguments.check, versus=arguments.vs, seeds=arguments.seeds, executor=executor,
            budget=budget, import_paths=import_paths, follow=arguments.follow, on_progress=progress.show,
        )  # fmt: skip
    except NothingToShrink as error:
        raise UsageError(str(error).replace("shrink", "explain"), status.NOTHING_TO_RUN) from None
    except NotReproducible as error:
        raise UsageError(str(error), status.CRASHED) from None
    finally:
        progress.clear()


def _as_json(explanation: Explanation) -> output.Explain:
    attribution, comparison = explanation.attribution, explanation.comparison
    return {
        "seed": explanation.seed,
        "fingerprint": explanation.fingerprint,
        "check": explanation.kind.check,
        "kind": str(explanation.kind),
        "violation": explanation.verdict.detail,
        "needed": None if attribution is None else list(attribution.needed),
        "irrelevant": None if attribution is None else list(attribution.irrelevant),
        "sufficient": None if attribution is None else attribution.sufficient,
        "added": [] if attribution is None else list(attribution.contributing),
        "instead": [] if attribution is None else list(attribution.alternatives),
        "network": None if attribution is None else attribution.network_description,
        "runs": None if attribution is None else attribution.runs,
        # For each needed fault, the number of failures with and without it, and the p-value of the difference.
        "pairings": []
        if attribution is None
        else [{**msgspec.to_builtins(paired), "p": paired.p} for paired in attribution.paired_comparisons],
        "story": [
            {
                "t_ns": record.t_ns,
                "node": record.node,
                "layer": explanation.role_of(record),
                "text": explanation.describe(record),
                "record": record.number,
            }
            for record in explanation.causal_trace
        ],
        "state": [
            {
                "t_ns": step.record.t_ns,
                "node": step.record.node,
                "text": step.text,
                "record": step.record.number,
                "changes": msgspec.to_builtins(step.changes),
            }
            for step in (() if explanation.state is None else explanation.state.steps)
        ],
        "lead": explanation.layer_summary,
        "events": explanation.events,
        "fork": None if comparison is None else _comparison_as_json(comparison),
        "stalls": list(explanation.stalls),
        "so_far": msgspec.to_builtins(explanation.trials),
        "programs": None if explanation.findings is None else _findings_as_json(explanation.findings),
    }


def _findings_as_json(findings: Findings) -> dict[str, object]:
    def line(one: Sighting) -> dict[str, object]:
        return {"t_ns": one.t_ns, "node": one.node, "text": one.text, "code": one.code}

    story = findings.story
    return {
        "value": story and story.value,
        "sightings": [line(one) for one in (story.sightings if story else ())],
        "ceased": [line(one.last) for one in findings.ceased],
        "suspects": [fault.id for fault in findings.suspects],
        "killed": [{"fault": fault.id, "processes": msgspec.to_builtins(views)} for fault, views in findings.killed],
        "processes": msgspec.to_builtins(findings.processes),
    }


def _comparison_as_json(comparison: ComparisonRun) -> dict[str, object]:
    return {
        "name": comparison.name,
        "passes": comparison.passes,
        "divergence": None if comparison.divergence is None else comparison.divergence.as_json(),
        "equal_ns": comparison.equal_ns,
    }
