"""The stack's fault model. Every layer tolerates crashes, and only the organisations' ledger a Byzantine node."""

from collections.abc import Iterator

from models import raft
from models.patterns.assumptions import intact_disks, intact_messages, surviving_roles, usable_disks, wiped_servers
from models.smartsearch import log_assumptions
from models.stack.invariants.layers.wrappers import Layers
from models.stack.protocol.deployment import Deployment, deploy, search_settings
from models.stack.protocol.roles import servers_by_role
from models.stack.settings import StackSettings
from sim import RunRecord, System
from sim.invariants import BrokenAssumption, join_names

_STATEFUL_ROLES = ("agentflow/notifier", "veriflow/store", "veriflow/checkpoints", "experts/ledger")
"""Outside Raft and SmartSearch, the roles whose disks hold the only copy of some data."""


def broken_assumptions(system: System[StackSettings], record: RunRecord) -> Iterator[BrokenAssumption]:
    deployment, layers = deploy(system.parameters, system.servers), system.shared(Layers)
    yield from _honest_layers(system, deployment, record)
    yield from _enough_correct_anchors(deployment, record)
    yield from intact_messages(record)
    for group in deployment.raft_groups.values():
        yield from raft.group_assumptions(system.parameters.store, group, record)
    roles = servers_by_role(system.parameters, system.servers)
    stateful = [
        server for role in _STATEFUL_ROLES for server in roles.get(role, ()) if server not in layers.volume_owners
    ]
    anchors = [organisation.anchor for organisation in deployment.organisations]
    services = (deployment.notifier, *deployment.engines, *deployment.routers, *deployment.veriflow)
    yield from usable_disks(record, (*services, *deployment.experts, *deployment.serverless), stateful)
    yield from intact_disks(record, wiped_servers(record, anchors))
    yield from surviving_roles(system, record)
    search = System("smartsearch", deployment.search, search_settings(system.parameters))
    yield from log_assumptions(search, record, parameter="search: {flush: each}")


def _honest_layers(
    system: System[StackSettings], deployment: Deployment, record: RunRecord
) -> Iterator[BrokenAssumption]:
    liars = record.byzantine.difference(organisation.anchor for organisation in deployment.organisations)
    if not liars:
        return
    roles = servers_by_role(system.parameters, system.servers)
    role_of = {node: next((role for role in roles if node in roles[role]), "client") for node in sorted(liars)}
    nodes = join_names([f"{node} ({role})" for node, role in role_of.items()])
    layers = list(dict.fromkeys(role.partition("/")[0] for role in role_of.values()))
    subject = "that layer tolerates" if len(layers) == 1 else "those layers tolerate"
    condition = "" if deployment.organisations else "with `organisations: true`, "
    yield BrokenAssumption(
        "byzantine",
        f"a fault made {nodes} Byzantine, but {subject} only crashes; {condition}the stack tolerates one Byzantine "
        "anchor, from role:org-1/anchor to role:org-4/anchor",
    )


def _enough_correct_anchors(deployment: Deployment, record: RunRecord) -> Iterator[BrokenAssumption]:
    """An anchor that has lost its journal can contradict its earlier votes, as a Byzantine anchor does."""
    anchors = [organisation.anchor for organisation in deployment.organisations]
    unsafe = [anchor for anchor in anchors if anchor in record.byzantine or record.disturbances.damaging(anchor)]
    faulty = [anchor for anchor in anchors if anchor in unsafe or anchor in record.down]
    if len(faulty) > 1:
        yield BrokenAssumption(
            "too-many-faulty",
            f"the anchors {join_names(faulty)} were Byzantine, lost data or stayed down, but the ledger tolerates only "
            f"one faulty anchor of {len(anchors)}",
            is_for_liveness=len(unsafe) <= 1,
        )
