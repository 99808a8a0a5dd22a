"""Runs the checks of each layer's own model inside the AI stack.

The simulator treats the stack as one system, so that end-to-end checks see all events. A layer's checks get a separate
`System` with that layer's servers and parameters, and a filtered view of the events.
"""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import replace
from typing import Any

from models.bft.invariants.base import NotApplicable
from models.stack.invariants.layers.verdicts import LayerVerdicts
from models.stack.invariants.replicas import WipedReplicas, has_quorum
from sim import Check, Emitted, Event, RunRecord, System, Verdict
from sim.adversary import Acted
from sim.invariants import nothing_judged

Observe = Callable[[Emitted], None]


class Layers:
    """The systems of the layers in one run."""

    def __init__(self) -> None:
        self.systems: dict[str, System] = {}
        self.callers: dict[str, tuple[str, ...]] = {}
        """Clients by layer. If a layer is listed here, its checks see only these clients and its own servers."""

        self.wiped = WipedReplicas()
        self.dispatchers: dict[str, Dispatcher] = {}
        self.volume_owners: tuple[str, ...] = ()
        """The servers that keep their state in the Raft group `metadata` instead of on a disk."""

    def unavailable_nodes(self, down: tuple[str, ...]) -> tuple[str, ...]:
        """Return the nodes that are down. If the metadata group has no quorum, add the nodes that depend on it."""
        group = self.systems["metadata"].servers if self.volume_owners else ()
        is_served = has_quorum(group, {*down, *self.wiped.starts})
        return down if is_served else tuple(dict.fromkeys((*down, *self.volume_owners)))

    def node_filter(self, layer: str, siblings: Iterable[str]) -> Callable[[str], bool]:
        """Return a predicate for the nodes whose events the layer's checks receive.

        `siblings` are other layers that emit the same event types, so their nodes must be left out.
        """
        members = self.nodes(layer)
        if layer in self.callers:
            return members.__contains__
        excluded = frozenset(name for sibling in siblings for name in self.nodes(sibling)) - members
        return lambda name: name not in excluded

    def nodes(self, layer: str) -> frozenset[str]:
        return frozenset((*self.systems[layer].servers, *self.callers.get(layer, ())))


class Dispatcher:
    """Filters each event once and passes it to all interested checks of one layer.

    Once one of the layer's `callers` has acted as a Byzantine node, its events no longer count. They describe the
    requests that its honest code made, and not those that the servers received.
    """

    def __init__(self, node_filter: Callable[[str], bool], callers: tuple[str, ...] = ()) -> None:
        self._callers = callers
        self._lying_callers: set[str] = set()
        self._node_filter = node_filter
        self._checks: list[Check] = []
        self._observers_by_watched_kind: dict[type[Event], list[Observe]] = {}
        self._observers_by_emitted_kind: dict[type[Event], list[Observe]] = {}
        if callers:
            self._observers_by_watched_kind[Acted] = [self._on_misbehaviour]

    def _on_misbehaviour(self, emitted: Emitted) -> None:
        if emitted.node in self._callers:
            self._lying_callers.add(emitted.node)

    def add(self, check: Check) -> bool:
        """Subscribe a check. Return whether it is the first one."""
        self._checks.append(check)
        for kind, observer in check.event_observers():
            self._observers_by_watched_kind.setdefault(kind, []).append(observer)
        return len(self._checks) == 1

    @property
    def kinds(self) -> tuple[type[Event], ...]:
        return tuple(self._observers_by_watched_kind)

    @property
    def violated(self) -> bool:
        return any(check.violated for check in self._checks)

    def observe(self, emitted: Emitted) -> None:
        if self._node_filter(emitted.node) and emitted.node not in self._lying_callers:
            kind = type(emitted.event)
            observers = self._observers_by_emitted_kind.get(kind)
            for observe in self._resolve(kind) if observers is None else observers:
                observe(emitted)

    def has_seen(self, kinds: tuple[type[Event], ...]) -> bool:
        return any(issubclass(kind, kinds) for kind in self._observers_by_emitted_kind)

    def _resolve(self, kind: type[Event]) -> list[Observe]:
        """Find and cache the observers of an event type and its base classes."""
        observers: list[Observe] = []
        for base in kind.__mro__:
            observers += [
                observer for observer in self._observers_by_watched_kind.get(base, ()) if observer not in observers
            ]
        self._observers_by_emitted_kind[kind] = observers
        return observers


