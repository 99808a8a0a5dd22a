"""Defines the AI stack, a model that is composed of other models (its layers), and builds its nodes."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from types import ModuleType

from typing_extensions import override

from models import agentflow, bft, llm_cache, raft, rfid_moe, smartsearch, tyche, veriflow, veristore
from models.stack import events
from models.stack.aliases import ALIASES
from models.stack.analysis.layering import StackLayering
from models.stack.clients import CORPUS_VERBS, POLL_INTERVAL, VERBS, StackClient
from models.stack.invariants import CHECKS, LEDGER_CHECKS
from models.stack.invariants.agreement import GroupsAgree
from models.stack.invariants.assumptions import broken_assumptions
from models.stack.invariants.landmarks import LANDMARKS
from models.stack.invariants.layers.abandoned_requests import preload_liveness, serving_liveness
from models.stack.invariants.layers.workflow_deadlines import WorkflowLiveness
from models.stack.invariants.layers.wrappers import CheckFactory, Layers, layer_checks
from models.stack.mutants import LEDGER_MUTANTS, MUTANTS
from models.stack.mutants.store import MUTANTS as STORE_MUTANTS
from models.stack.protocol.deployment import deploy, expert_layer_size, servers_needed
from models.stack.protocol.gpus.engine import GpuEngine
from models.stack.protocol.organisations.anchor import Anchor
from models.stack.protocol.organisations.messages import Organisations
from models.stack.protocol.organisations.replica import OrgReplica, replica_class
from models.stack.protocol.parts import StackParts
from models.stack.protocol.ports.stand_in_inference import StandInEngine
from models.stack.protocol.roles import fixed_roles
from models.stack.protocol.store.caretaker import StoreMaintenance
from models.stack.protocol.store.group_replica import GroupReplica, StoreFactory
from models.stack.protocol.store.hosted_store import HostedStore
from models.stack.protocol.store.parts import StoreParts
from models.stack.protocol.store.raft_port import RaftPort
from models.stack.protocol.store.replica import StoreReplica
from models.stack.protocol.store.replicated_state import with_replicated_state
from models.stack.protocol.store.settings import StoreSettings
from models.stack.protocol.wiring import Wiring
from models.stack.protocol.workflows.leader_client import StackDecider, StackWorker
from models.stack.settings import OrganisationSettings, StackSettings
from sim import SECOND, Actor, Event, Model, Mutant, Parameters, Script, System
from sim.parameters import Defaults

# Derives the event declarations and the aliases of a composed model from the models of its layers.


def combined_events(layers: Sequence[Model], *modules: ModuleType) -> tuple[type[Event] | ModuleType, ...]:
    """Return `modules` and the events of all layers.

    If any layer declares no events, return an empty tuple. With a partial list, validation would reject scenarios that
    name an unlisted event.
    """
    if not all(layer.events for layer in layers):
        return ()
    return tuple(dict.fromkeys((*modules, *(entry for layer in layers for entry in layer.events))))


def with_layer_aliases(model: Model, layers: Iterable[tuple[str, Model]]) -> Model:
    """Return `model` with the aliases (old name -> new name) of its layers added.

    `layers` holds (prefix, layer) pairs. `model` puts the prefix before the names of that layer's checks, roles and so
    on.
    """
    names = {*model.checks, *model.landmarks, *model.roles, *model.mutants, *model.parameters.model_fields}
    event_names = {kind.__name__ for kind in model.event_types}
    aliases = dict(model.aliases)
    for prefix, layer in layers:
        for old, new in layer.aliases.items():
            if prefix + new in names:
                aliases[prefix + old] = prefix + new
            elif new in event_names and old not in event_names:  # skip an old name that another layer still uses
                aliases[old] = new
    return replace(model, aliases=aliases)


# The model `REPLICATED_STORE`: VeriStore, an object store, as a state machine on Raft.
#
# Raft's log is the store's write-ahead log, and Raft provides snapshots and reads. Object chunks are ordinary commands.
# A client gets its reply after the command is committed and applied.


class ReplicatedStoreClient(veristore.StoreClient):
    """A client of the store that reaches it through Raft.

    If `caretaker` is true, the client also drives the store's logical clock and garbage collection.
    """

    def __init__(
        self, group: Sequence[str], script: Script, settings: StoreSettings, parts: StoreParts, caretaker: bool
    ) -> None:
        super().__init__(("store",), script, settings, parts.store.client, caretaker)
        self._group = tuple(group)
        self._raft_settings = settings

    @override
    def port(self, server: str, purpose: str) -> veristore.StoreConnection:
        retries = self.random.child("retries", server, purpose)
        return RaftPort(raft.ClientSession(self, self._group, self._raft_settings, retries))


def build_store(system: System[StoreSettings, StoreParts]) -> None:
    settings = system.parameters
    parts = system.parts(StoreParts())
    replica = parts.replica or StoreReplica
    for name in system.servers:
        system.server(name, partial(replica, settings, system.servers, parts))
    for number, script in enumerate(system.scripts):
        client = partial(ReplicatedStoreClient, system.servers, script, settings, parts, caretaker=number == 0)
        system.client(script.client, client)


def _store_defaults(settings: StoreSettings) -> Defaults:
    assert raft.MODEL.defaults is not None
    return replace(raft.MODEL.defaults(settings), parameters=veristore.QUICK_COLLECTION, rate="10/s")


REPLICATED_STORE = Model(
    name="models.stack:REPLICATED_STORE",
    about="VeriStore replicated by Raft: keys, objects and multipart uploads on a group that repairs corrupt disks",
    build=build_store,
    parameters=StoreSettings,
    spec="object-store",
    verbs=veristore.VERBS,
    checks={**raft.CHECKS, **veristore.KV_CHECKS, **veristore.object_checks(replicated=True)},
    landmarks={**raft.LANDMARKS, **veristore.OBJECT_LANDMARKS},
    roles=raft.MODEL.roles,
    mutants=STORE_MUTANTS,
    validate=raft.MODEL.validate,
    defaults=_store_defaults,
    assumptions=raft.MODEL.assumptions,
    optional_checks=raft.MODEL.optional_checks,
    events=combined_events([raft.MODEL, veristore.MODEL]),
)
REPLICATED_STORE = with_layer_aliases(REPLICATED_STORE, [("", raft.MODEL), ("", veristore.MODEL)])


# Defines the AI stack, a model that is composed of other models (its layers), and builds its nodes.
#
# Example: `systems: {stack: {model: stack, parameters: {size: small}}}`.
#
# The layers are VeriStore (object store), AgentFlow (workflow engine), SmartSearch (document search), Veriflow (GPU
# orchestrator), `llm_cache` (LLM serving), `rfid_moe` (mixture of experts) and Tyche (serverless functions, called
# `preload` here). A layer's parts are its replaceable components.


AGREEMENT = bft.Settings(protocol="pmvba", service="log", reliable=True, durable=True)
"""The organisations use Prioritized-MVBA (multi-valued Byzantine agreement) with retransmission and recovery."""


def build(system: System[StackSettings, StackParts]) -> None:
    settings = system.parameters
    parts = system.parts(StackParts())
    StackBuilder(system, Wiring(settings, deploy(settings, system.servers), parts)).assemble()


class StackBuilder:
    """Creates the servers and clients of one stack."""

    def __init__(self, system: System, wiring: Wiring) -> None:
        self._system = system
        self._wiring = wiring
        self._settings = wiring.settings
        self._parts = wiring.parts
        self._deployment = wiring.deployment
        self._layers = system.shared(Layers).systems
        self._store = wiring.settings.store
        if wiring.settings.operator:  # it removes a wiped voter even from a group of the minimum size
            self._store = self._store.model_copy(update={"removable": system.servers})

    def assemble(self) -> None:
        self._build_raft_groups()
        self._build_search()
        self._build_agentflow()
        self._build_veriflow()
        self._build_serving()
        self._build_experts()
        self._build_serverless()
        self._build_organisations()
        self._replicate_state()
        for script in self._system.scripts:
            self._system.client(script.client, partial(StackClient, self._wiring, script))

    def _replicate_state(self) -> None:
        """Move the state of the routers and of Veriflow's two stateful servers to the Raft group for metadata."""
        if self._settings.service_state == "local":
            return
        names = self._deployment.routers
        if self._deployment.veriflow:
            names += (self._wiring.veriflow_layout.store, self._wiring.veriflow_layout.checkpoints)
        self._system.shared(Layers).volume_owners = names
        for name in names:
            factory, _ = self._system.factories[name]
            self._system.server(name, with_replicated_state(factory, self._wiring))

    def _build_raft_groups(self) -> None:
        """Build the Raft groups for objects and for workflow metadata. A small stack uses one group for both."""
        deployment, store = self._deployment, self._store
        self._layers["veristore"] = System("veristore", deployment.object_group, store)
        self._layers["metadata"] = System("metadata", deployment.metadata_group, store)
        for names in dict.fromkeys((deployment.object_group, deployment.metadata_group)):
            store_factory = self._workflow_store_factory() if names == deployment.metadata_group else None
            for name in names:
                self._system.server(name, partial(self._parts.replica, store, names, self._parts.store, store_factory))
        operated = tuple(deployment.raft_groups.values()) if self._settings.operator else ()
        self._system.server(deployment.caretaker, partial(StoreMaintenance, deployment.object_group, store, operated))

    def _build_organisations(self) -> None:
        """Give each organisation a Raft group and an anchor. The anchor is its party in the Byzantine agreement."""
        orgs, store = self._deployment.organisations, self._store
        self._system.shared(Organisations).all = orgs
        for org in orgs:
            self._layers[org.name] = System(org.name, org.servers, store)
            self._system.shared(Layers).callers[org.name] = (org.anchor,)
            for name in org.servers:
                self._system.server(name, partial(replica_class(org), store, org.servers, StoreParts(), new_store=None))
            anchor = partial(self._parts.anchor, AGREEMENT, org, orgs, store, self._parts.ledger, self._parts.agreement)
            self._system.server(org.anchor, anchor)
        if orgs:
            self._layers["agreement"] = System("agreement", tuple(org.anchor for org in orgs), AGREEMENT)

    def _workflow_store_factory(self) -> StoreFactory:
        """Return a factory for AgentFlow's store, which runs inside the leader of the metadata group.

        The commit gate delays the store's output until Raft has committed its writes.
        """
        settings, parts = self._settings, self._parts.flow

        def host(server: Actor, store: RaftPort) -> HostedStore:
            gate = self._parts.gate(server, store, "agentflow", commit_interval=settings.gather, fails_over=True)
            return HostedStore(server, gate, settings.flow, parts)

        return host

    def _build_search(self) -> None:
        parts = replace(
            self._parts.search,
            attempt=self._wiring.subclass_with_wiring(self._parts.ingestion_attempt),
            api=self._wiring.subclass_with_wiring(self._parts.api),
        )
        self._build_layer(
            "smartsearch", self._deployment.search, self._wiring.search_settings, parts, smartsearch.MODEL
        )
        self._layers["smartsearch"].scripts = self._system.scripts  # its liveness check estimates the backlog

    def _build_serving(self) -> None:
        deployment, settings = self._deployment, self._settings
        if settings.inference == "stand_in":
            for name in deployment.engines:
                self._system.server(name, partial(self._parts.stand_in_engine, settings, self._parts.concurrency_limit))
            return
        parts = self._parts.serving
        if settings.gpus == "veriflow":
            parts = replace(parts, engine=self._wiring.subclass_with_wiring(self._parts.gpu_engine))
        self._build_layer(
            "serving", (*deployment.routers, *deployment.engines), self._wiring.serving_settings, parts, llm_cache.MODEL
        )

    def _build_experts(self) -> None:
        if self._settings.experts:
            self._build_layer(
                "experts", self._deployment.experts, self._settings.mixture, self._parts.mixture, rfid_moe.MODEL
            )

    def _build_serverless(self) -> None:
        """Build the serverless layer. If Veriflow is deployed, the workers reserve their GPU memory there."""
        settings, names = self._settings, self._deployment.serverless
        if not names:
            return
        parts = self._parts.preload
        self._build_layer("preload", names, settings.preload, parts, tyche.MODEL)
        if settings.gpus == "veriflow":
            functions = {entry.name: entry.as_function() for entry in settings.preload.functions}
            worker = partial(
                self._wiring.subclass_with_wiring(self._parts.preload_worker),
                names[0],
                settings.preload,
                functions,
                parts,
            )
            for name in names[1:]:  # the first server is the controller
                self._system.server(name, worker)

    def _build_veriflow(self) -> None:
        if self._settings.gpus == "stand_in":
            return
        wiring, parts = self._wiring, self._parts.cluster
        self._build_layer("veriflow", self._deployment.veriflow, wiring.veriflow_settings, parts, veriflow.MODEL)
        checkpoints = partial(wiring.subclass_with_wiring(self._parts.checkpoints), wiring.veriflow_settings, parts)
        self._system.server(wiring.veriflow_layout.checkpoints, checkpoints)

    def _build_layer(
        self, name: str, servers: Sequence[str], parameters: Parameters, parts: object, model: Model
    ) -> None:
        """Build a layer with its own model.

        `System` accepts custom parts only inside a `Mutant`, the object that describes a bug for mutation tests. So the
        parts are wrapped in one, although they are correct.
        """
        composed = Mutant("composed", "the parts that the stack chose for this layer", breaks=(), part=parts)
        layer = self._layers[name] = System(name, servers, parameters, composed)
        model.build(layer)
        for server, (factory, _) in layer.factories.items():
            self._system.server(server, factory)

    def _build_agentflow(self) -> None:
        """Build AgentFlow. Deciders run workflow code to choose the next steps, and workers execute those steps."""
        deployment, settings = self._deployment, self._settings
        self._layers["agentflow"] = System(
            "agentflow",
            (*deployment.metadata_group, *deployment.deciders, *deployment.flow_workers, deployment.notifier),
            settings.flow,
        )
        documents = self._parts.documents(self._wiring).program()
        questions = self._parts.questions(self._wiring).program()
        rollouts = self._parts.rollouts(self._wiring).program()
        program = agentflow.Program(
            {**documents.flows, **questions.flows, **rollouts.flows},
            {**documents.activities, **questions.activities, **rollouts.activities},
            rollouts.undos,
        )
        for name in deployment.deciders:
            self._system.server(
                name, partial(StackDecider, deployment.metadata_group, settings.flow, self._parts.flow, program)
            )
        for name in deployment.flow_workers:
            self._system.server(name, partial(self._parts.worker, deployment.metadata_group, settings.flow, program))
        self._system.server(deployment.notifier, partial(agentflow.Service, settings.flow, agentflow.Ledger))


