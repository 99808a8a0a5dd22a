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
# # 10 The whole stack
#
# **How does a fault in one layer affect the others, and how do you find the layer that duplicated an effect?**
#
# `stack` puts six layers on one clock: SmartSearch ingests documents, AgentFlow runs a workflow for each, VeriStore
# stores the data on Raft, LLM serving answers questions, and Veriflow schedules the GPUs. We plant a one-line bug in
# the idempotency keys of AgentFlow's worker. Every layer passes its own checks, but an end-to-end check fails.

# %%
import os

import matplotlib.pyplot as plt
from IPython.display import Markdown

import sim
from models.stack.analysis.figures import (
    amplification,
    draw_amplification,
    draw_bands,
    draw_path,
    draw_recovery,
    draw_rows,
    draw_shares,
    faults_of,
    gauges_of,
    journeys,
    recoveries,
    rows_of,
)
from reports import emitted, frames

if not os.path.isdir("scenarios"):
    os.chdir("..")  # paths are relative to the repository root

# %% tags=["parameters"]
RUNS = 200  # the test suite takes 4

# %% [markdown]
# ## The incident
#
# Five faults hit four layers within three seconds. Most seeds pass. In the first that fails, a document is announced
# twice.

# %%
BUG = "systems.stack.mutant=key-per-attempt"
scenario = sim.load("notebooks/incident.yaml", (BUG, "duration=4s", "settle=500ms"))
seed = sim.sweep(scenario, 40, until_failure=True, jobs=1).failures[0].example_run.seed
incident = sim.run(sim.load("notebooks/incident.yaml", (BUG,)), seed)
incident

# %% [markdown]
# The clients saw no error: every operation that finished was successful.

# %%
operations = frames.operations(incident)
seen = operations.groupby(["f", "outcome"], observed=True)["latency_ms"].describe()[["count", "50%", "max"]].round(1)
seen


# %% [markdown]
# ## The layers as bands
#
# Each band shows one layer's load. Faults are shaded, and the dashed line marks the second announcement.
# While Raft's leader is down, AgentFlow's runs and SmartSearch's documents pile up: their store is on that group.


# %%
def spans(run):
    return [(fault.inject_ns, fault.heal_ns) for fault in run.fired]


def bands(run, violation=None):
    gauges = gauges_of(run, emitted(run))
    _, axes = plt.subplots(len(gauges), 1, figsize=(8, 5), sharex=True, layout="constrained")
    draw_bands(axes, gauges, spans(run), run.virtual_ns, violation)
    axes[-1].set_xlim(0, 8)
    return axes


bands(incident, incident.failed[0].at_ns)
# %% [markdown]
# ## The cause
#
# The causal trace follows the document through the layers by its correlation ids. The notifier acts under a key that
# ends in `#1`, and its reply is lost. The worker retries with a key that ends in `#2`, so the notifier cannot detect
# the duplicate.

# %%
why = sim.explain(scenario, seed)
why

# %% [markdown]
# ## The smallest plan
#
# Shrinking removes the faults and operations that the failure does not need. The notifier's reply must be lost. Any
# other remaining fault only shifts the announcement into the time when replies are dropped.

# %%
small = sim.shrink(scenario, seed, runs=RUNS)
small

# %% [markdown]
# ## The same seed without the bug
#
# This run has the same faults and workload, with the correct key. The load is nearly the same, so load metrics would
# not reveal the bug.

# %%
fixed = sim.run("notebooks/incident.yaml", seed)
bands(fixed)
# %% [markdown]
# ## GPU reservations
#
# The engine never shares a device with a job. After its GPU node crashed, it made a new reservation.

# %%
figure, ax = plt.subplots(figsize=(8, 2.4), layout="constrained")
draw_rows(ax, rows_of(emitted(fixed), fixed.virtual_ns), spans(fixed));
# %% [markdown]
# ## Each layer in turn
#
# Ten servers of all layers are down for three or four seconds each, one after another. How long did a document take
# from the client's request until it was searchable, and in which layers did it spend that time?

# %%
rolling = sim.run("scenarios/stack/rolling-failures.yaml", seed=1)
timelines = journeys(emitted(rolling))
figure, ax = plt.subplots(figsize=(8, 3), layout="constrained")
draw_shares(ax, timelines, bins=24);
# %% [markdown]
# This is the timeline of the slowest document:

# %%
slowest = max((timeline for timeline in timelines if timeline.end is not None), key=lambda timeline: timeline.took)
figure, ax = plt.subplots(figsize=(8, 2.4), layout="constrained")
draw_path(ax, slowest);
# %% [markdown]
# A layer has recovered when its load is no higher than in the two seconds before the fault. The faults follow each
# other closely, so a recovery time can include the effect of the next fault.

# %%
took = recoveries(gauges_of(rolling, emitted(rolling)), faults_of(rolling), rolling.virtual_ns)
figure, ax = plt.subplots(figsize=(10, 3.4), layout="constrained")
draw_recovery(ax, took)
ax.tick_params(axis="x", labelsize=7)
# %% [markdown]
# ## Retry amplification
#
# Only the workflow step should retry. If the call inside the step retries too, the attempts multiply. Here the engine
# is down for six seconds. The plotted caps omit the one extra retry that each caller may make.

# %%
RECIPE = "scenarios/stack/mutants/engine-down.yaml"
once = amplification(emitted(sim.run(RECIPE, seed=1)))
twice = amplification(emitted(sim.run(sim.load(RECIPE, ("systems.stack.mutant=retries-everywhere",)), seed=1)))
figure, ax = plt.subplots(figsize=(8, 3), layout="constrained")
draw_amplification(ax, {"the step retries": once, "call and step retry": twice});
# %%
documents = [timeline for timeline in timelines if timeline.end is not None and timeline.name.startswith("document")]
totals = {layer: sum(timeline.shares()[layer] for timeline in documents) for layer in slowest.shares()}
share = {layer: value / sum(timeline.took for timeline in documents) for layer, value in totals.items()}
generations = {cost.name: cost.value for cost in twice}["generations of a question"]

assert [verdict.check for verdict in incident.failed] == ["exactly-once-end-to-end"]
assert (operations["outcome"] != "fail").all()
assert fixed.ok
assert rolling.ok
assert why.layer_summary.startswith("no layer broke a guarantee of its own")
assert why.attribution is not None
needed = [str(fault["id"]) for fault in why.attribution.needed]
assert "replies" in needed
assert RUNS < 100 or len(small.needed) <= len(needed)
assert sum(timeline.shares()["agentflow"] for timeline in documents) == totals["agentflow"]
assert abs(sum(share.values()) - 1) < 1e-9
assert generations > 3

Markdown(
    f"**Answer.** No layer broke its own guarantees and no client saw an error, yet a document was announced twice. "
    f"The trace led from the client's request to two keys of one call in AgentFlow; of five faults in four layers "
    f"only these were needed: {', '.join(needed)}. When each layer failed in turn, the "
    f"slowest document took {slowest.took / 1e9:.1f} s. Of all the time that documents took, {share['agentflow']:.0%} "
    f"was spent in AgentFlow, {share['smartsearch']:.0%} in SmartSearch and "
    f"{share['embedder']:.0%} at the embedder. With retries in two layers, one question had {generations:.0f} "
    f"generations instead of at most three."
)
