"""Events that trigger or end a fault. A scenario writes `BecameLeader`, or `{event: BecameLeader, node: n2}`.

`{output: TEXT}` awaits a line of a real program that contains the text, and `{call: fsync, file: GLOB, nth: 3}` one of
its file calls. `{request: COMMIT}` awaits a request that a real program sends, and `{reply: COMMIT}` the reply to one.
`node` is a selector: a list of node names, globs or roles such as `leader`.
"""

from collections.abc import Callable, Mapping
from fnmatch import fnmatchcase
from functools import partial
from typing import TYPE_CHECKING, Annotated, Self, TypeVar, get_args

from pydantic import PlainSerializer, PlainValidator, WithJsonSchema

from sim.faults.selectors import Roster, parse_selector, resolve, split_scope
from sim.output.suggestions import did_you_mean
from sim.world.disk.calls import CallName, FileCall
from sim.world.message import Emitted, Event
from sim.world.own_names import package_of
from sim.world.quantities import DURATION, show_exact_ns
from sim.world.streams import Stream
from sim.world.world import World

if TYPE_CHECKING:
    from sim.steps.step import Step

_RANDOM_SELECTORS = ("minority", "majority", "others")
_CALLS = (*get_args(CallName), "any")
_CALL_KEYS = ("call", "file", "nth", "node", "from")
_STEP_KEYS = ("protocol", "to", "nth", "node", "from")


class Awaited(str):
    """The name of an event type. If the selector `nodes` is not empty, only events of those nodes count."""

    nodes: tuple[str, ...]

    def __new__(cls, event: str, nodes: tuple[str, ...] = ()) -> Self:
        awaited = super().__new__(cls, event)
        awaited.nodes = nodes
        return awaited

    @property
    def node_suffix(self) -> str:
        """A suffix for reports, such as " of n2"."""
        return f" of {' '.join(self.nodes)}" if self.nodes else ""


class AwaitedOutput(Awaited):
    """A part of a line of output, in place of an event's name."""


class AwaitedCount(Awaited):
    """Something that triggers a fault every `nth` time. The count begins `from_ns` after the origin."""

    nth = 1
    from_ns = 0

    @property
    def why_missed(self) -> str:
        raise NotImplementedError


CountT = TypeVar("CountT", bound=AwaitedCount)


class AwaitedStep(AwaitedCount):
    """The beginning of a request's name. `kind` says whether the request or its reply counts, and `to` receives it."""

    kind = "request"
    to: tuple[str, ...] = ()
    protocol = ""

    def matches(self, step: "Step") -> bool:
        return step.kind == self.kind and step.name.startswith(self) and self.protocol in ("", step.protocol)

    @property
    def why_missed(self) -> str:
        which = f"{'request' if self.kind == 'request' else 'reply to'} {str(self)!r}{self.node_suffix}"
        return f"no {which} was sent" if self.nth == 1 else f"the {which} was sent fewer than {self.nth} times"


class AwaitedCall(AwaitedCount):
    """The name of a file call, in place of an event's name. Only the calls on a file that matches `file` count."""

    file = "*"

    def matches(self, call: FileCall) -> bool:
        """A rename matches by its old name or by its new one."""
        names = (call.file, call.target or call.file)
        return self in (call.name, "any") and any(fnmatchcase(name, self.file) for name in names)

    @property
    def why_missed(self) -> str:
        call = "file call" if self == "any" else f"call {self}"
        which = f"{call}{'' if self.file == '*' else f' on {self.file!r}'}{self.node_suffix}"
        return f"no {which} was made" if self.nth == 1 else f"the {which} was made fewer than {self.nth} times"


def parse_awaited(value: object) -> Awaited:
    """Parse an event name, or a mapping with `event`, `output`, `call`, `request` or `reply`. Raise ValueError."""
    if isinstance(value, Awaited):
        return value
    if isinstance(value, str) and value:
        return Awaited(value)
    if isinstance(value, Mapping) and set(value) == {"event", "node"} and isinstance(value["event"], str):
        return Awaited(value["event"], _fixed_nodes(value["node"]))
    if isinstance(value, Mapping) and set(value) - {"node"} == {"output"}:
        text = value["output"]
        if not isinstance(text, str) or not text or "\n" in text:
            raise ValueError(f"output: expected a part of one line, in quotes, found {text!r}")
        return AwaitedOutput(text, _fixed_nodes(value["node"]) if "node" in value else ())
    if isinstance(value, Mapping) and "call" in value:
        return _parse_call(value)
    if isinstance(value, Mapping) and ("request" in value or "reply" in value):
        return _parse_step(value, "request" if "request" in value else "reply")
    raise ValueError(f"expected an event such as BecameLeader, or {{event: BecameLeader, node: n2}}, found {value!r}")


