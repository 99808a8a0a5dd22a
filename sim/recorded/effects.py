"""Counts the effects that recorded requests have on external systems."""

import re
from collections import Counter

from sim.recorded.driver import note
from sim.scenario.roles import roles_of
from sim.scenario.schema import Scenario
from sim.steps.watcher import Step, watcher_of
from sim.world.world import World

_ONLY_READS = re.compile(
    r"(?i)/_?(token|login|introspect|search|query|validate|embed|embeddings|completions|responses|rerank)/?$"
)
"""Paths that take a POST, but to which a client may safely repeat it."""


class ExternalEffects:
    """It must exist before the first request is sent."""

    def __init__(self, world: World, scenario: Scenario) -> None:
        self._world = world
        self._roles = roles_of(scenario)
        self._effects: Counter[str] = Counter()
        self._keyed_effects: set[tuple[str, str]] = set()
        if "external" in self._roles.values():
            watcher_of(world).listeners.append(self._on_step)

    def counts(self) -> Counter[str]:
        """Return how often each request has been carried out so far, by `SYSTEM: METHOD PATH`."""
        return Counter(self._effects)

    def _on_step(self, step: Step) -> None:
        """Count the changes that external systems confirm. A repetition with an idempotency key changes nothing."""
        system, request = self._world.nodes[step.node].system, step.request
        if step.kind != "reply" or self._roles.get(system) != "external":
            return
        if step.protocol != "HTTP":
            note(
                self._world,
                f"effects in {system}",
                f"no-double-effect does not count requests to {system}: they are not plain HTTP",
            )
        elif request is not None and request.name.startswith(("POST", "PATCH")) and step.outcome < "300":
            name = f"{system}: {request.name}"
            if _ONLY_READS.search(request.name):
                note(self._world, f"effect {name}", f"no-double-effect takes {request.name} of {system} for a read")
            elif (name, request.idempotency_key) not in self._keyed_effects:
                self._effects[name] += 1
            if request.idempotency_key:
                self._keyed_effects.add((name, request.idempotency_key))
