"""Checks that a serverless controller preloads ML models as planned, and keeps its saved arrival times.

A preload is one planned load and unload of a function's model. The plan is based on the function's window, which holds
the arrival times of its latest requests.
"""

from models.tyche import events
from models.tyche.events import InventoryHandled, InvokeReceived
from models.tyche.invariants.preloads import FINAL_STATES, Key, describe, key_of
from models.tyche.settings import Settings
from sim import Emitted, RunRecord
from sim.invariants import Invariant, node_and_time, sees

RECENT = 50
"""The check remembers this many arrivals per function, to recognise a restored window that is outdated."""


class PlansFollowed(Invariant):
    """Once a load is due, the controller must keep trying to place it while the function's user has an idle container.

    If the function's next request goes to a worker other than the one with the model, the controller must unload the
    model. The check needs the setting `debug_events`.
    """

    name = "plans-followed"
    claim = "the controller tried every load that was due, and unloaded superseded models"
    not_judged_reason = "the controller emitted no debug events"

    def __init__(self, settings: Settings) -> None:
        self._users = {entry.name: entry.user for entry in settings.functions}
        self._period_ns = settings.inventory_every
        self._clock_ns = 0
        self._unloaded: set[Key] = set()
        self._forget()

    def _forget(self) -> None:
        self._unsent: dict[str, tuple[Emitted[events.Predicted], int]] = {}  # by function: the plan and its load time
        self._untried_since_ns: dict[str, int] = {}  # by function
        self._last_loads: dict[str, Key] = {}  # by function, until its next request
        self._loaded_on: dict[Key, str] = {}  # the worker of each preload that has begun and not ended
        self._superseded: dict[str, Key] = {}  # by the request that supersedes it
        self._unloads_due: dict[Key, Emitted] = {}

    @sees(events.ControllerStarted)
    def on_start(self, _: Emitted) -> None:
        self._forget()

    @sees(InvokeReceived)
    def on_attempt(self, attempt: Emitted[InvokeReceived]) -> None:
        self.judged, self._clock_ns = True, attempt.event.clock_ns

    @sees(events.Arrived)
    def on_arrival(self, arrival: Emitted[events.Arrived]) -> None:
        function = arrival.event.function
        self._unsent.pop(function, None)
        self._untried_since_ns.pop(function, None)
        if function in self._last_loads:
            self._superseded[arrival.event.request] = self._last_loads.pop(function)

    @sees(events.Predicted)
    def on_plan(self, plan: Emitted[events.Predicted]) -> None:
        if plan.event.load_after >= 0 and not plan.event.keep:
            self._unsent[plan.event.function] = (plan, self._clock_ns + plan.event.load_after)

    @sees(events.Postponed, events.PlacementPlanned)
    def on_try(self, attempt: Emitted[events.Postponed | events.PlacementPlanned]) -> None:
        self._untried_since_ns.pop(attempt.event.function, None)
        if isinstance(attempt.event, events.PlacementPlanned) and attempt.event.displaced:
            self._forget()  # the event does not say whose preloads have ended

    @sees(events.CommandSent)
    def on_command(self, command: Emitted[events.CommandSent]) -> None:
        event, key = command.event, key_of(command.event)
        if event.verb == "load":
            self._unsent.pop(event.function, None)
            self._last_loads[event.function] = key
        else:
            self._unloaded.add(key)
            self._end(key)

    @sees(events.LoadState)
    def on_load(self, load: Emitted[events.LoadState]) -> None:
        is_commanded = load.event.why != "kept" and key_of(load.event) not in self._unloaded
        if load.event.target == events.LOADING and is_commanded:
            self._loaded_on[key_of(load.event)] = load.node
        elif load.event.target in FINAL_STATES:
            self._end(key_of(load.event))

    def _end(self, key: Key) -> None:
        self._loaded_on.pop(key, None)
        self._unloads_due.pop(key, None)
        if key[0] in self._unsent and key_of(self._unsent[key[0]][0].event) == key:
            del self._unsent[key[0]]

    @sees(events.Routed)
    def on_routed(self, routed: Emitted[events.Routed]) -> None:
        key = self._superseded.pop(routed.event.request, None)
        if key is not None and self._loaded_on.pop(key, routed.event.worker) != routed.event.worker:
            self._unloads_due[key] = routed

    @sees(InventoryHandled)
    def on_inventory(self, sample: Emitted[InventoryHandled]) -> None:
        for key, routed in self._unloads_due.items():
            sentence = f"{node_and_time(routed)} sent a request to another worker, and did not unload {describe(key)}"
            self.report_violation(sample, sentence, routed, variant="not-unloaded")
        now_ns = sample.event.clock_ns
        for function, (plan, due_ns) in self._unsent.items():
            is_possible = due_ns < now_ns and self._users[function] in sample.event.idle_users
            if is_possible and now_ns - self._untried_since_ns.setdefault(function, now_ns) > self._period_ns // 2:
                sentence = (
                    f"{node_and_time(sample)} knows an idle container, but does not try to place "
                    f"{describe(key_of(plan.event))}, which is due"
                )
                self.report_violation(sample, sentence, plan, variant="not-tried")


