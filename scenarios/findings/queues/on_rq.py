from datetime import timedelta

import promises
from redis import Redis
from rq import Queue, Retry


class Client(promises.Client):
    def __init__(self) -> None:
        self.queue = Queue(connection=Redis.from_url(promises.URL))

    async def submit(self, name: str) -> str:
        work, options = promises.work_in_thread, {"retry": Retry(100, interval=1), "result_ttl": 3600}
        if name.startswith("dependent"):
            options["depends_on"] = self.queue.enqueue(work, f"before-{name}", job_id=f"before-{name}", **options)
        if name.startswith("delayed"):
            self.queue.enqueue_in(timedelta(seconds=2), work, name, job_id=name, **options)
        else:
            self.queue.enqueue(work, name, job_id=name, **options)
        return name

    async def _state(self, job_id: str) -> str:
        job = self.queue.fetch_job(job_id)
        if job and job.is_deferred and not job.dependency.is_finished:
            job = job.dependency
        return str(job.get_status().value) if job else "gone"
