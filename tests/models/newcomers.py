"""Generates scenarios as a new user writes them: any model, mostly defaults, and a few ordinary faults.

Such a scenario must be refused with a clear message, or end with a verdict. It may fail only if the run says which of
the model's assumptions its faults have broken. `make bench-newcomers` runs these scenarios for as long as you ask.
"""

import json
import re
import traceback
from collections.abc import Sequence
from typing import NamedTuple

from hypothesis import strategies as st

import sim
from sim.model import find_model
from sim.scenario.errors import ScenarioErrors
from sim.scenario.loader import load_text
from sim.scenario.yaml_writer import write_scenario

_ENGINE = {"deciders": [1, 3], "slots": [1, 4], "compact_every": [50]}
PARAMETERS = {
    "agentflow": {**_ENGINE, "services": [1, 3], "fails": ["10%"], "attempts": [2, 8], "heartbeat": ["1s"]},
    "agents": {**_ENGINE, "agents": [3, 5], "liars": [1], "vendor": [True], "items": [2]},
    "bft": {
        "protocol": ["vaba", "smvba", "ckps", "rbc", "abba", "acs", "bca", "coin", "avid"], "f": [1, 2],
        "instances": [3], "certificates": ["multisig"], "service": ["agreement", "log"], "reliable": [False],
    },
    "gandom": {"admins": [1, 3], "scanners": [2], "opening": [3, 100], "errors_500": ["10%"], "bad_cards": ["20%"]},
    "llm_cache": {"routers": [1, 3], "total": [2048], "gpu": ["h100"], "running_max": [8], "block_tokens": [32]},
    "raft": {
        "reads": ["lease", "log"], "pre_vote": [False], "snapshot_every": [10], "learners": [1], "voters": [5],
        "election_timeout": ["500ms..1s"], "heartbeat": ["20ms"],
    },
    "resumesnap": {**_ENGINE, "deadline": ["10s"], "quota": [5], "errors": ["2%"], "hedging": [False]},
    "rfid_moe": {
        "layers": [2], "experts": [4, 16], "top": [2], "replicas": [0, 3], "dispatchers": [1], "controllers": [1],
    },
    "shards": {"replicas": [1, 5], "uncertainty": ["50ms"], "lock_ttl": ["1s"], "splits": [["k1"]]},
    "smartsearch": {"brokers": [5], "partitions": [1, 8], "only_log": [True], "flush": ["none"], "poison": [10]},
    "stack": {
        "organisations": [True], "size": ["default"], "service_state": ["veristore"], "experts": [True],
        "functions": [True], "rollouts": [True], "embed": ["jobs"], "inference": ["stand_in"], "gpus": ["stand_in"],
        "train": ["3s..5s"],
    },
    "streams": {
        "parallelism": [1, 4], "partitions": [1, 6], "window": ["1s"], "checkpoint_interval": ["1s"],
        "brokers": [1, 5],
    },
    "tyche": {
        "policy": ["none", "always", "histogram"], "window": [10], "gpus": [1], "ram_mb": [4096], "keep_alive": ["10s"],
    },
    "ui_navigator": {**_ENGINE, "flakiness": ["5%"], "time_max": ["30s"], "error_rate": ["5%"]},
    "veriflow": {
        "apis": [1], "schedulers": [1, 3], "devices": [8], "preemption": [False], "flaky": ["10%"], "tenants": [4],
    },
    "veristore": {"memtable_max": [4096], "standby": [True], "chunk_size": [16384], "group_window": ["5ms"]},
}  # fmt: skip
"""For each simulated model, ordinary values of the parameters that its page introduces first."""
MESSAGE_CHARACTERS_MAX = 400
_LIES = ["silent", "withhold", "delay", "equivocate", "mutate", "replay", "flood", "forged", "twin"]
_KINDS = ["crash", "partition", "pause", "reorder", "duplicate", "link", "clock", "disk", "byzantine"]


def _some(random, share, **choices):
    """Return each key with this probability, with one of its values."""
    return {key: random.choice(values) for key, values in choices.items() if random.random() < share}


def _selectors(name, parameters):
    model = find_model(name)
    roles = list(model.roles)[:12]  # `rfid_moe` also has a role for each expert
    if name == "stack":
        settings = model.parameters.model_validate(parameters)
        roles = list(model.fixed_roles(settings, [f"n{number}" for number in range(model.servers_needed(settings))]))
    return [["leader", "random:1", "random:1", "random:2", "n1", "n2", "minority", "majority", "followers", "servers",
             "all", "clients"], [f"role:{role}" for role in roles]]  # fmt: skip


