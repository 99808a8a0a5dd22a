"""A Byzantine behaviour that attaches genuine signatures and certificates to content that they do not cover."""

from typing import ClassVar

from models.bft.protocol.messages import Envelope, PbSend
from sim import Message
from sim.adversary import Behaviour, ByzantineNode, Outgoing, leaves, replace
from sim.agreement import digest_of


class Tampers(Behaviour):
    """Sends copies of its messages with one altered field, and relays altered copies of received messages.

    Nothing is signed again, so a receiver that verifies every field drops the copy. The field and the receivers stay
    the same for one message type in one root instance, so that the forgery can reach a threshold or a decision.
    """

    verb: ClassVar[str] = "tampers"  # the behaviour's name in scenarios

    def outgoing(self, faulty: ByzantineNode, to: str, message: Message) -> Outgoing:
        """Return the messages to send in place of one that the node's honest code sends."""
        altered = _altered_copy(faulty, to, message)
        if altered is None:
            return ((to, message),)
        # Omit the original half of the time, because it could overtake the altered copy.
        return ((to, altered), (to, message)) if faulty.stream.below(2) else ((to, altered),)

    def incoming(self, faulty: ByzantineNode, source: str, message: Message) -> bool:
        """Relay an altered copy, to test that receivers check the sender. The honest code gets the original."""
        if (
            source != faulty.name
            and isinstance(message, Envelope)
            and (message.instance, message.body) not in faulty.seen
        ):
            faulty.seen[message.instance, message.body] = None
            to = faulty.stream.choice(faulty.context.roster.servers)
            altered = _altered_copy(faulty, to, Envelope(message.instance, message.body))
            if altered is not None:
                faulty.record_lie(to, altered)
                faulty.send(to, altered)
        return True


def _altered_copy(faulty: ByzantineNode, to: str, message: Message) -> Message | None:
    """Return the message with one field altered, or None to leave it intact for this receiver."""
    root, body = "", message
    prefix: tuple[str, ...] = ()
    if isinstance(message, Envelope):
        root, body, prefix = message.instance.partition("/")[0], message.body, ("body",)
    stream = faulty.stream.child(root, type(body).__name__)
    if to == faulty.name or stream.child(to).below(3) == 0:
        return None
    # Usually leave the node's own proposal intact. The node then obtains a genuine certificate to misuse.
    if isinstance(body, PbSend) and body.stage == 1 and stream.below(4):
        return None
    fields = [(path, value) for path, value in leaves(body) if isinstance(value, (int, str, bytes))]
    if not fields:
        return None
    values = [field for field in fields if field[0][-1] == "value"]
    path, value = stream.choice(values if values and stream.below(3) else fields)
    if isinstance(value, bytes) and path[-1] == "value":
        other: object = stream.choice((value + b"'", b"bad:" + value))  # as valid as the original, or invalid
    else:
        other = stream.choice(faulty.vocabulary.replacements(message, ((*prefix, *path), value)))
    altered = replace(message, (*prefix, *path), other)
    if path[-2:] == ("evidence", "value") and stream.below(2):  # keep the proof's digest consistent with its value
        altered = replace(altered, (*prefix, *path[:-1], "digest"), digest_of(other))
    faulty.record_misbehaviour(message, to)  # record the deviation in the trace
    return altered
