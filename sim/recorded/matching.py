"""Pairs the rows after a fault with those of a fault-free state.

Fault-free runs cannot show three harmless differences, because those need a failure:

* A sequence skips the numbers of a rollback, so new rows get higher ids. If a key is seen to have moved from 7 to 8,
  then 8 stands for 7 everywhere. All other numbers, including foreign keys, must be equal.
* A retry changes bookkeeping, such as a count of attempts.
* A repeated or compensated write raises a revision number.

The last two are known by the names of their columns, so each run names the columns in which it has accepted them.
"""

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from itertools import product
from typing import NamedTuple

from sim.recorded.baseline import Baseline, is_named_like_id
from sim.recorded.documents import KEY_COLUMN
from sim.recorded.effects import PartnerEffect
from sim.recorded.plan import is_idempotent
from sim.recorded.session import Values, noun_of
from sim.recorded.state import Part
from sim.recorded.variation import TIME, Projection, Row

_BOOKKEEPING = re.compile(
    r"\b(attempts?|tries|retry|retries|deliveries|failures|errors?|lock|locked|lease|leased|claim|claimed|worker"
    r"|heartbeat|(retry|attempt|fail) ?count|lasterror)\b"
)
_DURATION = re.compile(r"\b(duration|elapsed|latency|took)\b")
_TIME_OF_ACTIVITY = re.compile(r"seen|access|updat|modif|next|last|schedul|expir|fail|until|visible|available")
_REVISION = re.compile(r"\b(version|revision|rev|etag|generation|v)\b")
_SEQUENCE = re.compile(r"\b(ids?|seq|sequence|serial|nextval)\b")
_COUNTER = re.compile(r"\b(next|last|counter)\b")
_TOTAL = re.compile(r"\b(count|total|size|length)\b")
_FAILED = re.compile(
    r"(?i)(\w+[ _-])?(cancell?ed|failed|failure|void(ed)?|aborted|rejected|declined|refunded|expired|compensated"
    r"|reversed|released|abandoned|rolled.?back|error)"
)
_NUMBER = re.compile(r"(\d{1,18})")
_PAIRED_ROWS_MAX = 300
_REPLIES_MAX = 20

_Move = tuple[int, int]
"""An id after the fault, and the same id without faults."""


class Gap(NamedTuple):
    """The rows of one part that have no counterpart."""

    part: Part
    missing: list[Row]
    surplus: list[Row]