def validate(settings: StackSettings, servers: int) -> Iterable[tuple[str, str]]:
    """Yield (parameter, message) for each conflict in the settings."""
    needed = servers_needed(settings)
    if servers != needed:
        yield "nodes", f"size {settings.size} has {needed} servers, found {servers}; omit `nodes`"
    if settings.rollouts and settings.inference == "stand_in":
        yield "rollouts", "stand-in engines have one version; expected inference: cache"
    if settings.experts:
        for name, message in rfid_moe.MODEL.validate(settings.mixture, expert_layer_size(settings)):
            yield f"mixture.{name}", message


def defaults(settings: StackSettings) -> Defaults:
    """A training job may wait for a GPU until other jobs have ended, so the timeout allows for several."""
    train_ns = settings.train.high + POLL_INTERVAL
    return Defaults(
        parameters={"search": {"flush": "each"}},
        rate="2/s",
        mix={"submit": 3, "status": 1, "search": 2, "ask": 2, "train": 1},
        timeout_ns=5 * SECOND + 2 * train_ns,
        durations_ns={"train": train_ns},
    )


def _roles() -> Mapping[str, Callable[[Mapping[str, Actor]], Iterable[str]]]:
    """Return the roles that faults can target, such as `role:veristore/leader`."""
    search = {f"smartsearch/{role}": find for role, find in smartsearch.MODEL.roles.items()}
    return {
        **search,
        "veristore/leader": lambda actors: _leaders(actors, of_metadata_group=False),
        "metadata/leader": lambda actors: _leaders(actors, of_metadata_group=True),
        "veristore/server": lambda actors: [name for name, actor in actors.items() if isinstance(actor, GroupReplica)],
        "agentflow/decider": _select_by_type(StackDecider),
        "agentflow/worker": _select_by_type(StackWorker),
        "agentflow/notifier": _select_by_type(agentflow.Service),
        "veristore/caretaker": _select_by_type(StoreMaintenance),
        "serving/engine": _select_by_type(StandInEngine, llm_cache.Engine),
        "serving/router": _select_by_type(llm_cache.Router),
        "serving/hot": _busiest_engine,
        **{f"veriflow/{role}": find for role, find in veriflow.MODEL.roles.items()},
        **{f"preload/{role}": find for role, find in tyche.MODEL.roles.items()},
        **{f"experts/{role}": rfid_moe.MODEL.roles[role] for role in ("ledger", "dispatcher", "expert", "hottest")},
        "agreement/anchor": _select_by_type(Anchor),
        "leader": lambda actors: _leaders(actors, of_metadata_group=False),
    }


