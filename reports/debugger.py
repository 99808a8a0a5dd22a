"""The prompt of `sim debug`. Each `do_` method is a command, and its docstring is that command's help."""

import cmd
import inspect
import shlex
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

from rich.console import Console
from rich.text import Text

from reports.console import check_line
from reports.moments import disk_lines, futures_lines, message_line, node_lines, record_line
from reports.programs import connection_lines, exchange_line, process_lines, story_lines
from reports.progress import ProgressLine
from sim.explore.debugger import programs
from sim.explore.debugger.errors import DebugError
from sim.explore.debugger.findings import findings_of
from sim.explore.debugger.session import Session
from sim.explore.debugger.values import format_value
from sim.explore.debugger.what_if import futures
from sim.explore.traffic.connections import exchanges_of
from sim.output.files import write_atomically
from sim.output.suggestions import did_you_mean
from sim.output.visible import escape_invisible
from sim.world.disk.crash_modes import MODES
from sim.world.quantities import DURATION
from sim.world.units import SECOND, format_count, format_ns

_SHORT = {"s": "step", "b": "back", "n": "next", "p": "print", "q": "quit", "exit": "quit", "EOF": "quit"}
_CHANGES_MAX = 12
_PRINT_MAX = 20_000


class Prompt(cmd.Cmd):
    """An empty line repeats the last move."""

    prompt = "(sim) "

    def __init__(self, session: Session, out: Console, *, quiet: bool = False) -> None:
        super().__init__()
        self.session, self._out, self._quiet = session, out, quiet
        self._last_move = ""

    def execute(self, line: str) -> bool:
        """Run one command, and return whether it ends the session. Raise DebugError."""
        name, _, argument = (line.strip() or self._last_move).partition(" ")
        name = _SHORT.get(name, name)
        if not name:
            return False
        if name not in self._commands():
            raise DebugError(f"no command named {name!r}{did_you_mean(name, self._commands())}")
        is_move = name in ("step", "back", "next", "prev", "cause", "effect", "when", "until")
        self._last_move = f"{name} {argument}" if is_move else ""
        return bool(getattr(self, f"do_{name}")(argument.strip()))

    def onecmd(self, line: str) -> bool:
        try:
            return self.execute(line)
        except DebugError as error:
            self._out.print(Text(str(error), "red"))
        except KeyboardInterrupt:
            self._say("interrupted")
        return False

    def interact(self) -> None:
        while True:
            with suppress(KeyboardInterrupt):
                self.cmdloop()
                return
            self._say("")

    def _commands(self) -> list[str]:
        return [name[3:] for name in vars(Prompt) if name.startswith("do_")]

    def _say(self, *lines: str) -> None:
        for line in lines:
            self._out.print(Text(escape_invisible(line)))

    def _say_all(self, lines: Iterable[str], if_none: str) -> None:
        self._say(*(list(lines) or [if_none]))

    def show_verdict(self) -> None:
        timeline = self.session.timeline
        if timeline.crash is not None:
            self._say(*timeline.crash.say().split("\n"))
        elif timeline.run is not None and timeline.verdict is not None:
            for verdict in timeline.run.failed:
                self._out.print(check_line(verdict))
        elif timeline.run is not None:
            reason = timeline.run.unknown_reason
            self._say(
                f"  no check fails, but the verdict is unknown: {reason}" if reason else "  ok    all checks pass"
            )

    def show_record(self, *, with_changes: bool = True) -> None:
        moment, timeline = self.session.moment, self.session.timeline
        if moment.t_ns != moment.record.t_ns:
            self._say(f"at {format_ns(moment.t_ns)}, after")
        if (trigger := timeline.trigger_of(moment.record)) is not moment.record:
            self._say(record_line(trigger, " "))
        self._out.print(Text(record_line(moment.record, ">"), "bold"))
        changes = self.session.changes() if with_changes else []
        self._say(*(f"    {change.node}.{change}" for change in changes[:_CHANGES_MAX]))
        if len(changes) > _CHANGES_MAX:
            self._say(f"    and {len(changes) - _CHANGES_MAX} more fields")

    def _node(self, name: str) -> str:
        return self.session.timeline.require_node(name) if name else self.session.node

    # Moving.

    def do_step(self, argument: str) -> None:
        """Step [N]: go forward by N records"""
        self.session.step(_count(argument, 1))
        self.show_record()

    def do_back(self, argument: str) -> None:
        """Back [N]: go back by N records"""
        self.session.step(-_count(argument, 1))
        self.show_record()

    def do_next(self, argument: str) -> None:
        """Next [N]: go forward by N records of the current node"""
        self.session.step(_count(argument, 1), own=True)
        self.show_record()

    def do_prev(self, argument: str) -> None:
        """Prev [N]: go back by N records of the current node"""
        self.session.step(-_count(argument, 1), own=True)
        self.show_record()

    def do_cause(self, argument: str) -> None:
        """cause: go back to the record that caused this one"""
        _words(argument, 0, 0)
        self.session.to_cause()
        self.show_record()

    def do_effect(self, argument: str) -> None:
        """effect: go to the first record that this one caused, and list the others"""
        _words(argument, 0, 0)
        others = self.session.to_effect()
        self.show_record()
        self._say(*(record_line(record, "also") for record in others))

    def do_goto(self, argument: str) -> None:
        """Goto PLACE: go to 1.55s, 812, BecameLeader#3, get#43, start, end or violation"""
        self.session.go_to(argument)
        self.show_record()

    def do_when(self, argument: str) -> None:
        """When EXPRESSION: go back to the last change of a value, such as n4.lease_until, and show its line of code"""
        found = self.session.when(argument)
        self.show_record(with_changes=False)
        change, timeline = found.change, self.session.timeline
        self._say(f"    {change}")
        if change.record and timeline.step_of(change.record) != change.step:
            self._say(
                f"    at {format_ns(change.t_ns)}, before this record, as a late effect of record {change.record}"
            )
        if found.line:
            self._say(f"    {found.line}")

    def do_first(self, argument: str) -> None:
        """First CONDITION: go to where a condition first holds in the run, such as n1.config.epoch > 1"""
        self.session.until(argument, from_start=True)
        self.show_record()

    def do_until(self, argument: str) -> None:
        """Until CONDITION: go forward to the next record after which a condition holds"""
        self.session.until(argument, from_start=False)
        self.show_record()

    # Looking.

    def do_node(self, argument: str) -> None:
        """Node NAME: make a node the current one, and show its state"""
        self.session.node = self._node(argument)
        self.do_state("")

    def do_state(self, argument: str) -> None:
        """State [NODE|all]: show fields, timers and tasks"""
        names = self.session.timeline.nodes if argument == "all" else [self._node(argument)]
        for name in names:
            self._say(*node_lines(name, self.session.moment.nodes[name], self.session.moment.t_ns))
        if self.session.timeline.programs.intersection(names):
            self._say("  a real program has no fields; see `stacks`, `connections`, `requests`, `follow` and `output`")

    def do_print(self, argument: str) -> None:
        """Print EXPRESSION: evaluate Python; a node's name is its actor, and now is the time in ns"""
        self._say(format_value(self.session.evaluate(argument), argument, _PRINT_MAX))

    def do_list(self, argument: str) -> None:
        """List [N]: show N records on either side of this one"""
        here, count = self.session.moment.record.number, _count(argument, 5)
        records = self.session.timeline.records[max(0, here - 1 - count) : here + count]
        self._say(*(record_line(record, ">" if record.number == here else " ") for record in records))

    def do_messages(self, argument: str) -> None:
        """Messages [NODE]: list the messages under way, each with the record of its arrival"""
        node, timeline = argument and self._node(argument), self.session.timeline
        wanted = (sent for sent in self.session.moment.messages if node in ("", sent.source, sent.target))
        self._say_all((message_line(timeline, sent) for sent in wanted), "no message is in flight")

    def do_disk(self, argument: str) -> None:
        """Disk [NODE]: list the files, and what a power cut would leave of them"""
        node = self._node(argument)
        self._say_all(disk_lines(self.session.moment.disks[node]), f"{node} has no files")

    def do_output(self, argument: str) -> None:
        """Output [N]: show the last N lines that the current node has printed or logged"""
        node, now = self.session.node, self.session.moment.t_ns
        lines = [
            f"{format_ns(t)}  {line}" for t, name, line in self.session.timeline.printed if name == node and t <= now
        ]
        self._say_all(_last(lines, _count(argument, 20)), f"{node} has printed nothing")

    def do_pdb(self, argument: str) -> None:
        """pdb: run this record's handler again in pdb; continue or quit returns here"""
        _words(argument, 0, 0)
        self.session.enter_pdb()

    def do_files(self, argument: str) -> None:
        """Files FOLDER: copy the current node's files out, as they are and as a power cut would leave them"""
        folder = Path(_words(argument, 1, 1)[0])
        counts = programs.copy_files(self.session.moment, self.session.node, folder)
        names = ("current", "after-power-cut")
        self._say(
            *(f"{folder / name}  {format_count(count, 'file')}" for name, count in zip(names, counts, strict=True))
        )

    def _program(self, name: str) -> str:
        if (node := self._node(name)) not in self.session.timeline.programs:
            raise DebugError(f"{node} runs no real program; `state` and `messages` show what a model does")
        return node

    def do_stacks(self, argument: str) -> None:
        """Stacks [NODE|all] [native]: show what each thread of a real program waits for, since when, and its stack"""
        words, timeline = _words(argument, 0, 2), self.session.timeline
        names = [word for word in words if word != "native"] or [""]
        nodes = (
            [name for name in timeline.nodes if name in timeline.programs]
            if "all" in names
            else [*map(self._program, names)]
        )
        views = programs.processes_at(self.session.moment, nodes, "native" if "native" in words else "any")
        self._say_all(process_lines(views), "no process runs there at this moment")

    def do_connections(self, argument: str) -> None:
        """Connections [NODE]: list a real program's TCP connections, each with its last exchange"""
        moment = self.session.moment
        self._say(*connection_lines(*programs.connections_at(moment, self._program(argument)), moment.t_ns))

    def do_requests(self, argument: str) -> None:
        """Requests [NODE|all] [N] [TEXT]: list the last N requests with their replies, or those that hold a text"""
        words, timeline, now = _words(argument, 0, 3), self.session.timeline, self.session.moment.t_ns
        name = words.pop(0) if words and words[0] in (*timeline.nodes, "all") else ""
        node = "" if name == "all" else self._program(name)
        count, text = _count(words.pop(0) if words and words[0].isdecimal() else "", 20), " ".join(words)
        found = [
            one
            for one in exchanges_of(timeline.connections)
            if one.t_ns <= now and node in ("", *one.ends) and text.lower() in one.describe(now, _PRINT_MAX).lower()
        ]
        none = f"no request{node and f' of {node}'}{text and f' holds {text!r}'} so far"
        self._say_all(_last([exchange_line(one, now, text) for one in found], count), none)

    def do_follow(self, argument: str) -> None:
        """Follow [VALUE]: follow a value through requests, files and logs; by default the one that the verdict names"""
        findings = findings_of(self.session.timeline, "".join(_words(argument, 0, 1)))
        if findings is None:
            raise DebugError("this needs a finished run of real programs; `when FIELD` follows a model's values")
        if findings.story is None:
            raise DebugError("no verdict names the value of an operation; give one, as in `follow c1.5`")
        self._say(*story_lines(findings.story))

    def do_calls(self, argument: str) -> None:
        """Calls [N]: list the last N system calls of the current node's Linux program"""
        calls = programs.recent_calls(self.session.moment, self.session.node, _count(argument, 20))
        self._say_all((f"{format_ns(t_ns)}  {line}" for t_ns, line in calls), "no system call so far")

    def do_core(self, argument: str) -> None:
        """Core FILE [PID]: write a core file of the current node's Linux program"""
        file, *pid = _words(argument, 1, 2)
        wanted = _count(pid[0], 0) if pid else None
        command, others = programs.write_core_file(self.session.moment, self.session.node, Path(file), wanted)
        self._say(shlex.join(command), *(f"also runs: {key} {text}" for key, text in others.items()))

    # What if.

    def do_drop(self, argument: str) -> None:
        """Drop [RECORD]: what if this message, or that of a record, were lost?"""
        sent = self.session.message(_count(argument, 0) or None)
        self.session.change_run(lambda branch: branch.hold(self.session.timeline, sent, None))
        self._show_edit()

    def do_delay(self, argument: str) -> None:
        """Delay DURATION [RECORD]: what if the message took that much longer?"""
        span, *record = _words(argument, 1, 2)
        sent, delay_ns = self.session.message(_count(record[0], 0) if record else None), _duration(span)
        self.session.change_run(lambda branch: branch.hold(self.session.timeline, sent, delay_ns))
        self._show_edit()

    def do_crash(self, argument: str) -> None:
        """Crash [NODE] [DURATION] [DISK]: what if a node crashed now? The defaults are 1s and lose-unsynced"""
        node, for_ns, disk = self.session.node, SECOND, "lose-unsynced"
        for word in _words(argument, 0, 3):
            if word in MODES:
                disk = word
            elif word[:1].isdigit() and word not in self.session.timeline.nodes:
                for_ns = _duration(word)
            else:
                node = self._node(word)
        self.session.change_run(lambda branch: branch.crash(node, self.session.moment.t_ns, for_ns, disk))
        self._show_edit()

    def do_seed(self, argument: str) -> None:
        """Seed N: what if another seed decided all that follows?"""
        seed = _count(_words(argument, 1, 1)[0], 0, least=0)
        self.session.change_run(lambda branch: branch.reseed(self.session.moment.t_ns, seed))
        self._show_edit()

    def _show_edit(self) -> None:
        self._say(f"what if {'; '.join(self.session.branch.edits)}")
        self.show_verdict()

    def do_undo(self, argument: str) -> None:
        """undo: take back the last drop, delay, crash or seed"""
        _words(argument, 0, 0)
        self.session.undo()
        self.show_verdict()
        self.show_record()

    def do_save(self, argument: str) -> None:
        """Save FILE: write the changed run as a scenario"""
        file = Path(_words(argument, 1, 1)[0])
        original = Path(self.session.timeline.loaded.path).resolve()
        if file.resolve() == original:
            raise DebugError(f"{file} is the scenario that is being debugged; expected another name")
        if file.is_file() and file.suffix.lower() not in (".yaml", ".yml"):
            raise DebugError(f"{file} exists and is not a scenario; expected a name such as what-if.yaml")
        try:
            write_atomically(file, self.session.branch.text().encode())
        except OSError as error:
            raise DebugError(f"{file}: {error.strerror}") from None
        self._say(shlex.join(["sim", "run", str(file)]))
        if file.resolve().parent != original.parent:
            self._say(f"if it needs a model or a program from the original's folder, move it to {original.parent}")

    def do_futures(self, argument: str) -> None:
        """Futures [SEEDS] [FROM..TO] [FIGURE.png]: show when the failure became likely, from 20 futures at 11 times"""
        seeds, times, figure = 20, [], ""
        for word in _words(argument, 0, 3):
            if word.endswith((".png", ".svg", ".pdf")):
                figure = word
            elif ".." in word:
                first, last = map(_duration, word.split("..", 1))
                times = [first + (last - first) * tenth // 10 for tenth in range(11)]
            else:
                seeds = _count(word, 0)
        progress = ProgressLine(quiet=self._quiet)
        try:
            found = futures(
                self.session.timeline, self.session.branch, seeds=seeds, times=times,
                on_run=lambda done, total: progress.show(f"{done} of {total} futures (Ctrl-C shows those so far)"),
            )  # fmt: skip
        finally:
            progress.clear()
        self._say(*futures_lines(found))
        if figure:
            from reports import figures

            try:
                self._say(str(figures.save(figures.futures(found), figure)))
            except OSError as error:
                raise DebugError(f"{figure}: {error.strerror}") from None

    def do_help(self, argument: str) -> None:
        """help: list the commands"""
        names = [argument] if argument in self._commands() else self._commands()
        for usage, _, text in ((inspect.getdoc(getattr(self, f"do_{name}")) or "").partition(": ") for name in names):
            self._say(f"  {usage[:1].lower() + usage[1:]:<23}  {text}")

    def do_quit(self, _: str) -> bool:
        """quit: end the session"""
        return True


def _last(lines: list[str], count: int) -> list[str]:
    return [f"... {format_count(len(lines) - count, 'earlier line')}", *lines[-count:]] if len(lines) > count else lines


def _words(argument: str, least: int, most: int) -> list[str]:
    try:
        words = shlex.split(argument)
    except ValueError as error:
        raise DebugError(f"{argument}: {str(error).lower()}") from None
    if not least <= len(words) <= most:
        expected = format_count(most, "argument") if least == most else f"{least} to {most} arguments"
        raise DebugError(f"expected {expected}, found {len(words)}; `help` shows them")
    return words


def _count(text: str, default: int, least: int = 1) -> int:
    digits = text.removeprefix("#")
    if text and not (digits.isdecimal() and len(digits) < 19 and int(digits) >= least):
        raise DebugError(f"expected a whole number from {least} on, found {text!r}")
    return int(digits) if text else default


def _duration(text: str) -> int:
    try:
        return DURATION.parse(text)
    except ValueError:
        raise DebugError(f"expected a duration such as 50ms, found {text!r}") from None
