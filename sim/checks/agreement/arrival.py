"""Liveness checks for broadcast protocols: messages are delivered within a time limit.

The clock for that limit starts no earlier than the settle phase. That phase is the last part of a run, in which all
faults are healed.

A check sees only the events of honest nodes.
"""

from collections.abc import Hashable

from sim.checks.agreement.base import ConsensusInvariant, correct_servers, deadline_within_run_ns
from sim.checks.agreement.events import Broadcast, Delivered
from sim.checks.check import RunRecord, sees
from sim.checks.formatting import format_honest_servers, format_value, node_and_time
from sim.checks.values import strict_key  # 1, True and 1.0 get different keys
from sim.world.message import Emitted
from sim.world.units import SECOND, format_ns


class _DeliveryTimes:
    """When each node first delivered each message, in ns."""

    def __init__(self) -> None:
        self.times_by_node: dict[str, dict[Hashable, int]] = {}
        self.first_delivery: dict[Hashable, Emitted[Delivered]] = {}

    def add(self, emitted: Emitted[Delivered]) -> None:
        event = emitted.event
        key = strict_key(event.message)
        self.first_delivery.setdefault(key, emitted)
        self.times_by_node.setdefault(emitted.node, {}).setdefault(key, emitted.t_ns)

    def late_servers(self, key: Hashable, servers: list[str], due_ns: int) -> list[str]:
        """The servers that had not delivered a message by `due_ns`."""
        return [name for name in servers if self.times_by_node.get(name, {}).get(key, due_ns + 1) > due_ns]


class UniformDelivery(ConsensusInvariant):
    """If an honest node delivers a message, even just before it crashes, every correct server delivers it.

    A correct server is honest and does not stay down. The time limit is `within_ns`. It starts at the first delivery,
    but no earlier than the settle phase. Deadlines after the end of the run are ignored.
    """

    name = "uniform-agreement"
    kind = "liveness"
    required_events = (Delivered,)

    def __init__(
        self, *, within_ns: int = 5 * SECOND, byzantine: frozenset[str] | None = None, f: int | None = None
    ) -> None:
        super().__init__(byzantine=byzantine, f=f)
        self._within_ns = within_ns
        self.settle_wanted_ns = 2 * within_ns  # the time limit may start only after the faults have healed
        self._deliveries = _DeliveryTimes()
        self.claim = f"every delivered message reached all correct servers within {format_ns(within_ns)}"

    @sees(Delivered)
    def _on_delivered(self, emitted: Emitted[Delivered]) -> None:
        self._deliveries.add(emitted)

    def at_end(self, record: RunRecord) -> None:
        servers, judged_count = correct_servers(record, self.byzantine), 0
        for key, first in self._deliveries.first_delivery.items():
            due_ns = deadline_within_run_ns(record, first.t_ns, self._within_ns)
            if due_ns is None:
                continue
            judged_count += 1
            late_servers = self._deliveries.late_servers(key, servers, due_ns)
            if late_servers:
                event = first.event
                sentence = (
                    f"{node_and_time(first)} delivered {format_value(event.message)}; {late_servers[0]} had not by "
                    f"{format_ns(due_ns)}"
                )
                self.report_violation(due_ns, sentence + _format_others(late_servers), first)
        if not judged_count:
            self.report_unknown(
                f"the run ended before {format_ns(self._within_ns)} had passed after any delivery and the fault phase"
            )


class SenderDelivery(ConsensusInvariant):
    """An honest server must deliver its own broadcasts. A client's broadcast must be delivered by some honest server.

    Servers that stay down are exempt. By default, only broadcasts in the settle phase count. `durable` declares that
    nodes remember their broadcasts across crashes, so earlier broadcasts count too.
    """

    name = "broadcast-validity"
    kind = "liveness"
    required_events = (Broadcast,)

    def __init__(
        self,
        *,
        within_ns: int = 5 * SECOND,
        durable: bool = False,
        byzantine: frozenset[str] | None = None,
        f: int | None = None,
    ) -> None:
        super().__init__(byzantine=byzantine, f=f)
        self._within_ns = within_ns
        self.settle_wanted_ns = 2 * within_ns  # the time limit may start only after the faults have healed
        self._durable = durable
        self._sent: dict[tuple[str, Hashable], Emitted[Broadcast]] = {}
        self._deliveries = _DeliveryTimes()
        self.claim = f"every broadcast was delivered within {format_ns(within_ns)}"

    @sees(Broadcast)
    def _on_broadcast(self, emitted: Emitted[Broadcast]) -> None:
        self._sent.setdefault((emitted.node, strict_key(emitted.event.message)), emitted)

    @sees(Delivered)
    def _on_delivered(self, emitted: Emitted[Delivered]) -> None:
        self._deliveries.add(emitted)

    def at_end(self, record: RunRecord) -> None:
        judged_count = 0
        for (node, key), sent in self._sent.items():
            due_ns = None if node in record.down else deadline_within_run_ns(record, sent.t_ns, self._within_ns)
            if due_ns is not None and (self._durable or sent.t_ns >= record.settle_ns):
                judged_count += 1
                self._judge(record, node, key, due_ns)
        if not judged_count:
            self.report_unknown(
                f"no relevant broadcast was made early enough to allow {format_ns(self._within_ns)} for delivery"
            )

    def _judge(self, record: RunRecord, node: str, key: Hashable, due_ns: int) -> None:
        servers = correct_servers(record, self.byzantine)
        awaited = [node] if node in servers else servers
        if len(self._deliveries.late_servers(key, awaited, due_ns)) < len(awaited):
            return
        sent = self._sent[node, key]
        event = sent.event
        action = "it had not delivered that message itself"
        if node not in servers:
            action = f"none of {format_honest_servers(record.servers, self.byzantine)} had delivered it"
        self.report_violation(
            due_ns,
            f"{node_and_time(sent)} broadcast {format_value(event.message)}; by {format_ns(due_ns)} {action}",
            sent,
        )


def _format_others(late_servers: list[str]) -> str:
    return "" if len(late_servers) == 1 else f", nor had {len(late_servers) - 1} more"