def _select_by_type(*kinds: type[Actor]) -> Callable[[Mapping[str, Actor]], list[str]]:
    return lambda actors: [name for name, actor in actors.items() if isinstance(actor, kinds)]


def _busiest_engine(actors: Mapping[str, Actor]) -> Iterable[str]:
    """Select the busiest of the engines that are serving."""
    serving = {name: actor for name, actor in actors.items() if not isinstance(actor, GpuEngine) or actor.is_serving}
    return llm_cache.MODEL.roles["hot"](serving)


def _leaders(actors: Mapping[str, Actor], *, of_metadata_group: bool) -> Iterable[str]:
    """Select the leader of the metadata group if `of_metadata_group`, else that of the object group."""
    group = {
        name: actor
        for name, actor in actors.items()
        if isinstance(actor, GroupReplica) and not isinstance(actor, OrgReplica)
    }
    # If all replicas host the workflow store, there is only one group.
    is_shared = len({actor.hosts_workflow_store for actor in group.values()}) == 1
    return raft.leaders(
        {name: actor for name, actor in group.items() if is_shared or actor.hosts_workflow_store == of_metadata_group}
    )


def _organisation_leader(organisation: str) -> Callable[[Mapping[str, Actor]], Iterable[str]]:
    return lambda actors: raft.leaders(
        {
            name: actor
            for name, actor in actors.items()
            if isinstance(actor, OrgReplica) and actor.organisation == organisation
        }
    )


