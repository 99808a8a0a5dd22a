"""`sim crash SCENARIO`: try a fault after every step of a scenario. `crash.py` has the options."""

import argparse
import os
import time
from dataclasses import asdict
from pathlib import Path

from reports.console import console
from reports.progress import ProgressLine
from reports.steps import junit_of_steps, show_finding, show_steps
from sim.commands import common, output
from sim.commands.usage import UsageError
from sim.commands.workers import executor_of, report_worker_errors
from sim.explore.crashes.commands import CrashTestError
from sim.explore.steps.campaign import step_test
from sim.explore.steps.faults import FAULTS
from sim.explore.steps.result import StepFinding, StepResult, StepTest
from sim.scenario.folders import SOURCE_FILE, local_or_bundled
from sim.scenario.loader import LoadedScenario
from sim.scenario.yaml_writer import write_scenario


def execute(arguments: argparse.Namespace) -> int:
    out = console(plain=arguments.plain, color=arguments.color)
    progress = ProgressLine(quiet=arguments.json or arguments.quiet)
    files: list[str] = []
    if arguments.resume and arguments.no_save:
        raise UsageError("--resume needs the saved results; remove --no-save")
    with common.errors_in_junit(arguments.junit, arguments.file):
        loaded = common.load_scenario(arguments.file, tuple(arguments.set))
        folder = None if arguments.no_save else Path(arguments.save, loaded.scenario.name, "crash")
        if folder is not None:
            _prepare(folder, loaded)

        def on_finding(number: int, finding: StepFinding) -> None:
            files.append("" if folder is None else _save(folder, number, finding, loaded))
            if not arguments.json:
                progress.clear()
                show_finding(out, number, finding, files[-1], verbose=arguments.verbose)
                out.file.flush()

        test = StepTest(
            arguments.faults or FAULTS, arguments.depth, arguments.seed, arguments.time_limit, arguments.resume
        )
        executor = executor_of(arguments).replace("process:1", "serial", arguments.jobs == 1)
        try:
            result = report_worker_errors(lambda: step_test(loaded, test, executor, progress.show, on_finding, folder))
        except CrashTestError as error:
            raise UsageError(str(error)) from None
        finally:
            progress.clear()
    page = "" if folder is None else str(folder / "index.html")
    if page:
        from reports.page.steps import steps_page

        common.write(page, steps_page(result, files).encode())
    if arguments.junit:
        common.write(arguments.junit, junit_of_steps(result, time.monotonic() - arguments.began))
    if arguments.json:
        output.print_json(arguments, "crash-scenario", _as_json(result, files))
    else:
        show_steps(out, result, page)
    return result.exit_status


def _prepare(folder: Path, loaded: LoadedScenario) -> None:
    """Remove the results of the last search, and note where the findings look for the project's files."""
    source = local_or_bundled(loaded.path).resolve()
    if source.parent == folder.resolve():
        raise UsageError(f"{loaded.path} is a finding, which this search would replace; give the original scenario")
    try:
        folder.mkdir(parents=True, exist_ok=True)
        for old in (*folder.glob("finding-[0-9]*.yaml"), *folder.glob("index.html")):
            old.unlink()
    except OSError as error:
        raise UsageError(f"{error.filename}: {error.strerror}") from None
    common.write(str(folder / SOURCE_FILE), os.fsencode(os.path.relpath(source, folder.resolve())) + b"\n")


def _save(folder: Path, number: int, finding: StepFinding, loaded: LoadedScenario) -> str:
    header = (finding.sentence, f"To keep this as a test, copy it into the folder of {loaded.path}.")
    data = {**finding.case.data, "name": f"{loaded.scenario.name}-finding-{number}"}
    common.write(path := str(folder / f"finding-{number}.yaml"), write_scenario(data, header).encode())
    return path


def _as_json(result: StepResult, files: list[str]) -> output.CrashScenario:
    findings = [
        output.StepFinding(
            check=finding.kind,
            sentence=finding.sentence,
            detail=finding.failure.detail,
            because=list(finding.failure.because),
            faults=finding.case.faults,
            runs=finding.runs,
            known=finding.failure.kind.reason,
            artefact=file or None,
        )
        for finding, file in zip(result.findings, files, strict=False)  # an interrupt may have come between the two
    ]
    steps = [
        output.TriedStep(
            operation=place.row, kind=place.step.kind, node=place.step.node, peer=place.step.peer, name=place.step.name,
            planned=place.planned, tried=place.tried - place.missed, failed=place.failed, findings=place.findings,
        )
        for place in result.places
    ]  # fmt: skip
    return output.CrashScenario(
        verdict=result.verdict,
        scenario=result.name,
        seed=result.seed,
        interrupted=result.interrupted,
        findings=findings,
        steps=steps,
        runs={name: asdict(tally) for name, tally in result.tallies.items()},
        untried=result.untried,
        undecided=result.undecided,
        notes=result.notes,
        warnings=result.warnings,
    )
