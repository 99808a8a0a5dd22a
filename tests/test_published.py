"""The page of published figures is what its command writes, and its explanations fit its numbers."""

import csv
from pathlib import Path

import pytest

from benchmarks.published.__main__ import DATA, PAGE, main
from benchmarks.published.runs import ROOT, observe
from benchmarks.published.table import Row

STALE = "run `python -m benchmarks.published`, then `python -m notebooks 32`"


def column(name: str) -> dict[str, float]:
    rows = csv.DictReader((ROOT / DATA).read_text(encoding="utf-8").splitlines())
    return {row["figure"]: float(row[name]) for row in rows if row[name]}


def test_the_page_and_its_data_are_what_the_command_writes(tmp_path: Path) -> None:
    main([], tmp_path)
    for path in (PAGE, DATA):
        assert (tmp_path / path).read_text(encoding="utf-8") == (ROOT / path).read_text(encoding="utf-8"), STALE


def test_a_named_section_is_printed_and_nothing_is_written(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    main(["llm_cache"], tmp_path)
    printed = capsys.readouterr().out
    assert printed.startswith("## LLM serving cache")
    assert printed in (ROOT / PAGE).read_text(encoding="utf-8"), STALE
    assert not list(tmp_path.iterdir())


def test_an_unknown_section_is_refused(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(SystemExit):
        main(["tycho"], tmp_path)
    assert "no section named 'tycho'; expected one of llm_cache" in capsys.readouterr().err


def test_a_run_that_does_not_pass_gives_no_figure() -> None:
    with pytest.raises(RuntimeError, match="expected pass, found"):
        observe("bft/f-plus-one-silent", [])


def test_the_ratio_is_ours_over_the_published_figure_and_a_proxy_has_none() -> None:
    assert Row("latency", 4, 1, "result", "").ratio == "0.25"
    assert Row("latency", 4, 1, "proxy", "").ratio == ""


def test_the_explanations_fit_the_numbers() -> None:
    """If this fails after a model has changed, revise the sentences in benchmarks/published."""
    ours, ratio = column("ours"), column("ratio")
    assert ratio["GPU-aware, mean (ms)"] == ratio["with eviction, mean (ms)"] == 1
    assert min(ratio["1P 1C at 33/s, p50 (ms)"], ratio["2P 2C at 57/s, p50 (ms)"]) > 3
    assert ours["speed-up from a second consumer on one partition"] == pytest.approx(1, abs=0.05)
    assert ours["speed-up from group commit, one writer"] == pytest.approx(1, abs=0.05)
    assert ratio["groups of five, puts/s"] < 1 < ratio["speed-up from group commit, ten writers"]
    assert ours["libraries in a cold start (%)"] == 70
    assert ratio["T_load at 0.5/min, rate estimated (s)"] < 0.9
    assert ours["loading time saved, Poisson arrivals (%)"] < ours["loading time saved, regular arrivals (%)"]
    assert ours["frequency allocation, as calibrated"] <= ours["fused allocation, as calibrated"] < 0.95
    assert 0.95 < ours["fused allocation, full drift"] < 1.05 < ours["frequency allocation, full drift"]
    assert ours["relative latency, constant delays"] == round(10 / 11, 2)
