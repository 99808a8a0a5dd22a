"""Starts worker processes on this machine, so that they ignore SIGINT and never outlive their parent."""

import multiprocessing
import os
import signal
import sys
import threading
from collections.abc import Iterator
from concurrent.futures import Executor, ProcessPoolExecutor
from contextlib import contextmanager, suppress


def start_worker() -> None:
    """Prepare a new worker process. The parent handles interrupts for all workers."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    parent = multiprocessing.parent_process()
    assert parent is not None, "a worker must have a parent process"

    def end_with_parent() -> None:
        parent.join()
        os._exit(1)

    threading.Thread(target=end_with_parent, daemon=True).start()


@contextmanager
def main_module_hidden() -> Iterator[None]:
    """Hide `__main__` from multiprocessing, so that workers do not execute the caller's script again."""
    main = sys.modules["__main__"]
    hidden: dict[str, object] = {name: vars(main)[name] for name in ("__file__", "__spec__") if name in vars(main)}
    for name in hidden:
        setattr(main, name, None)
    try:
        yield
    finally:
        vars(main).update(hidden)


@contextmanager
def optional_workers(count: int) -> Iterator[Executor | None]:
    """Provide a pool for short tasks that the caller could also do itself. Yield None if there can be no pool."""
    executor = None
    if count > 0 and not multiprocessing.current_process().daemon:
        with suppress(OSError, NotImplementedError):  # some sandboxes have no semaphores
            executor = ProcessPoolExecutor(count, multiprocessing.get_context("spawn"), start_worker)
    try:
        with main_module_hidden():
            yield executor
    finally:
        if executor is not None:
            executor.shutdown(cancel_futures=True)
