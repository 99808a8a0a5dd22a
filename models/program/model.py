"""Defines the models that run a user's unmodified Python service: a key-value store, queue, set, lists or locks."""

import importlib.util
import os
import re
import shlex
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from difflib import get_close_matches
from functools import partial
from typing import Annotated, Literal
from urllib.parse import urlsplit

from pydantic import AfterValidator, BeforeValidator, Field, ValidationInfo, field_validator

from sim import SECOND, Check, Model, Parameters, RunRecord, System, Verdict
from sim.invariants import NO_CLIENTS, nothing_judged
from sim.parameters import Duration, Size
from sim.programs import (
    Assertions,
    Bind,
    Command,
    ContainerOptions,
    Probe,
    Verify,
    client_verbs,
    command_problems,
    find_env_file,
    leader_by_output,
    put_command,
    read_client_class,
    read_env_files,
    scenario_folders,
    signal_number,
    writable_path_problem,
)
from sim.programs import put as install_program

_ENTRY_POINT = re.compile(r"[\w.]+(:[\w.]+)?")
_MEMORY_BYTES_MIN = 6 << 20
_MODEL_BY_SPEC = {
    "kv": "program",
    "queue": "models.program:QUEUE",
    "set": "models.program:SET",
    "kv-append": "models.program:LISTS",
    "lock": "models.program:LOCK",
}


def _as_text(value: object) -> object:
    """Let a scenario write `PORT: 8000` and `DEBUG: true` without quotes."""
    return str(value).lower() if isinstance(value, (bool, int, float)) else value


Text = Annotated[str, BeforeValidator(_as_text)]
Words = Annotated[
    tuple[Text, ...], BeforeValidator(lambda value: shlex.split(value) if isinstance(value, str) else value)
]
"""A program and its arguments: a list, or one line that is split as a shell would split it."""


def _enough_memory(size: int) -> int:
    if size < _MEMORY_BYTES_MIN:
        raise ValueError(f"expected at least 6MiB, as Docker does, found {size:,} bytes")
    return size


MemoryLimit = Annotated[Size, AfterValidator(_enough_memory)]


class ReadyProbe(Parameters):
    """A readiness probe, which is repeated on the node until it succeeds. Give one of `http`, `command` and `after`."""

    http: str = ""
    """A URL. The probe succeeds when a GET request to it returns a status of 2xx or 3xx."""
    command: Words = ()
    """A program with its arguments. The probe succeeds when the program exits with status 0."""
    after: Literal["", "start", "listen"] = ""
    """Do not probe. The program counts as ready once it has started, or once it listens on any port that other nodes
    can reach.
    """
    interval: Duration = 0
    """The delay before each probe. By default the delay starts at 100 ms and increases."""
    timeout: Duration = 10 * SECOND
    """The time limit for one probe."""

    def as_probe(self) -> Probe:
        return Probe(
            http=self.http, command=self.command, after=self.after, interval_ns=self.interval, timeout_ns=self.timeout
        )


def _sign_of_readiness(value: object) -> object:
    """Validate `ready` here, so that a mistake produces one message instead of one for each accepted form."""
    if isinstance(value, dict) and len(value.keys() & {"http", "command", "after"}) == 1:
        with suppress(ValueError):
            probe = ReadyProbe.model_validate(value)
            url = urlsplit(re.sub(r"{[\w:.-]+}", "1", probe.http))
            if probe.command or probe.after or (url.scheme == "http" and url.hostname and url.port != 0):
                return probe
    elif value is None or isinstance(value, str | ReadyProbe) or (type(value) is int and 0 < value <= 65_535):
        return value
    forms = "`{http: http://localhost:8000/}` or `{command: pg_isready}`"
    expected = forms if isinstance(value, dict) else "a port from 1 to 65535 or a text"
    raise ValueError(f"expected {expected}, found {value!r}")


def _readable_env_files(names: tuple[str, ...]) -> tuple[str, ...]:
    read_env_files(names, scenario_folders(), has_addresses=False)
    return names


