"""Creates models whose servers and clients are unmodified Python programs.

A model describes a system that scenarios can run. A `System` is one deployment of a model, with its node names.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import Any, Literal

from sim.model import Model, Parameters, System
from sim.programs.host import Unavailable
from sim.programs.linux.command import Command, Probe, input_files
from sim.programs.machine.machine import Machine
from sim.programs.placeholders import with_addresses, with_names
from sim.programs.promises.antithesis import Assertions
from sim.programs.promises.client_class import client_verbs
from sim.programs.promises.verification import Verify
from sim.programs.python.node import Preempt, PythonNode, PythonProgram, node_factory
from sim.programs.supervised import Supervisor
from sim.world.actor import Actor
from sim.world.script import Script

ClientAs = Literal["main", "command"]


def put(
    system: System,
    main: str,
    client: str = "",
    *,
    arguments: Sequence[str] = (),
    environment: Mapping[str, str] | None = None,
    supervisor: Supervisor = "on-failure",
    strict_names: bool = False,
    preempt: Preempt = "calls",
    depends_on: Sequence[str] = (),
    job: bool = False,
    client_as: ClientAs = "main",
) -> None:
    """Run `main` on every server of a system, and `client` on every client node. Give both as `module:name`.

    All processes receive `arguments` and `environment`, whose values can contain these placeholders:
    * {name}: the node's host name.
    * {index}: its index among the servers, from 0.
    * {peers}: the other servers, separated by commas.

    With `strict_names`, a new file survives a power cut only if its directory was synced. `supervisor` is the restart
    policy for a server that exits. `preempt` says where threads can switch: see docs/programs.md. Servers and
    clients start when the systems in `depends_on` are ready. A `job` is ready once it exits with status 0. With
    `client_as="command"`, the clients run under the simulated Linux kernel.

    The system gets the checks `verify`, `assertions` and `recovery`. The model need not list them.
    """
    _declare_programs(system, client)
    templates = dict(environment or {})
    # The variables without placeholders, which are the same on every node.
    shared = {key: value for key, value in templates.items() if with_names(value, "", system.servers) == value}
    entry_points = tuple(entry for entry in (main, client if client_as == "main" else "") if entry)
    for server in system.servers:
        env = {key: with_names(value, server, system.servers) for key, value in templates.items()}
        argv = tuple(with_names(word, server, system.servers) for word in arguments)
        config = PythonProgram(
            main,
            entry_points,
            arguments=argv,
            environment=env,
            shared_environment=shared,
            script=None,
            supervisor=supervisor,
            strict_names=strict_names,
            preempt=preempt,
            depends_on=tuple(depends_on),
            job=job,
        )
        system.server(server, node_factory(config))
    for script in system.scripts:  # a script is one client's workload
        if client and client_as == "command":
            _put_linux_client(system, client, script, templates, depends_on, has_addresses=False)
        elif client:
            env = {key: with_names(value, script.client, system.servers) for key, value in templates.items()}
            argv = tuple(with_names(word, script.client, system.servers) for word in arguments)
            config = PythonProgram(
                client,
                entry_points,
                arguments=argv,
                environment=env,
                shared_environment=shared,
                script=script,
                preempt=preempt,
                depends_on=tuple(depends_on),
            )
            system.client(script.client, node_factory(config))


def put_command(
    system: System,
    command: Command | Callable[[int], Command],
    client: str = "",
    *,
    client_environment: Mapping[str, str] | None = None,
    client_as: ClientAs = "main",
) -> None:
    """Run a Linux program on every server of a system, and the Python class ``client`` on every client node.

    The command may also be a function, which receives the server's index (from 0) and returns its command. The clients
    start when all servers are ready. They receive ``client_environment`` and the environment of the first server's
    command, except for paths in a container. With ``client_as="command"``, the clients also run under the simulated
    Linux kernel, which libraries such as psycopg need. The system gets the same checks as with ``put``.
    """
    _declare_programs(system, client)
    commands = [command if isinstance(command, Command) else command(index) for index in range(system.size)]
    system.shared(_Commands).extend(commands)
    for server, own in zip(system.servers, commands, strict=True):
        system.server(server, _linux_node(own, system))
        system.inputs.append(partial(input_files, own, system.folders))
    for script in system.scripts if client else ():
        is_container = commands[0].container_options is not None
        inherited = {
            key: text for key, text in commands[0].environment.items() if not (is_container and text[:1] == "/")
        }
        templates = {**inherited, **(client_environment or {})}
        if client_as == "command":
            _put_linux_client(system, client, script, templates, [system.name], has_addresses=True)
            continue
        env = {key: with_names(value, script.client, system.servers) for key, value in templates.items()}
        config = PythonProgram(client, (client,), environment=env, script=script, depends_on=(system.name,))
        system.client(script.client, partial(_ClientOfCommand, config))


def _declare_programs(system: System, client: str) -> None:
    system.runs_programs = system.must_recover = True
    system.checks.append(Assertions)
    if client and system.scripts:
        system.checks.append(partial(Verify, client))


class _Commands(list[Command]):
    """Those of a system's servers."""


