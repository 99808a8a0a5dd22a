"""Checks weak, strong and external validity of decisions (Cachin, Kursawe, Petzold and Shoup 2001).

A check sees only the events of honest nodes.
"""

from collections.abc import Callable, Hashable
from dataclasses import dataclass, field

from sim.checks.agreement.base import ConsensusInvariant
from sim.checks.agreement.events import Decided, Proposed, Value
from sim.checks.check import RunRecord, sees
from sim.checks.formatting import format_honest_servers, format_value, node_and_time
from sim.checks.values import strict_key  # 1, True and 1.0 get different keys
from sim.world.message import Emitted


class WeakValidity(ConsensusInvariant):
    """Every decided value was proposed earlier in the same instance.

    Byzantine nodes may propose anything. So if a run has such nodes and decides a value that no honest node proposed,
    the verdict is unknown.
    """

    name = "weak-validity"
    required_events = (Decided,)
    claim = "every decided value had been proposed"

    def __init__(self, *, byzantine: frozenset[str] | None = None, f: int | None = None) -> None:
        super().__init__(byzantine=byzantine, f=f)
        self._proposed: dict[tuple[Hashable, Hashable], Emitted] = {}

    @sees(Proposed)
    def _on_proposed(self, emitted: Emitted[Proposed]) -> None:
        self._proposed.setdefault((strict_key(emitted.event.instance), strict_key(emitted.event.value)), emitted)

    @sees(Decided)
    def _on_decided(self, emitted: Emitted[Decided]) -> None:
        event = emitted.event
        if (strict_key(event.instance), strict_key(event.value)) in self._proposed:
            return
        sentence = (
            f"{node_and_time(emitted)} decided {format_value(event.value)} in instance {format_value(event.instance)}"
        )
        if self.byzantine:
            self.report_unknown(f"{sentence}, which no honest node had proposed; a Byzantine one may have")
        else:
            self.report_violation(emitted, f"{sentence}, which nobody had proposed")


@dataclass(slots=True)
class _Instance:
    proposals: dict[Hashable, Emitted[Proposed]] = field(default_factory=dict)  # value -> its first proposal
    decisions: dict[Hashable, Emitted[Decided]] = field(default_factory=dict)


class StrongValidity(ConsensusInvariant):
    """If all honest proposals in an instance have the same value, no other value is decided in that instance.

    A node might still propose another value after the decision, so the check waits for the end of the run.
    """

    name = "strong-validity"
    required_events = (Decided,)
    claim = "no decision differed from a unanimous proposal"

    def __init__(self, *, byzantine: frozenset[str] | None = None, f: int | None = None) -> None:
        super().__init__(byzantine=byzantine, f=f)
        self._instances: dict[Hashable, _Instance] = {}

    @sees(Proposed)
    def _on_proposed(self, emitted: Emitted[Proposed]) -> None:
        instance = self._instances.setdefault(strict_key(emitted.event.instance), _Instance())
        instance.proposals.setdefault(strict_key(emitted.event.value), emitted)

    @sees(Decided)
    def _on_decided(self, emitted: Emitted[Decided]) -> None:
        instance = self._instances.setdefault(strict_key(emitted.event.instance), _Instance())
        instance.decisions.setdefault(strict_key(emitted.event.value), emitted)

    def at_end(self, record: RunRecord) -> None:
        judged = 0
        for instance in self._instances.values():
            if len(instance.proposals) == 1 and instance.decisions:
                judged += 1
                self._compare(record, instance)
        if not judged:
            self.report_unknown("no decided instance had a unanimous proposal")

    def _compare(self, record: RunRecord, instance: _Instance) -> None:
        (key, proposal), *_ = instance.proposals.items()
        for value, decision in instance.decisions.items():
            if value == key:
                continue
            proposed, decided = proposal.event, decision.event
            honest = format_honest_servers(record.servers, self.byzantine)
            self.report_violation(
                decision,
                f"in instance {format_value(decided.instance)} nothing but {format_value(proposed.value)} was "
                f"proposed among {honest} (first by {node_and_time(proposal)}), but {node_and_time(decision)} decided "
                f"{format_value(decided.value)}",
                proposal,
            )


class ExternalValidity(ConsensusInvariant):
    """Every decided value satisfies `predicate`. `meaning` describes a valid value, as in ``a signed block``."""

    name = "external-validity"
    required_events = (Decided,)

    def __init__(
        self,
        predicate: Callable[[Value], bool],
        meaning: str,
        *,
        byzantine: frozenset[str] | None = None,
        f: int | None = None,
    ) -> None:
        super().__init__(byzantine=byzantine, f=f)
        self._predicate = predicate
        self._meaning = meaning
        self.claim = f"every decided value was {meaning}"

    @sees(Decided)
    def _on_decided(self, emitted: Emitted[Decided]) -> None:
        event = emitted.event
        if not self._predicate(event.value):
            self.report_violation(
                emitted,
                f"{node_and_time(emitted)} decided {format_value(event.value)} in instance "
                f"{format_value(event.instance)}, which is not {self._meaning}",
            )
