"""Defines `Model`, which tells the simulator how to build a system, which operations it has, and how to check it.

A module declares `MODEL = Model(...)`. In a scenario, `raft` refers to `models.raft.MODEL`, and `pkg.mod:NAME` refers
to a user's model. Installed packages register models in the entry point group `seedstorm.models`.
"""

import importlib
import importlib.util
import os
import pkgutil
import re
import sys
import traceback
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cache, cached_property
from importlib.metadata import entry_points
from pathlib import Path
from types import ModuleType
from typing import Any, Generic, Literal, Protocol, cast, get_args

import pydantic
from typing_extensions import TypeVar

from sim.checks.assumptions import BrokenAssumption
from sim.checks.check import Check, RunRecord
from sim.checks.landmark import Landmark
from sim.deprecation import AliasedDict, aliases_in
from sim.world.actor import Actor
from sim.world.message import Emitted, Event, message_and_event_types, tag_of
from sim.world.own_names import ENGINE_PACKAGE, MODELS_PACKAGE, package_of
from sim.world.script import Script

S = TypeVar("S")

_NOT_USER_CODE = ("<", *(str(Path(file).parent) + os.sep for file in (__file__, importlib.__file__, pydantic.__file__)))
"""Prefixes of the file names to skip in a traceback. "<" matches names such as `<frozen importlib._bootstrap>`."""

_NO_ALIASES: Mapping[str, str] = {}

CURRENT_FOLDERS: list[str] = []
"""The folders near the scenario that is being loaded or run. Parameters are validated before there is a `System`."""

Factory = Callable[[], Actor]
Roles = Mapping[str, Callable[[Mapping[str, Actor]], Iterable[str]]]
Software = Literal["actors", "programs", "python", "maelstrom", "mixed"]
"""What the nodes of a model run: simulated `actors`, only real `programs`, only `python` programs, programs that speak
the protocol of `maelstrom`, or real programs `mixed` with code of the model's own."""
SystemRole = Literal["service", "store", "external", "job"]
_DECLARATIONS: dict[int, tuple[object, Software, SystemRole | None]] = {}
"""By its id, each `build` function with what a model has declared about it."""


class Parameters(pydantic.BaseModel):
    """The base class of a model's parameters. It is frozen and rejects unknown names.

    `sim.parameters` provides field types with units.
    """

    model_config = pydantic.ConfigDict(frozen=True, extra="forbid")


@dataclass(frozen=True)
class Mutant:
    """A deliberate bug for mutation testing, which the checks should find. It is usually one overridden method."""

    name: str
    about: str
    breaks: tuple[str, ...]
    """The checks that may detect the bug, strongest first."""
    part: object
    """The replacement component. The model's `build` interprets it."""
    source: str = ""
    """The paper or bug report that describes the bug."""
    scenario: str = ""
    """The path of a scenario that exposes the bug."""
    seeds: int = 20
    """`scenario` exposes the bug within this many seeds."""


@dataclass(frozen=True)
class Defaults:
    """A model's values for the keys that a scenario omits. None and an empty mapping keep the generic default."""

    nodes: int | None = None
    parameters: Mapping[str, object] = field(default_factory=dict)
    """Parameters as a scenario writes them, in place of the defaults of the model's `Parameters` class."""
    rate: str | None = None
    """The rate of a workload, such as ``2/s``."""
    mix: Mapping[str, int] = field(default_factory=dict)
    timeout_ns: int | None = None
    excluded_faults: tuple[str, ...] = ()
    """The kinds of fault that `nemesis: auto` leaves out, because the model does not claim to survive them."""
    durations_ns: Mapping[str, int] = field(default_factory=dict)
    """How long the slow operations can take without faults.

    If a workload's generic timeout would cut one short, the system takes these defaults without being asked.
    """
    parameters_with_workload: Mapping[str, object] = field(default_factory=dict)
    """Further `parameters`, which apply only to a system that has a workload."""


