"""The end-to-end checks of the AI stack, by name. Each one judges a guarantee that spans several layers."""

from collections.abc import Callable, Mapping
from typing import Any

from models.agentflow import JOURNAL_TAIL
from models.smartsearch import lay_out
from models.stack.invariants.calls import CappedAmplification, DeadlineKept, Goodput
from models.stack.invariants.documents import AcceptedIsKept, ExactlyOnce
from models.stack.invariants.gpus import CheckpointReadable, NoStaleRouting, OneGpuLedger
from models.stack.invariants.layers.lowest_violation import LowestViolation
from models.stack.invariants.layers.verdicts import LayerVerdicts
from models.stack.invariants.layers.wrappers import AbsentLayerCheck, CheckFactory, Layers
from models.stack.invariants.ledgers import AnchoredOnce, LedgerProgress, LedgerReadsFinal, LedgersAgree
from models.stack.invariants.questions import AnswerGrounded, DegradedTagged, RetrievalFresh, TenantIsolation
from models.stack.invariants.releases import AnswerReleased
from models.stack.invariants.replicas import ReplicasReturn
from models.stack.invariants.store_history import StoreLinearizable
from models.stack.invariants.volumes import CommitBeforeOutput, VolumeFenced, VolumeRecovered
from models.stack.protocol.deployment import deploy, search_settings
from models.stack.protocol.organisations.messages import Organisations
from models.stack.protocol.ports.cache_inference import uncached_model
from models.stack.protocol.store.commit_gate import OUTPUTS
from models.stack.settings import StackSettings
from sim import SECOND, Check, System
from sim.invariants import Bounded

OUTPUTS_LIMIT = 1024
"""The outputs that may wait for a commit when a service takes more work."""


def _goodput(system: System[StackSettings]) -> Check:
    client_timeout = max((script.timeout_ns for script in system.scripts), default=0)
    deployment = deploy(system.parameters, system.servers)
    return Goodput(system.parameters.patience, client_timeout, deployment, system.shared(Layers).wiped)


def _exactly_once(system: System[StackSettings]) -> Check:
    deployment = deploy(system.parameters, system.servers)
    database = lay_out(deployment.search, search_settings(system.parameters)).database
    wiped = system.shared(Layers).wiped
    return ExactlyOnce(lambda down: deployment.can_announce_without((*down, *wiped.starts), database))


def _linearizable(system: System[StackSettings]) -> Check:
    return StoreLinearizable(deploy(system.parameters, system.servers).raft_groups, system.shared(LayerVerdicts))


def _replicas_return(system: System[StackSettings]) -> Check:
    settings, wiped = system.parameters, system.shared(Layers).wiped
    return ReplicasReturn(wiped, deploy(settings, system.servers), settings.patience, has_operator=settings.operator)


def _no_stale_routing(system: System[StackSettings]) -> Check:
    at = deploy(system.parameters, system.servers)
    needed = (*at.routers, *at.engines, *at.veriflow, *at.metadata_group)
    return NoStaleRouting(system.parameters.serving.dead_after, needed)


def _only_with(feature: str, is_used: Callable[[Any], object], create: CheckFactory) -> CheckFactory:
    """Omit a check from the runs whose parameters turn its feature off."""
    return lambda system: create(system) if is_used(system.parameters) else AbsentLayerCheck("", feature)


def _with_gpus(create: CheckFactory) -> CheckFactory:
    return _only_with("veriflow", lambda settings: settings.gpus == "veriflow", create)


def _answer_released(system: System[StackSettings]) -> Check:
    """Create the check of model rollouts, with the time that a rollout may take.

    Each engine gets its drain time, plus 3 s to be notified and restart. The router gets the same allowance.
    """
    settings = system.parameters
    at = deploy(settings, system.servers)
    needed = (*at.object_group, *at.metadata_group, *at.deciders, *at.flow_workers, *at.routers, *at.engines)
    time_limit = (settings.server_counts.engines + 1) * (settings.serving.drain + 3 * SECOND)
    return AnswerReleased(time_limit, (*needed, *at.veriflow))


CHECKS: Mapping[str, Callable[[System[StackSettings]], Check]] = {
    "linearizable": _linearizable,
    "exactly-once-end-to-end": _exactly_once,
    "accepted-is-kept": lambda _: AcceptedIsKept(),
    "answer-grounded": lambda system: AnswerGrounded(uncached_model(system.parameters)),
    "tenant-isolation-end-to-end": lambda _: TenantIsolation(),
    "retrieval-fresh": lambda system: RetrievalFresh(system.parameters.retrieval_ttl),
    "degraded-tagged": lambda _: DegradedTagged(),
    "answer-released": _only_with("rollouts", lambda settings: settings.rollouts, _answer_released),
    "one-gpu-ledger": _with_gpus(lambda system: OneGpuLedger(gpu_memory=system.parameters.cluster.memory)),
    "checkpoint-readable": _with_gpus(lambda _: CheckpointReadable()),
    "no-stale-routing": _with_gpus(_no_stale_routing),
    "commit-before-output": lambda _: CommitBeforeOutput(),
    "volume-fenced": lambda _: VolumeFenced(),
    "volume-recovered": lambda system: VolumeRecovered(system.shared(Layers).volume_owners),
    "bounded": lambda system: Bounded({OUTPUTS: OUTPUTS_LIMIT, JOURNAL_TAIL: system.parameters.flow.compact_every}),
    "deadline-kept": lambda _: DeadlineKept(),
    "capped-amplification": lambda system: CappedAmplification(
        [org.anchor for org in system.shared(Organisations).all]
    ),
    "replicas-return": _replicas_return,
    "goodput": _goodput,
    "layers": lambda system: LowestViolation(system.shared(LayerVerdicts)),
}

LEDGER_CHECKS: Mapping[str, Callable[[System[StackSettings]], Check]] = {
    "ledgers-agree": lambda system: LedgersAgree(system.shared(Organisations).all),
    "ledger-progress": lambda system: LedgerProgress(
        system.shared(Organisations).all, timeout=system.parameters.patience
    ),
    "ledger-reads-final": _only_with(
        "ledger reads",
        lambda settings: settings.read_ledger,
        lambda system: LedgerReadsFinal(
            system.shared(Organisations).all, timeout=system.parameters.patience + system.parameters.read_ledger
        ),
    ),
    "anchored-once": lambda _: AnchoredOnce(),
}
