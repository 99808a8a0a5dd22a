"""Converts the result of `sim explain` for a run's HTML page, which highlights the faults that caused a violation."""

from collections.abc import Sequence
from dataclasses import dataclass

from reports.page.text import escape_and_truncate
from sim.explore.attribution import Attribution
from sim.explore.case import YamlMapping
from sim.explore.fault_words import describe_fault


@dataclass(frozen=True)
class NeededFaults:
    """Fault ids, grouped by whether the violation needs them."""

    known: bool = False
    """Whether the analysis was run."""
    needed: tuple[str, ...] = ()
    """Removing any one of these faults makes the run pass."""
    contributing: tuple[str, ...] = ()
    """Further faults that, together with the needed ones, suffice for the violation."""
    irrelevant: tuple[str, ...] = ()
    sentence: str = ""


def needed_faults_of(attribution: Attribution, origin_ns: int = 0, stalls: Sequence[str] = ()) -> NeededFaults:
    """`stalls` are the sentences of `Explanation.stalls`."""
    needed, contributing = list(attribution.needed), [] if attribution.sufficient else list(attribution.contributing)
    faults = [describe_fault(fault, origin_ns) for fault in (*needed, *contributing)] or [
        "no fault" if attribution.network_description else "no fault at all"
    ]
    requirements = " and ".join(
        (*faults, *([attribution.network_description] if attribution.network_description else []))
    )
    alternatives = (
        f", or any one of {', '.join(_ids(attribution.alternatives))} in its place"
        if contributing and attribution.alternatives
        else ""
    )
    irrelevant = f"; {len(attribution.irrelevant)} other faults change nothing" if attribution.irrelevant else ""
    sentence = escape_and_truncate(f"It needs {requirements}{alternatives}{irrelevant}.", 900)
    if stalls:
        sentence += escape_and_truncate(f" In a run with no other stalls, {'; '.join(stalls)}.", 1500)
    return NeededFaults(
        known=True,
        needed=_ids(needed),
        contributing=_ids(contributing),
        irrelevant=_ids([fault for fault in attribution.irrelevant if fault not in contributing]),
        sentence=sentence,
    )


def _ids(faults: list[YamlMapping] | tuple[YamlMapping, ...]) -> tuple[str, ...]:
    return tuple(escape_and_truncate(fault["id"], 60) for fault in faults if isinstance(fault, dict))
