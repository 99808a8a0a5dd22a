import promises
from taskiq import SimpleRetryMiddleware
from taskiq_redis import RedisStreamBroker

broker = RedisStreamBroker(promises.URL, idle_timeout=5000, unacknowledged_lock_timeout=5, consumer_id="0")
broker.add_middlewares(SimpleRetryMiddleware(default_retry_count=100))


async def work(name: str) -> None:
    await promises.work(name)


task = broker.register_task(work, "work", retry_on_error=True)


class Client(promises.Client):
    def __init__(self) -> None:
        self.broker = RedisStreamBroker(promises.URL)

    async def submit(self, name: str) -> None:
        await task.kicker().with_broker(self.broker).kiq(name)

    async def _state(self, _: None) -> str:
        return "waiting"  # the broker keeps no state of a job, and none fails a hundred times
