"""A quick part of CPython's own tests passes on a node. `make soak` runs the whole: see benchmarks/cpython."""

import pytest

from benchmarks.cpython.judge import is_available, known_reason, run_unprivileged

QUICK = (
    "test_epoll",
    "test_selectors",
    "test_fileio",
    "test_tempfile",
    "test_threading_local",
    "test_sqlite3",
    "test_class",
)


@pytest.mark.skipif(not is_available(), reason="needs Python 3.11 with its package `test`")
def test_each_test_passes_or_is_refused_or_has_a_known_reason() -> None:
    outcomes = list(run_unprivileged(QUICK))
    assert [outcome for outcome in outcomes if outcome.status == "wrong" and not known_reason(outcome.test)] == []
    assert {outcome.module for outcome in outcomes if outcome.status == "passed"} == set(QUICK)
    assert sum(outcome.status == "passed" for outcome in outcomes) > 0.85 * len(outcomes)
