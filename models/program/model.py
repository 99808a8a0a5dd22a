"""Defines the models that run a user's unmodified Python service: a key-value store, queue, set, lists or locks."""

import importlib.util
import re
import shlex
from collections.abc import Iterator
from dataclasses import replace
from difflib import get_close_matches
from functools import partial
from typing import Annotated, Literal

from pydantic import BeforeValidator, Field

from sim import Check, Model, Parameters, RunRecord, System, Verdict
from sim.invariants import nothing_judged
from sim.programs import Assertions, Command, Verify, client_verbs, command_problems, put_command, read_client_class
from sim.programs import put as install_program

_ENTRY_POINT = re.compile(r"[\w.]+(:[\w.]+)?")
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


def _port_or_text(value: object) -> object:
    if value is None or isinstance(value, str) or (type(value) is int and 0 < value <= 65_535):
        return value
    raise ValueError(f"expected a port from 1 to 65535 or a text, found {value!r}")


Text = Annotated[str, BeforeValidator(_as_text)]
Words = Annotated[
    tuple[Text, ...], BeforeValidator(lambda value: shlex.split(value) if isinstance(value, str) else value)
]
"""A program and its arguments: a list, or one line that is split as a shell would split it."""


class Settings(Parameters):
    """The program that runs on each server: either `main` or `command`.

    In `arguments` and `environment`, {name}, {index} and {peers} expand to the host name, the server's index and the
    other servers. `preempt` applies only to `main`, and the parameters from `files` on only to `command`.
    """

    main: str = ""
    """A Python module, or `module:name` of a function, a coroutine function or an ASGI or WSGI application."""
    command: Words = ()
    """Any Linux program with its arguments, as a list or one line. No shell reads it."""
    client: str = ""
    """`module:name` of a Python class with one method for each verb of the workload."""
    arguments: tuple[Text, ...] = ()
    """The arguments of `main`, or further ones of `command`."""
    environment: dict[str, Text] = {}
    """Further environment variables, which the client gets too."""
    supervisor: Literal["on-failure", "always", "never"] = "on-failure"
    """When a program that has exited is started again."""
    names: Literal["journaled", "strict"] = "journaled"
    """A new file's name is durable after a sync of the file (`journaled`), or only of its directory (`strict`)."""
    preempt: Literal["waits", "calls", "lines"] = "calls"
    """Where threads switch: where they wait, also at locks, file calls, SQL and sends, or also between lines."""
    spec: str = ""
    """If given, it must name the data type that the chosen model checks, such as `kv` or `queue`."""
    depends_on: Words = ()
    """The systems that must have been ready before these servers start."""
    files: dict[str, Text] = {}
    """Names below `/data`, each with its text. They are written after `image` and `setup`."""
    image: str = ""
    """A folder beside the scenario. The disk starts as a copy of it, also after a wipe."""
    setup: Words = ()
    """A command that prepares the disk before the first start, such as `initdb`."""
    ready: Annotated[int | str | None, BeforeValidator(_port_or_text)] = None
    """The port on which the program listens, or a text that it prints, when it can take requests."""
    mounts: Words = ()
    """Further folders of the host that the program may read, at their own paths."""
    cpus: Annotated[int, Field(ge=1, le=64)] = 1
    """The number of processors that the program sees."""
    strace: bool = False
    """Whether to record every system call in the trace and the output. This changes the fingerprint."""

    def as_command(self) -> Command:
        return Command(
            (*self.command, *self.arguments), self.environment, self.files, self.image, self.setup, self.ready,
            self.depends_on, self.mounts, self.supervisor, self.names == "strict", self.cpus, self.strace,
        )  # fmt: skip


_ONLY_FOR_COMMANDS = ("files", "image", "setup", "ready", "mounts", "cpus", "strace")


def build(system: System) -> None:
    settings = system.parameters
    assert isinstance(settings, Settings)
    if settings.command:
        put_command(system, settings.as_command(), settings.client)
        return
    install_program(
        system, settings.main, settings.client, arguments=settings.arguments, environment=settings.environment,
        supervisor=settings.supervisor, strict_names=settings.names == "strict", preempt=settings.preempt,
        depends_on=settings.depends_on,
    )  # fmt: skip


class SomeOperationSucceeds(Check):
    """Requires one successful operation, because a history without any would pass every consistency check."""

    name = "answers"

    def conclude(self, record: RunRecord) -> Verdict:
        total, succeeded = len(record.history), record.history.count("ok")
        if not succeeded and not record.clients:
            return nothing_judged(self.name, "there are no clients")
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
    if bool(parameters.main) == bool(parameters.command):
        found = "both" if parameters.main else "neither"
        key = "main" if "main" in parameters.model_fields_set else "command"
        yield key, f"expected either `main` (a Python program) or `command` (any Linux program), found {found}"
    elif parameters.command:
        yield from command_problems(parameters.as_command())
    for name in sorted(parameters.model_fields_set & set(("preempt",) if parameters.command else _ONLY_FOR_COMMANDS)):
        yield name, f"this applies only to a program that is given as `{'main' if parameters.command else 'command'}`"
    for name, entry_point in (("main", parameters.main), ("client", parameters.client)):
        package = entry_point.partition(":")[0].partition(".")[0]
        if entry_point and not _ENTRY_POINT.fullmatch(entry_point):
            yield name, f"expected module:name, found {entry_point!r}"
        elif entry_point and importlib.util.find_spec(package) is None:
            yield name, f"there is no module {package!r} on the path; run from its directory, or install it"
        elif entry_point and name == "client" and (problem := _misspelt_hook(entry_point)):
            yield name, problem


def _misspelt_hook(client: str) -> str:
    """The client of a data type may have helpers with such names. In any other, they are meant to be hooks."""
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
)


def _variant(spec: str, **verbs: int) -> Model:
    return replace(MODEL, name=f"program ({spec})", spec=spec, verbs=verbs, validate=partial(validate, spec=spec))


QUEUE = _variant("queue", enqueue=1, dequeue=0)
SET = _variant("set", add=1, read=0)
LISTS = _variant("kv-append", append=1, get=0)
LOCK = _variant("lock", acquire=0, release=0)
