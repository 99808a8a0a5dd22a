"""The log recovers from a crash during retention, and a consumer that has stopped leaves its group in peace."""

from contextlib import suppress
from pathlib import Path

import pytest

from models.smartsearch.events import Rebalancing, Stopped
from models.smartsearch.protocol.log.messages import ProducerState, Record
from models.smartsearch.protocol.log.partition_log import PartitionLog, ProducerSnapshots
from reports.recording import recording_of
from sim import MS, SECOND, load, run
from tests.models.smartsearch.files import MemoryFiles

SCENARIOS = Path(__file__).parents[3] / "scenarios/smartsearch"


class FailingFiles(MemoryFiles):
    """The removal of one file fails once, as if the process had died there."""

    fails_at = ""

    def unlink(self, name: str) -> None:
        if name == self.fails_at:
            self.fails_at = ""
            raise InterruptedError
        super().unlink(name)


@pytest.mark.parametrize("segment", range(3))
def test_recovery_finishes_an_interrupted_jump_to_the_leaders_start(segment: int) -> None:
    disk = FailingFiles()
    log = PartitionLog(disk, 0, 1, flush=True)
    for offset in range(3):
        log.append(Record(offset, 1, 7, 1, offset, "k", b"v", 0))
    producers = (ProducerState(7, 1, ((8, 8),), 0),)
    disk.fails_at = disk.names("p0.")[segment]
    with suppress(InterruptedError):
        log.restart_at(9, producers)
    again = PartitionLog(disk, 0, 1, flush=True)
    assert (again.start, again.end, again.producers_at_start) == (9, 9, producers)


def test_a_consumer_that_stopped_at_a_lost_offset_stays_in_its_group() -> None:
    overrides = (
        "duration=4s",
        (
            "systems.log.parameters={only_log: true, partitions: 1, segment_records: 1, retention_age: 20ms,"
            " replica_lag: 100ms, poll_interval: 800ms}"
        ),
        "workload=[{system: log, clients: 1, rate: 20/s, mix: {append: 1}, until: 2s}]",
        "faults=[{at: 1s, for: 600ms, pause: {nodes: n5}}]",
    )
    emitted = recording_of(run(load(SCENARIOS / "log-only-stale-fetch.yaml", overrides), 1)).emitted
    assert any(isinstance(one.event, Stopped) for one in emitted)
    assert not [one for one in emitted if isinstance(one.event, Rebalancing) and one.t_ns > 2 * SECOND]


def test_a_read_between_high_watermark_and_log_end_waits_and_one_beyond_is_refused_at_once() -> None:
    steps = ", ".join(f"{{at: 800ms, client: c{n + 1}, read: [k0, {n}]}}" for n in (1, 2))
    workload = f"workload.0.operations=[{{at: 500ms, client: c1, append: [k0, a]}}, {steps}]"
    history = run(load(SCENARIOS / "log-only-stale-fetch.yaml", (workload,)), 1).history
    waited = {op.arg: (op.ret_ns or 0) - op.call_ns >= 300 * MS for op in history if op.f == "read"}
    assert waited == {1: True, 2: False}


def test_recovery_finishes_the_jump_of_a_log_that_had_no_segment() -> None:
    disk = MemoryFiles()
    ProducerSnapshots(disk, 0, flush=True).save(9, ())  # the first step of restart_at, followed by a crash
    log = PartitionLog(disk, 0, 64, flush=True)
    while log.end < 12:
        log.append(Record(log.end, 1, 0, 0, 0, "k", b"v", 0))
    recovered = PartitionLog(disk, 0, 64, flush=True)
    assert (recovered.start, recovered.end) == (9, 12)


def test_a_jump_to_the_offset_of_an_empty_last_segment_keeps_that_file() -> None:
    disk = MemoryFiles()
    log = PartitionLog(disk, 0, 1, flush=True)
    for offset in range(2):
        log.append(Record(offset, 1, 0, 0, 0, "k", b"v", 0))
    last = disk.names("p0.")[-1]
    disk.truncate(last, 3)  # a torn write
    PartitionLog(disk, 0, 1, flush=True).restart_at(1, ())
    assert disk.names("p0.") == [last]
