"""Checks that workflow steps (activities) and their compensations take effect once, as counted by the services."""

from models.agentflow.events import Effect, Recorded, Tombstoned, Undone
from models.agentflow.invariants.base import HistoryCheck, TrackedStep
from models.agentflow.protocol import history as h
from sim import Emitted, RunRecord
from sim.invariants import node_and_time, sees

StepId = tuple[str, int]


def step_of_key(key: str) -> StepId:
    """Return the run id and step id from the start of an idempotency key, such as `c1.7/3`. Ignore any suffix."""
    run, _, rest = key.partition("/")
    if rest[:1].isalpha() and "/" in rest:  # with several systems, a run id starts with a name such as `flow/c1`
        client, _, rest = rest.partition("/")
        run = f"{run}/{client}"
    digits = rest[: len(rest) - len(rest.lstrip("0123456789"))]
    return run, int(digits or 0)


class EffectLog:
    """The effects, reversals and tombstones of all services, by step.

    An undo can overtake the request that it undoes. The service then leaves a tombstone, and refuses the late request.
    """

    def __init__(self) -> None:
        self.effects: dict[StepId, list[Emitted]] = {}
        self.undone: dict[StepId, list[Emitted]] = {}
        self.tombstones: dict[StepId, Emitted] = {}
        self._seen_events: dict[tuple[str, str, int], None] = {}

    def add(self, emitted: Emitted[Effect | Undone | Tombstoned]) -> bool:
        """Record a service's event. Return False for a repeat: services emit their events again after a restart."""
        event = emitted.event
        if isinstance(event, Tombstoned):
            return self.tombstones.setdefault(step_of_key(event.key), emitted) is emitted
        identity = type(event).__name__, emitted.node, event.serial  # a service numbers its events of each type
        if identity in self._seen_events:
            return False
        self._seen_events[identity] = None
        by_step = self.effects if isinstance(event, Effect) else self.undone
        by_step.setdefault(step_of_key(event.key), []).append(emitted)
        return True


class EffectCount(HistoryCheck):
    """A completed step took effect exactly once if services deduplicate, and at least once otherwise."""

    name = "effect-count"
    claim = "every completed step had its effect, and no step had two"
    not_judged_reason = "no step had an effect"

    def __init__(self, *, dedupe: bool) -> None:
        super().__init__()
        self._dedupe = dedupe
        self._effect_log = EffectLog()

    @sees(Effect)
    def on_effect(self, emitted: Emitted[Effect]) -> None:
        event = emitted.event
        self.judged = True
        if self._effect_log.add(emitted):
            self._check_count(emitted, event.key)

    def on_history(self, emitted: Emitted[Recorded]) -> None:
        recorded = emitted.event
        history_event = recorded.event
        step = self.steps.get((recorded.run, history_event.id)) if isinstance(history_event, h.StepCompleted) else None
        if step is not None and not step.undoes_step and (step.run, step.id) not in self._effect_log.effects:
            self.report_violation(
                emitted,
                f"{node_and_time(emitted)} recorded {step.label} as completed, but it had no effect",
                variant="no-effect",
            )

    def _check_count(self, emitted: Emitted, key: str) -> None:
        step = step_of_key(key)
        effects = self._effect_log.effects[step]
        if step not in self.steps:
            self.report_violation(
                emitted,
                f"{node_and_time(emitted)} had an effect for {key}, a step that was never scheduled",
                variant="unscheduled",
            )
        elif self._dedupe and len(effects) > 1:
            first, second, *_ = effects
            self.report_violation(
                emitted,
                f"{self.steps[step].label} took effect twice: {node_and_time(first)}, {node_and_time(second)}",
                first,
                second,
                variant="duplicate",
            )


