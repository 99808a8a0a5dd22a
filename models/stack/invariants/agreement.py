"""The stack's check `agreement`, which covers every Raft group and the organisations' ledger."""

from collections.abc import Sequence
from dataclasses import replace

from typing_extensions import override

from models import raft
from models.stack.invariants.ledgers import LedgersAgree
from models.stack.protocol.deployment import Deployment
from sim import Check, Emitted, RunRecord, Verdict


class GroupsAgree(Check):
    """The replicas of each Raft group apply the same log, and the honest anchors enter the same ledger."""

    name = "agreement"

    def __init__(self, deployment: Deployment) -> None:
        self._replicas = raft.ReplicasAgree(deployment.raft_groups)
        self._ledger = LedgersAgree(deployment.organisations) if deployment.organisations else None
        self._checks: Sequence[Check] = [self._replicas, *filter(None, [self._ledger])]
        self.watches = tuple(kind for check in self._checks for kind in check.watches)

    @property
    @override
    def violated(self) -> bool:
        return self._replicas.violated

    @override
    def observe(self, emitted: Emitted) -> None:
        for check in self._checks:
            check.observe(emitted)

    @override
    def conclude(self, record: RunRecord) -> Verdict:
        replicas = self._replicas.conclude(record)
        if replicas.status == "fail":
            return replace(replicas, layers=(replicas.variant,))  # the variant is the group's name
        if self._ledger is None:
            return replicas
        ledger = self._ledger.conclude(record)
        ledger = replace(ledger, check=self.name, detail=f"ledger: {ledger.detail}")
        if ledger.status != "pass":
            return replace(ledger, layers=("agreement",))
        return replace(replicas, detail=f"{ledger.detail}; {replicas.detail}")
