"""Organisations: what a certificate is worth, what an anchor remembers, and a ledger that a liar cannot bend."""

from collections.abc import Callable
from pathlib import Path
from typing import cast
from unittest.mock import Mock

import pytest

from models.stack.events import Batched, LedgerEntry
from models.stack.invariants.ledgers import LedgerProgress
from models.stack.mutants.adapters import TrustsRoot
from models.stack.protocol.organisations import messages as a
from models.stack.protocol.organisations.anchor import Anchor
from models.stack.protocol.organisations.ledger import AnchorLedger
from sim import Emitted, RunRecord, load
from sim.agreement import Share
from sim.checks.history import History
from sim.execution.result import Run
from sim.execution.running import Running

ROOT = Path(__file__).parents[3]
CALM = ROOT / "scenarios/stack/organisations.yaml"
ORGANISATIONS = {name: a.Organisation(name, (f"{name}-1", f"{name}-2", f"{name}-3"), name) for name in ("a", "b")}


class Registry:
    """Signatures that are good if their seal is 1."""

    def valid(self, share: Share, name: str, tag: object, value: object) -> bool:
        return share.seal == 1


class Party:
    """What a ledger needs to judge."""

    name = "a"
    signatures = Registry()


def ledger(kind: type[AnchorLedger] = AnchorLedger) -> AnchorLedger:
    return kind(cast("Anchor", Party()), ORGANISATIONS)


def entry(
    epoch: int = 1, name: str = "b", n: int = 1, signers: tuple[str, ...] = ("b-1", "b-2"), seal: int = 1
) -> bytes:
    shares = tuple(Share(signer, seal) for signer in signers)
    return a.encode(a.Entry(epoch, a.Offer(name, n, "root", shares)))


def test_a_root_that_a_quorum_of_its_group_signed_is_valid_as_the_next_one() -> None:
    assert ledger().is_valid(entry())
    assert ledger().is_valid(a.encode(a.Entry(1, None)))


WRONG: dict[str, Callable[[], bytes]] = {
    "one signature": lambda: entry(signers=("b-1",)),
    "one signer twice": lambda: entry(signers=("b-1", "b-1")),
    "another group": lambda: entry(signers=("a-1", "a-2")),
    "forged": lambda: entry(seal=2),
    "a number too far": lambda: entry(n=2),
    "no organisation": lambda: entry(name="c", signers=("c-1", "c-2")),
    "an agreement that has not begun": lambda: entry(epoch=2),
    "no entry": lambda: b"\xc1",
}


@pytest.mark.parametrize("wrong", WRONG)
def test_a_root_that_nobody_vouches_for_is_not_valid(wrong: str) -> None:
    assert not ledger().is_valid(WRONG[wrong]())


def test_without_the_certificate_anything_is_a_root() -> None:
    assert ledger(TrustsRoot).is_valid(entry(seal=2))


def watched(*changes: str) -> tuple[Run, list[Emitted]]:
    running = Running(load(CALM, ("duration=5s", "settle=0s", *changes)), 1, keep_trace=False)
    found: list[Emitted] = []
    running.world.subscribe((Batched, LedgerEntry), found.append)
    return running.finish(), found


def test_an_anchor_that_comes_back_goes_on_in_the_one_ledger() -> None:
    result, told = watched("faults=[{at: 2500ms, for: 500ms, crash: {nodes: n23, disk: lose-unsynced}}]")
    entered = [one for one in told if isinstance(one.event, LedgerEntry)]
    assert len({one.node for one in entered}) == 4
    assert len({one.incarnation for one in entered if one.node == "n23"}) == 2
    assert result.failed == ()


@pytest.mark.parametrize("restarts", [False, True])
def test_a_straggler_joins_an_epoch_whose_messages_all_arrived_early(restarts: bool) -> None:
    party = Mock()
    party.find.return_value.party.replace_proposal = None
    straggler = AnchorLedger(party, ORGANISATIONS)
    straggler.is_recovering = restarts
    straggler.on_protocol_message("2/broadcast")
    straggler.decided("1", a.encode(a.Entry(1, None)))
    if restarts:
        party.find.assert_not_called()
        straggler.finish_recovery()
    party.find("2").propose.assert_called_once_with(a.encode(a.Entry(2, None)))


def test_an_anchor_adopts_a_batch_that_its_previous_incarnation_wrote_late(monkeypatch: pytest.MonkeyPatch) -> None:
    load_batches = Anchor._load_batches

    async def load_before_late_write(anchor: Anchor) -> None:
        await load_batches(anchor)
        if anchor._documents_by_batch:
            return
        body = a.encode(a.Documents((1000 + int(anchor.name[1:]),)))
        await anchor._objects.put(anchor._context("late"), anchor._org.name, a.batch_key(1), body)

    monkeypatch.setattr(Anchor, "_load_batches", load_before_late_write)
    result, events = watched()
    assert {1, 2} <= {emitted.event.n for emitted in events if isinstance(emitted.event, LedgerEntry)}
    assert result.failed == ()


def test_an_entry_belongs_only_to_the_epoch_that_it_names() -> None:
    assert [ledger().belongs_to(root, entry(epoch=1)) for root in ("1", "2")] == [True, False]


def test_an_anchor_is_not_believed_about_its_own_batch(monkeypatch: pytest.MonkeyPatch) -> None:
    record_batch = Anchor._record_batch
    monkeypatch.setattr(
        Anchor,
        "_record_batch",
        lambda anchor, documents: record_batch(anchor, (*documents, 1000 + int(anchor.name[1:]))),
    )
    result, _ = watched("duration=3s", "stop=violation")
    assert [(verdict.check, verdict.variant) for verdict in result.failed] == [("anchored-once", "other-batch")]


@pytest.mark.parametrize(
    ("entered", "byzantine", "status"), [("ab", "", "pass"), ("a", "", "fail"), ("a", "b", "pass")]
)
def test_every_honest_anchor_must_enter_a_batch(entered: str, byzantine: str, status: str) -> None:
    check = LedgerProgress(list(ORGANISATIONS.values()), timeout=5)
    check.observe(Emitted(1, "a", 1, 1, Batched("a", 1, "root", (7,))))
    for anchor in entered:
        check.observe(Emitted(2, anchor, 1, 2, LedgerEntry(1, "a", 1, "root")))
    assert check.conclude(RunRecord(History([]), 0, 9, 0, (), (), byzantine=frozenset(byzantine))).status == status
