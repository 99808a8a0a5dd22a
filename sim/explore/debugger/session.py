"""A debugging session: the current moment and node, the moves between moments, and the changes made by hand."""

import pdb
import sys
from collections.abc import Callable
from dataclasses import dataclass
from types import FrameType
from typing import Any

from sim.explore.debugger.changes import Change, is_model_code
from sim.explore.debugger.errors import DebugError
from sim.explore.debugger.expressions import Expression
from sim.explore.debugger.moment import Moment
from sim.explore.debugger.timeline import Position, Sent, Timeline
from sim.explore.debugger.what_if import Branch
from sim.explore.traces.records import TraceRecord
from sim.world import trace as codes
from sim.world.world import World

_WINDOW_MIN, _WINDOW_SHARE = 40, 50
"""A repetition of the run finds the changes of one in 50 of its records on either side, so most steps need none."""


@dataclass(frozen=True)
class LastChange:
    """The answer to `when`. `line` is the line of the model that made the change, if it is known."""

    change: Change
    line: str


class Session:
    """Begins at the violation, with the guilty node. An impossible move raises DebugError and changes nothing."""

    def __init__(self, timeline: Timeline) -> None:
        self.moment = Moment(timeline, Position(timeline.violation))
        self.node = timeline.guilty_record().node or timeline.nodes[0]
        self._branch: Branch | None = None
        self._earlier: list[tuple[Moment, Branch | None]] = []
        self._last_when: tuple[Moment, str] | None = None
        self._window: tuple[Timeline | None, range, list[Change]] = (None, range(0), [])

    @property
    def timeline(self) -> Timeline:
        return self.moment.timeline

    @property
    def branch(self) -> Branch:
        return self._branch or Branch.of(self.timeline.loaded, self.timeline.seed, self.timeline.origin_ns)

    def go(self, position: Position) -> None:
        self.moment = Moment(self.timeline, position)

    def go_to(self, place: str) -> None:
        """Go to a place. Unless it is a time, its node becomes the current one."""
        self.go(self.timeline.locate(place))
        if self.moment.position.t_ns is None:
            self.node = self.moment.record.node or self.node

    def step(self, count: int, *, own: bool = False) -> None:
        """Move by `count` records, or by those of the current node. Stop at either end of the run."""
        records, here = self.timeline.records, self.moment.record.number
        ahead = records[here:] if count > 0 else records[: here - 1][::-1]
        ahead = [record for record in ahead if record.node == self.node] if own else ahead
        if not ahead:
            whose = f"of {self.node}" if own else "of the run"
            raise DebugError(f"there is no {'later' if count > 0 else 'earlier'} record {whose}")
        self.go(Position(ahead[: abs(count)][-1].number))

    def to_cause(self) -> None:
        cause = self.timeline.cause_of(self.moment.record)
        if cause is None:
            raise DebugError("this record has no recorded cause; `prev` goes to the node's previous one")
        self.go_to(str(cause.number))

    def to_effect(self) -> list[TraceRecord]:
        """Go to the first record that this one caused, and return the others."""
        timeline, here = self.timeline, self.moment.record.number
        own_step = timeline.records[here : timeline.last_of_step(here)]
        effects = [record for record in own_step if timeline.cause_of(record) is self.moment.record]
        later = timeline.records[here + len(own_step) :]
        woken = [
            record for record in later if record.t_ns == self.moment.t_ns and timeline.trigger_of(record).number == here
        ]
        effects += [record for record in later if record.cause == here or record in woken]
        if not effects:
            raise DebugError("this record caused no other record")
        self.go_to(str(effects[0].number))
        return effects[1:]

    def changes(self) -> list[Change]:
        """Return what the current step has changed."""
        timeline, here = self.timeline, self.moment.record.number
        if self._window[0] is not timeline or here not in self._window[1]:
            reach = max(_WINDOW_MIN, here // _WINDOW_SHARE)
            first, last = max(1, here - reach), min(len(timeline.records), here + reach)
            nodes = {record.node for record in timeline.records[first - 1 : last]} - {""}
            self._window = timeline, range(first, last + 1), timeline.changes(first, last, nodes)
        return [change for change in self._window[2] if change.step == timeline.step_of(here)]

    def _expression(self, text: str) -> Expression:
        return Expression(text, self.timeline.nodes, self.node)

    def evaluate(self, text: str) -> Any:
        expression = self._expression(text)

        def look(world: World, _: object) -> Any:
            value = expression.value(world)
            expression.require_success()
            return value

        return self.timeline.visit(self.moment.position, look)

    def when(self, text: str) -> LastChange:
        """Go back to the last change of an expression. If `when` has just shown that, go to the one before."""
        timeline, here, expression = self.timeline, self.moment.record.number, self._expression(text)
        changes = timeline.history(expression, here)
        earlier = [change for change in changes if change.visible_from < here and change.step != timeline.step_of(here)]
        if not changes:
            raise DebugError(f"{text} has had no value so far")
        change = (earlier if earlier and self._last_when == (self.moment, text) else changes)[-1]
        tracers = timeline.trace_lines([change.step], lambda world: {text: expression.value(world)})
        is_own_step = change.record and timeline.step_of(change.record) == change.step
        self.go(Position(change.record if is_own_step else change.visible_from))
        self.node, self._last_when = change.node, (self.moment, text)
        return LastChange(change, tracers[change.step].line_of(change))

    def until(self, text: str, *, from_start: bool) -> None:
        """Go to the first step after which a condition holds."""
        condition = self._expression(text)
        position = self.timeline.first_where(condition, 0 if from_start else self.moment.record.number)
        if position is None:
            raise DebugError(f"{text} {'never holds' if from_start else 'holds at no later record'}")
        self.go(position)
        self.node = self.moment.record.node if self.moment.record.node in condition.nodes else self.node

    def enter_pdb(self) -> None:
        """Run the current step again under pdb, from its first line of the model."""
        stdin, stdout = sys.stdin, sys.stdout
        entered: list[FrameType] = []

        def trap(frame: FrameType, event: str, argument: object) -> object:
            if not is_model_code(frame):
                return None
            if event == "call":
                return trap
            entered.append(frame)
            debugger = pdb.Pdb(nosigint=True) if stdin.isatty() else pdb.Pdb(stdin=stdin, stdout=stdout, nosigint=True)
            debugger.reset()
            debugger.botframe = frame.f_back
            debugger.set_step()
            frame.f_trace = debugger.trace_dispatch
            sys.settrace(debugger.trace_dispatch)
            return debugger.trace_dispatch(frame, event, argument)

        self.timeline.trace_steps({self.timeline.step_of(self.moment.record.number): lambda _: trap})
        if not entered:
            raise DebugError("this record runs no Python code of the model; try `step` or `cause`")

    # What if.

    def message(self, number: int | None) -> Sent:
        """Return the message of a record, by default the current one or the reply that woke the current task."""
        timeline = self.timeline
        record = (
            timeline.trigger_of(self.moment.record)
            if number is None
            else timeline.record(timeline.locate(number).record)
        )
        if record.code != codes.DELIVER:
            raise DebugError(f"record {record.number} delivers no message; `messages` lists the messages in flight")
        return next(sent for sent in timeline.messages if sent.record == record.number)

    def change_run(self, change: Callable[[Branch], Branch]) -> None:
        """Continue in the changed run, at the same time."""
        before = self.branch
        branch = change(before)
        timeline = Timeline(branch.load(), branch.case.seed)
        branch.require_effect(before, timeline)
        if self.timeline.snapshots is not None:
            self.timeline.drop_snapshots()
            timeline.keep_snapshots()
        self._earlier.append((self.moment, self._branch))
        self._branch, self.moment = (
            branch,
            Moment(timeline, timeline.at_exactly(min(self.moment.t_ns, timeline.end_ns))),
        )

    def undo(self) -> None:
        if not self._earlier:
            raise DebugError("nothing has been changed")
        self.timeline.drop_snapshots()
        self.moment, self._branch = self._earlier.pop()
