"""Checks the life cycle of preloads in a serverless cluster.

A preload is one planned load and unload of a function's ML model. Each request starts a new preload, which supersedes
the function's previous preload.
"""

from models.tyche import events
from models.tyche.events import CommandReceived
from models.tyche.invariants.timing import TOLERATED_NS, TimingInvariant, cluster_faults
from models.tyche.settings import Settings
from sim import SECOND, Emitted, RunRecord, format_ns
from sim.invariants import Invariant, node_and_time, sees

Key = tuple[str, int, int]
"""(function, controller incarnation, sequence number)"""
FINAL_STATES = (events.USED, events.DROPPED, events.KILLED, events.LOST)
DELIVERY_NS_MAX = SECOND
"""How long a command may take to reach a worker without faults."""
OUTDATED_SECONDS_MAX = 10
"""How long a node may keep sending an outdated epoch or incarnation number after the faults end, in seconds.

The check counts only seconds in which such a message arrives. A few delayed messages therefore cannot exceed the limit.
"""
_TRANSITIONS = {
    events.PLANNED: (events.LOADING, events.DROPPED, events.LOST),
    events.LOADING: (events.RESIDENT, events.DROPPED, events.KILLED, events.LOST, events.USED),
    events.RESIDENT: (events.USED, events.DROPPED, events.KILLED, events.LOST),
}


def key_of(event: events.LoadState | events.Predicted | events.CommandSent | CommandReceived) -> Key:
    return event.function, event.incarnation, event.n


def describe(key: Key) -> str:
    return f"preload {key[1]}.{key[2]} of {key[0]}"


class _StartCommands:
    """Tells whether a worker may have missed the command that starts a preload, even without a fault.

    That command is sent only once. It is a load, or a request that tells the worker to keep the model afterwards.
    """

    def __init__(self) -> None:
        self._sent: dict[Key, tuple[str, str, int]] = {}  # (controller, worker, time)
        self._last_load: dict[tuple[str, str], tuple[Key, int]] = {}  # (worker, function) -> (key, time)
        self._asked: dict[str, Emitted] = {}  # by request
        self._last_request = ""
        self._unrouted: dict[str, Key] = {}  # request -> the preload that keeps its model
        self._requests: dict[Key, str] = {}  # the inverse, including routed requests
        self.raced: set[Key] = set()
        """The loads that their unload, or the function's next request, may have overtaken. A worker ignores those."""

    def observe(self, emitted: Emitted) -> None:
        event = emitted.event
        if isinstance(event, events.Asked):
            self._asked.setdefault(event.request, emitted)
        elif isinstance(event, events.Arrived):
            self._last_request = event.request
        elif isinstance(event, events.Predicted) and event.keep:
            self._unrouted[self._last_request] = key_of(event)
            self._requests[key_of(event)] = self._last_request
        elif isinstance(event, events.CommandSent) and event.verb == "load":
            self._sent.setdefault(key_of(event), (emitted.node, event.worker, emitted.t_ns))
            self._last_load[event.worker, event.function] = key_of(event), emitted.t_ns
        elif isinstance(event, events.CommandSent | events.Routed):
            load, sent_ns = self._last_load.get((event.worker, event.function), (None, 0))
            if load is not None and emitted.t_ns - sent_ns <= DELIVERY_NS_MAX:
                self.raced.add(load)
        if isinstance(event, events.Routed) and (key := self._unrouted.pop(event.request, None)):
            self._sent[key] = emitted.node, event.worker, emitted.t_ns

    def is_lost_or_replaced(self, key: Key, record: RunRecord) -> bool:
        """The controller forwards a duplicate request without the order to keep the model, and it may arrive first."""
        if key not in self._sent:
            return False
        controller, worker, sent_ns = self._sent[key]
        asked = self._asked.get(self._requests.get(key, ""))
        if asked is not None and asked.t_ns in record.duplicates.get((asked.node, controller), ()):
            return True
        return sent_ns in record.drops.get((controller, worker), ())


