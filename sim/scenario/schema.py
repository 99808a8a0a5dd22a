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
    """The delay before each start of the program, such as the time to load a model."""
    request: Duration = 0
    """The time before each HTTP response, except an error."""
    chunk: Duration = 0
    """The time before each chunk of a streamed response: a server-sent event, a JSON line or any other piece."""
    path: PathGlob = "*"
    """The costs apply only to requests whose path matches this glob."""


def _request_glob(glob: str) -> str:
    written = re.fullmatch(r"([A-Za-z*]+ +)?([/*]\S*)", glob)
    if written is None:
        raise ValueError(f"expected a request such as 'POST /rates' or '/orders/*', found {glob!r}")
    return f"{written[1].strip().upper()} {written[2]}" if written[1] else glob


def _key_names(value: object) -> object:
    return [
        str(name) if type(name) is int else name for name in (value if isinstance(value, list | tuple) else [value])
    ]


RequestGlobs = Annotated[tuple[Annotated[str, AfterValidator(_request_glob)], ...], BeforeValidator(_as_list)]


class EffectsEntry(Section):
    """How `effects-once` and `no-double-effect` count the requests to an external system, in place of their guesses."""

    key: Annotated[tuple[str, ...], BeforeValidator(_key_names)] | None = None
    """The headers or fields that the system honours as idempotency keys. With ``[]``, it honours none. A field of a
    gRPC message is named by its number.
    """
    reads: RequestGlobs = ()
    """The requests that may be repeated without a key, as globs such as ``POST /rates`` or ``/shop.Prices/*``."""
    writes: RequestGlobs = ()
    """The requests that have an effect each time, even if their method or their name suggests otherwise."""
    undoes: RequestGlobs = ()
    """The requests that compensate an earlier effect, besides DELETE and those named like a refund."""


class SystemEntry(Section):
    """One system: a model that runs on one or more servers."""

    model: str
    """A shipped model such as `raft` or `program`, or your own as `module:NAME`."""
    nodes: Annotated[int, Field(strict=True, ge=1, le=100_000)] = 3
    """The number of servers. They are n1, n2, ..., or `SYSTEM/n1`, ... if there are several systems.

    A model can supply its own number; see ``defaults``. The parameters of `stack` imply the number.
    """
    defaults: Literal["generic", "model"] = "generic"
    """With ``model``, the model supplies what the scenario omits: ``nodes``, some ``parameters``, and the ``rate``,
    ``mix`` and ``timeout`` of its workloads. ``nemesis: auto`` leaves out the faults that the model does not claim to
    survive. `sim new --model NAME` shows the values.

    It is ``model`` by default under ``settle: auto``, and if the generic number of nodes or timeout cannot work.
    """
    mutant: str | None = None
    """The name of a mutant to enable. A mutant is a deliberate bug that the model defines."""
    parameters: dict[str, object] = {}
    """The model's own settings."""
    aliases: HostNames = ()
    """Additional host names under which real programs can reach this system's servers."""
    https: HostNames = ()
    """The host names of external HTTPS services that this system replaces as a stub. The names resolve to this system,
    and it gets a certificate for them that all nodes trust.
    """
    effects: EffectsEntry | None = None
    """For an external system: its idempotency keys, and which of its requests have an effect."""
    role: SystemRole | None = None
    """The kind of system, which determines the random faults that it gets. By default the role is inferred; see
    ``roles_from``.

    A ``service`` gets process kills, deployments and connection resets. A ``store`` gets power failures, disk faults
    and outages. An ``external`` system, such as a stub, gets only network faults, and keeps its state. A ``job`` runs
    to completion.
    """
    cost: CostEntry | None = None
    """The simulated computation time of the system's real programs. By default, computation takes no virtual time."""


