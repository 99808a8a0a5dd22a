"""The fields of nodes on the page of a run."""

from pathlib import Path

import pytest

import sim
from reports.page import fields, page_of
from reports.page.recording import record, saved_recording
from reports.saved_runs import open_run
from sim import Actor
from sim.cli import main
from tests.explore.debugger.stage import LEASE, SEED, lease, scenario_of
from tests.reports.page.browser import browsing, needs_browser


def late_grant() -> int:
    return max((one for one in lease().messages if one.record and "Grant" in repr(one.message)), key=took).record or 0


def took(sent: object) -> int:
    return int(lease().record(sent.record).t_ns - sent.sent_ns)  # type: ignore[attr-defined]


def test_states_are_saved_and_a_task_s_change_belongs_to_the_message_that_woke_it(tmp_path: Path) -> None:
    main(["run", LEASE, "--seed", str(SEED), "--states", "--save", str(tmp_path)])
    table = fields.field_changes_of(saved_recording(open_run(tmp_path / "lease" / str(SEED))))
    changed = [
        table.texts[field] for field, number in zip(table.field, table.record, strict=True) if number == late_grant()
    ]
    assert changed == ["lease_until"]
    assert table.notices == []


class Hostile(Actor):
    def on_start(self) -> None:
        self.text = "</script><img src=x>" * 1000


def test_values_stay_text_and_are_cut(monkeypatch: pytest.MonkeyPatch) -> None:
    recording = record(scenario_of(Hostile), 1, states=True)
    assert max(map(len, fields.field_changes_of(recording).texts)) == 203
    assert "<img" not in page_of(recording)
    monkeypatch.setattr(fields, "TEXT_BYTES_MAX", 10)
    assert "shown only up to" in page_of(recording)


@needs_browser
def test_the_page_shows_the_state_and_the_change_of_the_selected_message(tmp_path: Path) -> None:
    (tmp_path / "page.html").write_text(page_of(record(sim.load(LEASE), SEED, states=True)))
    until = str(sim.run(LEASE, SEED).at(late_grant() + 10).state["n2"].lease_until)
    with browsing() as browser:
        browser.open(tmp_path / "page.html", f"#rec={late_grant()}")
        assert f"→ {until}" in browser.text("document.querySelector('.changed').textContent")
        assert until in browser.text("document.querySelector('[data-node=n2] dl').textContent")
        browser.js(
            "const plot = document.querySelector('.plot[data-view=spacetime]'), box = plot.getBoundingClientRect();"
            "plot.dispatchEvent(new PointerEvent('pointermove', {clientX: box.left + 200, clientY: box.top + 5}))"
        )
        assert until not in browser.text("document.querySelector('[data-node=n2] dl').textContent")
        assert browser.complaints() == []
