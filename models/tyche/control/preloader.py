"""Plans the preloads of a serverless controller, and sends workers the commands to load and unload ML models.

Each request of a function starts a preload, which is one planned load and unload of the function's model. Counting from
the request, the model is loaded after the delay T_load and unloaded after the delay T_off. Both delays are predicted
from the function's window, which holds its recent arrival times. A load uses only an idle container of the same user.
The load is postponed while the function has a request in flight.
"""

from typing import TYPE_CHECKING

from models.tyche.control.planner import Placement
from models.tyche.events import (
    CommandSent,
    PlannerFailed,
    Postponed,
    Predicted,
    dropped_before_load,
)
from models.tyche.function import Function
from models.tyche.messages import FOREVER, Load, PreloadId, Unload
from models.tyche.prediction.policies import ArrivalContext, policy_of
from models.tyche.prediction.predictor import Plan
from models.tyche.prediction.probability import expected_saving
from sim import MS, Message

if TYPE_CHECKING:
    from models.tyche.controller import Controller


class SavedWindows(Message, tag="KnownArrivals"):
    """The windows on disk, written if the scenario sets `windows: saved`.

    Each entry holds a function, the times of its last arrivals, and the T_off that was last predicted for it.
    """

    windows: tuple[tuple[str, tuple[int, ...], int], ...]


class PreloadState:
    """The state of a function's newest preload. `worker` is empty until the controller has chosen one.

    `arrived_ns` is on the controller's monotonic clock. T_off counts from that time, even if the load was postponed.
    """

    __slots__ = ("arrived_ns", "ended", "plan", "preload_id", "priority", "worker")

    def __init__(self, preload_id: PreloadId, plan: Plan | None, priority: int, arrived_ns: int) -> None:
        self.arrived_ns = arrived_ns
        self.preload_id = preload_id
        self.plan = plan
        self.priority = priority
        self.worker = ""
        self.ended = plan is None


