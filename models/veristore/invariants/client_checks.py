"""VeriStore's checks of values and objects, by name. Each factory creates the check for one run."""

from collections.abc import Callable, Mapping
from typing import Any

from models.veristore.invariants.answers import AnswersRight
from models.veristore.invariants.chunks import ReachableKept
from models.veristore.invariants.engine_checks import primary_and_standby
from models.veristore.invariants.lists import ListCommitted
from models.veristore.invariants.objects import ObjectWhole, OneWinner
from models.veristore.invariants.replay_filter import ReplayFilter
from models.veristore.invariants.retention import RetentionKept
from models.veristore.invariants.uploads import TerminalUpload, UploadsCollected
from models.veristore.invariants.values import BatchWhole, DeletedUnseen
from models.veristore.settings import ClientSettings, Settings
from sim import Check, System

KV_CHECKS: Mapping[str, Callable[[System], Check]] = {
    "batch-whole": lambda _: BatchWhole(),
    "deleted-unseen": lambda _: DeletedUnseen(),
}


def _filter_for_independent_stores(system: System[Any]) -> ReplayFilter:
    if not isinstance(system.parameters, Settings):  # another model hosts the stores, so there is no standby
        return ReplayFilter()
    primary, standby = primary_and_standby(system)
    return ReplayFilter(primaries={standby: primary} if standby else None)


def object_checks(*, replicated: bool) -> Mapping[str, Callable[[System[Any]], Check]]:
    """Return the object checks. Set `replicated` if the nodes are replicas of one store."""

    def replay_filter(system: System[Any]) -> ReplayFilter:
        return ReplayFilter(replicated=True) if replicated else _filter_for_independent_stores(system)

    def uploads_collected(system: System[ClientSettings]) -> Check:
        settings = system.parameters
        return UploadsCollected(
            replay_filter(system), settings.upload_ttl, settings.grace, settings.collect_every, settings.tick_every
        )

    return {
        "object-whole": lambda system: ObjectWhole(replay_filter(system)),
        "one-winner": lambda system: OneWinner(replay_filter(system)),
        "list-committed": lambda system: ListCommitted(replay_filter(system)),
        "reachable-kept": lambda system: ReachableKept(replay_filter(system)),
        "terminal-upload": lambda system: TerminalUpload(replay_filter(system)),
        "uploads-collected": uploads_collected,
    }


OBJECT_CHECKS = object_checks(replicated=False)

SINGLE_NODE_CHECKS: Mapping[str, Callable[[System[Any]], Check]] = {
    "answers-right": lambda system: AnswersRight(system.parameters.upload_ttl),
    "retention-kept": lambda system: RetentionKept(system.parameters, _filter_for_independent_stores(system)),
}
