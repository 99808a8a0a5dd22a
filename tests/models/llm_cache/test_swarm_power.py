"""The swarms find bugs in single steps that would otherwise need a second rare event to do harm."""

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from models.llm_cache.protocol.engine import Engine
from models.llm_cache.protocol.routing.request_manager import RequestManager
from models.llm_cache.protocol.routing.rollout import Rollout
from models.llm_cache.protocol.scheduling.outbox import Outbox
from sim import load, run

SCENARIOS = Path(__file__).parents[3] / "scenarios" / "llm_cache"

# Each bug replaces a method, and gets the correct method as its first argument.
BUGS: list[tuple[type, str, Callable[..., Any], str, str]] = [
    (Outbox, "_schedule_resend", lambda *_: None, "overload", "attempts-end/not-resent"),
    (RequestManager, "_end_attempt", lambda end, *args, **_: end(*args), "overload", "true-reasons/not-cancelled"),
    (Rollout, "__init__", lambda create, self, router, _: create(self, router, None), "overload", "never-back/target"),
    (
        Engine,
        "refusal_reason",
        lambda refuse, *args: refuse(*args).replace("draining", ""),
        "overload",
        "drains-gracefully/accepted",
    ),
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
