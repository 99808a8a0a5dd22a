"""RabbitMQ: a cluster of all the system's servers, with quorum queues."""

from collections.abc import Sequence

from models.servers.recipe import ServerSettings, Value, always, as_text, recipe
from sim.programs import Command

_ENVIRONMENT = {
    "HOME": "/data",
    "RABBITMQ_MNESIA_BASE": "/data/db",
    "RABBITMQ_LOG_BASE": "/tmp",
    "RABBITMQ_LOGS": "-",
    "RABBITMQ_CONFIG_FILE": "/data/rabbitmq.conf",
    "RABBITMQ_ENABLED_PLUGINS_FILE": "/data/enabled_plugins",
    # Idle schedulers sleep instead of spinning.
    "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "+sbwt none +sbwtdcpu none +sbwtdio none +SDio 1 +IOs false",
}


class Settings(ServerSettings):
    """`options` are lines of rabbitmq.conf. Each key of the workload is a quorum queue."""

    confirms: bool = True
    """Whether a publisher waits for the broker's confirmation."""
    auto_ack: bool = False
    """Whether the broker deletes a message as soon as it is delivered, instead of when the consumer acknowledges it."""


def command(settings: Settings, hosts: Sequence[str], index: int) -> Command:  # noqa: ARG001
    options: dict[str, Value] = {"loopback_users": "none", "log.console.use_colors": "off"}
    for number, host in enumerate(hosts, 1):
        options[f"cluster_formation.classic_config.nodes.{number}"] = f"rabbit@{host}"
    lines = "".join(f"{name} = {as_text(value)}\n" for name, value in (options | settings.options).items())
    return Command(
        ["rabbitmq-server"],
        _ENVIRONMENT,
        # Erlang would not sync a cookie of its own, and refuse to start after an early power cut.
        files={"rabbitmq.conf": lines, "enabled_plugins": "[].\n", ".erlang.cookie": "seedstorm"},
        ready="Server startup complete",
        leader=("queue '.* -> leader in term", "queue '.*: leader -> "),
    )


MODEL = recipe(
    "rabbitmq", "the real RabbitMQ, with quorum queues", Settings, command, client="rabbitmq:Client",
    library=("pika", "pika"), spec=None, verbs={"enqueue": 1, "dequeue": 0}, make_target="more-servers",
    needs_only_majority=always,
)  # fmt: skip
