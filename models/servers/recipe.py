"""Code that the recipes share: their common parameters, and the function that turns a command into a model."""

import importlib.util
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Annotated, Any, Literal, TypeVar

from pydantic import BeforeValidator, Field

from models.program import MODEL as PROGRAM
from models.program import MemoryLimit
from sim import Model, Parameters, Script, System
from sim.programs import (
    CannotRun,
    Command,
    Verify,
    client_verbs,
    command_problems,
    find_installation,
    installed_in,
    leader_by_output,
    put_command,
    read_client_class,
)

Value = bool | int | float | str


def _one_value(value: object) -> object:
    if not isinstance(value, Value):
        raise ValueError(f"expected a text, a number, true or false, found {'nothing' if value is None else value}")
    return value


class ServerSettings(Parameters):
    """The parameters that every server has."""

    options: dict[str, Annotated[Value, BeforeValidator(_one_value)]] = {}
    """The server's own settings, by name. They override the recipe's."""
    container: str = ""
    """A container image that contains the server, such as `postgres:17`. The recipe configures the server, and does not
    run the image's entrypoint.
    """
    installation: str = ""
    """The directory in which the server is installed, or the name of an installation created by `make more-servers`."""
    client: str = ""
    """`module:name` of a client class to use instead of the recipe's."""
    client_as: Literal["main", "command"] = "main"
    """How the client runs: as a Python program (`main`), or under the simulated Linux kernel (`command`). `command` is
    slower, but psycopg and other libraries with C code need it.
    """
    cpus: Annotated[int, Field(ge=1, le=64)] = 1
    """The number of processors that the server sees."""
    memory: MemoryLimit | None = None
    """The memory limit that the server sees in /proc and its cgroup. Only the fault `oom` enforces it."""
    strace: bool = False
    """Whether to record every system call in the trace and the output. This changes the fingerprint."""


S = TypeVar("S", bound=ServerSettings)
_NOT_FOR_CLIENTS = {*ServerSettings.model_fields, "migrations", "repair_aof"}
_ONLY_IF_SET = {"fence"}  # a further variable would move the stack of a client, and with it old fingerprints


def as_text(value: Value, words: tuple[str, str] = ("false", "true")) -> str:
    """Format an option's value. YAML may parse `yes` or `on` as a boolean; `words` are the server's spellings."""
    return words[value] if isinstance(value, bool) else str(value)


def _with_software(own: Command, chosen: ServerSettings, name: str) -> Command:
    """Take the programs from an image, a folder or PATH."""
    if chosen.container and chosen.installation:
        raise CannotRun("expected either `container` or `installation`, found both")
    if chosen.container:
        return replace(own, container=chosen.container)
    folder = find_installation(chosen.installation, name)
    try:
        return installed_in(folder, own) if folder else own
    except CannotRun:
        if chosen.installation:
            raise
        return own  # ours has MySQL, so MariaDB comes from PATH


@dataclass(frozen=True)
class _Clients:
    """Chooses the client class of a recipe. `name` is `module:name` in the folders `clients` and `admins`.

    The class in `admins` adds an administrator's operations. It is used only if a workload names one of them.
    """

    name: str

    def ordinary(self, chosen: ServerSettings) -> str:
        return chosen.client or f"{__package__}.clients.{self.name}"

    @property
    def admin(self) -> str:
        return f"{__package__}.admins.{self.name}"

    def _admin_verbs(self) -> dict[str, int]:
        usual = read_client_class(f"{__package__}.clients.{self.name}").verbs
        return {verb: count for verb, count in read_client_class(self.admin).verbs.items() if verb not in usual}

    def verbs(self, chosen: ServerSettings, usual: Mapping[str, int]) -> tuple[Mapping[str, int], Mapping[str, int]]:
        return client_verbs(chosen.client, usual) if chosen.client else (usual, {**self._admin_verbs(), **usual})

    def named_admin_verbs(self, chosen: ServerSettings, scripts: Sequence[Script]) -> frozenset[str]:
        if chosen.client:
            return frozenset()
        return frozenset(verb for script in scripts for verb in _verbs_in(script)).intersection(self._admin_verbs())


def _verbs_in(script: Script) -> list[str]:
    return [*script.mix] if script.literal is None else [step.verb for step in script.literal]


def always(_: Mapping[str, object]) -> bool:
    return True


def recipe(
    name: str,
    about: str,
    settings: type[S],
    command: Callable[[S, Sequence[str], int], Command],
    *,
    client: str,
    library: tuple[str, str],
    spec: str | None = "kv",
    verbs: Mapping[str, int] | None = None,
    make_target: str = "servers",
    needs_only_majority: Callable[[Mapping[str, object]], bool] = lambda _: False,
    example_note: str = "",
) -> Model:
    """Create the model of a server.

    `command` takes the parameters, the servers' host names and the index of one of them. `client` is `module:name` in
    the folder `clients`, and `library` is what it imports, with the name under which pip knows it. The client finds
    the host names in the variable SERVERS, and each of the recipe's own parameters in a variable of its name.
    """
    clients = _Clients(client)

    def command_of(chosen: S, hosts: Sequence[str], index: int) -> Command:
        own = replace(command(chosen, hosts, index), cpus=chosen.cpus, strace=chosen.strace, supervisor="always")
        own = replace(own, memory_bytes=chosen.memory)
        return _with_software(own, chosen, name)

    def verify(system: System[Any]) -> Verify:
        return Verify(clients.ordinary(system.parameters) if system.scripts else system.parameters.client)

    def build(system: System[Any]) -> None:
        chosen, hosts = system.parameters, [server.replace("/", "-").lower() for server in system.servers]
        hidden = _NOT_FOR_CLIENTS | (_ONLY_IF_SET - chosen.model_fields_set)
        own = {key.upper(): as_text(value) for key, value in chosen if key not in hidden}
        system.unjudged_verbs = clients.named_admin_verbs(chosen, system.scripts)
        entry_point = clients.admin if system.unjudged_verbs else clients.ordinary(chosen)
        put_command(
            system, partial(command_of, chosen, hosts), entry_point,
            client_environment={"SERVERS": ",".join(hosts), **own}, client_as=chosen.client_as,
        )  # fmt: skip

    def validate(chosen: S, servers: int) -> Iterator[tuple[str, str]]:
        advice = f"install {name} (in a checkout: `make {make_target}`)"
        try:
            problems = [message for _, message in command_problems(command_of(chosen, ["n1"] * servers, 0))]
        except CannotRun as error:
            problems = [str(error)]
        if problems:
            key = "installation" if chosen.installation else "container" if chosen.container else ""
            yield key, problems[0].replace("install it, or give its path", advice)
        elif not chosen.client and importlib.util.find_spec(library[0]) is None:
            yield "", f"the client of `model: {name}` needs a library: pip install {library[1]}"

    return Model(
        name=name,
        about=about,
        build=build,
        parameters=settings,
        spec=spec,
        verbs=verbs or PROGRAM.verbs,
        verbs_of=clients.verbs,
        checks={**PROGRAM.checks, Verify.name: verify},
        roles={"leader": leader_by_output},
        validate=validate,
        runs="programs",
        default_role="store",
        server_software=name,
        needs_only_majority=needs_only_majority,
        example_note=example_note,
    )
