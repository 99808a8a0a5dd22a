"""Describes one fault that is planned for a simulation: what it does, when it fires, and its YAML form."""

from dataclasses import dataclass

from sim.faults.aim import Aim
from sim.faults.awaited import dump_awaited
from sim.faults.fault import Fault
from sim.world.quantities import Range, show_exact_ns, show_range


@dataclass(frozen=True)
class PlannedFault:
    """One fault with its id. It fires at `at_ns`, or each time the event `after` is emitted, up to `times` times.

    `for_ns` is its duration. `if_none` says whether to "skip" or "wait" if it finds no target. If `aim` is set, the
    fault does not fire at `at_ns`. It waits from then until a server emits a randomly chosen event.
    """

    id: str
    fault: Fault
    at_ns: int | None
    after: str | None
    for_ns: Range | None
    if_none: str
    times: int
    aim: Aim | None = None

    def as_entry(self) -> dict[str, object]:
        """Return the fault as a scenario writes it."""
        entry: dict[str, object] = {"id": self.id}
        if self.at_ns is not None:
            entry["at"] = show_exact_ns(self.at_ns)
        if self.aim is not None:
            entry["aim"] = self.aim.model_dump(mode="json", exclude_defaults=True)
        if self.after is not None:
            entry |= {"after": dump_awaited(self.after), "times": self.times}
        if self.for_ns is not None:
            entry["for"] = show_range(self.for_ns)
        if self.if_none != "skip":
            entry["if_none"] = self.if_none
        return entry | {type(self.fault).verb: self.fault.as_body()}
