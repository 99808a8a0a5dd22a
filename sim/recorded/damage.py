"""Names and explains the differences that a fault has left."""

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from sim.recorded.baseline import Baseline
from sim.recorded.comparison import Comparison, Interruption
from sim.recorded.file_baseline import folded
from sim.recorded.matching import Gap
from sim.recorded.state import Part, State
from sim.recorded.variation import SET, TIME, Row
from sim.stores.contents import NULL
from sim.world.units import format_count

_ROWS_SHOWN = 3
_CELL_LENGTH_MAX = 60
_ROW_LENGTH_MAX = 200
_COLUMNS_NAMED_MAX = 3


class Assessment(NamedTuple):
    """A state, compared with that after a request. `before` is given if the request may also have had no effect."""

    state: State
    after: Comparison
    before: Comparison | None = None

    @property
    def match(self) -> Comparison | None:
        """The fault-free state that it agrees with. Surplus files decide if it agrees with both."""
        agreeing = [side for side in (self.after, self.before) if side is not None and side.agrees]
        return min(agreeing, key=lambda side: len(side.surplus_files) + len(side.leftovers), default=None)

    @property
    def has_damage(self) -> bool:
        return not (self.after.has_no_damage or (self.before is not None and self.before.has_no_damage))

    @property
    def failed_reads(self) -> list[str]:
        """Those that fail although they would not in the state that is found."""
        intact = [side for side in (self.after, self.before) if side is not None and side.has_no_damage]
        return min((side.failed_reads for side in intact), key=len, default=self.after.failed_reads)


class Damage(NamedTuple):
    """`kind` is `half-done`, `lost`, `doubled` or `external`. `request` is the number of the request to blame."""

    kind: str
    request: int
    places: tuple[str, ...]
    """The tables, columns, files and effects that differ, or else the reads."""
    lines: tuple[str, ...]
    is_partly_kept: bool = False
    """For `lost`, whether some of the request's changes remain."""


class DamageReport:
    """Describes an assessment that has damage. The reference is the state before request `sent`, and that after it."""

    def __init__(self, baseline: Baseline, assessment: Assessment, interruption: Interruption, sent: int) -> None:
        self._baseline = baseline
        self._assessment = assessment
        self._after = assessment.after
        self._sent = sent
        self._write = interruption.write
        self._found = assessment.after.found
        self._old, self._new = baseline.projections[sent - 1], baseline.projections[assessment.after.done]

    def damages(self) -> list[Damage]:
        """An effect that has occurred too often is a damage of its own."""
        after = self._after
        repeated = [gap for gap in after.gaps_of("effect") if self._has_more(gap.part) and self._new[gap.part]]
        damages = []
        if repeated:
            lines = tuple(
                f"{gap.part} was carried out {self._found[gap.part].total()} times, "
                f"and without faults {format_count(self._new[gap.part].total(), 'time')}"
                for gap in repeated
            )
            damages.append(Damage("external", self._sent, tuple(gap.part.name for gap in repeated), lines))
        before = self._assessment.before
        others = [gap for gap in after.gaps if gap not in repeated]
        is_all = before is not None and repeated and before.do_reads_agree and before.do_stores_agree
        if (others or after.files or after.statuses) and not is_all:
            kind, request = self._kind_of(others)
            earlier = self._baseline.projections[request - 1]
            is_partly_kept = any(self._found[part] != earlier[part] for part in self._baseline.changed_at(request))
            damages.append(Damage(kind, request, self._places(kind), tuple(self._lines()), is_partly_kept))
        return damages

    def _has_more(self, part: Part) -> bool:
        return self._found[part].total() > max(self._old[part].total(), self._new[part].total())

    def _kind_of(self, gaps: Sequence[Gap]) -> tuple[str, int]:
        """The tables decide if they differ, because the reads may show sums of them."""
        old, new, found, sent = self._old, self._new, self._found, self._sent
        parts = [gap.part for gap in gaps if gap.part.kind == "table"] or [gap.part for gap in gaps]
        if any(self._has_more(part) or _has_doubled_number(old[part], new[part], found[part]) for part in parts):
            return "doubled", sent
        missing = {gap.part: Counter(gap.missing) for gap in gaps}
        lost = {part: ((old[part] & new[part]) - found[part]) & missing[part] for part in parts}
        states = self._baseline.projections
        for number in range(1, sent):
            if any((states[number][part] - states[number - 1][part]) & rows for part, rows in lost.items()):
                return "lost", number
        if writer := self._baseline.files.earlier_writer(self._assessment.state.contents, sent):
            return "lost", writer
        is_acknowledged = self._assessment.before is None
        if any(rows for part, rows in lost.items() if part.kind == "table"):
            return "lost", sent
        evidence = [part for part in self._baseline.changed_at(sent) if part.kind == "table"] or list(found)
        if is_acknowledged and all(found[part] == old[part] for part in evidence):
            return "lost", self._write or sent
        return "half-done", sent

    def _places(self, kind: str) -> tuple[str, ...]:
        """A request without a reply is known by what it has left, and any other by what is wrong."""
        before = self._assessment.before
        side = before if before is not None and kind == "half-done" else self._after
        gaps = side.gaps + (side.leftovers if side is before else [])
        changed = self._baseline.changed_by(len(self._baseline.requests))
        hidden = [gap for gap in gaps if gap.part.kind != "read" and (gap in side.gaps or gap.part in changed)]
        places = [*(name for gap in hidden for name in _names_of(gap)), *folded(side.files)]
        reads = [*(wrong.read for wrong in side.statuses), *(gap.part.name for gap in side.gaps_of("read"))]
        return tuple(sorted(set(places or reads)))

    def _lines(self) -> Iterator[str]:
        after, answers = self._after, self._assessment.state.answers
        expected = self._baseline.states[after.done].answers
        for name in (*(wrong.read for wrong in after.statuses), *after.failed_reads):
            yield f"{name} gets {answers[name]}, and {expected[name]} after the whole request"
        differing = {gap.part for gap in after.gaps}
        for gap in after.gaps:
            yield from self._describe(gap)
        for part in self._baseline.changed_at(self._write):
            if part not in differing:
                yield f"{part}: as after the whole request"
        before = self._assessment.before
        are_tables_as_before = before is not None and not before.gaps_of("table") and bool(after.gaps_of("table"))
        files = before.files if before is not None and are_tables_as_before else after.files
        for name in folded(files):
            within = [lines for group, lines in files.items() if group.startswith(name.removesuffix("**"))]
            yield from files.get(name) or [f"missing or changed: {format_count(len(within), 'file')} in {name}"]

    def _describe(self, gap: Gap) -> Iterator[str]:
        part = gap.part
        earlier = self._baseline.projections[max(self._write - 1, 0)][part]
        found, usual = self._found[part].total(), self._new[part].total()
        noun = {"table": "row", "effect": "time", "read": "item"}[part.kind]
        if found == usual:
            yield f"{part}: {'as before the request' if self._found[part] == earlier else 'other values'}"
        else:
            yield f"{part}: {format_count(found, noun)}; {earlier.total():,} before the request, {usual:,} after it"
        pairs, missing, surplus = _paired(gap)
        lines = [_changed_row(*pair) for pair in pairs]
        lines += [f"missing: {_row_text(row)}" for row in missing] + [
            f"unexpected: {_row_text(row)}" for row in surplus
        ]
        yield from (f"  {line}" for line in lines[:_ROWS_SHOWN])
        if len(lines) > _ROWS_SHOWN:
            yield f"  and {len(lines) - _ROWS_SHOWN:,} more"


