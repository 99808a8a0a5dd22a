"""`sim validate FILE...`: report all errors in scenario files without running them."""

import argparse
from pathlib import Path

from reports.github_actions import Annotation, annotate
from sim.commands.output import print_json
from sim.commands.usage import UsageError
from sim.output import status
from sim.scenario.errors import Problem, ScenarioErrors
from sim.scenario.loader import load


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("files", nargs="+", metavar="FILE", help="scenario files, or folders of them")
    parser.add_argument("--json", action="store_true", help="print one JSON object instead of text")


def execute(arguments: argparse.Namespace) -> int:
    """Print problems on standard output, because they are this command's result."""
    files = [file for name in arguments.files for file in _files(name)]
    if not files:
        raise UsageError(f"no scenario in {', '.join(arguments.files)}", status.NOTHING_TO_RUN)
    problems = [problem for file in files for problem in _problems(file)]
    if arguments.json:
        rows = [
            {"file": p.file, "line": p.line, "column": p.column, "path": p.path, "message": p.message} for p in problems
        ]
        print_json(arguments, "validate", {"files": len(files), "problems": rows})
    else:
        print("\n".join(map(str, problems)) if problems else f"{len(files)} file{'s' if len(files) > 1 else ''} ok")
    annotate(
        f"{len(files)} scenarios, {len(problems)} problems",
        [
            Annotation(file=p.file, check=p.path, message=p.message, reproduce=f"sim validate {p.file}", line=p.line)
            for p in problems
        ],
    )
    return status.USAGE if problems else status.PASS


def _files(name: str) -> list[str]:
    path = Path(name)
    return sorted(str(file) for file in path.rglob("*.yaml")) if path.is_dir() else [name]


def _problems(file: str) -> tuple[Problem, ...]:
    try:
        load(file)
    except ScenarioErrors as error:
        return error.problems
    return ()
