"""Checks that a common coin is unpredictable, and the same for all honest nodes (Rabin 1983).

A check sees only the events of honest nodes.
"""

from collections.abc import Callable, Hashable

from sim.checks.agreement.base import ConsensusInvariant
from sim.checks.agreement.events import CoinRevealed, CoinShare, Value
from sim.checks.check import sees
from sim.checks.formatting import format_value, join_names, node_and_time
from sim.checks.values import strict_key  # 1, True and 1.0 get different keys
from sim.world.message import Emitted


class CoinSecrecy(ConsensusInvariant):
    """An honest node must not learn a coin of threshold k before k - b honest nodes have released their shares.

    Here b is the number of Byzantine nodes. Their shares count as public. `threshold` is k, or a function that returns
    k for a coin's instance.
    """

    name = "coin-secrecy"
    required_events = (CoinRevealed,)
    claim = "no coin was known before enough shares had been released"

    def __init__(
        self,
        threshold: int | Callable[[Value], int],
        *,
        byzantine: frozenset[str] | None = None,
        f: int | None = None,
    ) -> None:
        super().__init__(byzantine=byzantine, f=f)
        self._threshold = threshold
        self._shares: dict[Hashable, dict[str, None]] = {}

    @sees(CoinShare)
    def _on_coin_share(self, emitted: Emitted[CoinShare]) -> None:
        event = emitted.event
        self._shares.setdefault(strict_key(event.instance), {})[emitted.node] = None

    @sees(CoinRevealed)
    def _on_coin_revealed(self, emitted: Emitted[CoinRevealed]) -> None:
        event = emitted.event
        shares = self._shares.get(strict_key(event.instance), {})
        threshold = self._threshold if isinstance(self._threshold, int) else self._threshold(event.instance)
        if len(shares) + len(self.byzantine) < threshold:
            self.report_violation(
                emitted,
                f"{node_and_time(emitted)} knew the coin {format_value(event.instance)} when {len(shares)} honest "
                f"nodes ({join_names(shares)}) had released their share; "
                f"with {len(self.byzantine)} Byzantine ones that is less than the threshold of {threshold}",
            )


class SameCoin(ConsensusInvariant):
    """All honest nodes see one value of a coin."""

    name = "same-coin"
    required_events = (CoinRevealed,)
    claim = "no coin showed two values"

    def __init__(self, *, byzantine: frozenset[str] | None = None, f: int | None = None) -> None:
        super().__init__(byzantine=byzantine, f=f)
        self._first_seen: dict[Hashable, Emitted[CoinRevealed]] = {}

    @sees(CoinRevealed)
    def _on_coin_revealed(self, emitted: Emitted[CoinRevealed]) -> None:
        event = emitted.event
        first = self._first_seen.setdefault(strict_key(event.instance), emitted)
        earlier = first.event
        if strict_key(earlier.value) != strict_key(event.value):
            self.report_violation(
                emitted,
                f"the coin {format_value(event.instance)} was {format_value(earlier.value)} for "
                f"{node_and_time(first)} and {format_value(event.value)} for {node_and_time(emitted)}",
                first,
            )
