"""Checks that crusader agreement is binding (Abraham et al. 2022).

In crusader agreement, each node outputs either the one common value or None.

A check sees only the events of honest nodes.
"""

from collections.abc import Hashable
from dataclasses import dataclass, field

from sim.checks.agreement.base import ConsensusInvariant
from sim.checks.agreement.events import CrusaderOutput, CrusaderVoted
from sim.checks.agreement.group import Group
from sim.checks.check import sees
from sim.checks.formatting import format_value, node_and_time
from sim.checks.values import strict_key  # 1, True and 1.0 get different keys
from sim.world.message import Emitted


@dataclass(slots=True)
class _Instance:
    voters: dict[str, None] = field(default_factory=dict)
    fixed_by: Emitted[CrusaderVoted | CrusaderOutput] | None = None  # the first vote or output other than None
    first_output: Emitted | None = None


class Binding(ConsensusInvariant):
    """Once the first honest node has its output, at most one value other than None can still be output.

    The value is fixed as soon as an honest node votes for it or outputs it. Suppose that no value is fixed yet when the
    first honest node outputs. The Byzantine nodes and the honest nodes that have not voted could then still vote for
    any value. So together they must be fewer than a quorum.
    """

    name = "binding"
    required_events = (CrusaderOutput,)
    claim = "at every first output, at most one value was still possible"

    def __init__(self, group: Group, *, byzantine: frozenset[str] | None = None) -> None:
        super().__init__(byzantine=byzantine, f=group.f)
        self._group = group
        self._instances: dict[Hashable, _Instance] = {}

    @sees(CrusaderVoted, CrusaderOutput)
    def _on_vote_or_output(self, emitted: Emitted[CrusaderVoted | CrusaderOutput]) -> None:
        instance = self._instances.setdefault(strict_key(emitted.event.instance), _Instance())
        if emitted.event.value is not None:
            self._bind(emitted, instance)

    @sees(CrusaderVoted)
    def _on_vote(self, emitted: Emitted[CrusaderVoted]) -> None:
        self._instances[strict_key(emitted.event.instance)].voters[emitted.node] = None

    @sees(CrusaderOutput)
    def _on_output(self, emitted: Emitted[CrusaderOutput]) -> None:
        instance = self._instances[strict_key(emitted.event.instance)]
        if instance.first_output is None:
            instance.first_output = emitted
            if instance.fixed_by is None:
                self._check_remaining_votes(emitted, instance)

    def _bind(self, emitted: Emitted[CrusaderVoted | CrusaderOutput], instance: _Instance) -> None:
        event = emitted.event
        first = instance.fixed_by = instance.fixed_by or emitted
        bound = first.event
        if strict_key(bound.value) != strict_key(event.value):
            self.report_violation(
                emitted,
                f"in instance {format_value(event.instance)} {node_and_time(first)} {_verb(bound)} "
                f"{format_value(bound.value)}, and {node_and_time(emitted)} {_verb(event)} {format_value(event.value)}",
                first,
                variant="two-values",
            )

    def _check_remaining_votes(self, emitted: Emitted[CrusaderOutput], instance: _Instance) -> None:
        event = emitted.event
        waiting = [name for name in self._group.members if name not in self.byzantine and name not in instance.voters]
        corrupt = [name for name in self._group.members if name in self.byzantine]
        if len(waiting) + len(corrupt) >= self._group.quorum:
            self.report_violation(
                emitted,
                f"in instance {format_value(event.instance)} {node_and_time(emitted)} was the first to output, no "
                "value, when "
                f"{len(waiting)} honest nodes had not voted: with {len(corrupt)} Byzantine ones they could still make "
                f"a quorum of {self._group.quorum} for any value",
                variant="unbound",
            )


def _verb(event: CrusaderVoted | CrusaderOutput) -> str:
    return "voted" if isinstance(event, CrusaderVoted) else "output"
