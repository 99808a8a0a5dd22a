"""Makes Python's cyclic garbage collector run less often during a simulation.

A run creates millions of short-lived objects, and reference counting frees nearly all of them. At its default
thresholds the collector wastes time rescanning the long-lived ones.
"""

import gc
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Final

THRESHOLDS: Final = (50_000, 20, 100)
"""The collector's three thresholds are raised to at least these values."""


@contextmanager
def infrequent_gc() -> Iterator[None]:
    """Raise the collector's thresholds, and restore them on exit."""
    before = gc.get_threshold()
    if before[0]:  # 0 means that collection is disabled
        gc.set_threshold(*(max(pair) for pair in zip(before, THRESHOLDS, strict=True)))
    try:
        yield
    finally:
        gc.set_threshold(*before)