ORGANISATION_NAMES = tuple(f"org-{n}" for n in range(1, 5))

LAYER_MODELS = (
    *((f"{group}/", raft.MODEL) for group in ("raft", "veristore", "metadata", *ORGANISATION_NAMES)),
    *((f"{group}/", veristore.MODEL) for group in ("veristore", *ORGANISATION_NAMES)),
    ("smartsearch/", smartsearch.MODEL),
    ("agentflow/", agentflow.MODEL),
    ("veriflow/", veriflow.MODEL),
    ("preload/", tyche.MODEL),
    ("experts/", rfid_moe.MODEL),
    ("serving/", llm_cache.MODEL),
    ("agreement/", bft.MODEL),
)
"""Each layer's model and prefix. The stack puts the prefix before the names of the layer's checks, roles and so on."""


def _group_checks(*groups: str) -> dict[str, CheckFactory]:
    """Return the checks of these Raft groups. Each group's checks ignore the servers of the others."""
    checks: dict[str, CheckFactory] = {}
    store = {**raft.CHECKS, **veristore.object_checks(replicated=True)}
    for name in groups:
        siblings = tuple(group for group in groups if group != name)
        checks |= layer_checks(name, raft.CHECKS if name == "metadata" else store, siblings)
    return checks


CHECKS_OF_LAYERS = {
    **_group_checks("veristore", "metadata"),
    **layer_checks("smartsearch", smartsearch.CHECKS),
    **layer_checks("agentflow", {**agentflow.ENGINE_CHECKS, "liveness": WorkflowLiveness}),
    **layer_checks("veriflow", veriflow.MODEL.checks),
    **layer_checks("preload", {**tyche.MODEL.checks, "liveness": preload_liveness}),
    **layer_checks("experts", rfid_moe.MODEL.checks),
    **layer_checks("serving", {**llm_cache.MODEL.checks, "liveness": serving_liveness}),
}


