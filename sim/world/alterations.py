"""Remembers the messages that Byzantine nodes altered or forged. The log is no part of the trace or its hash."""

from typing import Any

import msgspec

from sim.world.link_rule import ENCODER
from sim.world.message import Message


class Alteration(msgspec.Struct, frozen=True, array_like=True):
    """A message that a fault sent in place of `original`, or forged if that is None. Both are decoded, as in traces."""

    source: str
    target: str
    sent_ns: int
    fault: str
    behaviour: str
    sent: list[Any]
    original: list[Any] | None


class AlterationLog:
    """The alterations of one run, in order."""

    def __init__(self) -> None:
        self.entries: list[Alteration] = []
        # By the id of the message, which is kept so that its id is not reused. An equal message may be honest.
        self._latest: dict[tuple[str, int], tuple[Message, Alteration]] = {}

    def add(
        self, source: str, target: str, now_ns: int, by: tuple[str, str], sent: Message, original: Message | None
    ) -> None:
        """Record an alteration `by` a fault and its behaviour. If `original` is itself altered, keep the honest one."""
        fault, behaviour = by
        honest = None if original is None else _decoded(original)
        _, earlier = self._latest.get((source, id(original)), (None, None))
        if earlier is not None and earlier.sent_ns == now_ns:
            honest, behaviour = earlier.original, f"{earlier.behaviour}, {behaviour}"
            fault = fault if fault == earlier.fault else f"{earlier.fault} and {fault}"
        alteration = Alteration(source, target, now_ns, fault, behaviour, _decoded(sent), honest)
        self.entries.append(alteration)
        self._latest[source, id(sent)] = sent, alteration

    def add_if_altered(self, source: str, target: str, now_ns: int, message: Message) -> None:
        """Record that a message leaves only now, if a behaviour altered it before another one delayed it."""
        if known := self._latest.get((source, id(message))):
            self.entries.append(msgspec.structs.replace(known[1], target=target, sent_ns=now_ns))


def _decoded(message: Message) -> list[Any]:
    decoded: list[Any] = msgspec.msgpack.decode(ENCODER.encode(message))
    return decoded
