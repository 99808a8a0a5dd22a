"""A run that is being debugged: its records, the ways to find one of them, and the questions about its state."""

import re
import sys
from bisect import bisect_right
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any, TypeVar

from sim.checks.verdict import Verdict
from sim.execution.result import Run
from sim.execution.running import Running
from sim.execution.snapshots import snapshots_enabled
from sim.explore.debugger.changes import Change, FieldTracker, LineTracer
from sim.explore.debugger.errors import DebugError
from sim.explore.debugger.expressions import Expression
from sim.explore.debugger.processes import ProcessWatch
from sim.explore.debugger.replays import Diverged, Observer, Replay, ReplaySnapshots
from sim.explore.debugger.steps import Step, Stepper, Stop, packets_in_flight
from sim.explore.debugger.values import ABSENT
from sim.explore.failure import CRASH_CHECK
from sim.explore.fault_words import with_fault_settings
from sim.explore.traces.causal_trace import RankedSelection, evidence_records, trigger_of, with_cited_ops
from sim.explore.traces.lies import with_lies
from sim.explore.traces.records import TraceRecord, format_payload, records_of, type_names_of
from sim.explore.traffic.connections import connections_of, with_message_texts
from sim.output.suggestions import did_you_mean
from sim.scenario.loader import LoadedScenario
from sim.world import trace as codes
from sim.world.crash_site import CrashSite, ModelCrash
from sim.world.message import Message
from sim.world.output_mode import repeating
from sim.world.quantities import DURATION
from sim.world.trace import Record
from sim.world.units import format_ns
from sim.world.world import World

T = TypeVar("T")
TraceFunction = Callable[..., Any]

_HANDLED = (codes.DELIVER, codes.TIMER, codes.WAKE, codes.NODE)
_NAMED = re.compile(r"([^\W\d][\w./-]*)(?:\((.*)\))?(?:#(\d{1,18}))?")
_OPERATION_WITH_RESULT = re.compile(r"([^\W\d][\w./-]*)(?:\((.*?)\))?#(\d{1,18}) (?:\?|-> .*|of .*)")
_PLACES = "a time (1.55s), a record's number (812), an event (BecameLeader#3), an operation (get#43), start or end"


@dataclass(frozen=True)
class Position:
    """The moment after the step that wrote `record`. With `t_ns`, time has then gone on to there without a record."""

    record: int
    t_ns: int | None = None


@dataclass(frozen=True)
class Sent:
    """One message. `record` is that of its delivery or loss, or None if the run ends before."""

    source: str
    target: str
    sent_ns: int
    cause: int
    message: Message
    record: int | None


