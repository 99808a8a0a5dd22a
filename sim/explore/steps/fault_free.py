"""Derives the fault-free scenario whose steps are listed, and the scenarios of the trials from that.

Real programs are expensive, so their random workload is replaced with a short list of operations. A model keeps its
workload.
"""

from collections.abc import Sequence
from typing import Final

from sim.explore.case import SeededScenario, YamlMapping, case_of
from sim.model import find_model
from sim.recorded.files import read_recording
from sim.scenario.deployment import runs_programs
from sim.scenario.folders import folders_near, local_or_bundled
from sim.scenario.loader import LoadedScenario
from sim.scenario.schema import Scenario, WorkloadEntry
from sim.world.quantities import DURATION, show_exact_ns
from sim.world.script import READS
from sim.world.units import MS, SECOND

BACKGROUND_NS: Final = 2 * SECOND
"""The time that an operation gets for the background work that it causes. An idle time as long ends the run."""
_FIRST_NS, _RIVAL_NS = 500 * MS, 400 * MS
_REPLY_NS = 250 * MS
_DROPPED = ("faults", "nemesis", "vary", "expect", "about", "reseed")


def fault_free(loaded: LoadedScenario, seed: int, rounds: int = 1) -> SeededScenario:
    """Return the scenario without its faults. A random workload of programs calls each verb twice in each round."""
    data = case_of(loaded, seed).data
    stalls = _stalls_of(data)
    data = {key: value for key, value in data.items() if key not in _DROPPED} | {"seed": seed, "faults": stalls}
    if known := loaded.scenario.known:  # a case has none
        data["known"] = [entry.model_dump(mode="json") for entry in known]
    if loaded.scenario.network.https is None and any(entry.https for entry in loaded.scenario.systems.values()):
        data["network"] = {**data.get("network", {}), "https": "decrypted"}  # so that these requests are steps
    case, scenario = case_of(loaded, seed).with_data(data), loaded.scenario
    if loaded.has_auto_settle:
        case = case.with_duration(case.duration_ns)  # the search sets the duration of each run
    if not (runs_programs(scenario) and scenario.workload):
        return case
    workload: list[YamlMapping] = []
    start_ns, last_ns, needed_ns = _FIRST_NS, 0, 0
    for entry, written in zip(scenario.workload, case.workload, strict=True):
        if entry.requests is not None:
            workload.append(written)
            count = recorded_requests(loaded)
            last_ns = _FIRST_NS + (count - 1) * entry.requests.every + count * _REPLY_NS
        elif entry.operations is not None:
            workload.append(written)
            last_ns = max(last_ns, *(DURATION.parse(operation["at"]) for operation in entry.operations), 0)
            needed_ns = scenario.duration - scenario.settle
        elif any(other.get("system") == written.get("system") for other in workload):
            workload.append(_prober(written))
        else:
            operations, start_ns = _each_verb(scenario, entry, rounds, start_ns)
            kept: YamlMapping = {key: written[key] for key in ("system", "timeout") if key in written}
            workload += [{**kept, "operations": operations}, _prober(written)]
            last_ns = max(last_ns, start_ns - BACKGROUND_NS)
    duration_ns = max(needed_ns, last_ns + 2 * BACKGROUND_NS) + scenario.settle
    return case.with_data({**case.data, "workload": workload}).with_duration(duration_ns)


def recorded_requests(loaded: LoadedScenario) -> int:
    """Return the number of the scenario's recorded requests."""
    folders = folders_near(str(local_or_bundled(loaded.path)))
    files = (entry.requests.file for entry in loaded.scenario.workload if entry.requests is not None)
    return sum(len(read_recording(file, folders).requests) for file in files)


def _each_verb(scenario: Scenario, entry: WorkloadEntry, rounds: int, at_ns: int) -> tuple[list[YamlMapping], int]:
    """Return the operations and the time after them. A second client repeats each, and overtakes it if it is slow."""
    name = entry.system or next(iter(scenario.systems))
    system, prefix = scenario.systems[name], f"{name}/" if len(scenario.systems) > 1 else ""
    model = find_model(system.model).with_parameters(system.parameters)
    verbs = [verb for verb, weight in (entry.mix or dict.fromkeys(model.verbs, 1)).items() if weight]
    operations: list[YamlMapping] = []
    for verb in sorted(verbs, key=READS.__contains__) * rounds:
        for client, delay_ns in (("c1", 0), ("c2", _RIVAL_NS)):
            values = [f"{prefix}{client}.{len(operations) + 1}"] * model.all_verbs[verb]
            operations.append({"at": show_exact_ns(at_ns + delay_ns), "client": client, verb: ["k0", *values]})
        at_ns += _RIVAL_NS + BACKGROUND_NS
    is_recipe = model.default_role == "store" and not (entry.mix or system.parameters.get("client"))
    reads = [verb for verb in verbs if verb in READS]  # they show what an administrator's operation has lost
    for verb in (*model.admin_verbs, *reads) if is_recipe else ():
        operations.append({"at": show_exact_ns(at_ns), "client": "c1", verb: "k0"})
        at_ns += BACKGROUND_NS
    return operations, at_ns


def _prober(written: YamlMapping) -> YamlMapping:
    """Return a client that is as good as idle, until the check `recovery` asks whether operations succeed again."""
    kept: YamlMapping = {key: written[key] for key in ("system", "mix", "keys", "timeout") if key in written}
    return {**kept, "clients": 1, "rate": "0.001/s"}


def with_faults(case: SeededScenario, faults: Sequence[YamlMapping], until_ns: int) -> SeededScenario:
    """Return the scenario with these faults, and with a settle phase that begins at `until_ns`."""
    duration = show_exact_ns(until_ns + case.settle_ns)
    return case.with_data({**case.data, "duration": duration, "faults": [*_stalls_of(case.data), *faults]})


def with_repetitions(case: SeededScenario, repeat: int) -> SeededScenario:
    """Let the client repeat the request that meets a fault. The scenario's own checks would count its effects."""
    workload = []
    for entry in case.workload:
        if (requests := entry.get("requests")) is not None:
            options = {"file": requests} if isinstance(requests, str) else requests
            workload.append({**entry, "requests": {**options, "repeat": repeat}})
        else:
            workload.append(entry)
    return case.with_data({**{key: value for key, value in case.data.items() if key != "checks"}, "workload": workload})


def _stalls_of(data: YamlMapping) -> list[YamlMapping]:
    """Stalls only change the order of threads, so every run keeps them."""
    return [fault for fault in data.get("faults") or () if "stall" in fault]
