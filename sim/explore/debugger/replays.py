"""Runs a seed again, step by step: from its start, or for real programs from a snapshot of an earlier repetition.

Each repetition answers one question, and its world is then discarded. So no question can disturb the next.
"""

import sys
from bdb import BdbQuit
from collections.abc import Callable, Sequence
from contextlib import redirect_stdout, suppress
from functools import partial
from io import StringIO
from typing import Final, TypeVar

from sim.execution.running import Running
from sim.execution.snapshots import BYTES_MAX, SNAPSHOTS_MAX
from sim.explore.debugger.errors import DebugError
from sim.explore.debugger.processes import ProcessWatch
from sim.explore.debugger.steps import Step, Stepper, Stop
from sim.world.crash_site import ModelCrash
from sim.world.output_mode import repeating
from sim.world.trace import Record
from sim.world.world import World

T = TypeVar("T")
Observer = Callable[[World, Step], None]

_LEAD: Final = 8
"""A snapshot is taken this fraction of the duration before the moment in question, because users go back."""


class Diverged(DebugError):
    """A repetition differs from the first run."""


class Replay:
    """One repetition. It must write the `records` of the first run, and may raise only if that one `has_crashed`."""

    def __init__(self, running: Running, records: Sequence[Record], *, has_crashed: bool) -> None:
        self.world, self.processes = running.world, ProcessWatch()
        if running.has_programs and sys.platform == "linux":
            from sim.programs.linux.descriptors import WRITE_LISTENERS  # a run of models does not load it

            WRITE_LISTENERS.setdefault(self.world, self.processes.on_write)
        self._running, self._records, self._has_crashed = running, records, has_crashed
        self._observer: Observer = lambda world, _: self.processes.after_step(world)
        self._stepper = Stepper(self.world, self._after_step)

    def _after_step(self, step: Step) -> None:
        if step.records and (step.last > len(self._records) or step.records[-1] != self._records[step.last - 1]):
            raise Diverged(
                f"record {step.last} diverged when the seed was run again: an expression has an effect, "
                "or the run depends on more than its seed (sim doctor finds the cause)"
            )
        self._observer(self.world, step)

    def advance(self, t_ns: int) -> None:
        """Run to a time between the origin and the end of the scenario's duration."""
        with repeating():
            self._running.advance(t_ns)
        self._stepper.skip_step()  # the first run did not halt here

    def finish(self, observer: Observer) -> None:
        """Call `observer` after each further step, until it raises Stop or the run ends."""
        self._observer = observer
        with suppress(Stop), repeating():
            try:
                self._running.finish(before_close=self._stepper.end_step)
            except ModelCrash as error:
                if not self._has_crashed and not isinstance(error.__cause__, BdbQuit):
                    raise


class _Snapshot:
    def __init__(self, replay: Replay, t_ns: int) -> None:
        from sim.programs.freezing import FrozenWorld

        self.replay, self.t_ns = replay, t_ns
        try:
            replay.advance(t_ns)
            self.frozen = FrozenWorld(replay.world)
        except BaseException:
            self.close()
            raise

    def close(self) -> None:
        with suppress(Exception), repeating():
            self.replay.world.close()


class ReplaySnapshots:
    """Keeps a few repetitions that have stopped within `span`, and lets forked copies of them answer questions."""

    def __init__(self, new_replay: Callable[[], Replay], span: range) -> None:
        self._new_replay, self._span = new_replay, span
        self._kept: list[_Snapshot] = []  # the last used comes last
        self.refusal = ""
        """Why a snapshot has failed. No other is then tried, since each try costs a repetition."""

    def answer(self, t_ns: int, question: Callable[[Replay], T]) -> T:
        """Give `question` a repetition that has not yet reached a time. The answer should be picklable."""
        if self.refusal or t_ns <= self._span.start:
            return question(self._new_replay())
        try:
            snapshot = self._before(min(t_ns, self._span.stop))
            answer, printed = snapshot.frozen.in_copy(partial(_answer_or_error, question, snapshot.replay))
        except BaseException as error:
            self.close()  # a copy may have left half a message on a socket
            if not isinstance(error, Exception):
                raise
            self.refusal = repr(error)
            return question(self._new_replay())
        while len(self._kept) > SNAPSHOTS_MAX or sum(one.frozen.size_bytes for one in self._kept) > BYTES_MAX:
            self._kept.pop(0).close()
        sys.stdout.write(printed)
        if isinstance(answer, DebugError):
            raise answer
        return answer

    def _before(self, t_ns: int) -> _Snapshot:
        lead_ns = max(1, len(self._span) // _LEAD)
        near = [one for one in self._kept if t_ns - 3 * lead_ns <= one.t_ns < t_ns]
        best = max(near, key=lambda one: one.t_ns, default=None)
        best = best or _Snapshot(self._new_replay(), max(self._span.start, t_ns - lead_ns))
        self._kept = [*(one for one in self._kept if one is not best), best]
        return best

    def close(self) -> None:
        while self._kept:
            self._kept.pop().close()


def _answer_or_error(question: Callable[[Replay], T], replay: Replay) -> tuple[T | DebugError, str]:
    """A wrong question is no reason to distrust the copy. Also return what it prints, since a copy flushes nothing."""
    printed = StringIO()
    try:
        with redirect_stdout(printed):
            return question(replay), printed.getvalue()
    except Diverged:
        raise
    except DebugError as error:
        return error, printed.getvalue()
