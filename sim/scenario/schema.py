"""The pydantic classes that define the keys and defaults of a scenario file, and so its JSON Schema."""

import datetime
import re
import shlex
from contextlib import suppress
from dataclasses import dataclass
from typing import Annotated, ClassVar, Literal

import pydantic
from pydantic import AfterValidator, BeforeValidator, Field, PlainValidator

from sim.checks.check import Check
from sim.faults import Fault
from sim.faults.aim import AimField
from sim.faults.awaited import AwaitedField
from sim.faults.http import PathGlob
from sim.faults.selectors import Selector
from sim.model import SystemRole
from sim.scenario.fields import Every, Expect, MaxDown, Values
from sim.world.distributions import Constant
from sim.world.network import LOOPBACK
from sim.world.quantities import (
    Bandwidth,
    Drift,
    Duration,
    DurationRange,
    LatencyField,
    Probability,
    Range,
    Rate,
    Span,
)
from sim.world.units import MS, SECOND


class Section(pydantic.BaseModel):
    """A mapping of the scenario: frozen, and unknown keys are errors."""

    model_config = pydantic.ConfigDict(frozen=True, extra="forbid", populate_by_name=True, defer_build=True)


def _as_list(value: object) -> object:
    return [value] if isinstance(value, str) else value


def _host_name(name: str) -> str:
    if not re.fullmatch(r"[\w-]+(\.[\w-]+)*", name, re.ASCII):
        raise ValueError(f"expected a host name such as api.example.com, found {name!r}")
    return name


Names = Annotated[tuple[str, ...], BeforeValidator(_as_list)]
HostNames = Annotated[tuple[Annotated[str, AfterValidator(_host_name)], ...], BeforeValidator(_as_list)]


class CostEntry(Section):
    """The virtual time that each real server of a system spends computing. It does nothing else meanwhile."""

    start: Duration = 0
    """The time before each start of its program, such as that for loading a model."""
    request: Duration = 0
    """The time before each HTTP response, except an error."""
    chunk: Duration = 0
    """The time before each chunk of a streamed response: a server-sent event, a JSON line or any other piece."""
    path: PathGlob = "*"
    """Only requests whose path matches this glob cost time."""


class SystemEntry(Section):
    """One system: a model on some servers."""

    model: str
    """A shipped model such as `raft` or `program`, or your own as `module:NAME`."""
    nodes: Annotated[int, Field(strict=True, ge=1, le=100_000)] = 3
    """The number of servers. They are n1, n2, ..., or `SYSTEM/n1`, ... if there are several systems.

    The parameters of some models, such as `stack`, imply the number.
    """
    mutant: str | None = None
    """The name of one of the model's planted bugs, to switch it on."""
    parameters: dict[str, object] = {}
    """The model's own settings."""
    aliases: HostNames = ()
    """Further host names under which real programs find its servers."""
    https: HostNames = ()
    """The outside services for which it is a stub. It gets their names, and a certificate that all nodes trust."""
    role: SystemRole | None = None
    """What the system is, which decides its random faults. By default it is inferred, as `roles_from` says.

    A `service` gets kills, deploys and connection resets. A `store` gets power cuts, disk faults and outages. An
    `external` system, such as a stub, gets only network faults, and keeps its state. A `job` runs to an end.
    """
    cost: CostEntry | None = None
    """How long its real programs compute. Without it, computing takes no virtual time."""


class ComposeEntry(Section):
    """The Compose project whose services become systems. The short form is the name of its file."""

    files: Annotated[Names, Field(min_length=1)]
    """The Compose files, beside the scenario. Later ones override earlier ones."""
    profiles: Names = ()
    """The profiles to enable."""
    without: Names = ()
    """The services to leave out."""
    run: Names = ()
    """What follows `docker compose run` before `up`, as in `web alembic upgrade head`: one line, or a list of lines.

    Each becomes a job, `web-run`, `web-run-2` and so on. They run in turn, before all that they do not depend on.
    """

    @pydantic.model_validator(mode="before")
    @classmethod
    def _from_names(cls, value: object) -> object:
        return {"files": value} if isinstance(value, str | list) else value


