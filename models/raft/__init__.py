"""Raft, with snapshots, membership changes, linearizable reads, client sessions and recovery from disk corruption.

To replicate another state machine, override `RaftNode.make_machine` and send commands through a `ClientSession`.
README.md in this package has a map of the files and the design decisions.
"""

from models.raft.aliases import ALIASES
from models.raft.clients.session import ClientSession
from models.raft.events import Committed, DiskReplaced
from models.raft.invariants import CHECKS
from models.raft.invariants.agreement import ReplicasAgree
from models.raft.invariants.assumptions import group_assumptions
from models.raft.invariants.landmarks import LANDMARKS
from models.raft.model import MODEL, leaders
from models.raft.mutants import MUTANTS
from models.raft.protocol.membership import bootstrap
from models.raft.protocol.node import Parts, RaftNode
from models.raft.protocol.proposals import Machine
from models.raft.settings import Settings
from sim.deprecation import install_aliases

__all__ = [
    "ALIASES",
    "CHECKS",
    "LANDMARKS",
    "MODEL",
    "MUTANTS",
    "ClientSession",
    "Committed",
    "DiskReplaced",
    "Machine",
    "Parts",
    "RaftNode",
    "ReplicasAgree",
    "Settings",
    "bootstrap",
    "group_assumptions",
    "leaders",
]

install_aliases(__name__)
