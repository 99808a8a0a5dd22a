"""Apache Kafka: a cluster of all the system's servers, with KRaft."""

from collections.abc import Sequence
from pathlib import Path
from typing import Annotated, Literal

from pydantic import Field

from models.servers.recipe import ServerSettings, Value, as_text, recipe
from sim.programs import CannotRun, Command, find_installation

_CLUSTER_ID = "SeedstormKafkaClusterA"
_JVM = (
    "-Xms192m -Xmx192m -XX:+UseSerialGC -XX:MetaspaceSize=128m -XX:-UsePerfData -Dlog4j2.level=INFO "
    "-XX:TieredStopAtLevel=1 -XX:CompileThresholdScaling=4 -XX:-UseDynamicNumberOfCompilerThreads"
)
"""Use a small heap, and only the client JIT compiler, for hot methods. Otherwise the compiler's thread would make half
of all system calls.
"""
_FORMAT = f'printf %s "$0" > /tmp/first; exec "$@" kafka.tools.StorageTool format -c /tmp/first -t {_CLUSTER_ID}'


class Settings(ServerSettings):
    """`options` are lines of server.properties. Each key of the workload is a topic with one partition."""

    controllers: Annotated[int, Field(ge=0)] = 0
    """The number of dedicated controllers. The first servers are the controllers, and the others are brokers. With 0,
    every server has both roles.
    """
    jvm_options: str = ""
    """Additional options for `java`, such as `-Xmx1g`."""
    acks: Literal[1, "all"] = "all"
    """Which brokers must have a record before it is acknowledged to the producer: the leader, or all
    in-sync replicas.
    """
    idempotence: bool = True
    """Whether brokers deduplicate records that the producer resends. This applies only with `acks: all`."""
    retries: Annotated[int, Field(ge=0)] = 10
    """The maximum number of times that the producer resends a record."""


def _properties(hosts: Sequence[str], index: int, settings: Settings) -> str:
    voters, brokers = hosts[: settings.controllers or None], hosts[settings.controllers :]
    listeners = {"broker": f"PLAINTEXT://{hosts[index]}:9092"} if index >= settings.controllers else {}
    listeners |= {"controller": f"CONTROLLER://{hosts[index]}:9093"} if index < len(voters) else {}
    replicas = min(len(brokers), 3)
    options: dict[str, Value] = {
        "node.id": index + 1,
        "process.roles": ",".join(listeners),
        "controller.quorum.voters": ",".join(f"{number}@{host}:9093" for number, host in enumerate(voters, 1)),
        "controller.listener.names": "CONTROLLER",
        "listeners": ",".join(listeners.values()),
        "log.dirs": "/data/logs",
        "default.replication.factor": replicas,
        "min.insync.replicas": replicas // 2 + 1,
        "offsets.topic.replication.factor": replicas,
        "transaction.state.log.replication.factor": replicas,
        "transaction.state.log.min.isr": replicas // 2 + 1,
        # A failover fits into a short run.
        "broker.heartbeat.interval.ms": 500,
        "broker.session.timeout.ms": 2000,
        "controller.quorum.election.timeout.ms": 300,
        "group.initial.rebalance.delay.ms": 0,
        # Few threads, few partitions and small files cost less.
        "num.network.threads": 1,
        "num.io.threads": 2,
        "background.threads": 2,
        "group.coordinator.threads": 1,
        "offsets.topic.num.partitions": 1,
        "transaction.state.log.num.partitions": 1,
        "log.index.size.max.bytes": 65536,
        "log.cleaner.dedupe.buffer.size": 2 << 20,
        "metric.reporters": "",
    }
    return "".join(f"{name}={as_text(value)}\n" for name, value in (options | settings.options).items())


def class_path(home: Path) -> str:
    """List the jars explicitly, because the class data sharing archive is valid for only one class path order."""
    return ":".join(sorted(map(str, home.glob("libs/*.jar"))))


def _classes(settings: Settings) -> list[str]:
    if settings.container:
        return ["-cp", "/opt/kafka/libs/*"]  # as in the image apache/kafka
    home = find_installation(settings.installation, "kafka")
    if home is None or not any(home.glob("libs/kafka_*.jar")):
        raise CannotRun("there is no `installation` with libs/kafka_*.jar; install it, or give its path")
    return ["-cp", class_path(home), *(f"-XX:SharedArchiveFile={file}" for file in home.glob("classes.jsa"))]


def command(settings: Settings, hosts: Sequence[str], index: int) -> Command:
    if settings.controllers >= len(hosts):
        raise CannotRun(f"expected fewer controllers than nodes ({len(hosts)}), found {settings.controllers}")
    java = ["java", *_JVM.split(), *_classes(settings)]
    return Command(
        [*java, *settings.jvm_options.split(), "kafka.Kafka", "/data/server.properties"],
        setup=["sh", "-c", _FORMAT, _properties(["localhost"], 0, Settings()), *java],  # one disk serves all nodes
        files={
            "server.properties": _properties(hosts, index, settings),
            "logs/meta.properties": f"version=1\ncluster.id={_CLUSTER_ID}\nnode.id={index + 1}\n",
        },
        ready="Kafka Server started",
        leader=(
            r"Leader (?!__)\S+ with topic id .* starts at leader epoch",
            "Transition from STARTED to SHUTTING_DOWN",
        ),
    )


MODEL = recipe(
    "kafka", "the real Apache Kafka", Settings, command, client="kafka:Client", library=("kafka", "kafka-python"),
    spec=None, verbs={"send": 1, "poll": 0}, make_target="more-servers",
    needs_only_majority=lambda given: not given.get("controllers"),
)  # fmt: skip
