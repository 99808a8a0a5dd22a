from typing import Any

import promises
from streaq import StreaqRetry, TaskStatus, Worker


def connect() -> Any:
    options = {"stream_timeout": 15, "connect_timeout": 5}
    return Worker(promises.URL, redis_kwargs=options, concurrency=3, idle_timeout=4, grace_period=5)


async def work(name: str) -> None:
    try:
        await promises.work(name)
    except promises.FirstAttempt:
        raise StreaqRetry("once more", delay=1) from None


worker = connect()
worker.task(max_tries=100, ttl=3600)(work)


class Client(promises.Client):
    async def submit(self, name: str) -> str:
        async with connect() as queue:
            task = queue.enqueue_unsafe("work", name)
            if name.startswith("dependent"):
                task.start(after=(await queue.enqueue_unsafe("work", f"before-{name}")).id)
            elif name.startswith("delayed"):
                task.start(delay=2)
            return str((await task).id)

    async def _state(self, job_id: str) -> str:
        async with connect() as queue:
            status = await queue.status_by_id(job_id)
            has_failed = status == TaskStatus.DONE and not (await queue.result_by_id(job_id)).success
            return "failed" if has_failed else str(status.value)
