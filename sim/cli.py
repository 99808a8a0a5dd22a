"""The entry point of the `sim` command: selects a subcommand (a verb) and turns errors into exit statuses.

Results go to standard output and progress goes to standard error. Exit status: 0 pass, 1 violation, 2 unknown, 3 a
model or the engine crashed, 4 usage error or bad file, 5 nothing to run, 6 replay diverged, 130 interrupted.
"""

import argparse
import errno
import gc
import importlib
import io
import json
import os
import re
import sys
import time
import traceback
import warnings
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, nullcontext
from difflib import get_close_matches
from typing import NoReturn

from sim.commands.usage import UsageError
from sim.output import status
from sim.output.visible import escape_invisible
from sim.world.garbage import infrequent_gc
from sim.world.output_mode import output_to

_VERBS_BY_TASK = {
    "get started": {
        "new": "write a scenario to start from, for a protocol, a service or a Compose file",
        "doctor": "check the installation, or whether a run depends on more than its seed",
        "list": "list scenarios, models, faults, checks, events or mutants",
        "validate": "check scenario files without running them",
        "schema": "print the JSON Schema of scenario files",
    },
    "find failures": {
        "run": "run a scenario with one seed and evaluate its checks",
        "crash": "try a fault after every step of a scenario, or after every file call of a command",
        "sweep": "run a scenario with many seeds and summarise the failures",
        "mutants": "measure which checks find a model's planted bugs, and in how many seeds",
    },
    "test without a scenario": {
        "check": "check recorded histories for linearizability or isolation, and explain violations",
        "maelstrom": "test a node that speaks Maelstrom's protocol, with Maelstrom's options",
    },
    "understand a failure": {
        "explain": "show the faults that a failure needs and the events that led to it",
        "shrink": "reduce a failing run to the smallest scenario that fails the same way",
        "debug": "stop a run at its violation, look at its state, step back, and try changes",
        "replay": "repeat a saved run and compare the fingerprint",
        "report": "write a run, a sweep or a kill matrix as an HTML page",
        "export": "write a run's trace for a viewer, or its history for another checker",
    },
}
_UNLISTED = {"search": "search for failures, guided by the results of earlier runs"}
"""These work, but the main help leaves them out. In our measurements `search` does not beat `sweep`."""
VERBS = {verb: about for verbs in (*_VERBS_BY_TASK.values(), _UNLISTED) for verb, about in verbs.items()}
"""The help line of each verb. The module `sim.commands.<verb>` defines `options(parser)` and `execute(arguments)`."""


class _Parser(argparse.ArgumentParser):
    """Raises UsageError instead of exiting, and suggests the closest option for a misspelt one."""

    def error(self, message: str) -> NoReturn:
        raise UsageError(message + self._suggest_option(message))

    def _suggest_option(self, message: str) -> str:
        unknown = message.removeprefix("unrecognized arguments: ").partition(" ")[0].partition("=")[0]
        matches = get_close_matches(unknown, self._option_string_actions, 1) if unknown.startswith("--") else []
        return f", did you mean {matches[0]!r}?" if matches else ""


def _parser() -> argparse.ArgumentParser:
    lines = ["Seedstorm: deterministic simulation of distributed systems under faults."]
    for task, verbs in _VERBS_BY_TASK.items():
        lines += ["", f"{task}:", *(f"  {verb:<12} {about}" for verb, about in verbs.items())]
    parser = _Parser(
        prog="sim",
        usage="sim COMMAND [--help] ...",
        formatter_class=argparse.RawDescriptionHelpFormatter,
        description="\n".join(lines),
        epilog="exit status: 0 pass, 1 violation, 2 unknown, 3 crashed, 4 usage or bad file,\n"
        "             5 nothing to run, 6 replay diverged, 130 interrupted",
    )
    parser.add_argument("--traceback", action="store_true", help="show the Python traceback of a failure")
    parser.add_argument("--version", action="store_true", help="print the version and exit")
    return parser


def _verb_parser(verb: str) -> argparse.ArgumentParser:
    parser = _Parser(prog=f"sim {verb}", description=VERBS[verb])
    parser.add_argument("--traceback", action="store_true", help=argparse.SUPPRESS)
    importlib.import_module(f".commands.{verb}", __package__).options(parser)
    return parser


