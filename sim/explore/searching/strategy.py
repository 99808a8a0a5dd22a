"""The interface of search strategies.

A strategy proposes a batch of scenarios and seeds to run. It receives the results in the order of the proposals, so a
search does not depend on the number of workers.
"""

from collections.abc import Sequence
from typing import Protocol

from sim.explore.case import SeededScenario
from sim.explore.row import RunSummary

BATCH_SIZE = 16
_P1, _P99 = (1 << 32) // 100, (1 << 32) * 99 // 100  # 1% and 99%, as fractions of 2**32


class StrategyNotApplicable(Exception):
    """The strategy cannot search this scenario. The message suggests a remedy."""


class Strategy(Protocol):
    """Chooses the runs of a search for failures."""

    def propose(self) -> list[SeededScenario]:
        """Return the next batch; empty if there is nothing left to try."""
        ...

    def learn(self, rows: Sequence[tuple[SeededScenario, RunSummary]]) -> None:
        """Receive the results of the last batch, in order."""
        ...

    def summary(self) -> str:
        """Return a note for the user, such as a probability bound or the progress made."""
        ...


def latency_range(case: SeededScenario, strategy: str) -> tuple[int, int]:
    """Return the 1st and the 99th percentile of the scenario's latency, in ns."""
    latency = case.load().scenario.network.latency
    low, high = latency.at(_P1), latency.at(_P99)
    if low >= high:
        raise StrategyNotApplicable(
            f"{strategy} reorders messages by varying their latency, which is constant in {case.path}: give it a "
            "range, such as --set network.latency='{uniform: [1ms, 20ms]}'"
        )
    return low, high
