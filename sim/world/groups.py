"""Lets a simulated task wait for several awaitables and cancel the unneeded ones: `gather` and `first_of`.

An awaitable may be a request to a SimPy resource, store or container. An unneeded request is withdrawn from its queue.
"""

from collections.abc import Awaitable, Callable, Coroutine
from contextlib import suppress
from typing import TYPE_CHECKING, Any, TypeVar, cast

import simpy
from simpy.events import PENDING

from sim.world.message import Refused, Timeout
from sim.world.resource_requests import grant_pending, requeue, withdraw
from sim.world.tasks import Cancelled, First, Task
from sim.world.timer import Timer

if TYPE_CHECKING:
    from sim.world.node import Node

T = TypeVar("T")


class Group:
    """The tasks and SimPy events that one task waits for. After `end`, none of these tasks is running."""

    def __init__(self, node: "Node", awaitables: tuple[Awaitable[Any], ...]) -> None:
        self._node = node
        self.events = [as_event(node, awaitable) for awaitable in awaitables]
        self._requests: list[simpy.Event] = []
        for event in self.events:
            event._defused = True  # if several fail at once, only the first failure is raised
            if event.__class__ is not Task and event.callbacks is not None:  # SimPy has not processed it yet
                self._requests.append(event)

    def grant_pending(self) -> None:
        """Grant the resource requests that can be satisfied now. SimPy would do so only in a later step."""
        for request in self._requests:
            grant_pending(request)

    def watch(self, wake: Callable[[simpy.Event], None]) -> None:
        """Call `wake` whenever one of the events completes. This is cheaper than SimPy's AnyOf."""
        for event in self.events:
            if event.callbacks is None:
                wake(event)
            else:
                event.callbacks.append(wake)

    def unwatch(self, wake: Callable[[simpy.Event], None]) -> None:
        """Undo `watch`."""
        for event in self.events:
            if event.callbacks and wake in event.callbacks:
                event.callbacks.remove(wake)

    async def end(self, used: list[simpy.Event]) -> None:
        """Cancel the running tasks and wait for their cleanup, which may raise.

        `used` lists the events whose results the caller uses. All other resource requests are withdrawn, and anything
        already granted to them is given back.
        """
        node, cancelled = self._node, []
        if not node.up:
            return  # the crash closes all tasks
        for task in self.events:
            if isinstance(task, Task) and task._value is PENDING:
                task.cancel()
                if task in node.tasks or task.failed_with_error():
                    cancelled.append(task)
        for request in reversed(self._requests):
            if request not in used:
                withdraw(request)
        if cancelled:
            await _await_cleanup(cancelled)


async def _await_cleanup(tasks: list[Task[Any]]) -> None:
    """Wait until cancelled tasks have finished their cleanup.

    If the caller is cancelled meanwhile, keep waiting and re-raise afterwards, like asyncio's TaskGroup.
    """
    cancelled: Cancelled | None = None
    for task in tasks:
        while not task.triggered:
            try:
                with suppress(Exception):
                    await task
            except Cancelled as error:
                cancelled = error
    for task in tasks:
        if task.failed_with_error():
            raise cast("Exception", task.value)
    if cancelled is not None:
        raise cancelled


async def gather(node: "Node", awaitables: tuple[Awaitable[T], ...]) -> list[T]:
    """Return all results, in the order given. The first failure is raised, and tasks that still run are cancelled."""
    group = Group(node, awaitables)
    used: list[simpy.Event] = []
    try:
        await simpy.AllOf(node.kernel, group.events)  # type: ignore[misc]
        used = group.events
        return [cast("T", event.value) for event in used]
    finally:
        await group.end(used)


async def some_of(node: "Node", awaitables: tuple[Awaitable[T], ...], enough: int) -> list[T]:
    """Return the first `enough` results in argument order, and cancel the remaining tasks.

    Ignore Refused and Timeout as long as `enough` tasks can still succeed. After that, raise the first failure.
    """
    group = Group(node, awaitables)
    events, used = group.events, list[simpy.Event]()
    try:
        if enough > len(events):
            raise ValueError(f"gather needs {enough} results, but has only {len(events)} to wait for")
        while True:
            ended = [event for event in events if event.callbacks is None]
            succeeded = [event for event in ended if event.ok]
            if len(succeeded) >= enough:
                used = succeeded[:enough]
                return [cast("T", event.value) for event in used]
            _raise_if_too_many_failed(ended, len(events) - enough)
            with suppress(Exception):  # the next iteration examines the failure
                await simpy.AnyOf(node.kernel, [event for event in events if event not in ended])  # type: ignore[misc]
    finally:
        await group.end(used)


def _raise_if_too_many_failed(ended: list[simpy.Event], tolerated: int) -> None:
    """Raise if there are more than `tolerated` failures, or one that is neither Refused nor Timeout."""
    failures = [cast("Exception", event.value) for event in ended if not event.ok]
    for failure in failures:
        if len(failures) > tolerated or not isinstance(failure, (Refused, Timeout)):
            raise failure


async def first_of(node: "Node", awaitables: tuple[Awaitable[T], ...], timeout: int | None) -> First[T]:
    """Return the first result and cancel the rest. Argument order breaks ties."""
    if not awaitables and timeout is None:
        raise ValueError("first_of has nothing to wait for")
    group = Group(node, awaitables)
    used: list[simpy.Event] = []
    woken = simpy.Event(node.kernel)

    def wake(_: object = None) -> None:
        if woken._value is PENDING:
            woken.succeed()

    timer = Timer(node, wake, "timeout")
    if timeout is not None:
        timer.reset(timeout)
    group.watch(wake)
    try:
        await woken  # type: ignore[misc]
        group.grant_pending()
        for index, event in enumerate(group.events):
            if _is_done(event):
                if not event._ok:
                    raise cast("Exception", event._value)
                used = [event]
                return First(index, cast("T", event._value))
        raise Timeout("first_of")
    finally:
        timer.cancel()
        group.unwatch(wake)
        await group.end(used)


def _is_done(event: simpy.Event) -> bool:
    """Return whether the event has occurred or is due now. A SimPy Timeout has its value before it is due."""
    if event.callbacks is None:
        return True
    return event._value is not PENDING and not isinstance(event, (simpy.Timeout, simpy.events.Condition))


def as_event(node: "Node", awaitable: Awaitable[Any] | simpy.Event) -> simpy.Event:
    """Return the event that occurs when `awaitable` is done; a coroutine becomes a task of `node`."""
    if isinstance(awaitable, simpy.Event):
        requeue(awaitable)  # in case it is a resource request that an earlier wait withdrew
        return awaitable
    return Task(node, awaitable if isinstance(awaitable, Coroutine) else finish(awaitable))


async def finish(awaitable: Awaitable[T]) -> T:
    """Wrap an awaitable in a coroutine. Traces record this function's name as the name of the task."""
    return await awaitable