def _parse_call(value: Mapping[str, object]) -> AwaitedCall:
    for key in value:
        if key not in _CALL_KEYS:
            raise ValueError(f"no key named {key!r} goes with 'call'{did_you_mean(str(key), _CALL_KEYS)}")
    name, file = value["call"], value.get("file", "*")
    if name not in _CALLS:
        raise ValueError(f"call: no file call named {name!r}{did_you_mean(str(name), _CALLS)}")
    if not isinstance(file, str) or not file:
        raise ValueError(f"file: expected a glob such as '*.wal', in quotes, found {file!r}")
    awaited = _parse_count(AwaitedCall, str(name), value)
    awaited.file = file
    return awaited


def _parse_step(value: Mapping[str, object], kind: str) -> AwaitedStep:
    for key in value:
        if key not in (kind, *_STEP_KEYS):
            raise ValueError(f"no key named {key!r} goes with {kind!r}{did_you_mean(str(key), _STEP_KEYS)}")
    if not isinstance(name := value[kind], str) or not name:
        raise ValueError(f"{kind}: expected the beginning of a request, such as COMMIT or 'POST /pay', found {name!r}")
    awaited = _parse_count(AwaitedStep, name, value)
    awaited.kind = kind
    awaited.to = _fixed_nodes(value["to"]) if "to" in value else ()
    awaited.protocol = _protocol_named(value["protocol"]) if "protocol" in value else ""
    return awaited


def _protocol_named(name: object) -> str:
    from sim.wire.conversation import PROTOCOLS  # most runs need no decoders

    for protocol in PROTOCOLS:
        if protocol.lower() == str(name).lower():
            return protocol
    raise ValueError(f"protocol: expected one of {', '.join(PROTOCOLS)}, found {name!r}")


def _parse_count(kind: type[CountT], name: str, value: Mapping[str, object]) -> CountT:
    if type(nth := value.get("nth", 1)) is not int or nth < 1:
        raise ValueError(f"nth: expected a whole number from 1 on, found {nth!r}")
    awaited = kind(name, _fixed_nodes(value["node"]) if "node" in value else ())
    awaited.nth = nth
    try:
        awaited.from_ns = DURATION.parse(value.get("from", "0s"))
    except ValueError as error:
        raise ValueError(f"from: {error}") from None
    return awaited


def _fixed_nodes(value: object) -> tuple[str, ...]:
    nodes = parse_selector(value)
    for member in nodes:
        if split_scope(member)[1] in _RANDOM_SELECTORS or split_scope(member)[1].startswith("random:"):
            raise ValueError(f"{member!r} selects different nodes each time: name the node, or its role")
    return nodes


def dump_awaited(event: str) -> object:
    """Return the YAML form of an awaited event."""
    nodes = event.nodes if isinstance(event, Awaited) else ()
    node = {"node": nodes[0] if len(nodes) == 1 else list(nodes)} if nodes else {}
    if isinstance(event, AwaitedOutput):
        return {"output": str(event), **node}
    start = {"from": show_exact_ns(event.from_ns)} if isinstance(event, AwaitedCount) and event.from_ns else {}
    if isinstance(event, AwaitedCall):
        return {"call": str(event), "file": event.file, "nth": event.nth, **node, **start}
    if isinstance(event, AwaitedStep):
        to = {"to": event.to[0] if len(event.to) == 1 else list(event.to)} if event.to else {}
        protocol = {"protocol": event.protocol} if event.protocol else {}
        return {event.kind: str(event), **protocol, "nth": event.nth, **node, **to, **start}
    return {"event": str(event), **node} if nodes else str(event)


def on_each_call(world: World, awaited: AwaitedCall, roster: Roster, callback: Callable[[str], None]) -> None:
    """Call `callback` with the node that has made the awaited call. All selected servers share one count."""
    count = 0

    def observe(node: str, call: FileCall) -> None:
        nonlocal count
        is_selected = node in (resolve(awaited.nodes, roster, Stream(0)) if awaited.nodes else roster.servers)
        if is_selected and awaited.matches(call) and world.now - world.origin >= awaited.from_ns:
            count += 1
            if count % awaited.nth == 0:
                world.nodes[node].disk.is_watched = True
                callback(node)

    world.file_call_observers.append(observe)


