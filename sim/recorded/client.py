"""The node that sends recorded requests, and the checks that report its verdicts.

Its process only carries out jobs: it sends one request, or reads one store. A `Replay` decides what to do.
"""

from collections.abc import Callable, Iterator
from typing import Any, ClassVar, Final

from sim.checks.check import Check, RunRecord, sees
from sim.checks.verdict import Verdict, nothing_judged
from sim.programs.python.node import PythonNode, PythonProgram
from sim.world.message import Emitted, Event
from sim.world.own_names import ENGINE_PACKAGE

_PROGRAM = f"{ENGINE_PACKAGE}.programs.python.child.clients.recorded:main"

UNJUDGED: Final = "unjudged"
"""The variant of an unknown verdict on a write that fails or shows nothing even without faults."""

Job = tuple[Any, ...]
"""The name of a function in the client's process, and its arguments. Its result is (error, value)."""


class RequestsJudged(Event):
    """The verdict of one of the `REQUEST_CHECKS`. `status` may also be `idle`."""

    check: str
    status: str
    detail: str
    variant: str = ""
    because: tuple[str, ...] = ()
    record: int = 0
    """For a failure, the number of the trace record at which its request ended."""
    identity: str = ""


class Advised(Event):
    """What the user can do if a check's failure is harmless. It is no part of the fingerprint."""

    traced: ClassVar[bool] = False
    check: str
    lines: tuple[str, ...]


class RecordedClient(PythonNode):
    """Runs one job at a time. `on_boot` is called at each start of the node, and `kinds` are those of the stores."""

    def __init__(self, kinds: tuple[str, ...], on_boot: "Callable[[RecordedClient], None]") -> None:
        super().__init__(PythonProgram(_PROGRAM, (_PROGRAM,), arguments=kinds))
        self._on_boot = on_boot
        self._idle_handle: int | None = None
        self._on_result: Callable[[str, Any], None] | None = None

    def on_start(self) -> None:
        super().on_start()
        self._on_boot(self)

    def _start(self) -> None:
        self.machine.strict_network = True
        super()._start()

    def _begin_workload(self) -> dict[str, Callable[..., Any]]:
        return super()._begin_workload() | {"next operation": self._become_idle, "job done": self._finish}

    def _become_idle(self, handle: int) -> None:
        self._idle_handle = handle

    @property
    def is_idle(self) -> bool:
        return self._idle_handle is not None

    def start_job(self, job: Job, on_result: Callable[[str, Any], None]) -> None:
        handle, self._idle_handle, self._on_result = self._idle_handle, None, on_result
        self.notify((handle, "step", job))

    def _finish(self, error: str, value: Any) -> None:
        on_result, self._on_result = self._on_result, None
        if on_result is not None:
            on_result(error, value)

    def abandon_job(self, reason: str) -> None:
        self._finish(reason, None)
        self._replace_process(f"after {self._node._world.now}")

    def kill(self) -> None:
        self._idle_handle = None
        super().kill()
        self._finish("the client has crashed", None)


class RequestCheck(Check):
    """Reports the verdict that the client of recorded requests has reached for one of the `REQUEST_CHECKS`."""

    per_system: ClassVar[bool] = False

    def __init__(self, name: str) -> None:
        self.name = name
        self._judged: Emitted[RequestsJudged] | None = None
        self._advice: tuple[str, ...] = ()

    @sees(Advised)
    def on_advised(self, emitted: Emitted[Advised]) -> None:
        if emitted.event.check == self.name:
            self._advice = emitted.event.lines

    @sees(RequestsJudged)
    def on_judged(self, emitted: Emitted[RequestsJudged]) -> None:
        if emitted.event.check == self.name:
            self._judged = emitted

    def verdicts(self, record: RunRecord) -> Iterator[Verdict]:
        yield self.conclude(record)

    def conclude(self, record: RunRecord) -> Verdict:  # noqa: ARG002
        if self._judged is None:
            return Verdict(self.name, "unknown", "the run ended before the recorded requests were judged")
        event = self._judged.event
        if event.status == "fail":
            return Verdict(
                self.name, "fail", event.detail, at_ns=self._judged.t_ns, because=event.because + self._advice,
                evidence=(event.record,), variant=event.variant, identity=event.identity,
            )  # fmt: skip
        if event.status == "idle":
            return nothing_judged(self.name, event.detail)
        if event.status == "pass":
            return Verdict(self.name, "pass", event.detail)
        return Verdict(self.name, "unknown", event.detail, because=event.because, variant=event.variant)
