"""`sim crash`: the options, and the crash test of a command. `crash_scenario.py` tests a scenario."""

import argparse
import os
import shlex
import shutil
import time
from collections.abc import Callable
from dataclasses import asdict
from pathlib import Path

from reports.console import console
from reports.crashes import junit_of_crashes, show_finding, show_summary
from reports.progress import ProgressLine
from sim.commands import common, output
from sim.commands.usage import UsageError
from sim.commands.workers import executor_of, report_worker_errors, worker_options
from sim.explore.crashes.commands import FAULTS, THREAD_ORDERS, CrashTest, CrashTestError
from sim.explore.crashes.result import CrashResult, Finding
from sim.explore.steps.faults import FAULTS as STEP_FAULTS
from sim.output.suggestions import did_you_mean
from sim.programs.host import Unavailable
from sim.programs.linux.x86_64.build import built_parts
from sim.world.quantities import DURATION
from sim.world.units import SECOND

_OF_COMMANDS = ("check", "setup", "filesystem", "states", "thread_orders", "timeout", "env", "mount")
_OF_SCENARIOS = ("depth", "set", "resume")


def options(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument_group("a scenario: try a fault after each of its steps").add_argument
    add("file", nargs="?", metavar="SCENARIO", help="such as scenarios/services/payments.yaml")
    add("--depth", type=int, choices=(1, 2), default=1, help="2 adds a second fault during the retry or recovery")
    add("--resume", action="store_true", help="reuse the runs of the last search, and continue it")
    add("--set", action="append", default=[], metavar="PATH=VALUE", help="such as network.loss=1%%")
    add = parser.add_argument_group("a command: crash it after each file system call, and check the disk").add_argument
    add("--workload", metavar="COMMAND", help="writes to its working directory, and prints a line after each commit")
    add(
        "--check",
        default="",
        metavar="COMMAND",
        help="opens a crashed disk, and fails if data is wrong; its standard input is the workload's output so far",
    )
    add("--setup", default="", metavar="COMMAND", help="prepares the disk; everything that it writes is durable")
    add("--filesystem", choices=("ext4", "posix"), default="ext4", help="the rules for a power cut (default: ext4)")
    add(
        "--states",
        type=common.parse_jobs,
        default=32,
        metavar="N",
        help="try every disk state of a crash point if it has at most N (default: 32)",
    )
    add(
        "--thread-orders",
        type=common.parse_jobs,
        default=THREAD_ORDERS,
        metavar="N",
        help=f"how many schedules to try if several threads write (default: {THREAD_ORDERS})",
    )
    add("--timeout", type=_timeout, default="60s", metavar="TIME", help="simulated time per command (default: 60s)")
    add(
        "--env",
        type=_variable,
        action="append",
        default=[],
        metavar="NAME=VALUE",
        help="set a variable for all commands",
    )
    add("--mount", action="append", default=[], metavar="DIR", help="let the commands read this directory too")
    add = parser.add_argument
    add("--for", dest="time_limit", type=_seconds, metavar="TIME", help="start new runs for this long, such as 10m")
    add("--faults", type=_names, metavar="A,B", help="only these faults, such as kill,power-cut (default: all)")
    add("--seed", type=common.parse_seed, help="seeds thread orders and sampling (default: 1, or the scenario's)")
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
    if arguments.file is None and arguments.set:  # `--set` abbreviated `--setup` before scenarios had an option `--set`
        arguments.setup, arguments.set = arguments.set[-1], []
    _check_options(arguments)
    if arguments.file is not None:
        from sim.commands import crash_scenario

        return crash_scenario.execute(arguments)
    out = console(plain=arguments.plain, color=arguments.color)
    progress = ProgressLine(quiet=arguments.json or arguments.quiet)
    folder = None if arguments.no_save else Path(arguments.save, "crash")
    with common.errors_in_junit(arguments.junit, arguments.workload):
        test = _test_of(arguments)

        def on_finding(number: int, finding: Finding) -> None:
            repeat, report = ("", "") if folder is None else _save_finding(folder, number, finding, test)
            if not arguments.json:
                progress.clear()
                show_finding(out, number, finding, repeat, report, verbose=arguments.verbose)
                out.file.flush()

        result = _run(test, arguments, progress, on_finding)
    page = "" if folder is None else _save_result(folder, result)
    if arguments.junit:
        common.write(arguments.junit, junit_of_crashes(result, time.monotonic() - arguments.began))
    if arguments.json:
        output.print_json(arguments, "crash", _as_json(result, folder))
    else:
        show_summary(out, result, page)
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
            option = name.replace("_", "-")
            raise UsageError(f"--{option} applies only to {'--workload' if has_scenario else 'a scenario'}")
    known, names = STEP_FAULTS if has_scenario else FAULTS, arguments.faults or ()
    for name in names:
        if name not in known:
            raise UsageError(f"argument --faults: no fault named {name!r}{did_you_mean(name, known)}")
    if "recovery" in names and not {"kill", "power-cut"} & set(names):
        raise UsageError("argument --faults: recovery needs kill or power-cut too")


def _test_of(arguments: argparse.Namespace) -> CrashTest:
    for mount in arguments.mount:
        if not os.path.exists(mount):
            raise UsageError(f"--mount: {mount!r} does not exist")
    return CrashTest(
        arguments.workload, arguments.check, arguments.setup, arguments.filesystem, arguments.faults or FAULTS,
        arguments.states, 1 if arguments.seed is None else arguments.seed, arguments.timeout, tuple(arguments.env),
        tuple(map(os.path.abspath, arguments.mount)), time_limit_s=arguments.time_limit,
        thread_orders=arguments.thread_orders,
    )  # fmt: skip


def _run(
    test: CrashTest, arguments: argparse.Namespace, progress: ProgressLine, on_finding: Callable[[int, Finding], None]
) -> CrashResult:
    try:
        built_parts()
    except Unavailable as error:
        raise UsageError(str(error)) from None
    from sim.explore.crashes.campaign import crash_test  # it exists only on Linux

    executor = executor_of(arguments).replace("process:1", "serial", arguments.jobs == 1)
    try:
        return report_worker_errors(lambda: crash_test(test, executor, progress.show, on_finding))
    except CrashTestError as error:
        raise UsageError(str(error)) from None
    finally:
        progress.clear()


def _save_finding(folder: Path, number: int, finding: Finding, test: CrashTest) -> tuple[str, str]:
    """Save the disk and the report. Returns the command that runs the check on the disk, and the report's path."""
    from sim.explore.crashes.disks import write_folder

    own = folder / f"finding-{number}"
    if number == 1:
        _clear(folder)
    try:
        write_folder(finding.disk, own / "data")
        (own / "workload.out").write_bytes(finding.printed)
    except OSError as error:
        raise UsageError(f"{error.filename or own}: {error.strerror}") from None
    return _repeat_command(own, test), _save_report(own, finding, test)


def _save_report(own: Path, finding: Finding, test: CrashTest) -> str:
    from reports.crash_markdown import markdown_of

    common.write(path := str(own / "report.md"), markdown_of(finding, test).encode())
    return path


def _repeat_command(own: Path, test: CrashTest) -> str:
    check = test.on_host("check", "../workload.out")
    return f"(cd {shlex.quote(str(own / 'data'))} && {check})" if check else str(own / "data")


def _clear(folder: Path) -> None:
    """Remove the findings of the previous test."""
    try:
        folder.mkdir(parents=True, exist_ok=True)
        for old in folder.glob("finding-[0-9]*"):
            shutil.rmtree(old)
    except OSError as error:
        raise UsageError(f"{error.filename}: {error.strerror}") from None


def _save_result(folder: Path, result: CrashResult) -> str:
    """Write the page, and complete the reports. Returns the page's path."""
    from reports.page.crashes import crashes_page

    if not result.findings:
        _clear(folder)
    repeats = []
    for number, finding in enumerate(result.findings, 1):
        repeats.append(_repeat_command(own := folder / f"finding-{number}", result.test))
        if finding.also:  # these came after the report was written
            _save_report(own, finding, result.test)
    common.write(page := str(folder / "index.html"), crashes_page(result, repeats).encode())
    return page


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
            lost=None if finding.loss is None else finding.loss.extent,
            crashes=finding.crashes,
            recovery_calls=[asdict(call) for call in finding.recovery_calls],
            check_output=finding.check_output,
            also=finding.also,
            thread_order=finding.thread_order,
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