class CommandEntry(Section):
    """One start of a test command."""

    run: str
    """The command, as `TEMPLATE/FILE`."""
    node: str
    """The node that has it."""
    at: Duration = 0
    """When a driver or an `anytime_` starts, if the running commands allow that."""


def _split_test(line: object) -> object:
    """A second test behind `&&` would become arguments of the first, and the run would pass without it."""
    if not isinstance(line, str):
        return line
    words = shlex.split(line)
    unquoted = re.sub(r"""\\.|'[^']*'|"(\\.|[^"\\])*\"""", "", line.strip(), flags=re.DOTALL)
    if found := re.search(r"[;&|<>`\n]+|\$[{(]?\w+", unquoted):
        raise ValueError(f"found {found[0]!r}, but no shell reads this; write `sh -ec '...'`, or a list of words")
    return words


class TestsEntry(Section):
    """Tests in any language: the test templates of Antithesis that the nodes hold, or one `singleton`."""

    singleton: Annotated[tuple[str, ...], BeforeValidator(_split_test)] = ()
    """A command, such as a test suite, that runs under faults on a client node of its own. No shell reads it."""
    system: str | None = None
    """The system whose image and variables `singleton` has. Without one, it is a program of the host, in /app."""
    environment: dict[str, Annotated[str, Field(coerce_numbers_to_str=True)]] = {}
    """Further variables for `singleton`."""
    folder: Annotated[str, Field(pattern="^/")] = "/opt/antithesis/test/v1"
    """The folder of the templates on the nodes."""
    template: str = ""
    """The template to run. By default each seed draws one."""
    spare: Names = ()
    """The systems that only hold tests. Faults treat their nodes as clients."""
    wait_for: Literal["setup_complete", "ready"] | None = None
    """Whether some program must report `setup_complete` before the tests begin. By default, templates wait for that."""
    parallel: Annotated[int, Field(strict=True, ge=1, le=100)] = 3
    """How many parallel drivers may run at once, and how many `anytime_` commands."""
    every: Duration = 1 * SECOND
    """The mean time between the starts of two drivers."""
    must_pass: Literal["always", "after-faults"] = "always"
    """When `singleton` must pass. With `after-faults` it may fail during a fault, and runs again after the last."""
    commands: tuple[CommandEntry, ...] | None = None
    """Commands in place of those that the seed draws. `sim shrink` writes them."""

    @property
    def awaits_setup(self) -> bool:
        return self.wait_for == "setup_complete" or not (self.wait_for or self.singleton)


class ZoneLink(Section):
    """The latency between two zones, each way."""

    zones: tuple[str, str]
    """The names of the two zones."""
    latency: LatencyField
    """The latency between their nodes, in place of the network's."""


class Zones(Section):
    """The members of each zone, and the latencies between zones."""

    members: dict[str, Selector]
    """The selector of each zone's nodes, by the zone's name."""
    links: tuple[ZoneLink, ...]
    """The latencies between pairs of zones."""


