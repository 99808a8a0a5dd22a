"""Submits jobs to `old_app`, and tests that each has run, still waits, or is reported as failed."""

import time
from typing import Any
from urllib.request import urlopen

import redis


class Client:
    def submit(self) -> None:
        urlopen("http://web:8000", data=b"").close()

    def verify(self, history: Any) -> None:
        time.sleep(100)  # later versions report a job after about 90 s
        store: Any = redis.Redis("queue")
        ran, waiting, failed = (
            int(store.get("runs") or 0),
            store.llen("rq:queue:default"),
            store.llen("rq:queue:failed"),
        )
        assert ran + waiting + failed == len(history.ok("submit")), "a job is lost"