class Timeline:
    """Runs a seed once. If the model raises an exception, `run` is None and `crash` says where."""

    def __init__(self, loaded: LoadedScenario, seed: int, check: str | None = None) -> None:
        self.loaded, self.seed = loaded, seed
        self.run: Run | None = None
        self.crash: CrashSite | None = None
        self.snapshots: ReplaySnapshots | None = None
        self._raw: list[Record] = []
        self._steps: list[int] = []  # for each record, the position of its step
        running = Running(loaded, seed, keep_trace=True)
        world, self.scenario = running.world, running.scenario
        stepper = Stepper(world, self._note)
        try:
            with repeating():
                self.run = running.finish(before_close=stepper.end_step)
        except ModelCrash as error:
            self.crash = error.site
        self.nodes = tuple(world.nodes)
        self.clients = frozenset(name for name, node in world.nodes.items() if node.is_client)
        self.programs = frozenset(name for name, node in world.nodes.items() if node.machine is not None)
        self.origin_ns = world.origin
        self.end_ns, self.printed = world.now, tuple(world.printed)
        self.fingerprint = "" if self.run is None else self.run.fingerprint
        names = type_names_of(self.scenario)
        names.use()
        decoded = list(world.trace.records())[: len(self._raw)]  # closing the tasks writes some more
        records = records_of(decoded, previous_task_steps=world.trace.follows)
        records = with_lies(records, world.alterations.entries, names.current)
        self.connections = connections_of(records) if self.programs else []
        records = with_cited_ops(records, self.run.failed if self.run else ())
        self.records = with_fault_settings(
            with_message_texts(records, self.connections), self.run.fired if self.run else ()
        )
        self._causes = RankedSelection(self.records)
        self.messages = list(self._messages(world))
        self.verdict, self.violation = self.first_violation(check)

    def _messages(self, world: World) -> Iterator[Sent]:
        for number, raw in enumerate(self._raw, 1):
            if raw[1] in (codes.DELIVER, codes.LOST):
                source, target, sent_ns, cause, message = raw[2:7]
                yield Sent(source, target, sent_ns, cause, message, number)
        for *_, link, message, sent_ns, cause in packets_in_flight(world):
            yield Sent(link.source, link.target, sent_ns, cause, message, None)

    def _note(self, step: Step) -> None:
        self._raw += step.records
        self._steps += [step.position] * len(step.records)

    def record(self, number: int) -> TraceRecord:
        return self.records[number - 1]

    def step_of(self, number: int) -> int:
        return self._steps[number - 1]

    def last_of_step(self, number: int) -> int:
        """Return the last record of the step that wrote this one."""
        return bisect_right(self._steps, self.step_of(number))

    def time_of(self, position: Position) -> int:
        return self.record(position.record).t_ns if position.t_ns is None else position.t_ns

    # The violation.

    def first_violation(self, check: str | None) -> tuple[Verdict | None, int]:
        """Return the earliest failed verdict with the record that shows it, or else None and the last record."""
        if self.crash is not None:
            site = self.crash
            own = (one for one in reversed(self.records) if one.node == site.node and one.t_ns <= site.t_ns)
            number = next((one.number for one in own if one.code in _HANDLED), len(self.records))
            return Verdict(CRASH_CHECK, "fail", site.say(), at_ns=site.t_ns, evidence=(number,)), number
        assert self.run is not None
        failed = [verdict for verdict in self.run.failed if check is None or verdict.is_of(check)]
        if check is not None and not failed:
            others = ", ".join(verdict.check for verdict in self.run.failed) or "nothing"
            raise DebugError(f"seed {self.seed} does not violate {check}; it violates {others}")
        new = [verdict for verdict in failed if not verdict.known]
        found = [(verdict, self._shown_by(verdict)) for verdict in new or failed]
        return min(found, key=lambda pair: pair[1], default=(None, len(self.records)))

    def _shown_by(self, verdict: Verdict) -> int:
        evidence = evidence_records(self.records, verdict)
        answered = [one for one in evidence if not (one.code == codes.RETURN and one.fields[2] == "unknown")]
        revealing = [one for one in evidence if one.t_ns == verdict.at_ns]  # later records are only witnesses
        if evidence:
            return (revealing or answered or evidence)[-1].number
        return len(self.records) if verdict.at_ns is None else self._last_until(verdict.at_ns)

    def guilty_record(self) -> TraceRecord:
        """Return the record of the violation. If a client only saw it, return the server's step that answered."""
        violation = record = self.record(self.violation)
        callers = {*self.clients, *(op.client for op in violation.internal_ops)}
        while self.crash is None and record.node in callers:
            cause = self.cause_of(record)
            if cause is None or (record.code == codes.WAKE and cause.t_ns != record.t_ns):  # no answer came
                return violation
            if record.code == codes.DELIVER and cause.node not in self.clients:
                return cause  # it sent the reply, even if a server has called the store that it hosts itself
            record = cause
        return record

    def cause_of(self, record: TraceRecord) -> TraceRecord | None:
        """Return the record that led to this one: the handler that sent a message, or the reply that woke a task."""
        if record.code in (codes.CALL, codes.RETURN):
            first = self.record(bisect_right(self._steps, self.step_of(record.number) - 1) + 1)
            return None if first is record else first
        if record.code == codes.WAKE and (trigger := self.trigger_of(record)) is not record:
            return trigger
        return self._causes.cause_of(record)

    def trigger_of(self, record: TraceRecord) -> TraceRecord:
        return trigger_of(self.records, record)

    # Finding records.

    def require_node(self, name: str) -> str:
        if name not in self.nodes:
            raise DebugError(f"no node named {name!r}{did_you_mean(name, self.nodes)}")
        return name

    def locate(self, place: str | int) -> Position:
        """Find a place as the commands print it. A number is that of a record."""
        text = str(place).strip()
        named = {"start": 1, "end": len(self.records), "violation": self.violation}
        if text == "violation" and self.verdict is None:
            raise DebugError(f"seed {self.seed} violates nothing; `end` is its last record")
        if text in named:
            return Position(named[text])
        if re.fullmatch(r"#?\d[\d,]{0,24}", text):
            number = int(text.lstrip("#").replace(",", ""))
            if not 1 <= number <= len(self.records):
                raise DebugError(f"no record {number}: the run has the records 1 to {len(self.records)}")
            return Position(number)
        faults = (one for one in self.records if one.code == codes.FAULT and one.fields[0] == text)
        if (fault := next(faults, None)) is not None:
            return Position(fault.number)
        if match := _OPERATION_WITH_RESULT.fullmatch(text) or _NAMED.fullmatch(text):
            return Position(self._named(match[1], match[2], None if match[3] is None else int(match[3])))
        try:
            ns = DURATION.parse(text.replace(",", "") if re.fullmatch(r"\d+(,\d{3})+ ?ns", text) else text)
        except ValueError:
            raise DebugError(f"{text!r}: expected {_PLACES}") from None
        if ns > self.end_ns:
            raise DebugError(f"{text} is after the end of the run at {format_ns(self.end_ns)}")
        return self.at_exactly(ns) if text.endswith("ns") else self._at_time(ns)

    def _at_time(self, ns: int) -> Position:
        """Printed times are cut to three decimals, so a time includes the records that are printed with it."""
        number, shown = self._last_until(ns), format_ns(ns)
        if DURATION.parse(shown) == ns:
            while number < len(self.records) and format_ns(self.record(number + 1).t_ns) == shown:
                number += 1
        return Position(number, max(ns, self.record(number).t_ns))

    def at_exactly(self, ns: int) -> Position:
        return Position(self._last_until(ns), ns)

    def _last_until(self, ns: int) -> int:
        return max(1, bisect_right(self.records, ns, key=lambda record: record.t_ns))

    def _named(self, name: str, values: str | None, number: int | None) -> int:
        """Find the end of an operation, or the n-th event or delivered message of a type that has these values."""
        calls = {one.operation_number: one for one in self.records if one.code == codes.CALL}
        verbs = {str(call.fields[2]) for call in calls.values()}
        if name in verbs:
            if number not in calls or calls[number].fields[2] != name:
                own = [f"{name}#{op}" for op, call in calls.items() if call.fields[2] == name]
                reason = (
                    f"operation {number} is a {calls[number].fields[2]}" if number in calls else "no such operation"
                )
                raise DebugError(
                    f"{name}{'' if number is None else f'#{number}'}: {reason}; they go from {own[0]} to {own[-1]}"
                )
            ends = (one for one in self.records if one.code == codes.RETURN and one.operation_number == number)
            return next(ends, calls[number]).number
        kinds: dict[str, list[int]] = {}
        for code in (codes.DELIVER, codes.EMIT):  # an event goes before a message of the same name
            of_code: dict[str, list[int]] = {}
            for one in self.records:
                if one.code == code:
                    of_code.setdefault(_type_name(one), []).append(one.number)
            kinds |= of_code
        if name not in kinds:
            hint = did_you_mean(name, [*kinds, *verbs]) or f"; expected {_PLACES}"
            raise DebugError(f"no event, message or operation named {name!r} in this run{hint}")
        found = kinds[name]
        if values:
            wanted, example = set(values.split(", ")), format_payload(self.record(found[0]).payload or ())
            found = [one for one in found if wanted <= _printed_values(self.record(one))]
            name = f"{name}({values})"
            if not found:
                raise DebugError(f"the run has no {name}; the first of that type is {example}")
        if number is not None and not 1 <= number <= len(found):
            raise DebugError(f"{name}#{number}: the run has {name}#1 to {name}#{len(found)}")
        return found[(number or 1) - 1]

    # Repeating the run.

    def _new_replay(self, prepare: Callable[[World], None] | None = None) -> Replay:
        running = Running(self.loaded, self.seed, keep_trace=False, checks_enabled=self.scenario.stop == "violation")
        if prepare is not None:
            prepare(running.world)
        return Replay(running, self._raw, has_crashed=self.crash is not None)

    def keep_snapshots(self) -> None:
        """Let `visit` start from snapshots of real programs. Their processes stay until `drop_snapshots`."""
        if self.programs.issuperset(self.nodes) and snapshots_enabled() and self.snapshots is None:
            span = range(self.origin_ns, self.origin_ns + self.scenario.duration)
            self.snapshots = ReplaySnapshots(self._new_replay, span)

    def drop_snapshots(self) -> None:
        if self.snapshots is not None:
            self.snapshots.close()

    def replay(self, observer: Observer, prepare: Callable[[World], None] | None = None) -> None:
        """Run the seed again, and call `observer` after each step, until it raises Stop or the run ends."""
        self._new_replay(prepare).finish(observer)

    def visit(
        self, position: Position, look: Callable[[World, Step], T], prepare: Callable[[World], None] | None = None
    ) -> T:
        """Return what `look` finds in the world at a position. It may change that world.

        Without `prepare`, which gets the world before its first step, `look` may run in a forked process, and again
        if that copy is not believed.
        """
        question = partial(self._look, position, lambda replay, step: look(replay.world, step))
        return self._ask(position, question) if prepare is None else question(self._new_replay(prepare))

    def visit_processes(self, position: Position, look: Callable[[World, ProcessWatch], T]) -> T:
        return self._ask(position, partial(self._look, position, lambda one, _: look(one.world, one.processes)))

    def _ask(self, position: Position, question: Callable[[Replay], T]) -> T:
        if self.snapshots is None:
            return question(self._new_replay())
        return self.snapshots.answer(self.record(position.record).t_ns, question)

    def _look(self, position: Position, look: Callable[[Replay, Step], T], replay: Replay) -> T:
        found: list[T] = []

        def observe(world: World, step: Step) -> None:
            if self.programs:
                replay.processes.after_step(world)
            if step.last < position.record:
                return
            if position.t_ns is not None:
                if step.last < len(self.records) and world.kernel.peek() <= position.t_ns:
                    return  # a disk may still complete a sync
                world.kernel._now = position.t_ns
            try:
                found.append(look(replay, step))
            except OSError as error:
                raise DebugError(f"{error.filename or 'cannot write'}: {error.strerror}") from None
            raise Stop

        replay.finish(observe)
        if not found:
            raise Diverged(f"the seed did not reach record {position.record} when it ran again; try sim doctor")
        return found[0]

    def changes(self, first: int, last: int, nodes: Collection[str] | None = None) -> list[Change]:
        """Return the changes that become visible at the records `first` to `last`."""
        if self.programs.issuperset(self.nodes if nodes is None else nodes):  # they have no fields
            return []
        found: list[Change] = []
        tracker: list[FieldTracker] = []
        before = bisect_right(self._steps, self.step_of(first) - 1)  # the last record of the previous step

        def observe(world: World, step: Step) -> None:
            if tracker:
                found.extend(tracker[0].changes(step))
            elif step.last >= before:
                tracker.append(FieldTracker(world, self.nodes if nodes is None else nodes))
            if step.last >= last:
                raise Stop

        self.replay(observe)
        return found

    def history(self, expression: Expression, until: int) -> list[Change]:
        """Return each change of an expression's value up to a record. Raise DebugError if it never has one."""
        found: list[Change] = []
        nodes = expression.nodes

        def observe(world: World, step: Step) -> None:
            if (node := next((name for name in step.handlers if name in nodes), None)) is not None:
                before, after = found[-1].after if found else ABSENT, expression.watch(world)
                if before is not after and before != after:
                    del found[:-1]  # old copies of a long log would fill the memory
                    place = (step.handlers[node], world.now, step.position, step.visible_from)
                    found.append(Change(node, expression.text, before, after, *place))
            if step.last >= until:
                raise Stop

        self.replay(observe)
        expression.require_success()
        return found

    def first_where(self, condition: Expression, after: int = 0) -> Position | None:
        """Return the first position after a record at which the condition holds."""
        found: list[Position] = []

        def observe(world: World, step: Step) -> None:
            if step.records and step.visible_from > after:
                value = condition.watch(world)
                if value is not ABSENT and value:
                    found.append(Position(step.visible_from))
                    raise Stop

        self.replay(observe)
        condition.require_success()
        return found[0] if found else None

    def trace_steps(self, tracers: Mapping[int, Callable[[World], TraceFunction]]) -> None:
        """Run the steps at these positions under Python trace functions. Position 1 is before the first entry."""
        previous, last = sys.gettrace(), max(tracers)

        def observe(world: World, step: Step) -> None:
            if step.position in tracers:
                sys.settrace(previous)
            if step.position >= last:
                raise Stop
            if step.position + 1 in tracers:
                sys.settrace(tracers[step.position + 1](world))

        try:
            self.replay(observe)
        finally:
            sys.settrace(previous)

    def trace_lines(self, steps: Iterable[int], read: Callable[[World], dict[str, Any]]) -> dict[int, LineTracer]:
        """Find the lines of these steps that change the values which `read` returns."""
        tracers: dict[int, LineTracer] = {}

        def starter(position: int) -> Callable[[World], LineTracer]:
            return lambda world: tracers.setdefault(position, LineTracer(lambda: read(world)))

        self.trace_steps({position: starter(position) for position in steps})
        return tracers


def _type_name(record: TraceRecord) -> str:
    payload: Sequence[Any] = record.payload or ("",)
    is_call = payload[0] in ("Ask", "Answer") and len(payload) > 3 and isinstance(payload[3], list)
    return str(payload[3][0] if is_call else payload[0])


def _printed_values(record: TraceRecord) -> set[str]:
    return set(format_payload(record.payload or ()).partition("(")[2][:-1].split(", "))
