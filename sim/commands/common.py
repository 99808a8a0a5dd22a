"""Helpers that several subcommands share: options, scenario loading, output files and exit statuses."""

import argparse
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import TypeVar

from sim.commands.usage import UsageError
from sim.execution import run_files, running
from sim.execution.result import Run
from sim.output import status
from sim.output.files import write_atomically
from sim.scenario.errors import ScenarioErrors
from sim.scenario.loader import LoadedScenario, load, load_text
from sim.world.crash_site import ModelCrash
from sim.world.quantities import DURATION
from sim.world.units import SECOND, format_count

T = TypeVar("T")

EXIT_STATUS_BY_VERDICT = {"pass": status.PASS, "fail": status.VIOLATION, "unknown": status.UNKNOWN}


def output_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--json", action="store_true", help="print one JSON object instead of text")
    parser.add_argument("--plain", action="store_true", help="print plain ASCII without colours")
    parser.add_argument("--color", choices=("auto", "always", "never"), default="auto")
    parser.add_argument("-v", "--verbose", action="store_true", help="print everything, not just 25 lines")
    parser.add_argument("--quiet", action="store_true", help="do not show progress")


def parse_seed(text: str) -> int:
    try:
        seed = int(text)
    except ValueError:
        raise argparse.ArgumentTypeError(f"expected a whole number, found {text!r}") from None
    if not 0 <= seed < 2**63:
        raise argparse.ArgumentTypeError(f"expected a number from 0 to 2**63 - 1, found {seed}")
    return seed


def parse_jobs(text: str) -> int:
    if not text.isdigit() or not 1 <= int(text) <= 10_000:
        raise argparse.ArgumentTypeError(f"expected a number from 1 to 10,000, found {text!r}")
    return int(text)


def parse_seconds(text: str) -> float:
    """Parse a duration such as `90s`, `10m` or `10min`."""
    return DURATION.parse(text) / SECOND


def load_scenario(path: str, overrides: tuple[str, ...] = ()) -> LoadedScenario:
    """Load a scenario. Raise UsageError, with one line per problem, if it is invalid."""
    try:
        return load(path, overrides)
    except ScenarioErrors as error:
        raise UsageError(str(error), with_program_name=False) from None


def load_scenario_or_saved_run(path: str, overrides: tuple[str, ...], seed: int | None) -> tuple[LoadedScenario, int]:
    """Return the scenario and the seed of a scenario file, or of a saved run such as `runs/raft-partition/7`."""
    if not Path(path).is_dir():
        loaded = load_scenario(path, overrides)
        return loaded, loaded.scenario.seed if seed is None else seed
    try:
        record = run_files.read(Path(path))
        loaded = load_text(record["text"], record["path"], (*record["overrides"], *overrides))
    except ValueError as error:
        raise UsageError(str(error)) from None
    except ScenarioErrors as error:
        raise UsageError(f"the scenario of this run is not valid any more:\n{error}", with_program_name=False) from None
    return loaded, int(record["seed"]) if seed is None else seed


def require_same_run(folder: str, loaded: LoadedScenario, what: str) -> None:
    """Raise UsageError unless the current code repeats the saved run, which `what` is about."""
    saved = run_files.read(Path(folder))
    seed = saved["seed"]
    if (
        report_model_crash(lambda: running.run(loaded, seed), saved.get("reproduce", "")).fingerprint
        != saved["fingerprint"]
    ):
        raise UsageError(
            f"{folder}: {what} must repeat the run, but with the current code, seed {seed} gives another one; "
            f"sim report {folder} shows the saved run, and sim replay {folder} where the two diverge",
            status.DIVERGED,
        )


def write(path: str, content: bytes) -> None:
    """Write a file atomically. Raise UsageError if that fails."""
    try:
        write_atomically(Path(path), content)
    except OSError as error:
        raise UsageError(f"{path}: {error.strerror}") from None


def report_model_crash(action: Callable[[], T], reproduce: str, *, verbose: bool = False) -> T:
    """Call `action`. If the simulated model raises, report the location and the `reproduce` command (exit status 3)."""
    try:
        return action()
    except ModelCrash as error:
        if type(error.__cause__).__name__ == "BdbQuit":  # the user has quit pdb
            raise KeyboardInterrupt from None
        verbs = ("explain", "debug") if reproduce.startswith("sim run ") and error.site.frames else ()
        more = "".join(f"\n  {verb.title():<10} sim {verb} {reproduce.removeprefix('sim run ')}" for verb in verbs)
        message = f"{error.site.say()}\n  Reproduce  {reproduce}{more}"
        if (output := error.site.program_output) is None:
            message += "\n  (--traceback shows all frames)"
        elif verbose:
            message = "".join(f"  {error.site.node} printed  {line}\n" for line in output) + message
        elif output:
            message += f"\n  (with -v, `sim run` shows the {format_count(len(output), 'line')} that it printed)"
        raise UsageError(message, status.CRASHED, with_program_name=False) from error


@contextmanager
def errors_in_junit(path: str | None, name: str) -> Iterator[None]:
    """If the block ends without a verdict, write its error to the JUnit file, so that CI shows no earlier result."""
    try:
        yield
    except Exception as error:
        if path:
            from reports.junit import junit_of_error

            with suppress(OSError):  # the first error matters more
                write_atomically(Path(path), junit_of_error(name, str(error)))
        raise


def describe_file(path: Path, size: int, hint: str = "") -> str:
    """Format the path and size (bytes) of an output file, with a hint on how to use it."""
    unit, name = (1_000_000, "MB") if size >= 100_000 else (1_000, "kB")
    return f"{path}  {size / unit:.1f} {name}" + (f"  {hint}" if hint else "")


def run_exit_status(run: Run) -> int:
    """Return 0 if the run ended as its scenario expects, and 1 if an expected violation did not occur.

    Otherwise the run's verdict sets the status.
    """
    if run.as_expected:
        return status.PASS
    return status.VIOLATION if run.verdict == "pass" else EXIT_STATUS_BY_VERDICT[run.verdict]
