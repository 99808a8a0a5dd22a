"""Decides what the provider answers: a recorded reply, the first rule that matches, or one made from the request."""

import hashlib
import json
import math
import re
from collections.abc import Mapping, Sequence
from typing import Any

from sim.programs.provider import anthropic_messages, openai_chat, openai_responses
from sim.programs.provider.conversation import BadRequest, Conversation, Json, Reply, ToolCall

_WORDS = "the a request order answer result was is has been found checked done ready with for and now today".split()  # noqa: SIM905
_TEXT_MAX, _DEPTH_MAX = 80, 8
_FORMATS = {
    "date-time": "2027-01-01T00:00:00Z", "date": "2027-01-01", "time": "00:00:00Z", "duration": "PT1S",
    "email": "user@example.com", "uri": "https://example.com/", "hostname": "example.com", "ipv4": "192.0.2.1",
    "ipv6": "2001:db8::1", "uuid": "00000000-0000-4000-8000-000000000000",
}  # fmt: skip


def read_recorded(request: Json, response: Json) -> tuple[str, Reply]:
    """Return the content of a recorded conversation, and its reply. The response shows which API it belongs to."""
    api = openai_chat if "choices" in response else openai_responses if "output" in response else anthropic_messages
    return api.read_request(request).content, api.read_response(response)


class Replies:
    """`rules` have the keys of the model's parameter. `words` is the length of a text that no rule gives."""

    def __init__(self, rules: Sequence[Json], recorded: Sequence[Json], words: int) -> None:
        self._rules, self._words = rules, words
        self._recorded = dict(read_recorded(line["request"], line["response"]) for line in recorded)

    def to(self, conversation: Conversation) -> Reply:
        if (recorded := self._recorded.get(conversation.content)) is not None:
            return recorded
        if self._recorded:
            print(f"no recorded reply for the conversation about {conversation.question[:_TEXT_MAX]!r}", flush=True)
        for rule in self._rules:
            if (found := _match(rule, conversation)) is not None:
                return _by_rule(rule, found, conversation)
        return self._by_default(conversation)

    def _by_default(self, conversation: Conversation) -> Reply:
        """Call each tool once, in order, and then answer."""
        called, tools = {call.name for call in conversation.calls_since_question}, conversation.tools
        names = [name for name in tools if name not in called and conversation.tool_choice != "none"]
        if names or (tools and conversation.tool_choice == "required"):
            name = (names or list(tools))[0]
            return Reply(calls=(ToolCall(name, json.dumps(_arguments(tools[name], conversation.question))),))
        if conversation.schema is not None:
            return Reply(json.dumps(example(conversation.schema, conversation.schema, conversation.question)))
        draws = hashlib.shake_128(conversation.content.encode()).digest(self._words)
        return Reply(" ".join(_WORDS[draw % len(_WORDS)] for draw in draws).capitalize() + ".")


def _match(rule: Json, conversation: Conversation) -> re.Match[str] | None:
    """A rule that calls a tool applies only if the request offers that tool, and a text only if it demands none."""
    tool, result = conversation.last_result or ("", "")
    if rule["after"] != tool or not re.search(rule["result"], result):
        return None
    if rule["call"] and (rule["call"] not in conversation.tools or conversation.tool_choice == "none"):
        return None
    if conversation.tools and conversation.tool_choice == "required" and not (rule["call"] or rule["error"]):
        return None
    return re.search(rule["when"], conversation.question)


