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
# # 33 Shards on the move
#
# **What do transactions pay for shards that move under them, and for clocks that are uncertain?**
#
# `shards` keeps ranges of keys in several Raft groups. Transactions lock their keys, take a timestamp from a clock that
# may be wrong by `uncertainty`, and wait until that timestamp is certainly past.

# %%
import os
from statistics import median

from IPython.display import Markdown

import sim
from models.shards import Settings, change_times, draw_map
from reports import emitted, figures

if not os.path.isdir("scenarios"):
    os.chdir("..")  # notebooks stand one folder below the scenarios

calm = sim.load("scenarios/shards/calm.yaml").with_(checks=["linearizable", "transactions"])


def latencies(run):
    """Return (call in s, latency in ms) of the completed operations, after the first elections."""
    done = [op for op in run.history if op.outcome == "ok" and op.call_ns > 0.5e9]
    return [(op.call_ns / 1e9, (op.ret_ns - op.call_ns) / 1e6) for op in done]


def median_ms(run):
    return median(ms for _, ms in latencies(run))


# %% [markdown]
# ## The map over time
#
# An operator splits, merges and moves shards several times a second. Each box is one epoch of one shard. Below are the
# transactions, each of which reads two random keys and writes one or both.

# %%
load = calm.with_({"workload.0.mix": {"txn": 1}, "workload.0.rate": "25/s"})
run = sim.run(load)
still = sim.run(load.with_({"workload.1.until": "0s"}))
above, below = figures.panels(2, 1)
draw_map(above, emitted(run), [f"k{i}" for i in range(6)], run.virtual_ns, settings=Settings(), servers=9)
below.plot(*zip(*latencies(run), strict=True), "o", markersize=3, label="with resharding")
below.plot(*zip(*latencies(still), strict=True), "x", markersize=3, label="without")
below.set(xlabel="time (s)", ylabel="latency (ms)", xlim=above.get_xlim(), ylim=0)
below.legend(fontsize=8, loc="upper left", bbox_to_anchor=(1.01, 1.0), borderaxespad=0);
# %% [markdown]
# ## Commit wait
#
# One client writes single keys. The commit timestamp is the latest time that it could be, and the coordinator waits
# until even the earliest is past it. That takes twice the uncertainty (Spanner, section 4.2.1).

# %%
writer = calm.with_({"machines.clock.offset": "0s"}, workload=[{"clients": 1, "rate": "20/s", "mix": {"put": 1}}])
waits = {
    ms: median_ms(sim.run(writer.with_({"systems.db.parameters.uncertainty": f"{ms}ms"}))) for ms in (0, 7, 20, 50)
}
(ax,) = figures.panels()
ax.plot(list(waits), list(waits.values()), "o", label="median put")
ax.plot([0, 50], [0, 100], "--", label="twice the uncertainty")
ax.set(xlabel="uncertainty (ms)", ylabel="latency (ms)")
ax.legend(fontsize=8);
# %%
changes = change_times(emitted(run))
slope = (waits[50] - waits[0]) / 50
assert run.ok
assert still.ok
assert {change.kind for change in changes} == {"split", "merge", "move"}
assert not change_times(emitted(still))
assert 1.9 < slope < 2.1

Markdown(
    f"**Answer.** The history stayed strictly serializable through {len(changes)} changes of the map. The median "
    f"transaction took {median_ms(run):.0f} ms, against {median_ms(still):.0f} ms on a map that stood still. "
    f"A write took {waits[0]:.0f} ms with perfect clocks, and {slope:.1f} ms more for each millisecond of uncertainty."
)
