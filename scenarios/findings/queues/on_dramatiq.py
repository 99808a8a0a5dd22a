import promises
from dramatiq import actor, set_broker
from dramatiq.brokers.redis import RedisBroker

broker = RedisBroker(url=promises.URL, heartbeat_timeout=10_000, maintenance_chance=200_000)
set_broker(broker)
work = actor(promises.work_in_thread, min_backoff=500, max_backoff=1000)


class Client(promises.Client):
    async def submit(self, name: str) -> str:
        if name.startswith("dependent"):
            (work.message(f"before-{name}") | work.message_with_options(args=(name,), pipe_ignore=True)).run()
        else:
            work.send_with_options(args=(name,), delay=2000 if name.startswith("delayed") else None)
        return name

    async def _state(self, job_id: str) -> str:
        for queue, state in (("default.XQ", "failed"), ("default.DQ", "delayed"), ("default", "stored")):
            if any(f'"{job_id}"'.encode() in message for message in broker.client.hvals(f"dramatiq:{queue}.msgs")):
                return state
        return "gone"