def _linux_node(command: Command, system: System) -> Callable[[], Actor]:
    from sim.programs.linux.container import ContainerNode  # these exist only on Linux
    from sim.programs.linux.node import LinuxNode

    kind = LinuxNode if command.container_options is None else ContainerNode
    return partial(kind, command, system.folders, partial(_expand, system.servers, has_addresses=True))


def put_test_driver(
    system: System, node: str, arguments: Sequence[str], environment: Mapping[str, str], *, like_its_servers: bool
) -> None:
    """Add a client node on which one test command can run: with the servers' image and variables, or on the host."""
    first = next(iter(system.shared(_Commands) if like_its_servers else ()), Command(()))
    command = Command(
        arguments, environment={**first.environment, **environment}, files=first.files, mounts=first.mounts,
        cpus=first.cpus, volumes=first.volumes, tmpfs=first.tmpfs, ready=Probe(after="start"), is_idle=True,
        container=first.container,
        container_options=first.container_options and replace(first.container_options, hostname="", init=True),
    )  # fmt: skip
    system.runs_programs = True
    system.client(node, _linux_node(command, system))
    system.inputs.append(partial(input_files, command, system.folders))


def _put_linux_client(
    system: System,
    client: str,
    script: Script,
    environment: Mapping[str, str],
    depends_on: Sequence[str],
    *,
    has_addresses: bool,
) -> None:
    from sim.programs.linux.client import LinuxClient  # it exists only on Linux

    expand = partial(_expand, system.servers, has_addresses=has_addresses)
    system.client(script.client, partial(LinuxClient, client, script, environment, depends_on, system.folders, expand))


def _expand(servers: Sequence[str], text: str, machine: Machine, *, has_addresses: bool) -> str:
    text = with_names(text, machine.node.name, servers)
    return with_addresses(text, machine.node.name, machine.addresses.hosts) if has_addresses else text


class _ClientOfCommand(PythonNode):
    """A client whose environment can hold addresses, which are known only when all nodes exist."""

    def _start(self) -> None:
        self.machine.strict_network = True
        hosts = self.machine.addresses.hosts
        try:
            environment = {key: with_addresses(text, self.name, hosts) for key, text in self.config.environment.items()}
        except Unavailable as error:
            raise self._abort_error(str(error)) from None
        self.config = replace(self.config, environment=environment)
        super()._start()


def leader_by_output(actors: Mapping[str, Actor]) -> list[str]:
    """Resolve the role ``leader`` for commands with ``leader`` patterns: the server that last reported
    becoming leader.
    """
    claims = [
        (since, name) for name, actor in actors.items() if (since := getattr(actor, "leader_since", None)) is not None
    ]
    return [max(claims)[1]] if claims else []


def program(
    main: str, client: str = "", *, name: str = "", about: str = "a real program", **model_options: Any
) -> Model:
    """Create a model that runs a real program.

    Example: ``MODEL = program("app:main", "app:Client", spec="kv")``.

    Keyword arguments that `put` accepts are passed to it. All others, such as `checks`, are passed to `Model`.
    """
    put_options = {
        key: model_options.pop(key)
        for key in ("arguments", "environment", "supervisor", "strict_names", "preempt", "client_as")
        if key in model_options
    }

    def build(system: System) -> None:
        put(system, main, client, **put_options)

    if client and "verbs" not in model_options:
        model_options["verbs_of"] = lambda _, usual: client_verbs(client, usual)
    checks = {Verify.name: lambda _: Verify(client), Assertions.name: lambda _: Assertions()}
    model_options["checks"] = checks | dict(model_options.get("checks", {}))
    return Model(
        name=name or main.partition(":")[0],
        about=about,
        build=build,
        parameters=model_options.pop("parameters", Parameters),
        runs="python",
        **model_options,
    )
