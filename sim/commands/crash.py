"""`sim crash`: the options, and the crash test of a command. `crash_scenario.py` tests a scenario."""

import argparse
import os
import shlex
import shutil
import time
from dataclasses import asdict
from pathlib import Path

from reports.console import console
from reports.crashes import junit_of_crashes, show_crashes
from reports.progress import ProgressLine
from sim.commands import common, output
from sim.commands.usage import UsageError
from sim.commands.workers import executor_of, report_worker_errors, worker_options
from sim.explore.crashes.commands import FAULTS, CrashTest, CrashTestError
from sim.explore.crashes.result import CrashResult
from sim.explore.steps.faults import FAULTS as STEP_FAULTS
from sim.output.suggestions import did_you_mean
from sim.programs.host import Unavailable
from sim.programs.linux.x86_64.build import built_parts
from sim.world.quantities import DURATION
from sim.world.units import SECOND

_OF_COMMANDS = ("check", "setup", "filesystem", "states", "timeout", "env", "mount")
_OF_SCENARIOS = ("time_limit", "depth", "set", "resume")


def options(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument_group("a scenario: try a fault after each of its steps").add_argument
    add("file", nargs="?", metavar="SCENARIO", help="such as scenarios/services/payments.yaml")
    add("--for", dest="time_limit", type=_seconds, metavar="TIME", help="start new runs for this long, such as 10m")
    add("--depth", type=int, choices=(1, 2), default=1, help="2 adds a second fault during the retry or recovery")
    add("--resume", action="store_true", help="reuse the runs of the last search, and continue it")
    add("--set", action="append", default=[], metavar="PATH=VALUE", help="such as network.loss=1%%")
    add = parser.add_argument_group("a command: crash it after each file call, and check every disk").add_argument
    add("--workload", metavar="COMMAND", help="changes files in its working directory, and ends")
    add("--check", default="", metavar="COMMAND", help="judges a crashed disk; its input is what the workload printed")
    add("--setup", default="", metavar="COMMAND", help="prepares the disk; all that it writes is durable")
    add("--filesystem", choices=("ext4", "posix"), default="ext4", help="what a power cut may do (default: ext4)")
    add("--states", type=common.parse_jobs, default=32, metavar="N", help="try all states of a point up to N (32)")
    add("--timeout", type=_timeout, default="60s", metavar="TIME", help="virtual time for each command (default: 60s)")
    add("--env", type=_variable, action="append", default=[], metavar="NAME=VALUE", help="a variable for all commands")
    add("--mount", action="append", default=[], metavar="DIR", help="a further folder that the commands may read")
    add = parser.add_argument
    add("--faults", type=_names, metavar="A,B", help="only these faults, such as kill,power-cut (default: all)")
    add("--seed", type=common.parse_seed, help="orders threads, and draws the samples (default: 1, or the scenario's)")
    add(
        "-o",
        "--output",
        "--save",
        dest="save",
        default="runs",
        metavar="DIR",
        help="where to save the page and the findings (default: runs)",
    )
    add("--no-save", action="store_true", help="do not save results")
    add("--junit", metavar="FILE", help="also write JUnit XML")
    worker_options(parser)
    common.output_options(parser)


def execute(arguments: argparse.Namespace) -> int:
    _check_options(arguments)
    if arguments.file is not None:
        from sim.commands import crash_scenario

        return crash_scenario.execute(arguments)
    with common.errors_in_junit(arguments.junit, arguments.workload):
        result = _run(arguments)
    folder = None if arguments.no_save else Path(arguments.save, "crash")
    repeats = [] if folder is None else _save(result, folder)
    page = "" if folder is None else str(folder / "index.html")
    if arguments.junit:
        common.write(arguments.junit, junit_of_crashes(result, time.monotonic() - arguments.began))
    if arguments.json:
        output.print_json(arguments, "crash", _as_json(result, folder))
    else:
        out = console(plain=arguments.plain, color=arguments.color)
        show_crashes(out, result, repeats, page, verbose=arguments.verbose)
    return result.exit_status


def _check_options(arguments: argparse.Namespace) -> None:
    """Refuse the options and faults of the other form of the command."""
    has_scenario = arguments.file is not None
    if has_scenario == (arguments.workload is not None):
        found = "both" if has_scenario else "neither"
        raise UsageError(f"expected a scenario file or --workload COMMAND, found {found}")
    options(parser := argparse.ArgumentParser())
    defaults = parser.parse_args([])
    for name in _OF_COMMANDS if has_scenario else _OF_SCENARIOS:
        if getattr(arguments, name) != getattr(defaults, name):
            option = "for" if name == "time_limit" else name
            raise UsageError(f"--{option} applies only to {'--workload' if has_scenario else 'a scenario'}")
    known, names = STEP_FAULTS if has_scenario else FAULTS, arguments.faults or ()
    for name in names:
        if name not in known:
            raise UsageError(f"argument --faults: no fault named {name!r}{did_you_mean(name, known)}")
    if "recovery" in names and not {"kill", "power-cut"} & set(names):
        raise UsageError("argument --faults: recovery needs kill or power-cut too")


def _run(arguments: argparse.Namespace) -> CrashResult:
    try:
        built_parts()
    except Unavailable as error:
        raise UsageError(str(error)) from None
    from sim.explore.crashes.campaign import crash_test  # it exists only on Linux

    for mount in arguments.mount:
        if not os.path.exists(mount):
            raise UsageError(f"--mount: there is no {mount!r}")
    test = CrashTest(
        arguments.workload, arguments.check, arguments.setup, arguments.filesystem, arguments.faults or FAULTS,
        arguments.states, 1 if arguments.seed is None else arguments.seed, arguments.timeout, tuple(arguments.env),
        tuple(map(os.path.abspath, arguments.mount)),
    )  # fmt: skip
    executor = executor_of(arguments).replace("process:1", "serial", arguments.jobs == 1)
    progress = ProgressLine(quiet=arguments.json or arguments.quiet)
    try:
        return report_worker_errors(lambda: crash_test(test, executor, progress.show))
    except CrashTestError as error:
        raise UsageError(str(error)) from None
    finally:
        progress.clear()


def _save(result: CrashResult, folder: Path) -> list[str]:
    """Replace the earlier page and disks. Returns for each finding the command that runs the check on its disk."""
    from reports.page.crashes import crashes_page
    from sim.explore.crashes.disks import write_folder

    repeats = []
    try:
        folder.mkdir(parents=True, exist_ok=True)
        for old in folder.glob("finding-[0-9]*"):
            shutil.rmtree(old)
        for number, finding in enumerate(result.findings, 1):
            own = folder / f"finding-{number}"
            write_folder(finding.disk, own / "data")
            (own / "workload.out").write_bytes(finding.printed)
            check = result.test.on_host("check", "../workload.out")
            repeats.append(f"(cd {shlex.quote(str(own / 'data'))} && {check})" if check else str(own / "data"))
    except OSError as error:
        raise UsageError(f"{error.filename}: {error.strerror}") from None
    common.write(str(folder / "index.html"), crashes_page(result, repeats).encode())
    return repeats


def _as_json(result: CrashResult, folder: Path | None) -> output.Crash:
    findings = [
        output.CrashFinding(
            kind=finding.kind,
            sentence=finding.sentence,
            needs=finding.needs,
            in_recovery=finding.in_recovery,
            calls=[asdict(call) for call in finding.calls],
            check=finding.check,
            states=finding.states,
            artefact=None if folder is None else str(folder / f"finding-{number}"),
        )
        for number, finding in enumerate(result.findings, 1)
    ]
    return output.Crash(
        verdict=result.verdict,
        filesystem=result.test.filesystem,
        seed=result.test.seed,
        interrupted=result.interrupted,
        findings=findings,
        points=[asdict(point) for point in result.points],
        coverage=asdict(result.coverage),
        undecided=result.undecided,
        notes=result.notes,
    )


def _names(text: str) -> tuple[str, ...]:
    return tuple(name.strip() for name in text.split(","))


def _seconds(text: str) -> float:
    return _timeout(text) / SECOND


def _timeout(text: str) -> int:
    try:
        timeout_ns = DURATION.parse(text)
    except ValueError as error:
        raise argparse.ArgumentTypeError(str(error)) from None
    if timeout_ns <= 0:
        raise argparse.ArgumentTypeError(f"expected a time above zero, found {text!r}")
    return timeout_ns


def _variable(text: str) -> tuple[str, str]:
    name, has_value, value = text.partition("=")
    if not name or not has_value:
        raise argparse.ArgumentTypeError(f"expected NAME=VALUE, found {text!r}")
    return name, value
