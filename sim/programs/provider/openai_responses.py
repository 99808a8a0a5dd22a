"""OpenAI's `POST /v1/responses`."""

from collections.abc import Iterator

from sim.programs.provider.conversation import Answer, Conversation, Event, Json, Reply, ToolCall, Turn, offer, text_of

CALL_PREFIX = "call_"


def read_request(body: Json) -> Conversation:
    given = body["input"]
    conversation = Conversation([Turn("user", given)] if isinstance(given, str) else _turns(given))
    if body.get("instructions"):
        conversation.turns.insert(0, Turn("system", body["instructions"]))
    functions = (tool for tool in body.get("tools") or () if tool["type"] == "function")
    choice = body.get("tool_choice") or "auto"
    chosen_name = choice.get("name") if isinstance(choice, dict) else None
    offer(conversation, {tool["name"]: tool.get("parameters") or {} for tool in functions}, choice, chosen_name)
    wanted = (body.get("text") or {}).get("format") or {}
    if wanted.get("type", "text") != "text":
        conversation.schema = wanted.get("schema", {"type": "object"})
    conversation.tokens_max = body.get("max_output_tokens")
    return conversation


def read_response(body: Json) -> Reply:
    turns = _turns(body["output"])
    return Reply("".join(turn.text for turn in turns), tuple(call for turn in turns for call in turn.calls))


def _turns(items: list[Json]) -> list[Turn]:
    turns: list[Turn] = []
    for item in items:
        kind = item.get("type", "message")
        if kind == "message":
            turns.append(Turn("system" if item["role"] == "developer" else item["role"], text_of(item["content"])))
        elif kind == "function_call_output":
            turns.append(Turn("tool", text_of(item["output"]), call_id=item["call_id"]))
        elif kind == "function_call":
            turn = turns.pop() if turns and turns[-1].role == "assistant" else Turn("assistant", "")
            turns.append(turn._replace(calls=(*turn.calls, ToolCall(item["name"], item["arguments"], item["call_id"]))))
    return turns


def response(answer: Answer) -> Json:
    request, reply = answer.request, answer.reply
    return {
        "id": f"resp_{answer.serial}",
        "object": "response",
        "created_at": answer.created,
        "status": "incomplete" if reply.is_truncated else "completed",
        "error": None,
        "incomplete_details": {"reason": "max_output_tokens"} if reply.is_truncated else None,
        "instructions": request.get("instructions"),
        "metadata": request.get("metadata") or {},
        "model": request["model"],
        "output": _output(answer),
        "parallel_tool_calls": request.get("parallel_tool_calls", True),
        "previous_response_id": request.get("previous_response_id"),
        "text": request.get("text") or {"format": {"type": "text"}},
        "tool_choice": request.get("tool_choice") or "auto",
        "tools": request.get("tools") or [],
        "usage": {
            "input_tokens": answer.input_tokens,
            "input_tokens_details": {"cached_tokens": 0, "cache_write_tokens": 0},
            "output_tokens": reply.token_count,
            "output_tokens_details": {"reasoning_tokens": 0},
            "total_tokens": answer.input_tokens + reply.token_count,
        },
    }


def _output(answer: Answer) -> list[Json]:
    reply = answer.reply
    message = {
        "id": f"msg_{answer.serial}", "type": "message", "role": "assistant", "content": [_part(reply.text)],
        "status": "incomplete" if reply.is_truncated else "completed",
    }  # fmt: skip
    calls = [
        {
            "id": f"fc_{call.id}", "type": "function_call", "status": "completed", "call_id": call.id,
            "name": call.name, "arguments": call.arguments,
        }
        for call in reply.calls
    ]  # fmt: skip
    return [message, *calls] if reply.text or not calls else [*calls]


def _part(text: str) -> Json:
    return {"type": "output_text", "text": text, "annotations": [], "logprobs": []}


def events(answer: Answer) -> Iterator[Event]:
    for number, (name, fields) in enumerate(_event_fields(answer)):
        data = {"type": f"response.{name}", "sequence_number": number, **fields}
        yield Event(f"response.{name}", data, has_token=name.endswith(".delta"))


def _event_fields(answer: Answer) -> Iterator[tuple[str, Json]]:
    whole = response(answer)
    begun: Json = {**whole, "status": "in_progress", "incomplete_details": None, "output": [], "usage": None}
    yield "created", {"response": begun}
    yield "in_progress", {"response": begun}
    for index, item in enumerate(whole["output"]):
        place = {"item_id": item["id"], "output_index": index}
        empty: Json = {"content": []} if item["type"] == "message" else {"arguments": ""}
        yield "output_item.added", {"output_index": index, "item": {**item, **empty, "status": "in_progress"}}
        if item["type"] == "message":
            place["content_index"] = 0
            yield "content_part.added", {**place, "part": _part("")}
            for token in answer.reply.text_tokens:
                yield "output_text.delta", {**place, "delta": token, "logprobs": []}
            yield "output_text.done", {**place, "text": answer.reply.text, "logprobs": []}
            yield "content_part.done", {**place, "part": item["content"][0]}
        else:
            for token in ToolCall(item["name"], item["arguments"]).tokens:
                yield "function_call_arguments.delta", {**place, "delta": token}
            yield "function_call_arguments.done", {**place, "name": item["name"], "arguments": item["arguments"]}
        yield "output_item.done", {"output_index": index, "item": item}
    yield whole["status"], {"response": whole}
