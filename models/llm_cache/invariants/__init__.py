"""The checks that judge every run of the LLM serving model, by name."""

from collections.abc import Callable, Mapping

from models.llm_cache.invariants import (
    aborts,
    admission,
    answers,
    fills,
    index,
    lifecycle,
    memory,
    order,
    outcomes,
    reuse,
    rollouts,
    routes,
    upgrades,
)
from models.llm_cache.invariants.liveness import create_liveness_check
from models.llm_cache.settings import Settings
from sim import Check, System

_INVARIANTS = (
    answers.OutputEqualsUncached,
    answers.DeliveredOnce,
    memory.MemoryConserved,
    memory.RefcountCorrect,
    fills.OneFill,
    reuse.PrefixReuseCorrect,
    reuse.ParentBlockResident,
    reuse.TenantIsolation,
    routes.CurrentEpochOnly,
    routes.AliveRoute,
    routes.AttemptsBound,
    order.LruOrder,
    index.RouterAccounting,
    order.NoOvertake,
    index.IndexConverges,
    index.IndexLogDurable,
    admission.AdmissionCorrect,
    lifecycle.RequestLifecycle,
    rollouts.RolloutCompletes,
    aborts.AttemptsEnd,
    outcomes.TrueReasons,
    upgrades.NeverBack,
    upgrades.DrainsGracefully,
)

CHECKS: Mapping[str, Callable[[System[Settings]], Check]] = {
    **{check.name: check for check in _INVARIANTS},
    "liveness": create_liveness_check,
}
