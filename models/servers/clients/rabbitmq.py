"""Publishes to and takes from quorum queues with pika, for the check `total-queue`."""

import os
import time
from collections import Counter
from typing import Any

import pika

from models.servers.clients.cluster import servers_nearest_first
from sim import operation

_HEARTBEAT_SECONDS = 10
_DRAIN_SECONDS = 4 * _HEARTBEAT_SECONDS
"""A message that was sent to a dead connection returns to its queue when the broker has missed the heartbeats."""


class Client:
    """Talks to one broker. Each key is a queue."""

    def __init__(self) -> None:
        self._channel: Any = None
        self._queues: set[str] = set()
        self._is_closed = False
        self._unacknowledged: int | None = None

    def _channel_for(self, queue: str) -> Any:
        if self._channel is None:
            broker = pika.ConnectionParameters(servers_nearest_first()[0], heartbeat=_HEARTBEAT_SECONDS)
            self._channel = pika.BlockingConnection(broker).channel()
            if os.environ["CONFIRMS"] == "true":
                self._channel.confirm_delivery()
        if self._unacknowledged is not None:
            self._channel.basic_ack(self._unacknowledged)
            self._unacknowledged = None
        if queue not in self._queues:
            self._channel.queue_declare(queue, durable=True, arguments={"x-queue-type": "quorum"})
            self._queues.add(queue)
        return self._channel

    def enqueue(self, key: str, value: str) -> None:
        self._channel_for(key).basic_publish("", key, value, pika.BasicProperties(delivery_mode=2), mandatory=True)

    def dequeue(self, key: str) -> str | None:
        """Leave the acknowledgement to the next call. Only then is the message sure to be in the history."""
        channel, auto_ack = self._channel_for(key), os.environ["AUTO_ACK"] == "true"
        delivery, _, body = channel.basic_get(key, auto_ack)
        if self._is_closed:  # the call has timed out, and nobody takes its result
            channel.connection.close()
        elif delivery is not None and not auto_ack:
            self._unacknowledged = delivery.delivery_tag
        return None if body is None else str(body.decode())

    def verify(self, history: Any) -> None:
        """Drain every queue."""
        deadline = time.monotonic() + _DRAIN_SECONDS
        lost: list[str] = []
        for queue in sorted({op.key for op in history.of("enqueue")}):
            missing = Counter(op.arg for op in history.ok("enqueue") if op.key == queue)
            missing -= Counter(op.result for op in history.ok("dequeue") if op.key == queue)
            with operation("drain", key=queue) as drain:
                taken = []
                while (value := self.dequeue(queue)) or (missing and time.monotonic() < deadline):
                    if value is None:
                        time.sleep(2)
                    else:
                        taken.append(value)
                        missing -= Counter([value])
                drain.ok(taken)
            lost += missing
        assert not lost, "accepted messages were never delivered"

    def close(self) -> None:
        """Leave the connection to the thread that may still use it: pika allows no other."""
        self._is_closed = True
