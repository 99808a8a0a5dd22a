"""Lists the nondeterministic functions that simulated code (a model) must not call. `guard.py` blocks them.

For most modules, this file lists the allowed functions and blocks all others, so functions that Python adds later are
blocked too.
"""

import importlib
import os
import random
import secrets
import sys
import time
import uuid
from collections.abc import Callable, Iterator
from types import ModuleType
from typing import NamedTuple

# What error messages recommend in place of a blocked function. `self` is the model's actor.
CLOCK_ADVICE = "self.wall_time() or self.monotonic()"
RANDOM_ADVICE = "self.random, the actor's own stream"
SEED_ADVICE = "a seed of your own, or " + RANDOM_ADVICE
THREAD_ADVICE = "self.spawn(coroutine), which runs on simulated time"
FILE_ADVICE = "self.disk, the simulated disk; or read real files in the model's `build` function"
NETWORK_ADVICE = "self.send or self.call, over the simulated network"


class BlockedFunction(NamedTuple):
    """A blocked function: the attribute `name` of `owner`. Errors call it `label` and recommend `advice`.

    Some functions are deterministic when given a seed or a time. `seed_position` is the index of that argument, and a
    call that passes it is allowed.
    """

    owner: object
    name: str
    label: str
    advice: str
    seed_position: int | None = None


_TIME_ALLOWED = {"struct_time", "strptime", "get_clock_info", "clock_getres"}
_TIME_ARGUMENT = {"gmtime": 0, "asctime": 0, "strftime": 1}
"""Functions of `time` that read the clock only if no time is given."""

_OS_ALLOWED = {
    "fspath", "fsencode", "fsdecode", "strerror", "getenv", "getenvb", "get_exec_path", "cpu_count",
    "process_cpu_count", "sched_getaffinity", "sched_yield", "register_at_fork", "major", "minor", "makedev",
    "waitstatus_to_exitcode",
    "close", "closerange", "read", "readv", "write", "writev", "lseek", "fstat", "fsync", "isatty", "device_encoding",
    "get_terminal_size", "get_blocking", "get_inheritable", "fdopen",
}  # fmt: skip
"""Functions of `os` that are pure or act on a file that is already open. Opening a file is forbidden."""

_SOCKET_ALLOWED = {"htonl", "htons", "ntohl", "ntohs", "inet_aton", "inet_ntoa", "inet_ntop", "inet_pton", "close"}
_THREAD_STARTERS = ("threading.Thread.start", "_thread.start_new_thread", "_thread.start_joinable_thread")
_FILE_OPENERS = ("builtins.open", "io.open")


def blocked_functions() -> Iterator[BlockedFunction]:
    """Yield all blocked functions. Those of numpy are included only if numpy is already imported."""
    for name in _functions(time, lambda name: name not in _TIME_ALLOWED):
        advice = "await self.sleep(ns)" if name == "sleep" else CLOCK_ADVICE
        yield BlockedFunction(time, name, f"time.{name}", advice, _TIME_ARGUMENT.get(name))
    for name in _functions(random, random.__all__.__contains__):
        yield BlockedFunction(random, name, f"random.{name}", RANDOM_ADVICE)
    yield BlockedFunction(random, "SystemRandom", "random.SystemRandom", RANDOM_ADVICE)
    yield BlockedFunction(random.Random, "seed", "random.Random", SEED_ADVICE, seed_position=1)
    for name in _functions(secrets, lambda name: name != "compare_digest"):
        yield BlockedFunction(secrets, name, f"secrets.{name}", RANDOM_ADVICE)
    for name in _functions(uuid, lambda name: name == "getnode" or name.startswith("uuid")):
        if name not in ("uuid3", "uuid5"):
            yield BlockedFunction(uuid, name, f"uuid.{name}", RANDOM_ADVICE)
    # Names that start with W, such as WEXITSTATUS, only decode an exit status.
    for name in _functions(os, lambda name: name not in _OS_ALLOWED and not name.startswith("W")):
        advice = RANDOM_ADVICE if name in ("urandom", "getrandom") else THREAD_ADVICE if "fork" in name else FILE_ADVICE
        yield BlockedFunction(os, name, f"os.{name}", advice)
    yield from _by_dotted_name(_THREAD_STARTERS, THREAD_ADVICE)
    yield from _by_dotted_name(_FILE_OPENERS, FILE_ADVICE)
    socket = importlib.import_module("socket")  # import it now, in case a model imports it during the run
    for name in _functions(socket, lambda name: name not in _SOCKET_ALLOWED and not name.startswith("CMSG")):
        yield BlockedFunction(socket, name, f"socket.{name}", NETWORK_ADVICE)
    yield BlockedFunction(socket, "socket", "socket.socket", NETWORK_ADVICE)
    yield from _numpy_functions()


def _functions(module: ModuleType, wanted: Callable[[str], bool]) -> list[str]:
    """Return the public functions of a module, excluding classes."""
    return [
        name
        for name, value in list(vars(module).items())
        if name[0] != "_" and callable(value) and not isinstance(value, type) and wanted(name)
    ]


def _by_dotted_name(names: tuple[str, ...], advice: str) -> Iterator[BlockedFunction]:
    for label in names:
        module, *path = label.split(".")
        owner: object = importlib.import_module(module)
        for step in path[:-1]:
            owner = getattr(owner, step)
        if hasattr(owner, path[-1]):
            yield BlockedFunction(owner, path[-1], label, advice)


def _numpy_functions() -> Iterator[BlockedFunction]:
    """Yield the functions of numpy's global generator, and the generators that seed themselves."""
    if "numpy" not in sys.modules:
        return
    module = importlib.import_module("numpy.random")  # numpy imports this submodule lazily
    for name in _functions(module, lambda name: name in module.__all__ and name != "default_rng"):
        yield BlockedFunction(module, name, f"numpy.random.{name}", RANDOM_ADVICE)
    for name in ("default_rng", "RandomState", "SeedSequence", "MT19937", "PCG64", "PCG64DXSM", "Philox", "SFC64"):
        if hasattr(module, name):
            yield BlockedFunction(module, name, f"numpy.random.{name}", SEED_ADVICE, seed_position=0)
