"""Byzantine behaviours that send wrong messages: equivocate, mutate, replay and flood.

`faulty` is the Byzantine node, and holds the behaviour's state. `outgoing` returns the (receiver, message) pairs that
the node sends in place of its honest message.
"""

from typing import Annotated, ClassVar, Literal

import pydantic

from sim.faults.byzantine.behaviour import Behaviour, ByzantineNode, Outgoing
from sim.faults.byzantine.fields import FieldPath, leaves, replace
from sim.faults.byzantine.variants import re_sign, variants
from sim.faults.selectors import Selector
from sim.world.message import Message
from sim.world.quantities import Probability
from sim.world.units import PERCENT

Count = Annotated[int, pydantic.Field(strict=True, ge=1, le=100_000)]
_MAX_VERSIONS = 4096  # how many altered messages an equivocating node remembers


class Equivocate(Behaviour):
    """Sends two validly signed versions of a message, which differ in one field, to two sets of peers."""

    verb: ClassVar[str] = "equivocate"

    split: Literal["parity", "halves"] = "halves"
    """How to divide the peers into two sets: alternately (`parity`), or into halves."""
    second: Selector | None = None
    """The peers that receive the altered version. Overrides `split`."""
    field: str | None = None
    """The field to change. By default it is random."""

    def begin(self, faulty: ByzantineNode) -> None:
        if self.second is not None:
            chosen = faulty.context.resolve(self.second)
            faulty.sides = {name: int(name in chosen) for name in faulty.peers}
            return
        servers = [name for name in faulty.context.roster.servers if name != faulty.name]
        order = faulty.stream.shuffled(servers)
        indexes = {name: index for index, name in enumerate(order)}
        half = len(order) // 2
        side = (lambda index: index % 2) if self.split == "parity" else (lambda index: int(index < half))
        faulty.sides = {name: side(index) for name, index in indexes.items()}

    def outgoing(self, faulty: ByzantineNode, to: str, message: Message) -> Outgoing:
        if not faulty.sides.get(to, 0):  # side 0 gets the original, and side 1 the altered version
            return ((to, message),)
        altered = faulty.altered_messages.get(message)
        if altered is None:
            altered = faulty.altered_messages[message] = self._second_version(faulty, message)
            if len(faulty.altered_messages) > _MAX_VERSIONS:
                del faulty.altered_messages[next(iter(faulty.altered_messages))]
        if altered != message:
            faulty.record_misbehaviour(message, to)
        return ((to, altered),)

    def _second_version(self, faulty: ByzantineNode, message: Message) -> Message:
        """Alter a message. Later messages with the same value get the same replacement."""
        substitutions = faulty.substitutions  # (field, original value) -> replacement
        known = [
            (path, substitutions[path[-1], value])
            for path, value in _text_fields(message)
            if (path[-1], value) in substitutions
        ]
        if known:
            altered = message
            for path, value in known:
                altered = replace(altered, path, value)
            return re_sign(message, altered, faulty.signer)
        altered = random_variant(faulty, message, self.field)
        if altered != message:
            for (path, value), (new_path, new) in zip(_text_fields(message), _text_fields(altered), strict=False):
                if path == new_path and value != new:
                    substitutions[path[-1], value] = new
        return altered

    def selectors(self) -> list[Selector]:
        return [self.to, *(() if self.second is None else (self.second,))]


class Mutate(Behaviour):
    """Makes a small change to some messages."""

    verb: ClassVar[str] = "mutate"

    chance: Probability = 20 * PERCENT
    """The probability of a change, for each receiver."""
    limit: Count = 50
    """The maximum total number of changed messages."""
    field: str | None = None
    """The field to change. By default it is random."""

    def outgoing(self, faulty: ByzantineNode, to: str, message: Message) -> Outgoing:
        if faulty.action_count >= self.limit or not faulty.stream.chance(self.chance):
            return ((to, message),)
        altered = random_variant(faulty, message, self.field)
        if altered != message:
            faulty.record_misbehaviour(message, to)
        return ((to, altered),)


class Replay(Behaviour):
    """After sending a message, also resends an old message that the node sent or received earlier."""

    verb: ClassVar[str] = "replay"

    chance: Probability = 20 * PERCENT
    """The probability that a message is followed by a replayed message."""
    instance: Literal["same", "other"] = "same"
    """With `other`, change the old message's field `instance` to another known instance."""

    def outgoing(self, faulty: ByzantineNode, to: str, message: Message) -> Outgoing:
        stream = faulty.stream
        old = [
            candidate
            for candidate in (*faulty.recently_sent, *faulty.recently_received)
            if faulty.has_handler(to, candidate)
        ]
        if not stream.chance(self.chance) or not old:
            return ((to, message),)
        replayed = stream.choice(old)
        if self.instance == "other":
            others = [
                candidate
                for candidate in variants(replayed, faulty.vocabulary, stream, "instance")
                if candidate != replayed
            ]
            replayed = stream.choice(others) if others else replayed
        faulty.record_misbehaviour(replayed, to)
        return ((to, message), (to, replayed))


class Flood(Behaviour):
    """Sends extra copies of each message, each with a different high number in one field."""

    verb: ClassVar[str] = "flood"

    field: str = "round"
    """The field to set."""
    ahead: Count = 1000
    """The numbers in the extra copies are greater than this value."""
    copies: Count = 20
    """The number of copies."""

    def outgoing(self, faulty: ByzantineNode, to: str, message: Message) -> Outgoing:
        path = self._field_path(message)
        messages = [(to, message)]
        if path is not None:
            faulty.record_misbehaviour(message, to)
            for copy in range(self.copies):
                ahead = replace(message, path, self.ahead + copy + faulty.action_count)
                messages.append((to, re_sign(message, ahead, faulty.signer)))
        return messages

    def _field_path(self, message: Message) -> FieldPath | None:
        for path, value in leaves(message):
            if path[-1:] == (self.field,) and type(value) is int:
                return path
        return None


def _text_fields(message: Message) -> list[tuple[FieldPath, str | bytes]]:
    """Return (path, value) for each str or bytes field. A path lists the names and indexes that lead to the field."""
    return [(path, value) for path, value in leaves(message) if path and isinstance(value, (str, bytes))]


def random_variant(faulty: ByzantineNode, message: Message, field: str | None = None) -> Message:
    """Return a slightly changed and re-signed message, or the original if nothing can be changed."""
    candidates = variants(message, faulty.vocabulary, faulty.stream, field)
    return re_sign(message, faulty.stream.choice(candidates), faulty.signer) if candidates else message