class NetworkEntry(Section):
    """The network's behaviour without faults. It goes on in the settle phase."""

    latency: LatencyField = Constant(1 * MS)
    """The time that a message takes: a duration, a range or a distribution."""
    loopback: LatencyField = LOOPBACK
    """The same for a node's messages to itself."""
    loss: Probability = 0
    """The probability that a message is lost."""
    duplicate: Probability = 0
    """The probability that a message arrives twice."""
    reorder: Probability = 0
    """The probability that a message is held back, by up to `window`."""
    window: Duration = 10 * MS
    """The longest extra delay of a reordered message."""
    corrupt: Probability = 0
    """The probability that a message is damaged. Its receiver then drops it."""
    bandwidth: Bandwidth | None = None
    """What each direction of a link carries. By default there is no limit."""
    fifo: pydantic.StrictBool = False
    """The messages of one direction arrive in the order in which they were sent, each once, as over TCP."""
    zones: Zones | None = None
    """Groups of nodes, such as data centres, with their own latencies."""
    missing: tuple[tuple[str, str], ...] = ()
    """Pairs of nodes that never have a link between them."""
    sockets: Literal["lenient", "strict"] = "lenient"
    """With `strict`, a `main` has the network of a `command`: short writes, failing lookups and unreachable hosts."""
    https: Literal["opaque", "decrypted"] | None = None
    """Whether the simulator decrypts the requests to `https` stubs, so that faults, costs and records apply to them.

    By default it does so only if the scenario has an `http` fault, or if a stub is external or has a `cost`.
    """


class ClockEntry(Section):
    """How wrong the clocks of servers are. Each server draws its own error uniformly, with either sign."""

    offset: Span = 0
    """The largest offset of a wall clock."""
    drift: Drift = 0
    """The largest difference in speed."""


class MachinesEntry(Section):
    """Disks, clocks, and how soon a supervisor restarts a process that exited by itself."""

    disk: Literal["nvme-plp", "gp3", "gp2", "consumer-ssd", "network-nvme", "hdd"] = "nvme-plp"
    """The latencies of the disks. "plp" is power-loss protection; gp2 and gp3 are Amazon EBS volume types."""
    filesystem: Literal["ext4", "posix"] | None = None
    """What a power cut may do to the files of real programs. `posix` allows all that some real file system does.

    By default `command:` has `ext4`, and `main:` a simpler disk that counts space in bytes and syncs whole files.
    """
    commit_interval: Duration | None = None
    """On ext4, changes of names and sizes become durable within this time. Without it, they take 5 to 30 s."""
    clock: ClockEntry = ClockEntry()
    """The errors of the clocks."""
    restart: Duration = 1 * SECOND
    """How soon a process that exited by itself starts again."""


class PhaseEntry(Section):
    """A time in which the clients behave otherwise."""

    at: Duration
    """When it begins."""
    for_: Duration = Field(alias="for")
    """How long it lasts."""
    reads: pydantic.StrictBool = False
    """Clients only `get` or `read`, each key in turn."""
    rate: Rate | None = None
    """The rate, in place of the workload's."""


class RequestsEntry(Section):
    """Recorded HTTP requests, which one client sends in order. The short form is the name of the file."""

    file: str
    """A HAR file, a `.http` file or curl lines, beside the scenario."""
    port: Annotated[int, Field(strict=True, ge=1, le=65_535)] | None = None
    """The port of the system. By default it is the recorded one, or the only one on which the system listens."""
    every: Annotated[Duration, Field(ge=1)] = 2 * SECOND
    """The time between a reply and the next request, in which background work can finish."""
    ignore: Names = ()
    """What is not compared: globs for tables, `TABLE.COLUMN`, Redis keys, or `SYSTEM.POST /path` of a stub."""
    stores: Names = ()
    """URLs with logins, such as `postgresql://user:password@db/shop`, if the systems' variables do not give them."""
    quiet: Annotated[Duration, Field(ge=1)] = 30 * SECOND
    """How long to wait after the recovery before the stores are read. A job that is redelivered later goes unseen."""
    within: Duration = 300 * SECOND
    """How much longer the application may take to repair a difference."""

    @pydantic.model_validator(mode="before")
    @classmethod
    def _from_name(cls, value: object) -> object:
        return {"file": value} if isinstance(value, str) else value


