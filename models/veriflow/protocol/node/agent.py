"""The agent of a GPU node, like a kubelet. It runs the attempts bound to the node and reports their status.

An attempt is one run of a job, with one process per gang member. The processes live in a separate server, the container
runtime. The runtime's epoch (boot number) rises at each of its restarts.

The agent keeps nothing on disk. When the agent restarts, it reads the runtime's process table and registers with the
store. It adopts the processes of attempts bound to this node, and stops all others. A restart of the agent therefore
loses no work.
"""

from contextlib import suppress

import msgspec

from models.veriflow.events import StaleReport
from models.veriflow.protocol import messages as m
from models.veriflow.protocol.clientlib.control_loop import ControlLoop
from models.veriflow.protocol.clientlib.informer import Selector, Wakeup
from models.veriflow.protocol.commands import Register, Release, Renew, Report
from models.veriflow.protocol.ledger import rows_of
from models.veriflow.protocol.objects import EXITED, MEMBER_ORDER, READY_TO_START, RUNNING, Attempt, Member, Object
from models.veriflow.protocol.storage.transactions import MUST_REGISTER, MUST_RESET
from sim import MS, Refused, Timeout, on

RETRY_DELAY = 100 * MS
LocalMembers = list[tuple[int, Member]]
"""The members of an attempt that are bound to this node, each with its index in the gang."""


