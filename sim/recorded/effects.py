"""The effects that a replay has had on external systems, by name. `sim/checks/effects.py` decides what counts."""

from collections import Counter
from collections.abc import Iterator

from sim.checks.effects import Effect, advice_on, effects_of, may_be_carried_out
from sim.programs.machine.machine import Machine
from sim.recorded.driver import note
from sim.world.world import World


class ExternalEffects:
    """Counts from the moment of its creation. An effect's name is `SYSTEM: METHOD PATH`."""

    def __init__(self, world: World) -> None:
        self._world = world
        self._setting = world.setting.programs
        # A stream that is already open may get its first message later.
        self._earlier = {index for index, request in enumerate(world.received) if may_be_carried_out(request)}

    def counts(self) -> Counter[str]:
        """Count the effects that their systems have confirmed."""
        self._note_unrecorded_traffic()
        return Counter(_name_of(effect) for effect in self._effects() if effect.is_certain)

    def possible_counts(self) -> Counter[str]:
        """Also count the requests that have arrived, but were never answered."""
        return Counter(map(_name_of, self._effects()))

    def advice(self, name: str) -> str:
        """Say how to declare that the repetition of an effect is harmless."""
        *_, earlier, last = (effect.request for effect in self._effects() if _name_of(effect) == name)
        return advice_on(earlier, last)

    def _effects(self) -> Iterator[Effect]:
        requests = (request for index, request in enumerate(self._world.received) if index not in self._earlier)
        effects = effects_of(requests, self._setting.effects)
        return (effect for effect in effects if effect.request.system in self._setting.external_systems)

    def _note_unrecorded_traffic(self) -> None:
        for node in self._world.nodes.values():
            is_external = node.system in self._setting.external_systems
            if is_external and isinstance(node.machine, Machine) and node.machine.gateway.has_unrecorded_traffic:
                text = f"no-double-effect counts only plain HTTP and gRPC, but {node.system} also gets other requests"
                note(self._world, f"effects in {node.system}", text)


def _name_of(effect: Effect) -> str:
    return f"{effect.request.system}: {effect.request.message.name}"
