from datetime import UTC, datetime, timedelta

import promises
from docket import ConcurrencyLimit, Docket, Retry

RETRY, LIMIT = Retry(attempts=100, delay=timedelta(seconds=1)), ConcurrencyLimit(max_concurrent=1)


async def work(name: str, _retry: Retry = RETRY) -> None:
    await promises.work(name)


async def work_alone(name: str, _retry: Retry = RETRY, _limit: ConcurrencyLimit = LIMIT) -> None:
    await promises.work(name)


tasks = [work, work_alone]


class Client(promises.Client):
    async def submit(self, name: str) -> str:
        when = datetime.now(UTC) + timedelta(seconds=2) if name.startswith("delayed") else None
        async with Docket(url=promises.URL) as docket:
            await docket.add(work_alone if name.startswith("locked") else work, when, key=name)(name)
        return name

    async def _state(self, job_id: str) -> str:
        async with Docket(url=promises.URL) as docket:
            docket.register_collection("on_docket:tasks")
            execution = await docket.get_execution(job_id)
            return str(execution.state.value) if execution else "gone"
