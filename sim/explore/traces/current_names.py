"""Translates the names in a trace to the names in the current source.

Names are part of a run's fingerprint (the hash of its trace), which a rename must not change. A renamed event, message,
task or timer therefore keeps its original name in traces. For an event or message type, that original name is called
its tag.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import cache
from typing import Any, NamedTuple, get_origin, get_type_hints

from sim.deprecation import current_trace_name
from sim.world import trace
from sim.world.message import Event, Message, message_and_event_types, tag_of
from sim.world.own_names import ENGINE_PACKAGE, package_of

_PAYLOAD_AT = {trace.DELIVER: 6, trace.LOST: 6, trace.EMIT: 5}
"""The position of the message or event in a record, by the record's type code."""


class SharedTag(NamedTuple):
    """One of several types with the same tag and the same number of fields."""

    tag: str
    name: str
    package: str
    is_event: bool
    field_types: tuple[str, ...]


NodePackages = Mapping[str, tuple[str, ...]]
"""The packages whose code each node runs."""


class CurrentNames:
    """The renames in the given packages.

    If several types share a tag and a field count, a payload gets the type that fits its record, its values and the
    packages of its nodes. The earlier package wins a tie. `find_node_packages` is called only if there are such types.
    """

    def __init__(self, packages: Sequence[str], find_node_packages: Callable[[], NodePackages] = dict) -> None:
        self._packages = (*packages, f"{ENGINE_PACKAGE}.world")  # actors inherit tasks from the engine
        kinds = [kind for kind in message_and_event_types() if package_of(kind.__module__) in packages]
        kinds.sort(key=lambda kind: (-packages.index(package_of(kind.__module__)), kind.__name__))
        names = {(tag_of(kind), 1 + len(kind.__struct_fields__)): kind.__name__ for kind in kinds}
        self._types = {key: name for key, name in names.items() if key[0] != name}
        shared = {
            key for kind in kinds if names[key := (tag_of(kind), 1 + len(kind.__struct_fields__))] != kind.__name__
        }
        self._set_shared_tags(
            SharedTag(tag, kind.__name__, package_of(kind.__module__), issubclass(kind, Event), decoded_types(kind))
            for kind in reversed(kinds)
            if (tag := tag_of(kind), 1 + len(kind.__struct_fields__)) in shared
        )
        self.node_packages = find_node_packages() if shared else {}

    def _set_shared_tags(self, shared_tags: Iterable[SharedTag]) -> None:
        self.shared_tags = list(shared_tags)
        self._candidates: dict[tuple[str, int], list[SharedTag]] = {}
        for candidate in self.shared_tags:
            self._candidates.setdefault((candidate.tag, 1 + len(candidate.field_types)), []).append(candidate)

    def in_record(self, record: Sequence[Any]) -> tuple[Any, ...]:
        """Return the fields of a decoded record after its time and code, with current names."""
        code = record[1]
        if code in (trace.TIMER, trace.WAKE):  # the fields are the node and the name of the timer or task
            return record[2], current_trace_name(record[3], self._packages)
        if (self._types or self._candidates) and (at := _PAYLOAD_AT.get(code)):
            is_event = code == trace.EMIT
            payload = self.in_payload(record[at], record[2 : 3 if is_event else 4], is_event=is_event)
            return (*record[2:at], payload, *record[at + 1 :])
        return tuple(record[2:])

    def in_payload(self, payload: list[Any], nodes: Sequence[str] = (), *, is_event: bool = False) -> list[Any]:
        """Translate a decoded message or event, including nested ones. Each is a list that starts with its tag.

        `nodes` are the sender and the receiver of a message, or the node that emitted an event.
        """
        translated = [self.in_payload(value, nodes) if type(value) is list else value for value in payload]
        if translated and type(translated[0]) is str:
            key = (translated[0], len(translated))
            if candidates := self._candidates.get(key):
                translated[0] = max(candidates, key=lambda kind: self._fit(kind, payload, nodes, is_event)).name
            else:
                translated[0] = self._types.get(key, translated[0])
        return translated

    def _fit(self, kind: SharedTag, payload: list[Any], nodes: Sequence[str], is_event: bool) -> tuple[bool, bool, int]:
        has_types = all(map(has_decoded_type, payload[1:], kind.field_types))
        node_count = sum(kind.package in self.node_packages.get(node, ()) for node in nodes)
        return kind.is_event == is_event, has_types, node_count

    def tables(self, tasks: Iterable[str]) -> tuple[list[tuple[str, int, str]], dict[str, str]]:
        """Return the renames as the data that `SavedNames` takes. `tasks` names the tasks and timers of a trace."""
        types = [(tag, length, name) for (tag, length), name in self._types.items()]
        return types, {task: self.in_record((0, trace.WAKE, "", task))[1] for task in tasks}


class SavedNames(CurrentNames):
    """The renames that held when a run was saved. `types` lists (tag, length of a payload, name)."""

    def __init__(
        self,
        types: Iterable[tuple[str, int, str]],
        tasks: Mapping[str, str],
        shared_tags: Iterable[SharedTag] = (),
        node_packages: NodePackages | None = None,
    ) -> None:
        self._set_shared_tags(shared_tags)
        self.node_packages = node_packages or {}
        self._types = {(tag, length): name for tag, length, name in types}
        self._tasks = tasks

    def in_record(self, record: Sequence[Any]) -> tuple[Any, ...]:
        if record[1] in (trace.TIMER, trace.WAKE):
            return record[2], self._tasks.get(record[3], record[3])
        return super().in_record(record)


@cache
def decoded_types(kind: Any) -> tuple[str, ...]:
    """Name the type that each field has in a decoded trace; empty if it can have several."""
    try:
        hints = get_type_hints(kind)
    except NameError:  # a class that is local to a function
        hints = {}
    bases = [get_origin(hints.get(name)) or hints.get(name) for name in kind.__struct_fields__]
    return tuple(
        base.__name__ if base in (int, str, bytes, bool) else "list" if _is_decoded_as_list(base) else ""
        for base in bases
    )


def _is_decoded_as_list(base: object) -> bool:
    return isinstance(base, type) and issubclass(base, (tuple, Message))


def has_decoded_type(value: object, name: str) -> bool:
    return name in ("", type(value).__name__)