class ComposeEntry(Section):
    """The Compose project whose services become systems. The short form is the name of its file."""

    files: Annotated[Names, Field(min_length=1)]
    """The Compose files, relative to the scenario file. Later files override earlier files."""
    profiles: Names = ()
    """The profiles to enable."""
    without: Names = ()
    """The services to leave out."""
    run: Names = ()
    """Commands to run before ``up``, written as the arguments of ``docker compose run``, such as
    ``web alembic upgrade head``. Give one line, or a list of lines.

    Each line becomes a job, named ``web-run``, ``web-run-2`` and so on. The jobs run one after another, and before
    every service that they do not depend on.
    """

    @pydantic.model_validator(mode="before")
    @classmethod
    def _from_names(cls, value: object) -> object:
        return {"files": value} if isinstance(value, str | list) else value


class CommandEntry(Section):
    """One execution of a test command."""

    run: str
    """The command, as `TEMPLATE/FILE`."""
    node: str
    """The node that has it."""
    at: Duration = 0
    """The start time of a driver command or an ``anytime_`` command, provided that the commands already running allow
    it to start.
    """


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
    """Tests in any language: the Antithesis test templates that are installed on the nodes, or one ``singleton``
    command.
    """

    singleton: Annotated[tuple[str, ...], BeforeValidator(_split_test)] = ()
    """A command, such as a test suite, that runs under faults on a dedicated client node. The command is not
    interpreted by a shell.
    """
    system: str | None = None
    """The system whose image and environment variables ``singleton`` uses. By default, ``singleton`` is a host program
    that runs in /app.
    """
    environment: dict[str, Annotated[str, Field(coerce_numbers_to_str=True)]] = {}
    """Additional environment variables for ``singleton``."""
    folder: Annotated[str, Field(pattern="^/")] = "/opt/antithesis/test/v1"
    """The directory on the nodes that contains the test templates."""
    template: str = ""
    """The test template to run. By default, each seed chooses a template at random."""
    spare: Names = ()
    """The systems that contain only tests. Faults treat the nodes of these systems as clients."""
    wait_for: Literal["setup_complete", "ready"] | None = None
    """Whether the tests start only after some program has reported ``setup_complete``. By default, test templates wait
    for that report.
    """
    parallel: Annotated[int, Field(strict=True, ge=1, le=100)] = 3
    """The maximum number of parallel drivers that run concurrently. The same limit applies to ``anytime_`` commands."""
    every: Duration = 1 * SECOND
    """The mean time between the starts of two drivers."""
    must_pass: Literal["always", "after-faults"] = "always"
    """When ``singleton`` is required to pass. With ``after-faults``, it may fail while a fault is active, and it runs
    again after the last fault.
    """
    commands: tuple[CommandEntry, ...] | None = None
    """An explicit list of commands to run instead of randomly chosen commands. ``sim shrink`` writes this list."""

    @property
    def awaits_setup(self) -> bool:
        return self.wait_for == "setup_complete" or not (self.wait_for or self.singleton)


class ZoneLink(Section):
    """The latency between two zones, each way."""

    zones: tuple[str, str]
    """The names of the two zones."""
    latency: LatencyField
    """The latency between nodes of these two zones. Overrides the network's ``latency``."""


class Zones(Section):
    """The members of each zone, and the latencies between zones."""

    members: dict[str, Selector]
    """The selector of each zone's nodes, by the zone's name."""
    links: tuple[ZoneLink, ...]
    """The latencies between pairs of zones."""