class WindowsKept(Invariant):
    """With `windows: saved`, a restart must restore each function's window and its last unload delay (T_off).

    The controller emits a prediction only after it has saved the window. It can crash in between, so a restored window
    may be newer than the last prediction.
    """

    name = "windows-kept"
    claim = "every restart restored the saved windows"
    not_judged_reason = "the controller did not restart with saved windows"

    def __init__(self, settings: Settings) -> None:
        self._is_saved = settings.windows == "saved"
        self._arrivals: dict[str, list[int]] = {}  # by function, on the controller's wall clock
        self._saved: dict[str, tuple[Emitted[events.Predicted], list[int]]] = {}  # with the arrivals up to then
        self._replacements: dict[str, int] = {}  # of each node's disk
        self._losses: list[tuple[Emitted, Emitted, str]] = []

    @sees(events.Arrived)
    def on_arrival(self, arrival: Emitted[events.Arrived]) -> None:
        if self._is_saved:
            self._arrivals.setdefault(arrival.event.function, []).append(arrival.event.clock_ns)

    @sees(events.Predicted)
    def on_plan(self, plan: Emitted[events.Predicted]) -> None:
        if self._is_saved:
            self._saved[plan.event.function] = (plan, self._arrivals[plan.event.function][-RECENT:])

    @sees(events.StartedOnReplacedDisk)
    def on_replaced_disk(self, start: Emitted[events.StartedOnReplacedDisk]) -> None:
        if start.event.count > self._replacements.get(start.node, 0):
            self._replacements[start.node] = start.event.count
            self._saved = {function: saved for function, saved in self._saved.items() if saved[0].node != start.node}

    @sees(events.ControllerStarted)
    def on_start(self, start: Emitted[events.ControllerStarted]) -> None:
        restored = {function: (times, delay_ns) for function, times, delay_ns in start.event.recalled}
        for function, (plan, arrivals) in self._saved.items():
            self.judged = True
            times, delay_ns = restored.get(function, ((), 0))
            if not times or (times[-1] != arrivals[-1] and times[-1] in arrivals):
                self._losses.append((start, plan, f"the last arrivals of {function}"))
            elif times[-1] == arrivals[-1] and plan.event.span and plan.event.drop_after > 0 == delay_ns:
                self._losses.append((start, plan, f"the T_off of {function}"))

    def at_end(self, record: RunRecord) -> None:
        for start, plan, what in self._losses:
            if not self.excused(record.disturbances.losing(start.node, plan.t_ns, start.t_ns)):
                sentence = f"{node_and_time(start)} restarted without {what}, saved by {node_and_time(plan)}"
                self.report_violation(start, sentence, plan)
