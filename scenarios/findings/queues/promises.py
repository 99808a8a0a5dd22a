"""What a job queue promises: an accepted job is run, or the library shows it as failed. A job may run twice.

A job's name begins with its kind. Jobs write `began NAME` and `ended NAME` to a journal in the queue's own server.
"""

import asyncio
import os
import sys
import time
from collections.abc import Iterator
from typing import Any

# A client does not look into PYTHONPATH by itself. So import this module before a library.
sys.path[:0] = os.environ["PYTHONPATH"].replace("/app", os.path.dirname(__file__)).split(":")

URL = os.environ["STORE"]
KINDS = os.environ.get("KINDS", "plain delayed retried").split()
PATIENCE_S = int(os.environ.get("PATIENCE_S", "100"))


class Journal:
    """Tries until it succeeds, so that no job fails because of the test."""

    def __init__(self) -> None:
        self.connection: Any = None
        self.lock = asyncio.Lock()

    async def add(self, line: str) -> list[str]:
        """Append a line, and return all."""
        async with self.lock:
            while True:
                try:
                    async with asyncio.timeout(3):
                        return await (self._in_redis if URL.startswith("redis") else self._in_postgres)(line)
                except Exception:
                    self.connection = None
                    await asyncio.sleep(1)

    async def _in_redis(self, line: str) -> list[str]:
        from redis.asyncio import Redis

        self.connection = self.connection or Redis.from_url(URL, decode_responses=True)
        _, lines = await self.connection.pipeline().rpush("journal", line).lrange("journal", 0, -1).execute()
        return list(lines)

    async def _in_postgres(self, line: str) -> list[str]:
        import asyncpg

        self.connection = self.connection or await asyncpg.connect(URL, ssl=False)
        return list(
            await self.connection.fetchval("update journal set lines = lines || $1::text returning lines", line)
        )


class FirstAttempt(Exception):
    pass


JOURNAL = Journal()


async def work(name: str, journal: Journal = JOURNAL) -> None:
    lines = await journal.add(f"began {name}")
    print(f"began {name}\n", end="", flush=True)
    await asyncio.sleep(8 if "long" in name else 0.2)
    if name.startswith("retried") and lines.count(f"began {name}") == 1:
        raise FirstAttempt(name)
    await journal.add(f"ended {name}")
    print(f"ended {name}\n", end="", flush=True)


def work_in_thread(name: str) -> None:
    asyncio.run(work(name, Journal()))


def overlaps(lines: list[str]) -> Iterator[tuple[str, str]]:
    """Pairs of `locked` jobs that ran at the same time. One that ran twice may have lost its lock by a timeout."""
    running: list[str] = []
    for step, name in map(str.split, lines):
        if name.startswith("locked") and lines.count(f"began {name}") == lines.count(f"ended {name}") == 1:
            if step == "began":
                yield from ((other, name) for other in running)
                running.append(name)
            else:
                running.remove(name)


class Client:
    def draw_submit(self, random: Any, unique: str) -> dict[str, str]:
        if "/" not in unique:  # the scenario lists this job
            return {"name": unique}
        return {"name": f"{random.choice(KINDS)}-{unique.rpartition('/')[2].replace('.', '-')}"}

    async def submit(self, name: str) -> Any:
        """Enqueue the job and return its id. A `dependent` job waits for another, `before-NAME`."""
        raise NotImplementedError

    async def _state(self, job_id: Any) -> str:
        """What the library says of the job: `failed`, if it has given up."""
        raise NotImplementedError

    async def verify(self, history: Any) -> bool:
        ids = {op.arg["name"]: op.result for op in history.ok()}
        journal, deadline = Journal(), time.monotonic() + PATIENCE_S
        while True:
            lines = await journal.add("read journal")
            states = {name: await self._state(ids[name]) for name in ids if f"ended {name}" not in lines}
            waiting = {name: state for name, state in states.items() if state != "failed"}
            if not waiting or time.monotonic() > deadline:
                break
            await asyncio.sleep(5)
        assert not waiting, f"an accepted job has not run, and is {' or '.join(sorted(set(waiting.values())))}"
        for name in ids.keys() - states:
            if name.startswith("dependent"):
                assert f"ended before-{name}" in lines[: lines.index(f"began {name}")], (
                    "a job ran before its dependency"
                )
        together = list(overlaps(lines))
        assert not together, "two jobs held one lock"
        return len(states) < len(ids)  # if no job ran, the verdict is unknown
