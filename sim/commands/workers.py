"""Options and error messages for the subcommands that distribute runs over a pool of workers."""

import argparse
from collections.abc import Callable
from typing import TypeVar

from sim.commands.common import parse_jobs
from sim.commands.usage import UsageError
from sim.explore.sweeps.results import ResultsError
from sim.explore.sweeps.sweep import WorkerLoadError
from sim.explore.workers.dispatch import CodeMismatch
from sim.explore.workers.pool import PoolError

T = TypeVar("T")


def worker_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--jobs", type=parse_jobs, metavar="N", help="number of processes (default: one per CPU)")
    parser.add_argument(
        "--executor", metavar="E", help="serial, process[:N], dask:tcp://host:8786, or pkg.mod:factory (an Executor)"
    )


def executor_of(arguments: argparse.Namespace) -> str:
    """Return the executor that --executor or --jobs selects, such as `process:4`."""
    if arguments.executor is not None and arguments.jobs is not None:
        raise UsageError("--jobs and --executor cannot be combined: give one of them, such as --executor process:4")
    if arguments.executor is not None:
        return str(arguments.executor)
    return "process" if arguments.jobs is None else f"process:{arguments.jobs}"


def report_worker_errors(action: Callable[[], T]) -> T:
    """Call `action`, and turn errors of the executor, the workers or the results file into UsageError."""
    try:
        return action()
    except (PoolError, ResultsError) as error:
        raise UsageError(str(error)) from None
    except WorkerLoadError as error:
        raise UsageError(f"the workers cannot run this scenario: {error}") from None
    except CodeMismatch as error:
        raise UsageError(_format_code_mismatch(error), with_program_name=False) from None


def _format_code_mismatch(error: CodeMismatch) -> str:
    """Format a table of the versions in which the workers differ from this process."""
    lines = ["sim: these workers run different code, so their results are discarded:"]
    lines.append(f"  {'worker':<32} {'what':<10} {'here':<28} there")
    for worker in error.worker_versions:
        for component, local, remote in error.local_version.differences(worker):
            lines.append(f"  {worker.host:<32} {component:<10} {local:<28} {remote}")
    return "\n".join(lines)
