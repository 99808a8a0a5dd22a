"""Base classes for those checks of Byzantine agreement that apply only to some protocols or some runs."""

from dataclasses import replace
from functools import cached_property

from models.bft.events import JournalCorrupt
from sim import Emitted, RunRecord, Verdict
from sim.agreement import ConsensusInvariant
from sim.invariants import Invariant, sees


class HonestInvariant(ConsensusInvariant):
    """An invariant over the events of honest parties. A verdict needs one of the `required_events`.

    `fold` receives only the events of honest nodes. If no required event occurs, this check is reported as "not
    judged". A plain `ConsensusInvariant` would instead make the whole run's verdict unknown.
    """

    def fold(self, emitted: Emitted) -> None:
        self.judged = self.judged or isinstance(emitted.event, self.required_events)
        super().fold(emitted)

    def finish(self, record: RunRecord) -> None:
        super().finish(record)
        if not self.judged:
            self.not_judged(f"no honest party emitted {' or '.join(kind.__name__ for kind in self.required_events)}")


class CountsStoppedParties(ConsensusInvariant):
    """Treats a party that refuses to start as one that stays down, if a fault has damaged its disk."""

    @cached_property
    def _refusals(self) -> dict[str, int]:
        """When each party first refused to start."""
        return {}

    @sees(JournalCorrupt)
    def _on_refusal(self, emitted: Emitted[JournalCorrupt]) -> None:
        self._refusals.setdefault(emitted.node, emitted.t_ns)

    def finish(self, record: RunRecord) -> None:
        super().finish(self._with_stopped_parties(record))

    def _verdict(self, record: RunRecord) -> Verdict:
        return super()._verdict(self._with_stopped_parties(record))

    def _with_stopped_parties(self, record: RunRecord) -> RunRecord:
        faults = record.disturbances.corrupting()
        stopped = [party for party, t_ns in self._refusals.items() if faults.on(party).during(0, t_ns)]
        return replace(record, down=tuple(dict.fromkeys((*record.down, *stopped)))) if stopped else record


class NotApplicable(Invariant):
    """Stands in for a check that does not apply to the protocol of this run."""

    not_judged_reason = "this protocol does not guarantee it"

    def __init__(self, name: str) -> None:
        self.name = name
