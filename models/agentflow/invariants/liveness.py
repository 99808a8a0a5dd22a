"""Checks that every workflow run ends in the settle phase, which begins when all faults are healed."""

from typing_extensions import override

from models.agentflow.events import CommandAnswered, Recorded
from models.agentflow.protocol import history as h
from models.agentflow.protocol.example.workflows import SIGNAL_COUNT
from sim import Emitted, RunRecord, format_ns
from sim.invariants import LivenessCheck, node_and_time, sees


class Liveness(LivenessCheck):
    """Every run ends within `time_limit` ns, counted from the start of the settle phase or of the run if later."""

    def __init__(self, time_limit: int) -> None:
        super().__init__()
        self.settle_needed_ns = time_limit
        self.claim = f"every run ended within {format_ns(time_limit)} of healing"
        self._started: dict[str, Emitted[Recorded]] = {}
        self._ended: dict[str, int] = {}
        self._last_event: dict[str, Emitted[Recorded]] = {}

    @sees(Recorded)
    def on_recorded(self, emitted: Emitted[Recorded]) -> None:
        event = emitted.event
        self._started.setdefault(event.run, emitted)
        self._last_event[event.run] = emitted
        if isinstance(event.event, h.TERMINAL):
            self._ended.setdefault(event.run, emitted.t_ns)

    def may_be_late(self, started: Emitted[Recorded], record: RunRecord) -> bool:  # noqa: ARG002
        """Return whether the application has a reason of its own for a run that exceeds the time limit."""
        return False

    def after_settle(self, record: RunRecord) -> None:
        for run, started in self._started.items():
            due = max(record.settle_ns, started.t_ns) + self.settle_needed_ns
            if (
                due <= record.end_ns
                and self._ended.get(run, due + 1) > due
                and not self.excused(self.may_be_late(started, record))
            ):
                last = self._last_event[run]
                sentence = (
                    f"{run} ({node_and_time(started)}) had not ended at {format_ns(due)}; "
                    f"its last event is {type(last.event.event).__name__} ({node_and_time(last)})"
                )
                self.report_violation(due, sentence, started, last)
        if not self._ended:
            self.not_judged("no run ended or reached its time limit")


class ExampleLiveness(Liveness):
    """Every run ends in time, except a reminder whose client crashed before it had sent all signals."""

    def __init__(self, time_limit: int) -> None:
        super().__init__(time_limit)
        self._fully_signalled: set[str] = set()

    @sees(CommandAnswered)
    def on_answered(self, emitted: Emitted[CommandAnswered]) -> None:
        if (emitted.event.signal, emitted.event.serial) == ("poke", SIGNAL_COUNT):
            self._fully_signalled.add(emitted.event.run)

    @override
    def may_be_late(self, started: Emitted[Recorded], record: RunRecord) -> bool:
        first_run = started.event.run.partition("~")[0]  # before any continue-as-new
        if first_run in self._fully_signalled:
            return False
        starts = (op for op in record.history if op.key == first_run and op.arg == "reminder")
        crashes = record.disturbances.causing("down")
        return any(crash.since_ns >= op.call_ns for op in starts for crash in crashes.on(op.client))
