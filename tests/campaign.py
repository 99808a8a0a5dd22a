"""How much the tests try.

`make test` takes a few minutes. Where `CI` is set, the same command also runs the slow tests, and a sample of the
slowest (see slow.py). `make nightly` runs them all, and `make soak` tries further seeds.
"""

import os

import pytest

SOAK = "SEEDSTORM_SOAK" in os.environ
"""Set by `make soak`."""

NIGHTLY = SOAK or "SEEDSTORM_NIGHTLY" in os.environ
"""Set by `make nightly`."""

CI = NIGHTLY or "CI" in os.environ
"""Whether tests that take long run too."""

soak_only = pytest.mark.skipif(not SOAK, reason="a campaign over further seeds; `make soak` runs it")
"""For a test whose promise another test asks at every change, with fewer seeds."""


def size(quick: int, *, soak: int) -> int:
    """`quick` in the ordinary test run, `soak` in the long campaign."""
    return soak if SOAK else quick
