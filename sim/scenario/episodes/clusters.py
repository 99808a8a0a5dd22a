"""Episodes for clusters of real programs that elect a leader."""

from collections.abc import Iterator
from functools import cached_property

from sim.scenario.deployment import quorum_systems
from sim.scenario.episodes.protocols import Elections
from sim.scenario.schema import WorkloadEntry
from sim.world.units import MS, SECOND


class RealElections(Elections):
    """The episodes of models. Real servers have longer election timeouts, and get more time."""

    @cached_property
    def _beat(self) -> int:
        phase_ns = self.scenario.duration - self.scenario.settle - self.nemesis.start
        return min(self.random.child("beat").weighted({400 * MS: 1, 1200 * MS: 3, 3 * SECOND: 2}), phase_ns // 5)

    @cached_property
    def _clusters(self) -> list[str]:
        return [system for system in quorum_systems(self.scenario) if len(self.servers.get(system, ())) > 2]

    def applies(self) -> bool:
        return self._beat >= 100 * MS and super().applies()


class LostServer(RealElections):
    """After some changes of leader, one server stays down. The others must then serve again without it.

    The first server is spared, because a simple client may know only that one, and `verify` uses the first client.
    """

    _has_lost_server = False

    def applies(self) -> bool:
        has_own_limits = bool(self.scenario.faults) or "max_down" in self.nemesis.model_fields_set
        can_crash = "process-crash" in self.allowed
        return super().applies() and can_crash and self.scenario.recovery.required and not has_own_limits

    def describe(self) -> str:
        return f"{super().describe()}; then a server stays down"

    def settings(self) -> Iterator[tuple[str, object]]:
        yield from super().settings()
        yield "recovery.with_majority", True

    def load(self, entry: WorkloadEntry, _: int, __: int) -> dict[str, object]:  # noqa: ARG002
        return {}

    def next_episode(self) -> None:
        if not self._has_lost_server:
            self._has_lost_server, first_ns = True, self.now
            self.now = max(first_ns, self.end - self._beats(50, 200))
            victim = self.random.choice(self.servers[self.random.choice(self._clusters)][1:])
            self.add("crash", {"nodes": victim, "disk": "keep", "restart": "never"}, MS)
            self.now = first_ns
        super().next_episode()
