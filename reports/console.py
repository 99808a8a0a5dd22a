"""Creates the console that all commands print to, and prints the result of a single run."""

import os
import shlex
import sys
from collections.abc import Iterable, Sequence

from rich.console import Console, ConsoleOptions, RenderableType
from rich.segment import Segment
from rich.text import Text

from reports.performance import VerbPerformance, performance_by_verb
from sim.checks.verdict import NO_CLIENTS, Verdict
from sim.execution.known import NamedFailure, named_failures
from sim.execution.result import Run
from sim.output.visible import escape_invisible
from sim.world.units import format_count, format_ns

STATUS_LABELS = {"pass": ("ok", "green"), "fail": ("FAIL", "bold red"), "unknown": ("??", "yellow")}
"""The label and style of each status. The label keeps the status readable without colour."""

FILE_WIDTH = 400
"""The maximum table width when the output is not a terminal."""
TERMINAL_WIDTH_MIN, TERMINAL_WIDTH_MAX = 80, 160
"""Tables follow the terminal's width within these limits."""
LINES_MAX = 25
"""The maximum number of lines without `-v`."""
_NAME_WIDTH = 27
_VERBS_PER_LINE = _FURTHER_MAX = 3


class _EscapingConsole(Console):
    """A console that escapes control characters in text and tolerates a closed pipe, as in `sim run | head`."""

    def render(self, renderable: RenderableType, options: ConsoleOptions | None = None) -> Iterable[Segment]:
        for segment in super().render(renderable, options):
            yield (
                segment
                if segment.control or segment.text.isprintable()
                else segment._replace(text=escape_invisible(segment.text, "\n\t"))
            )

    def on_broken_pipe(self) -> None:
        """Discard further output, so that the command still ends with its own exit status."""
        self.quiet = True
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())


def console(*, plain: bool = False, color: str = "auto", stderr: bool = False) -> Console:
    """Create a console that honours `--plain`, `--color` and NO_COLOR. It neither wraps lines nor parses markup."""
    forced = True if color == "always" else None
    no_color = plain or color == "never"
    out = _EscapingConsole(
        stderr=stderr,
        no_color=no_color or None,
        force_terminal=forced,
        highlight=False,
        markup=False,
        emoji=False,
        soft_wrap=True,
    )
    out.width = min(max(out.width, TERMINAL_WIDTH_MIN), TERMINAL_WIDTH_MAX) if out.is_terminal else FILE_WIDTH
    return out


_HEAD_LINES = 4  # the title, faults, traffic and operations


def show_run(out: Console, run: Run, *, saved_path: str = "", verbose: bool = False) -> None:
    """Print a run in at most `LINES_MAX` lines, unless `verbose`."""
    counts = run.counts
    nodes = f"{format_count(len(run.servers), 'server')}, {format_count(len(run.clients), 'client')}"
    size = f"{nodes}  {format_ns(run.virtual_ns)} virtual"
    size += f", ready at {format_ns(run.origin_ns)}" if run.origin_ns else ""
    out.print(Text(f"{run.scenario}  seed {run.seed}  {size}", "bold"))
    out.print(f"  faults      {_faults(run)}")
    out.print(
        f"  traffic     {counts.sent:,} messages ({_share(counts.lost, counts.sent)} lost)   "
        f"{counts.events:,} events   {run.wall_s:.2f}s wall"
    )
    total = counts.ok + counts.fail + counts.unknown
    out.print(f"  operations  {total:,}: {counts.ok:,} ok, {counts.fail:,} fail, {counts.unknown:,} unknown")
    lines = [
        *_exposure_lines(run),
        *_latency_lines(run, verbose),
        *_check_lines(run, verbose),
        *(Text(f"  note  {note}") for note in run.notes if note not in run.broken_assumptions),
    ]
    if verbose:
        lines += [Text(f"  {format_ns(t_ns)}  {node} printed  {line}") for t_ns, node, line in run.printed]
    # A broken assumption changes the meaning of a failure, so its note is never cut off.
    ending = [*(Text(f"  note  {note}", "yellow") for note in run.broken_assumptions), *_conclusion(run, saved_path)]
    available = LINES_MAX - _HEAD_LINES - len(ending)
    for line in lines if verbose or len(lines) <= available else lines[: available - 1]:
        out.print(line)
    if not verbose and len(lines) > available:
        out.print(f"  ... {len(lines) - available + 1} more lines with -v")
    if verbose and run.new_failures and run.expect == "pass":
        show_known_entries(out, [failure for failure in named_failures(run) if not failure.reason])
    for line in ending:
        out.print(line)


