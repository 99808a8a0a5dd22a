"""Counts the servers that each layer of the AI stack needs, and assigns the scenario's node names to them in order."""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass

from models import llm_cache, smartsearch, veriflow
from models.stack.protocol.organisations.messages import Organisation
from models.stack.settings import StackSettings

ORG_REPLICAS = 3
"""The size of an organisation's Raft group. Each organisation has one more node, which keeps the shared ledger."""


@dataclass(frozen=True)
class Deployment:
    """Names of servers by layer and role."""

    object_group: tuple[str, ...]
    """The Raft group of the object store."""
    metadata_group: tuple[str, ...]
    """The Raft group for the state of workflows, GPU jobs and LLM routers. A small stack reuses `object_group`."""
    search: tuple[str, ...]
    deciders: tuple[str, ...]
    """The nodes that run workflow code to choose the next steps. The `flow_workers` execute those steps."""
    flow_workers: tuple[str, ...]
    notifier: str  # the external service that tells users about their documents
    caretaker: str
    """The maintenance client of the object store."""
    engines: tuple[str, ...]  # for LLM inference
    routers: tuple[str, ...] = ()
    veriflow: tuple[str, ...] = ()
    """The servers of Veriflow, the GPU orchestrator."""
    experts: tuple[str, ...] = ()  # the mixture-of-experts layer
    serverless: tuple[str, ...] = ()
    organisations: tuple[Organisation, ...] = ()

    @property
    def raft_groups(self) -> dict[str, tuple[str, ...]]:
        """The servers of each distinct Raft group, by the name of its layer."""
        metadata = {} if self.metadata_group == self.object_group else {"metadata": self.metadata_group}
        return {"veristore": self.object_group, **metadata, **{org.name: org.servers for org in self.organisations}}

    def can_announce_without(self, down: Collection[str], database: str) -> bool:
        """Return whether the other servers can finish the workflow of a published document."""
        needed = ((self.notifier,), (database,), self.deciders, self.flow_workers)
        return self._has_quorums(down) and all(any(name not in down for name in role) for role in needed)

    def has_full_capacity_without(self, down: Collection[str]) -> bool:
        """Return whether these are only a minority of each Raft group, and servers that no client waits for."""
        spare = {*self.object_group, *self.metadata_group, self.caretaker}
        spare.update(
            name for organisation in self.organisations for name in (*organisation.servers, organisation.anchor)
        )
        return self._has_quorums(down) and spare.issuperset(down)

    def _has_quorums(self, down: Collection[str]) -> bool:
        groups = self.object_group, self.metadata_group
        return all(2 * sum(name not in down for name in group) > len(group) for group in groups)


def search_settings(settings: StackSettings) -> smartsearch.Settings:
    counts = settings.server_counts
    overrides = {"brokers": counts.brokers, "partitions": counts.partitions, "replication": 3}
    return settings.search.model_copy(update=overrides)


def serving_settings(settings: StackSettings) -> llm_cache.Settings:
    """Return the parameters of LLM serving with its built-in traffic generator turned off."""
    no_traffic = settings.serving.traffic.model_copy(update={"arrivals": "none"})
    return settings.serving.model_copy(update={"routers": settings.server_counts.routers, "traffic": no_traffic})


def veriflow_settings(settings: StackSettings) -> veriflow.Settings:
    counts = settings.server_counts
    overrides = {"apis": counts.fronts, "schedulers": counts.loops, "controllers": counts.loops}
    return settings.cluster.model_copy(update=overrides)


def servers_needed(settings: StackSettings) -> int:
    counts = settings.server_counts
    search = smartsearch.servers_needed(search_settings(settings)) + counts.workers
    # The 2 counts the notifier and the caretaker.
    services = (
        counts.deciders + counts.flow_workers + counts.engines + 2 + router_count(settings) + veriflow_size(settings)
    )
    options = expert_layer_size(settings) + serverless_size(settings)
    return counts.groups * counts.replicas + search + services + options + settings.organisations * (ORG_REPLICAS + 1)


def router_count(settings: StackSettings) -> int:
    return settings.server_counts.routers if settings.inference == "cache" else 0


def veriflow_size(settings: StackSettings) -> int:
    """Count Veriflow's servers. Each GPU node has two: an agent and a runtime."""
    nodes = settings.server_counts.gpu_nodes
    return veriflow.control_plane_size(veriflow_settings(settings)) + 2 * nodes if settings.gpus == "veriflow" else 0


def expert_layer_size(settings: StackSettings) -> int:
    if not settings.experts:
        return 0
    mixture, ledger_servers = settings.mixture, 1
    return ledger_servers + mixture.controllers + mixture.dispatchers + settings.server_counts.expert_nodes


def serverless_size(settings: StackSettings) -> int:
    """Count the servers of the serverless layer: one controller and the workers."""
    return 1 + settings.server_counts.preload_workers if settings.functions else 0


def deploy(settings: StackSettings, servers: Sequence[str]) -> Deployment:
    counts, names = settings.server_counts, iter(servers)
    objects = _take(names, counts.replicas)
    metadata = objects if counts.groups == 1 else _take(names, counts.replicas)
    search = _take(names, smartsearch.servers_needed(search_settings(settings)) + counts.workers)
    deciders, workers = _take(names, counts.deciders), _take(names, counts.flow_workers)
    notifier, caretaker = _take(names, 2)
    engines, routers = _take(names, counts.engines), _take(names, router_count(settings))
    gpu_servers = _take(names, veriflow_size(settings))
    experts = _take(names, expert_layer_size(settings))
    serverless = _take(names, serverless_size(settings))
    organisations = tuple(_organisation(n, names) for n in range(1, settings.organisations + 1))
    return Deployment(
        objects, metadata, search, deciders, workers, notifier, caretaker, engines, routers, gpu_servers, experts,
        serverless, organisations,
    )  # fmt: skip


def _organisation(n: int, names: Iterator[str]) -> Organisation:
    servers = _take(names, ORG_REPLICAS)
    return Organisation(f"org-{n}", servers, next(names))


def _take(names: Iterator[str], count: int) -> tuple[str, ...]:
    return tuple(name for _, name in zip(range(count), names, strict=False))
