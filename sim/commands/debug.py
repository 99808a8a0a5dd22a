"""`sim debug FILE --seed N`: stop a run at its first violation, look at its state, and step forward and back."""

import argparse
import sys
from contextlib import redirect_stdout
from pathlib import Path

from rich.text import Text

from reports.console import console
from reports.debugger import Prompt
from reports.moments import moment_as_json
from sim.commands import common
from sim.commands.output import print_json
from sim.commands.usage import UsageError
from sim.execution import run_files
from sim.explore.debugger.errors import DebugError
from sim.explore.debugger.session import Session
from sim.explore.debugger.timeline import Timeline
from sim.output import status


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("file", metavar="FILE", help="a scenario, or a saved run such as runs/raft-partition/7")
    parser.add_argument("--seed", type=common.parse_seed, help="default: the scenario's seed")
    parser.add_argument("--at", metavar="PLACE", help="1.55s, 812, BecameLeader#3 or get#43 (default: the violation)")
    parser.add_argument("--node", metavar="NAME", help="the node to show (default: the one that caused the violation)")
    parser.add_argument("--check", metavar="NAME", help="which violation to stop at, if there are several")
    parser.add_argument(
        "-c", "--command", action="append", default=[], help="run this instead of the prompt; can be repeated"
    )
    parser.add_argument("--set", action="append", default=[], metavar="PATH=VALUE", help="such as network.loss=1%%")
    common.output_options(parser)


def execute(arguments: argparse.Namespace) -> int:
    try:
        session = _open(arguments)
        session.timeline.keep_snapshots()
        try:
            _debug(session, arguments)
        finally:
            session.timeline.drop_snapshots()
    except DebugError as error:
        raise UsageError(str(error)) from None
    return status.PASS


def _debug(session: Session, arguments: argparse.Namespace) -> None:
    # With --json, what the commands print goes to standard error.
    out = console(plain=arguments.plain, color=arguments.color, stderr=arguments.json)
    prompt, timeline = Prompt(session, out, quiet=arguments.quiet), session.timeline
    if not arguments.json:
        out.print(Text(f"{timeline.scenario.name}  seed {timeline.seed}  {len(timeline.records):,} records", "bold"))
        prompt.show_verdict()
        prompt.show_record()
        if not arguments.command:
            prompt.execute("state all" if arguments.verbose else "state")
    for line in arguments.command:
        if not arguments.json:
            out.print(Text(prompt.prompt + line))
        with redirect_stdout(sys.stderr if arguments.json else sys.stdout):  # for pdb and Python's `print`
            if prompt.execute(line):
                break
    if arguments.json:
        print_json(arguments, "debug", _as_json(session, arguments.node))
    elif not arguments.command:
        _interact(prompt)


def _open(arguments: argparse.Namespace) -> Session:
    loaded, seed = common.load_scenario_or_saved_run(arguments.file, tuple(arguments.set), arguments.seed)
    timeline = Timeline(loaded, seed, arguments.check)
    if not timeline.records:
        raise UsageError(timeline.crash.say() if timeline.crash else "the run has no records", status.CRASHED)
    is_saved = Path(arguments.file).is_dir() and not arguments.set and arguments.seed is None
    if is_saved and timeline.fingerprint != run_files.read(Path(arguments.file))["fingerprint"]:
        common.require_same_run(arguments.file, loaded, "sim debug")
    session = Session(timeline)
    if arguments.at is not None:
        session.go_to(arguments.at)
    if arguments.node is not None:
        session.node = timeline.require_node(arguments.node)
    return session


def _interact(prompt: Prompt) -> None:
    if sys.stdin.isatty():
        print("`help` lists the commands; `when FIELD` goes back to the last change of a field")
        prompt.interact()
        return
    while line := sys.stdin.readline():
        print(prompt.prompt + line.rstrip("\n"), flush=True)
        if prompt.onecmd(line):
            return


def _as_json(session: Session, only: str | None) -> dict[str, object]:
    timeline = session.timeline
    failed = timeline.run.failed if timeline.run is not None else (timeline.verdict,)
    return {
        "seed": timeline.seed,
        "fingerprint": timeline.fingerprint or None,
        "violations": {verdict.check: verdict.detail for verdict in failed if verdict is not None},
        "node": session.node,
        "changes": [{"node": change.node, "field": change.field, "text": str(change)} for change in session.changes()],
        **moment_as_json(session.moment, [only] if only else list(timeline.nodes)),
    }
