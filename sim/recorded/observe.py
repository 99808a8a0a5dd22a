"""Observes what recorded requests leave in fault-free runs. `baseline.py` learns from that."""

from abc import abstractmethod
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field, replace

from sim.recorded.driver import CannotReplay, Procedure
from sim.recorded.logins import StoreDetector, ignore_entry_of
from sim.recorded.plan import ReplayPlan, is_named_like_login, may_only_read
from sim.recorded.replay import Replay
from sim.recorded.session import Values, is_cookie
from sim.recorded.state import Answer, State
from sim.recorded.stores import UnreadableServer
from sim.scenario.schema import Scenario
from sim.stores.contents import Contents
from sim.world.world import World


@dataclass
class Observation:
    """One fault-free run."""

    states: list[State] = field(default_factory=list)
    """One before the first request and one after each. A run at the pace of a judged run has only the last."""
    answers: list[Answer] = field(default_factory=list)
    values: dict[int, Values] = field(default_factory=dict)
    """Those of each reply."""
    idle: State = field(default_factory=State)
    """The state after a further GET and a further wait."""
    restarted: State = field(default_factory=State)
    """The state after the services have then restarted."""
    repeated_status: int = 0
    """What the last write gets if it is sent again. It is 0 if that has a further effect on an external system."""
    deviation: int = 0
    """The first request whose status is not as at the pace of a judged run. The run ends there."""
    is_denied: bool = False
    """Whether that is because its session has ended."""
    problem: str = ""
    """Why the run could not be completed."""


class Observer(Replay):
    """Fills `observation`, and completes the stores of `plan`."""

    def __init__(self, world: World, scenario: Scenario, folders: Sequence[str], plan: ReplayPlan) -> None:
        super().__init__(world, scenario, folders)
        self.observation = Observation(values=self._session.values)
        self._plan = plan
        self._systems_read: list[str] | None = None
        StoreDetector(world, scenario, self.options, plan.stores)

    @property
    def is_outdated(self) -> bool:
        """Whether a store has been found, or given up, since the first reading. The run must then be repeated."""
        return self._systems_read not in (None, self._plan.stores.systems_to_read())

    def _read_stores(self) -> Procedure[Contents]:
        plan = self._plan.stores
        if self.is_outdated:
            raise CannotReplay("a further store was found")
        self._systems_read = plan.systems_to_read()
        plan.facts |= self._stores.facts()
        try:
            return (yield from self._stores.read(plan))
        except UnreadableServer as error:
            system = error.system
            server, login = plan.accesses[system][0]
            example = server.example_url.format(address=f"{system.lower()}:{login.port}")
            advice = f'to go without it, add "{ignore_entry_of(system)}" to `requests.ignore`'
            plan.unreadable[system] = f"{error}, such as {example}; {advice}"
            raise

    def _state(self, looks: int) -> Procedure[State]:
        """The first look may differ from later ones: it fills caches, and gets messages that are shown only once."""
        for _ in range(looks):
            answers = yield from self._look(self._plan)
        contents = yield from self._read_stores()
        return State(contents, answers, self._effects.so_far(self._plan.stores.systems_to_read()))

    def _send_next(self) -> Procedure[Answer]:
        answers = self.observation.answers
        request = self.requests[len(answers)]
        answer = yield from self._send(len(answers) + 1)
        if answer.reply is None:
            raise CannotReplay(f"{request.place}: without faults, {request.name} gets {answer.error}")
        answers.append(answer)
        return answer

    def _send_get(self) -> Procedure[None]:
        """It shows which tables are access logs, even if the recording has no read."""
        request = self._session.prepared(len(self.requests))
        if not self._plan.reads and not request.is_safe:
            yield from self._exchange(replace(request, method="GET", body=""))

    def _procedure(self) -> Procedure[None]:
        try:
            yield from self._await_service()
            yield from self._observe()
        except CannotReplay as problem:
            self.observation.problem = str(problem)

    @abstractmethod
    def _observe(self) -> Procedure[None]:
        """Send the requests to a service that is listening."""


