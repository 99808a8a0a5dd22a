"""Says for each stall of a run where its thread stood still, and what other threads ran meanwhile."""

import os
from contextlib import suppress
from dataclasses import dataclass, field
from typing import NamedTuple

from sim.execution.running import Running
from sim.explore.case import SeededScenario
from sim.faults.stall import ListedStall
from sim.programs.linux.calls import Errno
from sim.programs.linux.clocks import LEAD_MAX
from sim.programs.linux.mapped_code import Location
from sim.programs.linux.source_lines import frame_of
from sim.programs.linux.stalls import WITNESSES
from sim.programs.linux.tasks import Thread
from sim.programs.linux.unwinding import Frame, NoStacks, runs_python, stacks_of
from sim.programs.linux.x86_64.abi import CALL_NAMES
from sim.programs.linux.x86_64.cycles import operand_address
from sim.world.crash_site import ModelCrash
from sim.world.output_mode import repeating
from sim.world.units import MS, format_ns

_STALLS_MAX, _OTHERS_MAX, _DEPTH = 8, 2, 16
_AFTERMATH_NS = 1 * MS
"""On one processor, Go and CPython let another thread run only when the stalled one has resumed."""


class _Sighting(NamedTuple):
    """The last place at which another thread was seen. `closeness` ranks what it shared with the stalled thread."""

    closeness: int
    thread: Thread
    frame: Frame


@dataclass
class _Story:
    thread: Thread
    stall: ListedStall
    at_ns: int
    frame: Frame
    subject: int
    """The address that its atomic instruction names, or the first argument of its call."""
    goroutine: int
    ended_ns: int | None = None
    during: dict[tuple[Thread, str], _Sighting] = field(default_factory=dict)
    afterwards: dict[tuple[Thread, str], _Sighting] = field(default_factory=dict)

    def is_open(self, thread: Thread) -> bool:
        now = thread.kernel.machine.world.now
        return thread.kernel is self.thread.kernel and (self.ended_ns is None or now <= self.ended_ns + _AFTERMATH_NS)

    def _name(self, other: Thread) -> str:
        return "another goroutine" if other is self.thread else f"thread {other.tid}"

    def sentence(self) -> str:
        stall = self.stall
        call = f", on its way into {stall.place}" if stall.place in CALL_NAMES.values() else ""
        lasted_ns = stall.for_ if self.ended_ns is None else self.ended_ns - self.at_ns
        is_cut_short = lasted_ns < stall.for_ - LEAD_MAX  # by the end of the fault
        text = (
            f"at {format_ns(self.at_ns)} on {stall.node}, thread {stall.thread} stood still for "
            f"{format_ns(lasted_ns if is_cut_short else stall.for_)} in {_in_words(self.frame)}{call}"
        )
        closest = max((seen.closeness for seen in (*self.during.values(), *self.afterwards.values())), default=0)
        during, afterwards = (
            [seen for seen in part.values() if seen.closeness == closest] for part in (self.during, self.afterwards)
        )
        sightings = during or afterwards
        runs = [f"{self._name(other.thread)} ran {_in_words(other.frame)}" for other in sightings[:_OTHERS_MAX]]
        if not runs:
            return f"{text}; no other thread of that node was seen in the program's own code meanwhile"
        return f"{text}, {'while' if during else 'and then'} {' and '.join(runs)}"


def stall_stories(case: SeededScenario) -> tuple[str, ...]:
    """Run a case whose stalls are listed, and return a sentence on each of the first few."""
    running = Running(case.load(), case.seed, keep_trace=False, checks_enabled=False)
    witness = WITNESSES[running.world] = _Witness()
    try:
        with suppress(ModelCrash), repeating():
            running.finish()
    finally:
        del WITNESSES[running.world]
    return tuple(story.sentence() for story in witness.stories)


class _Witness:
    def __init__(self) -> None:
        self.stories: list[_Story] = []
        self._frames: dict[Location, Frame] = {}
        self._python_frames: dict[tuple[Thread, bool], Frame | None] = {}

    def is_watching(self, thread: Thread) -> bool:
        return any(story.is_open(thread) for story in self.stories)

    def on_stall(self, thread: Thread, stall: ListedStall, *, is_call: bool) -> None:
        if len(self.stories) < _STALLS_MAX:
            frame = _python_frame(thread) or self._own_frame(thread) or Frame(stall.function or stall.place)
            now = thread.kernel.machine.world.now
            self.stories.append(
                _Story(thread, stall, now, frame, _subject(thread, is_call=is_call), _goroutine(thread))
            )
            self._python_frames.clear()

    def on_resume(self, thread: Thread) -> None:
        for story in self.stories:
            if story.thread is thread and story.ended_ns is None:
                story.ended_ns = thread.kernel.machine.world.now

    def on_arrival(self, thread: Thread, *, is_call: bool) -> None:
        for story in (story for story in self.stories if story.is_open(thread)):
            if _goroutine(thread) == story.goroutine and (story.goroutine or thread is story.thread):
                continue
            is_same_lock = not is_call and _subject(thread, is_call=False) == story.subject
            is_same_file = is_call and _subject(thread, is_call=True) == story.subject
            if (frame := self._frame(thread, is_same_lock=is_same_lock)) is None:
                return
            sighting = _Sighting(2 if is_same_lock or is_same_file else 0 if is_call else 1, thread, frame)
            seen = story.during if story.ended_ns is None else story.afterwards
            key = (thread, "" if story.ended_ns is None else frame.function)
            if key not in seen or sighting.closeness >= seen[key].closeness:
                seen[key] = sighting

    def _frame(self, thread: Thread, *, is_same_lock: bool) -> Frame | None:
        """Python's frames take a core file, so they are read at most twice for each thread and stall."""
        key = (thread, is_same_lock)
        if key not in self._python_frames:
            self._python_frames[key] = _python_frame(thread)
        return self._python_frames[key] or self._own_frame(thread)

    def _own_frame(self, thread: Thread) -> Frame | None:
        location = thread.process.space.code.own_frame(thread.real, _DEPTH)
        if location is None:
            is_generated = thread.process.space.code.locate(thread.real.register("rip")) is None
            return Frame("generated code") if is_generated and thread.process.space.breakpoints.has_generated else None
        if location not in self._frames:
            self._frames[location] = frame_of(location)
        return self._frames[location]


def _python_frame(thread: Thread) -> Frame | None:
    with suppress(NoStacks):
        if runs_python(thread.process):
            frames = stacks_of(thread.process, native=False).get(thread.tid, [])
            return next(iter([frame for frame in frames if not frame.is_standard] or frames), None)
    return None


def _goroutine(thread: Thread) -> int:
    """Return the address of the running goroutine, which Go keeps in r14, or 0 in other code."""
    location = thread.process.space.code.locate(thread.real.register("rip"))
    return thread.real.register("r14") if location and location.mapping.index.is_go(location.offset) else 0


def _subject(thread: Thread, *, is_call: bool) -> int:
    if is_call:
        return thread.real.arguments.cast("i")[0]
    with suppress(Errno):
        return operand_address(thread.real)
    return 0


def _in_words(frame: Frame) -> str:
    place = f"{os.path.basename(frame.file)}:{frame.line}" if frame.line else frame.file
    return f"`{frame.function}`{place and f' ({place})'}"