def _fault(random, selectors, liars):
    nodes, share = random.choice(random.choice(selectors)), random.choice(["5%", "20%", "50%", "100%"])
    behaviours = {name: {} for name in random.sample(_LIES, random.choice([0, 0, 1, 2]))}
    shapes = [{"isolate": nodes}, {"halves": True}, {"groups": [[nodes], "others"]}, {"ring": True}]
    disks = [{"slow": 20}, {"full": "0B"}, {"failing-fsync": 1}, {"stall": "500ms"}, {"bit-rot": 1}]
    crash = {"nodes": nodes, **_some(random, 0.15, disk=["keep", "torn", "wipe"], restart=["never"])}
    faults = [
        *3 * [{"crash": crash}],
        *2 * [{"partition": random.choice(shapes)}],
        {"pause": {"nodes": nodes}},
        {random.choice(["reorder", "duplicate"]): share},
        {random.choice(["reorder", "duplicate", "loss"]): share},
        {"link": {"from": nodes, **random.choice([{"latency": "200ms"}, {"loss": share}, {"corrupt": share}])}},
        {"clock": {"nodes": nodes, **random.choice([{"jump": "5s"}, {"jump": "-2s"}, {"drift": "1000ppm"}])}},
        {"disk": {"nodes": nodes, **random.choice(disks)}},
        {"byzantine": {"nodes": nodes, **behaviours}},
        *4 * [{"byzantine": {"nodes": liar, **behaviours}} for liar in liars],
    ]
    start = random.choice([{"at": "0s"}, {"at": "1s"}, {"at": "2s"}, {"at": "3s"}, {"every": "2s"}])
    return {**start, **_some(random, 0.85, **{"for": ["200ms", "1s", "2s", "5s"]}), **random.choice(faults)}


def _workload(random, model):
    workload = _some(random, 0.5, clients=[1, 2, 3, 5], rate=["1/s", "2/s", "5/s"])
    verbs = random.sample(list(model.verbs), min(len(model.verbs), random.randint(1, 3)))
    mix = {verb: random.randint(1, 3) for verb in verbs}
    return workload | _some(random, 0.12, keys=[1, 10], mix=[mix], timeout=["10s", "30s"])


def _scenario(name, random):
    model, candidates = find_model(name), PARAMETERS[name]
    parameters = _some(random, 1 / len(candidates), **candidates)
    if name == "stack" and random.random() < 0.4:
        parameters["organisations"] = True
    system = {"model": name, **_some(random, 0.12, nodes=[1, 3, 4, 5, 7, 9, 12, 16])}
    data = {
        "version": 3,
        "seed": random.randint(1, 1000),
        "settle": "auto",
        "duration": random.choice(["4s", "6s", "10s"]),
    }
    if random.random() < 0.15:
        data |= {"duration": "15s", "settle": random.choice(["0s", "5s", "10s"])}
    data["systems"] = {"main": system | ({"parameters": parameters} if parameters else {})}
    if random.random() < 0.95:
        data["workload"] = _workload(random, model)
    networks = [{"latency": "5ms"}, {"latency": "1ms..10ms"}, {"loss": "0.5%"}, {"duplicate": "5%", "reorder": "10%"}]
    nemeses = ["auto", "auto", {"every": "1s", "kinds": dict.fromkeys(random.sample(_KINDS, 3), 1)}]
    data |= _some(random, 0.25, network=networks, nemesis=nemeses)
    liars = ["n2"] if name == "bft" else ["role:org-1/anchor"] if "organisations" in parameters else []
    if faults := [_fault(random, _selectors(name, parameters), liars) for _ in range(random.randint(0, 3))]:
        data["faults"] = faults
    if random.random() < 0.15:  # the names of nodes then have a slash
        data["systems"]["kv"] = {"model": "raft"}
        data.get("workload", {})["system"] = "main"
        data = json.loads(re.sub(r'"(n\d)"', r'"main/\1"', json.dumps(data)))
    share = 0.5 if model.spec or name == "stack" else 0.05
    return write_scenario(data | _some(random, share, checks=[["linearizable"], ["linearizable", "agreement"]]))


def scenarios(models: Sequence[str]) -> st.SearchStrategy[str]:
    """A run is too slow for Hypothesis to shrink, so it supplies only the randomness. Use `sim shrink` instead."""
    return st.builds(_scenario, st.sampled_from(models), st.randoms(use_true_random=True))


class Outcome(NamedTuple):
    kind: str
    """`refused`, `pass`, `unknown` or `outside the fault model`; or one of `WRONG`."""
    detail: str = ""


WRONG = ("unclear refusal", "exception", "false alarm")


def outcome_of(text: str) -> Outcome:
    try:
        run = sim.run(load_text(text, "mine.yaml"))
    except ScenarioErrors as errors:
        if errors.problems[0].path == "settle":  # the values here are valid, so creating the checks has raised
            return Outcome("exception", str(errors))
        is_clear = all(problem.line and len(problem.message) < MESSAGE_CHARACTERS_MAX for problem in errors.problems)
        return Outcome("refused" if is_clear else "unclear refusal", str(errors))
    except Exception:
        return Outcome("exception", traceback.format_exc(limit=-2, chain=False))
    if run.verdict != "fail":
        return Outcome(run.verdict, run.unknown_reason)
    detail = "\n".join((*(f"{verdict.check}: {verdict.detail}" for verdict in run.failed[:2]), *run.broken_assumptions))
    return Outcome("outside the fault model" if run.broken_assumptions else "false alarm", detail)
