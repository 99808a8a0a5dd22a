"""Learns which rows each request leaves without faults, and compares the stores after a fault with that.

The user has written no assertion, so whatever could differ for a harmless reason is left out:

* a table whose number of rows differs between fault-free runs with other seeds and another pace;
* a table that grows or shrinks through a GET or while the system is idle, or grows when a service restarts;
* a column that differs or changes in one of these ways;
* columns with the bookkeeping of retries and locks;
* the values in columns of times and of generated ids, although it counts whether they are NULL;
* a table that no request so far has changed, such as one of errors.

`file_baseline.py` does the same for files and objects.
"""

import re
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from itertools import pairwise
from typing import NamedTuple

from sim.recorded.file_baseline import FileBaseline
from sim.recorded.logins import StorePlan
from sim.recorded.shapes import Shape
from sim.stores.contents import ROWS_MAX, Contents, Tables
from sim.world.units import format_count

Row = tuple[tuple[str, str], ...]
State = dict[str, Counter[Row]]

_BOOKKEEPING = re.compile(
    r"(?i)(^|[\W_])(id|pk|seq|sequence|attempts?|tries|retry|retries|version|revision|errors?|lock|locked|lease|worker"
    r"|heartbeat|duration|elapsed|(retry|attempt)count|lasterror|__v)([\W_]|$)|(?-i:[a-z]Id$)"
)
_CHANGES_ON_RETRY = re.compile(
    r"(?i)attempt|tries|retr[yi]|error|fail|lock|lease|worker|heartbeat|updat|modif|next|last|schedul|expir|claim"
)
_TIME = re.compile(r"\d{4}-\d\d-\d\d[ T]\d\d:\d\d|\d\d:\d\d:\d\d|^1\d{9}(\d{3}){0,3}(\.\d+)?$")
_SET = "(set)"
_ROWS_SHOWN, _ROW_LENGTH_MAX = 3, 200


@dataclass
class Observation:
    """One fault-free run. `states` and `effects` have an entry before the first request, and one after each."""

    states: list[Contents] = field(default_factory=list)
    effects: list[Counter[str]] = field(default_factory=list)
    """The requests that external systems have carried out so far, by name."""
    shapes: list[Shape] = field(default_factory=list)
    """That of each reply."""
    statuses: list[int] = field(default_factory=list)
    idle: Contents = field(default_factory=Contents)
    """The state after a further GET and a further wait."""
    restarted: Contents = field(default_factory=Contents)
    """The state after the services have then restarted."""
    problem: str = ""
    """Why the run could not be completed."""


class Difference(NamedTuple):
    """`variant` is `half-done`, `lost` or `doubled`. `request` is the number of the request, counted from 1."""

    variant: str
    request: int
    lines: tuple[str, ...]
    ignored_by: str = "table or TABLE.COLUMN"
    """What a user would list to exclude it."""


