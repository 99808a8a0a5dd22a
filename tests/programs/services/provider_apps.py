"""Callers of `model: llm` through the official SDKs. Each asserts what it gets, and prints `done` at its end."""

import json
import sys
import time
from enum import Enum

import anthropic
import openai
import pydantic
import pytest

SCHEMA = {
    "type": "object",
    "properties": {"order": {"type": "string"}, "cents": {"type": "integer", "minimum": 100}},
    "required": ["order", "cents"],
}
QUESTION = [{"role": "user", "content": "o-17"}]
ARGUMENTS = {"order": "o-17", "cents": 100}
CHAT_TOOLS = [{"type": "function", "function": {"name": "refund", "parameters": SCHEMA}}]


class Colour(Enum):
    RED = "red"


class Item(pydantic.BaseModel):
    colour: Colour
    share: float = pydantic.Field(gt=0, lt=1)
    parts: list["Item"]


def gpt(**options):
    """With strict validation, the SDK checks every response and event against its own types."""
    time.sleep(0.1)
    return openai.OpenAI(api_key="none", _strict_response_validation=True, **options)


def claude(**options):
    time.sleep(0.1)
    return anthropic.Anthropic(api_key="none", _strict_response_validation=True, **options)


def done():
    print("done", flush=True)
    time.sleep(99)


def chat():
    api = gpt().chat.completions
    with api.stream(model="m", messages=QUESTION, tools=CHAT_TOOLS, stream_options={"include_usage": True}) as stream:
        first = stream.get_final_completion()
    (call,) = first.choices[0].message.tool_calls
    assert (first.choices[0].finish_reason, json.loads(call.function.arguments)) == ("tool_calls", ARGUMENTS)
    assert first.usage.total_tokens == first.usage.prompt_tokens + first.usage.completion_tokens
    history = [*QUESTION, {"role": "assistant", "tool_calls": [call.model_dump(include={"id", "type", "function"})]}]
    with pytest.raises(openai.BadRequestError, match="not followed by its result"):
        api.create(model="m", messages=history)
    history.append({"role": "tool", "tool_call_id": call.id, "content": "ok"})
    whole = api.create(model="m", messages=history, tools=CHAT_TOOLS)
    began = time.monotonic()
    chunks = api.create(model="m", messages=history, tools=CHAT_TOOLS, stream=True)
    arrivals = [(time.monotonic() - began, text) for chunk in chunks if (text := chunk.choices[0].delta.content)]
    assert "".join(text for _, text in arrivals) == whole.choices[0].message.content
    assert (len(arrivals), round(arrivals[0][0], 1), round(arrivals[-1][0] - arrivals[0][0], 2)) == (12, 0.2, 0.22)
    assert api.create(model="m", messages=QUESTION, max_tokens=3).choices[0].finish_reason == "length"
    assert api.parse(model="m", messages=QUESTION, response_format=Item).choices[0].message.parsed.share == 0.5
    done()


def responses():
    api, tools = gpt().responses, [{"type": "function", "name": "refund", "parameters": SCHEMA, "strict": False}]
    with api.stream(model="m", input="o-17", tools=tools) as stream:
        first = stream.get_final_response()
    (call,) = first.output
    assert json.loads(call.arguments) == ARGUMENTS
    result = [{"type": "function_call_output", "call_id": call.call_id, "output": "ok"}]
    second = api.create(model="m", input=result, tools=tools, previous_response_id=first.id)
    with api.stream(model="m", input=[*QUESTION, call.to_dict(), *result], tools=tools) as stream:
        streamed = "".join(event.delta for event in stream if event.type == "response.output_text.delta")
    assert streamed == second.output_text
    assert second.usage.output_tokens == 12
    assert api.parse(model="m", input="x", text_format=Item).output_parsed.colour is Colour.RED
    done()


