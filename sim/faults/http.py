"""The `http` fault: a gateway in front of a real server that fails, repeats, stalls or cuts its exchanges.

This file selects the requests. `sim/programs/gateway` acts on them.
"""

from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from typing import Annotated, ClassVar, Final, Literal, Protocol, Self, cast

from pydantic import AfterValidator, Field, StrictBool, model_validator

from sim.checks.impact import Effect, Impact
from sim.faults.fault import Fault, FaultContext, FigureStyle, Heal, YamlOptions, chosen_option, without_option
from sim.faults.selectors import Selector, is_random_or_role_based, resolve, selector_for_replay
from sim.world.quantities import Duration
from sim.world.streams import Stream
from sim.world.units import format_ns
from sim.world.world import ConnectionEnd, World

VARIANTS: Final[dict[str, YamlOptions]] = {
    "rate-limit": {"status": 429, "retry_after": "1s", "from": "servers"},
    "unavailable": {"status": 503, "from": "servers"},
    "error-after-effect": {"status": 502, "handled": True, "from": "servers"},
    "duplicate-request": {"duplicate": True},
    "stalled-response": {"stall": True},
    "broken-response": {"cut": "broken"},
    "short-stream": {"cut": "clean", "event_streams": True, "from": "servers"},
}
"""What random faults and `sim crash` try.

The clients of a workload get only what they cannot mistake for an answer. They are the judges of the system, and were
not written for a status or a short stream that it never sends.
"""
CHUNKS_BEFORE_FAULT: Final = 2  # the first event of a model's stream has no text yet


class _Gateway(Protocol):
    faults: list["ActiveHttpFault"]
    callers: set[str]
    late_callers: set[str]


class _Machine(Protocol):
    gateway: _Gateway

    def connection_with_id(self, connection_id: int) -> Sequence[ConnectionEnd]: ...


def _path_glob(path: str) -> str:
    if not path.startswith(("/", "*")):
        raise ValueError(f"expected a path or a glob such as /v1/*, found {path!r}")
    return path


PathGlob = Annotated[str, AfterValidator(_path_glob)]


