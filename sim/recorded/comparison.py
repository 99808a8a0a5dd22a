"""Compares the state after a fault with one fault-free state, and sorts the differences by whether they do harm.

Whatever a read shows, and every effect on a partner, must be as without faults. So must the rows that a write stores.
Further rows are harmless if the reads can see the write and do not show them. They are also harmless if they say
themselves that they are the record of a failure.
"""

from collections import Counter
from dataclasses import dataclass, field
from typing import NamedTuple

from sim.recorded.baseline import Baseline
from sim.recorded.effects import PartnerEffect, without_compensated
from sim.recorded.matching import Gap, RowMatcher, is_bookkeeping_table, is_marked_as_failed
from sim.recorded.plan import is_idempotent
from sim.recorded.session import Values
from sim.recorded.state import Part, State, parts_of_effects


@dataclass
class Interruption:
    """Where the first fault has met the recording. `write` is the last write of the `sent` requests, or 0."""

    sent: int
    write: int
    since_ns: int = 0
    """When that write was first sent."""
    is_acknowledged: bool = True
    values: dict[int, Values] = field(default_factory=dict)
    """Those of the replies of this run."""
    has_logged_in_again: bool = False


class WrongStatus(NamedTuple):
    """`expected` is the status that the read gets without faults."""

    read: str
    expected: int


