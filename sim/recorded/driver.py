"""Runs a procedure of the client that sends recorded requests.

A procedure is a generator, which outlives the client's process. It yields a time to wait in ns, or a job for that
process. For a job, it gets back an error message and a value.
"""

from collections.abc import Generator
from functools import partial
from typing import Any, Final, TypeVar

from sim.recorded.client import Job, RecordedClient
from sim.world.node import Node
from sim.world.units import MS, SECOND
from sim.world.world import World

POLL_NS: Final = 100 * MS
TIMED_OUT: Final = "no answer"
"""The error of a job that has not ended in time."""

WARNING: Final = "recorded requests: warning: "
OF_FAULT: Final = "recorded requests: after the fault: "
"""These two begin the subjects of the notes that a search collects from its runs."""

T = TypeVar("T")
Procedure = Generator[int | Job, Any, T]


class CannotReplay(Exception):
    """The message says what the user can do about it."""


def note(world: World, subject: str, text: str, *, is_of_fault: bool = False) -> None:
    """Add a note to the run's summary. It replaces an earlier note on the same subject."""
    if text:
        world.notes[(OF_FAULT if is_of_fault else "recorded requests: ") + subject] = text


def warn(world: World, text: str) -> None:
    """Report behaviour that may be intended, and so fails no check."""
    world.notes[WARNING + text] = f"warning: {text}"


class Patience:
    """The pauses between attempts, which double up to a limit of time. The second attempt comes at once."""

    def __init__(self, world: World, limit_ns: int) -> None:
        self._world = world
        self._deadline_ns = world.now + limit_ns
        self._pauses = 0

    @property
    def is_over(self) -> bool:
        return self._pauses > 0 and self._world.now >= self._deadline_ns

    @property
    def has_waited(self) -> bool:
        return self._pauses > 1

    def pause_ns(self) -> int:
        self._pauses += 1
        pause_ns = 0 if self._pauses == 1 else SECOND << (self._pauses - 1)
        return max(1, min(pause_ns, self._deadline_ns - self._world.now))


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
