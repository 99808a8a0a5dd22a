"""Reads what databases, buckets and disks hold. Each store has one file, and one row in `table.py`.

The client's process loads these modules too, so they import the simulator only for its types.
"""

from typing import Final

READER_AGENT: Final = "seedstorm-store-reader"
"""The `User-Agent` of a reader's HTTP requests. Checks do not see these requests."""