SettingsT = TypeVar("SettingsT", bound=Parameters, default=Parameters, covariant=True)
PartsT = TypeVar("PartsT", default=Any)


class System(Generic[SettingsT, PartsT]):
    """One deployment of a model in a scenario. The model's `build` function receives it and adds the actors.

    `servers` holds the names of the server nodes, and `build` calls `server` once for each name. `scripts` holds the
    workload of each client, and `build` calls `client` once for each script. Both methods take a factory that creates
    the actor. The factory is called again whenever its node restarts.

    The annotation ``System[Settings, Parts]`` gives types to `parameters` and `parts`.
    """

    def __init__(
        self,
        name: str,
        servers: Sequence[str],
        parameters: SettingsT,
        mutant: Mutant | None = None,
        scripts: Sequence[Script] = (),
    ) -> None:
        self.name = name
        self.servers = tuple(servers)
        self.parameters = parameters
        self.mutant = mutant
        self.scripts = tuple(scripts)
        self.factories: dict[str, tuple[Factory, bool]] = {}  # node -> (factory, whether it is a client)
        self.folders: tuple[str, ...] = (os.getcwd(),)
        """Where to look for files that the scenario names: its own folder first, and the working directory last."""
        self.inputs: list[Callable[[], Iterable[str]]] = []
        """Functions that list real files, such as binaries. A sweep reuses no saved run after one has changed."""
        self.unjudged_verbs: frozenset[str] = frozenset()
        """Operations that the history records, but that the checks do not see."""
        self.runs_programs = False
        """Whether its servers are real programs. The functions of `sim.programs` set this."""
        self.must_recover = False
        """Whether the check `recovery` judges those programs."""
        self.checks: list[Callable[[], Check]] = []
        """Factories of the checks that its programs bring. A check of the same class in the model replaces one."""
        self._shared: dict[type, object] = {}

    @property
    def size(self) -> int:
        """The number of servers."""
        return len(self.servers)

    def parts(self, reference: PartsT) -> PartsT:
        """Return the faulty component of the scenario's mutant, or `reference` if there is no mutant."""
        return reference if self.mutant is None else cast("PartsT", self.mutant.part)

    def server(self, name: str, factory: Factory) -> None:
        """Put a server on the node `name`."""
        assert name in self.servers, f"{name!r} is none of the servers {', '.join(self.servers)}"
        self.factories[name] = (factory, False)

    def client(self, name: str, factory: Factory) -> None:
        """Put a client on the node `name`."""
        self.factories[name] = (factory, True)

    def shared(self, kind: type[S]) -> S:
        """Return this run's single instance of `kind`, for checks that share state."""
        return cast("S", self._shared.setdefault(kind, kind()))


class Layering(Protocol):
    """Describes the layers of a composed system for explanations and reports. It never affects a verdict."""

    @property
    def layers(self) -> Sequence[str]:
        """The names of the layers, from the bottom up."""
        ...

    @property
    def check(self) -> str:
        """The name of the check that reports which layer was the first to violate its guarantees."""
        ...

    def role_of(self, node: str, packages: Sequence[str] = ()) -> str:
        """Return a node's layer and role, such as ``agentflow/worker``, or an empty string.

        If the node hosts several layers, choose the one whose package is in `packages`.
        """
        ...

    def correlation_ids(self, kind: str, fields: Mapping[str, object]) -> Sequence[str]:
        """Return the ids that relate a message or event to others, such as a workflow id and its parent's.

        This is called for all trace records in order. A client call has the kind `call` and the fields `verb` and
        `key`.
        """
        ...

    def gauges(self, emitted: Iterable[Emitted], end_ns: int) -> Mapping[str, tuple[str, list[tuple[int, int]]]]:
        """Return, for each layer, the name of a metric and its (time in ns, value) series."""
        ...

    def describe(self, kind: str, fields: Mapping[str, object]) -> str:
        """Describe an event in a phrase about the node that emitted it. An empty string selects the default format."""
        ...


