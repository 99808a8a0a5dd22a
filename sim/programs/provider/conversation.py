"""What the APIs of all providers have in common: a conversation, a reply, and its tokens."""

import json
import re
from dataclasses import dataclass, field
from typing import Any, NamedTuple

Json = dict[str, Any]


class BadRequest(Exception):
    """The provider answers with an error. The arguments are the status and the message."""


class ToolCall(NamedTuple):
    """`arguments` is JSON text."""

    name: str
    arguments: str
    id: str = ""

    @property
    def tokens(self) -> list[str]:
        return re.findall(r"(?s).{1,8}", self.arguments)


class Turn(NamedTuple):
    """`role` is `system`, `user`, `assistant` or `tool`. The result of a tool names its call by `call_id`."""

    role: str
    text: str
    calls: tuple[ToolCall, ...] = ()
    call_id: str = ""


@dataclass
class Conversation:
    """A request. `tool_choice` is `auto`, `none` or `required`, and `tools` has the schemas that it may choose from."""

    turns: list[Turn]
    tools: dict[str, Json] = field(default_factory=dict)
    tool_choice: str = "auto"
    schema: Json | None = None
    """That of structured output."""
    tokens_max: int | None = None

    def validate(self) -> None:
        """Providers refuse a history in which a tool call lacks its result, as it may after a crash."""
        if not self.turns:
            raise BadRequest(400, "expected at least one message")
        open_calls: list[str] = []
        for turn in (*self.turns, Turn("user", "")):
            if turn.role == "tool":
                if turn.call_id not in open_calls:
                    raise BadRequest(400, f"the tool result {turn.call_id!r} does not follow a call with that id")
                open_calls.remove(turn.call_id)
            elif open_calls:
                raise BadRequest(400, f"the tool call {open_calls[0]!r} is not followed by its result")
            open_calls += [call.id for call in turn.calls]

    @property
    def question(self) -> str:
        """The user's last message."""
        return next((turn.text for turn in reversed(self.turns) if turn.role == "user"), "")

    @property
    def calls_since_question(self) -> list[ToolCall]:
        start = max((index for index, turn in enumerate(self.turns) if turn.role == "user"), default=0)
        return [call for turn in self.turns[start:] for call in turn.calls]

    @property
    def last_result(self) -> tuple[str, str] | None:
        """The name and the result of a tool, if the conversation ends with that."""
        last = self.turns[-1]
        names = {call.id: call.name for turn in self.turns for call in turn.calls}
        return (names.get(last.call_id, ""), last.text) if last.role == "tool" else None

    @property
    def content(self) -> str:
        """The turns without their ids, which differ between runs."""
        return json.dumps([(turn.role, turn.text, [call.name for call in turn.calls]) for turn in self.turns])


@dataclass
class Reply:
    """A token of text is a word with the space before it."""

    text: str = ""
    calls: tuple[ToolCall, ...] = ()
    is_truncated: bool = False

    @property
    def text_tokens(self) -> list[str]:
        return re.findall(r"\s*\S+|\s+$", self.text)

    @property
    def token_count(self) -> int:
        return len(self.text_tokens) + sum(len(call.tokens) for call in self.calls)

    def within(self, tokens_max: int | None) -> "Reply":
        if tokens_max is None or self.token_count <= tokens_max:
            return self
        return Reply("".join(self.text_tokens[:tokens_max]), is_truncated=True)


class Event(NamedTuple):
    """A server-sent event. One that carries a token takes the time of that token."""

    name: str
    data: Json | str
    has_token: bool = False


class Answer(NamedTuple):
    """All that an API needs to write its response."""

    request: Json
    reply: Reply
    serial: str
    created: int
    input_tokens: int


def text_of(content: object) -> str:
    """Return the text of a message's content, which is a text or a list of parts."""
    if isinstance(content, list):
        return "".join(part.get("text", "") for part in content)
    if not isinstance(content, str | None):
        raise BadRequest(400, f"expected a text or a list of parts as content, found {content!r}")
    return content or ""


def offer(conversation: Conversation, tools: dict[str, Json], choice: str, chosen_name: str | None) -> None:
    if chosen_name is not None and chosen_name not in tools:
        raise BadRequest(400, f"tool_choice names {chosen_name!r}, which is not among the tools")
    conversation.tools = tools if chosen_name is None else {chosen_name: tools[chosen_name]}
    conversation.tool_choice = choice if chosen_name is None else "required"
