import time
from typing import Any

import promises
from saq import Queue


async def work(_: Any, name: str) -> None:
    await promises.work(name)


def settings() -> dict[str, Any]:
    return {"queue": Queue.from_url(promises.URL), "functions": [work], "concurrency": 3, "timers": {"sweep": 2}}


class Client(promises.Client):
    def __init__(self) -> None:
        self.queue = Queue.from_url(promises.URL, **({"min_size": 1} if "postgres" in promises.URL else {}))

    async def submit(self, name: str) -> str:
        await self.queue.connect()
        scheduled = int(time.time()) + 2 if name.startswith("delayed") else 0
        group = "lock" if name.startswith("locked") else None
        await self.queue.enqueue("work", name=name, key=name, retries=100, scheduled=scheduled, group_key=group)
        return name

    async def _state(self, job_id: str) -> str:
        await self.queue.connect()
        job = await self.queue.job(job_id)
        return job.status.value.replace("aborted", "failed") if job else "gone"

    async def close(self) -> None:
        await self.queue.disconnect()
