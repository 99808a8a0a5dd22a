"""The replaceable components of the AI stack: the parts of each layer, and the adapters between the layers."""

from dataclasses import dataclass, field

from models import agentflow, bft, llm_cache, rfid_moe, smartsearch, tyche, veriflow
from models.stack.protocol.gpus.checkpoints import ObjectCheckpoints
from models.stack.protocol.gpus.engine import GpuEngine
from models.stack.protocol.gpus.preload_worker import PreloadWorker
from models.stack.protocol.organisations.anchor import Anchor
from models.stack.protocol.organisations.ledger import AnchorLedger
from models.stack.protocol.organisations.reader import LedgerReader
from models.stack.protocol.ports.backpressure import CallerRetryBudget, ConcurrencyLimit
from models.stack.protocol.ports.cache_inference import CachedInference
from models.stack.protocol.ports.devices import LedgerDevices
from models.stack.protocol.ports.expert_inference import ExpertInference
from models.stack.protocol.ports.functions import TycheFunctions
from models.stack.protocol.ports.jobs import VeriflowJobs
from models.stack.protocol.ports.objects import ReplicatedObjects
from models.stack.protocol.ports.stand_in_inference import StandInEngine, StandInInference
from models.stack.protocol.store.commit_gate import CommitGate
from models.stack.protocol.store.group_replica import GroupReplica
from models.stack.protocol.store.parts import StoreParts
from models.stack.protocol.store.poll_timer import SingleTimerDispatch
from models.stack.protocol.workflows.api import StackApi
from models.stack.protocol.workflows.documents import DocumentWorkflow
from models.stack.protocol.workflows.handover import HandedOverAttempt
from models.stack.protocol.workflows.leader_client import StackWorker
from models.stack.protocol.workflows.questions import QuestionWorkflow
from models.stack.protocol.workflows.rollouts import RolloutWorkflow


@dataclass(frozen=True)
class StackParts:
    """The defaults are the correct implementations. A mutation test replaces one of them."""

    store: StoreParts = StoreParts()
    search: smartsearch.Parts = smartsearch.Parts()
    flow: agentflow.EngineParts = field(default_factory=lambda: agentflow.EngineParts(dispatch=SingleTimerDispatch))
    replica: type[GroupReplica] = GroupReplica
    gate: type[CommitGate] = CommitGate  # delays a service's output until its writes are committed
    api: type[StackApi] = StackApi
    ingestion_attempt: type[HandedOverAttempt] = HandedOverAttempt  # passes a document to a workflow
    documents: type[DocumentWorkflow] = DocumentWorkflow
    questions: type[QuestionWorkflow] = QuestionWorkflow
    stand_in_engine: type[StandInEngine] = StandInEngine
    worker: type[StackWorker] = StackWorker
    objects: type[ReplicatedObjects] = ReplicatedObjects
    stand_in_client: type[StandInInference] = StandInInference
    serving_client: type[CachedInference] = CachedInference
    jobs: type[VeriflowJobs] = VeriflowJobs
    reservation_client: type[LedgerDevices] = LedgerDevices
    checkpoints: type[ObjectCheckpoints] = ObjectCheckpoints
    gpu_engine: type[GpuEngine] = GpuEngine
    cluster: veriflow.Parts = field(default_factory=veriflow.Parts)  # the GPU orchestrator
    serving: llm_cache.Parts = field(default_factory=llm_cache.Parts)
    mixture: rfid_moe.Parts = field(default_factory=rfid_moe.Parts)  # the mixture-of-experts layer
    experts: type[ExpertInference] = ExpertInference
    rollouts: type[RolloutWorkflow] = RolloutWorkflow
    preload: tyche.Parts = field(default_factory=tyche.Parts)  # the serverless layer
    preload_worker: type[PreloadWorker] = PreloadWorker
    functions: type[TycheFunctions] = TycheFunctions
    budget: type[CallerRetryBudget] = CallerRetryBudget  # limits retries
    concurrency_limit: type[ConcurrencyLimit] = ConcurrencyLimit
    ledger: type[AnchorLedger] = AnchorLedger  # the ledger that organisations share
    ledger_reader: type[LedgerReader] = LedgerReader
    anchor: type[Anchor] = Anchor
    agreement: bft.Parts = field(default_factory=bft.Parts)