class Preloader:
    """Plans and runs the preloads of all functions."""

    def __init__(self, controller: "Controller") -> None:
        settings, parts = controller.settings, controller.parts
        self._controller = controller
        self._settings = settings
        self._functions = controller.functions
        self._mean_gaps = {entry.name: entry.arrivals.gap for entry in settings.functions}
        self._policy = policy_of(settings, parts.predictor(settings))
        self._probability = parts.probability()
        self._planner = parts.planner(settings, self._functions, controller.worker_table, controller.emit)
        self._timers = parts.timers(controller, self.on_load_due, self.on_unload_due)
        self._arrival_clock = parts.arrival_clock(controller)
        self._sequence = 0
        self._postponed: dict[str, None] = {}
        self._request_counts: dict[str, int] = {}
        self._greedy_dual_clock = 0  # for the policy greedy-dual: the highest priority evicted so far
        self.newest_preloads: dict[str, PreloadState] = {}  # by function
        self.windows = {name: parts.window(settings.window, settings.reset) for name in self._functions}
        if settings.windows == "saved":
            self._restore_windows(controller.disk.load(SavedWindows))

    def on_arrival(self, function: str, next_ns: int) -> PreloadState:
        """Start a new preload for a new request, and cancel the timers of the previous one.

        `next_ns` is the true time until the next request. Only the clairvoyant baseline policy is given it.
        """
        self._timers.cancel(function)
        self._postponed.pop(function, None)
        self._request_counts[function] = self._request_counts.get(function, 0) + 1
        self._sequence += 1
        plan = self._try_plan(function, next_ns)
        preload_id = PreloadId(function, self._controller.incarnation, self._sequence)
        preload = self.newest_preloads[function] = PreloadState(
            preload_id, plan, self._priority(function), self._controller.monotonic()
        )
        if plan is not None:
            self._announce_and_schedule(preload_id, plan)
        return preload

    def current_preload(self, function: str) -> PreloadState:
        """Return the current preload for a retried request. A retry does not count as an arrival."""
        if function not in self.newest_preloads:
            self._sequence += 1
            preload_id = PreloadId(function, self._controller.incarnation, self._sequence)
            self.newest_preloads[function] = PreloadState(
                preload_id, plan=None, priority=self._priority(function), arrived_ns=self._controller.monotonic()
            )
        return self.newest_preloads[function]

    def supersede(self, old: PreloadState | None, worker: str) -> None:
        """End the previous preload, because a new request is going to `worker`.

        If the preload is on that same worker, the request itself ends it. If it is on another worker, send an `Unload`.
        """
        if old is None or old.ended:
            return
        old.ended = True
        if not old.worker:
            self._drop_unsent(old, "the next request came first")
        elif old.worker != worker:
            self._send(old, verb="void", worker=old.worker, message=Unload(old.preload_id))

    def on_dropped(self, preload_id: PreloadId, why: str) -> None:
        preload = self.newest_preloads.get(preload_id.function)
        if preload is not None and preload.preload_id == preload_id:
            preload.ended = True
            if why == "evicted":
                self._greedy_dual_clock = max(self._greedy_dual_clock, preload.priority)

    def retry_postponed(self) -> None:
        """Retry the loads that are due but could not be placed."""
        for function in [*self._postponed]:
            self.on_load_due(function)

    def on_load_due(self, function: str) -> None:
        """Load the model now, or queue it until a container is available."""
        preload = self.newest_preloads[function]
        if preload.ended or preload.plan is None or (preload.worker and not preload.plan.keep_ns):
            self._postponed.pop(function, None)
            return
        if not self._try_load(function, preload, preload.plan):
            self._postponed[function] = None

    def on_unload_due(self, function: str) -> None:
        preload = self.newest_preloads[function]
        self._postponed.pop(function, None)
        if preload.ended:
            return
        preload.ended = True
        if preload.worker:
            self._send(preload, "unload", preload.worker, Unload(preload.preload_id))
        else:
            self._drop_unsent(preload, "there was no place for it")

    # Planning

    def _try_plan(self, function: str, next_ns: int) -> Plan | None:
        """Return None if planning fails, so that the request is still served."""
        try:
            return self._plan(function, next_ns)
        except (ArithmeticError, LookupError) as error:
            self._controller.emit(PlannerFailed(function, type(error).__name__))
            return None

    def _plan(self, function: str, next_ns: int) -> Plan | None:
        window, now = self.windows[function], self._arrival_clock.now()
        gap = now - window.times[-1] if window.times else None
        window.add(now)
        arrival = ArrivalContext(self._functions[function], self._mean_gaps[function], gap, window.span, next_ns)
        plan = self._policy.plan(arrival)
        window.unload_delay_ns = max(plan.drop_after, 0) if plan is not None else window.unload_delay_ns
        if self._settings.windows == "saved":
            saved = tuple((name, each.times, each.unload_delay_ns) for name, each in self.windows.items())
            self._controller.disk.save(SavedWindows(saved))
        return plan

    def _restore_windows(self, saved: SavedWindows | None) -> None:
        for name, times, unload_delay_ns in () if saved is None else saved.windows:
            self.windows[name] = self._controller.parts.window(self._settings.window, self._settings.reset, times)
            self.windows[name].unload_delay_ns = unload_delay_ns

    def _announce_and_schedule(self, preload_id: PreloadId, plan: Plan) -> None:
        load = FOREVER if plan.load_after is None else plan.load_after
        keep = plan.keep_ns != 0
        self._controller.emit(
            Predicted(preload_id.function, preload_id.incarnation, preload_id.n, load, plan.drop_after, plan.span, keep)
        )
        self._timers.arm(preload_id.function, plan.load_after, None if plan.drop_after == FOREVER else plan.drop_after)

    def _expected_saving(self, function: Function) -> int:
        return expected_saving(function, self._probability_of(function.name))

    def _probability_of(self, function: str) -> int:
        """Return the probability of a request within the planning horizon, in billionths, or 0 after an error."""
        span, horizon = self.windows[function].span, self._settings.horizon
        try:
            if span is None:
                return self._probability.within_at_default_rate(horizon)
            return self._probability.within(horizon, span, self._settings.window)
        except ArithmeticError as error:
            self._controller.emit(PlannerFailed(function, type(error).__name__))
            return 0

    def _priority(self, function: str) -> int:
        """Return the eviction priority. The lowest is evicted first."""
        definition = self._functions[function]
        if self._settings.policy == "greedy-dual":
            return (
                self._greedy_dual_clock
                + self._request_counts.get(function, 0) * (definition.load_ns // MS) * 1000 // definition.mb
            )
        return expected_saving(definition, self._probability_of(function)) // definition.mb

    # Commands to workers

    def _try_load(self, function: str, preload: PreloadState, plan: Plan) -> bool:
        """Send the load command. Return False if the load must be postponed."""
        if self._controller.requests.has_in_flight(function):
            self._controller.emit(Postponed(function))
            return False
        span = self.windows[function].span or 0
        definition = self._functions[function]
        if plan.keep_ns:  # the model was kept loaded after its request, so it stays in that container
            # Another worker can hold the model only for an older preload.
            locations = self._controller.worker_table.model_locations(function)
            kept = [location for location in locations if preload.worker in ("", location[0])]
            placement = Placement(*kept[0]) if kept else None
        else:
            placement = self._planner.choose(definition, self._expected_saving, self._probability_of(function), span)
        if placement is None:
            return False
        self._postponed.pop(function, None)
        for name in placement.displaced:
            if name in self.newest_preloads:
                self.newest_preloads[name].ended = True
        preload.worker = placement.worker
        remaining_ns = max(0, preload.arrived_ns + plan.drop_after - self._controller.monotonic())
        epoch = self._controller.worker_table.views[placement.worker].epoch  # rises when the worker restarts
        load = Load(preload.preload_id, placement.container, remaining_ns, preload.priority, epoch, placement.displaced)
        self._send(preload, "load", placement.worker, load)
        return True

    def _send(self, preload: PreloadState, verb: str, worker: str, message: Message) -> None:
        preload_id, age = preload.preload_id, self._controller.monotonic() - preload.arrived_ns
        self._controller.emit(CommandSent(preload_id.function, preload_id.incarnation, preload_id.n, verb, worker, age))
        self._controller.send(worker, message)

    def _drop_unsent(self, preload: PreloadState, why: str) -> None:
        mb = self._functions[preload.preload_id.function].mb
        self._controller.emit(dropped_before_load(preload.preload_id, container="", mb=mb, why=why))
