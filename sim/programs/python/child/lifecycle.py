"""The main function of the process that runs a real program as one simulated node.

It sets up the node's clocks, host name and environment, runs the program, and reports the exit to the simulator.
"""

import asyncio
import atexit
import importlib
import importlib.machinery
import os
import sys
import threading
import traceback
from collections.abc import Iterable
from contextlib import suppress
from functools import partial
from types import FrameType
from typing import Any, NoReturn

from sim.programs.promises import operations
from sim.programs.promises.assertion_file import ASSERTION_ENVIRONMENT
from sim.programs.python.child import breakpoints, importing
from sim.programs.python.child.clients.client_runner import play_role
from sim.programs.python.child.clients.history_values import record_operation
from sim.programs.python.child.concurrency.scheduler import scheduler
from sim.programs.python.child.copying import CopyableConnection
from sim.programs.python.child.diagnostics import abort_if_unsupported, format_error
from sim.programs.python.child.entry_points import definition_location, load_entry_point, run_server
from sim.programs.python.child.environment import randomness, system
from sim.programs.python.child.fs import directories
from sim.programs.python.child.fs.files import flush_open_files
from sim.programs.python.child.host import _signal, posix
from sim.programs.python.child.ipc import NoConnection, SimulatorConnection
from sim.programs.python.child.locations import error_location, frame_location, is_library_file
from sim.programs.python.child.net import endpoints, resolver
from sim.programs.python.child.seal import seccomp

_LAZY_IMPORTS = (
    ("asyncio", "concurrent.futures.thread"),
    ("uvicorn", "uvicorn.protocols.http.auto"),
    ("uvicorn", "uvicorn.protocols.websockets.auto"),
    ("uvicorn", "uvicorn.lifespan.on"),
    ("anyio", "anyio._backends._asyncio"),
)
"""(library, module that it imports on first use). Preloading these modules saves every node's process an import."""


def run_child(fd: int) -> NoReturn:
    """Run until the simulator closes the socket `fd`. The first message on it describes the node and its program."""
    simulator = CopyableConnection(fd)
    scheduler.dispatch_event = endpoints.dispatch
    simulator.send((posix.getpid(), seccomp.install(may_fork=False)))
    startup: dict[str, Any] = simulator.receive()
    scheduler.now_ns, scheduler.boot_time_ns = startup["now"], startup["boot_time"]
    scheduler.unix_time_ns = startup["wall"]
    system.start_process(startup["pid"])
    directories.listing_key[0] = startup["listing_key"]
    resolver.configure(startup["name"], startup["hosts"])
    randomness.reseed(startup["entropy_key"])
    os.environ.clear()
    os.environ.update(startup["environment"])
    sys.argv = [startup["program"], *startup["arguments"]]
    operations.recorder = record_operation
    _signal.signal(_signal.SIGUSR1, partial(_report_busy_loop, simulator))
    if startup["role"] == "probe":  # this child only finds out which libraries to preload
        sys.breakpointhook = lambda *_, **__: None
        simulator.request(*_probe_imports(startup["entry_points"]))
    os.environ.update(ASSERTION_ENVIRONMENT)
    _install_exception_hooks()
    breakpoints.install()
    scheduler.simulator = simulator
    scheduler.preemptive = startup["preempt"] != "waits"
    scheduler.yields_after_send = startup["yields_after_send"]
    importing.install(preempt_lines=startup["preempt"] == "lines")
    scheduler.run(lambda: _run_program(startup), startup["scheduler_seed"])


def _run_program(startup: dict[str, Any]) -> None:
    code, message, location = 0, "", ""
    try:
        if startup["role"] == "server":
            run_server(startup["program"])
        else:
            play_role(startup)
    except SystemExit as stop:
        code = stop.code if isinstance(stop.code, int) else int(stop.code is not None)
        message = "" if stop.code is None or isinstance(stop.code, int) else str(stop.code)
        if message:
            scheduler.simulator.post("print", f"{message}\n".encode(errors="backslashreplace"))
    except BaseException as error:
        abort_if_unsupported(error)
        code, message, location = 1, format_error(error), error_location(error)
        with suppress(OSError, ValueError):  # the program may have closed it
            traceback.print_exc()
    threading._shutdown()  # type: ignore[attr-defined]  # joins the non-daemon threads
    atexit._run_exitfuncs()
    flush_open_files()
    # The simulator reports a server that exits before it ever blocks. That report needs a source location.
    if not code and not scheduler.has_waited:
        location = definition_location(startup["program"])
    scheduler.simulator.exit_process(code, message=message, location=location)


def _install_exception_hooks() -> None:
    """Stop the run when an unsupported feature ends a thread or an asyncio task."""
    thread_hook, loop_hook = threading.excepthook, asyncio.BaseEventLoop.default_exception_handler

    def on_thread_error(args: threading.ExceptHookArgs) -> None:
        abort_if_unsupported(args.exc_value)
        thread_hook(args)

    def on_loop_error(self: asyncio.BaseEventLoop, context: dict[str, Any]) -> None:
        abort_if_unsupported(context.get("exception"))
        loop_hook(self, context)

    threading.excepthook = on_thread_error
    asyncio.BaseEventLoop.default_exception_handler = on_loop_error  # type: ignore[method-assign]


def _report_busy_loop(simulator: SimulatorConnection, _: int, frame: FrameType | None) -> None:
    """Handle SIGUSR1, which the simulator sends to a program that never blocks: report the current line and exit."""
    buffered_calls, request = (), ("busy", frame_location(frame))
    simulator.send((buffered_calls, request))
    posix._exit(1)


def _probe_imports(entry_points: Iterable[str]) -> tuple[Any, ...]:
    """Import the program and report the library modules that it loads, or why the import failed."""
    try:
        for entry_point in entry_points:
            load_entry_point(entry_point)
        for name in [lazy for library, lazy in _LAZY_IMPORTS if library in sys.modules]:
            importlib.import_module(name)
    except BaseException as error:
        assert isinstance(scheduler.simulator, NoConnection)
        if not scheduler.simulator.needed_node:  # otherwise report the libraries loaded so far
            return ("exit", 1, format_error(error), error_location(error))
    user_packages = {entry_point.partition(":")[0].partition(".")[0] for entry_point in entry_points}
    modules = [(name, module) for name, module in sys.modules.items() if name.partition(".")[0] not in user_packages]
    return ("libraries", [name for name, module in modules if _comes_from_library(module)])


def _comes_from_library(module: Any) -> bool:
    spec: importlib.machinery.ModuleSpec | None = getattr(module, "__spec__", None)
    return spec is not None and (spec.origin in ("built-in", "frozen") or is_library_file(spec.origin or ""))