def show_known_entries(out: Console, failures: Sequence[NamedFailure], limit: int | None = None) -> None:
    out.print("  To accept a failure for now, add its entry to the scenario's `known:`, with a reason:")
    for failure in failures[:limit]:
        out.print(Text(f"    {failure.as_entry()}"))
    if limit is not None and len(failures) > limit:
        out.print(f"    ... {len(failures) - limit} more with -v")


def _exposure_lines(run: Run) -> list[Text]:
    """Name the role of each system of real programs, and the faults that met its work."""
    if not run.fired or not run.exposure:
        return []
    parts = (
        f"{' '.join(filter(None, (one.system, one.role and f'[{one.role}]')))}: {', '.join(one.kinds) or 'none'}"
        for one in run.exposure
        if not one.ended_early
    )
    return [Text(f"  met work    {'; '.join(parts) or 'none'}")]


def _latency_lines(run: Run, verbose: bool) -> list[Text]:
    """Format the latency of each verb (a kind of client operation, such as `get`).

    With `verbose`, each verb gets a line. Otherwise the most frequent verbs share a single line.
    """
    entries = [_format_verb(*item) for item in performance_by_verb(run.history, run.virtual_ns - run.origin_ns).items()]
    if entries and not verbose:
        hidden = len(entries) - _VERBS_PER_LINE
        entries = ["   ".join(entries[:_VERBS_PER_LINE]) + (f"   {hidden} more with -v" if hidden > 0 else "")]
    return [Text(f"  latency     {entry}") for entry in entries]


def _format_verb(verb: str, performance: VerbPerformance) -> str:
    rate = performance["ok_per_s"]
    throughput = "" if rate is None else f" at {rate:,.1f}/s" if rate >= 1 else f" at {rate:.2g}/s"
    p50, p99 = format_ns(performance["p50_ns"]), format_ns(performance["p99_ns"])
    return f"{escape_invisible(verb)} p50 {p50} p99 {p99}{throughput}"


def _faults(run: Run) -> str:
    if not run.fired and not run.skipped:
        return "none fired" if run.plan else "none planned"
    text = f"{len(run.fired)} fired"
    kinds: dict[str, int] = {}
    for fault in run.fired:
        kinds[fault.kind] = kinds.get(fault.kind, 0) + 1
    if kinds:
        text += " (" + ", ".join(f"{count} {kind}" for kind, count in sorted(kinds.items())) + ")"
    if run.skipped:
        first = run.skipped[0]
        more = "" if len(run.skipped) == 1 else f" and {len(run.skipped) - 1} more"
        text += f", {len(run.skipped)} skipped ({first.kind} at {format_ns(first.at_ns)}: {first.reason}{more})"
    return text


def _share(part: int, whole: int) -> str:
    return f"{100 * part / whole:.1f}%" if whole else "0%"


