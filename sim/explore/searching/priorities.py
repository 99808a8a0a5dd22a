"""Probabilistic concurrency testing (PCT): orders messages by giving each link a random priority.

A few randomly chosen messages are change points: each lowers the priority of the link that it is sent on.

See Burckhardt, Kothari, Musuvathi and Nagarakatti, "A randomized scheduler with probabilistic guarantees of finding
bugs", ASPLOS 2010, and Ozkan and others, "Randomized testing of distributed systems with probabilistic guarantees",
OOPSLA 2018.

With k messages on n links, PCT hits a bug of depth d with probability at least 1 / (n k^(d-1)). In this simulator,
priorities can delay a message only within the scenario's latency range, and do not hold back timers. The bound
therefore holds only for orders that those latencies allow.
"""

from collections.abc import Sequence

from sim.explore.case import SeededScenario, YamlMapping
from sim.explore.row import RunSummary
from sim.explore.searching.strategy import BATCH_SIZE, latency_range
from sim.scenario.deployment import client_names
from sim.world.quantities import show_exact_ns

DEFAULT_BUG_DEPTH = 3
_INITIAL_MESSAGE_COUNT = 1000
"""The estimate of k until a run has finished."""


class PriorityStrategy:
    """Runs consecutive seeds, starting at `first_seed`. Each seed draws its own priorities."""

    def __init__(self, case: SeededScenario, first_seed: int, depth: int = DEFAULT_BUG_DEPTH) -> None:
        self._case = case
        self._next_seed = first_seed
        self._depth = depth
        self._latency_range = latency_range(case, f"priorities:{depth}")
        self._messages = 0

    def propose(self) -> list[SeededScenario]:
        seeds = range(self._next_seed, self._next_seed + BATCH_SIZE)
        self._next_seed = seeds.stop
        return [self._case.with_seed(seed).edited(self._with_priorities) for seed in seeds]

    def _with_priorities(self, data: YamlMapping) -> None:
        """Add a fault that applies PCT until the settle phase, the fault-free end of the run."""
        least, most = map(show_exact_ns, self._latency_range)
        message_count = self._messages or _INITIAL_MESSAGE_COUNT
        # The `chains` policy draws `changes` change points among the first `moments` messages.
        policy_options = {"changes": self._depth - 1, "moments": message_count, "least": least, "most": most}
        duration = show_exact_ns(max(1, self._case.duration_ns - self._case.settle_ns - 1))
        fault = {"id": "priorities", "at": "1ns", "for": duration, "schedule": {"chains": policy_options}}
        data["faults"] = [fault, *(data.get("faults") or [])]

    def learn(self, rows: Sequence[tuple[SeededScenario, RunSummary]]) -> None:
        """Update the estimate of k, the number of messages among which the change points are drawn."""
        self._messages = max([self._messages, *(row.messages for _, row in rows)])

    def summary(self) -> str:
        scenario = self._case.load().scenario
        nodes, messages = self._case.nodes + len(client_names(scenario)), self._messages or _INITIAL_MESSAGE_COUNT
        links = nodes * (nodes - 1)
        power = f"·{messages:,}^{self._depth - 1}" if self._depth > 1 else ""
        bound = 1 / (links * messages ** (self._depth - 1))
        return f"a bug of depth {self._depth}: at least 1/({links}{power}) = {bound:.1g} per run, if latencies allow"