def _by_rule(rule: Json, found: re.Match[str], conversation: Conversation) -> Reply:
    values = {str(number): text or "" for number, text in enumerate((found[0], *found.groups()))}
    values |= {name: text or "" for name, text in found.groupdict().items()}
    values["result"] = (conversation.last_result or ("", ""))[1]
    if rule["error"]:
        raise BadRequest(rule["error"], _filled(rule["say"], values) or "a rule gives this error")
    if not rule["call"]:
        return Reply(_filled(rule["say"], values))
    schema = conversation.tools[rule["call"]]
    arguments = _arguments(schema, conversation.question)
    for name, template in rule["arguments"].items():
        arguments[name] = value = _filled(template, values)
        is_number = schema.get("properties", {}).get(name, {}).get("type") in ("integer", "number")
        if is_number and isinstance(value, str) and re.fullmatch(r"-?(0|[1-9]\d*)(\.\d+)?", value):
            arguments[name] = json.loads(value)
    return Reply(_filled(rule["say"], values), (ToolCall(rule["call"], json.dumps(arguments)),))


def _filled(template: Any, values: Mapping[str, str]) -> Any:
    if isinstance(template, str):
        return re.sub(r"\$\{(\w+)\}|\$(\w+)", lambda name: values.get(name[1] or name[2], name[0]), template)
    if isinstance(template, dict):
        return {key: _filled(value, values) for key, value in template.items()}
    return [_filled(value, values) for value in template] if isinstance(template, list) else template


def _arguments(schema: Json, question: str) -> Json:
    return dict(example({**schema, "type": "object"}, schema, question) or {})


def example(schema: Any, root: Json, text: str, depth: int = 0) -> Any:
    """Return a small value for a JSON Schema. Texts repeat the user's `text`, and ignore any `pattern`."""
    if not isinstance(schema, dict) or depth > 4 * _DEPTH_MAX:
        return None
    if "$ref" in schema:
        target: Any = root
        for key in schema["$ref"].split("/")[1:]:
            target = target[key]
        return example(target, root, text, depth + 1)
    if "const" in schema or schema.get("enum"):
        return schema["const"] if "const" in schema else schema["enum"][0]
    if choices := schema.get("anyOf") or schema.get("oneOf") or schema.get("allOf"):
        return example(choices[0 if depth < _DEPTH_MAX else -1], root, text, depth + 1)  # null is usually the last
    kind = schema.get("type", "object" if "properties" in schema else "string")
    kind = kind[0 if depth < _DEPTH_MAX else -1] if isinstance(kind, list) else kind
    if kind == "object":
        properties = schema.get("properties", {})
        return {name: example(properties.get(name, {}), root, text, depth + 1) for name in schema.get("required", ())}
    if kind == "array":
        if "prefixItems" in schema:
            return [example(item, root, text, depth + 1) for item in schema["prefixItems"]]
        length = min(schema.get("minItems", 1 if depth < _DEPTH_MAX else 0), schema.get("maxItems", math.inf))
        return [example(schema.get("items", {}), root, text, depth + 1)] * length
    return _scalar(kind, schema, text)


def _scalar(kind: str, schema: Json, text: str) -> object:
    if kind == "string":
        own = text[: schema.get("maxLength", _TEXT_MAX)].ljust(schema.get("minLength", 0), "x")
        return _FORMATS.get(schema.get("format", ""), own)
    if kind not in ("integer", "number"):
        return True if kind == "boolean" else None
    low: Any = schema.get("minimum", schema.get("exclusiveMinimum", -math.inf))
    high: Any = schema.get("maximum", schema.get("exclusiveMaximum", math.inf))
    if kind == "number" and high - low <= 2:
        return (low + high) / 2
    low, high = low + ("exclusiveMinimum" in schema), high - ("exclusiveMaximum" in schema)
    step = schema.get("multipleOf", 1)
    return math.ceil(min(max(1, low), high) / step) * step


def embedding(given: str | list[int], dimensions: int) -> list[float]:
    """Return a unit vector in which each word has a place, so that texts with common words are close."""
    vector = [0.0] * dimensions
    for word in (re.findall(r"\w+", given.lower()) if isinstance(given, str) else given) or [""]:
        vector[int.from_bytes(hashlib.sha256(str(word).encode()).digest()[:8]) % dimensions] += 1
    length = math.sqrt(sum(value * value for value in vector))
    return [value / length for value in vector]