def _writable_path(path: str, info: ValidationInfo) -> str:
    path = path.rstrip("/") or path
    if problem := writable_path_problem(path, in_container=info.data.get("container") != ""):
        raise ValueError(problem)
    return path


Paths = Annotated[
    tuple[Annotated[str, AfterValidator(_writable_path)], ...],
    BeforeValidator(lambda value: [value] if isinstance(value, str) else value),
]


class BindEntry(Parameters):
    """The initial content of a path in a container. The short form is `SOURCE:TARGET` or `SOURCE:TARGET:ro`."""

    target: Annotated[str, AfterValidator(_writable_path)]
    """The path in the container."""
    source: str = ""
    """A file or directory, relative to the scenario file. The container modifies only its own copy."""
    text: str = ""
    """The content of the file, as an alternative to `source`."""
    read_only: bool = False
    """Whether the path is read-only."""
    owner: tuple[Annotated[int, Field(ge=0, lt=1 << 31)], Annotated[int, Field(ge=0, lt=1 << 31)]] | None = None
    """The user id and group id of the owner. By default the path belongs to whichever user accesses it."""
    mode: Annotated[int, Field(ge=0, le=0o7777)] | None = None
    """The permission bits, such as `0o400`."""
    from_job: Annotated[str, Field(pattern=r"^([^:]+:/.*)?$")] = ""
    """A directory that a container job has produced, written as `SYSTEM:PATH`. This is an alternative to `source`. The
    job must be listed in `depends_on`.
    """


def _long_bind(value: object) -> object:
    if not isinstance(value, str):
        return value
    if (found := re.fullmatch(r"([^:]+):([^:]+)(?::(ro|rw))?", value)) is None:
        raise ValueError(f"expected SOURCE:TARGET or SOURCE:TARGET:ro, found {value!r}")
    if not any(os.path.exists(os.path.join(folder, found[1])) for folder in scenario_folders()):
        raise ValueError(f"there is no {found[1]!r} beside the scenario")
    return {"source": found[1], "target": found[2], "read_only": found[3] == "ro"}


def _pattern(text: str) -> str:
    try:
        re.compile(text)
    except re.error as error:
        raise ValueError(f"expected a regular expression, found {text!r}: {error}") from None
    return text


class LeaderLines(Parameters):
    """Regular expressions that detect leader changes in the lines of a server's output."""

    begins: Annotated[str, Field(min_length=1), AfterValidator(_pattern)]
    """Matches the line that a server prints when it becomes the leader."""
    ends: Annotated[str, Field(min_length=1), AfterValidator(_pattern)] = "(?!)"
    """Matches the line that a server prints when it steps down. Without this pattern, a server counts as the leader
    until it stops or another server becomes the leader.
    """


def _known_signal(name: str) -> str:
    signal_number(name)
    return name


