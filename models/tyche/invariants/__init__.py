"""The checks of Tyche, the model of serverless preloading, by name. Each factory creates the check for one run."""

from collections.abc import Callable, Mapping

from models.tyche.invariants.answers import AnswerSame
from models.tyche.invariants.commands import CommandsOrdered, LeaseKept
from models.tyche.invariants.containers import NoExtraContainers, NoSlowdown, UserIsolation
from models.tyche.invariants.hints import HintCorrected
from models.tyche.invariants.liveness import Liveness
from models.tyche.invariants.memory import MemoryKept
from models.tyche.invariants.oracle_met import OracleMet
from models.tyche.invariants.plans import PlansFollowed, WindowsKept
from models.tyche.invariants.predictions import PredictionSane
from models.tyche.invariants.preloads import EndsOnce, NewestPreloadOnly
from models.tyche.invariants.requests import ReportsOrdered, RequestsTracked
from models.tyche.invariants.scheduling import ContainerExclusive, NothingWasted
from models.tyche.settings import Settings
from sim import Check, System

_CLASSES: Mapping[str, Callable[[Settings], Check]] = {
    "memory-kept": MemoryKept,
    "user-isolation": UserIsolation,
    "no-slowdown": NoSlowdown,
    "no-extra-containers": NoExtraContainers,
    "ends-once": EndsOnce,
    "newest-preload-only": NewestPreloadOnly,
    "hint-corrected": HintCorrected,
    "answer-same": AnswerSame,
    "prediction-sane": PredictionSane,
    "windows-kept": WindowsKept,
    "container-exclusive": ContainerExclusive,
    "nothing-wasted": NothingWasted,
    "requests-tracked": RequestsTracked,
    "reports-ordered": ReportsOrdered,
    "plans-followed": PlansFollowed,
    "commands-ordered": CommandsOrdered,
    "lease-kept": LeaseKept,
    "oracle-met": OracleMet,
    "liveness": Liveness,
}


def _factory(check_class: Callable[[Settings], Check]) -> Callable[[System[Settings]], Check]:
    return lambda system: check_class(system.parameters)


CHECKS: Mapping[str, Callable[[System[Settings]], Check]] = {
    name: _factory(check_class) for name, check_class in _CLASSES.items()
}
