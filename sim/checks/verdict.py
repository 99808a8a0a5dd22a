"""The result of one check on one simulated run: pass, fail or unknown, with an explanation."""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Final, Literal

from sim.deprecation import with_old_names
from sim.output.card import STATUS_LABELS, html_table
from sim.world.units import format_ns

Status = Literal["pass", "fail", "unknown"]
NO_CLIENTS: Final = "no-clients"
"""The `variant` of an idle verdict on a system without clients, such as the database behind a service."""
NO_EXCEPTION: Final = "no-exception"
"""The check that fails if a model raises an exception under faults that it does not claim to tolerate."""


@dataclass(frozen=True)
class InternalOp:
    """An operation that one server called on another, and that is therefore missing from the run's history.

    The fields are named as in `Op`. Keys and values are text, so that a saved run can show them without its model.
    """

    op: int
    """The number in the check's own history. A client's operation may have the same number."""
    client: str
    f: str
    key: str
    text: str
    """The verb with its argument and result, such as ``get#22 of nil``."""
    outcome: str
    call_ns: int
    ret_ns: int | None
    record: int
    """The trace record at which the operation returned. If it never returned, the record at which it was called."""

    def __str__(self) -> str:
        end = "never returned" if self.ret_ns is None else f"returned at {format_ns(self.ret_ns)}"
        return f"{self.client}: {self.text} on key {self.key}, called at {format_ns(self.call_ns)}, {end}"


@dataclass(frozen=True)
class Verdict:
    """The verdict of one check."""

    check: str
    status: Status
    detail: str
    """One sentence that an engineer can verify by hand."""
    kind: str = "invariant"
    """The category of the check: ``invariant``, ``history``, ``liveness`` or ``landmark`` (coverage), among others."""
    algorithm: str = ""
    work: int = 0
    """How much the check examined: the number of search states, events or operations."""
    involved: tuple[int, ...] = ()
    """The ids of the client operations that show the violation."""
    at_ns: int | None = None
    """The simulated time of the violation."""
    notes: tuple[str, ...] = ()
    because: tuple[str, ...] = ()
    """Further lines of explanation."""
    idle: bool = False
    """The check had nothing to judge, such as a snapshot check in a run without snapshots. The run can still pass."""
    evidence: tuple[int, ...] = ()
    """The positions in the trace of the records that show the violation."""
    variant: str = ""
    """A stable name for how the check failed. Failures are grouped by this name, and shrinking preserves it."""
    aliases: tuple[str, ...] = ()
    """Earlier names of the check. `check` compares equal to each of them."""
    excused: int = 0
    """The number of cases that would have been violations, had no fault explained them."""
    identity: str = ""
    """What a scenario's `known` calls this failure: one assertion, test or error message. The default is `variant`."""
    further: "tuple[Verdict, ...]" = ()
    """The check's later failures in this run that have other identities."""
    known: str = ""
    """The reason that the scenario gives for this failure under `known`, if it lists the failure."""
    internal_ops: tuple[InternalOp, ...] = ()
    """The operations between servers that show the violation. Their records belong in `evidence` too."""
    layers: tuple[str, ...] = ()
    """The layers of a layered system in which the check failed or is undecided, lowest first."""

    def __post_init__(self) -> None:
        if self.aliases:
            object.__setattr__(self, "check", with_old_names(self.check, self.aliases))

    @property
    def is_text_only(self) -> bool:
        """Whether the violation is described only in text, so that tools must parse the text for nodes and times."""
        return not (self.variant or self.evidence or self.involved)

    @property
    def undecided(self) -> bool:
        """Whether this verdict makes the result of the run unknown."""
        return self.status == "unknown" and not self.idle

    def is_of(self, name: str) -> bool:
        """Return whether the verdict belongs to the check `name`. ``eventually`` matches ``kv/eventually led``."""
        candidates = (self.check, self.check.partition(" ")[0], *self.aliases)
        return any(candidate == name or candidate.endswith(f"/{name}") for candidate in candidates)

    def _repr_html_(self) -> str:
        rows = [(STATUS_LABELS[self.status], self.check, self.detail)]
        return html_table(self.check, (), ("verdict", "check", "detail"), rows, (*self.because, *self.notes))


def internal_ops_of(verdicts: Iterable[Verdict]) -> list[InternalOp]:
    """Return the distinct internal operations that the verdicts cite, in call order."""
    return sorted(dict.fromkeys(op for verdict in verdicts for op in verdict.internal_ops), key=lambda op: op.call_ns)


def nothing_judged(check: str, why: str, kind: str = "invariant", notes: tuple[str, ...] = ()) -> Verdict:
    """Return the verdict of a check that had nothing to judge, for the reason `why`."""
    return Verdict(check, "unknown", f"nothing to judge: {why}", kind, notes=notes, idle=True)
