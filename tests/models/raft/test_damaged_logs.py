"""Every small log, with every set of lost frames and marks, keeps its committed entries through every crash."""

from collections.abc import Iterator
from contextlib import suppress
from functools import cache
from itertools import product
from types import SimpleNamespace
from typing import cast

import pytest

from models.raft.protocol.messages import Entry
from models.raft.protocol.node import RaftNode
from models.raft.protocol.storage.log import LOG_FILE, LOG_START, EntryId
from models.raft.protocol.storage.marked_log import Mark, MarkedLog, marks_file, read_marks, slot_offset
from sim import DiskError
from tests.campaign import size
from tests.models.raft.crash_states import CrashingFiles, State
from tests.models.raft.stage import Files

LAST = size(4, soak=5)
History = tuple[Entry, ...]
LONGER = tuple(Entry(index, 1 + index // 2, "command", payload=b"x" * (index * 7 % 11)) for index in range(1, LAST + 2))
OLD = LONGER[:LAST]
SNAPSHOTS = range(LAST + 1)


def diverging_at(conflict: int) -> History:
    return (*OLD[: conflict - 1], *(Entry(conflict + n, 9, "command", payload=b"new" * 5) for n in range(3)))


def recover(disk: Files, snapshot: EntryId) -> MarkedLog:
    node = SimpleNamespace(disk=disk, snapshots=SimpleNamespace(last_included=snapshot, is_corrupt=False))
    return MarkedLog(cast("RaftNode", node))


def holding(state: State) -> Files:
    disk = Files()
    disk.files = dict(state)
    return disk


@cache
def undamaged(history: History, base: int = 0) -> tuple[MarkedLog, dict[str, bytes], dict[int, Mark]]:
    disk = Files()
    log = recover(disk, id_of(history, base))
    log.append(history[base:])
    return log, disk.files, read_marks(disk.files[marks_file(base)], base)[0]


def id_of(history: History, index: int) -> EntryId:
    return undamaged(history)[0].entry_id(index) if index else LOG_START


def damaged_states() -> Iterator[tuple[State, bool]]:
    """Yield the files for each set of lost frames and marks, and whether the last mark is lost."""
    _, files, marks = undamaged(OLD)
    places = [(LOG_FILE, mark.offset + 9) for mark in marks.values()]
    places += [(marks_file(0), slot_offset(0, index)) for index in marks]
    for lost in product((False, True), repeat=len(places)):
        contents = {name: bytearray(data) for name, data in files.items()}
        for (name, offset), is_lost in zip(places, lost, strict=True):
            contents[name][offset] ^= is_lost
        yield tuple((name, bytes(data)) for name, data in contents.items()), lost[-1]


def recovered_logs(snapshot: int) -> Iterator[tuple[MarkedLog, CrashingFiles]]:
    for state, lost_last_mark in damaged_states():
        disk = CrashingFiles(state)
        try:
            log = recover(disk, id_of(OLD, snapshot))
        except DiskError:
            assert lost_last_mark, "the last mark identifies all entries"
            continue
        yield log, disk


def repair_from(log: MarkedLog, history: History) -> bool:
    """Return whether `history` supplied every faulty entry."""
    while log.faulty:
        indices = log.repair_range(min(log.faulty))
        if indices[-1] > len(history) or not log.repair([history[index - 1] for index in indices]):
            return False
    return True


def assert_recovers(state: State, snapshot: EntryId, committed: int, *histories: History) -> None:
    """The log still reaches `committed`, and repair makes its files those of an undamaged log, except for holes."""
    for history in histories:
        disk = holding(state)
        log = recover(disk, snapshot)
        assert log.last >= committed
        if repair_from(log, history) and log.entry_id(log.last) == id_of(history, log.last):
            break
    else:
        pytest.fail("no history repairs the log")
    _, files, marks = undamaged(history, log.base)
    assert read_marks(disk.files[marks_file(log.base)], log.base)[0].items() <= marks.items()
    assert log.entry_id(log.compacted_upto) == id_of(history, log.compacted_upto)
    for index in range(log.compacted_upto + 1, log.last + 1):
        frame = slice(marks[index].offset, marks[index].offset + marks[index].size)
        assert disk.files[LOG_FILE][frame] == files[LOG_FILE][frame]
        assert log.entry(index) == history[index - 1]
    again = recover(disk, snapshot)
    assert (again.last, again.faulty, again.indices_without_marks()) == (log.last, {}, ())


@pytest.mark.parametrize("snapshot", SNAPSHOTS)
def test_correct_copies_repair_any_damage_wherever_a_crash_interrupts(snapshot: int) -> None:
    for log, disk in recovered_logs(snapshot):
        assert repair_from(log, OLD)
        for state in disk.crash_states():
            assert_recovers(state, id_of(OLD, snapshot), LAST, OLD)


@pytest.mark.parametrize("snapshot", SNAPSHOTS)
def test_a_copy_from_another_history_repairs_nothing(snapshot: int) -> None:
    for log, disk in recovered_logs(snapshot):
        before = dict(disk.files)
        for index in log.faulty:
            indices = log.repair_range(index)
            copies = [Entry(n, OLD[n - 1].term, "command", payload=b"?") if n == index else OLD[n - 1] for n in indices]
            assert not log.repair(copies)
        assert disk.files == before


@pytest.mark.parametrize("installed", SNAPSHOTS[1:])
def test_a_snapshot_that_ends_among_lost_entries_keeps_the_later_ones(installed: int) -> None:
    snapshot = id_of(OLD, installed)
    for log, disk in recovered_logs(0):
        assert log.contains(snapshot)
        log.drop_faulty_covered_by(snapshot)
        assert repair_from(log, OLD)
        log.compact(1)
        assert log.entry_id(log.base) == id_of(OLD, log.base)
        for state in disk.crash_states():
            assert_recovers(state, snapshot, LAST, OLD)


@pytest.mark.parametrize("snapshot", SNAPSHOTS)
def test_an_entry_that_is_appended_before_the_repair_survives_it(snapshot: int) -> None:
    for log, disk in recovered_logs(snapshot):
        log.append(LONGER[LAST:])
        log.sync()
        assert repair_from(log, LONGER)
        assert_recovers(tuple(disk.files.items()), id_of(OLD, snapshot), LAST + 1, LONGER)


@pytest.mark.parametrize(("snapshot", "conflict"), [(s, c) for s in SNAPSHOTS for c in range(s + 1, LAST + 1)])
def test_a_conflict_never_removes_the_entries_before_it(snapshot: int, conflict: int) -> None:
    new, states = diverging_at(conflict), dict[State, None]()
    for log, disk in recovered_logs(snapshot):
        first = log.repair_range(conflict - 1)[0] if log.is_unknown(conflict - 1) else conflict
        log.replace(new[first - 1 :])
        log.sync()
        assert_recovers(tuple(disk.files.items()), id_of(OLD, snapshot), len(new), new)
        states.update(dict.fromkeys(disk.crash_states()))
    for state in states:
        assert_recovers(state, id_of(OLD, snapshot), conflict - 1, OLD, new)


@pytest.mark.parametrize("conflict", range(1, LAST + 1))
def test_damage_that_a_truncation_did_not_notice_cannot_join_two_histories(conflict: int) -> None:
    new, states = diverging_at(conflict), dict[State, None]()
    for state, _ in damaged_states():
        disk = CrashingFiles(state)
        log = recover(holding(tuple(undamaged(OLD)[1].items())), LOG_START)
        log._disk = disk  # type: ignore[assignment] # the damage comes after the start
        log.replace(new[conflict - 1 :])
        log.sync()
        states.update(dict.fromkeys(disk.crash_states()))
    for state in states:
        with suppress(DiskError):  # a server that cannot identify its last entries refuses to start
            assert_recovers(state, LOG_START, conflict - 1, OLD, new)


@pytest.mark.parametrize("conflict", range(1, LAST + 1))
def test_a_torn_replacement_cannot_leave_old_entries_before_a_gap_and_new_marks(conflict: int) -> None:
    """A gap of unknown entries hides that the chains on its two sides do not match. It needs three new entries."""
    new, files = diverging_at(conflict), undamaged(OLD)[1]
    disk = CrashingFiles(tuple(files.items()))
    recover(disk, LOG_START).replace(new[conflict - 1 :])
    for state in disk.crash_states():
        assert_recovers(state, LOG_START, conflict - 1, OLD, new)


def interrupted_replacements_of_unknown_entries(conflict: int) -> list[State]:
    states = dict[State, None]()
    for log, disk in recovered_logs(0):
        if log.is_unknown(conflict - 1):
            log.replace(diverging_at(conflict)[log.repair_range(conflict - 1)[0] - 1 :])
            states.update(dict.fromkeys(disk.crash_states()))
    return list(states)


def with_lost_marks(state: State, indices: range) -> Files:
    disk = holding(state)
    slots = bytearray(disk.files[marks_file(0)])
    for index in indices:
        if slot_offset(0, index) < len(slots):
            slots[slot_offset(0, index) + 1] ^= 1
    disk.files[marks_file(0)] = bytes(slots)
    return disk


@pytest.mark.parametrize("conflict", range(2, LAST + 1))
def test_a_lost_mark_cannot_join_old_frames_to_the_marks_that_replaced_unknown_entries(conflict: int) -> None:
    new = diverging_at(conflict)
    for state in interrupted_replacements_of_unknown_entries(conflict):
        disk = with_lost_marks(state, range(conflict + 1, conflict + 2))
        with suppress(DiskError):
            assert_recovers(tuple(disk.files.items()), LOG_START, conflict - 1, OLD, new)


@pytest.mark.parametrize("conflict", range(2, LAST + 1))
def test_an_interrupted_replacement_of_unknown_entries_never_looks_like_the_end_of_the_log(conflict: int) -> None:
    """With all marks lost, only the size of the log file shows that there were more entries."""
    for state in interrupted_replacements_of_unknown_entries(conflict):
        with suppress(DiskError):
            assert recover(with_lost_marks(state, range(1, conflict + 3)), LOG_START).last >= conflict - 1


def test_an_entry_is_appended_at_its_offset_if_a_crash_kept_only_the_mark_of_the_previous_one() -> None:
    _, files, marks = undamaged(OLD)
    disk = holding(tuple({**files, LOG_FILE: files[LOG_FILE][: marks[LAST].offset]}.items()))
    log = recover(disk, LOG_START)
    log.append(LONGER[LAST:])
    assert repair_from(log, LONGER)
    assert disk.files == undamaged(LONGER)[1]


@pytest.mark.parametrize("conflict", range(1, LAST))
def test_a_snapshot_of_another_history_replaces_a_log_of_lower_terms(conflict: int) -> None:
    new = diverging_at(conflict)
    snapshot = id_of(new, conflict)
    for log, disk in recovered_logs(0):
        assert not log.contains(snapshot)
        assert recover(disk, snapshot).last == conflict, "a crash came between saving the snapshot and the reset"
