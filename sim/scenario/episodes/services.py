"""Episodes for real programs. A seed costs seconds, so each deals from a shuffled deck, and meets most of them.

A restart cures a program that is stuck. So a seed restarts applications early, and then hurts what they depend on.
"""

from collections.abc import Callable, Iterator
from functools import cached_property, partial

from sim.faults.fault import YamlOptions, log_uniform
from sim.scenario.deployment import software_of
from sim.scenario.episodes.playbook import Playbook
from sim.scenario.roles import depended_on, dependencies_of, jobs_under_test
from sim.scenario.schema import WorkloadEntry
from sim.world.quantities import DURATION
from sim.world.units import MS, SECOND

Episode = Callable[[], int]
"""Adds faults, and returns the time until the next episode. That is 0 if its faults are not allowed."""
_AIM_WAIT = 800 * MS
_LOW_RATE_MHZ = 10_000


class Mixed(Playbook):
    """All episodes, one after the other."""

    def describe(self) -> str:
        return "episodes of all kinds"

    def fault_phase_ns(self, given_ns: int) -> int:
        return given_ns

    def load(self, entry: WorkloadEntry, given_ns: int, phase_ns: int) -> dict[str, object]:
        """A slow workload fits its operations into a shorter run. More than these might overload the service."""
        surge = given_ns // max(1, phase_ns)
        return {"surge": surge} if entry.rate <= _LOW_RATE_MHZ and surge > entry.surge else {}

    def add(
        self, verb: str, options: YamlOptions, lasts: int, *, after: int = 0, aim: YamlOptions | None = None
    ) -> bool:
        """With `fitted`, a fault that waits for traffic needs some time for that before all faults end."""
        is_too_late = self.nemesis.fitted and verb == "connection" and self.end - self.now - after < _AIM_WAIT // 2
        return not is_too_late and super().add(verb, options, lasts, after=after, aim=aim)

    def next_episode(self) -> None:
        if self.now == self.nemesis.start:  # there must be something to lose, and a cluster must have a leader
            self.now += min((self.end - self.now) // 5, 2 * SECOND if self._clusters else 500 * MS)
            for pools in self._pool_groups if self.random.below(2) else ():  # at the end, where no restart cures it
                self._kill_children(pools, after=max(0, self.end - self.now - 1300 * MS))
        self.now += next(self._episodes)() or 20 * MS

    @cached_property
    def _episodes(self) -> Iterator[Episode]:
        return self._deal()

    def _deal(self) -> Iterator[Episode]:
        yield from self._dealt(self._restarts(self._applications), until=self.now + (self.end - self.now) // 4)
        deck = [*self._restarts(self._backends, as_stores=True), *self._brief(), *self._lasting()]
        yield from self._dealt(deck, until=self.end)

    def _dealt(self, deck: list[Episode], until: int) -> Iterator[Episode]:
        """Each seed leaves out some episodes, because one may hide what another does (swarm testing)."""
        deck = self.random.sample(deck, len(deck) - len(deck) // 5)
        while deck:
            for episode in self.random.shuffled(deck):
                if self.now >= until:
                    return
                yield episode

    # The roles of systems.

    @cached_property
    def _services(self) -> list[str]:
        """The systems that run under faults. A job on which others depend has ended before faults begin."""
        jobs = jobs_under_test(self.scenario)
        return [name for name in self.servers if self.roles[name] != "job" or name in jobs] or list(self.servers)

    @cached_property
    def _backends(self) -> list[str]:
        """The systems that keep data: the stores, and undeclared services that are needed but need nothing."""
        if self.scenario.roles_from == "dependencies" and all(self.roles[name] == "job" for name in self._services):
            return [name for name in self._services if name in self._needed or self._is_lone_cluster(name)]
        systems = self.scenario.systems
        return [
            name
            for name in self._services
            if self.roles[name] == "store"
            or (name in self._needed and not systems[name].role and not dependencies_of(systems[name]))
        ]

    @cached_property
    def _applications(self) -> list[str]:
        by_dependencies = self.scenario.roles_from == "dependencies"
        return [
            name
            for name in self._services
            if name not in self._backends or (self.roles[name] == "service" and not by_dependencies)
        ]

    @cached_property
    def _dependencies(self) -> list[str]:
        """The systems whose absence others must survive."""
        return [name for name in self._services if name in self._backends or name in self._needed]

    @cached_property
    def _needed(self) -> set[str]:
        return depended_on(self.scenario)

    def _is_lone_cluster(self, system: str) -> bool:
        return len(self.scenario.systems) == 1 and len(self.servers[system]) > 1

    @cached_property
    def _clusters(self) -> list[str]:
        return [name for name in self._backends if len(self.servers[name]) > 1]

    @cached_property
    def _callers(self) -> list[str]:
        """Selectors of the nodes that wait for replies."""
        own = [self._all(name) for name in self._applications if len(self.roles) > 1]
        return [*own, *(["clients"] if self.clients else [])] or ["servers"]

    @cached_property
    def _pools(self) -> list[str]:
        """The applications that can have several processes."""
        systems = self.scenario.systems
        return [
            name
            for name in self._applications
            if "main" not in systems[name].parameters
            and not (self.nemesis.fitted and software_of(systems[name]) == "python")
        ]

    @cached_property
    def _pool_groups(self) -> list[list[str]]:
        """The pools that one fault hits together. It is skipped only if none of them has a second process."""
        return [self._pools] if self.nemesis.fitted and self._pools else [[name] for name in self._pools]

    @cached_property
    def _busy_callers(self) -> list[list[str]]:
        """The callers that a connection fault aims at. If it may choose among all, it never waits for an idle one."""
        return [self._callers if self.nemesis.fitted else [nodes] for nodes in self._callers]

    def _grace(self, system: str, default: int) -> int:
        given = self.scenario.systems[system].parameters.get("stop_grace")
        return default if given is None else max(1, DURATION.parse(str(given)))

    def _all(self, system: str) -> str:
        return self.scoped(system, "servers")

    # The decks.

    def _restarts(self, systems: list[str], *, as_stores: bool = False) -> list[Episode]:
        deck: list[Episode] = []
        for name in systems:
            episodes = (self._restart, self._blackout) if as_stores else (self._deploy, self._kill)
            deck += [partial(episode, name) for episode in (self._restart, *episodes)]
            if as_stores and len(self.servers) == 1:  # a store that stays down hides the bugs above it
                deck.append(partial(self._relapse, name))
        return deck

    def _brief(self) -> list[Episode]:
        """Return the episodes during which the system as a whole goes on."""
        rivals = [self._all(name) for name in self._applications if len(self.servers[name]) > 1]
        rivals += ["clients"] * 2 if len(self.clients) > 1 and not self._applications else []
        return [
            *(partial(self._lost_replies, nodes) for nodes in self._busy_callers),
            *(partial(self._stall, nodes) for nodes in rivals),
            *(partial(self._kill_children, pools) for pools in self._pool_groups),
            self._full_disk,
            self._failing_disk,
            self._clock_jump,
        ]

    def _lasting(self) -> list[Episode]:
        targets = self._dependencies or ([] if self.external else self._services)
        return [
            *(partial(self._stall, nodes) for nodes in self._callers),
            *(partial(self._slow, name) for name in targets),
            *(partial(self._outage, name) for name in self._dependencies),
            *(partial(self._unreachable, name) for name in 2 * [*self.external]),
            *(partial(self._failover, name) for name in 4 * self._clusters),
            self._silence,
            self._no_name,
        ]

    # The episodes.

    def _aim(self, nodes: str | list[str], *steps: str, outlast: bool = False) -> YamlOptions:
        within = max(1, min(_AIM_WAIT, (self.end - self.now) // 2))
        return {"within": f"{within}ns", "step": self.random.choice(steps), "nodes": nodes, "outlast": outlast}

    def _ms(self, low: int, high: int) -> int:
        return log_uniform(self.random, low, high) * MS

    def _restart(self, system: str) -> int:
        has_files = system in self._backends or len(self.servers) == 1
        steps = ("file",) if has_files and self.random.chance(self.nemesis.at_calls) else ("send", "receive")
        is_planned = self.crash("random:1", self._ms(2, 200), aim=self._aim(self._all(system), *steps))
        pause_ns = self._ms(600, 1200)  # it is drawn in any case, which keeps the later draws of old seeds
        return pause_ns if is_planned else 0

    def _relapse(self, system: str) -> int:
        """A server crashes again while it recovers, perhaps from data that it had never synced."""
        node, lasts = self.random.choice(self.servers[system]), self._ms(2, 50)
        if not self.crash(node, lasts):
            return 0
        step = "file" if self.nemesis.at_calls else "output"
        aim = {**self._aim(node, step), "within": f"{self._ms(20, 640)}ns"}
        self.crash(node, self._ms(2, 50), after=lasts + 1, aim=aim, cuts=3)
        return self._ms(1200, 2400)

    def _blackout(self, system: str) -> int:
        """All servers of a store lose power, and then every key is read.

        Mostly their disks stall first. An answer that precedes its sync by a moment then precedes it by long.
        """
        names, lasts = self.servers[system], (2500 if system in self._clusters else 1500) * MS
        stalls = "power-cut" in self.allowed and self.random.below(3)
        stall = min(self._ms(200, 800), (self.end - self.now) // 2) if stalls else 0
        if not self.crash(self._all(system), self._ms(2, 50), after=stall, cuts=9):
            return 0
        if stall:
            stalled = self.random.sample(names, self.random.between(len(names) // 2 + 1, len(names)))
            self.add("disk", {"nodes": stalled, "stall": f"{stall + 1}ns"}, stall + 1)
        self.only_reads(lasts, after=stall)
        return stall + lasts + 300 * MS

    def _deploy(self, system: str) -> int:
        aim, grace = self._aim(self._all(system), "receive", "receive", "send"), self._ms(1000, 10_000)
        is_planned, pause_ns = self.add("deploy", {}, self._grace(system, grace), aim=aim), self._time_to_restart()
        return pause_ns if is_planned else 0

    def _kill(self, system: str) -> int:
        aim = self._aim(self._all(system), "send", "receive", "output")
        is_planned, pause_ns = self.add("kill", {"latest": True}, self._ms(2, 200), aim=aim), self._time_to_restart()
        return pause_ns if is_planned else 0

    def _kill_children(self, pools: list[str], after: int = 0) -> int:
        """Members of a pool die, busy or not, and perhaps with a lock. That is cheap, since nothing restarts."""
        options: YamlOptions = {"nodes": [self.random.choice(self.servers[name]) for name in pools], "spare_main": True}
        kills = [self.add("kill", options, 1 * MS, after=after + n * self._ms(100, 1200)) for n in range(2)]
        return 200 * MS if any(kills) else 0

    def _time_to_restart(self) -> int:
        return 500 * MS + self.scenario.machines.restart // len(self._applications)

    def _lost_replies(self, nodes: list[str]) -> int:
        """Some resets lose a request instead, such as the acknowledgement of a job."""
        aims = [self._aim(nodes, "receive", "receive", "send") for _ in range(4)]
        resets = [self.add("connection", {}, 1 * MS, after=n * 200 * MS, aim=aim) for n, aim in enumerate(aims)]
        return 700 * MS if any(resets) else 0

    def _silence(self) -> int:
        """A caller without a timeout hangs for long, and further faults would find it idle. So this comes late."""
        if self.end - self.now > (self.end - self.nemesis.start) // 2:
            return 0
        aim = self._aim(self.random.choice(self._busy_callers), "receive", outlast=True)
        return 300 * MS if self.add("connection", {"mode": "silence"}, 8 * SECOND, aim=aim) else 0

    def _no_name(self) -> int:
        """A program must connect again while its lookups fail."""
        nodes, mode = self.random.choice(self._callers), self.random.choice(("no-such-name", "timeout"))
        if not self.add("dns", {"nodes": nodes, "mode": mode}, self._ms(300, 2400)):
            return 0
        if self.nemesis.fitted:
            self.add("connection", {}, 1 * MS, after=1 * MS, aim=self._aim(self._callers, "send"))
        else:
            self.add("connection", {"nodes": nodes}, 1 * MS, after=1 * MS)
        return 600 * MS

    def _stall(self, nodes: str) -> int:
        """A program stops between two steps, while its locks and leases run out."""
        lasts = self.random.between(2000, 5000) * MS
        return lasts // 4 if self.add("pause", {}, lasts, aim=self._aim(nodes, "receive")) else 0

    def _slow(self, system: str) -> int:
        """A dependency gets its requests, and answers too late."""
        lasts, aim = self._ms(1500, 6000), self._aim(self._all(system), "receive", outlast=True)
        late = {"from": "random:1", "both": False, "latency": f"{self._ms(100, 3200)}ns"}
        verb, options = self.random.choice((("pause", {}), ("link", late)))
        return lasts // 2 if self.add(verb, options, lasts, aim=aim) else 0

    def _outage(self, system: str) -> int:
        lasts, aim = self._ms(1000, 8000), self._aim(self._all(system), "receive", "send", outlast=True)
        if self.random.below(3) == 0:  # a planned restart
            grace = self._grace(system, 10 * SECOND)
            return 1 * SECOND + self.scenario.machines.restart if self.add("deploy", {}, grace, aim=aim) else 0
        return lasts * 2 // 3 if self.crash("random:1", lasts, aim=aim, cuts=0) else 0

    def _unreachable(self, system: str) -> int:
        """An external system gets its requests and answers too late, or cannot be reached at all."""
        nodes, lasts = list(self.external[system]), self._ms(1000, 6000)
        aim = self._aim(self._all(system), "receive", outlast=True)
        late: YamlOptions = {"from": nodes, "both": False, "latency": f"{self._ms(100, 3200)}ns"}
        verb, options = self.random.choice(
            (("partition", {"groups": [nodes, ["others", *self.clients]]}), ("link", late))
        )
        return lasts // 2 if self.add(verb, options, lasts, aim=aim) else 0

    def _failover(self, system: str) -> int:
        """A server, mostly the leader, is cut off with some clients. It may then die with what only it has."""
        lasts, (near, far) = self.random.between(2500, 6000) * MS, self.split_clients()
        names = self.servers[system]
        one = self.random.choice((self.leader_of(system), names[0], self.random.choice(names)))
        far = far if self.random.below(3) else ()
        is_cut = self.add("partition", {"groups": [[one, *near], ["others", *far]]}, lasts)
        dies = (not is_cut or self.random.below(3) == 0) and self.crash(one, lasts - 500 * MS, after=500 * MS)
        return lasts + 500 * MS if is_cut or dies else 0

    def _full_disk(self) -> int:
        return self._disk({"full": "0B"})

    def _failing_disk(self) -> int:
        return self._disk({"failing-fsync": 1} if self.random.below(2) else {"stall": f"{self._ms(50, 800)}ns"})

    def _disk(self, error: YamlOptions) -> int:
        nodes = self.scoped(self.random.choice(self._backends or self._services), "random:1")
        return 400 * MS if self.add("disk", {"nodes": nodes, **error}, self._ms(300, 1200)) else 0

    def _clock_jump(self) -> int:
        jump = f"{self.random.choice(('', '-'))}{self._ms(100, 100_000)}ns"
        return 100 * MS if self.add("clock", {"nodes": "random:1", "jump": jump}, self._ms(500, 4000)) else 0


class Dense(Mixed):
    """Short faults in quick succession, in half of the time."""

    def describe(self) -> str:
        return "short episodes in quick succession"

    def fault_phase_ns(self, given_ns: int) -> int:
        return given_ns // 2 if given_ns >= 10 * SECOND else given_ns

    def _deal(self) -> Iterator[Episode]:
        early = [*self._restarts(2 * self._applications), *self._brief()] if self._applications else []
        yield from self._dealt(early, until=self.now + (self.end - self.now) * 2 // 3)
        yield from self._dealt([*self._restarts(2 * self._backends, as_stores=True), *self._brief()], until=self.end)


class LongOutage(Mixed):
    """A dependency is away for longer than libraries wait. The clients are nearly idle meanwhile, so that is cheap."""

    def describe(self) -> str:
        return "one long outage"

    def fault_phase_ns(self, given_ns: int) -> int:
        """A check with a deadline was not written for the back-off after minutes, and a cluster is never idle."""
        can_idle = not self._clusters and {"surge", "phases"}.isdisjoint(self.nemesis.keep)
        can_leave = not {"process-crash", "power-cut", "partition"}.isdisjoint(self.allowed)
        if not (can_idle and can_leave) or any(entry.name == "eventually" for entry in self.scenario.checks):
            return given_ns
        return max(given_ns, self.random.child("length").weighted({20: 2, 45: 2, 80: 2, 200: 1}) * SECOND)

    def _deal(self) -> Iterator[Episode]:
        yield self._away
        yield from self._dealt(self._brief(), until=self.end)

    def _away(self) -> int:
        system = self.random.choice([*self._dependencies, *self.external] or self._services)
        nodes, left = self.random.choice((self.servers | self.external)[system]), self.end - self.now
        after = min(left // 8, self._ms(500, 2000))
        lasts = max(1, left - 2 * after)
        ways = [
            partial(self.crash, nodes, lasts, after=after),
            partial(self.add, "partition", {"groups": [nodes, ["others", *self.clients]]}, lasts, after=after),
        ]
        if system in self.external:
            del ways[0]
        if not any(way() for way in (ways if self.random.below(4) else ways[::-1])):
            return 0
        if system not in self._clusters:
            self.idle(lasts - after, after=2 * after)
        return left
