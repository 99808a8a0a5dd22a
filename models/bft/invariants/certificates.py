"""Checks that a party in Byzantine agreement verifies a quorum certificate before each step that needs one.

A party emits `Certified` when it has verified or assembled a certificate. If a step comes without that event, the party
has skipped a verification. The check finds this bug even if no Byzantine party exploits it.
"""

from models.bft.events import AbbaDecided, ProofSeen, VoteCounted, VoteSent
from models.bft.invariants.base import HonestInvariant
from models.bft.invariants.coins import coin_faults
from models.bft.protocol.multivalued.smvba import NONE
from sim import Emitted, RunRecord
from sim.agreement import Certified, CoinRevealed, Decided, Signed, Value, digest_of, node_and_time
from sim.invariants import sees


class StepsCertified(HonestInvariant):
    """An honest party signs, votes and decides only after it has verified or assembled the required certificate.

    Set `decides_proposals` for a multivalued agreement. A party must then hold a certificate for the value it decides.
    """

    name = "steps-certified"
    required_events = (Certified,)
    claim = "every party held the certificate that its step required"

    def __init__(self, f: int, *, decides_proposals: bool) -> None:
        super().__init__(f=f)
        self._decides_proposals = decides_proposals
        self._certificates: set[tuple[str, str, str, Value, bytes]] = set()
        """(party, instance, phase, round, digest). Each is stored under its instance and its top-level instance."""
        self._certified_digests: set[tuple[str, str, bytes]] = set()  # (party, root instance, digest)
        self._proofs_for_one: set[tuple[str, str]] = set()  # (party, binary agreement)

    @sees(Certified)
    def _on_certified(self, emitted: Emitted[Certified]) -> None:
        event, instance = emitted.event, str(emitted.event.instance)
        root = instance.partition("/")[0]
        if isinstance(event.view, tuple):  # (phase, round, proposer)
            for path in (instance, root):
                self._certificates.add((emitted.node, path, str(event.view[0]), event.view[1], event.digest))
        self._certified_digests.add((emitted.node, root, event.digest))

    @sees(ProofSeen)
    def _on_proof(self, emitted: Emitted[ProofSeen]) -> None:
        self._proofs_for_one.add((emitted.node, emitted.event.instance))

    @sees(Signed)
    def _on_signed(self, emitted: Emitted[Signed]) -> None:
        """Check the later stages of a provable broadcast, and the votes of sMVBA for a leader's value or for "none"."""
        event = emitted.event
        if not isinstance(event.view, tuple):
            return
        phase, view = str(event.view[0]), event.view[1]
        if phase.startswith("stage") and phase != "stage1":
            previous_stage = f"stage{int(phase.removeprefix('stage')) - 1}"
            self._require(emitted, f"signed {phase}", str(event.instance), previous_stage, view, event.digest)
        elif phase == "vote":
            needed = "prevote" if event.digest == digest_of(NONE) else "stage1"
            self._require(emitted, "voted", str(event.instance), needed, view, event.digest)

    @sees(VoteSent)
    def _on_binary_vote(self, emitted: Emitted[VoteSent]) -> None:
        """Check a vote of validated binary agreement. Its phases are "pp" (input), "pv" (pre-vote) and "mv" (main)."""
        vote = emitted.event
        if vote.phase == "mv" and vote.value is not None:
            self._require(emitted, "main-voted", vote.instance, "pv", vote.round, digest_of(vote.value))
        elif vote.why == "zero":
            self._require(emitted, "pre-voted", vote.instance, "pp", 0, digest_of(0))
        elif vote.why == "hard":
            self._require(emitted, "pre-voted", vote.instance, "pv", vote.round - 1, digest_of(vote.value))
        elif vote.why == "soft":  # needs a quorum of abstentions
            self._require(emitted, "pre-voted", vote.instance, "mv", vote.round - 1, digest_of(None))
        elif vote.why == "external" and (emitted.node, vote.instance) not in self._proofs_for_one:
            sentence = f"{node_and_time(emitted)} pre-voted 1 in {vote.instance} without having verified a proof"
            self.report_violation(emitted, sentence, variant="no-proof")

    @sees(AbbaDecided)
    def _on_binary_decision(self, emitted: Emitted[AbbaDecided]) -> None:
        event = emitted.event
        self._require(emitted, "decided", event.instance, "mv", event.round, digest_of(event.value))

    @sees(Decided)
    def _on_decided(self, emitted: Emitted[Decided]) -> None:
        event = emitted.event
        # A party signs the digest of a proposal, so `Certified` holds the digest of that digest.
        key = (emitted.node, str(event.instance), digest_of(digest_of(event.value)))
        if self._decides_proposals and key not in self._certified_digests:
            sentence = f"{node_and_time(emitted)} decided a value in {key[1]} without a certificate on that value"
            self.report_violation(emitted, sentence, variant="uncertified-decision")

    def _require(
        self, emitted: Emitted, step: str, instance: str, phase: str, round_number: Value, digest: bytes
    ) -> None:
        if (emitted.node, instance, phase, round_number, digest) not in self._certificates:
            sentence = (
                f"{node_and_time(emitted)} {step} in {instance} without a matching certificate "
                f"of phase {phase}, round {round_number!s}"
            )
            self.report_violation(emitted, sentence, variant="uncertified-step")


