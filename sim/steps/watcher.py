"""Turns what real programs write to their TCP connections into steps, while they run. Watching changes nothing.

One write is at most one step, because no fault can fall between two commands of a pipeline.
"""

import re
from collections.abc import Callable
from weakref import WeakKeyDictionary, WeakSet

from sim.steps.step import NAME_MAX, Step
from sim.wire import opaque
from sim.wire.conversation import Conversation
from sim.wire.decoder import KnownNames
from sim.wire.http import HttpRequest
from sim.wire.message import Access, Request
from sim.world.world import ConnectionEnd, World

_TEXT_MAX = 400
_ACCESS_ORDER = (Access.PREPARE, Access.READ, Access.WRITE, Access.UNDECODED)
_DECODED_IN_0_4 = re.compile(rb"(?s)[A-Z]+ \S+ HTTP/1\.|\*\d+\r\n\$|\0\0..(\0\x03\0.|\x04\xd2\x16[/0])")
"""The first writes for which release 0.4.0 had a decoder. Saved findings depend on this, so it never changes."""


class _Connection:
    """Makes the steps of one connection."""

    def __init__(self, world: World, known_names: KnownNames, *, was_decoded: bool) -> None:
        self.was_decoded = was_decoded
        self._world = world
        self._conversation = Conversation(known_names)
        self._steps: WeakKeyDictionary[Request, Step] = WeakKeyDictionary()
        self._begun_ns: WeakKeyDictionary[HttpRequest, int] = WeakKeyDictionary()
        self._answered: WeakSet[Step] = WeakSet()
        self._opaque_name = ""  # that of the client's latest write

    def request(self, node: str, end: ConnectionEnd, data: bytes) -> Step | None:
        requests = self._conversation.from_client(data)
        for begun in self._conversation.decoder.begun_requests if self._conversation.decoder else ():
            self._begun_ns.setdefault(begun, self._world.now)
        if not requests:
            return None
        name = "; ".join(dict.fromkeys(request.name for request in requests if not request.is_bracket))
        name = name or requests[-1].name
        http = [request.http for request in requests if request.http is not None]
        step = Step(
            self._world.now,
            "request",
            node,
            name[:NAME_MAX].rstrip(),
            peer=end.peer,
            text="; ".join(request.text[:_TEXT_MAX] for request in requests)[:_TEXT_MAX],
            name_rest=name[NAME_MAX:],
            protocol=self._conversation.protocol,
            connection_id=end.connection_id,
            access=max((request.access for request in requests), key=_ACCESS_ORDER.index),
            is_commit=any(request.commits for request in requests),
            changes=tuple(change for request in requests for change in request.changes if change not in name),
            http_paths=tuple(request.path for request in http),
            lead_ns=self._world.now - self._begun_ns.get(http[0], self._world.now) if http else 0,
        )
        if any(request.is_repeatable for request in http):
            step.traits.add("repeatable")
        if any(request.is_grpc for request in http):
            step.traits.add("grpc")
        self._steps.update(dict.fromkeys(requests, step))
        return step

    def reply(self, node: str, end: ConnectionEnd, data: bytes) -> Step | None:
        replies = self._conversation.from_server(data)
        answered = []
        for reply in replies:
            if reply.request is None or (asked := self._steps.get(reply.request)) is None:
                continue
            if reply.http is not None and reply.http.is_event_stream:
                asked.traits.add("streamed")
            if reply.is_step:
                answered.append(asked)
        last = next((reply for reply in reversed(replies) if reply.is_step), None)
        if last is None:
            return None
        request = answered[-1] if answered else None
        access = max((asked.access for asked in answered), key=_ACCESS_ORDER.index, default=Access.WRITE)
        opens = tuple(asked for asked in dict.fromkeys(answered) if asked not in self._answered)
        self._answered.update(opens)
        return Step(
            self._world.now,
            "reply",
            node,
            request.name if request else last.outcome,
            peer=end.peer,
            text=last.text[:_TEXT_MAX],
            protocol=self._conversation.protocol,
            connection_id=end.connection_id,
            request=request,
            opens=opens,
            outcome=last.outcome,
            access=access if self._conversation.decoder else Access.UNDECODED,
            is_commit=any(asked.is_commit for asked in answered if asked in opens or last.is_last),
        )

    def opaque_step(self, node: str, end: ConnectionEnd, data: bytes) -> Step:
        """Return the step that a write would be without any decoder."""
        if end.has_connected:
            self._opaque_name = opaque.name_of(data)
        return Step(
            self._world.now,
            "request" if end.has_connected else "reply",
            node,
            self._opaque_name or opaque.name_of(data),
            peer=end.peer,
            connection_id=end.connection_id,
        )


class StepWatcher:
    """Passes each request and reply to the `listeners`. It must see the connections from their first bytes."""

    def __init__(self, world: World) -> None:
        self.listeners: list[Callable[[Step], None]] = []
        self.former_listeners: list[Callable[[Step], None]] = []
        """These are called first, and get the steps as release 0.4.0 named them."""
        self._world = world
        self._known_names: KnownNames = {}
        self._connections: dict[int, _Connection] = {}
        self._decrypted: dict[int, _Connection] = {}

    def __call__(self, node: str, end: ConnectionEnd, data: bytes) -> None:
        if end.peer == node or end.peer not in self._world.nodes or not data:
            return
        setting = self._world.setting.programs
        is_to_stub = setting.decrypts_https and self._world.nodes[end.peer].system in setting.https
        is_hello = is_to_stub and data.startswith(b"\x16\x03") and end.connection_id not in self._connections
        if not is_hello and end.connection_id not in self._world.decrypted_connections:
            self._observe(self._connections, node, end, data)

    def on_plain_text(self, node: str, end: ConnectionEnd, data: bytes) -> None:
        """Take the place of the writes to a connection that the gateway of an `https` stub decrypts."""
        self._observe(self._decrypted, node, end, data)

    def _observe(self, connections: dict[int, _Connection], node: str, end: ConnectionEnd, data: bytes) -> None:
        if end.connection_id not in connections:
            was_decoded = end.has_connected and _DECODED_IN_0_4.match(data) is not None
            connections[end.connection_id] = _Connection(self._world, self._known_names, was_decoded=was_decoded)
        connection = connections[end.connection_id]
        step = connection.request(node, end, data) if end.has_connected else connection.reply(node, end, data)
        former = step if connection.was_decoded else connection.opaque_step(node, end, data)
        if former is not None:
            for listener in self.former_listeners:
                listener(former)
        if step is not None:
            for listener in self.listeners:
                listener(step)


def watcher_of(world: World) -> StepWatcher:
    """Return the world's watcher. The first call creates it, and must come before the programs start."""
    watcher = next((observer for observer in world.write_observers if isinstance(observer, StepWatcher)), None)
    if watcher is None:
        world.write_observers.append(watcher := StepWatcher(world))
        world.plain_text_observers.append(watcher.on_plain_text)
    return watcher