class Agent(ControlLoop):
    """Reconciles the runtime's processes with the store, and renews the node's lease."""

    def on_start(self) -> None:
        settings, apis = self.settings, self._layout.apis
        self._runtime = self._layout.runtime_of(self.name)
        self._policy = self._parts.agent_policy(self)
        # The runtime's process table. `serial` orders the tables of an epoch, and `missing` lists failed devices.
        self._table = m.ProcessTable(epoch=0, serial=0, processes=(), missing=())
        self._is_table_stale = True
        self._registered_epoch = 0
        self._reported_missing: tuple[int, ...] | None = None
        self._unanswered_since: int | None = None
        self._epoch_changed = False
        self._renewed_at = self.monotonic()
        self._must_reset = False
        self._wakeup = Wakeup(self)
        self._retry_timer = self.timer(self._wakeup.notify)
        selector = Selector(("Attempt",), self.name)
        self._inherited_attempts: dict[str, None] | None = None  # the attempts bound before this agent started
        self.informer = self._parts.informer(self, apis, selector, settings, self._on_change, self._on_list)
        self.spawn(self.informer.follow(self._first_server))
        self.spawn(self._work())
        self.spawn(self._renew())
        self._resync = self.timer(self._on_resync)
        self._resync.reset(settings.relist or settings.resync)

    def _on_change(self, before: Object | None, after: Object | None) -> None:  # noqa: ARG002
        self._wakeup.notify()

    def _on_list(self) -> None:
        if self._inherited_attempts is None:
            self._inherited_attempts = dict.fromkeys(attempt.name for attempt in self._attempts())
        self._wakeup.notify()

    def _on_resync(self) -> None:
        self._is_table_stale = True
        self._wakeup.notify()
        self._resync.reset(self.settings.relist or self.settings.resync)

    @on(m.RuntimeStatus)
    def runtime_status(self, source: str, status: m.RuntimeStatus) -> None:
        if source == self._runtime:
            if status.table.epoch == self._table.epoch:
                self._update_table(status.table)
            else:
                self._epoch_changed = True  # the message may be late: ask which epoch is current
            self._wakeup.notify()

    def _update_table(self, table: m.ProcessTable) -> None:
        """Keep the newer table, because messages can be reordered."""
        if (table.epoch, table.serial) > (self._table.epoch, self._table.serial):
            self._table = table

    # Leases

    async def _renew(self) -> None:
        """Renew the node's lease for as long as the runtime is healthy."""
        settings = self.settings
        while True:
            if self._registered_epoch and self._policy.is_healthy(self._runtime_silence()):
                sent_at = self.monotonic()
                try:
                    reply = await self.api_client.execute(
                        Renew(node=self.name, epoch=self._registered_epoch, stamp=self.wall_time())
                    )
                    self._renewed_at = sent_at
                    if reply.reason in (MUST_RESET, MUST_REGISTER):
                        self._registered_epoch = 0
                        self._must_reset = reply.reason == MUST_RESET
                        self._wakeup.notify()
                except Timeout:
                    self._policy.on_renewal_failed(self.monotonic() - self._renewed_at)
                    continue  # retry at once through the next API server, so that the lease survives lost messages
            await self.sleep(settings.renew)

    def _runtime_silence(self) -> int:
        return 0 if self._unanswered_since is None else self.monotonic() - self._unanswered_since

    # Work

    async def _work(self) -> None:
        while True:
            await self._wakeup.wait()
            try:
                await self._sync()
            except (Refused, Timeout):
                self._retry_timer.reset(RETRY_DELAY)

    async def _sync(self) -> None:
        if self._is_table_stale or self._epoch_changed:
            self._epoch_changed = False
            await self._call_runtime(m.TableAsk())
            self._is_table_stale = False
        if self._must_reset:
            await self._call_runtime(m.Reset(above=self._table.epoch))  # kills all processes and begins a higher epoch
            self._must_reset = False
        table = self._table
        if table.epoch != self._registered_epoch or table.missing != self._reported_missing:
            await self._register(table)
        if self._policy.knows_bound_attempts() and self._registered_epoch:
            await self._stop_orphans()
            for name in list(self.informer.objects["Attempt"]):
                attempt = self.informer.objects["Attempt"].get(name)
                if isinstance(attempt, Attempt):
                    await self._sync_attempt(attempt)

    async def _register(self, table: m.ProcessTable) -> None:
        self._reported_missing = None  # until the store replies, its list of failed devices is unknown
        reply = await self.api_client.execute(Register(self.name, table.epoch, table.missing, table.serial))
        if not reply.ok:
            raise Timeout(self.name)
        if reply.reason == MUST_RESET:
            node = reply.object
            above = getattr(node, "epoch", 0)
            await self._call_runtime(m.Reset(above))
            raise Timeout(self.name)  # makes the caller retry
        self._registered_epoch, self._reported_missing = table.epoch, table.missing
        self._renewed_at = self.monotonic()

    async def _call_runtime(self, request: m.TableAsk | m.Reset | m.StartProcess | m.StopProcesses) -> None:
        """Send a request and keep the process table in the reply. After a failure the table counts as stale."""
        self._is_table_stale = True
        timeout = self.settings.call_timeout + self.settings.grace
        known = self._table.epoch
        if self._unanswered_since is None:
            self._unanswered_since = self.monotonic()
        table = await self.call(self._runtime, request, timeout=timeout)
        self._unanswered_since = None
        if self._parts.epochs().is_outdated(table.epoch, known):
            table = await self.call(self._runtime, m.Reset(above=known), timeout=timeout)
        self._update_table(table)
        self._is_table_stale = False

    def process_of(self, attempt: Attempt, index: int) -> m.Process | None:
        for process in self._table.processes:
            if (process.job, process.attempt, process.member) == (attempt.job_uid, attempt.number, index):
                return process
        return None

    async def _stop_orphans(self) -> None:
        """Stop the processes that have no bound attempt.

        The informer's first list was up to date. So if a process's attempt is missing from the cache, that attempt has
        ended.
        """
        bound = {(item.job_uid, item.number) for item in self._attempts()}
        for job, attempt in dict.fromkeys((process.job, process.attempt) for process in self._table.processes):
            if (job, attempt) in bound:
                continue
            orphans = [process for process in self._table.processes if (process.job, process.attempt) == (job, attempt)]
            if any(process.code is None for process in orphans):  # no exit code: still running
                await self._call_runtime(m.StopProcesses(job, attempt, grace=0))
            else:
                self.send(self._runtime, m.Forget(job, attempt))
                kept = tuple(process for process in self._table.processes if process not in orphans)
                self._table = msgspec.structs.replace(self._table, processes=kept)

    def _attempts(self) -> list[Attempt]:
        return [obj for obj in self.informer.objects["Attempt"].values() if isinstance(obj, Attempt)]

    async def _sync_attempt(self, attempt: Attempt) -> None:
        local_members = [
            (index, member)
            for index, member in enumerate(attempt.members)
            if member.node == self.name and member.epoch == self._registered_epoch
        ]
        if not attempt.is_active:
            await self._policy.tear_down(attempt, local_members)
            return
        reports: dict[tuple[str, int], list[int]] = {}
        for index, member in local_members:
            report = await self._sync_member(attempt, local_members, index, member)
            if MEMBER_ORDER[report[0]] > MEMBER_ORDER[member.state]:  # report only a later state
                reports.setdefault(report, []).append(index)
        for (state, code), indexes in reports.items():
            reply = await self.api_client.execute(Report(attempt.name, attempt.uid, tuple(indexes), state, code))
            if not reply.ok:
                self.emit(StaleReport(attempt.job), at_once=True)

    async def _sync_member(
        self, attempt: Attempt, local_members: LocalMembers, index: int, member: Member
    ) -> tuple[str, int]:
        """Advance one member by a step. Return its state and exit code."""
        process = self.process_of(attempt, index)
        if process is not None and process.code is not None:
            return EXITED, process.code
        if self._policy.is_running(member, process, inherited=attempt.name in (self._inherited_attempts or {})):
            return RUNNING, 0
        if member.state == RUNNING:
            return EXITED, m.VANISHED_CODE
        if self.may_start_gang(attempt, local_members):
            await self._start(attempt, index, member)
            return RUNNING, 0
        if member.state == "" and self._has_free_devices(member):  # the state is empty until the first report
            return READY_TO_START, 0  # its devices are ready, and it waits for the rest of the gang
        self._retry_timer.reset(RETRY_DELAY)
        return "", 0

    def may_start_gang(self, attempt: Attempt, local_members: LocalMembers) -> bool:
        """Require that the devices of all members are ready, on this node and on the others."""
        here = dict(local_members)
        return all(
            self._is_ready_locally(attempt, index, member) if index in here else member.state != ""
            for index, member in enumerate(attempt.members)
        )

    def _is_ready_locally(self, attempt: Attempt, index: int, member: Member) -> bool:
        is_announced = member.state != "" or len({peer.node for peer in attempt.members}) == 1
        return is_announced and (self.process_of(attempt, index) is not None or self._has_free_devices(member))

    def _has_free_devices(self, member: Member) -> bool:
        busy = {device for process in self._table.processes if process.code is None for device in process.devices}
        return busy.isdisjoint(member.devices)

    async def _start(self, attempt: Attempt, index: int, member: Member) -> None:
        request = m.StartProcess(
            job=attempt.job_uid,
            attempt=attempt.number,
            member=index,
            epoch=member.epoch,
            devices=member.devices,
            step=attempt.step,
            spec=attempt.spec,
        )
        if self.settings.collectives and len(attempt.members) > 1:
            runtimes = tuple(self._layout.runtime_of(peer.node) for peer in attempt.members)
            request = m.StartGangMember(**msgspec.structs.asdict(request), runtimes=runtimes)
        await self.start(request)

    async def start(self, order: m.StartProcess) -> None:
        await self._call_runtime(order)

    async def stop(self, attempt: Attempt) -> None:
        """Stop the attempt's local processes, and wait until the runtime confirms it."""
        await self._call_runtime(m.StopProcesses(attempt.job_uid, attempt.number, self.settings.grace))

    async def stop_all(self) -> None:
        with suppress(Refused, Timeout):  # the next failed renewal tries again
            await self._call_runtime(m.StopProcesses(job=0, attempt=0, grace=0))  # job 0 means all
        self._wakeup.notify()

    async def release(self, attempt: Attempt, local_members: LocalMembers) -> None:
        """Release the members' GPUs, each of which is a row in the store's ledger. The processes must have stopped."""
        ids = [
            row.id
            for index, member in local_members
            if member.held  # its GPUs are not released yet
            for row in rows_of(str(attempt.job_uid), attempt.number, index, member.node, member.epoch, member.devices)
        ]
        await self.api_client.execute(Release(tuple(ids)))