class SagaExact(HistoryCheck):
    """A failed run undoes each started step once, in reverse order, unless it passed its pivot (point of no return)."""

    name = "saga-exact"
    claim = "every compensation was complete, ran once and ran in reverse order"

    def __init__(self, *, dedupe: bool) -> None:
        super().__init__()
        self._dedupe = dedupe
        self._effect_log = EffectLog()
        self._undos: dict[str, list[TrackedStep]] = {}
        self._ended: dict[str, Emitted] = {}
        self._pivots: dict[str, TrackedStep] = {}

    @sees(Effect, Undone, Tombstoned)
    def on_service_event(self, emitted: Emitted[Effect | Undone | Tombstoned]) -> None:
        event = emitted.event
        if self._effect_log.add(emitted):
            self._check_effects(emitted, step_of_key(event.key))

    def on_history(self, emitted: Emitted[Recorded]) -> None:
        recorded = emitted.event
        history_event = recorded.event
        if isinstance(history_event, h.UndoScheduled):
            self._check_undo_order(emitted, recorded.run, history_event)
        elif isinstance(history_event, h.StepCompleted):
            step = self.steps.get((recorded.run, history_event.id))
            if step is not None and step.command.pivot and not step.undoes_step:
                self._pivots[recorded.run] = step
            elif step is not None and step.undoes_step:
                undone = step.run, step.undoes_step
                if undone not in self._effect_log.undone and undone not in self._effect_log.tombstones:
                    sentence = f"{step.label} completed ({node_and_time(emitted)}) without a reversal or a tombstone"
                    self.report_violation(emitted, sentence, variant="undo-without-effect")
        elif isinstance(history_event, (h.Compensated, h.Failed, h.Canceled)):
            self._ended[recorded.run] = emitted

    def _check_effects(self, emitted: Emitted, step: StepId) -> None:
        undone = self._effect_log.undone.get(step, [])
        if self._dedupe and len(undone) > len(self._effect_log.effects.get(step, [])):
            first, last = undone[0], undone[-1]
            self.report_violation(
                emitted,
                f"step {step[1]} of {step[0]} was undone twice: {node_and_time(first)}, {node_and_time(last)}",
                first,
                last,
                variant="undone-twice",
            )
        if isinstance(emitted.event, Effect) and step in self._effect_log.tombstones:
            tombstone = self._effect_log.tombstones[step]
            self.report_violation(
                emitted,
                f"step {step[1]} of {step[0]} took effect ({node_and_time(emitted)}) "
                f"after its tombstone ({node_and_time(tombstone)})",
                tombstone,
                variant="after-tombstone",
            )

    def _check_undo_order(self, emitted: Emitted, run: str, event: h.UndoScheduled) -> None:
        undone = self.steps.get((run, event.of))
        if undone is None:
            self.report_violation(
                emitted,
                f"{node_and_time(emitted)} undoes step {event.of} of {run}, which was never scheduled",
                variant="unscheduled",
            )
            return
        undone_so_far = self._undos.setdefault(run, [])
        if undone_so_far and undone_so_far[-1].event_number < undone.event_number:
            self.report_violation(
                emitted,
                f"{node_and_time(emitted)} undoes {undone.label} after {undone_so_far[-1].label}, not in reverse order",
                variant="wrong-order",
            )
        if run in self._pivots:
            self.report_violation(
                emitted,
                f"{node_and_time(emitted)} undoes {undone.label} after the pivot, {self._pivots[run].label}",
                variant="after-pivot",
            )
        undone_so_far.append(undone)

    def at_end(self, record: RunRecord) -> None:  # noqa: ARG002
        for step in self.steps.values():
            ended = self._ended.get(step.run)
            if ended is None or step.undoes_step or not step.command.undo or step.run in self._pivots:
                continue
            log, step_id = self._effect_log, (step.run, step.id)
            remaining = len(log.effects.get(step_id, [])) - len(log.undone.get(step_id, []))
            if remaining > 0 and self._dedupe:
                self.report_violation(
                    ended,
                    f"{step.run} ended ({node_and_time(ended)}), but the effect of {step.label} was never reversed",
                    variant="effect-left",
                )
            self._check_undone(ended, step)
        if not self._ended and not self._undos:
            self.not_judged("no run failed or was cancelled")

    def _check_undone(self, ended: Emitted, step: TrackedStep) -> None:
        # Even a refused attempt needs an undo, because a late copy of its request may still take effect.
        if step.attempts > 0 and step not in self._undos.get(step.run, []):
            self.report_violation(
                ended, f"{step.run} ended ({node_and_time(ended)}) without undoing {step.label}", variant="not-undone"
            )