class RowMatcher:
    """Matches `found` with the state after `done` requests. `write` is the interrupted write."""

    def __init__(
        self, baseline: Baseline, found: Projection, write: int, done: int, *, has_logged_in_again: bool
    ) -> None:
        self._baseline = baseline
        self._write = write
        self._done = done
        self._expected = expected = baseline.projections[done]
        self._earlier = baseline.projections[max(write - 1, 0)]
        self._found = found
        self._unequal = [
            Gap(part, sorted((expected[part] - rows).elements()), sorted((rows - expected[part]).elements()))
            for part, rows in found.items()
            if rows != expected[part]
        ]
        self._failure_records = sum(is_marked_as_failed(gap, expected) for gap in self._unequal)
        logins = baseline.logins(max(write, done)) if has_logged_in_again else []
        self._login_columns = {
            column for login in logins for part in baseline.changed_at(login) for column in self._updated(part, login)
        }
        self.moved_ids: set[_Move] = set()
        self.accepted: dict[str, None] = {}
        """The columns in which bookkeeping or a revision differs."""
        self.has_raised_revision = False

    def _updated(self, part: Part, write: int) -> set[str]:
        """Return the columns that a write changes in rows which exist before it."""
        before, after = (self._baseline.projections[done][part] for done in (max(write - 1, 0), write))
        replaced = Counter(cell for row in before.elements() for cell in row)
        replaced -= Counter(cell for row in after.elements() for cell in row)
        return {column for column, _ in replaced} if before.total() <= after.total() else set()

    def learn_ids(self, replies: Mapping[int, Values], effects: Sequence[PartnerEffect]) -> None:
        """Find the ids that have moved: in the keys of new rows, in the service's replies, and in those of partners."""
        for gap in self._unequal:
            self._learn_keys(gap)
        for number in range(max(self._write, 1), self._done + 1):
            usual = self._baseline.brisk.values.get(number, {})
            for path, text in replies.get(number, {}).items():
                if path in usual and (path == "header:location" or is_named_like_id(path)):
                    self.moved_ids.update(_moves(text, usual[path]) or ())
        usual_effects = self._baseline.states[self._done].effects
        for name in {effect.name for effect in usual_effects}:
            own, others = ([effect for effect in side if effect.name == name] for side in (effects, usual_effects))
            for effect, other in product(own[-_REPLIES_MAX:], others[-_REPLIES_MAX:]):
                for (_, text), (_, usual_text) in zip(effect.reply, other.reply, strict=False):
                    self.moved_ids.update(_moves(text, usual_text) or ())

    def _learn_keys(self, gap: Gap) -> None:
        part, moved_columns = gap.part, set()
        for usual in gap.missing[:_PAIRED_ROWS_MAX]:
            for row in gap.surplus[:_PAIRED_ROWS_MAX]:
                cells = [cell for cell in _differing(row, usual) if not _BOOKKEEPING.search(_words_of(cell[0]))]
                if all(_moves(text, usual_text) for _, text, usual_text in cells):
                    moved_columns |= {column for column, _, _ in cells if self._is_key(part, column)}
        for column in moved_columns:
            found, expected, earlier = (
                {text for row in state[part] for name, text in row if name == column}
                for state in (self._found, self._expected, self._earlier)
            )
            if found - expected:
                pairs = ((text, usual) for text in found - earlier for usual in expected - earlier)
                self.moved_ids.update(move for pair in pairs for move in _moves(*pair) or ())

    def _is_key(self, part: Part, column: str) -> bool:
        """A column such as `customer_id` is a foreign key if there is a table of customers."""
        if (part, column) in self._baseline.keys or column == KEY_COLUMN:
            return True
        noun = noun_of(re.sub(r"(?i)(number|no|ref|pk)$", "", column.rpartition(".")[2]))
        others = (other for other in self._expected if other.kind == "table" and other != part)
        is_foreign = bool(noun) and any(noun_of(other.short_name).endswith(noun) for other in others)
        return is_named_like_id(column) and not is_foreign

    def gaps(self) -> list[Gap]:
        gaps = (self._without_pairs(gap) for gap in self._unequal)
        return [gap for gap in gaps if gap.missing or gap.surplus]

    def _without_pairs(self, gap: Gap) -> Gap:
        if max(len(gap.missing), len(gap.surplus)) > _PAIRED_ROWS_MAX:
            return gap
        missing, surplus = [], list(gap.surplus)
        for usual in gap.missing:
            if (row := next((row for row in surplus if self._is_pair(gap.part, row, usual)), None)) is None:
                missing.append(usual)
            else:
                surplus.remove(row)
        return Gap(gap.part, missing, surplus)

    def _is_pair(self, part: Part, row: Row, usual: Row) -> bool:
        """A row that is exactly as on the other side of the write is no pair, whatever the names of its columns."""
        cells = [cell for cell in _differing(row, usual) if not self._is_moved(part, *cell)]
        is_after = self._done >= self._write
        other_side = self._earlier if is_after else self._baseline.projections[self._write]
        is_unchanged = row in other_side[part] and row not in self._expected[part]
        if is_unchanged and (is_after or not all(_may_precede_write(part, *cell) for cell in cells)):
            return False
        if not all(self._is_harmless(part, *cell) for cell in cells):
            return False
        self.has_raised_revision |= any(_REVISION.search(_words_of(column)) for column, _, _ in cells)
        self.accepted |= dict.fromkeys(f"{part}.{column}" for column, _, _ in cells)
        return True

    def _is_moved(self, part: Part, column: str, text: str, usual: str) -> bool:
        """In a new database, a count that is doubled has the same numbers as an id that has moved."""
        if not (moves := _moves(text, usual)) or not self.moved_ids.issuperset(moves):
            return False
        is_count = _TOTAL.search(_words_of(column)) or column in self._updated(part, self._write)
        return is_named_like_id(column) or not (text.isdigit() and is_count)

    def _is_harmless(self, part: Part, column: str, text: str, usual: str) -> bool:
        is_only_value = part.kind == "table" and column == "value"  # of a key in Redis
        words = _words_of(part.short_name if is_only_value else column)
        if column in self._login_columns or _is_time_of_activity(column, text, usual):
            return True
        if _BOOKKEEPING.search(words) or (_DURATION.search(words) and text[:1].isdigit() and usual[:1].isdigit()):
            return self._updated(part, self._write) != {column}
        if not (moves := _moves(text, usual)):
            return False
        if _REVISION.search(words):
            return self._may_raise_revision(part, column)
        if part.kind == "read":
            return bool(_TOTAL.search(words)) and 0 < moves[0][0] - moves[0][1] <= self._failure_records
        may_be_sequence = _COUNTER.search(words) or re.search("seq|counter", part.short_name)
        return _is_sequence(part, column) or bool(part.kind == "table" and may_be_sequence and self.moved_ids)

    def _may_raise_revision(self, part: Part, column: str) -> bool:
        """If the number is all that the write changes in a row, it is the data itself."""
        if not self._write:
            return False
        before, after = (
            sorted(tuple(cell for cell in row if cell[0] != column) for row in state[part].elements())
            for state in (self._earlier, self._baseline.projections[max(self._write, self._done)])
        )
        return before != after or (
            self._done >= self._write and is_idempotent(self._baseline.requests[self._write - 1])
        )

    def differs_only_in_ids(self, part: Part, row: Row, usual: Row) -> bool:
        return all(
            (is_named_like_id(column) or (part, column) in self._baseline.keys) and _moves(text, usual_text)
            for column, text, usual_text in _differing(row, usual)
        )