class Baseline:
    """What the stores hold after each number of requests. `final` is the final state at the pace of a judged run."""

    def __init__(
        self,
        observations: Sequence[Observation],
        are_safe: Sequence[bool],
        ignore: Sequence[str],
        final: Contents | None = None,
        plan: StorePlan | None = None,
    ) -> None:
        self.problem = next((seen.problem for seen in observations if seen.problem), "")
        self.observations = observations
        self.plan = plan or StorePlan({})
        """How the stores were read. A judged run must read them in the same way."""
        self.varying: list[str] = []
        """The tables that are left out because they vary without faults."""
        self.unmatched = [pattern for pattern in ignore if pattern != "*"]
        """The entries of `ignore` that name nothing."""
        self._columns: dict[str, dict[str, Callable[[str], str]]] = {}  # each with what is compared of its cells
        self._left_out: dict[str, list[str]] = {}
        self._states: list[State] = []
        if self.problem:
            return
        self._ignore = ignore
        first = observations[0]
        same = [pair for other in observations[1:] for pair in zip(first.states, other.states, strict=True)]
        for seen in observations:
            same += [(seen.states[index], seen.states[index + 1]) for index, safe in enumerate(are_safe) if safe]
            same.append((seen.states[-1], seen.idle))
        if final is not None:
            same.append((first.states[-1], final))
        restarts = [(seen.idle, seen.restarted) for seen in observations]
        for table in sorted({table for seen in observations for state in seen.states for table in state.tables}):
            self._learn(table, [(a.tables.get(table, []), b.tables.get(table, [])) for a, b in same], restarts)
        self._states = [self._project(state.tables) for state in first.states]
        self.files = FileBaseline([seen.states for seen in observations], same + restarts, self._is_ignored_file)

    def _learn(
        self,
        table: str,
        same: list[tuple[list[dict[str, str]], list[dict[str, str]]]],
        restarts: list[tuple[Contents, Contents]],
    ) -> None:
        if self._is_ignored(table) or (":" in table and _BOOKKEEPING.search(table.rpartition(":")[2])):
            return
        # Rows that a restart loses are no noise, but a finding.
        pairs = [(a.tables.get(table, []), b.tables.get(table, [])) for a, b in restarts]
        same = same + [(before, after) for before, after in pairs if len(after) >= len(before)]
        if any(len(a) != len(b) or len(a) > ROWS_MAX for a, b in same):
            self.varying.append(table)
            return
        rows = [row for pair in same for side in pair for row in side]

        def is_stable(column: str, view: Callable[[str], str]) -> bool:
            counts = ([Counter(view(row[column]) for row in side if column in row) for side in pair] for pair in same)
            return all(a == b for a, b in counts)

        self._columns[table], self._left_out[table] = {}, []
        for column in dict.fromkeys(column for row in rows for column in row):
            if self._is_ignored(f"{table}.{column}"):
                continue
            is_generated = _BOOKKEEPING.search(column) or any(_TIME.search(row.get(column, "")) for row in rows)
            if not is_generated and is_stable(column, str):
                self._columns[table][column] = str
                continue
            self._left_out[table].append(column)
            if not _CHANGES_ON_RETRY.search(column) and is_stable(column, _presence):
                self._columns[table][column] = _presence

    def columns_left_out(self) -> list[str]:
        """Name the columns of the compared tables whose values are not compared."""
        tables = self.changed_by(len(self._states))
        return [f"{table} ({', '.join(self._left_out[table])})" for table in tables if self._left_out[table]]

    def _is_ignored(self, name: str, *, is_table: bool = True) -> bool:
        """A pattern may leave out the system and the database. A lone `*` stands only for the tables."""
        parts = name.split(".")
        endings = [".".join(parts[start:]).lower() for start in range(len(parts))]
        patterns = [pattern for pattern in self._ignore if is_table or pattern != "*"]
        matching = [pattern for pattern in patterns if any(fnmatchcase(end, pattern.lower()) for end in endings)]
        return self._mark_matched(matching)

    def _is_ignored_file(self, name: str) -> bool:
        return self._mark_matched([pattern for pattern in self._ignore if fnmatchcase(name, pattern)])

    def _mark_matched(self, patterns: Sequence[str]) -> bool:
        """Return whether there are any."""
        self.unmatched = [pattern for pattern in self.unmatched if pattern not in patterns]
        return bool(patterns)

    def _project(self, tables: Tables) -> State:
        return {
            table: Counter(
                tuple((name, view(row[name])) for name, view in columns.items() if name in row)
                for row in tables.get(table, ())
            )
            for table, columns in self._columns.items()
        }

    def changed_by(self, sent: int) -> list[str]:
        """Return the compared tables that the first `sent` requests change."""
        states = self._states[: sent + 1]
        return [table for table in self._columns if any(state[table] != states[0][table] for state in states)]

    def is_before(self, tables: Tables, sent: int) -> bool:
        """Whether request number `sent`, counted from 1, has left nothing."""
        return self._equals(self._project(tables), self._states[sent - 1], sent)

    def _equals(self, found: State, expected: State, sent: int) -> bool:
        return all(found[table] == expected[table] for table in self.changed_by(sent))

    def compare(self, tables: Tables, sent: int, *, is_acknowledged: bool) -> Difference | None:
        """Judge the stores after `sent` requests, of which all but the last were acknowledged."""
        found, before, after = self._project(tables), self._states[sent - 1], self._states[sent]
        if self._equals(found, after, sent) or (not is_acknowledged and self._equals(found, before, sent)):
            return None
        names = self.changed_by(sent)
        has_more = any(found[name].total() > max(before[name].total(), after[name].total()) for name in names)
        lost = {name: (before[name] & after[name]) - found[name] for name in names}
        writers = (
            number
            for number, (old, new) in enumerate(pairwise(self._states[:sent]), 1)
            if any((new[name] - old[name]) & lost[name] for name in names)
        )
        variant, request = "half-done", sent
        if has_more or any(_has_doubled_number(before[name], after[name], found[name]) for name in names):
            variant = "doubled"
        elif self._equals(found, before, sent) or any(lost.values()):
            variant, request = "lost", next(writers, sent)
            before = self._states[request - 1]
        lines = (line for name in names for line in _describe(name, before[name], after[name], found[name]))
        return Difference(variant, request, tuple(lines))

    def possibly_done(self, tables: Tables, sent: int, *, is_acknowledged: bool) -> list[int]:
        """Return the numbers of completed requests that the tables and the reply allow, the higher one first."""
        found = self._project(tables)
        numbers = [sent] if is_acknowledged else [sent, sent - 1]
        return [number for number in numbers if self._equals(found, self._states[number], sent)]

    def compare_files(self, contents: Contents, sent: int, *, is_acknowledged: bool) -> Difference | None:
        """Judge the files, once `compare` has accepted the tables. The tables decide which files must exist."""
        numbers = self.possibly_done(contents.tables, sent, is_acknowledged=is_acknowledged)
        missing = [self.files.missing(contents, done, sent) for done in numbers]
        changed = [table for table in self._columns if self._states[sent][table] != self._states[sent - 1][table]]
        if not all(missing):
            may_have_row = bool(changed) or len(self.plan.systems_to_read()) < len(self.plan.accesses)
            if may_have_row or not missing[0] or not self.files.has_begun_only_file(contents, sent):
                return None
        state = "as after the whole request" if numbers[0] == sent else "as before the request"
        lines = (*(f"{table}: {state}" for table in changed), *missing[0])
        if writer := self.files.earlier_writer(contents, sent):
            return Difference("lost", writer, lines, "path")
        return Difference("lost" if is_acknowledged and not changed else "half-done", sent, lines, "path")

    def doubled_effects(self, effects: Counter[str], sent: int) -> Iterator[tuple[str, str]]:
        """Yield the name and a description of each effect that has occurred more often than without faults."""
        for name, count in effects.items():
            usual = {seen.effects[sent][name] for seen in self.observations}
            if (
                len(usual) == 1
                and count > (expected := usual.pop()) > 0
                and not self._is_ignored(name.replace(": ", "."), is_table=False)
            ):
                yield name, f"{name} was carried out {count} times, and without faults {format_count(expected, 'time')}"


def _presence(cell: str) -> str:
    return cell if cell == "NULL" else _SET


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


def _describe(table: str, before: Counter[Row], after: Counter[Row], found: Counter[Row]) -> Iterator[str]:
    if found == after:
        if before != after:
            yield f"{table}: as after the whole request"
        return
    counts = f"{format_count(found.total(), 'row')}; {before.total():,} before the request, {after.total():,} after it"
    yield f"{table}: {counts}"
    cells = {cell for row in (*after, *found) for cell in row}
    plain = {(name, _SET) for name, _ in cells if (name, "NULL") not in cells}  # these tell no two rows apart
    for word, rows in (("missing", after - found), ("unexpected", found - after)):
        for row in sorted(rows.elements())[:_ROWS_SHOWN]:
            shown = (cell for cell in row if cell[1] not in ("", "NULL") and cell not in plain)
            text = (
                ", ".join(f"{name}={value if value.isprintable() else '(binary)'}" for name, value in shown) or "a row"
            )
            yield f"  {word}: {text if len(text) <= _ROW_LENGTH_MAX else text[:_ROW_LENGTH_MAX] + '...'}"
        if rows.total() > _ROWS_SHOWN:
            yield f"  and {rows.total() - _ROWS_SHOWN:,} more"