class FinalStateObserver(Observer):
    """Keeps the pace of a judged run, and looks at the state only after the last request. It fills in the plan."""

    def _observe(self) -> Procedure[None]:
        plan, seen = self._plan, self.observation
        for _ in self.requests:
            yield from self._send_next()
            yield self.options.every
        yield plan.wait_ns
        plan.needs = dict(self._session.sources)
        numbers = range(1, len(self.requests) + 1)
        endless = [number for number, answer in enumerate(seen.answers, 1) if answer.reply and answer.reply.is_open]
        reads = [number for number in numbers if may_only_read(self.requests[number - 1]) and number not in endless]
        plan.set_reads(self.requests, [number for number in reads if self.requests[number - 1].is_safe])
        seen.states.append((yield from self._state(looks=2)))
        seen.values = dict(seen.values)
        posts = [number for number in reads if not self.requests[number - 1].is_safe]
        for number in (yield from self._those_that_write(posts)) if posts else ():
            reads.remove(number)
        plan.set_reads(self.requests, reads)
        streams = [number for number in endless if self.requests[number - 1].is_safe]
        plan.writes = [number for number in numbers if number not in reads and number not in streams]
        cookies = {number for number, values in seen.values.items() if any(map(is_cookie, values))}
        named = (number for number in plan.writes if is_named_like_login(self.requests[number - 1]))
        plan.logins = [number for number in named if number in cookies | self._session.credentials]
        if plan.writes:
            effects = len(self._effects.so_far(()))
            answer = yield from self._send(plan.writes[-1])
            yield self.options.quiet
            seen.repeated_status = answer.status if len(self._effects.so_far(())) == effects else 0

    def _those_that_write(self, posts: Sequence[int]) -> Procedure[list[int]]:
        """Return the POSTs that add rows or effects when they are repeated, other than those that a GET adds."""
        sizes = _sizes_of(self.observation.states[-1])
        yield from self._send_get()
        earlier, sizes = sizes, _sizes_of((yield from self._state(looks=1)))
        logs = (sizes - earlier).keys()
        writers = []
        for number in posts:
            yield from self._send(number)
            yield self.options.every
            earlier, sizes = sizes, _sizes_of((yield from self._state(looks=1)))
            if (sizes - earlier).keys() - logs:
                writers.append(number)
        return writers


def _sizes_of(state: State) -> Counter[str]:
    return Counter({part.name: len(rows) for part, rows in state.parts.items() if part.kind != "read"})


class EveryStateObserver(Observer):
    """Looks at the state before the first request, after each write, after an idle time, and after a restart.

    Two such runs differ in their `variant`, so that all which depends on the time or counts reads differs too.
    """

    def __init__(
        self,
        world: World,
        scenario: Scenario,
        folders: Sequence[str],
        plan: ReplayPlan,
        brisk: Observation,
        variant: int,
    ) -> None:
        super().__init__(world, scenario, folders, plan)
        self._brisk = brisk
        self._wait_ns = plan.wait_ns + variant * min(7_300_000_000, plan.wait_ns // 2 + 1)
        self._looks = 2 + variant

    def _observe(self) -> Procedure[None]:
        seen = self.observation
        yield self._wait_ns  # so that even the first request comes at another time in each run
        seen.states.append((yield from self._state(self._looks)))
        for number, usual in enumerate(self._brisk.answers, 1):
            answer = yield from self._send_next()
            is_write = number in self._plan.writes
            # A read may rightly wait for background work in the brisk run.
            has_other_status = answer.status != usual.status and (is_write or usual.status < 300 <= answer.status)
            if has_other_status or answer.is_denied_unlike(usual):
                seen.deviation, seen.is_denied = number, answer.is_denied_unlike(usual)
                return
            yield self._wait_ns if is_write else self.options.every
            seen.states.append((yield from self._state(self._looks)) if is_write else seen.states[-1])
            if self._plan.wait_ns > self.options.quiet and self._has_session_ended():
                seen.deviation, seen.is_denied = number, True
                return
        yield from self._send_get()
        yield self._wait_ns
        seen.idle = yield from self._state(looks=1)
        for node in self._world.nodes.values():
            if not node.is_client and self._roles.get(node.system) == "service":
                node.crash_self()
        yield self._scenario.machines.restart + self.options.quiet
        seen.restarted = yield from self._state(looks=2)

    def _has_session_ended(self) -> bool:
        """Whether a read is denied that the last look and the brisk run could send."""
        before, now, final = (state.answers for state in (*self.observation.states[-2:], self._brisk.states[-1]))
        names = now.keys() & before.keys() & final.keys()
        return any(all(now[name].is_denied_unlike(other[name]) for other in (before, final)) for name in names)