class Comparison:
    """The differences between `state` and the state after `done` requests. `done` may precede the interrupted write."""

    def __init__(self, baseline: Baseline, state: State, interruption: Interruption, done: int) -> None:
        self._baseline = baseline
        self._state = state
        self._interruption = interruption
        self.done = done
        self._write = write = interruption.write
        self._is_before = done < write
        self.last = max(done, interruption.sent)
        """The last request that may have left something."""
        self.failed_reads: list[str] = []
        """The reads that get no reply or an unusual 5xx."""
        self.statuses: list[WrongStatus] = []
        self.gaps: list[Gap] = []
        self.leftovers: list[Gap] = []
        """The rows and effects that are more than without faults, but do no harm."""
        self.effects = self._standing_effects()
        parts = {part: rows for part, rows in state.parts.items() if part.kind != "effect"}
        self.found = baseline.variation.project(parts | parts_of_effects(self.effects))
        self.matcher = RowMatcher(
            baseline, self.found, write, done, has_logged_in_again=interruption.has_logged_in_again
        )
        self.matcher.learn_ids(interruption.values, self.effects)
        gaps = self.matcher.gaps()
        self.has_failure_record = any(is_marked_as_failed(gap, baseline.projections[done]) for gap in gaps)
        self.is_seen = self._can_reads_see_write()
        """Whether the reads can show that the write has taken effect."""
        self._sort_reads([gap for gap in gaps if gap.part.kind == "read"])
        for gap in gaps:
            if gap.part.kind != "read":
                self._sort(gap)
        self.files = baseline.files.missing(state.contents, done, self.last, by_outline=self.is_seen)
        """The descriptions of the missing files, by group."""
        self._add_partial_file()
        self.surplus_files = baseline.files.surplus(state.contents, done, self.last)

    def gaps_of(self, kind: str) -> list[Gap]:
        return [gap for gap in self.gaps if gap.part.kind == kind]

    @property
    def do_reads_agree(self) -> bool:
        return not (self.statuses or self.gaps_of("read"))

    @property
    def do_stores_agree(self) -> bool:
        return not (self.files or self.gaps_of("table"))

    @property
    def does_view_agree(self) -> bool:
        """Whether clients and partners see this state. The stores stand in for reads that cannot see the write."""
        return self.do_reads_agree and not self.gaps_of("effect") and (self.is_seen or self.do_stores_agree)

    @property
    def has_no_damage(self) -> bool:
        return not (self.statuses or self.gaps or self.files)

    @property
    def agrees(self) -> bool:
        return self.has_no_damage and not self.failed_reads

    def _standing_effects(self) -> list[PartnerEffect]:
        """An effect that was never confirmed counts only in place of one that is missing."""
        baseline = self._baseline
        usual = Counter(effect.name for effect in baseline.states[self.done].effects)
        before, after = (baseline.states[done].effects for done in (max(self._write - 1, 0), self._write))
        standing = without_compensated(
            self._state.effects, baseline.states[self.done].effects, after[len(before) :], self._interruption.since_ns
        )
        counts = Counter(effect.name for effect in standing if effect.is_certain)
        self.unconfirmed: list[str] = []
        """The names of the effects that may have occurred more often than without faults."""
        self.reported_as_failed: list[str] = []
        """The names of the effects that are all that a failed write has left, and that the service cannot know of."""
        effects = []
        for effect in standing:
            name = effect.name
            if self._is_before and effect.was_reported_as_failed and counts[name] == usual[name] + 1:
                self.reported_as_failed.append(name)
            elif effect.is_certain or counts[effect.name] < usual[effect.name]:
                counts[effect.name] += not effect.is_certain
                effects.append(effect)
            elif usual[effect.name] and Part("effect", effect.name) in baseline.changed_by(self.last):
                self.unconfirmed.append(effect.name)
        return effects

    def _can_reads_see_write(self) -> bool:
        """If the reply was lost and no row has its id, the reads that need the id would find nothing."""
        baseline, answers = self._baseline, self._state.answers
        has_id_column = not baseline.plan.paths_used_of(self._write).isdisjoint(baseline.id_columns(self._write))
        return any(
            not answers[name].is_server_error if name in answers else has_id_column and bool(answers or self._is_before)
            for name in baseline.reads_that_see(self._write)
        )

    def _sort_reads(self, gaps: list[Gap]) -> None:
        baseline = self._baseline
        expected = baseline.states[self.done].answers
        for name in baseline.compared_reads(self.done):
            answer = self._state.answers.get(name)
            if answer is None or self._asks_for_skipped_id(name, answer.status):
                continue
            own = [gap for gap in gaps if gap.part.name == name]
            is_record = any(is_marked_as_failed(gap, baseline.projections[self.done]) for gap in own)
            if answer.status == expected[name].status or (is_record and expected[name].status == 404):
                for gap in own:
                    (self.leftovers if is_record and not gap.missing else self.gaps).append(gap)
            elif answer.is_server_error:
                self.failed_reads.append(name)
            else:
                self.statuses.append(WrongStatus(name, expected[name].status))

    def _asks_for_skipped_id(self, name: str, status: int) -> bool:
        """Whether a read fails because it spells out an id that a rollback has skipped."""
        read = next(read for read in self._baseline.plan.reads if read.name == name)
        segments = self._baseline.requests[read.numbers[0] - 1].url.partition("?")[0].split("/")
        return status == 404 and any(str(usual) in segments for _, usual in self.matcher.moved_ids)

    def _sort(self, gap: Gap) -> None:
        part = gap.part
        if part not in self._baseline.changed_by(self.last):
            if part.kind == "table" and len(gap.missing) > len(gap.surplus):
                self.gaps.append(gap)
            elif part.kind == "table" and len(gap.missing) < len(gap.surplus):
                self.leftovers.append(gap)
        elif gap.missing or self._is_harmful_surplus(gap):
            self.gaps.append(gap)
        else:
            self.leftovers.append(gap)

    def _is_harmful_surplus(self, gap: Gap) -> bool:
        baseline, part, write = self._baseline, gap.part, self._write
        if part.kind == "effect":
            return not part.name.partition(": ")[2].startswith("PUT ")  # like a file that nothing refers to
        earlier = baseline.projections[min(self.done, max(write - 1, 0))][part]
        if (
            not self._is_before
            and any(row in earlier for row in gap.surplus)
            and earlier - baseline.projections[self.done][part]
        ):
            return True  # the request should have deleted it
        if self._is_second_copy(gap):
            return True
        if self.is_seen or self.has_failure_record or is_bookkeeping_table(part) or not write:
            return False
        is_of_login = any(part in baseline.changed_at(login) for login in baseline.logins(self.last))
        return not is_of_login and (self._is_before or not is_idempotent(baseline.requests[write - 1]))

    def _is_second_copy(self, gap: Gap) -> bool:
        """Whether the table that holds the id of the write's resource has that resource once more.

        A read by id cannot show the copy, but a client that has the other id would see it.
        """
        baseline, write = self._baseline, self._write
        tables = (
            next((found.part for found in columns if found.part.kind == "table"), None)
            for columns in baseline.id_columns(write).values()
        )
        if self._is_before or gap.part not in tables or write in baseline.plan.logins:
            return False
        added = baseline.projections[write][gap.part] - baseline.projections[write - 1][gap.part]
        return any(self.matcher.differs_only_in_ids(gap.part, row, usual) for row in gap.surplus for usual in added)

    def _add_partial_file(self) -> None:
        """A file that nothing refers to is harmless, unless nothing else could mark it as complete."""
        baseline, contents, write = self._baseline, self._state.contents, self._write
        stores = baseline.plan.stores
        has_rows = any(part.kind == "table" for part in baseline.changed_at(write))
        may_have_row = has_rows or len(stores.systems_to_read()) < len(stores.accesses)
        if self._is_before and not may_have_row and baseline.files.has_begun_only_file(contents, write):
            self.files |= baseline.files.missing(contents, write, self.last)
