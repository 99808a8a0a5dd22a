"""What the fault-free runs show: the state after each request, the usual replies, and where the ids are kept."""

import re
from collections.abc import Sequence
from fnmatch import fnmatchcase
from functools import cache
from typing import NamedTuple
from urllib.parse import urlsplit

from sim.recorded.file_baseline import FileBaseline
from sim.recorded.files import Request
from sim.recorded.observe import Observation
from sim.recorded.plan import ReplayPlan
from sim.recorded.session import Values, is_cookie, noun_of
from sim.recorded.shapes import is_success, shape_of, shows_error
from sim.recorded.state import Answer, Part, State, parts_of_answer
from sim.recorded.variation import Variation

_ID_NAME = re.compile(r"(?i:(^|[\W_])(id|pk|rowid|uuid|number|no|ref))$|[a-z]I[Dd]$")


class IdColumn(NamedTuple):
    """A column in which a write stores a value of its reply. `prefix` is what the reply has before the cell's text."""

    part: Part
    column: str
    prefix: str = ""


def is_named_like_id(path: str) -> bool:
    return bool(_ID_NAME.search(path))


class Baseline:
    """`slow` are the runs that have looked at every state, and `brisk` is the run at the pace of a judged run."""

    def __init__(
        self,
        requests: Sequence[Request],
        plan: ReplayPlan,
        slow: Sequence[Observation],
        brisk: Observation,
        ignore: Sequence[str] = (),
    ) -> None:
        self.requests = requests
        self.plan = plan
        self.brisk = brisk
        self._slow = slow
        self._runs = (*slow, brisk)
        self._ignore = ignore
        self.unmatched = [pattern for pattern in ignore if pattern != "*"]
        """The entries of `ignore` that name nothing."""
        self.states = slow[0].states
        same = [pair for other in slow[1:] for pair in zip(self.states, other.states, strict=True)]
        same = list({id(pair[0]): pair for pair in same}.values())  # a read shares the state before it
        same += [(seen.states[-1], seen.idle) for seen in slow] + [(self.states[-1], brisk.states[-1])]
        restarts = [(seen.idle, seen.restarted) for seen in slow]
        recorded_text = " ".join(f"{request.url} {request.body}" for request in requests)
        self.variation = Variation([seen.states for seen in slow], same, restarts, recorded_text, self._is_ignored_part)
        projections = {id(state): self.variation.project(state.parts) for state in self.states}
        self.projections = [projections[id(state)] for state in self.states]
        self.keys = {(Part("table", table), column) for state in self.states for table, column in state.contents.keys}
        contents = [[state.contents for state in seen.states] for seen in slow]
        pairs = [(first.contents, second.contents) for first, second in same + restarts]
        self.files = FileBaseline(contents, pairs, self._is_ignored_file)
        self.changed_by = cache(self._changed_by)
        self.id_columns = cache(self._id_columns)

    # What the user excludes.

    def is_ignored(self, name: str) -> bool:
        """`name` is that of a recorded request, or of a field in its reply. Its pattern must begin with a method."""
        patterns = [pattern for pattern in self._ignore if " " in pattern]
        return self._mark_matched([pattern for pattern in patterns if fnmatchcase(name.lower(), _glob_of(pattern))])

    def _is_ignored_data(self, name: str, *, is_table: bool) -> bool:
        """A pattern may leave out the system and the database. A lone `*` stands only for the tables."""
        words = name.replace(": ", ".").lower().split(".")
        endings = [".".join(words[start:]) for start in range(len(words))]
        patterns = [pattern for pattern in self._ignore if is_table or pattern != "*"]
        matching = [pattern for pattern in patterns if any(fnmatchcase(end, _glob_of(pattern)) for end in endings)]
        return self._mark_matched(matching)

    def _is_ignored_part(self, part: Part, column: str) -> bool:
        """A column that is ignored in a table is also ignored where a reply shows it under the same name."""
        name = f"{part}.{column}" if column else str(part)
        if part.kind != "read":
            return self._is_ignored_data(name, is_table=part.kind == "table")
        columns = {pattern.rpartition(".")[2].lower() for pattern in self._ignore if "." in pattern.partition(" ")[0]}
        return self.is_ignored(name) or self.is_ignored(part.name) or column.rpartition(".")[2].lower() in columns

    def _is_ignored_file(self, name: str) -> bool:
        return self._mark_matched([pattern for pattern in self._ignore if fnmatchcase(name, pattern)])

    def _mark_matched(self, patterns: Sequence[str]) -> bool:
        """Return whether there are any."""
        self.unmatched = [pattern for pattern in self.unmatched if pattern not in patterns]
        return bool(patterns)

    # What the requests change.

    def _changed_by(self, sent: int) -> list[Part]:
        """Return the compared tables and effects that the first `sent` requests change."""
        first, *later = self.projections[: sent + 1]
        return [part for part in first if part.kind != "read" and any(state[part] != first[part] for state in later)]

    def changed_at(self, write: int) -> list[Part]:
        """Return the compared tables and effects that one write changes."""
        before, after = self.projections[max(write - 1, 0)], self.projections[write]
        return [part for part in after if part.kind != "read" and before[part] != after[part]]

    def compared_reads(self, done: int) -> list[str]:
        names = (name for name in self.states[done].answers if name not in self.variation.varying_reads)
        return [name for name in names if not self.is_ignored(name)]

    def reads_that_see(self, write: int) -> list[str]:
        """A read that needs the id from the reply sees the write if it succeeds."""
        if not write:
            return []
        before, after = (state.answers for state in self.states[write - 1 : write + 1])
        old, new = self.projections[write - 1 : write + 1]
        changed = {part.name for part in new if part.kind == "read" and old[part] != new[part]}
        return [
            name
            for name in self.compared_reads(write)
            if (
                name in changed or before[name].status != after[name].status
                if name in before
                else after[name].status < 300
            )
        ]

    def logins(self, sent: int) -> list[int]:
        return [number for number in self.plan.logins if number <= sent]

    def sets_cookies(self, number: int) -> bool:
        return any(map(is_cookie, self.brisk.values.get(number, ())))

    # Replies.

    def is_acknowledged(self, number: int, answer: Answer) -> bool:
        """Whether it is the usual reply, or promises that the request will be carried out later."""
        is_deferred = answer.status == 202 != self.brisk.answers[number - 1].status
        return self._is_like(number, answer, is_exact=not is_deferred)

    def is_accepted(self, number: int, answer: Answer) -> bool:
        """The reply to a retry may have another form and another status of success."""
        return self._is_like(number, answer, is_exact=not 200 <= answer.status < 300)

    def _is_like(self, number: int, answer: Answer, *, is_exact: bool) -> bool:
        if answer.outcome is None:
            return False
        usual = [shape_of(reply) for seen in self._runs if (reply := seen.answers[number - 1].outcome)]
        return (
            is_success(shape_of(answer.outcome), usual)
            if is_exact
            else not shows_error(shape_of(answer.outcome), usual)
        )

    def has_usual_data(self, number: int, answer: Answer) -> bool:
        """Whether a read in the course of the recording has got what it gets in some fault-free run."""
        name = next((read.name for read in self.plan.reads if number in read.numbers), "")
        found, *usual = (
            self.variation.project(parts_of_answer(name, other))
            for other in (answer, *(seen.answers[number - 1] for seen in self._runs))
        )
        return found in usual

    def constant_values(self) -> dict[int, Values]:
        """Return the values of each reply that are the same in all fault-free runs."""
        return {
            number: {
                path: text
                for path, text in values.items()
                if all(seen.values[number].get(path) == text for seen in self._slow)
            }
            for number, values in self.brisk.values.items()
        }

    # Ids.

    def constant_ids(self) -> dict[int, Values]:
        """Return the ids in the replies to writes that are the same in all fault-free runs."""
        return {
            number: {path: text for path, text in values.items() if path == "header:location" or is_named_like_id(path)}
            for number, values in self.constant_values().items()
            if number in self.plan.writes
        }

    def id_paths(self, write: int) -> list[str]:
        """Return the paths of a write's own id in its reply, and of the other values that later requests use."""
        segments = {segment for request in self.requests[write:] for segment in urlsplit(request.url).path.split("/")}
        values = self.brisk.values.get(write, {})
        spelt = {path for path, text in values.items() if text in segments and is_named_like_id(path)}
        own = {path for path in values if is_named_like_id(path) and noun_of(path) in ("", self._noun_of(write))}
        own |= values.keys() & {"header:location"}
        return sorted(spelt | own | self.plan.paths_used_of(write))

    def _noun_of(self, write: int) -> str:
        return noun_of(self.requests[write - 1].name.rstrip("/*").rpartition("/")[2]) if write else ""

    def _id_columns(self, write: int) -> dict[str, list[IdColumn]]:
        """For each of the `id_paths`, return the columns that get its value in all runs, the most likely first."""
        noun = self._noun_of(write)

        def likelihood(found: IdColumn) -> tuple[object, ...]:
            is_key = (found.part, found.column) in self.keys or found.column.rpartition(".")[2] in ("id", "_id")
            is_named = bool(noun) and noun in noun_of(found.part.short_name)
            return not is_named_like_id(found.column), not (is_key and is_named), not is_key, not is_named, found

        columns = {}
        for path in self.id_paths(write) if write else ():
            candidates = set.intersection(*(self._columns_with(seen, write, path) for seen in self._slow))
            if candidates:
                columns[path] = sorted(candidates, key=likelihood)
        return columns

    def _columns_with(self, seen: Observation, write: int, path: str) -> set[IdColumn]:
        text = seen.values[write].get(path, "")
        prefix, slash, value = text.rpartition("/") if path == "header:location" else ("", "", text)
        before, after = seen.states[write - 1 : write + 1]
        return {
            IdColumn(part, column, prefix + slash)
            for part in self.variation.parts
            if part.kind == "table" or (part.kind == "read" and part.name in before.answers)
            for row in after.parts.get(part, ())
            for column, cell in row.items()
            if value and cell == value and all(old.get(column) != value for old in before.parts.get(part, ()))
        }

    def presumed_values(self, write: int, state: State, earlier: Sequence[Values]) -> Values:
        """Return the values of a reply that was lost. Ids come from the rows that the write has added to `state`.

        `earlier` has the values of the replies before it, whose ids belong to other rows.
        """
        values = self.constant_values().get(write, {})
        for path, columns in self.id_columns(write).items():
            values.pop(path, None)
            for part, column, prefix in columns:
                before = self.projections[write - 1][part]
                rows = [row for row in state.parts.get(part, ()) if column in row]
                if len(rows) <= before.total():
                    continue
                old_cells = {row.get(column) for row in self.states[write - 1].parts.get(part, ())}
                rows = [row for row in rows if row[column] not in old_cells]
                known = {text for other in earlier for text in other.values()}
                rows.sort(
                    key=lambda row: (prefix + row[column] not in known, self.variation.row_of(part, row) not in before)
                )
                if rows:
                    values[path] = prefix + rows[-1][column]
                    break
        return values


def _glob_of(pattern: str) -> str:
    """The `[]` in the path of a JSON array is no set of characters."""
    return pattern.lower().replace("[]", "[[]]")