class WorkloadEntry(Section):
    """The clients of a system, with random operations or with listed ones."""

    system: str | None = None
    """The system that the clients use. By default it is the first."""
    clients: Annotated[int, Field(strict=True, ge=1, le=10_000)] = 4
    """The number of clients. Each waits for its answer before it goes on."""
    rate: Rate = 50_000
    """The operations of all clients together, if answers took no time."""
    keys: Annotated[int, Field(strict=True, ge=1, le=100_000)] = 3
    """The number of keys: k0, k1, ..."""
    mix: dict[str, Annotated[int, Field(strict=True, ge=0, le=1_000_000)]] = {}
    """The weight of each verb, such as `{get: 3, put: 1}`. By default all verbs have the same."""
    timeout: Duration = 1 * SECOND
    """How long a client waits for an answer."""
    operations: tuple[dict[str, object], ...] | None = None
    """Operations in place of random ones, such as `[{at: 1s, client: c1, put: [x, v]}]`."""
    requests: RequestsEntry | None = None
    """Recorded HTTP requests in place of a client class. They bring their own checks, and `timeout` is 60 s."""
    until: Duration | None = None
    """Clients start no operation after this time, so that new requests cannot mask a stuck one."""
    surge: Annotated[int, Field(strict=True, ge=1, le=1000)] = 1
    """Multiplies the rate until the settle phase."""
    phases: tuple[PhaseEntry, ...] = ()
    """Times without writes, or with another rate: `[{at: 5s, for: 2s, reads: true}]`."""


class When(Section):
    """When a fault fires, and how long it lasts. It needs one of `at`, `every` and `after`."""

    id: str | None = None
    """The fault's name in outputs, which also seeds its random choices. By default it is a hash of the entry."""
    at: Duration | None = None
    """Fire at this time."""
    every: Every | None = None
    """Fire at this interval: a duration, a range or a distribution."""
    after: AwaitedField | None = None
    """Fire when this event is emitted: a name, or `{event: BecameLeader, node: n2}`.

    For a real program it can also be a line, `{output: ready}`, or a file call, `{call: fsync, file: "*.wal", nth: 3}`.
    It can be a request that it sends, `{request: COMMIT, node: web/n1, to: db/n1}`, or the `reply` to one. The count
    of calls, requests and replies begins at the time `from`.
    """
    for_: DurationRange | None = Field(None, alias="for")
    """Heal after this duration or range. By default the fault lasts until the settle phase."""
    times: Annotated[int, Field(strict=True, ge=1, le=10_000)] | None = None
    """Fire at most this often. By default that is once with `after`, and without a limit with `every`."""
    if_none: Literal["skip", "wait", "merge"] = "skip"
    """What to do if the fault finds no target: `skip` it, or `wait`, and look again every 100 ms or at each `step`.

    `merge` waits too, unless an equal fault is already waiting. The two then count as one.
    """
    aim: AimField | None = None
    """From the fault's time on, wait up to this long for some event, and hit the server that emits it."""
    id_optional_fields: ClassVar[tuple[str, ...]] = ("aim",)
    """A fault's default id is a hash of its fields. It omits these newer fields if they have their defaults."""

    @pydantic.model_validator(mode="after")
    def _one_start(self) -> "When":
        given = [name for name in ("at", "every", "after") if getattr(self, name) is not None]
        if len(given) != 1:
            found = "none" if not given else " and ".join(given)
            raise ValueError(f"expected one of at, every, after; found {found}")
        if self.times is not None and self.at is not None:
            raise ValueError("'times' goes with 'every' or 'after', not with 'at'")
        if self.aim is not None and self.after is not None:
            raise ValueError("'aim' goes with 'at' or 'every', not with 'after', which names its own event")
        if self.aim is not None and self.aim.outlast and self.for_ is None:
            raise ValueError("'outlast' needs 'for', the longest that the fault may last")
        return self


@dataclass(frozen=True)
class FaultEntry:
    """A fault of the scenario: when it fires, and what it is."""

    when: When
    fault: Fault


