"""Results as pandas frames with documented columns and dtypes. Every call returns a new frame.

For one run: operations, faults, output, requests, events, messages, samples (the last three need the trace)
For one run, from a rerun: state
For a sweep: rows
For several runs: recoveries

Columns that end in `_ns` hold virtual time as integer nanoseconds. Those that end in `_s` hold float seconds.
"""

from reports.frames.events import events
from reports.frames.faults import faults
from reports.frames.messages import messages
from reports.frames.operations import operations
from reports.frames.output import output
from reports.frames.recoveries import recoveries
from reports.frames.requests import requests
from reports.frames.rows import rows
from reports.frames.samples import samples
from reports.frames.state import state

__all__ = ["events", "faults", "messages", "operations", "output", "recoveries", "requests", "rows", "samples", "state"]
