"""The model `maelstrom`: the user's program on every server, Maelstrom's services, and the clients of one workload."""

from collections.abc import Iterator
from functools import partial

from models.maelstrom.checks import Availability, Protocol, workload_check
from models.maelstrom.client import MalformedReply
from models.maelstrom.services import SERVICES
from models.maelstrom.settings import Settings
from models.maelstrom.topologies import topology
from models.maelstrom.workloads import CLIENTS
from sim import Model, System
from sim.programs import (
    Assertions,
    Body,
    BrokeProtocol,
    Cluster,
    Command,
    Initialized,
    command_problems,
    protocol_id,
    put_maelstrom_nodes,
)


def build(system: System[Settings]) -> None:
    settings, ids = system.parameters, [protocol_id(name) for name in system.servers]
    for script in system.scripts:
        system.client(script.client, partial(CLIENTS[settings.workload], system, script))
    prefix = system.servers[0].removesuffix(ids[0])
    for name, service in SERVICES.items():  # as clients, they are spared by faults that choose among the servers
        system.client(prefix + name, partial(service, system.shared(Cluster)))
    neighbours: list[Body] = []
    if settings.workload == "broadcast":
        neighbours.append({"type": "topology", "topology": topology(settings.topology, ids)})
    put_maelstrom_nodes(
        system,
        _command(settings),
        lambda own: [{"type": "init", "node_id": own, "node_ids": ids}, *neighbours],
        logged=(["send"] if settings.log_net_send else []) + (["recv"] if settings.log_net_recv else []),
    )


def _command(settings: Settings) -> Command:
    return Command(settings.command, settings.environment, mounts=settings.mounts)


def _validate(settings: Settings, _: int) -> Iterator[tuple[str, str]]:
    yield from command_problems(_command(settings))
    if CLIENTS[settings.workload].reads_at_end and settings.final_reads is None:
        yield "workload", f"{settings.workload} needs `final_reads`, a time at which the nodes should have converged"


MODEL = Model(
    name="maelstrom",
    about="any program that speaks Maelstrom's protocol, under one of its ten workloads",
    build=build,
    parameters=Settings,
    example_parameters={"command": ["./node.py"], "workload": "lin-kv"},
    verbs={"draw": 1},  # the workload draws each operation; the argument names its random stream
    checks={
        "workload": workload_check,
        "protocol": lambda _: Protocol(),
        "availability": Availability,
        Assertions.name: lambda _: Assertions(),
    },
    validate=_validate,
    events=(Initialized, BrokeProtocol, MalformedReply),
    first_server_number=0,
    runs="maelstrom",
)