class Settings(Parameters):
    """The program that runs on each server: `main`, `command` or `container`.

    In `arguments` and `environment`, {name}, {index} and {peers} expand to the host name, the server's index and the
    other servers.

    `preempt` applies only to `main`. `files` and the parameters listed after it do not apply to `main`. `entrypoint`
    and the parameters listed after it require a `container`. `image`, `setup` and `mounts` cannot be used with a
    `container`.
    """

    main: str = ""
    """A Python module, or `module:name` of a function, a coroutine function or an ASGI or WSGI application."""
    command: Words = ()
    """Any Linux program with its arguments, as a list or as one line. The line is not interpreted by a shell."""
    container: str = ""
    """A container image: its name, or the path of an OCI layout or an archive. If `command` is also given, it replaces
    the image's command.
    """
    client: str = ""
    """The client, as `module:name` of a Python class with one method for each operation of the workload."""
    arguments: tuple[Text, ...] = ()
    """The arguments of `main`, or additional arguments of `command`."""
    environment: dict[str, Text] = {}
    """Additional environment variables. The client receives them too, except for paths in a container."""
    env_file: Annotated[
        tuple[str, ...],
        BeforeValidator(lambda value: [value] if isinstance(value, str) else value),
        AfterValidator(_readable_env_files),
    ] = ()
    """Files of `NAME=value` lines, relative to the scenario file. Variables in `environment` take precedence."""
    client_as: Literal["main", "command"] = "main"
    """How the client runs: as a Python program (`main`), or under the simulated Linux kernel (`command`). `command` is
    slower, but psycopg and other libraries with C code need it.
    """
    job: bool = False
    """Whether the program runs to completion once, like a database migration. A job is retried until it exits with
    status 0, and then counts as ready.
    """
    supervisor: Literal["on-failure", "always", "never"] = "on-failure"
    """The restart policy for a program that has exited."""
    names: Literal["journaled", "strict"] = "journaled"
    """When the name of a new file becomes durable: after a sync of the file (`journaled`), or only after a sync of its
    directory (`strict`).
    """
    preempt: Literal["waits", "calls", "lines"] = "calls"
    """Where a thread switch can happen. `waits`: only where a thread blocks. `calls`: also at locks, file operations,
    SQL statements and sends. `lines`: also between lines of Python code.
    """
    spec: str = ""
    """If given, it must name the data type that the chosen model checks, such as `kv` or `queue`."""
    depends_on: Words = ()
    """The systems that must have become ready before these servers start."""
    files: dict[str, Text] = {}
    """Initial files, as a mapping from path to content. A path is relative to `/data`, or lies in one of `volumes`. The
    files are written after `image` and `setup` have been applied.
    """
    image: str = ""
    """A directory (not a container image), relative to the scenario file. The disk starts as a copy of this directory,
    and does so again after a wipe.
    """
    setup: Words = ()
    """A command that prepares the disk before the first start, such as `initdb`."""
    ready: Annotated[int | str | ReadyProbe | None, BeforeValidator(_sign_of_readiness)] = None
    """How to detect that the program is ready for requests: a port that it listens on, a text that it prints, an
    `http://` URL, or `{command: ...}`.
    """
    volumes: Paths = ()
    """Additional paths that are stored on the simulated disk, like `/data`."""
    tmpfs: Paths = ()
    """Additional writable paths that are stored in memory, like `/tmp`."""
    stdin: Text | None = None
    """The text that the program reads from standard input."""
    mounts: Words = ()
    """Additional host directories that the program may read. They appear under the same paths as on the host."""
    cpus: Annotated[int, Field(ge=1, le=64)] = 1
    """The number of processors that the program sees."""
    memory: MemoryLimit | None = None
    """The memory limit that the program sees in /proc and its cgroup. Only the fault `oom` enforces it."""
    strace: bool = False
    """Whether to record every system call in the trace and the output. This changes the fingerprint."""
    leader: Annotated[
        LeaderLines | None, BeforeValidator(lambda value: {"begins": value} if isinstance(value, str) else value)
    ] = None
    """A pattern for the line that a server prints when it wins an election. With it, faults can target `leader`, and
    the system is expected to work with only a majority of its servers.
    """
    starts_after: Words = ()
    """The systems that must have started before these servers do. They need not be ready."""
    stop_signal: Annotated[Text, AfterValidator(_known_signal)] = ""
    """The signal that a `deploy` fault sends to stop the program.
    The default is the image's stop signal, or SIGTERM.
    """
    stop_grace: Duration | None = None
    """How long a `deploy` fault waits after the stop signal before it kills the program.
    Overrides the fault's `grace`.
    """
    entrypoint: Words | None = None
    """Replaces the image's entrypoint, and drops the image's command."""
    user: Text = ""
    """Replaces the image's user: `NAME`, `ID` or `USER:GROUP`."""
    workdir: str = ""
    """Replaces the image's working directory. The paths in `files` are relative to this directory."""
    hostname: Annotated[str, Field(max_length=64)] = ""
    """The host name that programs inside the container see."""
    binds: tuple[Annotated[BindEntry, BeforeValidator(_long_bind)], ...] = ()
    """Host files and directories to mount in the container, as in `[./site:/srv/site:ro]`."""
    read_only: bool = False
    """Whether only volumes, binds and `tmpfs` are writable."""
    init: bool = False
    """Whether an init process runs as pid 1. Otherwise the program itself is pid 1, and receives only the signals for
    which it has installed a handler.
    """

    @field_validator("entrypoint", "user", "workdir", "hostname", "binds", "read_only", "init")
    @classmethod
    def _needs_a_container(cls, value: object, info: ValidationInfo) -> object:
        """Validate this per field, so that the error is reported together with those for other Compose keys."""
        if value and info.data.get("container") == "":
            raise ValueError("this applies only to a program that is given as `container`")
        return value

    @property
    def runs_on_linux(self) -> bool:
        return bool(self.command or self.container)

    def variables(self, folders: Sequence[str]) -> dict[str, str]:
        return read_env_files(self.env_file, folders, has_addresses=self.runs_on_linux) | self.environment

    def as_command(self, folders: Sequence[str] = ()) -> Command:
        ready = self.ready
        options = ContainerOptions(
            entrypoint=self.entrypoint,
            user=self.user,
            workdir=self.workdir,
            hostname=self.hostname,
            binds=tuple(Bind(**dict(entry)) for entry in self.binds),
            read_only=self.read_only,
            init=self.init,
        )
        return Command(
            (*self.command, *self.arguments),
            environment=self.variables(folders or scenario_folders()),
            files=self.files,
            image=self.image,
            setup=self.setup,
            ready=ready.as_probe() if isinstance(ready, ReadyProbe) else ready,
            depends_on=self.depends_on,
            mounts=self.mounts,
            supervisor=self.supervisor,
            strict_names=self.names == "strict",
            cpus=self.cpus,
            memory_bytes=self.memory,
            strace=self.strace,
            job=self.job,
            volumes=self.volumes,
            tmpfs=self.tmpfs,
            stdin=self.stdin,
            container=self.container,
            container_options=options if self.container else None,
            starts_after=self.starts_after,
            leader=None if self.leader is None else (self.leader.begins, self.leader.ends),
            stop_signal=self.stop_signal,
            stop_grace_ns=self.stop_grace,
        )