def _check_lines(run: Run, verbose: bool) -> Iterable[Text]:
    """Yield a line per check.

    Without `verbose`, one line lists all of the model's checks that passed. Another line counts the idle checks, which
    had nothing to examine in this run.
    """
    passed = (
        []
        if verbose
        else [verdict for verdict in run.checks if verdict.status == "pass" and verdict.check in run.model_check_names]
    )
    idle = [] if verbose else [verdict for verdict in run.checks if verdict.idle]
    shown = [verdict for verdict in run.checks if verdict not in passed and verdict not in idle]
    shown, idle = ([one for one in group if one.variant != NO_CLIENTS] for group in (shown, idle))
    if any(verdict.layers for verdict in run.failed):  # failures in the layers above them are mostly consequences
        shown.sort(key=lambda verdict: (verdict.status != "fail", not verdict.layers))
    for verdict in shown:
        yield check_line(verdict)
        further = [f"and {one.detail}" for one in verdict.further]
        if not verbose and len(further) > _FURTHER_MAX:
            further[_FURTHER_MAX:] = [f"and {len(further) - _FURTHER_MAX} more with -v"]
        is_summary = verdict.layers and verdict.kind == "invariant" and not verbose  # it has a line for each layer
        for line in (*(() if is_summary else verdict.because), *further):
            yield Text(f"          {line}")
    if passed:
        yield _line("pass", f"{len(passed)} invariant{'s' if len(passed) > 1 else ''}", _names(passed))
    if idle:
        count = format_count(len(idle), "other check" if passed or shown else "check")
        yield Text(f"        {count:<{_NAME_WIDTH}} had nothing to judge in this run; -v lists them", "dim")


def _names(verdicts: Sequence[Verdict]) -> str:
    names = ", ".join(verdict.check for verdict in verdicts)
    return names if len(names) <= 84 else names[:84].rsplit(", ", 1)[0] + ", ..."


def check_line(verdict: Verdict) -> Text:
    if verdict.known:
        detail = escape_invisible(f"{verdict.detail} ({verdict.known})")
        return Text.assemble("  ", ("known ", "yellow"), f"{_fit_name(verdict.check):<{_NAME_WIDTH}} ", detail)
    if verdict.idle:  # it casts no doubt on the run, so it does not get the label of an unknown verdict
        return Text(f"  {'-':<5} {_fit_name(verdict.check):<{_NAME_WIDTH}} {escape_invisible(verdict.detail)}", "dim")
    return _line(verdict.status, verdict.check, escape_invisible(verdict.detail))


def _line(status: str, name: str, detail: str) -> Text:
    mark, style = STATUS_LABELS[status]
    return Text.assemble("  ", (f"{mark:<5} ", style), f"{_fit_name(name):<{_NAME_WIDTH}} ", detail)


def _fit_name(name: str) -> str:
    return elide_middle(name, _NAME_WIDTH)


def elide_middle(name: str, width: int) -> str:
    """Shorten a name by removing its middle, because similar names usually differ at the ends."""
    if len(name) <= width:
        return name
    left, right = (width - 1) // 2, (width - 2) // 2
    return f"{name[:left]}..{name[-right:]}" if right else name[:width]


def _conclusion(run: Run, saved_path: str) -> list[Text]:
    """Return the overall verdict and the commands to run next."""
    mark, style = STATUS_LABELS[run.verdict]
    mark = "PASS" if run.verdict == "pass" else mark
    is_explained = run.inconclusive or any(verdict.undecided for verdict in run.checks)  # by a line above
    names = dict.fromkeys(verdict.check for verdict in run.new_failures or run.failed if run.verdict == "fail")
    failed = ", ".join(names) or ("" if is_explained else run.unknown_reason)
    expected = (
        ""
        if run.expect == "pass"
        else f"   expected: {run.expect}" + (" (as expected)" if run.as_expected else " (not as expected)")
    )
    if run.failed and not run.new_failures and run.as_expected:
        mark, style, expected = "KNOWN", "yellow", "   all failures are listed under `known`"
    summary = f" {failed:<{_NAME_WIDTH + 2}} fingerprint {run.fingerprint[:16]}{expected}"
    lines = [Text.assemble((f"{mark:<5}", style), summary), Text(f"  Reproduce  {run.reproduce}")]
    if saved_path and (not run.as_expected or run.verdict != "pass"):
        lines.append(Text(f"  Replay     sim replay {shlex.quote(saved_path)}"))
    if run.verdict == "fail":
        arguments = run.reproduce.removeprefix("sim run ")
        lines += [Text(f"  {verb.title():<10} sim {verb} {arguments}") for verb in ("explain", "debug", "shrink")]
        if saved_path:
            lines.append(Text(f"  Page       sim report {shlex.quote(saved_path)}"))
    return lines
