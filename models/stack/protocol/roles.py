"""Names the layer and the role of each server of the AI stack, for selectors, explanations and figures."""

from collections.abc import Sequence

from models import rfid_moe, smartsearch, veriflow
from models.stack.protocol.deployment import deploy, search_settings, veriflow_settings
from models.stack.settings import StackSettings

Servers = tuple[str, ...]


def servers_by_role(settings: StackSettings, servers: Sequence[str]) -> dict[str, Servers]:
    """Return the servers by ``layer/role``. Only a Raft group that serves two layers is in two roles."""
    deployment = deploy(settings, servers)
    search = smartsearch.lay_out(deployment.search, search_settings(settings))
    roles = {
        "veristore/replica": deployment.object_group,
        "metadata/replica": deployment.metadata_group,
        "smartsearch/broker": search.brokers,
        "smartsearch/controller": (search.controller,),
        "smartsearch/database": (search.database,),
        "smartsearch/embedder": (search.embedder,),
        "smartsearch/api": (search.api,),
        "smartsearch/relay": search.relays,
        "smartsearch/caretaker": (search.caretaker,),
        "smartsearch/worker": search.workers,
        "agentflow/decider": deployment.deciders,
        "agentflow/worker": deployment.flow_workers,
        "agentflow/notifier": (deployment.notifier,),
        "veristore/caretaker": (deployment.caretaker,),
        "serving/engine": deployment.engines,
        "serving/router": deployment.routers,
        "preload/controller": deployment.serverless[:1],
        "preload/worker": deployment.serverless[1:],
    }
    if deployment.veriflow:
        cluster = veriflow.layout_of(deployment.veriflow, veriflow_settings(settings))
        roles |= {
            "veriflow/store": (cluster.store,),
            "veriflow/front": cluster.apis,
            "veriflow/scheduler": cluster.schedulers,
            "veriflow/controller": cluster.controllers,
            "veriflow/checkpoints": (cluster.checkpoints,),
            "veriflow/agent": cluster.agents,
            "veriflow/runtime": cluster.runtimes,
        }
    if deployment.experts:
        mixture = rfid_moe.assign_roles(deployment.experts, settings.mixture)
        roles |= {
            "experts/ledger": (mixture.ledger,),
            "experts/controller": mixture.controllers,
            "experts/dispatcher": mixture.dispatchers,
            "experts/expert": mixture.nodes,
        }
    for organisation in deployment.organisations:
        roles[f"{organisation.name}/replica"] = organisation.servers
        roles[f"{organisation.name}/anchor"] = (organisation.anchor,)
    return {role: tuple(holders) for role, holders in roles.items() if holders}


def fixed_roles(settings: StackSettings, servers: Sequence[str]) -> dict[str, Servers]:
    """Return the roles, and each layer as a role of all its servers."""
    roles = servers_by_role(settings, servers)
    layers: dict[str, Servers] = {}
    for role, holders in roles.items():
        layer = role.partition("/")[0]
        layers[layer] = (*layers.get(layer, ()), *holders)
    if anchors := tuple(organisation.anchor for organisation in deploy(settings, servers).organisations):
        layers |= {"agreement": anchors, "agreement/anchor": anchors}
    return layers | roles