def _with_organisations(stack: Model) -> Model:
    """Add the checks, roles and mutants of the organisations and their ledger."""
    layers = CHECKS_OF_LAYERS | _group_checks("veristore", "metadata", *ORGANISATION_NAMES)
    end_to_end = {name: create for name, create in stack.checks.items() if name not in layers}
    extended = replace(
        stack,
        checks={**layers, **layer_checks("agreement", bft.CHECKS), **end_to_end, **LEDGER_CHECKS},
        roles={**{f"{name}/leader": _organisation_leader(name) for name in ORGANISATION_NAMES}, **stack.roles},
        mutants={**stack.mutants, **LEDGER_MUTANTS},
    )
    return with_layer_aliases(extended, LAYER_MODELS)


STACK = Model(
    name="stack",
    about="The full stack: VeriStore and AgentFlow on Raft, SmartSearch, LLM serving, Veriflow, end-to-end checks",
    build=build,
    parameters=StackSettings,
    verbs=VERBS,
    admin_verbs=CORPUS_VERBS,
    validate=validate,
    servers_needed=servers_needed,
    fixed_roles=fixed_roles,
    checks={**CHECKS_OF_LAYERS, **CHECKS},
    optional_checks={"agreement": lambda system: GroupsAgree(deploy(system.parameters, system.servers))},
    defaults=defaults,
    assumptions=broken_assumptions,
    extensions={"organisations": _with_organisations},
    landmarks=LANDMARKS,
    roles=_roles(),
    hides_leader_from_nemesis=True,
    mutants=MUTANTS,
    layering=StackLayering,
    events=combined_events([model for _, model in LAYER_MODELS], events),
    aliases=ALIASES,
)
STACK = with_layer_aliases(STACK, LAYER_MODELS)

ORGANISATIONS = replace(
    _with_organisations(STACK),
    name="models.stack:ORGANISATIONS",
    about="The full stack plus four organisations that agree on a shared ledger with Prioritized-MVBA",
    parameters=OrganisationSettings,
    extensions={},
    mutants=LEDGER_MUTANTS,
)
