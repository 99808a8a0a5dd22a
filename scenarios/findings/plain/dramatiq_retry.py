"""Dramatiq 2.2.1 drops a retry if Redis is down when the message fails.

The retry is never stored, and the worker acknowledges the message when Redis is back. The first run, without a
restart, is the control. Needs `redis-server` and `pip install 'dramatiq[redis]==2.2.1'`.
"""

import logging
import tempfile
import threading
import time

import dramatiq
from dramatiq.brokers.redis import RedisBroker
from loopback import free_ports, kill, start_redis


def fail_first_attempt(folder: str, *, restart_redis: bool) -> None:
    (port,) = free_ports(1)
    broker = RedisBroker(url=f"redis://127.0.0.1:{port}")
    attempts = 0
    started, may_fail = threading.Event(), threading.Event()

    @dramatiq.actor(broker=broker, min_backoff=100, max_backoff=200)
    def work() -> None:
        nonlocal attempts
        attempts += 1
        if attempts == 1:
            started.set()
            may_fail.wait()
            raise ValueError("the first attempt fails")

    worker = dramatiq.Worker(broker, worker_threads=1)
    redis = start_redis(port, folder)
    try:
        worker.start()
        work.send()
        started.wait()
        if restart_redis:
            kill(redis)
            may_fail.set()
            time.sleep(2)
            redis = start_redis(port, folder)
        else:
            may_fail.set()
        time.sleep(15)  # far longer than the retry's backoff
        kept = sum(broker.client.hlen(key) for key in broker.client.keys("*.msgs"))
        print(f"restart {restart_redis}: {attempts} attempts, {kept} messages kept")
        worker.stop()
    finally:
        kill(redis)


def main() -> None:
    logging.disable()
    for restart_redis in (False, True):
        with tempfile.TemporaryDirectory() as folder:
            fail_first_attempt(folder, restart_redis=restart_redis)


if __name__ == "__main__":
    main()