class Nemesis(Section):
    """Random faults. Write `auto`, or give `every` and `kinds`."""

    auto: pydantic.StrictBool = False
    """Each seed draws its own kinds, tempo, duration and load. `also`, `keep`, or `except` alone imply it."""
    except_: tuple[str, ...] = Field((), alias="except")
    """Kinds of fault to leave out, such as `duplicate` or `clock-freeze`."""
    also: tuple[str, ...] = ()
    """Further kinds for `auto`, such as `wipe` or `bit-rot`."""
    keep: tuple[Literal["duration", "clients", "keys", "mix", "surge", "phases", "boot_seed", "cpus"], ...] = ()
    """Settings that `auto` leaves as they are written."""
    episodes: pydantic.StrictBool = False
    """In most seeds, `auto` plays sequences of faults and load that are known to hurt services and protocols."""
    fitted: pydantic.StrictBool = False
    """The faults of `auto` on real programs wait for a target, and your own models of programs count as programs."""
    elections: pydantic.StrictBool = False
    """With `episodes`, clusters of real programs get changes of leader, and in some seeds lose a server for good."""
    requests: pydantic.StrictBool = False
    """`auto` adds `http` faults for services and external systems, and `oom` for systems with a memory limit."""
    at_calls: Probability = 0
    """The share of the crashes of `auto` that hit a real program right behind a file call, mostly a rare one."""
    stalls: Probability = 0
    """The share of seeds in which `auto` also stalls threads of Linux programs. Half as many show two processors."""
    every: Every = Constant(1 * SECOND)
    """The interval between faults: a duration, a range or a distribution."""
    for_: DurationRange = Field(Range(1 * SECOND, 5 * SECOND), alias="for")
    """The range of their durations."""
    kinds: dict[str, Annotated[int, Field(strict=True, ge=1, le=1_000_000)]] = {}
    """The weight of each fault, such as `{crash: 2, partition: 1}`."""
    max_down: MaxDown = None
    """How many servers may be down or cut off at once. By default a minority, or with `auto` any number."""
    swarm: pydantic.StrictBool = False
    """Each seed uses a subset of the kinds, its own rate of faults, and its own `parameters`."""
    parameters: dict[str, dict[str, Annotated[list[object], Field(min_length=1)]]] = {}
    """Values of parameters, from which each seed picks one: `{kv: {snapshot_every: [0, 20, 200]}}`."""
    start: Duration = 0
    """No fault comes before this time."""
    aimed: Probability = 0
    """The share of faults that hit a server right after it emits an event. A second fault follows half of them."""
    wide: pydantic.StrictBool = False
    """Draw log-uniform durations, rare variants and extreme values. One fault in twelve does not heal early."""
    stragglers: Probability = 0
    """The share of seeds in which `straggle` delays single messages, by up to the longest `for`."""
    choose: dict[str, Annotated[list[object], Field(min_length=1)]] = {}
    """Values for any path, from which each seed picks one: `{systems.kv.nodes: [2, 3, 5]}`."""


def expand_nemesis(value: object) -> object:
    """Expand the short forms `auto` and ``{except: [...]}``."""
    if value == "auto":
        return {"auto": True}
    if isinstance(value, dict) and {"except", "also", "keep"} & set(value) and not {"every", "kinds"} & set(value):
        return {"auto": True, **value}
    if isinstance(value, str):
        raise ValueError(f"expected auto or a mapping such as {{every: 1s, kinds: {{crash: 1}}}}, found {value!r}")
    return value


@dataclass(frozen=True)
class CheckEntry:
    """An entry under `checks:`, with the class that its name refers to and its validated options."""

    name: str
    check_class: type[Check]
    options: dict[str, object]


class Reseed(Section):
    """After the time `at`, latencies, losses, the order of events and the actors' draws depend on `seed` too.

    The run is unchanged up to that time. The planned times of faults stay those of the run's own seed.
    """

    at: Duration
    """The time from which the new seed holds."""
    seed: Annotated[int, Field(strict=True, ge=0, lt=2**63)]
    """The new seed."""


