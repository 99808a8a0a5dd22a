"""Locates an exception that ended a simulation: the actor, the virtual time, and the stack frames in model code."""

import linecache
from collections.abc import Sequence
from dataclasses import dataclass, replace
from types import FrameType, TracebackType

from sim.world.actor import Actor
from sim.world.node import Node
from sim.world.own_names import ENGINE_PACKAGE, top_package
from sim.world.units import format_ns

_OUTPUT_LINES_MAX = 10


@dataclass(frozen=True)
class CrashSite:
    """Where an exception was raised. `frames` lists the model's frames, outermost first, as 'file:line in f: code'."""

    error: str
    actor: str
    node: str
    t_ns: int
    frames: tuple[str, ...]
    failed_checks: tuple[str, ...] = ()
    """The checks that had already found a violation. The exception may be only a consequence of that."""
    last_output: tuple[str, ...] = ()
    """The last lines that the actor printed."""
    program_output: tuple[str, ...] | None = None
    """What a real program printed, if the error is that it cannot run. Otherwise None."""
    cannot_run: bool = False
    """Whether a real program has given this error before any fault."""

    def with_output(self, printed: Sequence[tuple[int, str, str]]) -> "CrashSite":
        """Add the node's last lines. The error of a real program has no frames, and quotes its output itself."""
        own = [(t_ns, line) for t_ns, node, line in printed if node == self.node and self.frames][-_OUTPUT_LINES_MAX:]
        return replace(self, last_output=tuple(f"{format_ns(t_ns)}  {self.node} printed  {line}" for t_ns, line in own))

    @property
    def failed_checks_note(self) -> str:
        return f"checks that had already failed: {', '.join(self.failed_checks)}" if self.failed_checks else ""

    def say(self) -> str:
        """Format a summary line followed by the frames."""
        origin = f"{self.actor} on {self.node}" if self.node else "the engine"
        lines = [f"{origin} raised at {format_ns(self.t_ns)}: {self.error}", *("  " + frame for frame in self.frames)]
        lines += ("  " + line for line in self.last_output)
        if self.failed_checks:
            lines.append("  " + self.failed_checks_note)
        return "\n".join(lines)


class ModelCrash(Exception):
    """A model (or the engine) raised during a run; `site` says where."""

    def __init__(self, site: CrashSite) -> None:
        super().__init__(site.say())
        self.site = site

    def __reduce__(self) -> tuple[type["ModelCrash"], tuple[CrashSite]]:
        return type(self), (self.site,)


def find_crash_site(error: BaseException, t_ns: int) -> CrashSite:
    """Build the site from a traceback. Use the exception's `raised_at_ns` if a task set it, or else `t_ns`."""
    actor = node = ""
    frames: list[str] = []
    for frame, line in _walk(error.__traceback__):
        owner = frame.f_locals.get("self")
        if isinstance(owner, Actor):
            actor, node = type(owner).__name__, getattr(owner, "name", "")
        elif isinstance(owner, Node) and not node:
            actor, node = type(owner.actor).__name__, owner.name
        if not _is_engine(frame):
            frames.append(_format_frame(frame, line))
    description = f"{type(error).__name__}: {error}" if str(error) else type(error).__name__
    return CrashSite(description, actor, node, getattr(error, "raised_at_ns", t_ns), tuple(frames))


def _walk(trace: TracebackType | None) -> list[tuple[FrameType, int]]:
    steps: list[tuple[FrameType, int]] = []
    while trace is not None:
        steps.append((trace.tb_frame, trace.tb_lineno))
        trace = trace.tb_next
    return steps


def _is_engine(frame: FrameType) -> bool:
    return top_package(str(frame.f_globals.get("__name__", ""))) in {ENGINE_PACKAGE, "simpy"}


def _format_frame(frame: FrameType, line: int) -> str:
    code = frame.f_code
    text = linecache.getline(code.co_filename, line).strip()
    return f"{code.co_filename}:{line} in {code.co_qualname}: {text}"