class NetworkEntry(Section):
    """The network's baseline behaviour without faults. It also applies during the settle phase."""

    latency: LatencyField = Constant(1 * MS)
    """The one-way message latency: a duration, a range or a distribution."""
    loopback: LatencyField = LOOPBACK
    """The latency of a node's messages to itself."""
    loss: Probability = 0
    """The probability that a message is lost."""
    duplicate: Probability = 0
    """The probability that a message arrives twice."""
    reorder: Probability = 0
    """The probability that a message is held back, by up to `window`."""
    window: Duration = 10 * MS
    """The longest extra delay of a reordered message."""
    corrupt: Probability = 0
    """The probability that a message is corrupted. The receiver drops corrupted messages."""
    bandwidth: Bandwidth | None = None
    """The bandwidth of each link, per direction. By default there is no limit."""
    fifo: pydantic.StrictBool = False
    """Whether each link delivers messages in the order in which they were sent and without duplicates, as TCP does."""
    zones: Zones | None = None
    """Groups of nodes, such as data centres, with their own latencies."""
    missing: tuple[tuple[str, str], ...] = ()
    """Pairs of nodes that never have a link between them."""
    sockets: Literal["lenient", "strict"] = "lenient"
    """With ``strict``, Python programs (``main``) see the same network errors as Linux programs (``command``): short
    writes, failed DNS lookups and unreachable hosts.
    """
    https: Literal["opaque", "decrypted"] | None = None
    """Whether the simulator decrypts the requests to `https` stubs, so that faults, costs and records apply to them.

    By default it does so only if the scenario has an `http` fault, or if a stub is external or has a `cost`.
    """
    http2: Literal["opaque", "decoded"] | None = None
    """Whether `http` faults apply to HTTP/2 and gRPC. By default, those under ``faults`` do, but not those that
    ``nemesis`` draws, so that earlier seeds keep their runs.
    """


class ClockEntry(Section):
    """The clock errors of the servers. Each server's error is drawn uniformly, and may be positive or negative."""

    offset: Span = 0
    """The maximum offset of a wall clock from true time."""
    drift: Drift = 0
    """The maximum deviation of a clock's rate from true time."""


class MachinesEntry(Section):
    """The servers' disks and clocks, and the restart delay for a process that exits by itself."""

    disk: Literal["nvme-plp", "gp3", "gp2", "consumer-ssd", "network-nvme", "hdd"] = "nvme-plp"
    """The latencies of the disks. "plp" is power-loss protection; gp2 and gp3 are Amazon EBS volume types."""
    filesystem: Literal["ext4", "posix"] | None = None
    """The file system model, which determines what a power failure may do to the files of real programs. ``posix``
    allows every outcome that some real file system can produce.

    By default, ``command:`` uses ``ext4``, and ``main:`` uses a simpler disk that counts space in bytes and syncs whole
    files.
    """
    commit_interval: Duration | None = None
    """The journal commit interval of ext4: changes to file names and sizes become durable within this time. If it is
    not set, they become durable after 5 to 30 s.
    """
    clock: ClockEntry = ClockEntry()
    """The offset and drift of the servers' clocks."""
    restart: Duration = 1 * SECOND
    """The delay before a process that exited by itself is restarted."""


class PhaseEntry(Section):
    """A period in which the clients use a different workload."""

    at: Duration
    """When it begins."""
    for_: Duration = Field(alias="for")
    """How long it lasts."""
    reads: pydantic.StrictBool = False
    """Whether the clients only read (``get`` or ``read``) during this period. They read each key in turn."""
    rate: Rate | None = None
    """The operation rate during this period. Overrides the workload's ``rate``."""


class RequestsEntry(Section):
    """Recorded HTTP requests, which one client sends in order. The short form is the name of the file."""

    file: str
    """A HAR file, a ``.http`` file or a file of curl commands, relative to the scenario file."""
    port: Annotated[int, Field(strict=True, ge=1, le=65_535)] | None = None
    """The port to send the requests to.
    The default is the recorded port, or the only port on which the system listens.
    """
    every: Annotated[Duration, Field(ge=1)] = 2 * SECOND
    """The delay between a reply and the next request, which lets background work finish."""
    ignore: Names = ()
    """Data to exclude from the comparison with the fault-free run. Each glob matches tables, ``TABLE.COLUMN``, Redis
    keys, paths of files and objects, a store (``store:SYSTEM``), requests to a stub (``SYSTEM.POST /path``), a read
    (``GET /stats``), or a field of its reply (``GET /stats.uptime``). A write that nothing judges is listed by its
    name, such as ``POST /ping``.
    """
    stores: Names = ()
    """Connection URLs with credentials, such as ``postgresql://user:password@db/shop``. They are needed only if the
    systems' environment variables do not contain them.
    """
    quiet: Annotated[Duration, Field(ge=1)] = 30 * SECOND
    """How long to wait after recovery before the reads are sent and the stores are read."""
    within: Duration = 300 * SECOND
    """The additional time in which the application may repair a difference from the fault-free run, or refuse a retry.
    In the fault-free runs, background work gets `quiet` and up to 100 s of this time.
    """
    repeat: Annotated[int, Field(strict=True, ge=1, le=10_000)] = 1
    """How many times to send the request that meets the first fault, in order to drain a pool. With more than 1, the
    checks judge only whether the service works again.
    """

    @pydantic.model_validator(mode="before")
    @classmethod
    def _from_name(cls, value: object) -> object:
        return {"file": value} if isinstance(value, str) else value