class Limits(Section):
    """Limits at which a run stops with the verdict unknown."""

    events: Annotated[int, Field(strict=True, ge=1)] = 5_000_000
    """The number of events that the simulator may handle."""
    start: Duration = 120 * SECOND
    """How long real programs may take to become ready, with `count_from: ready`."""
    verify: Duration = 120 * SECOND
    """How long a client's method `verify` may take."""
    storm: Annotated[int, Field(strict=True, ge=1)] | None = None
    """How many messages real programs may send within 5 s in which clients begin hardly any operation."""
    busy: Duration = 60 * SECOND
    """How much real processor time a node of a `command` may take for one simulated second without an idle moment."""


class RecoveryEntry(Section):
    """Real programs must become ready again, and their operations must succeed again, when all faults are healed."""

    required: pydantic.StrictBool = True
    """Whether to wait for that, and to judge it."""
    within: Duration = 300 * SECOND
    """How long the run may go on for that beyond its duration. It is at least three timeouts of the workload."""
    wait: Literal["before-verify", "after-verify"] = "after-verify"
    """When the run waits. A wait after `verify` shows only if it finds something, and never in the fingerprint."""
    back_off: pydantic.StrictBool = False
    """Make a hopeless wait cheap: probes and restarts get ever rarer, and a server that can never start ends it."""
    with_majority: pydantic.StrictBool = False
    """Require recovery even if a fault keeps servers down, as long as every system has a majority."""


def _given_reason(reason: str) -> str:
    if not reason.strip():
        raise ValueError("expected why this failure is accepted, such as a link to its ticket; found an empty text")
    return reason


class KnownFailure(Section):
    """A kind of failure that is already known. `sim sweep` and `sim run -v` print the entries for new failures."""

    check: Annotated[str, Field(min_length=1)]
    """The check that fails."""
    failure: str = ""
    """The assertion, test or error message, exactly as the printed entry has it."""
    reason: Annotated[str, Field(coerce_numbers_to_str=True), AfterValidator(_given_reason)]
    """Why the failure is accepted, such as a link to its ticket."""


def _as_date(value: object) -> datetime.date:
    with suppress(ValueError):
        if 1971 <= (day := datetime.date.fromisoformat(str(value))).year <= 2200:
            return day
    raise ValueError(f"expected a day from 1971 to 2200, such as 2027-03-01, found {value!r}")


_ALREADY_VALIDATED = PlainValidator(lambda entries: tuple(entries))
"""Accepts entries unchecked. The loader has validated them one by one, to report each error at its position."""


_LETTERS = "A-Za-z0-9\u00c0-\u167f\u1681-\u1fff\u2c00-\u2dff\u3005-\ud7ff\uf900-\ufdff\ufe70-\ufefc\uff10-\uffdc"
NAME = f"^[{_LETTERS}][{_LETTERS}_.-]*$"
"""A scenario name: letters of any alphabet, digits, and punctuation that is safe in shells and paths.

The pattern uses literal character ranges, because regex dialects share no other syntax for Unicode letters.
"""


