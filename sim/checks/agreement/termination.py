"""Checks that all correct servers decide in the settle phase (the last part of a run, when faults are healed).

A check sees only the events of honest nodes.
"""

from collections.abc import Hashable
from dataclasses import dataclass, field

from sim.checks.agreement.base import ConsensusInvariant, correct_servers, deadline_within_run_ns
from sim.checks.agreement.events import Decided, Proposed, Value
from sim.checks.check import RunRecord, sees
from sim.checks.formatting import format_value, node_and_time
from sim.checks.values import strict_key  # 1, True and 1.0 get different keys
from sim.world.message import Emitted
from sim.world.units import SECOND, format_ns


@dataclass(slots=True)
class _Instance:
    name: Value
    proposed: dict[str, Emitted] = field(default_factory=dict)  # node -> its first proposal
    decided: dict[str, Emitted] = field(default_factory=dict)


class Termination(ConsensusInvariant):
    """Once all correct servers have proposed, or one has decided, all of them decide within `within_ns`.

    A correct server is honest and does not stay down. The time limit starts no earlier than the settle phase. One
    proposal alone does not require a decision, because a crash may lose that proposal.
    """

    name = "termination"
    kind = "liveness"
    required_events = (Proposed, Decided)

    def __init__(
        self, *, within_ns: int = 5 * SECOND, byzantine: frozenset[str] | None = None, f: int | None = None
    ) -> None:
        super().__init__(byzantine=byzantine, f=f)
        self._within_ns = within_ns
        self.settle_wanted_ns = 2 * within_ns  # the time limit may start only after the faults have healed
        self._instances: dict[Hashable, _Instance] = {}
        self.claim = f"every required decision was made within {format_ns(within_ns)}"

    @sees(Proposed)
    def _on_proposed(self, emitted: Emitted[Proposed]) -> None:
        self._instance(emitted.event.instance).proposed.setdefault(emitted.node, emitted)

    @sees(Decided)
    def _on_decided(self, emitted: Emitted[Decided]) -> None:
        self._instance(emitted.event.instance).decided.setdefault(emitted.node, emitted)

    def _instance(self, name: Value) -> _Instance:
        return self._instances.setdefault(strict_key(name), _Instance(name))

    def at_end(self, record: RunRecord) -> None:
        servers = correct_servers(record, self.byzantine)
        judged = unjudged = 0
        for instance in self._instances.values():
            since = _required_since(instance, servers)
            if since is None:
                continue
            due_ns = deadline_within_run_ns(record, since, self._within_ns)
            if due_ns is None:  # the run ended before the deadline
                unjudged += 1
            else:
                judged += 1
                self._judge(record, instance, servers, due_ns)
        self._notes = (f"{unjudged} instances began too late to be judged",) if unjudged else ()
        if not judged:
            self.report_unknown(
                f"the run ended before {format_ns(self._within_ns)} had passed for any required decision"
            )

    def _judge(self, record: RunRecord, instance: _Instance, servers: list[str], due_ns: int) -> None:
        for server in servers:
            decision = instance.decided.get(server)
            if decision is not None and decision.t_ns <= due_ns:
                continue
            triggers = _decisions(instance, servers)[:1] or [instance.proposed[name] for name in servers]
            late = "never did" if decision is None else f"did so only at {format_ns(decision.t_ns)}"
            self.report_violation(
                due_ns,
                f"{server} had to decide in instance {format_value(instance.name)} by {format_ns(due_ns)}, and {late}; "
                f"{_format_trigger(instance, servers)}, settle began at {format_ns(record.settle_ns)}",
                decision,
                *triggers,
            )
            return


def _required_since(instance: _Instance, servers: list[str]) -> int | None:
    """Return the time in ns at which all servers had proposed or one had decided, if that happened."""
    first = min((decision.t_ns for decision in _decisions(instance, servers)), default=None)
    missing = [server for server in servers if server not in instance.proposed]
    if missing or not servers:
        return first
    all_proposed = max(instance.proposed[server].t_ns for server in servers)
    return all_proposed if first is None else min(first, all_proposed)


def _decisions(instance: _Instance, servers: list[str]) -> list[Emitted]:
    return [decision for server, decision in instance.decided.items() if server in servers]


def _format_trigger(instance: _Instance, servers: list[str]) -> str:
    decisions = sorted(_decisions(instance, servers), key=lambda decision: decision.record)  # in trace order
    if decisions:
        return f"{node_and_time(decisions[0])} was the first to decide"
    return f"all had proposed by {format_ns(max(instance.proposed[server].t_ns for server in servers))}"
