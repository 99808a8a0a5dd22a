"""Runs a client class in an ordinary Python under the simulated kernel. `linux/client.py` is the other end."""

import asyncio
import marshal
import os
import threading
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from sim.programs.promises import operations
from sim.programs.python.child.clients.client_runner import StepSource, play_role
from sim.programs.python.child.clients.history_values import record_operation
from sim.programs.python.child.concurrency.scheduler import scheduler
from sim.programs.python.child.diagnostics import format_error
from sim.programs.python.child.ipc import Connection
from sim.programs.python.child.locations import error_location

_FROM_SIMULATOR, _TO_SIMULATOR = 3, 4
_MARSHAL_VERSION = 2


class _Simulator(Connection, StepSource):
    def __init__(self) -> None:
        self._input = open(_FROM_SIMULATOR, "rb")  # noqa: SIM115 - it lives as long as the process

    def post(self, *call: Any) -> None:
        body = marshal.dumps(call, _MARSHAL_VERSION)
        os.write(_TO_SIMULATOR, len(body).to_bytes(4, "little") + body)

    def request(self, *call: Any) -> Any:
        self.post(*call)
        return self.receive()

    def receive(self) -> Any:
        return marshal.loads(self._input.read(int.from_bytes(self._input.read(4), "little")))

    def next(self) -> Any:
        self.post("next operation", 0)
        return self.receive()

    async def next_async(self, loop: asyncio.AbstractEventLoop) -> Any:
        self.post("next operation", 0)
        due = loop.create_future()
        loop.add_reader(_FROM_SIMULATOR, lambda: None if due.done() else due.set_result(self.receive()))
        return await due

    def run_for(self, timeout: float, function: Callable[[], None]) -> bool:
        thread = threading.Thread(target=function, daemon=True)
        thread.start()
        thread.join(timeout)
        return not thread.is_alive()


def main() -> None:
    scheduler.simulator = simulator = _Simulator()
    operations.recorder = record_operation
    task = simulator.receive()
    with suppress(OSError):  # a node has its own /tmp
        os.chdir(task["folder"])
    try:
        play_role(task, lambda: simulator)
    except Exception as error:  # those of operations are outcomes, so this comes from an import or a constructor
        simulator.abort_run(": ".join(filter(None, (error_location(error), format_error(error)))))
