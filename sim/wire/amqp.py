"""AMQP 0-9-1, with RabbitMQ's publisher confirms. Heartbeats are no messages."""

import re
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Final

from sim.wire.decoder import Decoder, Fields, KnownNames, take_front
from sim.wire.message import Access, Reply, Request, as_text
from sim.wire.names import without_ids

_OPENING = b"AMQP\0\0\x09\x01"
_METHOD_FRAME, _HEADER_FRAME, _BODY_FRAME = 1, 2, 3
_FRAME_END = 0xCE
_CLASSES: Final = {
    10: ("connection", {10: "start", 20: "secure", 30: "tune", 40: "open", 50: "close", 60: "blocked",
                        61: "unblocked", 70: "update-secret"}),
    20: ("channel", {10: "open", 20: "flow", 40: "close"}),
    40: ("exchange", {10: "declare", 20: "delete", 30: "bind", 40: "unbind", 51: "unbind-ok"}),
    50: ("queue", {10: "declare", 20: "bind", 30: "purge", 40: "delete", 50: "unbind"}),
    60: ("basic", {10: "qos", 20: "consume", 30: "cancel", 40: "publish", 50: "return", 60: "deliver", 70: "get",
                   72: "get-empty", 80: "ack", 90: "reject", 100: "recover-async", 110: "recover", 120: "nack"}),
    85: ("confirm", {10: "select"}),
    90: ("tx", {10: "select", 20: "commit", 30: "rollback"}),
}  # fmt: skip
"""The names by class id and method id. The answer to a method, whose name ends in `-ok`, has the next id."""
_WITH_CONTENT = ("basic.publish", "basic.return", "basic.deliver", "basic.get-ok")
_SETTLEMENTS = ("basic.ack", "basic.nack", "basic.reject")
_ARGUMENTS: Final = {
    "exchange.declare": (2, 0x10), "exchange.delete": (1, 0x02), "exchange.bind": (3, 0x01),
    "exchange.unbind": (3, 0x01), "queue.declare": (1, 0x10), "queue.bind": (3, 0x01), "queue.purge": (1, 0x01),
    "queue.delete": (1, 0x04), "queue.unbind": (3, 0), "basic.consume": (2, 0x08), "basic.publish": (2, 0),
    "basic.get": (1, 0),
}  # fmt: skip
"""The methods that begin with a queue or an exchange: their number of strings, and their bit for `no-wait`."""


@dataclass
class _Method:
    name: str
    channel: int
    arguments: Fields
    body: bytearray = field(default_factory=bytearray)
    body_size: int = 0

    def string(self) -> str:
        return as_text(self.arguments.take(self.arguments.unsigned(1)))


@dataclass
class _Channel:
    has_confirms: bool = False
    published: int = 0
    unconfirmed: dict[int, str] = field(default_factory=dict)  # by number, the destination
    unsettled: dict[int, str] = field(default_factory=dict)  # by delivery tag, the queue
    queues: dict[str, str] = field(default_factory=dict)  # by consumer tag
    latest_queue: str = ""
    transaction: list[str] | None = None


class Amqp(Decoder):
    """A request is named by its method and its queue or exchange, as in `basic.publish orders`."""

    protocol = "AMQP"

    def __init__(self, known_names: KnownNames) -> None:
        super().__init__(known_names)
        self._has_started = False
        self._channels: defaultdict[int, _Channel] = defaultdict(_Channel)
        self._unfinished_requests: dict[int, _Method] = {}
        self._unfinished_replies: dict[int, _Method] = {}

    @staticmethod
    def recognises(opening: bytes) -> bool:
        return opening.startswith(_OPENING)

    @property
    def is_within_request(self) -> bool:
        return bool(self._from_client or self._unfinished_requests)

    @property
    def is_within_reply(self) -> bool:
        return bool(self._from_server or self._unfinished_replies)

    def requests(self, data: bytes) -> Iterator[Request]:
        self._from_client += data if self._has_started else data.removeprefix(_OPENING)
        self._has_started = True
        for method in _methods(self._from_client, self._unfinished_requests):
            if method.name == "channel.open":  # its number may have been used before
                self._channels.pop(method.channel, None)
            channel = self._channels[method.channel]
            request = Request(method.name, method.name, Access.READ, stream=method.channel)
            if method.name in _ARGUMENTS:
                _read_destination(method, channel, request)
            elif method.name in _SETTLEMENTS:
                queues = sorted(set(_take_settled(method, channel.unsettled).values()))
                request.name = request.text = f"{method.name} {', '.join(queues)}".rstrip()
                request.access = Access.WRITE
                request.expects_reply = False
            elif method.name in ("confirm.select", "basic.cancel"):
                channel.has_confirms |= method.name == "confirm.select"
                request.expects_reply = not method.arguments.rest()[-1]  # no-wait
            else:
                request.expects_reply = not method.name.endswith(("-ok", "-async"))
            _follow_transaction(method, channel, request)
            yield request

    def replies(self, data: bytes) -> Iterator[Reply]:
        self._from_server += data
        for method in _methods(self._from_server, self._unfinished_replies):
            channel = self._channels[method.channel]
            if method.name not in _SETTLEMENTS:
                yield _reply(method, channel)
                continue
            for number in _take_settled(method, channel.unconfirmed):
                yield Reply(
                    method.name, method.name, is_success=method.name == "basic.ack", stream=(method.channel, number)
                )


