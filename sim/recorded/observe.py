"""Observes what recorded requests leave in fault-free runs. `footprints.py` learns the baseline from that."""

from abc import abstractmethod
from collections.abc import Sequence
from dataclasses import replace

from sim.recorded.driver import CannotReplay, Procedure
from sim.recorded.footprints import Observation
from sim.recorded.logins import StoreDetector, StorePlan, ignore_entry_of
from sim.recorded.replay import Replay
from sim.recorded.shapes import shape_of
from sim.recorded.stores import UnreadableServer
from sim.scenario.schema import Scenario
from sim.stores.contents import Contents
from sim.world.world import World


class Observer(Replay):
    """Fills `observation`, and completes `plan`. Background work gets `quiet_ns` before the stores are read."""

    def __init__(
        self, world: World, scenario: Scenario, folders: Sequence[str], quiet_ns: int, plan: StorePlan
    ) -> None:
        super().__init__(world, scenario, folders)
        self.observation = Observation()
        self._quiet_ns = quiet_ns
        self._plan = plan
        self._systems_read: list[str] | None = None
        StoreDetector(world, scenario, self.options, plan)

    @property
    def is_outdated(self) -> bool:
        """Whether a store has been found, or given up, since the first reading. The run must then be repeated."""
        return self._systems_read not in (None, self._plan.systems_to_read())

    def _read_stores(self) -> Procedure[Contents]:
        if self.is_outdated:
            raise CannotReplay("a further store was found")
        self._systems_read = self._plan.systems_to_read()
        self._plan.facts |= self._stores.facts()
        try:
            return (yield from self._stores.read(self._plan))
        except UnreadableServer as error:
            system = error.system
            server, login = self._plan.accesses[system][0]
            example = server.example_url.format(address=f"{system.lower()}:{login.port}")
            advice = f'to go without it, add "{ignore_entry_of(system)}" to `requests.ignore`'
            self._plan.unreadable[system] = f"{error}, such as {example}; {advice}"
            raise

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
            self.observation.statuses.append(reply.status)
            yield self.options.every if request.is_safe else self._quiet_ns
            yield from self._add_state()
        yield from self._send(replace(self.requests[-1], method="GET", body=""))  # it shows the access logs
        yield 2 * self._quiet_ns
        self.observation.idle = yield from self._read_stores()
        for node in self._world.nodes.values():
            if not node.is_client and self._roles.get(node.system) == "service":
                node.crash_self()
        yield self._scenario.machines.restart + self._quiet_ns
        self.observation.restarted = yield from self._read_stores()

    def _add_state(self) -> Procedure[None]:
        contents = yield from self._read_stores()
        self.observation.states.append(contents)
        self.observation.effects.append(self._effects.counts())


class FinalStateObserver(Observer):
    """Keeps the pace of a judged run, and reads the stores only after the last request."""

    def _observe(self) -> Procedure[None]:
        for request in self.requests:
            yield from self._send(request)
            yield self.options.every
        yield self._quiet_ns
        contents = yield from self._read_stores()
        self.observation.states.append(contents)