class EndsOnce(TimingInvariant):
    """Each preload reaches exactly one final state, at most a second after its planned unload."""

    name = "ends-once"
    claim = "every preload ended once, in time, and nothing was left loaded without one"

    def __init__(self, settings: Settings) -> None:
        super().__init__()
        self._drift = settings.clock_drift_max  # in parts per million
        self._load_ns = {entry.name: entry.as_function().load_ns for entry in settings.functions}
        self._states: dict[Key, str] = {}
        self._drop_at: dict[Key, tuple[int, int]] = {}  # (time of the plan, time of the unload)
        self._active: dict[str, dict[Key, Emitted]] = {}  # container -> its active preloads
        self._containers: dict[str, str] = {}  # container -> its worker
        self._sees_deliveries = settings.debug_events
        self._undelivered: set[Key] = set()  # loads that were sent, and that no worker is known to have received
        self._newest_received: dict[tuple[str, str], tuple[Key, bool]] = {}  # (worker, function) -> (key, is unload)
        self._starts = _StartCommands()

    @sees(events.Asked, events.Arrived, events.Predicted, events.Routed, events.CommandSent)
    def on_step(self, emitted: Emitted) -> None:
        self._starts.observe(emitted)

    @sees(events.CommandSent, CommandReceived)
    def on_command(self, emitted: Emitted[events.CommandSent | CommandReceived]) -> None:
        event = emitted.event
        key = key_of(event)
        if isinstance(event, CommandReceived):
            place, step = (emitted.node, event.function), (key, event.verb == "unload")
            self._newest_received[place] = max(step, self._newest_received.get(place, step))
            if event.verb == "load" and event.is_for_this_epoch and self._newest_received[place] == step:
                self._undelivered.discard(key)
        elif event.verb == "load":
            self._undelivered.add(key)

    @sees(events.Predicted)
    def on_prediction(self, emitted: Emitted[events.Predicted]) -> None:
        event = emitted.event
        if event.drop_after >= 0:  # a negative delay means that the model is never unloaded
            self._drop_at[key_of(event)] = (emitted.t_ns, emitted.t_ns + event.drop_after)
        self._states[key_of(event)] = events.PLANNED

    @sees(events.ContainerState)
    def on_container(self, emitted: Emitted[events.ContainerState]) -> None:
        event = emitted.event
        self._containers[event.container] = emitted.node
        if event.target in (events.DEAD, events.EXPIRED):
            for key, load in self._active.pop(event.container, {}).items():
                detail = f"container {event.container} is {event.target}, and {describe(key)} is still in it"
                self.report_violation(emitted, f"{detail}: {node_and_time(emitted)}", load, variant="leaked")

    @sees(events.WorkerStarted)
    def on_worker_start(self, emitted: Emitted[events.WorkerStarted]) -> None:
        """Mark the preloads of the worker's previous incarnation as lost."""
        for container in [name for name, node in self._containers.items() if node == emitted.node]:
            del self._containers[container]
            for key in self._active.pop(container, {}):
                self._states[key] = events.LOST
                self._drop_at.pop(key, None)

    @sees(events.LoadState)
    def on_load(self, emitted: Emitted[events.LoadState]) -> None:
        event = emitted.event
        key = key_of(event)
        state = self._states.get(key, events.PLANNED)
        if state in FINAL_STATES or event.source != state or event.target not in _TRANSITIONS[state]:
            detail = f"{describe(key)} was {state} and went from {event.source} to {event.target}"
            self.report_violation(emitted, f"{detail}: {node_and_time(emitted)}", variant="bad-transition")
            return
        self._states[key] = event.target
        active = self._active.setdefault(event.container, {})
        if event.target not in FINAL_STATES:
            active[key] = emitted
            return
        active.pop(key, None)
        if event.source == events.RESIDENT and event.target != events.USED:
            self._check_unload_time(key, emitted)
        self._drop_at.pop(key, None)

    def _check_unload_time(self, key: Key, emitted: Emitted) -> None:
        planned, drop_at = self._drop_at.get(key, (0, emitted.t_ns))
        overdue = emitted.t_ns - drop_at - (drop_at - planned) * self._drift // 1_000_000
        if overdue > SECOND:
            self.report_unless_fault_active(
                planned,
                emitted,
                f"{describe(key)} was resident {format_ns(overdue)} too long: {node_and_time(emitted)}",
                error_ns=overdue - SECOND,
            )

    def at_end(self, record: RunRecord) -> None:
        for active in self._active.values():
            for key, last in active.items():
                if last.node not in record.down:
                    self._check_unfinished(key, last, record)
        faults = cluster_faults(record).exceeding(TOLERATED_NS)
        for key, (planned, drop_at) in self._drop_at.items():
            due = drop_at + 10 * SECOND
            if self._states[key] != events.PLANNED or due >= record.end_ns:
                continue
            # A load is sent only once. Even without a fault it may be lost, or be overtaken by a later command. No
            # worker then ends the preload.
            if key in self._undelivered and (
                self._sees_deliveries or key in self._starts.raced or self.excused(faults)
            ):
                continue
            if self.excused(self._starts.is_lost_or_replaced(key, record)):
                continue
            if not self.excused(faults.during(planned - 10 * SECOND, due)):
                detail = f"{describe(key)} was due to end at {format_ns(drop_at)}, but never ended"
                self.report_violation(drop_at, detail, variant="never-ended")
        if not self._states:
            self.not_judged("the controller planned no preload")
        super().at_end(record)

    def _check_unfinished(self, key: Key, last: Emitted, record: RunRecord) -> None:
        """Check that a preload which is still active at the end of the run is not overdue."""
        healed_at = record.settle_ns
        if self._states[key] == events.LOADING:
            due = max(last.t_ns, healed_at) + 10 * self._load_ns[key[0]] + SECOND  # allows for a slow disk
        else:
            due = max(self._drop_at.get(key, (0, record.end_ns))[1], healed_at) + 2 * SECOND
        if due < record.end_ns:
            self.report_violation(
                last,
                f"{describe(key)} is {self._states[key]} since {node_and_time(last)}, to the end of the run",
                variant="stuck",
            )


