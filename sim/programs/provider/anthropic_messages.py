"""Anthropic's `POST /v1/messages`."""

import json
from collections.abc import Iterator

from sim.programs.provider.conversation import Answer, Conversation, Event, Json, Reply, ToolCall, Turn, offer, text_of

CALL_PREFIX = "toolu_"


def read_request(body: Json) -> Conversation:
    conversation = Conversation([turn for message in body["messages"] for turn in _turns(message)])
    if body.get("system"):
        conversation.turns.insert(0, Turn("system", text_of(body["system"])))
    tools = {tool["name"]: tool["input_schema"] for tool in body.get("tools") or () if "input_schema" in tool}
    choice = body.get("tool_choice") or {"type": "auto"}
    offer(conversation, tools, "required" if choice["type"] == "any" else choice["type"], choice.get("name"))
    conversation.schema = ((body.get("output_config") or {}).get("format") or {}).get("schema")
    conversation.tokens_max = body["max_tokens"]
    return conversation


def read_response(body: Json) -> Reply:
    *_, turn = _turns(body)
    return Reply(turn.text, turn.calls)


def _turns(message: Json) -> Iterator[Turn]:
    """The results of tools are blocks of a user's message."""
    blocks = message["content"] if isinstance(message["content"], list) else []
    results = [block for block in blocks if block["type"] == "tool_result"]
    for block in results:
        yield Turn("tool", text_of(block.get("content")), call_id=block["tool_use_id"])
    uses = (block for block in blocks if block["type"] == "tool_use")
    calls = tuple(ToolCall(block["name"], json.dumps(block["input"]), block["id"]) for block in uses)
    if (text := text_of(message["content"])) or not results:
        yield Turn(message["role"], text, calls)


def response(answer: Answer) -> Json:
    reply = answer.reply
    content: list[Json] = [{"type": "text", "text": reply.text}] if reply.text else []
    content += [
        {"type": "tool_use", "id": call.id, "name": call.name, "input": json.loads(call.arguments)}
        for call in reply.calls
    ]
    return {
        "id": f"msg_{answer.serial}",
        "type": "message",
        "role": "assistant",
        "model": answer.request["model"],
        "content": content,
        "stop_reason": "max_tokens" if reply.is_truncated else "tool_use" if reply.calls else "end_turn",
        "stop_sequence": None,
        "usage": {"input_tokens": answer.input_tokens, "output_tokens": reply.token_count},
    }


def events(answer: Answer) -> Iterator[Event]:
    def event(name: str, **fields: object) -> Event:
        return Event(name, {"type": name, **fields}, has_token=name == "content_block_delta")

    whole, calls = response(answer), iter(answer.reply.calls)
    usage = {**whole["usage"], "output_tokens": 1}
    yield event("message_start", message={**whole, "content": [], "stop_reason": None, "usage": usage})
    for index, block in enumerate(whole["content"]):
        if block["type"] == "text":
            yield event("content_block_start", index=index, content_block={**block, "text": ""})
            deltas = [{"type": "text_delta", "text": token} for token in answer.reply.text_tokens]
        else:
            yield event("content_block_start", index=index, content_block={**block, "input": {}})
            deltas = [{"type": "input_json_delta", "partial_json": token} for token in next(calls).tokens]
        for delta in deltas:
            yield event("content_block_delta", index=index, delta=delta)
        yield event("content_block_stop", index=index)
    end = {"stop_reason": whole["stop_reason"], "stop_sequence": None}
    yield event("message_delta", delta=end, usage={"output_tokens": answer.reply.token_count})
    yield event("message_stop")