@dataclass(frozen=True)
class Model:
    """Everything that the engine needs to run and check one kind of system."""

    name: str
    about: str
    """One line for `sim list --models`."""
    build: Callable[[System[Any]], None]
    """Puts servers and clients on the nodes of a system."""
    parameters: type[Parameters] = Parameters
    """Validates the `parameters:` of a system in a scenario."""
    spec: str | None = None
    """The data type, such as `kv`, against which the history of the clients is checked."""
    verbs: Mapping[str, int] = field(default_factory=dict)
    """The operations of a workload: name -> how many arguments it takes besides the key."""
    admin_verbs: Mapping[str, int] = field(default_factory=dict)
    """An administrator's operations, listed like `verbs`.

    They run only if a workload names them, and they are not recorded in the history.
    """
    checks: Mapping[str, Callable[[System[Any]], Check]] = field(default_factory=dict)
    """Factories of the checks that judge every run."""
    landmarks: Mapping[str, Landmark] = field(default_factory=dict)
    """Named states of interest, such as a leader change. With `sometimes:`, a scenario requires a run to reach one."""
    roles: Roles = field(default_factory=dict)
    """Maps each role that a fault can target, such as `leader`, to a function that returns the nodes in that role."""
    mutants: Mapping[str, Mutant] = field(default_factory=dict)
    validate: Callable[[Any, int], Iterable[tuple[str, str]]] = lambda _, __: ()
    """Takes the parameters and the number of servers, and yields (parameter, message) for each conflict."""
    layering: Callable[[System[Any]], Layering] | None = None
    """Describes the layers of a built system for explanations and HTML reports."""
    events: Sequence[type[Event] | ModuleType] = ()
    """The events that the model emits. A module stands for all event classes in it."""
    aliases: Mapping[str, str] = field(default_factory=lambda: _NO_ALIASES)
    """Maps old names of checks, landmarks, roles, mutants, parameters and events to the current ones."""
    first_server_number: int = 1
    """The servers are n1, n2 and so on, unless programs expect other names."""
    verbs_of: Callable[[Any, Mapping[str, int]], tuple[Mapping[str, int], Mapping[str, int]]] | None = None
    """For verbs that depend on the parameters. From these and `verbs`, returns the default verbs and all verbs."""
    validate_key: Callable[[str, str, Sequence[str]], Iterable[str]] = lambda *_: ()
    """Takes the verb and the key of an explicit operation, and the servers' names. Yields a message for each error."""
    runs: Software | None = None
    """What `build` puts on the nodes. If it is not declared, a system is built once to find out."""
    default_role: SystemRole | None = None
    """The `role` of its systems, unless the scenario gives one."""
    further_roles: Callable[[Mapping[str, object]], Roles] = lambda _: {}
    """Takes a system's `parameters:`, and returns the `roles` that it has only with those."""
    needs_only_majority: Callable[[Mapping[str, object]], bool] = lambda _: False
    """Takes a system's `parameters:`, and tells whether its programs elect a leader and work with any majority."""
    servers_needed: Callable[[Any], int] | None = None
    """Takes the parameters and returns the number of servers that they imply. A scenario may then omit `nodes`."""
    fixed_roles: Callable[[Any, Sequence[str]], Mapping[str, Sequence[str]]] = lambda _, __: {}
    """Takes the parameters and the servers' names, and returns the servers of each role that never moves.

    Such a role also selects servers that are down, and can define a zone. A name in `roles` takes precedence.
    """
    _described_build: object = field(default=None, repr=False, compare=False)
    defaults: Callable[[Any], Defaults] | None = None
    """Takes a system's parameters. See the scenario key `systems.NAME.defaults`."""
    assumptions: Callable[[System[Any], RunRecord], Iterable[BrokenAssumption]] = lambda _, __: ()
    """Yields each way in which the faults of a run exceed what the model promises to tolerate."""
    optional_checks: Mapping[str, Callable[[System[Any]], Check]] = field(default_factory=dict)
    """Factories of the checks that run only if a scenario lists them."""
    extensions: Mapping[str, Callable[["Model"], "Model"]] = field(default_factory=dict)
    """By the parameter that turns it on, a function that adds an optional part's checks, roles and mutants."""
    example_parameters: Mapping[str, object] = field(default_factory=dict)
    """For a model that runs the user's own code, the parameters that `sim new --model` writes as placeholders."""
    example_note: str = ""
    """A comment that `sim new --model` writes above the system, such as why the scenario is expected to fail."""
    hides_leader_from_nemesis: bool = False
    """Whether random faults use the role `leader` only under `defaults: model`.

    A model sets this if it gets the role after its release, so that older seeds keep their faults.
    """
    server_software: str = ""
    """The real server that its nodes run, such as `postgres`. It tells the checks of recorded requests what to read."""
    _origin: "Model | None" = field(default=None, repr=False, compare=False)
    """The model itself. `dataclasses.replace` passes it on, which tells a copy what it has inherited."""

    def __post_init__(self) -> None:
        self._share_declaration()
        self._drop_inherited_claims()
        if self.runs not in (None, *get_args(Software)):
            raise TypeError(f"runs of a model: expected one of {', '.join(get_args(Software))}, found {self.runs!r}")
        for attribute in ("verbs", "admin_verbs", "checks", "landmarks", "roles", "mutants", "aliases"):
            value = getattr(self, attribute)
            if not isinstance(value, Mapping):
                raise TypeError(f"{attribute} of a model: expected a dict by name, found a {type(value).__name__}")
        if not isinstance(self.events, Sequence) or not all(
            isinstance(member, (type, ModuleType)) for member in self.events
        ):
            raise TypeError(f"events of a model: expected a list of event classes or modules, found {self.events!r}")
        if self.aliases is _NO_ALIASES:  # checks that are taken from another model bring their old names
            object.__setattr__(self, "aliases", aliases_in(self.checks))
        for attribute in ("checks", "landmarks", "roles", "mutants") if self.aliases else ():
            object.__setattr__(self, attribute, AliasedDict(getattr(self, attribute), self.aliases))

    def _drop_inherited_claims(self) -> None:
        """A copy with another `build`, or unrelated parameters, is not the system that its origin describes."""
        origin = self._origin
        object.__setattr__(self, "_origin", self)
        if origin is None:
            return
        if isinstance(self.roles, Mapping) and self.roles.get("leader") is not origin.roles.get("leader"):
            object.__setattr__(self, "hides_leader_from_nemesis", False)
        if self.build is origin.build and issubclass(self.parameters, origin.parameters):
            return
        neutral: dict[str, object] = {"defaults": None, "assumptions": Model.assumptions}
        neutral |= {"optional_checks": {}, "example_parameters": {}, "example_note": ""}
        if not issubclass(self.parameters, origin.parameters):  # a parameter that is still accepted keeps its checks
            neutral["extensions"] = {}
        if origin.defaults is not None:  # copies of other models, such as `program`, rely on inheriting this
            neutral["verbs_of"] = None
        for name, value in neutral.items():
            if getattr(self, name) is getattr(origin, name):
                object.__setattr__(self, name, value)

    def _share_declaration(self) -> None:
        """`runs` and `default_role` describe `build`, so they follow it into another model, and not a replacement."""
        is_copied = self._described_build not in (None, self.build)  # by `dataclasses.replace`
        declared = _DECLARATIONS.get(id(self.build))
        if is_copied or (declared is not None and self.runs is None):
            object.__setattr__(self, "runs", declared and declared[1])
            object.__setattr__(self, "default_role", declared and declared[2])
        elif self.runs is not None:
            _DECLARATIONS[id(self.build)] = (self.build, self.runs, self.default_role)
        object.__setattr__(self, "_described_build", self.build)

    @property
    def is_program(self) -> bool:
        """Whether the model declares that each node is one real program, with no state in the simulator's process."""
        return self.runs in ("programs", "python")

    @property
    def all_verbs(self) -> Mapping[str, int]:
        return {**self.verbs, **self.admin_verbs}

    def roles_with(self, parameters: Mapping[str, object]) -> Roles:
        """Return the roles of a system with these `parameters:`."""
        further = self.further_roles(parameters)
        return {**self.roles, **further} if further else self.roles

    def checks_with(self, listed: Collection[str]) -> dict[str, Callable[[System[Any]], Check]]:
        """Return the factories of the checks that judge a scenario which lists these names."""
        return {**self.checks, **{name: create for name, create in self.optional_checks.items() if name in listed}}

    def extended(self, parameters: Mapping[str, object]) -> "Model":
        """Return the model with the `extensions` that a system's ``parameters:`` turn on."""
        name = next((name for name in self.extensions if parameters.get(name)), None)
        return self if name is None else self._extended_models[name].extended(parameters)

    @cached_property
    def _extended_models(self) -> dict[str, "Model"]:
        return {
            name: replace(extend(self), extensions={key: rest for key, rest in self.extensions.items() if key != name})
            for name, extend in self.extensions.items()
        }

    def extension_hint(self, name: str) -> str:
        """Return a message suffix that says which parameter adds a check, role or mutant, or an empty string."""
        for parameter, model in self._extended_models.items():
            if name in model.checks or name in model.mutants or name in model.roles:
                return f"; it needs `parameters: {{{parameter}: true}}`"
        return ""

    def with_parameters(self, parameters: Mapping[str, object]) -> "Model":
        """Return the model with the workload operations that it supports under a system's ``parameters:``."""
        if self.verbs_of is None:
            return self
        try:
            verbs, all_verbs = self.verbs_of(self.parameters.model_validate(dict(parameters)), self.verbs)
        except pydantic.ValidationError:  # the scenario's validation reports it
            return self
        others = {verb: count for verb, count in all_verbs.items() if verb not in verbs}
        return replace(self, verbs=verbs, admin_verbs={**self.admin_verbs, **others}, verbs_of=None)

    @cached_property
    def event_types(self) -> tuple[type[Event], ...]:
        """The declared events, with each module replaced by its event classes."""
        values = (
            member for entry in self.events for member in ([entry] if isinstance(entry, type) else vars(entry).values())
        )
        return tuple(
            dict.fromkeys(member for member in values if isinstance(member, type) and Event in member.__mro__[1:])
        )

    @cached_property
    def packages(self) -> tuple[str, ...]:
        """The packages that define the model and its events, without the engine."""
        packages = dict.fromkeys(package_of(member.__module__) for member in (self.build, *self.event_types))
        return tuple(package for package in packages if package != ENGINE_PACKAGE)

    @cached_property
    def renamed_types(self) -> Mapping[str, str]:
        """Maps the old name of each renamed event or message class to its current name.

        A renamed class keeps its old name as its tag, which is the name in traces. The result omits an old name that
        another class now uses.
        """
        kinds = [kind for kind in message_and_event_types() if package_of(kind.__module__) in self.packages]
        kinds.sort(key=lambda kind: kind.__name__)  # the order of imports must not matter
        names = {kind.__name__ for kind in kinds}
        return {tag_of(kind): kind.__name__ for kind in kinds if tag_of(kind) not in names}

    @cached_property
    def parameter_aliases(self) -> Mapping[str, str]:
        fields = self.parameters.model_fields
        return {old: new for old, new in self.aliases.items() if new in fields and old not in fields}