def is_marked_as_failed(gap: Gap, expected: Projection) -> bool:
    """Whether a further row has a state such as `cancelled`, and has not replaced a row that should be there."""
    usual = {cell for row in expected[gap.part] for cell in row}
    is_added = len(gap.surplus) > len(gap.missing)
    return is_added and any(_FAILED.fullmatch(cell[1]) and cell not in usual for row in gap.surplus for cell in row)


def is_bookkeeping_table(part: Part) -> bool:
    """Whether it is a key such as `orders:next_id` or `lock:order:*`."""
    words = _words_of(part.short_name)
    return ":" in part.name and bool(_BOOKKEEPING.search(words) or _SEQUENCE.search(words))


def _may_precede_write(part: Part, column: str, text: str, usual: str) -> bool:
    """Whether a request that fails may rightly leave this change, as it does the time of the last login."""
    is_counter = bool(_TOTAL.search(_words_of(column))) or _is_sequence(part, column)
    return is_counter or _is_time_of_activity(column, text, usual)


def _is_time_of_activity(column: str, text: str, usual: str) -> bool:
    return TIME in (text, usual) and bool(_TIME_OF_ACTIVITY.search(_words_of(column)))


def _is_sequence(part: Part, column: str) -> bool:
    """Whether it is a key such as `orders:id`, or a column such as `next_id`."""
    if part.kind != "table":
        return False
    if column == "value":
        return bool(_SEQUENCE.search(_words_of(part.short_name)))
    return bool(_SEQUENCE.search(_words_of(column)) and _COUNTER.search(_words_of(column)))


def _differing(row: Row, usual: Row) -> Iterator[tuple[str, str, str]]:
    """Yield each column with its two texts. A text is empty if its row lacks the column."""
    cells, usual_cells = dict(row), dict(usual)
    for column in usual_cells | cells:
        if cells.get(column) != usual_cells.get(column):
            yield column, cells.get(column, ""), usual_cells.get(column, "")


def _moves(text: str, usual: str) -> list[_Move] | None:
    """Return the numbers that differ, if each of them is higher and all the rest is equal."""
    pieces, usual_pieces = _NUMBER.split(text), _NUMBER.split(usual)
    if pieces[::2] != usual_pieces[::2]:
        return None
    pairs = [(int(new), int(old)) for new, old in zip(pieces[1::2], usual_pieces[1::2], strict=True) if new != old]
    return pairs if all(new > old for new, old in pairs) else None


def _words_of(name: str) -> str:
    """Return `retry count` for `job.retryCount`."""
    return re.sub(r"[\W_]+", " ", re.sub(r"(?<=[a-z])(?=[A-Z])", " ", name.rpartition(".")[2])).lower()
