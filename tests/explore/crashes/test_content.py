"""`Content` behaves like the `bytearray` that it replaces in a crash test."""

import pickle
from random import Random

import pytest

from sim.explore.crashes import content
from sim.explore.crashes.content import Content, WriteLog
from sim.world.disk.inode import write_at
from tests.programs.linux.running import needs_linux

pytestmark = needs_linux


@pytest.mark.parametrize("seed", range(20))
def test_content_equals_a_bytearray_after_any_changes_and_its_copies_do_not_change(seed, monkeypatch):
    monkeypatch.setattr(content, "_LOG_IN_MEMORY_BYTES_MAX", 500)  # the log moves to a file on the way
    monkeypatch.setattr(content, "_BLOCK_BYTES", 16)
    random, log, tested, expected, copies = Random(seed), WriteLog(), Content(), bytearray(), []
    for _ in range(100):
        offset = random.randrange(len(expected) + 9)
        if random.randrange(6):
            data = bytes(random.choices(b"\0ab", k=random.randint(1, 30)))
            write_at(tested, offset, log.append(data) if random.randrange(3) else data)
            write_at(expected, offset, data)
        else:
            del tested[offset:], expected[offset:]
        start, end = sorted(random.choices(range(len(expected) + 9), k=2))
        assert bytes(tested[start:end]) == expected[start:end]
        assert tested.digest(0, 999) == Content([(bytes(expected) + bytes(3), 0, len(expected) + 3)]).digest(0, 999)
        copies.append((tested.frozen(), bytes(expected)))
    assert all(bytes(pickle.loads(pickle.dumps(copy))) == data for copy, data in copies)
    assert len({copy.digest(0, 999) for copy, _ in copies}) == len({data.rstrip(b"\0") for _, data in copies})