class Http(Fault):
    """Act as a faulty gateway in front of real servers of HTTP or gRPC, including `https` stubs.

    It takes one of `status`, `duplicate`, `stall` and `cut`. After an error or a cut, an HTTP/1 connection closes.
    """

    verb: ClassVar[str] = "http"
    figure_style = FigureStyle(colour="#0072B2", hatch="--", on_node_lanes=True)
    example: ClassVar[str] = "{nodes: random:1, status: 429, retry_after: 2s}"
    needs_programs = True
    retargetable = True
    is_speculative = True

    nodes: Selector = ("random:1",)
    """The target servers. A random selector chooses among the servers that have received HTTP requests."""
    from_: Selector | None = Field(None, alias="from")
    """Affect only requests from these nodes."""
    method: Annotated[str, Field(pattern=r"^[A-Za-z]+$")] | None = None
    """Affect only requests with this method."""
    path: PathGlob = "*"
    """Affect only requests whose path, without the query string, matches this glob."""
    count: Annotated[int, Field(strict=True, ge=1)] | None = None
    """The maximum number of requests to affect. If it is 1 and a `request` under `after` triggers the fault, only the
    triggering request is affected.
    """
    status: Annotated[int, Field(strict=True, ge=400, le=599)] | None = None
    """Respond with this error status. A request to the OpenAI or Anthropic API gets that provider's error body and
    headers. A gRPC call gets UNAVAILABLE for 502 and 503, DEADLINE_EXCEEDED for 504, and RESOURCE_EXHAUSTED for 429.
    """
    handled: StrictBool = False
    """With `status`: the server handles the request first, and the error replaces its response."""
    retry_after: Duration | None = None
    """With `status`: the value of the Retry-After header, rounded up to whole seconds."""
    body: str | None = None
    """With `status`: the body of the error."""
    duplicate: StrictBool = False
    """Deliver a request twice, if its method is idempotent or it has an Idempotency-Key header. The client receives the
    first response.
    """
    repeatable: StrictBool = False
    """With `duplicate`: declares that all selected requests may be repeated."""
    stall: StrictBool = False
    """Hold the second half of a response back until the fault heals."""
    cut: Literal["clean", "broken"] | None = None
    """End a response early. `clean` ends a stream as if it were complete, and `broken` breaks the connection."""
    chunks: Annotated[int, Field(strict=True, ge=0)] | None = None
    """With `stall` or `cut`: how many events, JSON lines or other chunks of a stream pass first. By default two."""
    event_streams: StrictBool = False
    """With `stall` or `cut`: affect only streams of server-sent events or JSON lines."""

    @model_validator(mode="after")
    def _one_action(self) -> Self:
        action = chosen_option(self, ("status", "duplicate", "stall", "cut"))
        goes_with = {
            ("status",): ("handled", "retry_after", "body"),
            ("duplicate",): ("repeatable",),
            ("stall", "cut"): ("chunks", "event_streams"),
        }
        for actions, options in goes_with.items():
            for option in options if action not in actions else ():
                if getattr(self, option) is not None and getattr(self, option) is not False:
                    raise ValueError(f"`{option}` goes with `{'` or `'.join(actions)}`, found `{action}`")
        return self

    @property
    def refuses(self) -> bool:
        """Whether it answers in place of the server."""
        return self.status is not None and not self.handled

    @classmethod
    def draw(cls, stream: Stream) -> "Http":
        return cls.model_validate(stream.choice(list(VARIANTS.values())))

    @classmethod
    def simpler_forms(cls, body: YamlOptions) -> Iterator[YamlOptions]:
        if body.get("count") != 1:
            yield {**body, "count": 1}
        if body.get("handled"):
            yield without_option(body, "handled")
        if body.get("cut") == "clean":
            yield {**body, "cut": "broken"}

    def selectors(self) -> list[tuple[str, Selector]]:
        return [("nodes", self.nodes), *([("from", self.from_)] if self.from_ else [])]

    def with_resolved_nodes(self, context: FaultContext) -> Self:
        return self.model_copy(update={"nodes": selector_for_replay(self.nodes, context.resolved_nodes[0])})

    def inject(self, world: World, context: FaultContext) -> Heal | None:
        machines = {
            name: cast("_Machine", node.machine)
            for name, node in world.nodes.items()
            if node.machine is not None and not node.is_client
        }
        callers = resolve(self.from_ or (), context.roster, context.stream.child("from")) if self.from_ else world.nodes
        serving = [name for name, machine in machines.items() if not machine.gateway.callers.isdisjoint(callers)]
        http2 = world.setting.programs.http2
        reaches_http2 = http2 == "decoded" or (http2 is None and not context.id.startswith("nemesis-"))
        if http2 == "decoded" or (reaches_http2 and not serving):  # otherwise earlier seeds would get other targets
            serving = [name for name in machines if name in serving or machines[name].gateway.late_callers & {*callers}]
        selector = self.nodes
        if context.connection_id is not None and is_random_or_role_based(selector):
            selector = _server_of(context.connection_id, machines) or selector
        context.targets = tuple(name for name in context.resolve(selector, among=serving) if name in machines)
        if not context.targets:
            context.skip_reason = f"no HTTP server on {' '.join(self.nodes)}"
            return None
        context.action_counts["http"] = 0
        connection_id = context.connection_id if self.count == 1 else None
        active = ActiveHttpFault(
            self, context.id, frozenset(callers), connection_id, context.action_counts, context.acted_on, reaches_http2
        )
        context.effect, context.impact = self._describe(), Impact(self._effects())
        gateways = [machines[name].gateway for name in context.targets]
        for gateway in gateways:
            gateway.faults.append(active)

        def heal() -> None:
            for gateway in gateways:
                gateway.faults.remove(active)
            for release in active.on_heal:
                release()

        return heal

    def _effects(self) -> tuple[Effect, ...]:
        return ("duplicate",) if self.duplicate else ("delay",) if self.stall else ("loss",)

    def _describe(self) -> str:
        if self.status is not None:
            wait = "" if self.retry_after is None else f", retry after {format_ns(self.retry_after)}"
            return f"status {self.status} {'after' if self.handled else 'before'} the server{wait}"
        return "duplicate requests" if self.duplicate else "stalled responses" if self.stall else f"{self.cut} cut"


def _server_of(connection_id: int, machines: dict[str, _Machine]) -> Selector:
    ends = ((name, machine.connection_with_id(connection_id)) for name, machine in machines.items())
    return tuple(name for name, own in ends if own and not own[0].has_connected)


@dataclass(eq=False)
class ActiveHttpFault:
    """An injected fault, which the gateways of its targets share."""

    fault: Http
    id: str
    callers: Collection[str]
    connection_id: int | None
    action_counts: dict[str, int]
    acted_on: set[str]
    reaches_http2: bool
    on_heal: list[Callable[[], None]] = field(default_factory=list)

    def selects(self, caller: str, connection_id: int, method: str, path: str) -> bool:
        fault = self.fault
        return (
            (fault.count is None or self.action_counts["http"] < fault.count)
            and caller in self.callers
            and self.connection_id in (None, connection_id)
            and (fault.method is None or fault.method.upper() == method)
            and fnmatchcase(path, fault.path)
        )

    def count_action(self, node: str) -> None:
        self.action_counts["http"] += 1
        self.acted_on.add(node)