class WorkloadEntry(Section):
    """The clients of a system. They perform random operations, or an explicit list of operations."""

    system: str | None = None
    """The system that the clients use. By default, the first system."""
    clients: Annotated[int, Field(strict=True, ge=1, le=10_000)] = 4
    """The number of clients. Each client waits for a reply before it starts its next operation."""
    rate: Rate = 50_000
    """The combined operation rate of all clients. The actual rate is lower, because clients wait for replies."""
    keys: Annotated[int, Field(strict=True, ge=1, le=100_000)] = 3
    """The number of keys: k0, k1, ..."""
    mix: dict[str, Annotated[int, Field(strict=True, ge=0, le=1_000_000)]] = {}
    """The relative weight of each operation, such as ``{get: 3, put: 1}``. By default, all operations have equal
    weight.
    """
    timeout: Duration = 1 * SECOND
    """How long a client waits for an answer."""
    operations: tuple[dict[str, object], ...] | None = None
    """An explicit list of operations to perform instead of random ones, such as
    ``[{at: 1s, client: c1, put: [x, v]}]``.
    """
    requests: RequestsEntry | None = None
    """Recorded HTTP requests to send instead of using a client class. They add their own checks, and ``timeout`` is
    then 60 s.
    """
    until: Duration | None = None
    """Clients start no operation after this time, so that new requests cannot hide a request that is stuck."""
    surge: Annotated[int, Field(strict=True, ge=1, le=1000)] = 1
    """A factor by which ``rate`` is multiplied until the settle phase begins."""
    phases: tuple[PhaseEntry, ...] = ()
    """Periods without writes, or with a different rate: ``[{at: 5s, for: 2s, reads: true}]``."""


