"""The container runtime of a GPU node. It runs simulated processes on behalf of the node's agent.

The runtime raises and saves its epoch at every start and reset, so a higher epoch proves that all earlier processes are
gone. During a partition, a process might outlive its attempt (one run of a job). The checkpoint server then rejects
(fences) the process's writes.
"""

from contextlib import suppress
from dataclasses import dataclass
from typing import TYPE_CHECKING

from typing_extensions import override

from models.veriflow.events import (
    DevicesMissing,
    DeviceSwitched,
    DiskReplaced,
    EpochBegan,
    ProcessStarted,
    ProcessStopped,
    RuntimeReset,
)
from models.veriflow.protocol import messages as m
from models.veriflow.protocol.layout import ServerLayout
from models.veriflow.protocol.objects import JobSpec
from models.veriflow.settings import Settings
from sim import MS, Actor, Caller, Message, Refused, Timeout, on
from sim.retries import RetryingClient

if TYPE_CHECKING:
    from models.veriflow.protocol.parts import Parts

Key = tuple[int, int, int]
"""Identifies a process: (job uid, attempt number, index in the gang)."""

OTHER_EPOCH, BUSY, ATTEMPT_ENDED = "another epoch", "busy", "over"
"""Reasons for refusing to start a process."""
BARRIER_POLL = 20 * MS


class Epoch(Message):
    """The disk record of the node's epoch."""

    number: int


class FailedDevices(Message, tag="Fallen"):
    """The disk record of failed devices, which stay failed across restarts."""

    devices: tuple[int, ...] = ()


@dataclass
class ProcessState:
    """A process that resumed from checkpoint `step` at local time `started_at`. It last saved the checkpoint `saved`.

    A checkpoint is the running time completed, in ns.
    """

    key: Key
    devices: tuple[int, ...]
    spec: JobSpec
    step: int
    started_at: int
    saved: int
    code: int | None = None  # the exit code; None while it runs
    runtimes: tuple[str, ...] = ()  # of all members, if the gang saves only their common progress

    @property
    def attempt_id(self) -> tuple[int, int]:
        """(job uid, attempt number)"""
        return self.key[:2]

    @property
    def is_first_member(self) -> bool:
        return self.key[2] == 0


@dataclass(kw_only=True)
class ProcessClient(RetryingClient):
    """Retries a request for as long as the process that sends it runs."""

    process: ProcessState

    @override
    async def prepare_retry(self, error: Refused | Timeout, attempt: int) -> None:
        await super().prepare_retry(error, attempt)
        if self.process.code is not None:
            raise Refused(ATTEMPT_ENDED)


class ClosedAttempts:
    """The attempts that the agent has stopped in this epoch. A late request must not start their processes."""

    def __init__(self, runtime: "Runtime") -> None:
        self.runtime = runtime
        self.ids: set[tuple[int, int]] = set()  # (job uid, attempt number)

    def close(self, attempt_id: tuple[int, int]) -> None:
        """Remember the attempt even if it has no process, because a start request may still be in flight."""
        self.ids.add(attempt_id)


