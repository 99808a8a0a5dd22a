"""Makes requests to SimPy resources, stores and containers safe to cancel.

SimPy cannot take back an item that it granted at the instant of a cancellation. This module withdraws a request when
the last task stops awaiting it. If the request was already granted an item, the item is put back, as with asyncio's
queues. A bounded store may then hold one extra item until the next get. Awaiting a withdrawn request queues it again.
"""

from contextlib import suppress
from heapq import heappush
from typing import Any, TypeGuard

import simpy
from simpy.events import PENDING
from simpy.resources.base import Get, Put
from simpy.resources.container import ContainerGet
from simpy.resources.resource import Request
from simpy.resources.store import PriorityStore, StoreGet


class _Withdrawn(Exception):
    """The value of a withdrawn request. SimPy treats the request as finished, so its `cancel` does nothing."""


WITHDRAWN = _Withdrawn("the request has been given up")


def withdraw(event: simpy.Event) -> None:
    """Withdraw a request, or each request in a SimPy condition. Keep any request that another task also awaits."""
    # A request's first callback is SimPy's own, so a second callback means that another task awaits the request.
    if isinstance(event, simpy.events.Condition):
        for part in event._events:
            if part.callbacks and event._check in part.callbacks:
                part.callbacks.remove(event._check)
            withdraw(part)
    elif _is_request(event) and not (event.callbacks and len(event.callbacks) > 1) and _give_back(event):
        event._ok, event._value, event.callbacks = False, WITHDRAWN, None  # type: ignore[assignment] # as processed
        grant_pending(event)


def requeue(event: simpy.Event) -> None:
    """Put a withdrawn request at the end of its queue again."""
    if event._value is WITHDRAWN:
        assert isinstance(event, (Put, Get)), "only requests can be withdrawn"
        resource, is_put = event.resource, isinstance(event, Put)
        event._value = PENDING
        event.callbacks = [resource._trigger_get if is_put else resource._trigger_put]
        (resource.put_queue if is_put else resource.get_queue).append(event)
        grant_pending(event)


def _give_back(request: Any) -> bool:
    """Undo a request and return whether that was possible. A completed put cannot be undone."""
    resource = request.resource
    if request._value is PENDING:
        with suppress(ValueError):  # its task has cancelled it already
            request.cancel()
    elif isinstance(request, StoreGet) and request._value is not WITHDRAWN:
        if isinstance(resource, PriorityStore):
            heappush(resource.items, request._value)
        else:
            resource.items.insert(0, request._value)
    elif isinstance(request, ContainerGet) and request._value is not WITHDRAWN:
        resource._level += request.amount
    elif isinstance(request, Request) and request in resource.users:
        resource.users.remove(request)
    else:
        return False
    return True


def _is_request(event: simpy.Event) -> TypeGuard[Put[Any] | Get[Any]]:
    return hasattr(event, "resource")  # a Put or Get: `isinstance` is slow with abstract classes


def grant_pending(event: simpy.Event) -> None:
    """Grant the requests that wait for this event's resource. A withdrawn request might have been blocking them."""
    if _is_request(event):
        event.resource._trigger_put(None)
        event.resource._trigger_get(None)