class AgentPolicy:
    """The agent's decisions that mutation tests override."""

    def __init__(self, agent: Agent) -> None:
        self.agent = agent
        self._released: dict[str, int] = {}

    async def tear_down(self, attempt: Attempt, local_members: LocalMembers) -> None:
        """Stop the processes of a finished attempt, then release its GPUs.

        Send the stop even if no process is known. A start request might still be in flight, and the stop tells the
        runtime to refuse that request.
        """
        if any(member.held for _, member in local_members) and self._released.get(attempt.name) != attempt.revision:
            await self.agent.stop(attempt)
            await self.agent.release(attempt, local_members)
            self._released[attempt.name] = attempt.revision

    def knows_bound_attempts(self) -> bool:
        """Return whether the informer has listed the attempts. Until then, every process would look like an orphan."""
        return self.agent.informer.synced

    def is_running(self, member: Member, process: m.Process | None, *, inherited: bool) -> bool:  # noqa: ARG002
        """Return whether the member runs. `inherited` means that it was bound before this agent started."""
        return process is not None

    def is_healthy(self, runtime_silence_ns: int) -> bool:
        """Return whether to renew the lease although the runtime has not replied for this long."""
        return runtime_silence_ns <= self.agent.settings.lost  # `lost` is the duration of the node's lease

    def on_renewal_failed(self, unrenewed_ns: int) -> None:
        """Stop all processes if renewals have failed for most of the lease's duration.

        This only avoids wasted work. Safety comes from the checkpoint server, which rejects replaced attempts.
        """
        if unrenewed_ns > self.agent.settings.lost * 4 // 5:
            self.agent.spawn(self.agent.stop_all())
