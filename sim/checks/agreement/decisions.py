"""Checks agreement and integrity of decisions (Lynch, "Distributed Algorithms", chapters 5 and 6).

A check sees only the events of honest nodes.
"""

from collections.abc import Hashable

from sim.checks.agreement.base import ConsensusInvariant
from sim.checks.agreement.events import Decided
from sim.checks.check import sees
from sim.checks.formatting import format_value, node_and_time
from sim.checks.values import strict_key  # 1, True and 1.0 get different keys
from sim.world.message import Emitted


class Agreement(ConsensusInvariant):
    """Two honest nodes must not decide differently in one instance, even if one crashes later (uniform agreement).

    The check also applies to reliable broadcast. Each broadcast is then one instance, named (number, sender). Only the
    sender proposes a value in that instance.

    If `values` is above 1, an instance may decide up to that many different values (Chaudhuri's k-set agreement).
    """

    name = "agreement"
    required_events = (Decided,)
    claim = "no two nodes decided differently"

    def __init__(self, *, values: int = 1, byzantine: frozenset[str] | None = None, f: int | None = None) -> None:
        super().__init__(byzantine=byzantine, f=f)
        self._max_values = values
        # instance -> value -> the first decision for that value
        self._decided: dict[Hashable, dict[Hashable, Emitted[Decided]]] = {}
        if values > 1:
            self.claim = f"no instance decided more than {values} values"

    @sees(Decided)
    def _on_decided(self, emitted: Emitted[Decided]) -> None:
        event = emitted.event
        first_seen = self._decided.setdefault(strict_key(event.instance), {})
        first_seen.setdefault(strict_key(event.value), emitted)
        if len(first_seen) > self._max_values:
            sentence = ", ".join(_format_decision(first) for first in first_seen.values())
            self.report_violation(
                emitted, f"in instance {format_value(event.instance)} {sentence}", *first_seen.values()
            )


class Integrity(ConsensusInvariant):
    """An honest node decides at most once per instance, even across restarts.

    With `volatile`, a decision does not survive a crash, so a node may decide again after each restart.
    """

    name = "integrity"
    required_events = (Decided,)
    claim = "no node decided twice in one instance"

    def __init__(
        self, *, volatile: bool = False, byzantine: frozenset[str] | None = None, f: int | None = None
    ) -> None:
        super().__init__(byzantine=byzantine, f=f)
        self._volatile = volatile
        self._decided: dict[tuple[str, int, Hashable], Emitted[Decided]] = {}

    @sees(Decided)
    def _on_decided(self, emitted: Emitted[Decided]) -> None:
        event = emitted.event
        incarnation = emitted.incarnation if self._volatile else 0
        first = self._decided.setdefault((emitted.node, incarnation, strict_key(event.instance)), emitted)
        if first is not emitted:
            sentence = f"{_format_decision(first)}, and {_format_decision(emitted)}"
            restarted = ", after a restart" if first.incarnation != emitted.incarnation else ""
            self.report_violation(emitted, f"in instance {format_value(event.instance)} {sentence}{restarted}", first)


def _format_decision(emitted: Emitted[Decided]) -> str:
    event = emitted.event
    view = "" if event.view is None else f" (view {format_value(event.view)})"
    return f"{node_and_time(emitted)}{view} decided {format_value(event.value)}"
