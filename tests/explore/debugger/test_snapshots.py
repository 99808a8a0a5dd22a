"""The debugger sees the same from a snapshot as from the start."""

import json
import os
from pathlib import Path

import pytest

from sim.cli import main
from sim.explore.debugger import replays
from sim.explore.debugger.errors import DebugError
from sim.explore.debugger.moment import Moment
from sim.explore.debugger.programs import copy_files, processes_at
from sim.explore.debugger.session import Session
from sim.explore.debugger.timeline import Position, Timeline
from sim.scenario.loader import load
from tests.programs.linux.running import compile_c, needs_linux

pytestmark = needs_linux

COUNTER = """
int main(void) {
    if (!fork()) pause();
    int fd = open("log", O_WRONLY | O_CREAT | O_APPEND, 0600);
    for (int n = 0;; n++) {
        dprintf(fd, "%d ", n); dprintf(1, "%d\\n", n);
        if (n % 3 == 0) fsync(fd);
        usleep(250000);
    }
}
"""


@pytest.fixture(params=[1, 2])
def timeline(request, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    compile_c(COUNTER, tmp_path)
    systems = {"s": {"model": "program", "nodes": 1, "parameters": {"command": ["./program"], "ready": "1"}}}
    faults = [{"at": "2s", "for": "1s", "crash": {"nodes": "n1"}}, {"at": "4s", "for": "1s", "pause": {}}]
    scenario = {"version": request.param, "name": "x", "duration": "8s", "settle": "1s"}
    Path("x.yaml").write_text(json.dumps({**scenario, "systems": systems, "faults": faults}))
    yield (timeline := Timeline(load("x.yaml"), 1))
    timeline.drop_snapshots()


@pytest.fixture
def starts(monkeypatch):
    found, new_replay = [], Timeline._new_replay
    monkeypatch.setattr(Timeline, "_new_replay", lambda *given: found.append(1) or new_replay(*given))
    return found


def sight(timeline, position):
    moment = Moment(timeline, position)
    step = timeline.visit(position, lambda world, step: (world.now, step.position, step.last, step.handlers))
    return step, moment.nodes, moment.disks, processes_at(moment, ["n1"], "python")


def children():
    return set(Path(f"/proc/self/task/{os.getpid()}/children").read_text().split())


def test_a_walk_back_sees_the_same_with_few_starts(timeline, starts):
    walk = [timeline.locate("8s"), *map(Position, range(len(timeline.records), 8, -9)), timeline.locate("2.5s")]
    straight = [sight(timeline, position) for position in walk]
    starts.clear()
    timeline.keep_snapshots()
    assert [sight(timeline, position) for position in walk] == straight
    assert timeline.snapshots.refusal == ""
    assert len(starts) <= len(walk)
    assert len(timeline.snapshots._kept) == replays.SNAPSHOTS_MAX


def test_a_wrong_question_and_a_step_start_nothing(timeline, starts):
    timeline.keep_snapshots()
    session = Session(timeline)
    with pytest.raises(DebugError, match="NameError"):
        session.evaluate("nonsense")
    session.step(-3)
    assert (session.changes(), session.evaluate("now"), len(starts)) == ([], session.moment.t_ns, 1)


def test_a_wrong_copy_is_not_believed(timeline):
    straight = sight(timeline, end := timeline.locate("end"))
    timeline.keep_snapshots()
    sight(timeline, end)
    timeline.snapshots._kept[0].replay.world.nodes["n1"].pause()
    assert sight(timeline, end) == straight
    assert "Diverged" in timeline.snapshots.refusal


def test_files_are_written_once_if_a_copy_is_refused_after_its_answer(timeline):
    timeline.keep_snapshots()
    sight(timeline, end := timeline.locate("end"))
    timeline.snapshots._kept[0].replay.world.nodes["n1"].actor._kernel._launcher.has_shown_copy = True
    assert copy_files(Moment(timeline, end), "n1", Path("out"))[0] == 1
    assert "mappings" in timeline.snapshots.refusal


def test_the_command_prints_the_same_and_leaves_no_process(timeline, starts, capsys, monkeypatch):
    commands = ["disk", "back 2", "state", "crash n1", "goto 7s", "disk", "stacks", "undo", "disk", "connections"]
    commands.append("print print(6 * 7)")
    words, before = ["debug", "x.yaml", "--at", "6s", *(f"--command={one}" for one in commands)], children()
    assert (main(words), len(starts), children()) == (0, 3, before)
    printed = capsys.readouterr().out
    monkeypatch.setenv("SEEDSTORM_SNAPSHOTS", "0")
    assert (main(words), capsys.readouterr().out) == (0, printed)
