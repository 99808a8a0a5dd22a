"""Protocol-aware recovery: nothing bad is taken for good, nothing acknowledged is cut, and peers give it back."""

from typing import cast

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from models.raft.protocol.messages import AppendEntries, Call, Entry, InstallSnapshot, LookUp, LookUpReply
from models.raft.protocol.storage.log import LOG_FILE
from models.raft.protocol.storage.marked_log import SLOT_SIZE, MarkedLog, marks_file
from sim.world.disk import DiskError
from tests.models.raft.stage import Stage, new_call

PAYLOADS = st.lists(st.binary(max_size=90), min_size=1, max_size=24)


def written(payloads: list[bytes]) -> tuple[Stage, list[Entry]]:
    """A server whose log holds these payloads."""
    stage = Stage("n1", "n2", "n3", recovery="protocol-aware", snapshot_every=0)
    made = [Entry(index, 1 + index // 5, "command", payload=data) for index, data in enumerate(payloads, 1)]
    log = stage["n1"].log
    for entry in made:
        log.append((entry,))
    log.sync()
    return stage, made


def reread(stage: Stage) -> MarkedLog:
    stage.restart("n1")
    return cast("MarkedLog", stage["n1"].log)


def rot(stage: Stage, name: str, at: int) -> None:
    data = bytearray(stage.disks["n1"].files[name])
    data[at % len(data)] ^= 0x10
    stage.disks["n1"].files[name] = bytes(data)


@given(PAYLOADS)
def test_log_that_is_sound_comes_back_whole(payloads: list[bytes]) -> None:
    stage, made = written(payloads)
    log = reread(stage)
    assert [log.entry(index) for index in range(1, log.last + 1)] == made
    assert log.faulty == {}


@settings(max_examples=300)
@given(PAYLOADS, st.lists(st.integers(0, 10_000), min_size=1, max_size=4), st.integers(0, 10_000))
def test_rotten_entries_keep_their_places_and_are_given_back(
    payloads: list[bytes], spots: list[int], slot: int
) -> None:
    stage, made = written(payloads)
    chains = stage["n1"].log.chains()
    for spot in spots:
        rot(stage, LOG_FILE, 1024 + spot % (len(stage.disks["n1"].files[LOG_FILE]) - 1024))
    rot(stage, marks_file(0), slot)
    try:
        log = reread(stage)
    except DiskError:
        return  # an entry and its mark and all behind it: it says so and does not guess
    assert log.last == len(made), "nothing that was acknowledged is cut"
    for index in range(1, log.last + 1):
        if index not in log.faulty:
            assert log.entry(index) == made[index - 1]
    while log.faulty:
        assert log.repair([made[index - 1] for index in log.repair_range(min(log.faulty))])
    assert log.chains() == chains
    again = reread(stage)
    assert again.faulty == {}
    assert again.chains() == chains


@given(PAYLOADS, st.integers(1, 60))
def test_torn_tail_without_marks_is_cut(payloads: list[bytes], torn: int) -> None:
    stage, made = written(payloads)
    files = stage.disks["n1"].files
    files[LOG_FILE] += bytes([7]) * torn
    log = reread(stage)
    assert log.last == len(made)
    assert log.faulty == {}
    assert len(files[LOG_FILE]) == log._end_offsets[-1]


@given(PAYLOADS, st.integers(0, 23))
def test_entry_that_is_not_the_lost_one_is_not_taken(payloads: list[bytes], which: int) -> None:
    stage, made = written(payloads)
    index = 1 + which % len(made)
    log = cast("MarkedLog", stage["n1"].log)
    rot(stage, LOG_FILE, log._end_offsets[index - 1] + 9)
    log = reread(stage)
    assert list(log.faulty) == [index]
    entry = made[index - 1]
    assert not log.repair([Entry(index, entry.term + 1, "command", payload=entry.payload)])
    assert not log.repair([Entry(index, entry.term, "command", payload=entry.payload + b"x")])
    assert log.repair([entry])


def test_neighbours_without_marks_are_known_by_the_next_mark_and_come_back_together() -> None:
    stage, made = written([b"a", b"b", b"c", b"d", b"e", b"f"])
    ends = cast("MarkedLog", stage["n1"].log)._end_offsets
    for index in (3, 4):
        rot(stage, LOG_FILE, ends[index - 1] + 9)
        rot(stage, marks_file(0), (index - 1) * SLOT_SIZE)
    log = reread(stage)
    assert [log.is_unknown(index) for index in range(1, 7)] == [False, False, True, True, False, False]
    assert list(log.repair_range(4)) == [3, 4]
    assert not log.repair([Entry(3, 1, "command", payload=b"foreign"), made[3]])
    if log.is_faulty(5):
        assert not log.repair([made[4]]), "it stands behind one that is unknown"
    assert log.repair(made[2:4])
    for index in sorted(log.faulty):
        assert log.repair([made[index - 1]])
    again = reread(stage)
    assert again.faulty == {}
    assert [again.entry(index) for index in range(1, 7)] == made


def test_marks_of_entries_that_were_cut_are_not_believed() -> None:
    stage, _ = written([b"a", b"b", b"c", b"d"])
    files, log = stage.disks["n1"].files, stage["n1"].log
    old = files[marks_file(0)]
    log.truncate(3)
    log.append((Entry(3, 9, "command", payload=b"new"),))
    log.sync()
    files[marks_file(0)] = (
        files[marks_file(0)][: 3 * SLOT_SIZE] + old[3 * SLOT_SIZE :]
    )  # a crash left the mark of the old 4
    log = reread(stage)
    assert (log.last, log.faulty) == (3, {})
    assert log.entry(3).payload == b"new"


def group(rotten: int = 2) -> Stage:
    """n1 leads, everybody holds three puts; n2 has lost one and restarts."""
    stage = Stage("n1", "n2", "n3", recovery="protocol-aware", snapshot_every=0)
    stage.elect("n1")
    for value in "abc":
        stage.put("n1", "x", value)
        stage.settle()
    stage.beat("n1")
    log = stage["n2"].log
    data = bytearray(stage.disks["n2"].files[LOG_FILE])
    data[log._end_offsets[rotten] - 1] ^= 1
    stage.disks["n2"].files[LOG_FILE] = bytes(data)
    stage.restart("n2")
    return stage


def test_follower_gets_it_back_from_its_leader() -> None:
    stage = group()
    log = cast("MarkedLog", stage["n2"].log)
    assert list(log.faulty) == [2]
    stage.beat("n1")
    assert stage["n2"].commitment.applied == 1, "nothing is applied from the lost entry on"
    stage["n2"].ring(stage["n2"].repair.request_copies)
    stage.settle()
    assert log.faulty == {}
    stage.beat("n1")
    assert stage["n2"].commitment.applied == stage["n1"].commitment.applied


def test_leader_that_has_lost_an_entry_asks_everybody() -> None:
    stage = group()
    stage.elect("n2")
    log = cast("MarkedLog", stage["n2"].log)
    assert list(log.faulty) == [2]
    stage["n2"].ring(stage["n2"].repair.request_copies)
    assert len(stage.take("n2", kind=LookUp)) == 2
    stage["n2"].ring(stage["n2"].repair.request_copies)
    stage.settle()
    assert log.faulty == {}
    assert stage["n2"].commitment.applied == 5


def test_leader_cuts_only_what_a_majority_never_had() -> None:
    stage = group(rotten=4)
    stage.elect("n2")
    term = stage["n2"].hard_state.term
    stage.hand("n1", "n2", LookUpReply(term, 4, "dont-have", None))
    stage.hand("n1", "n2", LookUpReply(term, 4, "have-faulty", None))
    assert stage["n2"].log.last == 5
    stage.hand("n3", "n2", LookUpReply(term, 4, "dont-have", None))
    assert stage["n2"].log.last == 3


def test_an_entry_that_a_crash_left_with_the_mark_of_a_cut_one_gets_its_own() -> None:
    stage, _ = written([b"a", b"b"])
    files, log = stage.disks["n1"].files, stage["n1"].log
    old, new = files[marks_file(0)], Entry(2, 9, "command", payload=b"new")
    log.truncate(2)
    log.append((new,))
    files[marks_file(0)] = old
    reread(stage)
    rot(stage, LOG_FILE, -1)
    assert reread(stage).repair([new])


def test_rot_in_an_empty_slot_behind_a_whole_log_loses_nothing() -> None:
    stage, _ = written([b"a", b"b", b"c"])
    stage["n1"].log.truncate(3)
    rot(stage, marks_file(0), 2 * SLOT_SIZE)
    log = reread(stage)
    assert (log.last, log.faulty) == (2, {})


def test_a_lost_snapshot_is_asked_of_a_leader_that_joined_after_the_start() -> None:
    stage = Stage("n1", "n2", "n3", recovery="protocol-aware", snapshot_every=1, voters=2)
    stage.elect("n1")
    rot(stage, "snapshot", -1)
    stage.restart("n1")
    stage.hand("n3", "n1", AppendEntries(5, 1, 1, (), 1, 0))
    stage["n1"].ring(stage["n1"].repair.request_copies)
    assert stage.take("n1", "n3", LookUp)


def test_a_server_with_a_new_disk_refuses_no_write_that_its_last_process_may_have_taken() -> None:
    stage, write = Stage("n1", "n2", "n3"), Call(1, 1, b"", False)
    assert stage["n1"].call_operation(new_call(), write) is not None
    stage.disks["n1"].files.clear()
    stage.disks["n1"].replacements = 1
    stage.restart("n1")
    assert stage["n1"].call_operation(new_call(), write) is None


def test_an_entry_that_is_lost_with_its_mark_is_not_committed_before_it_is_proven() -> None:
    stage, made = written([b"a", b"b", b"c", b"d", b"e", b"f"])
    for index in (3, 4):
        rot(stage, LOG_FILE, stage["n1"].log._end_offsets[index - 1] + 9)
        rot(stage, marks_file(0), (index - 1) * SLOT_SIZE)
    reread(stage)
    stage.hand("n2", "n1", AppendEntries(3, 2, 1, (made[2],), 3, 0))
    assert stage["n1"].commitment.commit == 2


@pytest.mark.parametrize("by_look_up", [False, True])
def test_a_lost_snapshot_is_not_replaced_by_one_that_ends_before_a_hole(by_look_up: bool) -> None:
    stage = Stage("n1", "n2", "n3", recovery="protocol-aware", snapshot_every=2)
    stage.elect("n1")
    for value in "abc":
        stage.put("n1", "x", value)
        stage.settle()
    older = stage["n2"].snapshots
    assert (older.last_included.index, stage["n1"].snapshots.last_included.index) == (2, 4)
    assert older.encoded is not None
    rot(stage, LOG_FILE, stage["n1"].log._end_offsets[3] - 1)
    rot(stage, "snapshot", -1)
    stage.restart("n1")
    late_reply = LookUpReply(1, 0, "have", None, older.encoded, older.digest)
    late_install = InstallSnapshot(2, 2, 1, 0, older.encoded, older.digest, True, 0)
    stage.elect("n2", "n2", "n3")
    stage.hand("n2", "n1", late_reply if by_look_up else late_install)
    stage["n1"].ring(stage["n1"].repair.request_copies)
    for _ in range(3):
        stage.beat("n2")
    assert stage["n1"].commitment.applied == stage["n2"].commitment.applied == 5


@pytest.mark.parametrize(("entry_term", "status"), [(1, "have-faulty"), (-1, "have-faulty"), (7, "dont-have")])
def test_a_faulty_entry_is_denied_only_if_its_term_is_known_to_differ(entry_term: int, status: str) -> None:
    stage = group()
    stage.hand("n3", "n2", LookUp(1, 2, entry_term))
    assert stage.take("n2", "n3") == [("n2", "n3", LookUpReply(1, 2, status, None))]
