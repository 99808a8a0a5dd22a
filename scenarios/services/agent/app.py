"""A LangGraph agent behind Flask. It looks up the shop's policy, asks a model, and refunds orders through a bank."""

import json
import operator
import os
import time
from contextlib import contextmanager
from functools import cache
from typing import Annotated, TypedDict

import httpx
import openai
import psycopg
from flask import Flask, request
from langgraph.checkpoint.postgres import PostgresSaver
from langgraph.graph import END, START, StateGraph
from psycopg.rows import dict_row

from . import MISTAKE

POLICIES = ("We refund any order within 30 days.", "Parcels ship within two days.", "Gift cards never expire.")
ORDER = {"type": "object", "properties": {"order": {"type": "string"}}, "required": ["order"]}
TOOLS = [{"type": "function", "function": {"name": "refund", "description": "Refund an order.", "parameters": ORDER}}]
ATTEMPTS = 4

provider = openai.OpenAI(timeout=5, max_retries=0)  # the SDK cannot retry a stream that has begun
completions, embeddings = provider.chat.completions, provider.embeddings
bank = httpx.Client(base_url="https://api.bank.test", timeout=2)
app = Flask(__name__)


class State(TypedDict):
    messages: Annotated[list[dict], operator.add]


class CutStream(Exception):
    """The stream has ended before the model had."""


def with_retries(call):
    failures = 0
    while True:
        try:
            return call()
        except (openai.APIError, httpx.HTTPError, CutStream) as error:
            headers = error.response.headers if hasattr(error, "response") else {}
            if MISTAKE == "eager-retries" and "retry-after" in headers:
                time.sleep(0.02)
                continue
            failures += 1
            if failures == ATTEMPTS:
                raise
            time.sleep(float(headers.get("retry-after", 0.1 * 2**failures)))


@cache
def embed(*texts):
    answer = with_retries(lambda: embeddings.create(model="text-embedding-3-small", input=texts, dimensions=256))
    return [item.embedding for item in answer.data]


def retrieve(state):
    (question,) = embed(state["messages"][-1]["content"])
    scores = [sum(map(operator.mul, question, vector)) for vector in embed(*POLICIES)]
    return {"messages": [{"role": "system", "content": POLICIES[scores.index(max(scores))]}]}


def complete(messages):
    text, calls, finish_reason = "", {}, None
    with completions.create(model="gpt-5", messages=messages, tools=TOOLS, stream=True) as stream:
        for chunk in stream:
            (choice,) = chunk.choices
            text, finish_reason = text + (choice.delta.content or ""), choice.finish_reason
            for part in choice.delta.tool_calls or ():
                function = {"name": part.function.name, "arguments": ""}
                call = calls.setdefault(part.index, {"id": part.id, "type": "function", "function": function})
                call["function"]["arguments"] += part.function.arguments
    if finish_reason is None and (calls or MISTAKE != "cut-stream"):
        raise CutStream(text)
    return {"role": "assistant", "content": text} | ({"tool_calls": list(calls.values())} if calls else {})


def think(state):
    return {"messages": [with_retries(lambda: complete(state["messages"]))]}


def refund(order):
    # The key comes from the order. The id of the tool call would change if the model is asked again.
    headers = {} if MISTAKE == "no-key" else {"Idempotency-Key": f"refund-{order}"}
    return with_retries(lambda: bank.post("/refunds", json={"order": order}, headers=headers).raise_for_status()).text


def act(state):
    results = [
        {"role": "tool", "tool_call_id": call["id"], "content": refund(**json.loads(call["function"]["arguments"]))}
        for call in state["messages"][-1]["tool_calls"]
    ]
    return {"messages": results}


plan = StateGraph(State).add_node(retrieve).add_node(think).add_node(act)
plan.add_edge(START, "retrieve").add_edge("retrieve", "think").add_edge("act", "think")
plan.add_conditional_edges("think", lambda state: "act" if "tool_calls" in state["messages"][-1] else END)


def connect():
    """The keepalives end a wait for a server that has lost power."""
    limits = {"connect_timeout": 3, "tcp_user_timeout": 3000, "keepalives_idle": 1, "keepalives_interval": 1}
    return psycopg.connect(os.environ["DATABASE_URL"], autocommit=True, row_factory=dict_row, **limits)


@cache
def lasting_checkpointer():
    return PostgresSaver(connect())


@contextmanager
def checkpointer():
    if MISTAKE == "one-connection":
        yield lasting_checkpointer()
    else:
        with connect() as connection:
            yield PostgresSaver(connection)


@app.post("/tickets/<ticket>")
def answer(ticket):
    """A ticket is a thread of LangGraph, so a repeated request goes on from the last checkpoint."""
    with checkpointer() as saver:
        graph, thread = plan.compile(saver), {"configurable": {"thread_id": ticket}}
        question = {"messages": [{"role": "user", "content": request.json["text"]}]}
        state = graph.get_state(thread)
        if not state.created_at or state.tasks:
            graph.invoke(None if state.created_at else question, thread, durability="sync")
        return {"answer": graph.get_state(thread).values["messages"][-1]["content"]}


def create_tables():
    while True:
        try:
            with connect() as connection:
                return PostgresSaver(connection).setup()
        except psycopg.OperationalError:
            time.sleep(0.5)


create_tables()
