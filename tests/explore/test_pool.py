"""The death of a worker never makes the caller of a pool wait for ever."""

import multiprocessing
import os
import threading
from collections.abc import Iterator
from concurrent.futures import BrokenExecutor, Future
from multiprocessing.connection import Connection

import pytest

from sim.explore.workers.pool import WorkerPool, open_pool

PATIENCE_S = 20


@pytest.fixture
def pool() -> Iterator[WorkerPool]:
    opened = open_pool("process:1")
    yield opened
    opened.close(wait=False)


def die_in_the_answer(size: int) -> bytes:
    """End the worker between two writes of its answer."""

    def send_a_part(connection: Connection, data: bytes) -> None:
        os.write(connection.fileno(), data[:100])
        os._exit(1)

    Connection._send = send_a_part  # type: ignore[attr-defined]
    return bytes(size)


def process_id(_: None) -> int:
    return os.getpid()


def is_daemon(_: None) -> bool:
    return multiprocessing.current_process().daemon


@pytest.mark.skipif(os.name == "nt", reason="a pipe carries whole messages here")
def test_a_worker_that_dies_in_the_middle_of_its_answer_fails_only_that_call(pool: WorkerPool) -> None:
    fatal, queued = pool.submit(die_in_the_answer, 100_000), pool.submit(abs, -1)
    assert isinstance(fatal.exception(PATIENCE_S), BrokenExecutor)
    pool.restart()
    assert queued.result(PATIENCE_S) == 1


@pytest.mark.skipif(os.name == "nt", reason="a pipe reports its end with an error here")
def test_the_death_of_an_idle_worker_fails_no_call(pool: WorkerPool) -> None:
    pid = pool.submit(process_id, None).result(PATIENCE_S)
    (worker,) = [child for child in multiprocessing.active_children() if child.pid == pid]
    worker.kill()
    worker.join()
    assert pool.submit(process_id, None).result(PATIENCE_S) != pid


def test_an_exception_in_a_call_reaches_the_caller_and_keeps_the_worker(pool: WorkerPool) -> None:
    assert isinstance(pool.submit(int, "x").exception(PATIENCE_S), ValueError)
    assert pool.submit(int, "1").result(PATIENCE_S) == 1


def test_a_worker_may_start_processes(pool: WorkerPool) -> None:
    assert not pool.submit(is_daemon, None).result(PATIENCE_S)


def test_a_call_that_a_restart_has_cancelled_is_retried() -> None:
    """`Executor.shutdown` cancels queued calls, and `concurrent.futures.wait` does not notice that."""
    cancelled, results = Future[int](), list[int | None]()
    cancelled.cancel()
    serial = open_pool("serial")
    caller = threading.Thread(target=lambda: results.append(serial.result_with_retries(cancelled, abs, -1)))
    caller.daemon = True
    caller.start()
    caller.join(PATIENCE_S)
    assert results == [1]