def _paired(gap: Gap) -> tuple[list[tuple[Row, Row]], list[Row], list[Row]]:
    """Take the most similar rows for versions of each other. Return those pairs, and the other rows of each side."""
    pairs: list[tuple[Row, Row]] = []
    missing, surplus = list(gap.missing), list(gap.surplus)
    while missing and surplus and len(pairs) < _ROWS_SHOWN:
        row = surplus.pop(0)
        usual = max(missing, key=lambda other: len(set(row) & set(other)))
        missing.remove(usual)
        pairs.append((row, usual))
    return pairs, missing, surplus


def _differing_columns(row: Row, usual: Row) -> list[str]:
    return list(dict.fromkeys(column for column, text in (*usual, *row) if (column, text) in set(row) ^ set(usual)))


def _names_of(gap: Gap) -> list[str]:
    """Name the columns if rows have only changed, and else the table."""
    pairs, missing, surplus = _paired(gap)
    columns = {column for pair in pairs for column in _differing_columns(*pair)}
    if missing or surplus or len(columns) > _COLUMNS_NAMED_MAX:
        return [gap.part.short_name]
    return [f"{gap.part.short_name}.{column}" for column in columns]


def _changed_row(row: Row, usual: Row) -> str:
    changes = []
    for column in _differing_columns(row, usual):
        found, expected = (_cell_text(dict(side).get(column, "(absent)")) for side in (row, usual))
        changes.append(f"{column}={found} instead of {expected}")
    others = tuple(cell for cell in row if cell in usual)
    context = _row_text(others[:4]) if others else "a row"
    return _shortened(", ".join(changes) + ("" if context == "a row" else f", where {context}"), _ROW_LENGTH_MAX)


def _row_text(row: Row) -> str:
    shown = (f"{column}={_cell_text(text)}" for column, text in row if text not in ("", NULL, SET, TIME))
    return _shortened(", ".join(shown), _ROW_LENGTH_MAX) or "a row"


def _cell_text(text: str) -> str:
    return _shortened(text or '""', _CELL_LENGTH_MAX) if text.isprintable() else "(binary)"


def _shortened(text: str, length_max: int) -> str:
    return text if len(text) <= length_max else text[:length_max] + "..."


def _has_doubled_number(before: Counter[Row], after: Counter[Row], found: Counter[Row]) -> bool:
    """Whether a column's sum, such as that of a balance, has changed by twice as much as it should."""

    def sums(rows: Counter[Row]) -> dict[str, float]:
        totals: dict[str, float] = {}
        for name, value in (cell for row in rows.elements() for cell in row):
            if re.fullmatch(r"-?\d+(\.\d+)?", value):
                totals[name] = totals.get(name, 0) + float(value)
        return totals

    old, new, actual = sums(before), sums(after), sums(found)
    changes = {name: total - old.get(name, 0) for name, total in new.items() if total != old.get(name, 0)}
    return any(abs(actual.get(name, 0) - new[name] - change) < 1e-9 for name, change in changes.items())
