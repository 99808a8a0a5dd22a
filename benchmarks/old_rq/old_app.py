"""A job and a web server that enqueues it. This file runs on Python 2.7, so it has no annotations."""
# mypy: allow-untyped-defs

import time
from wsgiref.simple_server import make_server

from redis import Redis
from rq import Queue


def work():
    time.sleep(1)
    Redis("queue").incr("runs")


def submit(_, start_response):
    Queue(connection=Redis("queue")).enqueue("old_app.work")
    start_response("200 OK", [])
    return []


if __name__ == "__main__":
    make_server("", 8000, submit).serve_forever()
