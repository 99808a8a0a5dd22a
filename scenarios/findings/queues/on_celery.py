import promises
from celery import Celery
from redis import Redis

app = Celery(broker=promises.URL, backend=promises.URL)
app.conf.update(
    task_acks_late=True,
    task_reject_on_worker_lost=True,
    task_ignore_result=True,
    task_store_errors_even_if_ignored=True,
    redis_socket_timeout=5,
    broker_transport_options={
        "socket_timeout": 5,
        "visibility_timeout": 10,
        "unacked_mutex_expire": 10,
        "unacked_restore_throttle": 1,
    },
)
work = app.task(name="work", autoretry_for=(promises.FirstAttempt,), default_retry_delay=1)(promises.work_in_thread)


class Client(promises.Client):
    async def submit(self, name: str) -> str:
        if name.startswith("dependent"):
            return str((work.si(f"before-{name}") | work.si(name)).apply_async().id)
        return str(work.apply_async([name], countdown=2 if name.startswith("delayed") else None).id)

    async def _state(self, job_id: str) -> str:
        if app.backend.get_state(job_id) == "FAILURE":
            return "failed"
        with Redis.from_url(promises.URL) as store:
            messages = store.pipeline().lrange("celery", 0, -1).hvals("unacked").execute()
        return "stored" if job_id in str(messages) else "gone"
