"""Carries JSON objects as messages of the simulated network.

Each combination of `type` and keys gets a message class, which is named after the type and has a field for each key.
Traces, pages and faults therefore treat such a message like that of any model.

The fields bend rule 6 of the design: they may hold floats. These are only carried, and never computed with.
"""

from functools import cache
from typing import Any, ClassVar

import msgspec

from sim.world.message import CallReply, CallRequest, Message, tag_of

Body = dict[str, Any]

DEPTH_MAX = 64
"""How deep lists and objects may be nested in a body. Traces and reports walk through them recursively."""
_ORIGIN = "on_behalf_of"
_RESERVED = frozenset((_ORIGIN, "handled_as", "json_keys", "json_type", "to_body", "origin", "type", "variants"))
_CLASS_NAMES = {tag_of(kind): f"{tag_of(kind)}_" for kind in (CallRequest, CallReply)} | {"": "untyped"}
"""Readers of traces take a message with the tag of a call or of its reply for the engine's own."""
_INTEGERS = range(-(1 << 63), 1 << 63)
_TEXT_OR_CONSTANT = frozenset((str, bool, float, type(None)))


class JsonObject(msgspec.Struct, frozen=True, array_like=True):
    """An object inside a message."""

    members: tuple[tuple[str, object], ...]


class JsonMessage(Message):
    """The base class of JSON messages. A handler that is declared with ``@on(JsonMessage)`` receives all of them."""

    handled_as: ClassVar[type[Message]]
    json_type: ClassVar[str | None] = None
    json_keys: ClassVar[tuple[str, ...]] = ()

    def to_body(self) -> Body:
        values = map(_thaw, msgspec.structs.astuple(self))
        head = {} if self.json_type is None else {"type": self.json_type}
        return head | dict(zip(self.json_keys, values, strict=False))

    @property
    def origin(self) -> str | None:
        """The original ``src`` of a message that a node forwards on behalf of another node."""
        return getattr(self, _ORIGIN, None)


JsonMessage.handled_as = JsonMessage


def is_reply(body: Body) -> bool:
    """Return whether the message body is a reply. A null ``in_reply_to`` does not count, because many nodes, such as
    those written in Rust, put it in their requests.
    """
    return body.get("in_reply_to") is not None


def answers(body: Body, msg_id: int) -> bool:
    """Return whether the body is the reply to ``msg_id``. As in Maelstrom, neither 1.0 nor true matches the id 1."""
    return type(body.get("in_reply_to")) is int and body["in_reply_to"] == msg_id


def json_message(body: Body, origin: str | None = None) -> JsonMessage:
    """Convert a JSON body to a ``JsonMessage``. Raise RecursionError if a value is nested deeper than ``DEPTH_MAX``."""
    name = body.get("type")
    if not (isinstance(name, str) and name.isprintable() and name):
        name = None
    keys = tuple(sorted(key for key in body if key != "type" or name is None))
    values = [_freeze(body[key], 1) for key in keys]
    return _class_of(name, keys, origin is not None)(*values, *(() if origin is None else (origin,)))


@cache
def _class_of(name: str | None, keys: tuple[str, ...], has_origin: bool) -> type[JsonMessage]:
    fields = [
        key if key.isidentifier() and key not in _RESERVED and not key.startswith("_") else f"_{index}"
        for index, key in enumerate(keys)
    ]
    kind = msgspec.defstruct(
        _CLASS_NAMES.get(name or "", name or ""),
        [*fields, *([_ORIGIN] if has_origin else [])],
        bases=(JsonMessage,),
        module=__name__,
        namespace={"json_type": name, "json_keys": keys},
    )
    assert issubclass(kind, JsonMessage)
    return kind


def _freeze(value: Any, depth: int) -> object:
    kind = type(value)
    if kind is int:  # a trace has room for 64 bits
        return value if value in _INTEGERS else value.to_bytes(value.bit_length() // 8 + 1, "big", signed=True)
    if kind in _TEXT_OR_CONSTANT:
        return value
    if depth > DEPTH_MAX:
        raise RecursionError
    if kind is dict:
        return JsonObject(tuple((key, _freeze(member, depth + 1)) for key, member in value.items()))
    if _are_integers(value) and min(value) in _INTEGERS and max(value) in _INTEGERS:
        return tuple(value)
    return tuple([_freeze(member, depth + 1) for member in value])


def _thaw(value: Any) -> Any:
    kind = type(value)
    if kind is tuple:
        return list(value if _are_integers(value) else map(_thaw, value))
    if kind is JsonObject:
        return {key: _thaw(member) for key, member in value.members}
    return int.from_bytes(value, "big", signed=True) if kind is bytes else value


def _are_integers(values: Any) -> bool:
    """Recognise the long lists of numbers that make up most of the data of broadcasts and sets."""
    return set(map(type, values)) == {int}
