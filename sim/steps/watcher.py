"""Turns what real programs write to their TCP connections into named steps, while they run.

One write is at most one step, because no fault can fall between two commands of a pipeline. A step's name has no ids
or values, so it is the same in every run. Watching changes nothing in a run.
"""

import re
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Final, Literal

from sim.steps.names import path_pattern, without_ids
from sim.steps.protocols import MALFORMED, Decoder, Utterance, as_text, decoder_for
from sim.world.units import format_count
from sim.world.world import ConnectionEnd, World

StepKind = Literal["request", "reply", "file", "message", "write"]
"""Real programs have the first three. A model sends a `message`, and completes a `write` to its disk."""

NAME_MAX: Final = 80
_TEXT_MAX, _HEAD_BYTES_MAX = 400, 4_096
_WORD = re.compile(rb"(?<![A-Za-z0-9])[A-Za-z_]{3,}(?![A-Za-z0-9])")
_STATUS_LINE = re.compile(rb"HTTP/1\.\d ([2-5]\d\d)")
_TLS_RECORD = re.compile(rb"[\x14-\x17]\x03[\x00-\x04]")
_REPEATABLE = re.compile(r"(GET|HEAD|OPTIONS|PUT|DELETE) |.* \([\w-]*idempotency-key: ")
_EVENT_STREAM = re.compile(rb"(?im)^content-type: *(text/event-stream|application/(x-ndjson|jsonl))")
_SQL_CHANGE = re.compile(r"(?i)\b(insert\s+into|update|delete\s+from)\s+(?!set\b|of\b|skip\b|nowait\b)[\w.\"]+")


@dataclass(frozen=True, eq=False)
class Step:
    """Something that `node` has just done. A reply has the `name` of its `request`."""

    t_ns: int
    kind: StepKind
    node: str
    name: str
    peer: str = ""
    text: str = ""
    """The step with its values, shortened."""
    protocol: str = ""
    connection_id: int = 0
    request: "Step | None" = None
    outcome: str = ""
    """The class of a reply, such as an HTTP status or whether it has rows."""
    commits: str = ""
    """For a COMMIT, the first change of its transaction."""
    idempotency_key: str = ""
    file: str = ""
    new_file: str = ""
    """The new name, in a rename."""
    traits: set[Literal["repeatable", "streamed"]] = field(default_factory=set)
    """Of an HTTP request: whether a proxy may repeat it, and, once that is known, whether events or lines answer it."""


@dataclass
class _Conversation:
    """The state of one connection."""

    decoder: Decoder
    unanswered: deque[Step] = field(default_factory=deque)
    """A step occurs once for each of its commands."""
    latest: Step | None = None
    first_change: str = ""