class Runtime(Actor):
    """Starts and stops processes. It answers each request with its process table."""

    def __init__(self, settings: Settings, layout: ServerLayout, parts: "Parts", agent: str) -> None:
        self.settings = settings
        self._layout = layout
        self._parts = parts  # the classes that mutation tests replace
        self.agent = agent

    def on_start(self) -> None:
        self._workload = self._parts.workload(self)
        self.processes: dict[Key, ProcessState] = {}
        self._exited: dict[Key, m.MemberProgress] = {}  # of gang members, which the first member may still ask for
        self._table_serial = 0  # lets the agent tell which of two process tables is newer
        self._closed_attempts = self._parts.closed_attempts(self)
        failed = self.disk.load(FailedDevices)
        self.missing = () if failed is None else failed.devices
        self._raise_epoch(above=0)
        if self.disk.replacements:
            self.emit(DiskReplaced(self.agent), at_once=True)
        self.emit(DevicesMissing(self.agent, self.missing))
        self.when_durable(self._notify_agent)

    def _raise_epoch(self, above: int) -> None:
        saved = self.disk.load(Epoch)
        self.epoch = self._parts.epochs().after(max(0 if saved is None else saved.number, above), self)
        self.disk.save(Epoch(self.epoch))
        self.emit(EpochBegan(self.agent, self.epoch))

    def table(self) -> m.ProcessTable:
        """Return the process table. Exited processes stay in it until the agent removes them."""
        processes = [m.Process(*process.key, process.devices, process.code) for process in self.processes.values()]
        self._table_serial += 1
        return m.ProcessTable(self.epoch, self._table_serial, tuple(processes), self.missing)

    def _notify_agent(self) -> None:
        self.send(self.agent, m.RuntimeStatus(self.table()))

    @on(m.TableAsk)
    def table_ask(self, _: Caller, request: m.TableAsk) -> m.ProcessTable:  # noqa: ARG002
        return self.table()

    # Starting

    @on(m.StartProcess)
    def start(self, caller: Caller, request: m.StartProcess) -> m.ProcessTable | None:
        key = request.job, request.attempt, request.member
        if key in self.processes:
            return self.table()
        refused = self._refusal(request)
        if refused:
            self.refuse(caller, refused)
            return None
        running = ProcessState(
            key, request.devices, request.spec, request.step, started_at=self.monotonic(), saved=request.step
        )
        running.runtimes = request.runtimes if isinstance(request, m.StartGangMember) else ()
        self.processes[key] = running
        self.begin(running)
        return self.table()

    @on(m.StartGangMember)
    def start_gang_member(self, caller: Caller, request: m.StartGangMember) -> m.ProcessTable | None:
        return self.start(caller, request)

    def _refusal(self, request: m.StartProcess) -> str:
        if request.epoch != self.epoch:
            return OTHER_EPOCH
        if (request.job, request.attempt) in self._closed_attempts.ids:
            return ATTEMPT_ENDED
        busy = {device for process in self.processes.values() if process.code is None for device in process.devices}
        return BUSY if not busy.isdisjoint(request.devices) or set(request.devices) & set(self.missing) else ""

    def begin(self, running: ProcessState) -> None:
        running.code, running.started_at = None, self.monotonic()
        key, devices = running.key, running.devices
        self.emit(ProcessStarted(self.agent, self.epoch, devices, *key, running.step), at_once=True)
        self.spawn(self._workload.run(running))

    def progress(self, running: ProcessState) -> int:
        """Return the completed running time in ns. `spec.work` is the total that the job needs."""
        return min(running.spec.work, running.step + self.monotonic() - running.started_at)

    # Ending

    def end(self, running: ProcessState, code: int) -> None:
        if running.code is not None or running is not self.processes.get(running.key):
            return
        running.code = code
        if running.runtimes:
            self._exited[running.key] = m.MemberProgress(self.progress(running), is_done=code == m.OK_CODE)
        done = self.progress(running) - running.step
        event = ProcessStopped(self.agent, self.epoch, running.devices, *running.key, code, done)
        self.emit(event, at_once=True)
        self._workload.after_end(running)
        self._notify_agent()

    @on(m.StopProcesses)
    def stop(self, caller: Caller, request: m.StopProcesses) -> None:
        self.spawn(self._stop(caller, request))

    async def _stop(self, caller: Caller, request: m.StopProcesses) -> None:
        selected = [
            process
            for process in self.processes.values()
            if not request.job or process.attempt_id == (request.job, request.attempt)  # job 0 means all
        ]
        # Close the attempt now: a late start request might arrive while the processes save their last checkpoint.
        if request.job:
            self._closed_attempts.close((request.job, request.attempt))
        alive = [process for process in selected if process.code is None]
        if request.grace:
            for process in alive:
                await self._last_checkpoint(process, request.grace)
        for process in alive:
            self.end(process, m.STOPPED_CODE)
        if request.job:
            for process in selected:
                self.processes.pop(process.key, None)
        self.reply(caller, self.table())

    async def _last_checkpoint(self, running: ProcessState, grace: int) -> None:
        if not running.is_first_member or not running.spec.checkpoint_every:
            return
        try:
            await self.put_checkpoint(running, grace)
        except (Refused, Timeout):
            return

    @on(m.Forget)
    def forget(self, _: str, request: m.Forget) -> None:
        gang = request.job, request.attempt
        self._closed_attempts.close(gang)
        for process in list(self.processes.values()):
            if process.attempt_id == gang and process.code is not None:
                del self.processes[process.key]

    @on(m.Reset)
    def reset(self, _: Caller, request: m.Reset) -> m.ProcessTable:
        """Kill all processes and begin a new epoch. The store demands a reset after it has declared the node lost."""
        if request.above < self.epoch:
            return self.table()  # a late duplicate, aimed at an earlier epoch
        self.emit(RuntimeReset(self.agent, request.above), at_once=True)
        for process in list(self.processes.values()):
            self.end(process, m.STOPPED_CODE)
        self.processes.clear()
        self._closed_attempts.ids.clear()
        self._raise_epoch(request.above)
        return self.table()

    @on(m.Unplug)
    def unplug(self, _: str, message: m.Unplug) -> None:
        """Make a device fail, or restore it if `message.back` is true."""
        self.emit(DeviceSwitched(self.agent, message.device, failed=not message.back), at_once=True)
        kept = [device for device in self.missing if device != message.device]
        self.missing = tuple(sorted(kept if message.back else [*kept, message.device]))
        self.disk.save(FailedDevices(self.missing))
        self.emit(DevicesMissing(self.agent, self.missing))
        for process in list(self.processes.values()):
            if message.device in process.devices and not message.back:
                self.end(process, m.DEVICE_CODE)
        self._notify_agent()

    # The progress of a gang

    @on(m.AskProgress)
    def ask_progress(self, _: Caller, request: m.AskProgress) -> m.MemberProgress:
        return self._progress_of((request.job, request.attempt, request.member))

    def _progress_of(self, key: Key) -> m.MemberProgress:
        process = self.processes.get(key)
        if process is not None and process.code is None:
            return m.MemberProgress(self.progress(process), is_done=False)
        return self._exited.get(key, m.MemberProgress(step=0, is_done=False))

    async def progress_of_others(self, running: ProcessState, timeout: int) -> list[m.MemberProgress]:
        """Ask the other members of the gang in turn. Raise Timeout if one does not reply."""
        replies = []
        for member, runtime in enumerate(running.runtimes[1:], 1):
            key = (*running.attempt_id, member)
            is_local = runtime == self.name
            replies.append(
                self._progress_of(key) if is_local else await self.call(runtime, m.AskProgress(*key), timeout=timeout)
            )
        return replies

    # Checkpoints

    async def put_checkpoint(self, running: ProcessState, timeout: int) -> None:
        """Save the progress of the slowest member. Raise Refused if the attempt is fenced."""
        others = await self.progress_of_others(running, timeout)
        step = min([self.progress(running), *(other.step for other in others)])
        job, attempt, _ = running.key
        if step > running.saved:
            await self.call(self._layout.checkpoints, m.PutCheckpoint(job, attempt, step), timeout=timeout)
            running.saved = max(running.saved, step)

    async def put_result(self, running: ProcessState) -> None:
        """Save the result, with retries. Raise Refused if the attempt is fenced or the process exits."""
        job, attempt, _ = running.key
        servers, timeout = [self._layout.checkpoints], self.settings.call_timeout
        client = ProcessClient(self, servers, timeout, backoff=50 * MS, trust_refusals=True, process=running)
        await client.call(m.PutResult(job, attempt))


