"""`sim maelstrom test`: turn Maelstrom's options into a scenario, save it, and run it like `sim run` or `sim sweep`."""

import argparse
import math
import os
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from types import ModuleType
from typing import Any, get_args

from sim.checks.transactions.levels import Level
from sim.commands import common, run
from sim.commands.usage import UsageError
from sim.output.suggestions import did_you_mean
from sim.programs.linux.command import find_program
from sim.scenario.yaml_writer import write_scenario

Yaml = dict[str, Any]

_WORKLOADS = (
    "broadcast", "echo", "g-counter", "g-set", "kafka", "lin-kv", "pn-counter", "txn-list-append", "txn-rw-register",
    "unique-ids",
)  # fmt: skip
_FINAL_READS_S = {"broadcast": 5, "g-counter": 5, "g-set": 5, "kafka": 10, "pn-counter": 5}
"""For the workloads that end with reads: how long these may take."""
_RECOVERY_S = 10
_TIMEOUT_S = 5
_DURATION_S_MIN = 11  # a node has 10 s to answer `init`
_LATENCY_MIN = "100us"
"""Stands for Maelstrom's latency of zero, which is what its queues and pipes take."""
_BETWEEN_NODES = {"from": "servers", "to": "servers", "both": False}
_FAULTS: dict[str, list[Yaml]] = {
    "partition": [{"partition": shape} for shape in ({"halves": True}, {"isolate": "random:1"}, {"ring": True})],
    "pause": [{"pause": {"nodes": "random:1"}}],
    "kill": [{"crash": {"nodes": "random:1", "disk": "keep"}}],
    "loss": [{"link": _BETWEEN_NODES | {"loss": "20%"}}],
    "duplicate": [{"link": _BETWEEN_NODES | {"duplicate": "20%"}}],
    "reorder": [{"link": _BETWEEN_NODES | {"reorder": "30%", "window": "200ms"}}],
    "clock": [{"clock": {"nodes": "random:1", **change}} for change in ({"jump": "-5s"}, {"jump": "5s"})],
}
"""The forms that each fault of `--nemesis` takes."""
_NETWORK_FAULTS = ("partition", "loss", "duplicate", "reorder")
_PARAMETERS = (
    "topology", "availability", "consistency_models", "key_count", "max_txn_length", "max_writes_per_key",
    "log_net_send", "log_net_recv",
)  # fmt: skip
"""The options that become parameters of the model, if they are given."""
_STORM_PER_PAIR = 2_000  # messages in 5 s; gossip every 10 ms, with its answers, takes half of that


