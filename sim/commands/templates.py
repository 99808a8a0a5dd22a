"""Templates for `sim new`: a crash-safe register on one server, and a scenario with every kind of fault."""

MODEL_TEMPLATE = '''"""NAME: a register on one primary server. The other servers are idle. Write your protocol here."""

from collections.abc import Iterable, Mapping, Sequence
from functools import partial

from sim import MS, Actor, Caller, Emitted, Event, Message, Model, Request, Script, Step, System, on
from sim.invariants import Invariant, node_and_time, sees


class Value(Message):
    """The value of a key."""

    value: str | None


class Get(Request[Value]):
    """Reads the value of a key."""

    key: str


class Put(Request[Value]):
    """Sets the value of a key. The server replies when the value is durable."""

    key: str
    value: str
    serial: int  # counts the operations of its client, so that the server recognises a late copy


class Pair(Message):
    """One key and its value."""

    key: str
    value: str


class Table(Message):
    """All keys, and the serial of each client's last put, as saved on disk."""

    pairs: tuple[Pair, ...] = ()
    serials: tuple[tuple[str, int], ...] = ()


class Stored(Event):
    """A value is durable."""

    key: str
    value: str


class Server(Actor):
    """Saves every value to disk before it replies."""

    def __init__(self, is_primary: bool) -> None:
        self.is_primary = is_primary

    def on_start(self) -> None:
        table = self.disk.load(Table) or Table()
        self.values = {pair.key: pair.value for pair in table.pairs}
        self.serials = dict(table.serials)

    @on(Get)
    def get(self, caller: Caller, request: Get) -> Value:
        return Value(self.values.get(request.key))

    @on(Put)
    def put(self, caller: Caller, request: Put) -> Value:
        if request.serial <= self.serials.get(caller.source, 0):
            return Value(request.value)
        self.serials[caller.source] = request.serial
        self.persist(request.key, request.value)
        self.emit(Stored(request.key, request.value))  # the event and the reply wait until the save is durable
        return Value(request.value)

    def persist(self, key: str, value: str) -> None:
        """Store a value in memory and on disk."""
        self.values[key] = value
        pairs = tuple(Pair(key, self.values[key]) for key in sorted(self.values))
        self.disk.save(Table(pairs, tuple(self.serials.items())))


class Client(Actor):
    """Sends the operations of its script, which comes from the scenario's workload, to the primary."""

    def __init__(self, servers: Sequence[str], script: Script) -> None:
        self.servers = servers
        self.script = script
        self.serial = 0

    def on_start(self) -> None:
        self.spawn(self.run_steps(self.script, self.perform))

    async def perform(self, step: Step) -> None:
        self.serial += 1
        request = Get(step.key) if step.verb == "get" else Put(step.key, str(step.arg), self.serial)
        with self.operation(step.verb, key=step.key, arg=step.arg) as operation:
            operation.ok((await self.submit(request)).value)

    async def submit(self, request: Get | Put) -> Value:
        """Return the primary's reply. Refused ends the operation as failed, and Timeout as unknown."""
        return await self.call(self.servers[0], request, timeout=200 * MS)


class StoredOnce(Invariant):
    """An example of a custom check: no value is stored twice."""

    name = "stored-once"
    claim = "no value was stored twice"

    def __init__(self) -> None:
        self.seen: dict[tuple[str, str], Emitted] = {}

    @sees(Stored)
    def stored(self, emitted: Emitted[Stored]) -> None:
        event = emitted.event
        first = self.seen.setdefault((event.key, event.value), emitted)
        if first is not emitted:
            sentence = f"{event.value!r} was stored by {node_and_time(first)} and again by {node_and_time(emitted)}"
            self.report_violation(emitted, sentence, first)  # `sim explain` follows the causes of both events


def build(system: System) -> None:
    """Create the servers and clients. The first server is the primary."""
    for name in system.servers:
        system.server(name, partial(Server, name == system.servers[0]))
    for script in system.scripts:
        system.client(script.client, partial(Client, system.servers, script))


def primary(actors: Mapping[str, Actor]) -> Iterable[str]:
    """Return the primary if it is up. A scenario selects it with `nodes: leader`."""
    return [name for name, actor in actors.items() if isinstance(actor, Server) and actor.is_primary]


MODEL = Model(
    name="NAME",
    about="a register on one primary",
    build=build,
    spec="kv",
    verbs={"get": 0, "put": 1},
    events=[Stored],
    checks={"stored-once": lambda system: StoredOnce()},
    roles={"leader": primary},
)
'''

SCENARIO_TEMPLATE = """# Each seed draws its own mix of faults. Look for bugs with: sim sweep NAME.yaml --for 30s
# Name what your protocol does not claim to survive like this: nemesis: {except: [duplicate, clock-freeze]}
version: 3
name: NAME
about: Random faults of all kinds while clients read and write.
seed: 1
duration: 20s  # most seeds run shorter
settle: 2s  # the end of each run, without faults
systems:
  main: {model: "NAME:MODEL", nodes: 3}
network:
  latency: {lognormal: {median: 1ms, p99: 8ms}}
workload:
  - {clients: 5, rate: 50/s, keys: 2, mix: {get: 1, put: 1}, timeout: 200ms}
nemesis: auto
checks:
  - linearizable
  - eventually: {progress: 2s}
expect: pass
"""