class When(Section):
    """When a fault fires, and how long it lasts. Each fault needs one of ``at``, ``every`` and ``after``."""

    id: str | None = None
    """The fault's name in outputs, which also seeds its random choices. By default it is a hash of the entry."""
    at: Duration | None = None
    """Fire at this time."""
    every: Every | None = None
    """Fire at this interval: a duration, a range or a distribution."""
    after: AwaitedField | None = None
    """Fire when this event is emitted: an event name, or ``{event: BecameLeader, node: n2}``.

    For a real program, the trigger can also be a line of output, ``{output: ready}``, a file system call,
    ``{call: fsync, file: "*.wal", nth: 3}``, a request that the program sends,
    ``{request: COMMIT, node: web/n1, to: db/n1}``, or the ``reply`` to such a request. Calls, requests and replies are
    counted from the time ``from``.
    """
    for_: DurationRange | None = Field(None, alias="for")
    """Heal after this duration or range. By default the fault lasts until the settle phase."""
    times: Annotated[int, Field(strict=True, ge=1, le=10_000)] | None = None
    """The maximum number of times that the fault fires. The default is once with ``after``, and unlimited with
    ``every``.
    """
    if_none: Literal["skip", "wait", "merge"] = "skip"
    """What to do if the fault finds no target. ``skip`` skips the fault. ``wait`` retries every 100 ms, or at each
    ``step``.

    ``merge`` is like ``wait``, but if an identical fault is already waiting, the two are merged into one fault.
    """
    aim: AimField | None = None
    """Starting at the fault's scheduled time, wait up to this long for any event, and then target the server that
    emitted the event.
    """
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
    """Each seed chooses its own fault kinds, fault rate, run duration and load. Giving only ``also``, ``keep`` or
    ``except`` implies ``auto``.
    """
    except_: tuple[str, ...] = Field((), alias="except")
    """Kinds of fault to leave out, such as `duplicate` or `clock-freeze`."""
    also: tuple[str, ...] = ()
    """Additional fault kinds for ``auto``, such as ``wipe`` or ``bit-rot``."""
    keep: tuple[Literal["duration", "clients", "keys", "mix", "surge", "phases", "boot_seed", "cpus"], ...] = ()
    """Settings that ``auto`` must not change."""
    episodes: pydantic.StrictBool = False
    """Whether ``auto`` uses, in most seeds, scripted sequences of faults and load that are known to expose bugs in
    services and protocols.
    """
    fitted: pydantic.StrictBool = False
    """Whether ``auto`` adapts its faults to real programs. A fault then waits for a target instead of being skipped,
    and your own models that run programs are treated as real programs.
    """
    elections: pydantic.StrictBool = False
    """Whether ``episodes`` force leader changes in clusters of real programs. In some seeds, a cluster also loses one
    server permanently.
    """
    requests: pydantic.StrictBool = False
    """`auto` adds `http` faults for services and external systems, and `oom` for systems with a memory limit."""
    at_calls: Probability = 0
    """The fraction of the crashes of ``auto`` that hit a real program immediately after a file system call. Rare calls
    are preferred.
    """
    stalls: Probability = 0
    """The fraction of seeds in which ``auto`` also stalls threads of Linux programs. In half of those seeds, the
    programs see two CPUs.
    """
    every: Every = Constant(1 * SECOND)
    """The interval between faults: a duration, a range or a distribution."""
    for_: DurationRange = Field(Range(1 * SECOND, 5 * SECOND), alias="for")
    """The range of fault durations."""
    kinds: dict[str, Annotated[int, Field(strict=True, ge=1, le=1_000_000)]] = {}
    """The weight of each fault, such as `{crash: 2, partition: 1}`."""
    max_down: MaxDown = None
    """The maximum number of servers that may be down or partitioned away at the same time. The default is a minority,
    or no limit with ``auto``.
    """
    swarm: pydantic.StrictBool = False
    """Each seed uses a subset of the kinds, its own rate of faults, and its own `parameters`."""
    parameters: dict[str, dict[str, Annotated[list[object], Field(min_length=1)]]] = {}
    """Candidate values for model parameters. Each seed picks one value for each parameter:
    ``{kv: {snapshot_every: [0, 20, 200]}}``.
    """
    start: Duration = 0
    """No random fault is injected before this time."""
    aimed: Probability = 0
    """The fraction of faults that hit a server immediately after it emits an event. Half of these faults are followed
    by a second fault.
    """
    wide: pydantic.StrictBool = False
    """Whether to draw log-uniform durations, rare fault variants and extreme values. One fault in twelve then lasts
    until the settle phase.
    """
    stragglers: Probability = 0
    """The fraction of seeds in which the ``straggle`` fault delays individual messages, by up to the upper bound of
    ``for``.
    """
    choose: dict[str, Annotated[list[object], Field(min_length=1)]] = {}
    """Candidate values for any scenario key, given by its dotted path. Each seed picks one value for each key:
    ``{systems.kv.nodes: [2, 3, 5]}``.
    """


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
    """A change of seed during a run.

    After the time ``at``, latencies, message losses, the order of events and the actors' random numbers also depend on
    ``seed``. The run is unchanged up to that time. The planned fault times still come from the run's original seed.
    """

    at: Duration
    """The time at which the new seed takes effect."""
    seed: Annotated[int, Field(strict=True, ge=0, lt=2**63)]
    """The new seed."""


