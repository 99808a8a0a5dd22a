import promises
from procrastinate import App, PsycopgConnector

app = App(connector=PsycopgConnector(conninfo=promises.URL, min_size=1, max_size=3))


@app.task(name="work", retry=100)
async def work(name: str) -> None:
    await promises.work(name)


@app.periodic(cron="* * * * * */10")
@app.task(name="retry_stalled_jobs", queueing_lock="retry_stalled_jobs")
async def retry_stalled_jobs(**_: int) -> None:
    """As the manual advises for production."""
    for job in await app.job_manager.get_stalled_jobs():
        await app.job_manager.retry_job(job)


class Client(promises.Client):
    def __init__(self) -> None:
        self.app = App(connector=PsycopgConnector(conninfo=promises.URL, min_size=1))

    async def submit(self, name: str) -> int:
        await self.app.open_async()
        delay = {"seconds": 2} if name.startswith("delayed") else None
        task = self.app.configure_task("work", lock="lock" if name.startswith("locked") else None, schedule_in=delay)
        return int(await task.defer_async(name=name))

    async def _state(self, job_id: int) -> str:
        await self.app.open_async()
        return str((await self.app.job_manager.get_job_status_async(job_id)).value)

    async def close(self) -> None:
        await self.app.close_async()
