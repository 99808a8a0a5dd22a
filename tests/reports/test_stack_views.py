"""Every view of a run of the stack shows a lie beside the truth, and names messages and nodes by their own layer."""

from functools import cache
from itertools import combinations

import matplotlib.pyplot as plt
import pytest

from reports import figures, frames
from reports.figures.state_bands import bands_of
from reports.page import page_of, record
from sim import load, open_run, run
from sim.cli import main
from sim.scenario.loader import load_text

LYING = """
version: 2
name: lying-replica
duration: 3s
systems:
  stack: {model: stack, parameters: {size: small, inference: stand_in, gpus: stand_in}}
network: {latency: {lognormal: {median: 500us, p99: 3ms}}}
workload: {clients: 2, rate: 3/s, keys: 4, mix: {submit: 2, ask: 1}, timeout: 3s}
faults:
  - {at: 2s, for: 3s, byzantine: {nodes: "role:veristore/leader", equivocate: {}}}
"""


@cache
def lying():
    return run(load_text(LYING, "lying.yaml"), 1)


@pytest.fixture
def scenario(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "lying.yaml").write_text(LYING)
    return "lying.yaml"


@pytest.fixture(autouse=True)
def _close_figures():
    yield
    plt.close("all")


def lanes(ax):
    return [label.get_text() for label in ax.get_yticklabels()]


def test_the_frame_has_the_original_beside_the_altered_message_and_the_fault():
    frame, (fault,) = frames.messages(lying()), lying().fired
    lies = frame.dropna(subset="altered")
    assert set(lies["source"]) == set(fault.targets)
    assert set(lies["fault"]) == {fault.id}
    assert lies["sent_ns"].min() >= fault.inject_ns
    assert lies["change"].str.contains(" -> ").all()
    assert lies["original"].notna().all()
    assert 0 < len(lies) < (frame["source"].isin(fault.targets) & (frame["sent_ns"] >= fault.inject_ns)).sum()


def test_explain_marks_the_lie(scenario, capsys):
    main(["explain", scenario, "--seed", "1"])
    shown = capsys.readouterr().out
    assert f"ALTERED by fault {lying().fired[0].id} (equivocate): " in shown
    assert "the original was " in shown


def test_the_debugger_marks_the_lie(scenario, capsys):
    number = frames.messages(lying()).dropna(subset="altered")["id"].iloc[0]
    main(["debug", scenario, "--seed", "1", "--at", str(number), "-c", "where"])
    assert "ALTERED by fault" in capsys.readouterr().out


def test_a_message_has_the_name_of_its_own_layer():
    kinds = set(frames.messages(lying()).query("source == 'n15'")["kind"])
    assert "Decided" in kinds
    assert "ControllerState" not in kinds


def test_lanes_follow_the_numbers_of_the_nodes_and_show_their_roles():
    labels = lanes(figures.state_bands(lying()))
    assert [label.split()[-1] for label in labels] == [f"n{number}" for number in range(1, 20)]
    assert labels[14] == "agentflow/decider n15"


def test_a_figure_selects_nodes_by_layer():
    ax = figures.space_time(lying(), "1s", "2s", nodes=["role:agentflow"])
    assert lanes(ax) == ["agentflow/decider n15", "agentflow/worker n16", "agentflow/notifier n17"]
    with pytest.raises(ValueError, match="agentflow"):
        figures.space_time(lying(), "1s", "2s", nodes=["role:agentflw"])


def test_few_operations_are_drawn_as_points():
    (points,) = (line for line in figures.latency(lying()).lines if line.get_label() == "one operation")
    assert len(points.get_xdata()) == lying().counts.ok > 0


def test_the_labels_of_a_timeline_do_not_overlap():
    ax = figures.timeline(lying())
    ax.figure.canvas.draw()
    boxes = [text.get_window_extent() for text in ax.texts if "#" in text.get_text() or "(" in text.get_text()]
    assert len(boxes) >= len(lying().history) > 6
    assert not [pair for pair in combinations(boxes, 2) if pair[0].padded(-1).overlaps(pair[1].padded(-1))]


def test_the_bands_show_the_leader_of_the_store():
    (fault,) = lying().fired
    leaders = [band for band in bands_of(lying()) if band.state == "veristore/leader"]
    assert tuple(band.node for band in leaders if band.since_ns <= fault.inject_ns < band.until_ns) == fault.targets


def test_a_page_shows_the_lie_and_so_does_a_saved_run(scenario):
    assert "(altered)" in page_of(record(load(scenario), 1))
    main(["run", scenario, "--trace"])
    saved = frames.messages(open_run("runs/lying-replica/1"))
    assert saved.dropna(subset="altered").equals(frames.messages(lying()).dropna(subset="altered"))
