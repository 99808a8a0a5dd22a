"""Learns what varies between fault-free runs, and hides it.

The runs have different seeds and paces. A part whose number of rows varies is left out. Each other column gets the most
exact of these views under which it does not vary:

1. its text, with a placeholder for each time, unless the recorded requests contain it or move it to a fixed date;
2. its text without the words that vary, such as a random id within a sentence;
3. whether it is empty.

A restart of the services counts as variation only for values that no request has written. If it undoes a request, that
is a finding.
"""

import re
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from functools import cache
from itertools import pairwise

from sim.recorded.state import Part, Parts, State
from sim.stores.contents import NULL, ROWS_MAX

Row = tuple[tuple[str, str], ...]
Projection = dict[Part, Counter[Row]]
"""What is compared of a state."""

TIME = "(time)"
SET = "(set)"

_Rows = list[dict[str, str]]
_Pairs = list[tuple[_Rows, _Rows]]
_View = Callable[[str], str]

_CLOCK = r"\d\d?:\d\d(?::\d\d(?:[.,]\d+)?)?"
_TIME = re.compile(
    rf"\d{{4}}-\d\d-\d\d[ T]{_CLOCK}(?:Z|[+-]\d\d(?::?\d\d)?)?|(?<![\d:]){_CLOCK}(?![\d:])(?: ?[AaPp][Mm]\b)?"
    r"|(?<![\d.])1\d{9}(?:\d{3}){0,3}(?:\.\d+)?(?!\d)"
    r"|(?i:\bjust now\b|\b(?:less than |about )?(?:\d+ ?|an? |a few )(?:s|m|h|(?:sec|min|hour)\w*) ago\b)"
)
_WORD = re.compile(r"[\w-]+")
_HIDDEN_WORDS = re.compile(r"\W*\0[\W\0]*")


