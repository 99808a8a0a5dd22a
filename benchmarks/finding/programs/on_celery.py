import os
from typing import Any

import job_promises
from celery import Celery

app = Celery(broker="redis://redis")
if "TIMEOUT_S" in os.environ:
    app.conf.broker_transport_options = {"socket_timeout": int(os.environ["TIMEOUT_S"])}
work = app.task(name="work")(job_promises.work)


class Client(job_promises.Client):
    def submit(self, name: str) -> None:
        work.delay(name)

    def verify(self, history: Any) -> None:
        """By default Celery may lose the tasks of a worker that dies. But it must take new ones."""
        for _ in range(len(history.unknown()) + 5):  # a connection that is dead may still swallow one
            self.submit("last")
        self._await({"last"})
