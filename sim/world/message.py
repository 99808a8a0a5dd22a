"""The base classes of messages, which simulated nodes exchange, and of events, which they report to the checks.

Fields may be int, str, bytes, bool, None, tuples of these, and other messages. This is checked when a handler is
declared. Other types are rejected: a list, dict or set could change after sending, and floats can
differ between machines.
"""

import json
import types
import typing
from collections.abc import Container, Iterable, Iterator
from functools import cache
from typing import ClassVar, Generic, Union, dataclass_transform

import msgspec
from typing_extensions import TypeVar

S = TypeVar("S")
R = TypeVar("R", bound="Message | None", covariant=True)


@dataclass_transform(frozen_default=True, field_specifiers=(msgspec.field,))
class Message(msgspec.Struct, frozen=True, array_like=True, tag=True, gc=False):
    """An immutable message between nodes. A subclass declares its fields and is compared by value."""


class Request(Message, Generic[R], frozen=True, array_like=True, tag=True, gc=False):
    """A message that `call` sends and that is answered with an `R`: ``class Get(Request[Value]): key: str``."""


@dataclass_transform(frozen_default=True, field_specifiers=(msgspec.field,))
class Event(msgspec.Struct, frozen=True, array_like=True, tag=True):
    """A fact about an actor's internal state, which it reports to the checks with `emit`.

    If an event type sets `on_demand`, its events are recorded only when the scenario names it to start or end a fault.
    Adding such an event to a model therefore changes no existing run, but checks cannot rely on the event.

    If an event type clears `traced`, only checks that name the type receive its events. They are not in the trace,
    so adding one changes no fingerprint. As evidence, such an event stands for the record that caused it.

    A diagnostic event type sets `triggers_aim` to False, so that enabling it does not change when aimed faults fire.
    """

    on_demand: ClassVar[bool] = False
    traced: ClassVar[bool] = True
    triggers_aim: ClassVar[bool] = True


class Unsimulated(Event):
    """A node needed something that the simulator lacks. No check can then say how the real system behaves."""

    def describe(self) -> str:
        """Return a line for the summary of the run."""
        return repr(self)

    def names(self) -> tuple[str, ...]:
        """Return the names under which a scenario's `accept_refusals` may list this. The first is the most exact."""
        return (type(self).__name__,)

    def is_accepted(self, accepted: tuple[str, ...]) -> bool:
        return any(name in accepted for name in self.names())


def how_to_accept(refused: Iterable[Unsimulated]) -> str:
    """Return the advice that names the line of a scenario which accepts these refusals."""
    names = dict.fromkeys(event.names()[0] for event in refused)
    listed = ", ".join(name if name.replace(".", "_").isidentifier() else json.dumps(name) for name in names)
    return f"if that is harmless, add to the scenario `accept_refusals: [{listed}]`"


E = TypeVar("E", bound=Event, default=Event, covariant=True)


class Emitted(msgspec.Struct, Generic[E], frozen=True, gc=False):
    """An event as the checks see it, with its simulation time and the node that emitted it."""

    t_ns: int
    node: str
    incarnation: int  # how often the node has started
    record: int  # the event's position in the trace
    event: E


class Caller(msgspec.Struct, frozen=True, dict=True):
    """Identifies a request for `reply` and `refuse`. Only the request's receiver may reply, and only once.

    `caller.source` is the name of the node that sent the request.
    """

    source: str
    id: int
    incarnation: int


class CallRequest(Message, frozen=True, array_like=True, tag="Ask", gc=False):
    """A request on the wire. The reply echoes `id` and `incarnation`, so a restarted sender can ignore old replies."""

    id: int
    incarnation: int
    body: Message


class CallReply(Message, frozen=True, array_like=True, tag="Answer", gc=False):
    """The reply to call `id` on the wire; `refused` says why the request was rejected."""

    id: int
    incarnation: int
    body: Message | None
    refused: str | None = None


class Timeout(Exception):
    """No answer came in time: the request may have happened, or may still happen."""


class Refused(Exception):
    """The receiver rejected the request, so it did not take effect."""

    def __init__(self, reason: str, source: str = "") -> None:
        super().__init__(reason)
        self.reason = reason
        self.source = source


@cache
def _explicit_tag(kind: type) -> str | None:
    """Return the tag that a class sets with ``tag="..."``, or None if msgspec inherited or generated its tag."""
    tag, *inherited = (cls.__struct_config__.tag for cls in (kind, *kind.__bases__) if issubclass(cls, msgspec.Struct))
    return tag if isinstance(tag, str) and tag not in inherited and not tag.endswith(f".{kind.__name__}") else None


def tag_of(kind: type[msgspec.Struct]) -> str:
    """Return the name of a type in traces, on disks and in the keys of random streams.

    By default it is the name of the class. To rename a class without changing any run or the hash of its trace, keep
    the old name as its tag: ``class New(Event, tag="Old")``.
    """
    return _explicit_tag(kind) or kind.__name__


def is_named(kind: type[msgspec.Struct], names: Container[str]) -> bool:
    """Return whether `names` contains the class name or the tag of a type."""
    return kind.__name__ in names or tag_of(kind) in names


def loaded_subclasses(base: type[S]) -> Iterator[type[S]]:
    for kind in base.__subclasses__():
        yield kind
        yield from loaded_subclasses(kind)


def message_and_event_types() -> list[type[Message] | type[Event]]:
    return [*loaded_subclasses(Message), *loaded_subclasses(Event)]


_PLAIN = (int, str, bytes, bool, type(None))


@cache
def check_fields(kind: type) -> None:
    """Raise TypeError if a message or event type has a mutable or floating-point field."""
    hints = typing.get_type_hints(kind)
    for field in msgspec.structs.fields(kind):
        hint = hints.get(field.name, field.type)
        if not _is_frozen(hint):
            shown = hint.__name__ if isinstance(hint, type) and not typing.get_origin(hint) else str(hint)
            raise TypeError(
                f"{kind.__name__}.{field.name}: {shown} is not allowed in a message or event; "
                "use int, str, bytes, bool, None, a tuple of these or another Message"
            )


def _is_frozen(hint: object) -> bool:
    if hint is Ellipsis or hint in _PLAIN or isinstance(hint, typing.TypeVar):
        return True
    origin = typing.get_origin(hint)
    if origin is typing.Literal:
        return True
    if origin in (Union, types.UnionType, tuple):
        return all(_is_frozen(part) for part in typing.get_args(hint))
    if origin is typing.Annotated:
        return _is_frozen(typing.get_args(hint)[0])
    if isinstance(origin or hint, type) and issubclass(typing.cast("type", origin or hint), msgspec.Struct):
        return bool(getattr(origin or hint, "__struct_config__").frozen)  # noqa: B009
    return False