class CountedVotesJustified(HonestInvariant):
    """A validated binary agreement counts a vote only after it has verified the vote's justification.

    A soft pre-vote must match the receiver's coin. The receiver can verify that coin from the shares in the vote before
    it reveals the coin itself, so these votes are judged at the end. If it never reveals the coin, the coin of the
    other parties counts, unless a `coin` fault can make theirs differ. The check needs `debug_events`.
    """

    name = "counted-votes-justified"
    required_events = (VoteCounted,)
    claim = "every counted vote had a verified justification"

    def __init__(self, f: int) -> None:
        super().__init__(f=f)
        self._certificates: set[tuple[str, Value, Value, Value, bytes]] = set()  # party, instance, phase, round, digest
        self._proofs_for_one: set[tuple[str, str]] = set()  # (party, instance)
        self._coin_bits: dict[tuple[Value, Value], dict[str, int]] = {}  # by (instance, round), then by party
        self._soft_votes: list[tuple[Emitted[VoteCounted], int]] = []  # each with the coin bit that it needs

    @sees(Certified)
    def _on_certified(self, emitted: Emitted[Certified]) -> None:
        event = emitted.event
        if isinstance(event.view, tuple):  # (phase, round, proposer)
            self._certificates.add((emitted.node, event.instance, event.view[0], event.view[1], event.digest))

    @sees(ProofSeen)
    def _on_proof(self, emitted: Emitted[ProofSeen]) -> None:
        self._proofs_for_one.add((emitted.node, emitted.event.instance))

    @sees(CoinRevealed)
    def _on_coin(self, emitted: Emitted[CoinRevealed]) -> None:
        coin, value = emitted.event.instance, emitted.event.value  # (instance, phase, round, threshold)
        if isinstance(coin, tuple) and isinstance(value, int):
            self._coin_bits.setdefault((coin[0], coin[2]), {})[emitted.node] = value & 1

    @sees(VoteCounted)
    def _on_counted(self, emitted: Emitted[VoteCounted]) -> None:
        vote, party = emitted.event, emitted.node
        if vote.value is None:
            is_justified = all(self._admit_prevote(emitted, bit) for bit in (0, 1))
        elif vote.phase == "mv":
            is_justified = (party, vote.instance, "pv", vote.round, digest_of(vote.value)) in self._certificates
        else:
            is_justified = self._admit_prevote(emitted, vote.value)
        if not is_justified:
            self._report(emitted)

    def _admit_prevote(self, emitted: Emitted[VoteCounted], bit: int) -> bool:
        """Return whether the party holds the proof for a pre-vote. If the vote also needs a coin, keep it for later."""
        vote, party = emitted.event, emitted.node

        def holds(phase: str, value: int | None) -> bool:
            return (party, vote.instance, phase, vote.round - 1, digest_of(value)) in self._certificates

        if vote.round == 1:
            return (party, vote.instance) in self._proofs_for_one if bit else holds("pp", 0)
        if holds("pv", bit):
            return True
        if vote.round == 2:  # The coin of round 1 is always 1.
            return holds("mv", None) and bit == 1
        self._soft_votes.append((emitted, bit))
        return holds("mv", None)

    def at_end(self, record: RunRecord) -> None:
        for emitted, bit in self._soft_votes:
            bits = self._coin_bits.get((emitted.event.instance, emitted.event.round - 1), {})
            is_unseen = bits and bit not in bits.values()
            if bits.get(emitted.node, bit) != bit or (
                is_unseen and not self.excused(coin_faults(record).during(0, emitted.t_ns))
            ):
                self._report(emitted)

    def _report(self, emitted: Emitted[VoteCounted]) -> None:
        vote = emitted.event
        sentence = (
            f"{node_and_time(emitted)} counted the vote {vote.value} of {vote.source} in phase {vote.phase}, round "
            f"{vote.round} of {vote.instance}, without a justification"
        )
        self.report_violation(emitted, sentence)
