"""Tells `sim explain` and the reports to which layer of the AI stack each node and event belongs."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from string import Formatter

from models import agentflow
from models.stack.analysis.correlation import Fields, correlation_ids_of, type_names
from models.stack.analysis.gauges import Gauge, gauges
from models.stack.analysis.phrases import EMPTY_VALUES, PHRASES
from models.stack.invariants.layers.verdicts import LAYER_ORDER
from models.stack.invariants.layers.wrappers import Layers
from models.stack.protocol.roles import servers_by_role
from models.stack.settings import StackSettings
from sim import Emitted, System

_STEP_SCHEDULED = type_names(agentflow.StepScheduled)


class StackLayering:
    """Implements the protocol `sim.model.Layering` for a stack that has been built.

    A message or event is passed as its type name, `kind`, and its `fields`. A record that is nested in `fields` has its
    type name under the key "".
    """

    check = "layers"  # the check that names the lowest failing layer

    def __init__(self, system: System[StackSettings]) -> None:
        built = system.shared(Layers).systems
        self._step_names: dict[tuple[str, str], str] = {}
        self._layers_by_node: dict[str, list[str]] = {}
        for name in LAYER_ORDER:
            for node in built[name].servers if name in built else ():
                self._layers_by_node.setdefault(node, []).append(name)
        self._roles = dict(_roles(system))
        for node in system.servers:
            self._layers_by_node.setdefault(node, [self._roles[node].partition("/")[0]] if node in self._roles else [])
        present = {layers[0] for layers in self._layers_by_node.values() if layers}
        self.layers = (*(name for name in LAYER_ORDER if name in built or name in present), "clients")

    def role_of(self, node: str, packages: Sequence[str] = ()) -> str:
        """Return the node's layer and role, such as ``agentflow/worker``.

        If the node hosts several layers, prefer the one whose Python package is in `packages`.
        """
        layers = self._layers_by_node.get(node)
        if layers is None:
            return "clients"
        package_names = {package.rpartition(".")[2] for package in packages}
        layer = next((name for name in layers if name in package_names), layers[0] if layers else "")
        layer_of_role, _, role = self._roles.get(node, "").partition("/")
        return f"{layer}/{role}" if role and layer_of_role == layer else layer

    def gauges(self, emitted: Iterable[Emitted], end_ns: int) -> Mapping[str, Gauge]:
        return gauges(emitted, lambda node: self.role_of(node).partition("/")[0], end_ns)

    def correlation_ids(self, kind: str, fields: Fields) -> Sequence[str]:
        self._remember_step(fields)
        return tuple(dict.fromkeys(correlation_ids_of(kind, fields)))

    def _remember_step(self, fields: Fields) -> None:
        """Remember the name of a workflow step. Only the record that schedules the step contains it."""
        nested = fields.get("event")
        if isinstance(nested, Mapping) and nested.get("") in _STEP_SCHEDULED:
            self._step_names[str(fields["run"]), str(nested["id"])] = str(nested["name"])

    def describe(self, kind: str, fields: Fields) -> str:
        nested, job = fields.get("event"), fields.get("job")
        if isinstance(nested, Mapping):
            kind, fields = str(nested[""]), {**fields, **nested}
        if isinstance(job, Mapping):
            fields = {**job, **fields}
        phrase = PHRASES.get(kind)
        if phrase is None:
            return ""
        formatted = {
            name: self._format_field(name, value, str(fields.get("run"))) for name, value in fields.items() if name
        }
        return phrase.format_map(formatted) if all(name in formatted for name in _placeholders(phrase)) else ""

    def _format_field(self, name: str, value: object, run: str) -> str:
        if name == "degraded":
            return f" (degraded: {', '.join(map(str, value))})" if isinstance(value, list) and value else ""
        if isinstance(value, list):
            return " ".join(map(str, value)) or "none"
        step_name = self._step_names.get((run, str(value))) if name in ("step", "id") else None
        return f"{value} ({step_name})" if step_name else str(value) or EMPTY_VALUES.get(name, "")


def _placeholders(phrase: str) -> list[str]:
    return [name for _, name, _, _ in Formatter().parse(phrase) if name]


def _roles(system: System[StackSettings]) -> Iterator[tuple[str, str]]:
    """Yield (node, ``layer/role``) for each server. A replica is named by its layer alone."""
    for role, nodes in reversed(servers_by_role(system.parameters, system.servers).items()):  # the first role wins
        for node in nodes:
            yield node, "agreement/anchor" if role.endswith("/anchor") else role.removesuffix("/replica")
