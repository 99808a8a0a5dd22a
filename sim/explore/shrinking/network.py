"""Removes network effects, such as loss or variable latency, from a failing scenario. Describes those that remain."""

from collections.abc import Iterator, Sequence

from sim.explore.case import SeededScenario, YamlMapping
from sim.explore.shrinking.ddmin import ddmin
from sim.explore.shrinking.tester import CandidateTester
from sim.scenario.yaml_writer import one_line_yaml

BASE_LATENCY = "1ms"
"""The latency of a network without effects."""
_EFFECTS = {
    "loss": ("loses {} of messages", "loss"),
    "duplicate": ("duplicates {} of messages", "duplicates"),
    "reorder": ("reorders {} of messages", "reordering"),
    "corrupt": ("corrupts {} of messages", "corruption"),
    "latency": ("delays messages by {}", "differences of latency"),
    "loopback": ("delays loopback messages by {}", "loopback latency"),
    "bandwidth": ("carries {}", "a limit of bandwidth"),
    "fifo": ("keeps messages in order", "order"),
    "zones": ("spans zones", "zones"),
    "missing": ("lacks the links {}", "missing links"),
}
"""Two descriptions of each `network` setting. One completes "a network that ...", the other "without ..."."""


def simplify_network(case: SeededScenario, tester: CandidateTester) -> SeededScenario:
    """Remove network effects for as long as the case still fails."""
    network = _network_of(case)
    if not network:
        return case
    simpler = tester.accept_first_failing(
        _with_network(case, candidate) for candidate in _simpler_networks(network) if candidate != network
    )
    return case if simpler is None else simplify_network(simpler, tester)


def _simpler_networks(network: YamlMapping) -> Iterator[YamlMapping]:
    """Yield simpler networks, the simplest first."""
    yield {"latency": BASE_LATENCY}
    if "latency" in network:
        yield {"latency": network["latency"]}
    for key in network:
        if key != "latency":
            yield {name: value for name, value in network.items() if name != key}
    if "latency" in network:
        yield from (
            {**network, "latency": latency} for latency in (BASE_LATENCY, _constant_latency(network["latency"]))
        )


def _constant_latency(latency: object) -> object:
    """Return a distribution's median if it names one, or else its minimum. Other values give BASE_LATENCY."""
    if not isinstance(latency, dict):
        return BASE_LATENCY
    ((_, parameters),) = latency.items()
    return (
        parameters["median"]
        if isinstance(parameters, dict)
        else parameters.partition("..")[0]
        if isinstance(parameters, str)
        else parameters[0]
    )


def network_effects(case: SeededScenario) -> list[str]:
    network = _network_of(case)
    return [key for key in _EFFECTS if key in network and (key, network[key]) != ("latency", BASE_LATENCY)]


def needed_network_effects(case: SeededScenario, tester: CandidateTester) -> list[str]:
    """Return a minimal set of effects with which the case still fails."""
    effects = network_effects(case)

    def first_failing(lists: Sequence[list[str]]) -> int | None:
        cases = [without_effects(case, [effect for effect in effects if effect not in kept]) for kept in lists]
        return next((index for index, candidate in enumerate(cases) if tester.would_fail(candidate)), None)

    return ddmin(effects, first_failing)


def without_effects(case: SeededScenario, effects: Sequence[str]) -> SeededScenario:
    network = _network_of(case)
    remaining = {key: value for key, value in network.items() if key not in effects or key == "latency"}
    return _with_network(
        case, {**remaining, "latency": _constant_latency(remaining["latency"])} if "latency" in effects else remaining
    )


def format_network(case: SeededScenario, effects: Sequence[str]) -> str:
    """Return text such as `a network that loses 1% of messages`; empty without effects."""
    phrases = [_EFFECTS[key][0].format(one_line_yaml(_network_of(case)[key])) for key in effects]
    return "a network that " + " and ".join(phrases) if phrases else ""


def effect_name(effect: str) -> str:
    return _EFFECTS[effect][1]


def _network_of(case: SeededScenario) -> YamlMapping:
    network: YamlMapping = case.data.get("network") or {}
    return network


def _with_network(case: SeededScenario, network: YamlMapping) -> SeededScenario:
    return case.with_data({**case.data, "network": network})