def on_each_step(world: World, awaited: AwaitedStep, roster: Roster, callback: Callable[["Step"], None]) -> None:
    """Call `callback` with the awaited request or reply. All selected nodes share one count.

    A trigger without a `protocol` may have been saved by release 0.4.0, which named many steps by their raw bytes. Once
    it has matched such a name, it counts only those.
    """
    from sim.steps.watcher import watcher_of  # most runs need no decoders

    counts = {True: 0, False: 0}  # by whether the names are the former ones
    uses_former_names = False

    def is_among(node: str, selector: tuple[str, ...]) -> bool:
        return not selector or node in resolve(selector, roster, Stream(0))

    def observe(step: "Step", *, is_former: bool) -> None:
        nonlocal uses_former_names
        if not (awaited.matches(step) and is_among(step.node, awaited.nodes) and is_among(step.peer, awaited.to)):
            return
        uses_former_names |= is_former
        if is_former == uses_former_names and world.now - world.origin >= awaited.from_ns:
            counts[is_former] += 1
            if counts[is_former] % awaited.nth == 0:
                callback(step)

    watcher = watcher_of(world)
    watcher.listeners.append(partial(observe, is_former=False))
    if not awaited.protocol:
        watcher.former_listeners.append(partial(observe, is_former=True))


def on_each_event(world: World, event: str, roster: Roster, callback: Callable[[], None]) -> None:
    """Call `callback` each time the awaited event is emitted.

    An event name can have a prefix, as in ``raft/Recovered``. The prefix names either a system or the model that
    defines the event.
    """
    scope, _, name = event.rpartition("/")
    nodes = event.nodes if isinstance(event, Awaited) else ()

    def observe(emitted: Emitted) -> None:
        in_scope = scope in ("", world.nodes[emitted.node].system, defining_package(type(emitted.event)))
        if in_scope and (not nodes or emitted.node in resolve(nodes, roster, Stream(0))):
            callback()

    def observe_output(node: str, line: str) -> None:
        if event in line and (not nodes or node in resolve(nodes, roster, Stream(0))):
            callback()

    if isinstance(event, AwaitedOutput):
        world.output_observers.append(observe_output)
    elif isinstance(event, AwaitedCall):
        on_each_call(world, event, roster, lambda _: callback())
    elif isinstance(event, AwaitedStep):
        on_each_step(world, event, roster, lambda _: callback())
    else:
        world.subscribe_named(name, observe)


def defining_package(kind: type[Event]) -> str:
    """Return the name of the package that defines an event: `raft` for `models.raft.events`."""
    return package_of(kind.__module__).rpartition(".")[2]


_NODE_SCHEMA = {"anyOf": [{"type": "string"}, {"type": "array", "items": {"type": "string"}}]}
_COUNT_SCHEMA = {"nth": {"type": "integer", "minimum": 1}, "from": {"type": "string"}}
_STEP_SCHEMA = {"protocol": {"type": "string"}, "to": _NODE_SCHEMA, **_COUNT_SCHEMA}
_CALL_SCHEMA = {"call": {"enum": list(_CALLS)}, "file": {"type": "string"}, **_COUNT_SCHEMA}

AwaitedField = Annotated[
    Awaited,
    PlainValidator(parse_awaited),
    PlainSerializer(dump_awaited),
    WithJsonSchema(
        {
            "anyOf": [
                {"type": "string", "examples": ["BecameLeader"]},
                *(
                    {
                        "type": "object",
                        "properties": {**properties, "node": _NODE_SCHEMA},
                        "required": required,
                        "additionalProperties": False,
                    }
                    for properties, required in (
                        ({"event": {"type": "string"}}, ["event", "node"]),
                        ({"output": {"type": "string"}}, ["output"]),
                        (_CALL_SCHEMA, ["call"]),
                        ({"request": {"type": "string"}, **_STEP_SCHEMA}, ["request"]),
                        ({"reply": {"type": "string"}, **_STEP_SCHEMA}, ["reply"]),
                    )
                ),
            ]
        }
    ),
]
"""The pydantic field type of an awaited event."""
