"""`nemesis.stalls`: some seeds of `auto` stall the threads of Linux programs, on top of their other faults."""

from collections.abc import Iterator

from sim.faults.fault import FAULTS
from sim.faults.stall import Stall
from sim.model import find_model
from sim.scenario.deployment import server_names, software_of
from sim.scenario.planned import PlannedFault
from sim.scenario.roles import roles_of
from sim.scenario.schema import Scenario
from sim.world.streams import Stream


def _systems(scenario: Scenario) -> list[str]:
    """Return the systems whose threads `auto` may stall."""
    nemesis = scenario.nemesis
    if nemesis is None or not nemesis.stalls or Stall.verb in nemesis.except_ or FAULTS[Stall.verb] is not Stall:
        return []
    entries = {name: scenario.systems[name] for name, role in roles_of(scenario).items() if role != "external"}
    return [
        name
        for name, entry in entries.items()
        if software_of(entry) in ("programs", "mixed") and not entry.parameters.get("main")
    ]


def _has_stalls(scenario: Scenario, seed: int) -> bool:
    return scenario.nemesis is not None and Stream(seed, "nemesis", "stalls").chance(scenario.nemesis.stalls)


def drawn_stalls(scenario: Scenario, seed: int) -> list[PlannedFault]:
    """Return the fault `stall` if this seed has it. A scenario that lists the fault keeps its own."""
    systems = _systems(scenario)
    if (
        not systems
        or not _has_stalls(scenario, seed)
        or any(entry.fault.verb == Stall.verb for entry in scenario.faults)
    ):
        return []
    assert scenario.nemesis is not None
    names = server_names(scenario)
    fault = Stall.model_validate({"nodes": [node for system in systems for node in names[system]]})
    if scenario.nemesis.start >= scenario.duration - scenario.settle:
        return []
    return [PlannedFault("nemesis-stall", fault, scenario.nemesis.start, None, None, "skip", times=1)]


def drawn_processors(scenario: Scenario, seed: int, boot_seed: int | None) -> Iterator[tuple[str, object]]:
    """Yield the settings that show two processors in half of the seeds with stalls. Runtimes then use more threads.

    A program counts its processors when it starts. So seeds that share a boot draw this together.
    """
    systems = _systems(scenario)
    if not systems or scenario.nemesis is None or "cpus" in scenario.nemesis.keep:
        return
    drawing_seed = seed if boot_seed is None else boot_seed
    if _has_stalls(scenario, drawing_seed) and Stream(drawing_seed, "nemesis", "processors").below(2):
        for name in systems:
            entry = scenario.systems[name]
            if "cpus" in find_model(entry.model).parameters.model_fields and "cpus" not in entry.parameters:
                yield f"systems.{name}.parameters.cpus", 2