class UnknownModel(LookupError):
    """A model cannot be found or loaded. `known` lists the available names, and `reason` may give details."""

    def __init__(self, name: str, known: Sequence[str], reason: str = "") -> None:
        super().__init__(f"no model named {name!r}" + (f": {reason}" if reason else ""))
        self.name = name
        self.known = tuple(known)
        self.reason = reason


@cache
def model_names() -> list[str]:
    """Return the sorted names of the built-in and installed models. A user's `pkg.mod:NAME` is not among them."""
    built_in = [name for name, module in _model_modules().items() if hasattr(importlib.import_module(module), "MODEL")]
    installed = [entry_point.name for entry_point in entry_points(group="seedstorm.models")]
    return sorted({*built_in, *installed})


def _model_modules() -> dict[str, str]:
    """Map names to the subpackages of `models` and the recipes in `models.servers`. Not all of them define a MODEL."""
    (folder,) = importlib.import_module(MODELS_PACKAGE).__path__
    packages = {one.name: f"{MODELS_PACKAGE}.{one.name}" for one in pkgutil.iter_modules([folder]) if one.ispkg}
    recipes = pkgutil.iter_modules([os.path.join(folder, "servers")])
    return packages | {one.name: f"{MODELS_PACKAGE}.servers.{one.name}" for one in recipes}