class Limits(Section):
    """Limits at which a run stops with the verdict unknown."""

    events: Annotated[int, Field(strict=True, ge=1)] = 5_000_000
    """The maximum number of events that the simulator processes."""
    start: Duration = 120 * SECOND
    """How long real programs may take to become ready, with `count_from: ready`."""
    verify: Duration = 120 * SECOND
    """How long a client's method `verify` may take."""
    storm: Annotated[int, Field(strict=True, ge=1)] | None = None
    """The maximum number of messages that real programs may send within 5 s while the clients start almost no
    operations. This limit detects message storms.
    """
    busy: Duration = 60 * SECOND
    """The maximum real CPU time that a ``command`` node may use for one simulated second in which it is never idle."""


class RecoveryEntry(Section):
    """The recovery check. After all faults are healed, real programs must become ready and serve operations again."""

    required: pydantic.StrictBool = True
    """Whether the run waits for recovery and checks it."""
    within: Duration = 300 * SECOND
    """How long the run may continue beyond its ``duration`` while it waits for recovery. At least three times the
    workload's ``timeout`` is always allowed.
    """
    wait: Literal["before-verify", "after-verify"] = "after-verify"
    """Whether the run waits for recovery before or after the client's ``verify``. A wait after ``verify`` is reported
    only if it finds a problem, and never affects the fingerprint.
    """
    back_off: pydantic.StrictBool = False
    """Whether to reduce the cost of waiting for a system that does not recover. Probes and restarts then become less
    and less frequent, and the wait ends early if a server can never start.
    """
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
    """The assertion, test or error message, exactly as it appears in the printed entry."""
    reason: Annotated[str, Field(coerce_numbers_to_str=True), AfterValidator(_given_reason)]
    """Why the failure is accepted, such as a link to its ticket."""


def _as_date(value: object) -> datetime.date:
    with suppress(ValueError):
        if 1971 <= (day := datetime.date.fromisoformat(str(value))).year <= 2200:
            return day
    raise ValueError(f"expected a day from 1971 to 2200, such as 2027-03-01, found {value!r}")


_ALREADY_VALIDATED = PlainValidator(lambda entries: tuple(entries))
"""Accepts entries unchecked. The loader has validated them one by one, to report each error at its position."""


NAME_LETTERS = "A-Za-z0-9\u00c0-\u167f\u1681-\u1fff\u2c00-\u2dff\u3005-\ud7ff\uf900-\ufdff\ufe70-\ufefc\uff10-\uffdc"
NAME = f"^[{NAME_LETTERS}][{NAME_LETTERS}_.-]*$"
"""A scenario name: letters of any alphabet, digits, and punctuation that is safe in shells and paths.

The pattern uses literal character ranges, because regex dialects share no other syntax for Unicode letters.
"""


