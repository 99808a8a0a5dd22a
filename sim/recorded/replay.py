"""Sends recorded requests. `observe.py` does that in fault-free runs, and `judge.py` in the run that is judged."""

from abc import ABC, abstractmethod
from collections.abc import Sequence
from dataclasses import replace
from typing import Final
from urllib.parse import quote, urljoin, urlsplit

from sim.programs.machine.addresses import hostname
from sim.programs.machine.machine import Machine
from sim.recorded.driver import POLL_NS, TIMED_OUT, CannotReplay, Driver, Procedure, note
from sim.recorded.effects import ExternalEffects
from sim.recorded.files import LOCAL_HOSTS, Reply, Request, read_recording
from sim.recorded.plan import ReplayPlan
from sim.recorded.session import MissingValue, Session
from sim.recorded.state import Answer
from sim.recorded.stores import StoreReader
from sim.scenario.deployment import client_names, server_names
from sim.scenario.roles import roles_of
from sim.scenario.schema import RequestsEntry, Scenario, WorkloadEntry
from sim.wire.names import path_pattern
from sim.world.units import MS, SECOND
from sim.world.world import World

FIRST_REQUEST_NS: Final = 500 * MS
_EPILOGUE = "recorded requests"
_TIMEOUT_NS = 60 * SECOND
_REDIRECTS_MAX = 20
_LATE_WORK_NS_MAX = 100 * SECOND


def workload_of(scenario: Scenario) -> tuple[WorkloadEntry, RequestsEntry]:
    return next((entry, entry.requests) for entry in scenario.workload if entry.requests is not None)


def background_ns(options: RequestsEntry) -> int:
    """Return how long background work is followed without faults. A worker may poll each minute, and work for one."""
    return options.quiet + min(options.within, _LATE_WORK_NS_MAX)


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
        self._session = Session(self.requests)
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

    def _system_named(self, host: str | None) -> str | None:
        named = (name for name, entry in self._scenario.systems.items() if host in (name.lower(), *entry.aliases))
        return None if host in LOCAL_HOSTS else next(named, None)

    def _address_of(self, request: Request) -> tuple[str, int]:
        """A recorded port is often one that Compose publishes, and not the one on which the service listens."""
        parts = urlsplit(request.url)
        port = parts.port or 80
        if system := self._system_named(parts.hostname):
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

    def _look(self, plan: ReplayPlan) -> Procedure[dict[str, Answer]]:
        """Send each read for which the client has the ids, even one that comes later in the recording."""
        session = self._session.fork()
        answers = {}
        for read in plan.reads:
            first, *copies = read.numbers
            session.set_values(first, {})
            if session.has(plan.needs[first]):
                answers[read.name] = yield from self._send(first, session)
                if answers[read.name].error == TIMED_OUT:
                    break
            for number in copies:
                session.set_values(number, session.values[first])
        return answers

    def _send(self, number: int, session: Session | None = None) -> Procedure[Answer]:
        """Send a recorded request, and follow redirects as the recorded client would."""
        session = session or self._session
        try:
            request: Request | None = session.prepared(number)
        except MissingValue as missing:
            raise CannotReplay(str(missing)) from None
        log = self._world.operations
        row = log.open(self._node.name, self.requests[number - 1].name, None, None)
        replies: list[Reply] = []
        own_reply, location, is_own = None, "", not self.requests[number - 1].is_safe
        while request is not None:
            answer = yield from self._exchange(request)
            if (reply := answer.reply) is None:
                log.close(row, "unknown")
                session.learn(number, *replies)
                return Answer(None, answer.error, None if is_own else own_reply, location)
            replies.append(reply)
            own_reply = reply if is_own else own_reply
            is_own &= reply.status in (307, 308)
            if 300 <= reply.status < 400:
                location = path_pattern(reply.header("location"))
            session.keep_cookies(reply)
            following = self._redirected(request, reply) if len(replies) <= _REDIRECTS_MAX else None
            is_same_host = following is not None and _is_same_host(request.url, following.url)
            request = session.with_cookies(following) if following is not None and is_same_host else following
        status = replies[-1].status
        log.close(row, "ok" if status < 400 else "fail" if status < 500 else "unknown", status)
        session.learn(number, *replies)
        return Answer(replies[-1], "", own_reply, location)

    def _redirected(self, request: Request, reply: Reply) -> Request | None:
        """Follow RFC 9110, section 15.4. A redirect that leaves the simulation or asks for TLS is the final reply."""
        location = reply.header("location")
        if request.redirects == "ignore" or reply.status not in (301, 302, 303, 307, 308) or not location:
            return None
        try:
            old, new = urlsplit(request.url), urlsplit(url := urljoin(request.url, location))
            is_same_host = _is_same_host(request.url, url)
            _ = new.port
        except ValueError:
            return None
        if new.scheme not in (old.scheme, "http") or not (is_same_host or self._system_named(new.hostname)):
            return None
        dropped = [] if is_same_host else ["authorization", "cookie", "host"]
        if reply.status == 303 or (reply.status in (301, 302) and request.method == "POST"):
            keeps_method = request.redirects == "follow-with-method" or request.is_safe
            request = replace(request, method=request.method if keeps_method else "GET", body="")
            dropped.append("content-type")
        return replace(
            request, url=url, headers=tuple(pair for pair in request.headers if pair[0].lower() not in dropped)
        )

    def _exchange(self, request: Request) -> Procedure[Answer]:
        parts = urlsplit(request.url)
        target = quote((parts.path or "/") + (parts.query and f"?{parts.query}"), safe="%/?&=:@+,;$!*'()[]~")
        has_host = any(key.lower() == "host" for key, _ in request.headers)
        headers = (*([("Host", parts.netloc)] if parts.netloc and not has_host else []), *request.headers)
        body = request.body.encode(errors="surrogateescape")
        stream_s = self._timeout_ns / 2 / SECOND
        failure, result = yield ("send", *self._address_of(request), request.method, target, headers, body, stream_s)
        self._ended_at = self._world.trace.cause or self._world.trace.record_count
        if failure:
            return Answer(None, failure)
        status, reply_headers, content, is_open = result
        return Answer(Reply(status, reply_headers, content.decode(errors="surrogateescape"), is_open))


def _is_same_host(url: str, location: str) -> bool:
    return urlsplit(location).hostname in (urlsplit(url).hostname, *LOCAL_HOSTS)