@cache
def find_model(name: str) -> Model:
    """Return the model of this name. Raise UnknownModel if there is none."""
    if ":" in name:
        module, _, attribute = name.partition(":")
        return _load(name, module, attribute)
    for entry_point in entry_points(group="seedstorm.models"):
        if entry_point.name == name:
            return _load(name, entry_point.module, entry_point.attr)
    modules = _model_modules()
    if name not in modules:
        raise UnknownModel(name, model_names(), _suggest_user_models(name))
    return _load(name, modules[name], "MODEL")


def _suggest_user_models(name: str) -> str:
    """Suggest `module:NAME` if a module of this name defines a model.

    The module is searched as text, because importing it could run an arbitrary script.
    """
    spec = importlib.util.find_spec(name) if name.isidentifier() else None
    if spec is None or spec.origin is None or not spec.origin.endswith(".py"):
        return ""
    defined = re.findall(r"^(\w+)[^=\n]*= *Model\(", Path(spec.origin).read_text("utf-8", "replace"), re.MULTILINE)
    return f"did you mean {' or '.join(f'{name}:{variable}' for variable in defined)}?" if defined else ""


def _load(name: str, module: str, attribute: str) -> Model:
    try:
        model = getattr(importlib.import_module(module), attribute or "MODEL", None)
    except ModuleNotFoundError as error:
        if error.name is None or not module.startswith(error.name):
            raise UnknownModel(name, (), describe_user_error(error)) from error
        raise UnknownModel(name, model_names(), f"there is no module {error.name!r} on the path") from error
    except Exception as error:
        raise UnknownModel(name, (), describe_user_error(error)) from error
    if not isinstance(model, Model):
        message = f"has no {attribute!r}" if model is None else f"holds a {type(model).__name__} there, not a Model"
        defined = [variable for variable, value in vars(sys.modules[module]).items() if isinstance(value, Model)]
        message += f"; did you mean {' or '.join(f'{module}:{variable}' for variable in defined)}?" if defined else ""
        raise UnknownModel(name, model_names(), f"module {module!r} {message}")
    return model


def describe_user_error(error: Exception) -> str:
    """Format an exception with the last file and line of user code in its traceback."""
    lines = [(frame.filename, frame.lineno) for frame in traceback.extract_tb(error.__traceback__)]
    if isinstance(error, SyntaxError):
        lines.append((error.filename or "", error.lineno))
    user_lines = [(file, line) for file, line in lines if not file.startswith(_NOT_USER_CODE)]
    if not user_lines:
        return str(error)
    file, line = user_lines[-1]
    message = error.msg if isinstance(error, SyntaxError) else error
    return f"{Path(file).name}:{line}: {type(error).__name__}: {message}"
