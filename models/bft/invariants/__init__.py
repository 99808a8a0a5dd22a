"""The table of all checks of Byzantine agreement, with the protocols that each check applies to."""

from collections.abc import Callable, Mapping
from typing import Any

from models.bft.invariants.base import NotApplicable
from models.bft.invariants.bounds import AnswersOnce, BoundedBuffers, QuotaPerSender, RoundBudget, SubsetSize
from models.bft.invariants.certificates import CountedVotesJustified, StepsCertified
from models.bft.invariants.coins import CoinStaysSecret, OutputBeforeCoin, SameCoinValue, SameDraw
from models.bft.invariants.delivery import CommandsServed, LinksDeliver
from models.bft.invariants.recovery import FaithfulReplay, HonestMessagesKept
from models.bft.invariants.standard import (
    BindingRounds,
    NoDoubleSigning,
    NoForgedSigners,
    OneCertificate,
    PartiesTerminate,
    QuorumCertificates,
    Unanimity,
)
from models.bft.invariants.thresholds import ThresholdsMet
from models.bft.invariants.views import (
    ElectionQuorum,
    LockedValue,
    LockRespected,
    SilentAfterAbandoning,
    ViewFinished,
    VotesBind,
)
from models.bft.invariants.votes import (
    BiasedToOne,
    DecisionsOneRoundApart,
    FewIterations,
    NeverAllZero,
    ProofForOne,
    ProofWidelyHeld,
)
from models.bft.protocol.core.quorums import Quorums
from models.bft.settings import BINARY, MULTIVALUED, VALID_PREFIX, Settings
from sim import SECOND, Check, System
from sim.agreement import Agreement, ExternalValidity, Group, Integrity, TotalOrder, Value

CheckFactory = Callable[[Settings, Quorums], Check]
TERMINATION_TIMEOUT = 2 * SECOND
_ABBA = ("abba", "ckps", "pmvba")  # the protocols that run validated binary agreement
_VIEWS = ("vaba", "smvba")  # the protocols that elect a leader in each view
_STAGES = {"vaba": 4, "smvba": 2}  # the stages of each broadcast in a view
_SIGNING = ("provable", "consistent", *_ABBA, *_VIEWS)
_TERMINATING = ("rbc", "avid", "coin", "abba", "acs", *BINARY, *MULTIVALUED)


def _group(quorums: Quorums) -> Group:
    return Group(quorums.members, quorums.f, quorums.quorum)


def _is_valid(value: Value) -> bool:
    return not isinstance(value, bytes) or value.startswith(VALID_PREFIX)


def _external_validity(settings: Settings, quorums: Quorums) -> Check:
    if settings.service == "log" or settings.protocol == "coin":
        return NotApplicable("external-validity")
    return ExternalValidity(_is_valid, "an externally valid value", f=quorums.f)


def _total_order(settings: Settings, quorums: Quorums) -> Check:
    if settings.service != "log":
        return NotApplicable("total-order")
    # `volatile` allows a party to deliver again after a restart, when it replays its journal.
    return TotalOrder(volatile=True, f=quorums.f)


def _faithful_replay(settings: Settings, quorums: Quorums) -> Check:
    return FaithfulReplay(quorums.f) if settings.durable else NotApplicable("faithful-replay")


def _honest_messages_kept(settings: Settings, quorums: Quorums) -> Check:
    return HonestMessagesKept(f=quorums.f) if settings.reliable else NotApplicable("honest-messages-kept")


def _thresholds_met(settings: Settings, quorums: Quorums) -> Check:
    return ThresholdsMet(settings, quorums) if settings.debug_events else NotApplicable("thresholds-met")


def _links_deliver(settings: Settings, quorums: Quorums) -> Check:
    if not (settings.debug_events and settings.reliable):
        return NotApplicable("links-deliver")
    return LinksDeliver(quorums, durable=settings.durable)


def _commands_served(settings: Settings, quorums: Quorums) -> Check:
    applies = settings.debug_events and settings.reliable and settings.service == "log"
    return CommandsServed(quorums.f) if applies else NotApplicable("commands-served")


def _never_all_zero(settings: Settings, quorums: Quorums) -> Check:
    # Prioritized-MVBA votes only on the proposals of a committee of f + 1 parties.
    candidates = quorums.f_plus_1 if settings.protocol == "pmvba" else quorums.n
    return NeverAllZero(candidates, quorums.f)


def _few_iterations(settings: Settings, quorums: Quorums) -> Check:
    """Bound the number of candidates (proposers) that are voted on.

    In `ckps` (Cachin, Kursawe, Petzold and Shoup 2001), each party commits to a bit vector with at most f zeros. A
    candidate fails only if n - f vectors have a 0 for it, so at most nf / (n - f) candidates fail.
    """
    failed = quorums.n * quorums.f // quorums.quorum
    limit = quorums.f_plus_1 if settings.protocol == "pmvba" else failed + 1
    return FewIterations(limit, quorums.f)


