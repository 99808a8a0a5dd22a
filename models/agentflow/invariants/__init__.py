"""The checks of the workflow engine. They use only emitted events and the clients' history."""

from collections.abc import Callable, Mapping
from typing import Any

from models.agentflow.invariants.answers import RepliesMatchHistory
from models.agentflow.invariants.deadlines import DeadlinesExact
from models.agentflow.invariants.decisions import OneLease, ReplayEqual, StartOnce
from models.agentflow.invariants.effects import EffectCount, SagaExact
from models.agentflow.invariants.heartbeats import HeartbeatsKept
from models.agentflow.invariants.liveness import ExampleLiveness, Liveness
from models.agentflow.invariants.outcomes import OutcomeJustified
from models.agentflow.invariants.records import DurableBeforeStart, LegalState, RecordedOnce
from models.agentflow.invariants.steps import AttemptsPolicy, LateIgnored, TimeoutsEnforced
from models.agentflow.invariants.waits import SignalOnce, TimerOnTime
from models.agentflow.protocol.run_log import JOURNAL_TAIL
from models.agentflow.settings import Settings
from sim import Check, System
from sim.invariants import Bounded

ENGINE_CHECKS: Mapping[str, Callable[[System[Any]], Check]] = {
    "recorded-once": lambda _: RecordedOnce(),
    # A `careless` scenario deliberately deploys incompatible workflow code, so replay mismatches are expected.
    "replay-equal": lambda system: ReplayEqual(strict=not getattr(system.parameters, "careless", False)),
    "durable-before-start": lambda _: DurableBeforeStart(),
    "attempts-policy": lambda _: AttemptsPolicy(),
    "timeout-real": lambda _: TimeoutsEnforced(),
    "late-ignored": lambda _: LateIgnored(),
    "legal-state": lambda _: LegalState(),
    "one-lease": lambda _: OneLease(),
    "signal-once": lambda _: SignalOnce(),
    # `patience` is the time within which every run must end after all faults are healed.
    "timer-on-time": lambda system: TimerOnTime(system.parameters.patience),
    "bounded": lambda system: Bounded({JOURNAL_TAIL: system.parameters.compact_every}),
    "start-once": lambda _: StartOnce(),
    "liveness": lambda system: Liveness(system.parameters.patience),
}
"""The checks that hold for any workflow, and therefore for every application on the engine."""

CHECKS: Mapping[str, Callable[[System[Settings]], Check]] = {
    **ENGINE_CHECKS,
    "liveness": lambda system: ExampleLiveness(system.parameters.patience),
    "effect-count": lambda system: EffectCount(dedupe=system.parameters.dedupe),
    "saga-exact": lambda system: SagaExact(dedupe=system.parameters.dedupe),
    "answers-true": lambda _: RepliesMatchHistory(),
    "deadlines-exact": lambda system: DeadlinesExact(system.parameters.decision_timeout),
    "heartbeats-kept": lambda _: HeartbeatsKept(),
    "outcome-justified": lambda system: OutcomeJustified(system.parameters.history_max),
}