class Workload:
    """The program of a process. The first member of a gang saves the checkpoints and the result."""

    def __init__(self, runtime: Runtime) -> None:
        self.runtime = runtime

    async def run(self, running: ProcessState) -> None:
        runtime, spec, is_first_member = self.runtime, running.spec, running.is_first_member
        work_left = max(0, spec.work - running.step)
        # The first `spec.flaky` attempts fail halfway through the remaining work.
        _, attempt = running.attempt_id
        is_flaky = attempt <= spec.flaky
        ns_until_exit = work_left // 2 if is_flaky and is_first_member else work_left
        checkpoint_interval = spec.checkpoint_every if is_first_member else 0
        while ns_until_exit > 0 and running.code is None:
            interval = min(ns_until_exit, checkpoint_interval) if checkpoint_interval else ns_until_exit
            await runtime.sleep(interval)
            ns_until_exit -= interval
            if checkpoint_interval and ns_until_exit > 0 and running.code is None and not await self._save(running):
                return
        if running.code is not None:
            return
        if is_flaky and is_first_member:
            runtime.end(running, m.ERROR_CODE)
        elif spec.final and not is_flaky:  # the job is meant to end with a permanent error
            runtime.end(running, m.PERMANENT_ERROR_CODE)
        else:
            await self._finish(running)

    async def _save(self, running: ProcessState) -> bool:
        try:
            await self.runtime.put_checkpoint(running, self.runtime.settings.call_timeout)
        except Refused:
            self.runtime.end(running, m.FENCED_CODE)
            return False
        except Timeout:
            pass  # a later checkpoint replaces this one
        return True

    async def _finish(self, running: ProcessState) -> None:
        try:
            if running.is_first_member:
                await self.wait_for_gang(running)
                await self.runtime.put_result(running)
        except Refused:
            self.runtime.end(running, m.FENCED_CODE)
        else:
            self.runtime.end(running, m.OK_CODE)

    async def wait_for_gang(self, running: ProcessState) -> None:
        """Wait until all other members are done. Raise Refused if this process is stopped first."""
        runtime = self.runtime
        while running.code is None:
            with suppress(Timeout):
                others = await runtime.progress_of_others(running, runtime.settings.call_timeout)
                if running.code is None and all(other.is_done for other in others):
                    return
            await runtime.sleep(BARRIER_POLL)
        raise Refused(ATTEMPT_ENDED)

    def after_end(self, running: ProcessState) -> None:
        """Do nothing, because only the job controller retries. Mutation tests override this."""