class Scenario(Section):
    """A validated scenario. Times are in ns, probabilities in parts per billion, and rates per 1,000 s."""

    version: Literal[1, 2, 3]
    """The version of the scenario format. All versions accept the same keys, but later versions have better defaults
    for some keys.
    """
    name: Annotated[str, Field(pattern=NAME)]
    """The scenario's name in outputs, and its folder below `runs`. The default is the name of its file."""
    about: str = ""
    """One line for `sim list`."""
    seed: Annotated[int, Field(strict=True, ge=0, lt=2**63)] = 1
    """The seed of `sim run`, unless `--seed` gives another."""
    duration: Duration
    """The simulated duration of the run, including the settle phase.

    With ``settle: auto``, it is only the time in which faults occur, and 10 s by default.
    """
    settle: Duration = 0
    """The length of the settle phase: the end of the run, in which all faults are healed.

    ``auto`` appends to ``duration`` the time that the checks need, and at least 5 s.
    """
    count_from: Literal["boot", "ready"] = "boot"
    """When the scenario's clock starts, and with it the faults and the clients: immediately (``boot``), or when all
    real programs are ready (``ready``).

    With ``boot``, faults can hit a program during its first start.
    """
    first_start: Literal["every-run", "once"] = "every-run"
    """With ``once`` and ``count_from: ready``, containers initialise their volumes and run their jobs before the run
    begins.

    That first start does not depend on the seed, and the resulting disks are cached.
    """
    date: Annotated[datetime.date, BeforeValidator(_as_date)] = datetime.date(2026, 1, 1)
    """The date that real programs see. They boot at 00:00 UTC on this day."""
    compose: ComposeEntry | None = None
    """A Compose file, whose services become systems. An entry under ``systems`` with the name of a service modifies
    that service, or replaces it if the entry has its own ``model``.
    """
    systems: Annotated[dict[str, SystemEntry], Field(min_length=1)]
    """The systems by name. They share the network and the faults."""
    roles_from: Literal["dependencies", "software"] = "dependencies"
    """How the ``role`` of a system is inferred. Jobs, server recipes and a cluster that is the only system are
    recognised in both modes.

    With ``dependencies``, a system is a store if another system depends on it. With ``software``, well-known databases
    and brokers are stores, ``https`` stubs are external, and all other programs are services.
    """
    jobs_start: Literal["boot", "ready"] = "boot"
    """The start time of a job that no system depends on. With ``ready``, such a job starts last and runs while faults
    are injected.
    """
    network: NetworkEntry = NetworkEntry()
    """The network's behaviour without faults."""
    lookups: Literal["ordered", "shuffled"] = "ordered"
    """The order in which DNS lookups return a system's addresses to real programs. Most programs connect to the first
    address that responds.
    """
    machines: MachinesEntry = MachinesEntry()
    """The disks and clocks of the servers."""
    workload: tuple[WorkloadEntry, ...] = ()
    """The clients: one entry, or a list of them."""
    restarted_clients: Literal["start-over", "resume"] = "start-over"
    """What a client does after a restart. With ``start-over``, it repeats its listed ``operations``, and a model's
    client also reuses its generated values. With ``resume``, it repeats no operation or value.
    """
    tests: TestsEntry | None = None
    """Test commands whose exit statuses and assertions determine the verdict. ``{}`` runs the test templates."""
    faults: Annotated[tuple[FaultEntry, ...], _ALREADY_VALIDATED] = ()
    """The faults to inject, each with its timing."""
    nemesis: Annotated[Nemesis | None, BeforeValidator(expand_nemesis)] = None
    """Random faults, which are generated from the seed."""
    checks: Annotated[tuple[CheckEntry, ...], _ALREADY_VALIDATED] = ()
    """The checks to run, besides those of the models."""
    expect: Expect = "pass"
    """The outcome that gives exit status 0: `pass`, `fail` or `{violates: CHECK}`."""
    known: tuple[KnownFailure, ...] = ()
    """Known failures, which do not affect the exit status. Any other failure still does."""
    vary: dict[str, Values] = {}
    """Values by dotted path. A sweep runs every combination: `{network.loss: [0%, 5%]}`."""
    limits: Limits = Limits()
    """Limits at which a run stops with the verdict unknown."""
    recovery: RecoveryEntry = RecoveryEntry()
    """The check that real programs recover after all faults are healed."""
    accept_refusals: tuple[Annotated[str, Field(min_length=1)], ...] = ()
    """Unsupported system calls whose failure you have judged harmless, such as ``[io_setup]``. Normally, a call that
    the simulator refuses makes the verdict unknown.
    """
    stop: Literal["end", "violation"] = "end"
    """Whether to run to the end, or to stop when an invariant is violated."""
    boot_seed: Annotated[int, Field(strict=True, ge=0, lt=2**63)] | None = None
    """The seed for the boot phase, before the scenario's clock starts. Runs with the same boot seed can start from one
    snapshot.
    """
    seeds_per_boot: Annotated[int, Field(strict=True, ge=1)] = 1
    """The number of consecutive seeds that share one ``boot_seed``. This applies only if all systems are real programs
    and ``count_from`` is ``ready``.
    """
    reseed: tuple[Reseed, ...] = ()
    """Times at which the run continues with a different seed. The debugger writes these entries."""


WHEN_KEYS = tuple(field.alias or name for name, field in When.model_fields.items())
"""The timing keys of a fault entry, such as `at` and `for`. Its remaining key names the fault."""
