"""What all styles of episodes share: the faults and phases of one seed, within the limits that the scenario sets."""

from abc import ABC, abstractmethod
from collections.abc import Iterator, Sequence
from dataclasses import replace

from sim.faults.aim import Aim
from sim.faults.fault import FAULTS, YamlOptions
from sim.faults.kinds import expanded, kinds_of
from sim.model import find_model
from sim.scenario.auto import allowed_kinds
from sim.scenario.deployment import client_names, names_its_leader, servers_for_faults
from sim.scenario.nemesis import FAULTS_MAX, Outage, exceeds_max_down, max_down_of, outage_of
from sim.scenario.planned import PlannedFault
from sim.scenario.roles import roles_of
from sim.scenario.schema import Scenario, WorkloadEntry
from sim.world.quantities import Range, show_exact_ns, show_rate
from sim.world.script import READS
from sim.world.streams import Stream
from sim.world.units import MS

_GOES_WITH = {"kill": "process-crash", "deploy": "process-crash", "connection": "partition", "dns": "partition"}
"""A system that does not claim to survive the second kind is spared the first."""
_IDLE_OPERATIONS = 10  # of all clients, in an idle phase


class Playbook(ABC):
    """Plays the episodes of one seed. The same duration gives the same times, whatever `settings` has changed."""

    def __init__(self, scenario: Scenario, seed: int, outages: list[Outage]) -> None:
        assert scenario.nemesis is not None
        self.scenario, self.nemesis = scenario, scenario.nemesis
        self.random = Stream(seed, "nemesis", "episodes")
        self.roles, self.clients = roles_of(scenario), client_names(scenario)
        servers = servers_for_faults(scenario).items()
        self.servers = {name: nodes for name, nodes in servers if self.roles[name] != "external"}
        self.external = {name: nodes for name, nodes in servers if self.roles[name] == "external"}
        self.allowed = allowed_kinds(self.nemesis)
        self.allowed += [
            kind
            for kind, other in _GOES_WITH.items()
            if other in self.allowed and kind not in expanded(self.nemesis.except_)
            if kind == "kill" or FAULTS[kind].needs_programs
        ]
        self.now = self.end = self.nemesis.start
        self._outages = outages
        self._faults: list[PlannedFault] = []
        self._reads: list[Range] = []
        self._idle: list[Range] = []

    def applies(self) -> bool:
        return bool(self.servers)

    @abstractmethod
    def describe(self) -> str: ...

    @abstractmethod
    def fault_phase_ns(self, given_ns: int) -> int:
        """Return how long the faults should go on."""

    @abstractmethod
    def load(self, entry: WorkloadEntry, given_ns: int, phase_ns: int, /) -> dict[str, object]:
        """Return changes to a workload, whose fault phase lasts `phase_ns` in place of `given_ns`."""

    @abstractmethod
    def next_episode(self) -> None:
        """Add faults, and advance `now`."""

    def play(self, duration: int) -> list[PlannedFault]:
        self.end = duration - self.scenario.settle
        for _ in range(FAULTS_MAX):
            if self.now >= self.end or len(self._faults) >= FAULTS_MAX:
                break
            self.next_episode()
        return self._faults

    def note(self) -> str:
        kinds = dict.fromkeys(kind for planned in self._faults for kind in kinds_of(planned.fault))
        return f"auto: {', '.join(kinds)}; {self.describe()}"

    def settings(self) -> Iterator[tuple[str, object]]:
        scenario, keep = self.scenario, self.nemesis.keep
        phase_ns = given_ns = scenario.duration - scenario.settle - self.nemesis.start
        has_times = any(entry.when.after is None for entry in scenario.faults) or any(
            entry.operations or entry.until or entry.phases for entry in scenario.workload
        )
        has_times |= bool(scenario.reseed or scenario.tests)
        if not has_times and "duration" not in keep and given_ns > 0:
            phase_ns = self.fault_phase_ns(given_ns)
        duration = scenario.duration - given_ns + phase_ns
        if phase_ns != given_ns:
            yield "duration", show_exact_ns(duration)
        self.play(duration)
        for index, entry in enumerate(scenario.workload):
            if entry.operations is None and entry.requests is None:
                changes = self.load(entry, given_ns, phase_ns)
                if not entry.phases and (phases := self._phases(entry)):
                    changes["phases"] = phases
                yield from ((f"workload.{index}.{key}", value) for key, value in changes.items() if key not in keep)

    def _phases(self, entry: WorkloadEntry) -> list[dict[str, object]]:
        system = self.scenario.systems[entry.system or next(iter(self.scenario.systems))]
        mix = entry.mix or dict.fromkeys(find_model(system.model).with_parameters(system.parameters).verbs, 1)
        can_read = any(map(mix.get, READS)) and "mix" not in self.nemesis.keep
        phases: list[tuple[Range, dict[str, object]]] = [(span, {"reads": True}) for span in self._reads if can_read]
        for span in () if "surge" in self.nemesis.keep else self._idle:
            rate_mhz = max(1, _IDLE_OPERATIONS * 10**12 // (span.high - span.low))
            phases += [(span, {"rate": show_rate(rate_mhz)})] if rate_mhz < entry.rate else []
        return [{"at": show_exact_ns(at), "for": show_exact_ns(end - at), **rest} for (at, end), rest in phases]

    # What episodes are made of.

    def add(
        self, verb: str, options: YamlOptions, lasts: int, *, after: int = 0, aim: YamlOptions | None = None
    ) -> bool:
        """Plan a fault `after` ns from now. Returns False if its kind or `max_down` does not allow it."""
        if verb in _GOES_WITH and verb not in self.allowed:
            return False
        fault, at = FAULTS[verb].model_validate(options), self.now + after
        if not set(kinds_of(fault)) <= set(self.allowed):
            return False
        name, aimed = f"nemesis-{len(self._faults)}", Aim.model_validate(aim) if aim else None
        planned = PlannedFault(name, fault, at, None, Range(lasts, lasts), "skip", times=1, aim=aimed)
        if at < self.end:
            if not self._has_room_for(planned, options):
                return False
            self._faults.append(planned)
        return True

    def _has_room_for(self, planned: PlannedFault, options: YamlOptions) -> bool:
        if "max_down" not in self.nemesis.model_fields_set:
            return True
        servers = sum(map(len, self.servers.values()))
        fault = planned.fault.model_validate({key: self._only_servers(value) for key, value in options.items()})
        outage = outage_of(replace(planned, fault=fault), self.end, servers, self.scenario.machines.restart)
        if exceeds_max_down(outage, self._outages, max_down_of(self.scenario, self.nemesis, servers)):
            return False
        self._outages.append(outage)
        return True

    def _only_servers(self, option: object) -> object:
        """An outage is estimated without the names, so it would count clients, and `db/servers` as all servers."""
        if isinstance(option, list):
            return [self._only_servers(member) for member in option if member not in self.clients]
        return next((list(names) for name, names in self.servers.items() if option == f"{name}/servers"), option)

    def crash(self, nodes: str, lasts: int, *, after: int = 0, aim: YamlOptions | None = None, cuts: int = 1) -> bool:
        """Crash in a way that is allowed. A power cut is `cuts` times as likely as a crash of the process."""
        disks = ["keep", self.random.weighted({"lose-unsynced": 2, "torn": 1, "reordered": 3})]
        if disks[1] == "reordered" and len(self.servers) > 1:
            disks[1] = "torn"  # a store that needs its repair tool would hide the bugs of the service above it
        if self.random.below(1 + cuts):
            disks.reverse()
        return any(self.add("crash", {"nodes": nodes, "disk": disk}, lasts, after=after, aim=aim) for disk in disks)

    def only_reads(self, lasts: int, *, after: int = 0) -> None:
        """A write that is lost or repeated shows only if its key is read before it is written again."""
        self._reads += self._span(after, lasts)

    def idle(self, lasts: int, *, after: int = 0) -> None:
        self._idle += self._span(after, lasts)

    def _span(self, after: int, lasts: int) -> list[Range]:
        at, end = (self.now + after) // MS * MS, min(self.now + after + lasts, self.end) // MS * MS
        return [Range(at, end)] if at < end else []

    def scoped(self, system: str, selector: str) -> str:
        return selector if len(self.scenario.systems) == 1 else f"{system}/{selector}"

    def leader_of(self, system: str) -> str:
        """Return a selector of the leader, or of some server if the model does not tell."""
        guess = self.random.choice(self.servers[system])
        return self.scoped(system, "leader") if names_its_leader(self.scenario.systems[system]) else guess

    def split_clients(self) -> tuple[Sequence[str], Sequence[str]]:
        order = self.random.shuffled(self.clients)
        cut = self.random.between(1, max(1, len(order) - 1))
        return order[:cut], order[cut:]