def _abandoned_silent(settings: Settings, quorums: Quorums) -> Check:
    return SilentAfterAbandoning(quorums.f, before_coin=settings.protocol == "vaba")


_CHECK_TABLE: dict[str, tuple[tuple[str, ...] | None, CheckFactory]] = {
    "agreement": (None, lambda _, quorums: Agreement(f=quorums.f)),
    "external-validity": (None, _external_validity),
    "integrity": (None, lambda settings, quorums: Integrity(volatile=settings.durable, f=quorums.f)),
    "validity": (BINARY, lambda _, quorums: Unanimity(f=quorums.f)),
    "termination": (_TERMINATING, lambda _, quorums: PartiesTerminate(within_ns=TERMINATION_TIMEOUT, f=quorums.f)),
    "termination-in-rounds": (None, lambda _, quorums: RoundBudget(f=quorums.f)),
    "no-double-sign": (_SIGNING, lambda _, quorums: NoDoubleSigning(f=quorums.f)),
    "one-certificate": (_SIGNING, lambda _, quorums: OneCertificate(quorums)),
    "certificate-quorum": (_SIGNING, lambda _, quorums: QuorumCertificates(_group(quorums))),
    "unforged-certificates": (_SIGNING, lambda _, quorums: NoForgedSigners(_group(quorums))),
    "steps-certified": (
        _SIGNING,
        lambda settings, quorums: StepsCertified(quorums.f, decides_proposals=settings.protocol in MULTIVALUED),
    ),
    "binding": (("bca", "mmr14conf"), lambda _, quorums: BindingRounds(_group(quorums))),
    "output-before-coin": ((*BINARY, "acs"), lambda _, quorums: OutputBeforeCoin(quorums.f)),
    "coin-secrecy": (None, CoinStaysSecret),
    "same-coin": (None, lambda _, quorums: SameCoinValue(f=quorums.f)),
    "same-draw": (MULTIVALUED, lambda _, quorums: SameDraw(quorums.f)),
    "justified-votes": (_ABBA, lambda _, quorums: DecisionsOneRoundApart(quorums.f)),
    "one-wins": (_ABBA, lambda _, quorums: BiasedToOne(quorums)),
    "proof-for-one": (_ABBA, lambda _, quorums: ProofForOne(quorums.f)),
    "never-all-zero": (("ckps", "pmvba"), _never_all_zero),
    "few-iterations": (("ckps", "pmvba"), _few_iterations),
    "proof-widely-held": (("pmvba",), lambda _, quorums: ProofWidelyHeld(quorums)),
    "locked-value": (_VIEWS, lambda _, quorums: LockedValue(quorums.f)),
    "lock-respected": (("vaba",), lambda _, quorums: LockRespected(quorums.f)),
    "votes-bind": (("smvba",), lambda _, quorums: VotesBind(quorums)),
    "abandoned-silent": (_VIEWS, _abandoned_silent),
    "view-finished": (
        _VIEWS,
        lambda settings, quorums: ViewFinished(quorums.f, has_votes=settings.protocol == "smvba"),
    ),
    "election-quorum": (_VIEWS, lambda settings, quorums: ElectionQuorum(quorums, _STAGES[settings.protocol])),
    "bounded": (None, lambda settings, quorums: BoundedBuffers(quorums, settings.buffer_quota)),
    "quota-per-sender": (None, lambda settings, quorums: QuotaPerSender(quorums.f, settings.buffer_quota)),
    "answers-once": (("consistent", "ckps", "pmvba"), lambda _, quorums: AnswersOnce(quorums.f)),
    "subset-size": (("acs",), lambda _, quorums: SubsetSize(quorums)),
    "total-order": (None, _total_order),
    "faithful-replay": (None, _faithful_replay),
    "honest-messages-kept": (None, _honest_messages_kept),
    "counted-votes-justified": (_ABBA, lambda _, quorums: CountedVotesJustified(quorums.f)),
    "thresholds-met": (None, _thresholds_met),
    "links-deliver": (None, _links_deliver),
    "commands-served": (None, _commands_served),
}
"""Maps a check's name to the protocols that guarantee it (None for all) and to its factory."""


def _factory(name: str) -> Callable[[System[Any]], Check]:
    protocols, make = _CHECK_TABLE[name]

    def build(system: System[Settings]) -> Check:
        settings = system.parameters
        if protocols is not None and settings.protocol not in protocols:
            return NotApplicable(name)
        check = make(settings, Quorums.of(system.servers, settings.f))
        if name == "agreement" and system.scripts and settings.service != "log":  # every protocol has this check
            check.run_notes = (f"the parties answer clients only with `service: log`, on {', '.join(MULTIVALUED)}",)
        return check

    return build


CHECKS: Mapping[str, Callable[[System[Any]], Check]] = {name: _factory(name) for name in _CHECK_TABLE}
