"""AgentFlow: a workflow engine like Temporal, with durable histories, retries, timeouts, leases and compensation.

An application defines a `Program` of workflows and activities, puts the engine on nodes with `deploy`, and includes
`ENGINE_CHECKS` among its checks. README.md has a map of the package.
"""

from models.agentflow.aliases import ALIASES
from models.agentflow.events import ENGINE_EVENTS, Attempted, Effect, ReadBack, Recorded
from models.agentflow.invariants import ENGINE_CHECKS
from models.agentflow.invariants.base import HistoryCheck
from models.agentflow.invariants.landmarks import LANDMARKS
from models.agentflow.invariants.liveness import Liveness
from models.agentflow.model import MODEL
from models.agentflow.protocol.attempt import ActivityFailed, Attempt
from models.agentflow.protocol.decider import Decider
from models.agentflow.protocol.engine import default_node_count, deploy, roles_of, validate_node_count, workers_of
from models.agentflow.protocol.example.service import Do, Ledger, Served, Service
from models.agentflow.protocol.flow import ContinueAs, Flow, FlowFailure, Promise, StepFailure
from models.agentflow.protocol.history import (
    CancelRequested,
    Compensated,
    Completed,
    DecisionTaken,
    Failed,
    Policy,
    SignalReceived,
    Started,
    StepCompleted,
    StepFailed,
    StepScheduled,
    StepStarted,
    StepTimedOut,
)
from models.agentflow.protocol.messages import (
    CLOSED,
    CONFLICT,
    Cancel,
    Decided,
    DecisionGiven,
    GetHistory,
    GetResult,
    Heartbeat,
    Outcome,
    PollDecision,
    PollStep,
    Signal,
    Start,
    StepDone,
    StepError,
    StepGiven,
)
from models.agentflow.protocol.parts import EngineParts
from models.agentflow.protocol.program import Program, pack, unpack
from models.agentflow.protocol.run_log import JOURNAL_TAIL, CompactedJournal
from models.agentflow.protocol.store import Dispatch, Store
from models.agentflow.protocol.store_client import StoreClient
from models.agentflow.protocol.worker import Worker
from models.agentflow.settings import EngineSettings, Settings
from sim.deprecation import install_aliases

__all__ = [
    "ALIASES",
    "CLOSED",
    "CONFLICT",
    "ENGINE_CHECKS",
    "ENGINE_EVENTS",
    "JOURNAL_TAIL",
    "LANDMARKS",
    "MODEL",
    "ActivityFailed",
    "Attempt",
    "Attempted",
    "Cancel",
    "CancelRequested",
    "CompactedJournal",
    "Compensated",
    "Completed",
    "ContinueAs",
    "Decided",
    "Decider",
    "DecisionGiven",
    "DecisionTaken",
    "Dispatch",
    "Do",
    "Effect",
    "EngineParts",
    "EngineSettings",
    "Failed",
    "Flow",
    "FlowFailure",
    "GetHistory",
    "GetResult",
    "Heartbeat",
    "HistoryCheck",
    "Ledger",
    "Liveness",
    "Outcome",
    "Policy",
    "PollDecision",
    "PollStep",
    "Program",
    "Promise",
    "ReadBack",
    "Recorded",
    "Served",
    "Service",
    "Settings",
    "Signal",
    "SignalReceived",
    "Start",
    "Started",
    "StepCompleted",
    "StepDone",
    "StepError",
    "StepFailed",
    "StepFailure",
    "StepGiven",
    "StepScheduled",
    "StepStarted",
    "StepTimedOut",
    "Store",
    "StoreClient",
    "Worker",
    "default_node_count",
    "deploy",
    "pack",
    "roles_of",
    "unpack",
    "validate_node_count",
    "workers_of",
]

install_aliases(__name__)
