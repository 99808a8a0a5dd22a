"""The events that parties and clients of Byzantine agreement emit only with the setting `debug_events`."""

from models.bft.messages import (
    Aux,
    Body,
    Bval,
    CoinShare,
    Conf,
    Decide,
    Echo1,
    Echo2,
    Echo3,
    FragmentEcho,
    FragmentReady,
    FragmentSend,
    RbcEcho,
    RbcReady,
    RbcSend,
)
from sim import Event
from sim.agreement import digest_of

Vote = int | bytes | str | None
"""The value that a message votes for. It is None for signed votes and certificates, which other events report."""


class MessageSent(Event):
    """The party sent a protocol message of the class `kind`. An empty `to` stands for all parties."""

    instance: str
    to: str
    kind: str
    round: int
    value: Vote


class MessageReceived(Event):
    """The party received a protocol message, or replayed it from its journal. It has not validated the message yet."""

    instance: str
    source: str
    kind: str
    round: int
    value: Vote


class VoteCounted(Event):
    """A validated binary agreement accepted a pre-vote ("pv") or main-vote ("mv"). None is an abstention."""

    instance: str
    source: str
    phase: str
    round: int
    value: int | None


class CommandSigned(Event):
    """A client of the replicated log signed a command. `digest` covers the command and its signature."""

    serial: int
    digest: bytes


class CommandReceived(Event):
    """The party received a command from a client. It has not verified the signature yet."""

    client: str
    serial: int
    digest: bytes  # of the command and its signature


class CommandAnswered(Event):
    """The party sent a client the result of a command."""

    client: str
    serial: int


def summary_of(body: Body) -> tuple[str, int, Vote]:
    """Return a message's class name, its round or stage (0 if it has none), and its `Vote`.

    For a coin share, the third item is the coin's phase.
    """
    value: Vote = None
    if isinstance(body, (RbcSend, RbcEcho, RbcReady, Bval, Aux, Echo1, Echo2, Echo3, Decide)):
        value = body.value
    elif isinstance(body, (FragmentSend, FragmentEcho, FragmentReady)):
        value = digest_of(body.digests)
    elif isinstance(body, Conf):
        value = body.values[0] if len(set(body.values)) == 1 else None
    elif isinstance(body, CoinShare):
        value = body.phase
    return type(body).__name__, getattr(body, "round", getattr(body, "stage", 0)), value
