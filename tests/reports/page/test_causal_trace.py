"""The causal trace on a page: the violation first, then what led to it. What lies before the window is folded."""

from dataclasses import replace

from reports.page import page_of
from reports.page.causal_trace import (
    TraceSections,
    causal_records,
    initial_window,
    main_verdict,
    split_at_violation,
    trace_lines_of,
)
from reports.page.messages import payload_types
from reports.page.sampling import SamplingFocus, fully_sampled_groups
from sim.world import trace as codes
from tests.reports.page.recordings import large, recorded

STALE = "known_bugs/raft-stale-read.yaml"
LEADER = "raft/mutants/no-refusal.yaml"


def arranged_at(name: str, since: int | None = None) -> TraceSections:
    """The causal trace of a scenario; `since` is where the window begins, if not where the page lets it begin."""
    recording = recorded(name)
    verdict = main_verdict(recording)
    records = causal_records(recording, verdict)
    view = initial_window(recording, verdict, records)
    found = split_at_violation(
        recording, verdict, trace_lines_of(records), view if since is None else replace(view, since=since)
    )
    assert found is not None
    return found


def test_the_violation_stands_before_what_led_to_it() -> None:
    found = arranged_at(STALE)
    assert found.violation.text == "c2 receives ok for #3: before"
    assert not found.after
    page = page_of(recorded(STALE))
    shown = page[page.index('id="story"') :]
    assert shown.index(found.violation.text) < shown.index("What led to it") < shown.index(found.before[0].text)


def test_of_several_events_of_one_handler_the_first_is_the_violation() -> None:
    assert arranged_at(LEADER).violation.text.startswith("n2: BecameLeader")


def test_what_lies_before_the_window_is_earlier() -> None:
    found = arranged_at(STALE, since=2_000_000)
    assert [line.at < 2_000_000 for line in (found.earlier[-1], found.before[0])] == [True, False]
    whole = arranged_at(STALE)
    assert found.earlier + found.before == whole.earlier + whole.before


def test_each_part_of_the_causal_trace_begins_with_its_layer() -> None:
    recording = recorded(STALE)
    verdict = main_verdict(recording)
    records = causal_records(recording, verdict)
    first, *rest = trace_lines_of(records)
    view = replace(initial_window(recording, verdict, records), since=2_000_000)
    found = split_at_violation(recording, verdict, [replace(first, layer="store"), *rest], view)
    assert found is not None
    assert [part.layer for part in (found.violation, found.earlier[0], found.before[0])] == ["store"] * 3
    assert not any(line.layer for line in (*found.earlier[1:], *found.before[1:]))


def test_only_the_page_of_a_failed_run_speaks_of_a_violation() -> None:
    _, page = large()
    assert "messages are shown" in page
    body = page[page.index("<body>") : page.index('<script type="application/json"')]
    assert "violation" not in body


def test_a_group_of_messages_is_called_whole_only_if_none_of_it_is_missing() -> None:
    recording = recorded(STALE)
    kinds = payload_types(recording)
    focus = SamplingFocus((), 1_000_000_000, 3_000_000_000, has_violation=True)
    everything = set(kinds)
    whole = ["all that were lost", "all of rare kinds", "all around the violation"]
    assert fully_sampled_groups(recording, focus, everything, kinds) == whole
    lost = next(one.number for one in recording.records if one.code == codes.LOST and one.t_ns > focus.to_ns)
    assert "all that were lost" not in fully_sampled_groups(recording, focus, everything - {lost}, kinds)
    assert fully_sampled_groups(recording, replace(focus, has_violation=False), everything, kinds) == whole[:2]
