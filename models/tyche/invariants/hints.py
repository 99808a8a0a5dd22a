"""Checks a serverless controller's hints, which say which ML models are resident in which containers."""

from models.tyche import events
from models.tyche.invariants.timing import TOLERATED_NS, cluster_faults
from models.tyche.settings import Settings
from sim import Emitted, RunRecord, format_ns
from sim.invariants import Invariant, node_and_time, sees

Location = tuple[str, str]
"""(container, function)"""


class HintCorrected(Invariant):
    """Without faults, a wrong hint is corrected within two inventory periods.

    An inventory is a worker's periodic report of all its containers. The limit is two periods because the network might
    lose both the report of a change and the next inventory.

    The controller must not accept a report twice. It must not accept a report from an earlier epoch (before the
    worker's restart), or follow a hint to a worker that has timed out.
    """

    name = "hint-corrected"
    claim = (
        "no hint was false for longer than two inventory periods, and none came from a former epoch or a lost worker"
    )

    def __init__(self, settings: Settings) -> None:
        self._lost_after = settings.lost_after  # a worker times out after this much silence
        self._wrong_ns_max = 2 * settings.inventory_every + settings.delay_max  # allows for the message delay
        self._epochs: dict[str, tuple[int, Emitted]] = {}
        self._reports: set[tuple[str, int, int]] = set()
        self._resident: dict[Location, str] = {}  # the models that really are resident, with their worker
        self._workers: dict[str, str] = {}  # by container
        self._hinted: dict[Location, None] = {}
        self._wrong_since: dict[Location, Emitted] = {}
        self._wrong_periods: list[tuple[Location, Emitted, Emitted]] = []

    @sees(events.HintChanged)
    def on_hint(self, emitted: Emitted[events.HintChanged]) -> None:
        location = (emitted.event.container, emitted.event.function)
        if emitted.event.resident:
            self._hinted[location] = None
        else:
            self._hinted.pop(location, None)
        self._compare(location, emitted)

    @sees(events.Routed)
    def on_routed(self, emitted: Emitted[events.Routed]) -> None:
        event = emitted.event
        # "least" means that the controller fell back on the least loaded worker, without using a hint.
        if event.why != "least" and event.silent_ns >= self._lost_after:
            silent = format_ns(event.silent_ns)
            detail = f"{event.request} follows a hint to {event.worker}, which has been silent for {silent}"
            self.report_violation(emitted, f"{node_and_time(emitted)}: {detail}", variant="lost-worker")

    @sees(events.WorkerStarted)
    def on_worker_start(self, emitted: Emitted[events.WorkerStarted]) -> None:
        for location in [location for location, worker in self._resident.items() if worker == emitted.node]:
            del self._resident[location]
            self._compare(location, emitted)

    @sees(events.ControllerStarted)
    def on_controller_start(self, emitted: Emitted[events.ControllerStarted]) -> None:
        self._epochs.clear()
        self._reports.clear()
        for location in [*self._hinted]:
            del self._hinted[location]
            self._compare(location, emitted)

    @sees(events.LoadState)
    def on_load(self, emitted: Emitted[events.LoadState]) -> None:
        event = emitted.event
        location = (event.container, event.function)
        self._workers[event.container] = emitted.node
        if event.target == events.RESIDENT:  # the preload went from state `source` to `target`
            self._resident[location] = emitted.node
        elif event.source in (events.LOADING, events.RESIDENT):
            self._resident.pop(location, None)
        self._compare(location, emitted)

    def _compare(self, location: Location, emitted: Emitted) -> None:
        """Start or end a period in which the hint is wrong."""
        if (location in self._resident) != (location in self._hinted):
            self._wrong_since.setdefault(location, emitted)
        elif location in self._wrong_since:
            since = self._wrong_since.pop(location)
            if emitted.t_ns - since.t_ns > self._wrong_ns_max:
                self._wrong_periods.append((location, since, emitted))

    @sees(events.WorkerReportAccepted)
    def on_report(self, emitted: Emitted[events.WorkerReportAccepted]) -> None:
        event = emitted.event
        newest, first = self._epochs.get(event.worker, (0, emitted))
        if event.epoch < newest:
            detail = f"a report of {event.worker} of epoch {event.epoch} was accepted, but epoch {newest} was known"
            self.report_violation(
                emitted, f"{detail} since {node_and_time(first)}: {node_and_time(emitted)}", first, variant="old-epoch"
            )
        elif event.epoch > newest:
            self._epochs[event.worker] = (event.epoch, emitted)
        report = (event.worker, event.epoch, event.serial)
        if report in self._reports:
            self.report_violation(
                emitted,
                f"report {event.serial} of {event.worker} was accepted twice: {node_and_time(emitted)}",
                variant="duplicate-report",
            )
        self._reports.add(report)

    def at_end(self, record: RunRecord) -> None:
        for (container, function), since, ended in self._wrong_periods:
            self._check_period(container, function, since, ended.t_ns, record)
        for (container, function), since in self._wrong_since.items():
            if self._resident.get((container, function)) not in record.down:  # a dead worker holds nothing
                self._check_period(container, function, since, record.end_ns, record)

    def _check_period(self, container: str, function: str, since: Emitted, until: int, record: RunRecord) -> None:
        """Report a hint that was wrong for too long.

        After a fault heals, the controller gets an extra `lost_after` before the time starts to count. The faults
        of other workers explain nothing. A controller that never restarts has no table after its crash.
        """
        crashes = record.disturbances.on(record.servers[0]).causing("down")
        until = min([until, *(crash.since_ns for crash in crashes if crash.impact.is_permanent)])
        if until - since.t_ns <= self._wrong_ns_max:
            return
        worker = self._workers.get(container)
        faults = cluster_faults(record).among((record.servers[0], worker) if worker else record.servers)
        faults = faults.with_recovery(self._lost_after, tolerated_ns=TOLERATED_NS).during(0, until)
        counted_from = max(since.t_ns, faults.exceeding(TOLERATED_NS).until_ns)
        if not self.excused(until - counted_from - faults.delay_ns(counted_from, until) <= self._wrong_ns_max):
            period = f"from {format_ns(since.t_ns)} to {format_ns(until)}"
            detail = f"the table was wrong about {function} in {container} {period}"
            self.report_violation(until, detail, since, variant="stale-hint")
