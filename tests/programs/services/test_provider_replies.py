"""The choice of the provider's reply, without a run."""

from models.servers.llm import Rule
from sim.programs.provider import openai_chat
from sim.programs.provider.errors import reason_of
from sim.programs.provider.replies import Replies


def test_a_text_does_not_answer_a_request_that_demands_a_call():
    replies = Replies([dict(Rule(say="Hello."))], [], 3)
    request = {"messages": [{"role": "user", "content": "hi"}], "tools": [{"function": {"name": "extract"}}]}
    assert replies.to(openai_chat.read_request(request)).text == "Hello."
    for choice in ("required", {"type": "function", "function": {"name": "extract"}}):
        reply = replies.to(openai_chat.read_request(request | {"tool_choice": choice}))
        assert [call.name for call in reply.calls] == ["extract"]


def test_reasons_are_those_of_rfc_9110_in_every_python():
    assert [reason_of(status) for status in (413, 422, 529)] == ["Content Too Large", "Unprocessable Content", "Error"]
