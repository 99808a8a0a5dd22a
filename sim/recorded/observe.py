"""Observes what recorded requests leave in fault-free runs. `footprints.py` learns the baseline from that."""

from abc import abstractmethod
from collections.abc import Sequence
from dataclasses import replace

from sim.recorded.driver import CannotReplay, Procedure
from sim.recorded.footprints import Observation
from sim.recorded.replay import Replay
from sim.recorded.shapes import shape_of
from sim.scenario.schema import Scenario
from sim.world.world import World


class Observer(Replay):
    """Fills `observation`. `quiet_ns` is the time that background work gets before the stores are read."""

    def __init__(self, world: World, scenario: Scenario, folders: Sequence[str], quiet_ns: int) -> None:
        super().__init__(world, scenario, folders)
        self.observation = Observation()
        self._quiet_ns = quiet_ns

    def _procedure(self) -> Procedure[None]:
        try:
            yield from self._await_service()
            yield from self._observe()
        except CannotReplay as problem:
            self.observation.problem = str(problem)

    @abstractmethod
    def _observe(self) -> Procedure[None]:
        """Send the requests to a service that is listening."""


class EveryStateObserver(Observer):
    """Reads the stores before and after each request, after an idle time, and after a restart of the services."""

    def _observe(self) -> Procedure[None]:
        yield self._quiet_ns  # so that even the first request comes at another time in each run
        yield from self._add_state()
        for request in self.requests:
            reply, error = yield from self._send(request)
            if reply is None:
                raise CannotReplay(f"{request.place}: without faults, {request.name} gets {error}")
            self.observation.shapes.append(shape_of(reply))
            yield self.options.every if request.is_safe else self._quiet_ns
            yield from self._add_state()
        yield from self._send(replace(self.requests[-1], method="GET", body=""))  # it shows the access logs
        yield 2 * self._quiet_ns
        self.observation.idle = yield from self._stores.read()
        for node in self._world.nodes.values():
            if not node.is_client and self._roles.get(node.system) == "service":
                node.crash_self()
        yield self._scenario.machines.restart + self._quiet_ns
        self.observation.restarted = yield from self._stores.read()

    def _add_state(self) -> Procedure[None]:
        tables = yield from self._stores.read()
        self.observation.states.append(tables)
        self.observation.effects.append(self._effects.counts())


class FinalStateObserver(Observer):
    """Keeps the pace of a judged run, and reads the stores only after the last request."""

    def _observe(self) -> Procedure[None]:
        for request in self.requests:
            yield from self._send(request)
            yield self.options.every
        yield self._quiet_ns
        tables = yield from self._stores.read()
        self.observation.states.append(tables)