class Variation:
    """`runs` has the states of each fault-free run. `same` and `restarts` are pairs of states that should be equal."""

    def __init__(
        self,
        runs: Sequence[Sequence[State]],
        same: Sequence[tuple[State, State]],
        restarts: Sequence[tuple[State, State]],
        recorded_text: str,
        is_ignored: Callable[[Part, str], bool],
    ) -> None:
        self._runs = runs
        self._is_ignored = is_ignored
        self._without_times = cache(lambda cell: _TIME.sub(lambda time: _time_view(time[0], recorded_text), cell))
        self._views: dict[Part, dict[str, _View]] = {}
        self.varying: list[Part] = []
        """The parts that are left out."""
        self.hidden_columns: dict[Part, list[str]] = {}
        """The columns whose values are not compared, or only in part."""
        self.varying_reads = {
            name
            for first, second in same
            for name in first.answers.keys() & second.answers.keys()
            if first.answers[name].status != second.answers[name].status and not _is_denied(first, second, name)
        }
        """The reads whose status varies."""
        for part in sorted({part for states in runs for state in states for part in state.parts}):
            if not is_ignored(part, "") and not (part.kind == "read" and part.name in self.varying_reads):
                self._learn(part, _rows_in(same, part), _rows_in(restarts, part))

    def _learn(self, part: Part, same: _Pairs, restarts: _Pairs) -> None:
        histories = [[state.parts.get(part, []) for state in states if _shows(state, part)] for states in self._runs]
        is_written = any(len({len(rows) for rows in history}) > 1 for history in histories)
        for before, after in restarts:
            is_log_of_starts = part.kind == "table" and len(after) > len(before)
            if len(before) != len(after) and (is_log_of_starts or not is_written):
                same = [*same, (before, after)]
        if any(len(first) != len(second) or len(first) > ROWS_MAX for first, second in same):
            self.varying.append(part)
            return
        self._views[part], self.hidden_columns[part] = {}, []
        rows = [row for history in histories for rows in history for row in rows]
        for column in dict.fromkeys(column for row in rows for column in row):
            if self._is_ignored(part, column):
                continue
            pairs = same + [
                pair
                for pair, history in zip(restarts, histories, strict=False)
                if len(pair[0]) == len(pair[1]) and self._changes_only_unwritten(column, pair, history)
            ]
            cells = [(_cells(first, column), _cells(second, column)) for first, second in pairs]
            if _is_replaced(column, histories[0]) and all(Counter(first) == Counter(second) for first, second in cells):
                self._views[part][column] = str
                continue
            view = self._view_of(cells)
            if view is not None:
                self._views[part][column] = view
            if view is not self._without_times or any(TIME in view(cell) for cell in _cells(rows, column)):
                self.hidden_columns[part].append(column)

    def _changes_only_unwritten(self, column: str, restart: tuple[_Rows, _Rows], history: Sequence[_Rows]) -> bool:
        """Whether the values that a restart replaces were there before the first request, and ever since."""
        before, after = (_counted(_cells(rows, column), self._without_times) for rows in restart)
        replaced = before - after
        return all(replaced <= _counted(_cells(rows, column), self._without_times) for rows in history)

    def _view_of(self, pairs: Sequence[tuple[list[str], list[str]]]) -> _View | None:
        def is_stable(view: _View) -> bool:
            return all(first == second or _counted(first, view) == _counted(second, view) for first, second in pairs)

        if is_stable(self._without_times):
            return self._without_times
        return next(filter(is_stable, (self._view_of_stable_words(pairs), _presence)), None)

    def _view_of_stable_words(self, pairs: Sequence[tuple[list[str], list[str]]]) -> _View:
        """An id from a sequence may get a number that no fault-free run has. It stays if no word of its form varies."""
        seen: set[str] = set()
        varying: set[str] = set()
        for pair in pairs:
            first, second = (Counter(_WORD.findall(" ".join(map(self._without_times, cells)))) for cells in pair)
            seen |= first.keys() | second.keys()
            varying |= (first - second).keys() | (second - first).keys()
        forms = set(map(_form_of, seen - varying)) - set(map(_form_of, varying))

        @cache
        def view(cell: str) -> str:
            def shown(word: re.Match[str]) -> str:
                return word[0] if _form_of(word[0]) in forms or (word[0] in seen and word[0] not in varying) else "\0"

            text = _HIDDEN_WORDS.sub(" * ", _WORD.sub(shown, self._without_times(cell))).strip()
            return SET if text == "*" else text

        return view

    @property
    def parts(self) -> list[Part]:
        """Those that are compared."""
        return list(self._views)

    def row_of(self, part: Part, row: dict[str, str]) -> Row:
        return tuple((name, view(row[name])) for name, view in self._views[part].items() if name in row)

    def project(self, parts: Parts) -> Projection:
        return {part: Counter(self.row_of(part, row) for row in parts.get(part, ())) for part in self._views}


def _shows(state: State, part: Part) -> bool:
    return part.kind != "read" or part.name in state.answers


def _is_denied(first: State, second: State, read: str) -> bool:
    """A session may end during a wait or a restart."""
    answers = first.answers[read], second.answers[read]
    return answers[0].is_denied_unlike(answers[1]) or answers[1].is_denied_unlike(answers[0])


def _rows_in(pairs: Iterable[tuple[State, State]], part: Part) -> _Pairs:
    """A read that only one of the two states could send, or that has another status there, says nothing."""
    return [
        (first.parts.get(part, []), second.parts.get(part, []))
        for first, second in pairs
        if _shows(first, part) and _shows(second, part)
        if part.kind != "read" or first.answers[part.name].status == second.answers[part.name].status
        if part.kind != "read" or not _is_denied(first, second, part.name)
    ]


def _is_replaced(column: str, history: Sequence[_Rows]) -> bool:
    """Whether a request replaces one time with another in the same rows, as when it extends a subscription."""
    times = [Counter(filter(_TIME.search, _cells(rows, column))) for rows in history]
    return any(before != after and before.total() == after.total() for before, after in pairwise(times))


def _cells(rows: _Rows, column: str) -> list[str]:
    return [row[column] for row in rows if column in row]


def _counted(cells: Iterable[str], view: _View) -> Counter[str]:
    return Counter(map(view, cells))


def _time_view(time: str, recorded_text: str) -> str:
    """A store may give a time of the recording in another format, so its day is enough."""
    return time if time[:10] in recorded_text and not time.endswith(("ago", "now")) else TIME


def _form_of(word: str) -> str:
    return re.sub(r"(?<!\d)\d{1,4}(?!\d)", "0", word)


def _presence(cell: str) -> str:
    return cell if cell in (NULL, "") else SET