class StepWatcher:
    """Passes each request and reply to the `listeners`. It must see the connections from their first bytes."""

    def __init__(self, world: World) -> None:
        self.listeners: list[Callable[[Step], None]] = []
        self._world = world
        self._conversations: dict[int, _Conversation] = {}
        self._decrypted: dict[int, _Conversation] = {}

    def __call__(self, node: str, end: ConnectionEnd, data: bytes) -> None:
        if end.peer == node or end.peer not in self._world.nodes or not data:
            return
        setting = self._world.setting.programs
        is_to_stub = setting.decrypts_https and self._world.nodes[end.peer].system in setting.https
        is_hello = is_to_stub and data.startswith(b"\x16\x03") and end.connection_id not in self._conversations
        if not is_hello and end.connection_id not in self._world.decrypted_connections:
            self._observe(self._conversations, node, end, data)

    def on_plain_text(self, node: str, end: ConnectionEnd, data: bytes) -> None:
        """Take the place of the writes to a connection that the gateway of an `https` stub decrypts."""
        self._observe(self._decrypted, node, end, data)

    def _observe(self, conversations: dict[int, _Conversation], node: str, end: ConnectionEnd, data: bytes) -> None:
        conversation = conversations.get(end.connection_id)
        if conversation is None:
            decoder = decoder_for(data) if end.has_connected else Decoder()
            conversation = conversations[end.connection_id] = _Conversation(decoder)
        step = (self._request if end.has_connected else self._reply)(conversation, node, end, data)
        if step is not None:
            for listener in self.listeners:
                listener(step)

    def _request(self, conversation: _Conversation, node: str, end: ConnectionEnd, data: bytes) -> Step | None:
        if not (commands := _decode(conversation, data, is_request=True)):
            return None
        protocol = _protocol_of(conversation, data)
        names = [_name_of(command, protocol, data) for command in commands]
        name = "; ".join(dict.fromkeys(name for name in names if name not in ("MULTI", "EXEC"))) or names[-1]
        text, commits = "; ".join(command.text for command in commands)[:_TEXT_MAX], ""
        if protocol == "PostgreSQL":
            if name.upper().startswith(("COMMIT", "ROLLBACK", "BEGIN")):
                commits = conversation.first_change if name.upper().startswith("COMMIT") else ""
                conversation.first_change = ""
            elif not conversation.first_change and (change := _SQL_CHANGE.search(name)):
                conversation.first_change = change[0]
        conversation.latest = step = Step(
            self._world.now, "request", node, name[:NAME_MAX].rstrip(), peer=end.peer, text=text, protocol=protocol,
            connection_id=end.connection_id, commits=commits, idempotency_key=commands[0].idempotency_key,
        )  # fmt: skip
        if protocol == "HTTP" and _REPEATABLE.match(commands[0].text):
            step.traits.add("repeatable")
        conversation.unanswered.extend(step for command in commands if command.kind)
        return step

    def _reply(self, conversation: _Conversation, node: str, end: ConnectionEnd, data: bytes) -> Step | None:
        if conversation.decoder.protocol == "HTTP":  # a body may end only with its connection, so the head is the step
            status = _STATUS_LINE.match(data)
            if conversation.latest is not None and _EVENT_STREAM.search(data, 0, _HEAD_BYTES_MAX):
                conversation.latest.traits.add("streamed")
            replies = [Utterance(status[1].decode())] if status else []
        else:
            replies = _decode(conversation, data, is_request=False)
        if not replies:
            return None
        protocol = _protocol_of(conversation, data)
        request = conversation.latest if conversation.decoder.protocol == Decoder.protocol else None
        for reply in replies:
            if conversation.unanswered and not reply.is_push:
                request = conversation.unanswered.popleft()
        outcome = _outcome_of(replies[-1], protocol, data)
        return Step(
            self._world.now, "reply", node, request.name if request else outcome, peer=end.peer,
            text=replies[-1].text[:_TEXT_MAX], protocol=protocol, connection_id=end.connection_id, request=request,
            outcome=outcome,
        )  # fmt: skip


def watcher_of(world: World) -> StepWatcher:
    """Return the world's watcher. The first call creates it, and must come before the programs start."""
    watcher = next((observer for observer in world.write_observers if isinstance(observer, StepWatcher)), None)
    if watcher is None:
        world.write_observers.append(watcher := StepWatcher(world))
        world.plain_text_observers.append(watcher.on_plain_text)
    return watcher


def _decode(conversation: _Conversation, data: bytes, *, is_request: bool) -> list[Utterance]:
    """From the first bytes that do not fit the protocol, go on as with an unknown protocol."""
    decoder = conversation.decoder
    if decoder.protocol != Decoder.protocol:
        try:
            return list(decoder.requests(data) if is_request else decoder.replies(data))
        except MALFORMED:
            conversation.decoder = Decoder()
            conversation.unanswered.clear()
    return [Utterance(as_text(data[:_TEXT_MAX]))]


def _protocol_of(conversation: _Conversation, data: bytes) -> str:
    protocol = conversation.decoder.protocol
    return "TLS" if protocol == Decoder.protocol and _TLS_RECORD.match(data) else protocol


def _name_of(command: Utterance, protocol: str, data: bytes) -> str:
    if protocol == "Redis" and not command.kind.startswith("EVAL"):
        return without_ids(" ".join(command.text.split()[:2]))
    if protocol == "HTTP":  # `kind` would hide the version in /v1/feeds
        method, _, path = " ".join(command.text.split()[:2]).partition(" ")
        return f"{method} {path_pattern(path)}"
    return command.kind or _first_words(protocol, data)


def _outcome_of(reply: Utterance, protocol: str, data: bytes) -> str:
    if protocol == "HTTP":
        return reply.text
    if protocol == "PostgreSQL":
        return re.sub(r"\b[1-9]\d*\b", "N", re.split(r" \(|:", reply.text)[0])
    if protocol == "Redis":
        return reply.text if reply.text in ("nil", "[]", "0", "OK") else "data"
    return _first_words(protocol, data)


def _first_words(protocol: str, data: bytes) -> str:
    """Name a message of an unknown protocol. Without readable words, only its size tells it from others."""
    words = [] if protocol == "TLS" else _WORD.findall(data[:80])[:3]
    return b" ".join(words).decode() or format_count(len(data), "byte")
