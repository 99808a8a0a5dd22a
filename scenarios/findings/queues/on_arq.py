from typing import Any

import promises
from arq import ArqRedis, Retry
from arq.connections import RedisSettings
from arq.jobs import Job


async def work(_: Any, name: str) -> None:
    try:
        await promises.work(name)
    except promises.FirstAttempt:
        raise Retry(1) from None


class Settings:
    functions = (work,)
    redis_settings = RedisSettings("store")
    job_timeout, max_tries, max_jobs = 10, 100, 3


class Client(promises.Client):
    def __init__(self) -> None:
        self.redis = ArqRedis(host="store")

    async def submit(self, name: str) -> str:
        """arq returns the job, or None if it has that job already. So both mean that it is accepted."""
        await self.redis.enqueue_job("work", name, _job_id=name, _defer_by=2 if name.startswith("delayed") else None)
        return name

    async def _state(self, job_id: str) -> str:
        job = Job(job_id, self.redis)
        result = await job.result_info()
        return "failed" if result and not result.success else str((await job.status()).value)