_ONLY_FOR = {
    ("main",): "preempt",
    ("command",): "image setup mounts",
    ("command", "container"): """files ready volumes tmpfs stdin cpus memory strace leader starts_after stop_signal
        stop_grace""",
}
"""The parameters that apply only to some kinds of program."""


def build(system: System) -> None:
    settings = system.parameters
    assert isinstance(settings, Settings)
    system.inputs.append(lambda: [find_env_file(name, system.folders) for name in settings.env_file])
    if settings.runs_on_linux:
        put_command(system, settings.as_command(system.folders), settings.client, client_as=settings.client_as)
        return
    install_program(
        system, settings.main, settings.client, arguments=settings.arguments,
        environment=settings.variables(system.folders), supervisor=settings.supervisor,
        strict_names=settings.names == "strict", preempt=settings.preempt, depends_on=settings.depends_on,
        job=settings.job, client_as=settings.client_as,
    )  # fmt: skip


class SomeOperationSucceeds(Check):
    """Requires one successful operation, because a history without any would pass every consistency check."""

    name = "answers"

    def conclude(self, record: RunRecord) -> Verdict:
        total, succeeded = len(record.history), record.history.count("ok")
        if not succeeded and not record.clients:
            return replace(nothing_judged(self.name, "there are no clients"), variant=NO_CLIENTS)
        if succeeded:
            return Verdict(self.name, "pass", f"{succeeded} of {total} operations succeeded")
        return Verdict(
            self.name, "unknown", f"none of {total} operations succeeded; `sim run -v` shows what clients print"
        )


