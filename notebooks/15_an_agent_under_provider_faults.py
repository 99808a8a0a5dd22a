# ---
# jupyter:
#   jupytext:
#     formats: ipynb,py:percent
#     text_representation:
#       extension: .py
#       format_name: percent
#   kernelspec:
#     display_name: Python 3
#     language: python
#     name: python3
# ---

# %% [markdown]
# # 15 An agent under provider faults
#
# **The provider answers 429 for two seconds: what does ignoring Retry-After cost in tokens and latency?**
#
# This is the LangGraph agent of [the guide](../docs/agents.md), with a real PostgreSQL and OpenAI's SDK.
# Later in the run, the provider also cuts its streams for a second.

# %%
import os

from IPython.display import Markdown

import sim
from reports import figures, frames

if not os.path.isdir("scenarios"):
    os.chdir("..")  # scenario paths are relative to the repository root

chat = {"nodes": "llm/n1", "path": "/v1/chat/*"}
faults = [
    {"at": "2s", "for": "2s", "http": {**chat, "status": 429, "retry_after": "1s"}},
    {"at": "6s", "for": "1s", "http": {**chat, "cut": "clean"}},
]
scenario = sim.load("scenarios/services/agent.yaml").with_(faults=faults, nemesis=None)
runs = {
    "waits": sim.run(scenario),
    "retries at once": sim.run(scenario.with_({"systems.agent.parameters.environment.MISTAKE": "eager-retries"})),
}

# %% [markdown]
# The provider records every request. One that it refuses counts with the tokens of its prompt, as in a rate limit.

# %%
tokens_ax, latency_ax = figures.panels(1, 2)
spent, slowest = {}, {}
for (name, run), marker in zip(runs.items(), "ox"):
    requests, operations = frames.requests(run), frames.operations(run)
    spent[name], slowest[name] = round(requests.tokens.sum(), -2), operations.latency_ms.max() / 1000
    tokens_ax.step(requests.at_ns / 1e9, requests.tokens.cumsum(), where="post", label=name)
    latency_ax.plot(operations.call_ns / 1e9, operations.latency_ms / 1000, marker, label=name)
for ax, label in ((tokens_ax, "tokens so far"), (latency_ax, "latency of a ticket (s)")):
    for fault in runs["waits"].fired:
        ax.axvspan(fault.inject_ns / 1e9, fault.heal_ns / 1e9, color="0.9", zorder=0)
    ax.set(xlabel="virtual time (s)", ylabel=label, ylim=(0, None))
tokens_ax.legend();
# %%
assert runs["waits"].verdict == "pass"
assert [verdict.check for verdict in runs["retries at once"].failed] == ["token-budget"]

Markdown(
    f"**Answer.** The agent that waits spends about {spent['waits']:,} tokens, and its slowest ticket takes "
    f"{slowest['waits']:.1f} s. The agent that retries at once spends about {spent['retries at once']:,}, and its "
    f"slowest takes {slowest['retries at once']:.1f} s. Only the check `token-budget` tells them apart."
)
