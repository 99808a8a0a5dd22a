"""Runs a procedure of the client that sends recorded requests.

A procedure is a generator, which outlives the client's process. It yields a time to wait in ns, or a job for that
process. For a job, it gets back an error message and a value.
"""

from collections.abc import Generator
from functools import partial
from typing import Any, Final, TypeVar

from sim.recorded.client import Job, RecordedClient
from sim.world.node import Node
from sim.world.units import MS
from sim.world.world import World

POLL_NS: Final = 100 * MS
TIMED_OUT: Final = "no answer"
"""The error of a job that has not ended in time."""

T = TypeVar("T")
Procedure = Generator[int | Job, Any, T]


class CannotReplay(Exception):
    """The message says what the user can do about it."""


def note(world: World, subject: str, text: str) -> None:
    """Add a note to the run's summary. It replaces an earlier note on the same subject."""
    if text:
        world.notes[f"recorded requests: {subject}"] = text


class Driver:
    """Advances one procedure, and gives its jobs to the client on `node`."""

    def __init__(self, world: World, node: Node, procedure: Procedure[None], timeout_ns: int) -> None:
        self._world = world
        self._node = node
        self._procedure = procedure
        self._timeout_ns = timeout_ns
        self.has_started = False
        self._has_ended = False
        self._epilogue_ns: int | None = None
        self._job_ns: int | None = None  # when the running job began

    @property
    def is_in_epilogue(self) -> bool:
        return self._epilogue_ns is not None

    def start(self, delay_ns: int) -> None:
        self.has_started = True
        self._world.at(self._world.now + delay_ns, partial(self._advance, None))

    def _advance(self, value: object) -> None:
        try:
            wanted = self._procedure.send(value)
        except StopIteration:
            self._has_ended = True
            return
        if isinstance(wanted, int):
            self._world.at(self._world.now + wanted, partial(self._advance, None))
        else:
            self._start_job(wanted)

    def _start_job(self, job: Job) -> None:
        world = self._world
        client = self._node.actor
        if not (isinstance(client, RecordedClient) and client.is_idle):
            world.at(world.now + POLL_NS, partial(self._start_job, job))
            return

        def on_result(error: str, value: object) -> None:
            self._job_ns = None
            world.at(world.now, partial(self._advance, (error, value)))

        self._job_ns = world.now
        client.start_job(job, on_result)

    def continue_epilogue(self) -> int | None:
        """Return the next time to run until, if any. A job's timeout counts only from the end of the faults."""
        world = self._world
        client = self._node.actor
        if self._has_ended or self._node.crash_faults or not self.has_started:
            return None
        self._epilogue_ns = self._epilogue_ns or world.now
        if self._job_ns is not None and world.now >= max(self._job_ns, self._epilogue_ns) + self._timeout_ns:
            assert isinstance(client, RecordedClient)
            self._job_ns = None
            world.at(world.now, partial(client.abandon_job, TIMED_OUT))
        return world.now + 5 * POLL_NS