def _read_destination(method: _Method, channel: _Channel, request: Request) -> None:
    count, no_wait_bit = _ARGUMENTS[method.name]
    method.arguments.take(2)  # reserved
    strings = [method.string() for _ in range(count)]
    request.expects_reply = not method.arguments.unsigned(1) & no_wait_bit
    destination = " ".join(filter(None, strings)) if method.name == "basic.publish" else strings[0]
    pattern = without_ids(re.sub(r"(amq\.gen-|amq\.rabbitmq\.reply-to\.)\S+", r"\1*", destination))
    request.name = f"{method.name} {pattern}".rstrip()
    request.text = f"{method.name} {destination} {as_text(method.body)}".rstrip()
    request.access = Access.WRITE
    if method.name == "basic.publish":
        request.expects_reply = channel.has_confirms
        if channel.has_confirms:
            channel.published += 1
            channel.unconfirmed[channel.published] = pattern
            request.stream = (method.channel, channel.published)
    elif method.name in ("basic.get", "basic.consume"):
        channel.latest_queue = pattern
        if method.name == "basic.consume":
            channel.queues[strings[1]] = pattern


def _follow_transaction(method: _Method, channel: _Channel, request: Request) -> None:
    """A transaction covers only publications and settlements."""
    if channel.transaction is not None and method.name in ("basic.publish", *_SETTLEMENTS):
        channel.transaction.append(request.name)
        return
    if method.name == "tx.commit" and channel.transaction:
        request.access = Access.WRITE
        request.changes = tuple(dict.fromkeys(channel.transaction))
    if method.name.startswith("tx."):
        channel.transaction = []
    request.commits = request.access is Access.WRITE


def _reply(method: _Method, channel: _Channel) -> Reply:
    outcome = method.name
    if method.name.endswith(".close"):  # this is how the server refuses a request
        outcome += f" {method.arguments.unsigned(2)}"
        return Reply(outcome, f"{outcome} {method.string()}", is_success=False, stream=method.channel)
    if method.name == "basic.consume-ok":
        channel.queues.setdefault(method.string(), channel.latest_queue)
    elif method.name == "basic.get-ok":
        channel.unsettled[method.arguments.unsigned(8)] = channel.latest_queue
    elif method.name == "basic.deliver":
        queue = channel.queues.get(method.string(), "")
        channel.unsettled[method.arguments.unsigned(8)] = queue
        outcome = f"{outcome} {queue}".rstrip()
    is_push = not method.name.endswith(("-ok", "-empty"))
    return Reply(outcome, f"{outcome} {as_text(method.body)}".rstrip(), is_push=is_push, stream=method.channel)


def _take_settled(method: _Method, pending: dict[int, str]) -> dict[int, str]:
    """Remove and return the messages that an acknowledgement covers."""
    last = method.arguments.unsigned(8)
    is_multiple = method.name != "basic.reject" and method.arguments.unsigned(1) & 1
    tags = [tag for tag in pending if tag <= last or last == 0] if is_multiple else [last]
    return {tag: pending.pop(tag) for tag in tags if tag in pending}


def _methods(buffer: bytearray, unfinished: dict[int, _Method]) -> Iterator[_Method]:
    """Yield each method when its content is complete. Until then it waits in `unfinished`, under its channel."""
    while len(buffer) >= 7 and len(buffer) >= (size := int.from_bytes(buffer[3:7]) + 8):
        frame = take_front(buffer, size)
        if frame[-1] != _FRAME_END:
            raise ValueError("the frame has no end mark")
        kind = frame[0]
        channel = int.from_bytes(frame[1:3])
        payload = Fields(frame[7:-1])
        if kind == _METHOD_FRAME:
            method = _Method(_method_name(payload), channel, payload)
            if method.name in _WITH_CONTENT:
                unfinished[channel] = method
            else:
                yield method
        elif kind in (_HEADER_FRAME, _BODY_FRAME):
            method = unfinished[channel]
            if kind == _HEADER_FRAME:
                payload.take(4)  # the class and the weight
                method.body_size = payload.unsigned(8)
            else:
                method.body += payload.rest()
            if len(method.body) >= method.body_size:
                yield unfinished.pop(channel)


def _method_name(payload: Fields) -> str:
    class_name, methods = _CLASSES[payload.unsigned(2)]
    method_id = payload.unsigned(2)
    return f"{class_name}.{methods.get(method_id) or methods[method_id - 1] + '-ok'}"
