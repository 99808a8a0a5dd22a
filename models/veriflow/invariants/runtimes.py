"""Checks how the container runtime of a GPU node treats failed devices and repeated requests."""

from dataclasses import dataclass, field

from models.veriflow import events as e
from models.veriflow.events import DeviceSwitched, DiskReplaced, RuntimeReset
from models.veriflow.invariants.base import ClusterCheck
from models.veriflow.invariants.cluster_state import ClusterState
from models.veriflow.settings import Settings
from sim import Emitted, RunRecord
from sim.invariants import sees


@dataclass
class _Incarnation:
    """One runtime from its start to its crash. A switch is the failure or the repair of one of its devices."""

    reports: int = 0  # the runtime reports its failed devices at its start, and after it has saved each switch
    switches: int = 0
    failed_at_start: tuple[int, ...] = ()
    last_switches: dict[int, Emitted[DeviceSwitched]] = field(default_factory=dict)
    resets: dict[int, Emitted] = field(default_factory=dict)


class RuntimeSafe(ClusterCheck):
    """No process runs on a failed device, and a device stays failed across restarts.

    A reset kills all processes. A duplicate of the request must not reset the runtime again.
    """

    name = "runtime-safe"
    claim = "no process ran on a failed device, and no request reset a runtime twice"

    def __init__(self, cluster: ClusterState, settings: Settings) -> None:
        super().__init__(cluster, settings)
        self._incarnations: dict[tuple[str, int], _Incarnation] = {}
        self._saved_failures: dict[str, set[int]] = {}
        self._saved_ns: dict[str, int] = {}
        self._forgotten: list[tuple[Emitted[e.DevicesMissing], int]] = []  # with the time of the save

    def _runtime(self, emitted: Emitted) -> _Incarnation:
        return self._incarnations.setdefault((emitted.node, emitted.incarnation), _Incarnation())

    @sees(DiskReplaced)
    def disk_replaced(self, emitted: Emitted[DiskReplaced]) -> None:
        self._saved_failures.pop(emitted.event.node, None)

    @sees(DeviceSwitched)
    def switched(self, emitted: Emitted[DeviceSwitched]) -> None:
        runtime, event = self._runtime(emitted), emitted.event
        runtime.switches += 1
        runtime.last_switches[event.device] = emitted
        if not event.failed:
            self._saved_failures.get(event.node, set()).discard(event.device)

    @sees(e.DevicesMissing)
    def reported(self, emitted: Emitted[e.DevicesMissing]) -> None:
        runtime, event = self._runtime(emitted), emitted.event
        if not runtime.reports:
            runtime.failed_at_start = event.missing
            if not self._saved_failures.get(event.node, set()).issubset(event.missing):
                self._forgotten.append((emitted, self._saved_ns[event.node]))
        if runtime.reports == runtime.switches:  # every switch so far is on the disk
            self._saved_failures[event.node] = set(event.missing)
            self._saved_ns[event.node] = emitted.t_ns
        runtime.reports += 1

    @sees(e.ProcessStarted, e.ProcessStopped)
    def process_changed(self, emitted: Emitted[e.ProcessStarted | e.ProcessStopped]) -> None:
        runtime, event = self._runtime(emitted), emitted.event
        for device in event.devices:
            switch = runtime.last_switches.get(device)
            has_failed = switch.event.failed if switch else device in runtime.failed_at_start
            is_killed_by_failure = isinstance(event, e.ProcessStopped) and switch and switch.t_ns == emitted.t_ns
            if has_failed and not is_killed_by_failure:
                detail = f"attempt {event.attempt} of job {event.job} ran on the failed device {device} of {event.node}"
                self.fail(emitted, "failed-device", detail, switch)

    @sees(RuntimeReset)
    def reset(self, emitted: Emitted[RuntimeReset]) -> None:
        first = self._runtime(emitted).resets.setdefault(emitted.event.above, emitted)
        if first is not emitted:
            self.fail(emitted, "reset-twice", f"one request reset {emitted.event.node} twice", first)

    def at_end(self, record: RunRecord) -> None:
        super().at_end(record)
        for report, saved_ns in self._forgotten:
            if not self.excused(record.disturbances.causing("damage").losing(report.node, saved_ns, report.t_ns)):
                self.fail(report, "failure-forgotten", f"{report.event.node} forgot a failed device when it restarted")