class LayerCheck(Check):
    """Wraps one check of a layer.

    Only the layer's first wrapper subscribes to events. That wrapper passes the events to the dispatcher, which serves
    all of the layer's checks.
    """

    def __init__(
        self, layer: str, check: Check, layers: Layers, verdicts: LayerVerdicts, dispatcher: Dispatcher
    ) -> None:
        self.name = f"{layer}/{check.name}"
        self.settle_wanted_ns = max(check.settle_needed_ns, check.settle_wanted_ns)
        self._layer = layer
        self._check = check
        self._layers = layers
        self._servers = frozenset(layers.systems[layer].servers)
        self._verdicts = verdicts
        self._dispatcher = dispatcher
        self._is_first = dispatcher.add(check)

    @property
    def watches(self) -> tuple[type[Event], ...]:  # type: ignore[override]
        """The simulator reads this after all checks have been created."""
        return self._dispatcher.kinds if self._is_first else ()

    @property
    def violated(self) -> bool:
        return self._dispatcher.violated if self._is_first else self._check.violated

    def observe(self, emitted: Emitted) -> None:
        self._dispatcher.observe(emitted)

    def conclude(self, record: RunRecord) -> Verdict:
        """Return the check's verdict as ``<layer>/<check>``, and record it for the `layers` check."""
        layer_record = replace(
            record,
            history=self._verdicts.history(record),
            servers=tuple(name for name in record.servers if name in self._servers),
            down=tuple(name for name in self._layers.unavailable_nodes(record.down) if name in self._servers),
        )
        verdict = replace(self._check.conclude(layer_record), check=self.name)
        if verdict.status == "pass" and self._check.watches and not self._dispatcher.has_seen(self._check.watches):
            verdict = nothing_judged(self.name, "the layer emitted no event that this check watches", verdict.kind)
        self._verdicts.add(self._layer, verdict)
        return verdict

    def verdicts(self, record: RunRecord) -> Iterable[Verdict]:
        """Omit a check that does not apply to the layer's protocol, such as that of another agreement algorithm."""
        return () if isinstance(self._check, NotApplicable) else (self.conclude(record),)


class AbsentLayerCheck(Check):
    """Replaces a check of a layer or a feature that is not deployed. A run has no verdict of it."""

    def __init__(self, name: str, layer: str) -> None:
        self.name = name
        self._layer = layer

    def conclude(self, record: RunRecord) -> Verdict:  # noqa: ARG002
        return nothing_judged(self.name, f"there is no layer {self._layer} here")

    def verdicts(self, record: RunRecord) -> Iterable[Verdict]:  # noqa: ARG002
        return ()


CheckFactory = Callable[[System[Any]], Check]


def layer_checks(
    layer: str, checks: Mapping[str, CheckFactory], siblings: tuple[str, ...] = ()
) -> dict[str, CheckFactory]:
    """Wrap a layer's check factories. `siblings` are other layers that emit the same event types."""

    def wrap(name: str, check: CheckFactory) -> CheckFactory:
        def create(system: System) -> Check:
            layers = system.shared(Layers)
            if layer not in layers.systems:
                return AbsentLayerCheck(name, layer)
            dispatcher = layers.dispatchers.get(layer)
            if dispatcher is None:
                dispatcher = Dispatcher(layers.node_filter(layer, siblings), layers.callers.get(layer, ()))
                layers.dispatchers[layer] = dispatcher
            return LayerCheck(layer, check(layers.systems[layer]), layers, system.shared(LayerVerdicts), dispatcher)

        return create

    return {f"{layer}/{name}": wrap(f"{layer}/{name}", check) for name, check in checks.items()}
