"""Results do not depend on the sentences of checks, and output uses current names."""

from dataclasses import replace
from typing import Any

import pytest

from sim import Emitted, Verdict, explain, run, shrink, sweep
from sim.explore.determinism.doctor import ExecutionVariant, find_difference
from sim.explore.failure import failures_of
from sim.explore.traces.divergence import recorded_trace
from sim.explore.traces.records import use_type_names_of
from sim.invariants import Invariant
from sim.pytest_plugin import SimRuns
from sim.scenario.loader import load_text
from tests.explore.forgetful import scenario


@pytest.mark.parametrize("model", ["MODEL", "LAYERED"])
def test_rewording_changes_neither_explain_nor_shrink_nor_sweep(model: str, monkeypatch: pytest.MonkeyPatch) -> None:
    def results() -> tuple[str, object]:
        loaded = scenario(model)
        swept, explained, shrunk = sweep(loaded, 30, quiet=True), explain(loaded), shrink(loaded, quiet=True)
        groups = [(group.kind, group.count, group.example_run.seed) for group in swept.failures]
        assert {kind.variant for kind, _, _ in groups} == {"repeats", "decreases"}
        assert set(explained.verdict.evidence) < {record.number for record in explained.causal_trace}
        assert repr(SimRuns("f.yaml", "pass", swept.failed)).count("Reproduce") == 2
        return explained.verdict.detail, (explained.causal_trace, shrunk.case, shrunk.runs, groups)

    sentence, before = results()
    report = Invariant.report_violation

    def reworded(self: Invariant, now: Emitted, _: str, *earlier: Emitted, **options: Any) -> None:
        report(self, now, "x", *earlier, **options)

    monkeypatch.setattr(Invariant, "report_violation", reworded)
    assert sentence != "x"
    assert results() == ("x", before)


def test_a_cross_layer_trace_has_earlier_events_with_the_field_values_of_the_evidence() -> None:
    events = [record.payload for record in explain(scenario("LAYERED")).causal_trace if record.payload]
    value = next(event[1] for event in events if event[0] == "Issued" and event[1] > 1)
    assert [event for event in events if event[0] == "Reserved"] == [["Reserved", value]]


@pytest.mark.parametrize(("fields", "kinds"), [({"evidence": (3,)}, 1), ({"involved": (3,)}, 1), ({}, 2)])
def test_only_text_only_verdicts_are_grouped_by_sentence(fields: dict[str, Any], kinds: int) -> None:
    verdicts = tuple(Verdict("check", "fail", sentence, **fields) for sentence in ("this", "that"))
    assert len(failures_of(replace(run(scenario()), checks=verdicts))) == kinds


def test_explain_and_doctor_show_current_names() -> None:
    use_type_names_of(load_text("{version: 1, name: other, duration: 1s, systems: {kv: {model: raft}}}").scenario)
    slower = scenario("MODEL", "network.latency=7ms")
    variant = ExecutionVariant("slower", lambda _, seed, keep: recorded_trace(run(slower, seed, keep_trace=keep)))
    divergence = str(find_difference(scenario(), 1, variant).divergence)
    assert "Client.fetch" in divergence
    explained = explain(scenario(), versus=2)
    for text in (divergence, f"{[*map(str, explained.causal_trace)]} {explained.comparison}"):
        assert "Increment" in text
        assert not any(old in text for old in ("Bump", "Gave", "errand"))


def test_shrink_accepts_the_old_name_of_a_check() -> None:
    assert shrink(scenario(), check="goes-up", quiet=True).kind.check == "increasing"


def test_shrink_keeps_a_check_that_is_listed_by_its_path() -> None:
    assert shrink(scenario("UNCHECKED", "checks=['tests.explore.forgetful:Increasing']"), quiet=True).is_minimal
