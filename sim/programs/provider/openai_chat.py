"""OpenAI's `POST /v1/chat/completions`."""

from collections.abc import Iterator

from sim.programs.provider.conversation import Answer, Conversation, Event, Json, Reply, ToolCall, Turn, offer, text_of

CALL_PREFIX = "call_"


def read_request(body: Json) -> Conversation:
    conversation = Conversation(list(map(_turn, body["messages"])))
    functions = (tool["function"] for tool in body.get("tools") or () if "function" in tool)
    choice = body.get("tool_choice") or "auto"
    chosen_name = choice.get("function", {}).get("name") if isinstance(choice, dict) else None
    offer(conversation, {tool["name"]: tool.get("parameters") or {} for tool in functions}, choice, chosen_name)
    wanted = body.get("response_format") or {}
    if wanted.get("type", "text") != "text":
        conversation.schema = wanted.get("json_schema", {}).get("schema", {"type": "object"})
    conversation.tokens_max = body.get("max_completion_tokens") or body.get("max_tokens")
    return conversation


def read_response(body: Json) -> Reply:
    turn = _turn(body["choices"][0]["message"])
    return Reply(turn.text, turn.calls)


def _turn(message: Json) -> Turn:
    calls = tuple(
        ToolCall(call["function"]["name"], call["function"]["arguments"], call["id"])
        for call in message.get("tool_calls") or ()
    )
    role = "system" if message["role"] == "developer" else message["role"]
    return Turn(role, text_of(message.get("content")), calls, message.get("tool_call_id", ""))


def response(answer: Answer) -> Json:
    reply = answer.reply
    message: Json = {"role": "assistant", "content": reply.text or (None if reply.calls else ""), "refusal": None}
    if reply.calls:
        message["tool_calls"] = [_call(call, call.arguments) for call in reply.calls]
    choices = [
        {"index": index, "message": message, "logprobs": None, "finish_reason": _finish_reason(reply)}
        for index in range(answer.request.get("n") or 1)
    ]
    return {**_head(answer, "chat.completion"), "choices": choices, "usage": _usage(answer)}


def events(answer: Answer) -> Iterator[Event]:
    reply, head = answer.reply, _head(answer, "chat.completion.chunk")

    def chunk(delta: Json, finish_reason: str | None = None, *, has_token: bool = False) -> Event:
        choices = [
            {"index": index, "delta": delta, "logprobs": None, "finish_reason": finish_reason}
            for index in range(answer.request.get("n") or 1)
        ]
        return Event("", {**head, "choices": choices}, has_token)

    yield chunk({"role": "assistant", "content": None if reply.calls and not reply.text else "", "refusal": None})
    for token in reply.text_tokens:
        yield chunk({"content": token}, has_token=True)
    for index, call in enumerate(reply.calls):
        yield chunk({"tool_calls": [{"index": index, **_call(call, "")}]})
        for token in call.tokens:
            yield chunk({"tool_calls": [{"index": index, "function": {"arguments": token}}]}, has_token=True)
    yield chunk({}, _finish_reason(reply))
    if (answer.request.get("stream_options") or {}).get("include_usage"):
        yield Event("", {**head, "choices": [], "usage": _usage(answer)})
    yield Event("", "[DONE]")


def _head(answer: Answer, kind: str) -> Json:
    return {
        "id": f"chatcmpl-{answer.serial}",
        "object": kind,
        "created": answer.created,
        "model": answer.request["model"],
    }


def _call(call: ToolCall, arguments: str) -> Json:
    return {"id": call.id, "type": "function", "function": {"name": call.name, "arguments": arguments}}


def _finish_reason(reply: Reply) -> str:
    return "length" if reply.is_truncated else "tool_calls" if reply.calls else "stop"


def _usage(answer: Answer) -> Json:
    output = answer.reply.token_count * (answer.request.get("n") or 1)
    return {
        "prompt_tokens": answer.input_tokens,
        "completion_tokens": output,
        "total_tokens": answer.input_tokens + output,
    }
