"""The events that a party (a server in Byzantine agreement) emits for checks, besides those of `sim.agreement`.

`instance` is the path of a protocol instance, such as `1/abba0`. A candidate is a party whose proposal is voted on.
A candidate's proof is the quorum certificate of that proposal.
"""

from models.bft.protocol.messages import (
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


class RoundEntered(Event):
    """A binary agreement at this party enters `round` with this estimate."""

    instance: str
    round: int
    estimate: int


class AbbaInput(Event):
    """The party starts a validated binary agreement with this value."""

    instance: str
    value: int


class AbbaDecided(Event):
    """A validated binary agreement decided `value` in `round`."""

    instance: str
    round: int
    value: int


class VoteSent(Event):
    """The party voted in a validated binary agreement."""

    instance: str
    phase: str
    """pp (pre-process), pv (pre-vote) or mv (main-vote)."""
    round: int
    value: int | None
    """None is an abstention."""
    why: str = ""
    """The kind of a pre-vote's justification: "external", "zero", "hard" or "soft"."""


class ProofSeen(Event):
    """The party verified the proof that makes 1 a valid input of this agreement."""

    instance: str


class Drawn(Event):
    """The common coin selected `names`. `what` is "committee", "order" or "leader" (of view `round`)."""

    instance: str
    what: str
    round: int
    names: tuple[str, ...]


class Voted(Event):
    """The party voted on `candidate` in iteration `round`. It votes yes if it holds the candidate's proof."""

    instance: str
    round: int
    candidate: str
    yes: bool


class ProofLearned(Event):
    """The party knows the proof of `candidate` from now on."""

    instance: str
    candidate: str


class Recommended(Event):
    """In Prioritized-MVBA, the party forwards the first proof that it received, that of `candidate`."""

    instance: str
    candidate: str


class ViewEntered(Event):
    """The party begins view `round` with a value of this digest."""

    instance: str
    round: int
    digest: bytes


class Locked(Event):
    """The party locked on the value of the leader of view `round`."""

    instance: str
    round: int


class Abandoned(Event):
    """The party stopped signing broadcasts of view `round`."""

    instance: str
    round: int


class ValueFixed(Event):
    """The elected leader of view `round` has a certificate that forbids every other value from now on."""

    instance: str
    round: int
    digest: bytes


class Halted(Event):
    """The party finished the instance and takes no further steps in it."""

    instance: str


class Fetched(Event):
    """The party decided on a candidate whose value it does not have, and asks for it."""

    instance: str
    candidate: str


class SubsetChosen(Event):
    """The party output a common subset that contains the values of these proposers."""

    instance: str
    names: tuple[str, ...]


class Answered(Event):
    """The party sent the value of `candidate` in reply to a request from `asker`."""

    instance: str
    candidate: str
    asker: str


UNKNOWN_INSTANCE = "unknown instance"
"""The reason for dropping a message whose instance does not exist and is not expected soon."""


class Dropped(Event):
    """The party discarded an invalid, duplicate or unexpected message."""

    reason: str
    source: str


class Buffered(Event):
    """The instance now buffers `size` messages that arrived early."""

    instance: str
    size: int


class QuotaExceeded(Event):
    """The party refused to buffer an early message of `source`. The buffer holds `buffered` messages of that sender."""

    source: str
    buffered: int


class JournalCorrupt(Event):
    """The party refuses to start, because whole records follow a bad one at this byte of its journal."""

    offset: int


class Resumed(Event):
    """The party restarted and replays this many messages from its journal."""

    messages: int


# The events that parties and clients of Byzantine agreement emit only with the setting `debug_events`.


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