def main(argv: Sequence[str] | None = None) -> int:
    """Run the command line (default: `sys.argv`) and return the exit status."""
    args = list(sys.argv[1:] if argv is None else argv)
    show_traceback = "--traceback" in args
    exit_status = status.PASS
    _escape_unencodable_output()
    try:
        # Collect garbage less often in `sim run` and `sim check`. They begin with imports, which create no garbage.
        collection = infrequent_gc() if args[:1] in (["run"], ["check"]) else nullcontext()
        with _one_line_warnings(), collection, output_to("handlers"):
            exit_status = _dispatch([arg for arg in args if arg != "--traceback"], owns_process=argv is None)
        print(end="", flush=True)  # raise write errors here, not during interpreter shutdown
        return exit_status
    except KeyboardInterrupt as error:
        print(" ".join(("interrupted", *getattr(error, "__notes__", ()))).strip(), file=sys.stderr)
        return status.INTERRUPTED
    except BrokenPipeError:
        _discard_stdout()  # the reader closed the pipe
        return exit_status
    except UsageError as error:
        if show_traceback:
            traceback.print_exc()
        if "--json" in args:
            print(json.dumps({"schema": "seedstorm/1", "error": str(error)}))
        message = escape_invisible(str(error), "\n\t")
        print(f"sim: {message}" if error.with_program_name else message, file=sys.stderr)
        return error.status
    except Exception as error:
        if show_traceback:
            traceback.print_exc()
        if isinstance(error, OSError) and error.errno == errno.ENOSPC:
            _discard_stdout()
            print("sim: the result cannot be written: no space is left on the device", file=sys.stderr)
            return status.USAGE
        print(f"sim: {_blame(error)}: {type(error).__name__}: {error} (--traceback shows where)", file=sys.stderr)
        return status.CRASHED


def _blame(error: Exception) -> str:
    """Return the last line of the user's code that led to the error, such as one in a model's `build`."""
    root = os.path.dirname(os.path.dirname(__file__))
    packages = ("sim", "models", "reports", "seedstorm")
    folders = (os.path.dirname(os.__file__), *(os.path.join(root, name) for name in packages))
    for frame in reversed(traceback.extract_tb(error.__traceback__)):
        is_ours = frame.filename.startswith(("<", *(folder + os.sep for folder in folders)))
        if not is_ours and os.path.isabs(frame.filename) and not re.search(r"(site|dist)-packages", frame.filename):
            return f"{frame.filename}:{frame.lineno} in {frame.name}"
    return "a bug in the engine"


@contextmanager
def _one_line_warnings() -> Iterator[None]:
    """Print each warning once, in one line. Include our deprecation warnings, which Python hides by default."""
    shown: set[str] = set()

    def show(message: Warning | str, category: type[Warning], filename: str, lineno: int, *_: object) -> None:
        if str(message) not in shown:
            shown.add(str(message))
            print(escape_invisible(f"{filename}:{lineno}: {category.__name__}: {message}"), file=sys.stderr)

    with warnings.catch_warnings():
        if not sys.warnoptions:
            warnings.filterwarnings("default", "'.*' is deprecated, use '", DeprecationWarning)
        warnings.showwarning = show  # type: ignore[assignment]
        yield


def _escape_unencodable_output() -> None:
    for stream in (sys.stdout, sys.stderr):
        if isinstance(stream, io.TextIOWrapper):
            stream.reconfigure(errors="backslashreplace")


def _discard_stdout() -> None:
    os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())


def _dispatch(args: list[str], *, owns_process: bool = False) -> int:
    if not args or args[0] in ("-h", "--help"):
        _parser().print_help()
        return status.PASS if args else status.USAGE
    if args[0] == "--version":
        print(importlib.import_module("importlib.metadata").version("seedstorm"))
        return status.PASS
    verb = args[0]
    if verb not in VERBS:
        matches = get_close_matches(verb, VERBS, 1)
        hint = f", did you mean {matches[0]!r}?" if matches else f"; there are {', '.join(VERBS)}"
        raise UsageError(f"no verb named {verb!r}{hint}")
    parser = _verb_parser(verb)
    if owns_process:
        # No collection, not even that at exit, need look at our modules. The user's come later, so their files close.
        gc.freeze()
    # A verb with the default `rest` passes what follows `--` to a program.
    end = args.index("--") if "--" in args and parser.get_default("rest") is not None else len(args)
    arguments = parser.parse_args(args[1:end], argparse.Namespace(rest=args[end + 1 :]))
    arguments.began = time.monotonic()
    execute = importlib.import_module(f".commands.{verb}", __package__).execute
    return int(execute(arguments))
