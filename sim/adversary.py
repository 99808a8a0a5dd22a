"""The public API for models that define their own Byzantine behaviours and adversarial schedulers.

A model lists its behaviours in `models.<name>.faults.BEHAVIOURS`, and its schedulers in
`models.<name>.faults.SCHEDULERS`. A scenario selects a behaviour with
`byzantine: {own: {name: <model>/<behaviour>}}`, and a scheduler with `schedule: {own: {name: <model>/<scheduler>}}`.

A model can also list the three ready-made adversaries below. They work for any protocol whose messages have an
`instance` field, which identifies one agreement, such as a slot. They make separate choices for each instance.
"""

from typing import ClassVar

import pydantic

from sim.checks.agreement.events import Decided
from sim.faults.byzantine.behaviour import Acted, Behaviour, ByzantineNode, Outgoing
from sim.faults.byzantine.fields import innermost, kind_of, leaves, parts, replace
from sim.faults.byzantine.variants import re_sign
from sim.faults.schedule.scheduler import AdversarialScheduler, SchedulingPolicy
from sim.world.message import Emitted, Message
from sim.world.pending_message import PendingMessage, header_of
from sim.world.quantities import Duration, Probability
from sim.world.signatures import Certificate
from sim.world.streams import Stream
from sim.world.units import MS, PERCENT

__all__ = [
    "Acted",
    "AdversarialScheduler",
    "Behaviour",
    "ByzantineNode",
    "DecidedIsolating",
    "LateMulticasts",
    "Outgoing",
    "PendingMessage",
    "SchedulingPolicy",
    "Selective",
    "innermost",
    "kind_of",
    "leaves",
    "parts",
    "re_sign",
    "replace",
]


class LateMulticasts(SchedulingPolicy):
    """Delays a whole multicast with probability `share`, and a single message with a quarter of that probability.

    Half of the delays last for the duration `late`. Set it longer than an instance takes, so that the instance finishes
    without those messages. The other delays last an eighth as long, which is a few protocol steps.
    """

    verb: ClassVar[str] = "late-multicasts"  # the name by which a scenario selects this policy

    share: Probability = 12 * PERCENT
    late: Duration = 32 * MS

    def delay(self, scheduler: AdversarialScheduler, pending: PendingMessage) -> int:
        """Return the message's delay in ns.

        A multicast is sent as separate messages with the same instance, round and type. A sender can repeat such a
        multicast. To tell the repetitions apart, the n-th such message to each receiver counts as part of the n-th
        multicast.
        """
        multicast = (pending.instance, pending.round, pending.kind, pending.source)
        number = scheduler.increment((*multicast, pending.target))
        late = scheduler.seen.get((*multicast, number))  # the extra delay, if already drawn for this multicast
        if late is None:
            stream = scheduler.stream.child(*multicast, number)
            late = scheduler.seen[*multicast, number] = self._draw_delay(stream, self.share)
        return pending.delay + (late or self._draw_delay(scheduler.stream, self.share // 4))

    def _draw_delay(self, stream: Stream, share: int) -> int:
        return (self.late // 8 if stream.below(2) else self.late) if stream.chance(share) else 0


class DecidedIsolating(SchedulingPolicy):
    """Delays a node's messages in an instance by `late`, once the node has emitted `Decided` for that instance.

    The other nodes must then reach the same decision without that node's help.
    """

    verb: ClassVar[str] = "decided-isolating"

    late: Duration = 500 * MS

    def begin(self, scheduler: AdversarialScheduler) -> None:

        def record_decision(emitted: Emitted) -> None:
            assert isinstance(emitted.event, Decided), "the subscription filters by type"
            scheduler.seen[emitted.node, top_level_instance(emitted.event.instance)] = 1

        scheduler.world.subscribe((Decided,), record_decision)

    def delay(self, scheduler: AdversarialScheduler, pending: PendingMessage) -> int:
        has_decided = (pending.source, top_level_instance(pending.instance)) in scheduler.seen
        return pending.delay + (self.late if has_decided else 0)


class Selective(Behaviour):
    """Withholds the messages of each combination of instance, type and receiver with probability `share`.

    Half of the withheld messages are sent after a delay of `late`, and the rest are dropped. With `certified`, only
    messages that carry a certificate are affected.
    """

    verb: ClassVar[str] = "selective"

    share: Probability = 30 * PERCENT
    late: Duration = 20 * MS
    certified: pydantic.StrictBool = False

    def outgoing(self, faulty: ByzantineNode, to: str, message: Message) -> Outgoing:
        instance, kind, _ = header_of(message)
        stream = faulty.stream.child(top_level_instance(instance), kind, to)
        if not stream.chance(self.share) or (self.certified and not any(parts(message, Certificate))):
            return ((to, message),)
        faulty.record_misbehaviour(message, to)
        if stream.below(2):
            faulty.world.at(faulty.world.now + self.late, lambda: faulty.send(to, message))
        return ()


def top_level_instance(instance: object) -> str:
    """Return the outermost part of a nested instance id, which is a tuple or a path: `3` for `3/p1-n2`."""
    while isinstance(instance, tuple):
        instance = instance[0]
    return str(instance).partition("/")[0]