def messages():
    api, tools = claude().messages, [{"name": "refund", "input_schema": SCHEMA}]
    with api.stream(model="m", max_tokens=99, messages=QUESTION, tools=tools) as stream:
        first = stream.get_final_message()
    (call,) = first.content
    assert (first.stop_reason, call.input) == ("tool_use", ARGUMENTS)
    result = {"role": "user", "content": [{"type": "tool_result", "tool_use_id": call.id, "content": "ok"}]}
    history = [*QUESTION, {"role": "assistant", "content": [call.to_dict()]}, result]
    whole = api.create(model="m", max_tokens=99, messages=history, tools=tools)
    with api.stream(model="m", max_tokens=99, messages=history, tools=tools) as stream:
        assert "".join(stream.text_stream) == whole.content[0].text
    assert (whole.stop_reason, whole.usage.output_tokens) == ("end_turn", 12)
    assert api.count_tokens(model="m", messages=QUESTION).input_tokens > 0
    done()


def embeddings():
    time.sleep(0.1)
    api = openai.OpenAI(api_key="none")  # its own default, base64, fails its strict validation
    texts = ["refund of an order", "an order and its refund", "weather tomorrow"]
    first, near, far = (item.embedding for item in api.embeddings.create(model="m", input=texts).data)
    assert len(first) == 1536
    assert sum(map(float.__mul__, first, near)) > 0.5 > sum(map(float.__mul__, first, far))
    plain = gpt().embeddings.create(model="m", input=[1, 2], dimensions=8, encoding_format="float")
    assert len(plain.data[0].embedding) == 8
    assert [model.id for model in gpt().models.list()] == ["stand-in"]
    done()


def limits():
    """The limit is two requests a minute."""
    first = gpt().chat.completions.with_raw_response.create(model="m", messages=QUESTION)
    assert first.headers["x-ratelimit-remaining-requests"] == "1"
    second = claude().messages.with_raw_response.create(model="m", max_tokens=9, messages=QUESTION)
    assert second.headers["anthropic-ratelimit-requests-remaining"] == "0"
    with pytest.raises(openai.RateLimitError) as refused:
        gpt(max_retries=0).chat.completions.create(model="m", messages=QUESTION)
    assert refused.value.code == "rate_limit_exceeded"
    with pytest.raises(anthropic.RateLimitError) as refused:
        claude(max_retries=0).messages.create(model="m", max_tokens=9, messages=QUESTION)
    assert anthropic.types.ErrorResponse.model_validate(refused.value.body).error.type == "rate_limit_error"
    began = time.monotonic()
    gpt(max_retries=1).chat.completions.create(model="m", messages=QUESTION)
    assert 28 < time.monotonic() - began < 31
    done()


def overloaded():
    with pytest.raises(anthropic.APIStatusError) as refused:
        claude(max_retries=0).messages.create(model="m", max_tokens=9, messages=QUESTION)
    assert anthropic.types.ErrorResponse.model_validate(refused.value.body).error.type == "overloaded_error"
    done()


def scripted():
    api = gpt().chat.completions

    def ask(*history):
        return api.create(model="m", messages=history, tools=CHAT_TOOLS).choices[0].message

    question = {"role": "user", "content": "refund 250 for {name}"}
    message = ask(question)
    assert json.loads(message.tool_calls[0].function.arguments) == {"order": "{name}", "cents": 250}
    result = {"role": "tool", "tool_call_id": message.tool_calls[0].id, "content": "r-1"}
    assert ask(question, message, result).content == "Refunded {name} as r-1."
    assert ask({"role": "user", "content": "refund 1 for old"}).content == "It was recorded."
    with pytest.raises(openai.BadRequestError, match="too long"):
        ask({"role": "user", "content": "novel"})
    with pytest.raises(openai.NotFoundError, match="this stand-in has"):
        gpt().images.generate(prompt="x")
    done()


def run():
    """All callers share this entry point, so that the SDKs are imported once."""
    globals()[sys.argv[1]]()