class NewestPreloadOnly(Invariant):
    """The controller acts only on a function's newest preload, and not before the planned time.

    It does not load a model while the request that started the preload is still running.

    A node's epoch or incarnation number rises at each start and is never reused. A node that lost its disk may start
    with a lower number. It must then move above its old number after the faults are healed.
    """

    name = "newest-preload-only"
    claim = "no timer of an older preload did anything"

    def __init__(self, settings: Settings) -> None:
        self._forget_after = settings.forget_after
        self._last_request: dict[str, str] = {}  # by function
        self._served: set[str] = set()
        self._newest: dict[str, Emitted[events.Predicted]] = {}
        self._starts: dict[tuple[str, int], Emitted] = {}
        self._disk_replacements: dict[str, int] = {}  # by node
        self._last_start: dict[tuple[str, int], tuple[int, Emitted]] = {}  # by (node, disk)
        self._starts_with_lower_number: list[tuple[Emitted, Emitted]] = []
        self._outdated: list[tuple[Emitted, events.OutdatedSenderSeen]] = []

    @sees(events.Predicted)
    def on_prediction(self, emitted: Emitted[events.Predicted]) -> None:
        key, previous = key_of(emitted.event), self._newest.get(emitted.event.function)
        if previous is not None and key <= key_of(previous.event):
            detail = f"{describe(key)} comes after {describe(key_of(previous.event))}"
            self.report_violation(emitted, f"{detail}: {node_and_time(emitted)}", previous, variant="out-of-order")
        self._newest[emitted.event.function] = emitted

    @sees(events.ControllerStarted)
    def on_controller_start(self, emitted: Emitted[events.ControllerStarted]) -> None:
        self._newest.clear()
        self._check_start(emitted, emitted.event.incarnation)

    @sees(events.WorkerStarted)
    def on_worker_start(self, emitted: Emitted[events.WorkerStarted]) -> None:
        self._check_start(emitted, emitted.event.epoch)

    @sees(events.OutdatedSenderSeen)
    def on_outdated_sender(self, emitted: Emitted[events.OutdatedSenderSeen]) -> None:
        self._outdated.append((emitted, emitted.event))

    @sees(events.StartedOnReplacedDisk)
    def on_replaced_disk(self, emitted: Emitted[events.StartedOnReplacedDisk]) -> None:
        self._disk_replacements[emitted.node] = emitted.event.count

    def _check_start(self, emitted: Emitted, number: int) -> None:
        disk = (emitted.node, self._disk_replacements.get(emitted.node, 0))
        previous_number, previous = self._last_start.get(disk, (number, emitted))
        if number < previous_number:
            self._starts_with_lower_number.append((emitted, previous))
        self._last_start[disk] = (number, emitted)
        first = self._starts.setdefault((emitted.node, number), emitted)
        if first is not emitted:
            self.report_violation(
                emitted,
                f"two starts have the number {number}: {node_and_time(first)} and {node_and_time(emitted)}",
                first,
                variant="reused-number",
            )

    def at_end(self, record: RunRecord) -> None:
        disk_faults = record.disturbances.causing("damage", "failed-sync")
        for start, previous in self._starts_with_lower_number:
            if not self.excused(disk_faults.on(start.node).during(previous.t_ns, start.t_ns)):
                detail = f"{node_and_time(start)} starts with a lower number than {node_and_time(previous)}"
                self.report_violation(start, f"{detail}, although its disk is intact", previous, variant="lower-number")
        seconds: dict[tuple[str, int], set[int]] = {}
        for emitted, event in self._outdated:
            if emitted.t_ns > record.settle_ns:
                sender_seconds = seconds.setdefault((event.sender, event.number), set())
                sender_seconds.add(emitted.t_ns // SECOND)
                if len(sender_seconds) > OUTDATED_SECONDS_MAX:
                    detail = f"{event.sender} still uses number {event.number}, below a known one"
                    self.report_violation(emitted, f"{detail}: {node_and_time(emitted)}", variant="outdated-number")

    @sees(events.Arrived)
    def on_arrival(self, emitted: Emitted[events.Arrived]) -> None:
        self._last_request[emitted.event.function] = emitted.event.request

    @sees(events.Served)
    def on_served(self, emitted: Emitted[events.Served]) -> None:
        self._served.add(emitted.event.request)

    @sees(events.CommandSent)
    def on_command(self, emitted: Emitted[events.CommandSent]) -> None:
        event = emitted.event
        if event.verb not in ("load", "unload"):
            return
        newest = self._newest[event.function]
        key, since, plan = key_of(newest.event), newest.t_ns, newest.event
        if key_of(event) != key:
            detail = f"{event.verb} for {describe(key_of(event))}, but the newest is {describe(key)}"
            self.report_violation(emitted, f"{detail}: {node_and_time(emitted)}", newest, variant="superseded")
            return
        after = plan.load_after if event.verb == "load" else plan.drop_after
        age = emitted.t_ns - since if event.age_ns is None else event.age_ns
        if age < after * 9 // 10:  # clocks may run up to 5% fast
            detail = f"{event.verb} {format_ns(age)} after the arrival, planned for {format_ns(after)}"
            self.report_violation(
                emitted,
                f"{describe(key)}: {detail}, {node_and_time(emitted)}: an old timer fired",
                newest,
                variant="early-timer",
            )
        request = self._last_request.get(event.function)
        if event.verb == "load" and request and request not in self._served and age < self._forget_after * 9 // 10:
            detail = f"{node_and_time(emitted)} starts {describe(key)} while {request} is in flight"
            self.report_violation(emitted, detail, newest, variant="request-in-flight")