class Scenario(Section):
    """A validated scenario. Times are in ns, probabilities in parts per billion, and rates per 1,000 s."""

    version: Literal[1, 2, 3]
    """The version of the format. All versions have the same keys, and later ones have better defaults for some."""
    name: Annotated[str, Field(pattern=NAME)]
    """The scenario's name in outputs, and its folder below `runs`."""
    about: str = ""
    """One line for `sim list`."""
    seed: Annotated[int, Field(strict=True, ge=0, lt=2**63)] = 1
    """The seed of `sim run`, unless `--seed` gives another."""
    duration: Duration
    """The simulated time, with the settle phase."""
    settle: Duration = 0
    """The length of the settle phase: the end of the run, in which all faults are healed."""
    count_from: Literal["boot", "ready"] = "boot"
    """When the scenario's times begin, and with them faults and clients: at once, or when all real programs are ready.

    With `boot`, faults can hit a program during its first start.
    """
    first_start: Literal["every-run", "once"] = "every-run"
    """With `once` and `count_from: ready`, containers initialise their volumes and run their jobs before the run.

    No seed affects that first start, and its disks are cached.
    """
    date: Annotated[datetime.date, BeforeValidator(_as_date)] = datetime.date(2026, 1, 1)
    """The day at whose midnight, UTC, real programs boot."""
    compose: ComposeEntry | None = None
    """A Compose file. An entry of `systems` then changes its service, or with a `model` of its own replaces it."""
    systems: Annotated[dict[str, SystemEntry], Field(min_length=1)]
    """The systems by name. They share the network and the faults."""
    roles_from: Literal["dependencies", "software"] = "dependencies"
    """How the `role` of a system is inferred. Jobs, recipes and a cluster that stands alone are always recognised.

    With `dependencies`, any system that another depends on is a store. With `software`, well-known databases and
    brokers are stores, `https` stubs are external, and all other programs are services.
    """
    jobs_start: Literal["boot", "ready"] = "boot"
    """When a job starts that no system depends on. With `ready` it starts last, and runs under faults."""
    network: NetworkEntry = NetworkEntry()
    """The network without faults."""
    lookups: Literal["ordered", "shuffled"] = "ordered"
    """The order in which real programs get the addresses of a system. Most connect to the first that answers."""
    machines: MachinesEntry = MachinesEntry()
    """The disks and clocks of the servers."""
    workload: tuple[WorkloadEntry, ...] = ()
    """The clients: one entry, or a list of them."""
    restarted_clients: Literal["start-over", "resume"] = "start-over"
    """Whether a client that restarts repeats its listed `operations`, and that of a model its values."""
    tests: TestsEntry | None = None
    """Commands whose exit statuses and assertions judge the run. `{}` runs the test templates."""
    faults: Annotated[tuple[FaultEntry, ...], _ALREADY_VALIDATED] = ()
    """The faults, each with its time."""
    nemesis: Annotated[Nemesis | None, BeforeValidator(expand_nemesis)] = None
    """Random faults, which the seed draws."""
    checks: Annotated[tuple[CheckEntry, ...], _ALREADY_VALIDATED] = ()
    """The checks to run, besides those of the models."""
    expect: Expect = "pass"
    """The outcome that gives exit status 0: `pass`, `fail` or `{violates: CHECK}`."""
    known: tuple[KnownFailure, ...] = ()
    """Failures that do not change the exit status. Any other failure still does."""
    vary: dict[str, Values] = {}
    """Values by dotted path. A sweep runs every combination: `{network.loss: [0%, 5%]}`."""
    limits: Limits = Limits()
    """Limits at which a run stops with the verdict unknown."""
    recovery: RecoveryEntry = RecoveryEntry()
    """The check that real programs come back when all faults are healed."""
    accept_refusals: tuple[Annotated[str, Field(min_length=1)], ...] = ()
    """Calls that the simulator refuses, and whose failure you have judged harmless, such as `[io_setup]`."""
    stop: Literal["end", "violation"] = "end"
    """Whether to run to the end, or to stop when an invariant is violated."""
    boot_seed: Annotated[int, Field(strict=True, ge=0, lt=2**63)] | None = None
    """The seed until the scenario's times begin. Runs that share it can start from one snapshot."""
    seeds_per_boot: Annotated[int, Field(strict=True, ge=1)] = 1
    """So many consecutive seeds get one `boot_seed`, if all systems are real programs and `count_from` is `ready`."""
    reseed: tuple[Reseed, ...] = ()
    """Times from which the run goes on under another seed. The debugger writes them."""


WHEN_KEYS = tuple(field.alias or name for name, field in When.model_fields.items())
"""The timing keys of a fault entry, such as `at` and `for`. Its remaining key names the fault."""
