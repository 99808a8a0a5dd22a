"""Raft's mutants: known implementation bugs, planted to test that the simulator finds them."""

from models.raft.mutants import clients, elections, leaders, members, repairs, replication, snapshots
from models.raft.mutants.catalogue import MUTANTS

__all__ = ["MUTANTS", "clients", "elections", "leaders", "members", "repairs", "replication", "snapshots"]
