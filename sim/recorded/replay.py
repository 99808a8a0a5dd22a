"""Sends recorded requests. `observe.py` does that in fault-free runs, and `judge.py` in the run that is judged."""

from abc import ABC, abstractmethod
from collections.abc import Sequence
from typing import Final, NamedTuple
from urllib.parse import quote, urlsplit

from sim.programs.machine.addresses import hostname
from sim.programs.machine.machine import Machine
from sim.recorded.driver import POLL_NS, CannotReplay, Driver, Procedure, note
from sim.recorded.effects import ExternalEffects
from sim.recorded.files import LOCAL_HOSTS, Reply, Request, read_recording
from sim.recorded.session import MissingValue, Session
from sim.recorded.stores import StoreReader
from sim.scenario.deployment import client_names, server_names
from sim.scenario.roles import roles_of
from sim.scenario.schema import RequestsEntry, Scenario, WorkloadEntry
from sim.world.units import MS, SECOND
from sim.world.world import World

FIRST_REQUEST_NS: Final = 500 * MS
_EPILOGUE = "recorded requests"
_TIMEOUT_NS = 60 * SECOND


class Answer(NamedTuple):
    """`error` says why there is no reply."""

    reply: Reply | None
    error: str = ""


def workload_of(scenario: Scenario) -> tuple[WorkloadEntry, RequestsEntry]:
    return next((entry, entry.requests) for entry in scenario.workload if entry.requests is not None)


def replay_of(world: World) -> "Replay | None":
    found = world.epilogues.get(_EPILOGUE)
    return found if isinstance(found, Replay) else None


class Replay(ABC):
    """The recorded workload of one run. It registers itself as the run's epilogue, so the run waits for its end."""

    _effects: ExternalEffects
    """It exists from `start` on, so that every kind of replay counts from the same moment."""

    def __init__(self, world: World, scenario: Scenario, folders: Sequence[str]) -> None:
        entry, self.options = workload_of(scenario)
        recording = read_recording(self.options.file, folders)
        self.requests = recording.requests
        self._world = world
        self._scenario = scenario
        self._roles = roles_of(scenario)
        self.system = entry.system or next(iter(scenario.systems))
        self._node = world.nodes[client_names(scenario)[0]]
        self._timeout_ns = entry.timeout if "timeout" in entry.model_fields_set else _TIMEOUT_NS
        self._session = Session()
        self._stores = StoreReader(world, scenario)
        self._driver = Driver(world, self._node, self._procedure(), self._timeout_ns)
        self._ports: list[int] = []  # those of the workload's system
        self._ended_at = 0  # the trace record that ended the latest request
        note(world, "left out", recording.note)
        world.epilogues[_EPILOGUE] = self

    @abstractmethod
    def _procedure(self) -> Procedure[None]:
        """Everything that the client does in this run."""

    def start(self) -> None:
        """A restart of the client's node does not start the replay again."""
        if not self._driver.has_started:
            self._effects = ExternalEffects(self._world)
            self._driver.start(FIRST_REQUEST_NS)

    def __iter__(self) -> "Replay":
        return self

    def __next__(self) -> int:
        until_ns = self._driver.continue_epilogue()
        if until_ns is None:
            raise StopIteration
        return until_ns

    def _listening(self, system: str) -> list[int]:
        machine = self._world.nodes[server_names(self._scenario)[system][0]].machine
        return machine.open_ports() if isinstance(machine, Machine) else []

    def _address_of(self, request: Request) -> tuple[str, int]:
        """A recorded port is often one that Compose publishes, and not the one on which the service listens."""
        parts = urlsplit(request.url)
        systems = self._scenario.systems
        port = parts.port or 80
        named = (name for name, entry in systems.items() if parts.hostname in (name.lower(), *entry.aliases))
        if system := next(named, None) if parts.hostname not in LOCAL_HOSTS else None:
            return system.lower(), port
        host = hostname(self.system)
        ports = self._ports
        if self.options.port or port in ports or len(ports) == 1:
            return host, self.options.port or (port if port in ports else ports[0])
        found = f"listens on {', '.join(map(str, ports))}" if ports else "listens on no port"
        raise CannotReplay(f"{request.place} is for port {port}, but {self.system} {found}; give `requests.port`")

    def _await_service(self) -> Procedure[None]:
        """A service without a sign of readiness may still be starting."""
        deadline_ns = self._world.now + self._scenario.limits.start
        while not self._listening(self.system) and self._world.now < deadline_ns:
            yield POLL_NS
        self._ports = self._listening(self.system)

    def _send(self, recorded: Request) -> Procedure[Answer]:
        try:
            request = self._session.prepared(recorded)
        except MissingValue as error:
            raise CannotReplay(str(error)) from None
        parts = urlsplit(request.url)
        target = quote((parts.path or "/") + (parts.query and f"?{parts.query}"), safe="%/?&=:@+,;$!*'()[]~")
        has_host = any(key.lower() == "host" for key, _ in request.headers)
        headers = (*([("Host", parts.netloc)] if parts.netloc and not has_host else []), *request.headers)
        job = (
            "send",
            *self._address_of(request),
            request.method,
            target,
            headers,
            request.body.encode(errors="surrogateescape"),
        )
        log = self._world.operations
        row = log.open(self._node.name, recorded.name, None, None)
        failure, result = yield job
        self._ended_at = self._world.trace.cause or self._world.trace.record_count
        if failure:
            log.close(row, "unknown")
            return Answer(None, failure)
        reply = Reply(result[0], result[1], result[2].decode(errors="surrogateescape"))
        log.close(row, "ok" if reply.status < 400 else "fail" if reply.status < 500 else "unknown", reply.status)
        self._session.learn(recorded, reply)
        return Answer(reply)