def validate(parameters: Parameters, servers: int, spec: str = "kv") -> Iterator[tuple[str, str]]:  # noqa: ARG001
    """Yield (parameter, message) for each mistake that can be found without running the program."""
    assert isinstance(parameters, Settings)
    if parameters.spec not in ("", spec):
        choices = ", ".join(f"`model: {model}` for {kind}" for kind, model in _MODEL_BY_SPEC.items())
        yield "spec", f"this model checks {spec!r}, not {parameters.spec!r}; use {choices}"
    if bool(parameters.main) == parameters.runs_on_linux:
        found = "both" if parameters.main else "neither"
        key = "main" if "main" in parameters.model_fields_set else "command"
        other = "`container` (an image)" if parameters.container else "`command` (any Linux program)"
        yield key, f"expected either `main` (a Python program) or {other}, found {found}"
    elif parameters.runs_on_linux:
        yield from command_problems(parameters.as_command())
    if parameters.job and "supervisor" in parameters.model_fields_set:
        yield "supervisor", "a job is restarted until it has ended with status 0; remove one of `job` and `supervisor`"
    yield from _misplaced(parameters)
    for name, entry_point in (("main", parameters.main), ("client", parameters.client)):
        package = entry_point.partition(":")[0].partition(".")[0]
        if entry_point and not _ENTRY_POINT.fullmatch(entry_point):
            yield name, f"expected module:name, found {entry_point!r}"
        elif entry_point and importlib.util.find_spec(package) is None:
            yield name, f"there is no module {package!r} on the path; run from its directory, or install it"
        elif entry_point and name == "client" and (problem := _misspelt_hook(entry_point)):
            yield name, problem


def _misplaced(parameters: Settings) -> Iterator[tuple[str, str]]:
    own = "container" if parameters.container else "command" if parameters.command else "main"
    for kinds, names in _ONLY_FOR.items():
        for name in sorted(parameters.model_fields_set.intersection(names.split())) if own not in kinds else ():
            yield name, f"this applies only to a program that is given as `{'` or `'.join(kinds)}`"
    if own == "container" and parameters.arguments and not parameters.command:
        yield "arguments", "these would replace the image's command; write the whole `command`"


def _misspelt_hook(client: str) -> str:
    """Report a method whose name looks like a misspelt hook. The client of a data type may have such helpers."""
    found = read_client_class(client)
    usual = {verb for model in (MODEL, QUEUE, SET, LISTS, LOCK) for verb in model.verbs}
    if found.may_have_more or not usual.isdisjoint({*found.verbs, *found.assigned}):
        return ""
    if found.has_helper_verify:
        return "its method `verify` would never be called; expected `def verify(self, history)`"
    # Only a slip of one letter is certain. `verify_totals`, or the `draw_` of a shared base, gets a note in the run.
    return found.misspelt if get_close_matches("verify", [*map(str.lower, found.verbs)], cutoff=0.82) else ""


MODEL = Model(
    name="program",
    example_parameters={"main": "my_server:main", "client": "my_server:Client"},
    about="a real program, unmodified",
    build=build,
    parameters=Settings,
    spec="kv",
    verbs={"get": 0, "put": 1},  # operation -> number of arguments besides the key
    verbs_of=lambda settings, usual: client_verbs(settings.client, usual),
    checks={
        SomeOperationSucceeds.name: lambda _: SomeOperationSucceeds(),
        Verify.name: lambda system: Verify(system.parameters.client),
        Assertions.name: lambda _: Assertions(),
    },
    validate=validate,
    runs="programs",
    further_roles=lambda given: {"leader": leader_by_output} if given.get("leader") else {},
    needs_only_majority=lambda given: bool(given.get("leader")),
)


def _variant(spec: str, **verbs: int) -> Model:
    return replace(MODEL, name=f"program ({spec})", spec=spec, verbs=verbs, validate=partial(validate, spec=spec))


QUEUE = _variant("queue", enqueue=1, dequeue=0)
SET = _variant("set", add=1, read=0)
LISTS = _variant("kv-append", append=1, get=0)
LOCK = _variant("lock", acquire=0, release=0)