def options(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("action", choices=("test",), help="run a test; the program's own options follow `--`")
    add("--bin", required=True, nargs="+", metavar=("FILE", "ARG"), help="the node's program")
    add("-w", "--workload", choices=_WORKLOADS, default="lin-kv", metavar="NAME", help=", ".join(_WORKLOADS))
    add("--node-count", type=_count, metavar="N", help="default: 5")
    add("--nodes", type=lambda text: text.split(","), metavar="A,B", help="node names; only their number is used")
    add("-n", "--node", action="append", dest="nodes", metavar="NAME", help="one such name")
    add("--concurrency", type=_concurrency, default="1n", metavar="N", help="clients; 2n is two for each node")
    add(
        "--time-limit",
        type=_positive,
        default=60,
        metavar="SECONDS",
        help="how long requests and faults go on (default: 60)",
    )
    add("--rate", type=_number, default=5, help="requests per second, of all clients together (default: 5)")
    add("--latency", type=_number, default=0, metavar="MS", help="the mean latency between nodes (default: 0)")
    add("--latency-dist", choices=("constant", "uniform", "exponential"), default="constant")
    add("--nemesis", type=_faults, action="extend", default=[], metavar="FAULTS", help=",".join(_FAULTS))
    add("--nemesis-interval", type=_positive, default=10, metavar="SECONDS", help="between changes (default: 10)")
    add("--topology", choices=("grid", "line", "total", "tree", "tree2", "tree3", "tree4"), help="default: grid")
    add("--availability", type=_availability, metavar="total|0..1", help="the fraction of requests that must succeed")
    add("--consistency-models", type=_levels, metavar="MODELS", help="default: strict-serializable")
    add("--key-count", type=_count, metavar="N", help="keys in use at one time (default: 10)")
    add("--max-txn-length", type=_count, metavar="N", help="default: 4")
    add("--max-writes-per-key", type=_count, metavar="N", help="default: 16")
    add("--log-stderr", action="store_true", help="print the logs of the nodes")
    add("--log-net-send", action="store_true", help="also print the messages that nodes send")
    add("--log-net-recv", action="store_true", help="also print the messages that nodes receive")
    add("--nodes-file", type=_names_in, action="extend", dest="nodes", metavar="FILE", help="such names, one a line")
    for name in ("--no-ssh", "--strict-host-key-checking", "--leave-db-running", "--logging-json"):
        add(name, action="store_true", help="an option of Jepsen; ignored")
    for name in ("--username", "--password", "--ssh-private-key"):
        add(name, metavar="TEXT", help="an option of Jepsen; ignored")
    seeds = parser.add_mutually_exclusive_group()
    seeds.add_argument("--seed", type=common.parse_seed, default=1, help="default: 1")
    seeds.add_argument("--seeds", "--test-count", metavar="N|A..B", help="run many seeds, like `sim sweep`")
    add("--jobs", type=common.parse_jobs, metavar="N", help="worker processes for --seeds")
    add("--set", action="append", default=[], metavar="PATH=VALUE", help="change the scenario: network.loss=1%%")
    add(
        "-o",
        "--output",
        "--save",
        dest="save",
        default="runs",
        metavar="DIR",
        help="where to save the scenario and the results (default: runs)",
    )
    common.output_options(parser)
    parser.set_defaults(rest=[])


def _names_in(file: str) -> list[str]:
    try:
        return Path(file).read_text("utf-8", "replace").split()
    except OSError as error:
        raise argparse.ArgumentTypeError(f"{file}: {error.strerror}") from None


def execute(arguments: argparse.Namespace) -> int:
    if arguments.nodes and not arguments.node_count:
        print("sim: --nodes only counts the names; the nodes are n0, n1 and so on", file=sys.stderr)
    arguments.node_count = arguments.node_count or len(arguments.nodes or range(5))
    scenario = _scenario_of(arguments)
    file = Path(arguments.save, scenario["name"], "scenario.yaml")
    try:
        file.parent.mkdir(parents=True, exist_ok=True)
    except OSError as error:
        raise UsageError(f"{file.parent}: {error.strerror}") from None
    common.write(str(file), write_scenario(scenario).encode())
    verb: ModuleType = run
    if arguments.seeds is not None:
        from sim.commands import sweep as verb
    parser = argparse.ArgumentParser()
    verb.options(parser)
    defaults = vars(parser.parse_args(["--", str(file)]))
    given = {name: value for name, value in vars(arguments).items() if name != "time_limit" and value is not None}
    given["verbose"] |= arguments.log_stderr or arguments.log_net_send or arguments.log_net_recv
    return int(verb.execute(argparse.Namespace(**defaults | given)))


def _scenario_of(arguments: argparse.Namespace) -> Yaml:
    workload, limit_s, nodes = arguments.workload, arguments.time_limit, arguments.node_count
    timeout_s = max(1, arguments.latency / 100) if workload == "lin-kv" else _TIMEOUT_S
    program, *words = arguments.bin
    parameters = {"command": [_program(program), *words, *arguments.rest], "workload": workload}
    parameters |= {name: value for name in _PARAMETERS if (value := getattr(arguments, name))}
    settle_s = max(timeout_s, _DURATION_S_MIN - limit_s)
    if workload in _FINAL_READS_S:
        parameters["final_reads"] = _seconds(limit_s + _RECOVERY_S)
        settle_s = _RECOVERY_S + _FINAL_READS_S[workload]
    count, per_node = arguments.concurrency
    clients = {
        "clients": count * nodes if per_node else count,
        "rate": f"{_decimal(arguments.rate)}/s",
        "timeout": _seconds(timeout_s),
        "until": _seconds(limit_s),
    }
    faults = list(_fault_entries(arguments))
    name = re.sub(r"[^A-Za-z0-9_.-]+", "-", Path(program).stem)
    return {
        "version": 1,
        "name": f"maelstrom-{workload}-{name}",
        "seed": arguments.seed,
        "duration": _seconds(limit_s + settle_s),
        "settle": _seconds(settle_s),
        "limits": {"storm": _STORM_PER_PAIR * max(nodes * nodes, 20)},
        "systems": {"cluster": {"model": "maelstrom", "nodes": nodes, "parameters": parameters}},
        "network": _network(arguments),
        **({"workload": [clients]} if arguments.rate else {}),
        **({"faults": faults} if faults else {}),
    }


def _program(name: str) -> str:
    """Return a path that is relative if the file lies below the working directory, so that the scenario can move."""
    if not os.path.exists(name) and find_program(name):
        return name
    if not os.path.isfile(name):
        raise UsageError(f"--bin: there is no file {name!r}")
    if not os.access(name, os.X_OK):
        raise UsageError(f"--bin: {name!r} is not executable (chmod +x makes it so)")
    relative = os.path.relpath(name)
    return os.path.abspath(name) if relative.startswith("../") else f"./{relative}"


def _network(arguments: argparse.Namespace) -> Yaml:
    """As in Maelstrom, clients have no latency, and a constant latency keeps the messages of a link in order."""
    mean, shape = f"{_decimal(arguments.latency)}ms", arguments.latency_dist if arguments.latency else "constant"
    fifo = shape == "constant" and not {"duplicate", "reorder"} & set(arguments.nemesis)
    if not arguments.latency:
        return {"latency": _LATENCY_MIN, "fifo": fifo}
    forms = {"constant": mean, "uniform": f"0ms..{_decimal(2 * arguments.latency)}ms", "exponential": {shape: mean}}
    zones = {
        "members": {"cluster": ["servers", "*-kv", "lin-tso"], "clients": "c*"},
        "links": [{"zones": ["cluster", "clients"], "latency": _LATENCY_MIN}],
    }
    return {"latency": forms[shape], "fifo": fifo, "zones": zones}


def _fault_entries(arguments: argparse.Namespace) -> Iterator[Yaml]:
    """Yield faults that last for one interval on average, and begin every other one. Each kind occurs at least once."""
    interval_s, nodes, kinds = arguments.nemesis_interval, arguments.node_count, dict.fromkeys(arguments.nemesis)
    lasts = f"{_seconds(interval_s / 10)}..{_seconds(interval_s * 1.9)}"
    for number, kind in enumerate(kinds, 1):
        if nodes == 1 and kind in _NETWORK_FAULTS:
            print(f"sim: --nemesis {kind} is left out, because it needs two nodes", file=sys.stderr)
            continue
        forms = [form for form in _FAULTS[kind] if nodes > 3 or form != {"partition": {"ring": True}}]
        first_s = min(interval_s, arguments.time_limit) * number / (len(kinds) + 1)
        yield {"at": _seconds(first_s), "for": lasts, **forms[0]}
        for form in forms:
            yield {"every": {"exponential": _seconds(2 * interval_s * len(forms))}, "for": lasts, **form}


def _decimal(number: float) -> str:
    return f"{number:.3f}".rstrip("0").rstrip(".")


def _seconds(seconds: float) -> str:
    return f"{_decimal(seconds)}s"


# The types of options.


def _number(text: str, low: float = 0, high: float = 1e6) -> float:
    try:
        number = float(text)
    except ValueError:
        number = math.nan
    if not low <= number <= high:
        raise argparse.ArgumentTypeError(f"expected a number from {low:g} to {high:,.0f}, found {text!r}")
    return number


def _positive(text: str) -> float:
    return _number(text, 0.01)


def _count(text: str) -> int:
    if not (text.isdecimal() and 1 <= int(text) <= 10_000):
        raise argparse.ArgumentTypeError(f"expected a whole number from 1 to 10,000, found {text!r}")
    return int(text)


def _concurrency(text: str) -> tuple[int, bool]:
    return _count(text.removesuffix("n")), text.endswith("n")


def _availability(text: str) -> str:
    return f"{_decimal(100 * (1 if text == 'total' else _number(text, 0, 1)))}%"


def _names(text: str, known: tuple[str, ...], what: str) -> list[str]:
    names = [name.strip() for name in text.split(",")]
    for name in names:
        if name not in known:
            raise argparse.ArgumentTypeError(f"no {what} named {name!r}{did_you_mean(name, known)}")
    return names


def _faults(text: str) -> list[str]:
    return _names(text, tuple(_FAULTS), "fault")


def _levels(text: str) -> list[str]:
    return _names(text.replace("strong-serializable", "strict-serializable"), get_args(Level), "consistency model")
