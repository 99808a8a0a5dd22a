"""The swarms find bugs in single steps that would otherwise need a second rare event to do harm."""

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from models.patterns import Leases
from models.rfid_moe.protocol.control.moves import Moves
from models.rfid_moe.protocol.dispatcher import Dispatcher
from models.rfid_moe.protocol.serving.routing_table import RoutingTable
from sim import load, run

SCENARIOS = Path(__file__).parents[3] / "scenarios" / "rfid_moe"

# Each bug replaces a method, and gets the correct method as its first argument.
BUGS: list[tuple[type, str, Callable[..., Any], str, str]] = [
    (
        Leases,
        "restore",
        lambda restore, self, lease: restore(self, replace(lease, until=0)),
        "quick",
        "one-leader/overlap",
    ),
    (Moves, "yield_to_claim", lambda *_: ([], []), "steady", "claims-served/starved"),
    (
        Dispatcher,
        "_end_step",
        lambda end, self, batch: end(self, [*batch, *(one for one in batch if not one.position)]),
        "serving",
        "requests-whole/wrong-step",
    ),
    (RoutingTable, "shadows", lambda *_: [], "serving", "fallbacks-in-order/skipped"),
]


@pytest.mark.parametrize(("owner", "method", "bug", "swarm", "failure"), BUGS, ids=[bug[-1] for bug in BUGS])
def test_a_swarm_finds_the_broken_step(
    owner: type, method: str, bug: Callable[..., Any], swarm: str, failure: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    correct = getattr(owner, method)
    monkeypatch.setattr(owner, method, lambda *args, **options: bug(correct, *args, **options))
    loaded = load(SCENARIOS / f"{swarm}-swarm.yaml")
    verdicts = (verdict for seed in range(1, 21) for verdict in run(loaded, seed).failed)
    assert any(f"{verdict.check}/{verdict.variant}" == failure for verdict in verdicts)
