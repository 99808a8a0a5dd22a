"""Replaces system information and the standard streams for a program that runs in the simulator.

It also rejects subprocesses and the modules that cannot be simulated.
"""

import _multiprocessing  # type: ignore[import-not-found]
import io
import os
import sys
import time
from collections.abc import Sequence
from types import ModuleType
from typing import Any

from sim.programs.child.fd_calls import sync_file
from sim.programs.child.files import Directory
from sim.programs.child.resolver import gethostname
from sim.programs.child.scheduler import scheduler
from sim.programs.child.unsupported import (
    UnsupportedAttribute,
    UnsupportedModule,
    raise_unsupported,
    unsupported_function,
)

_ONE_PROCESS_ADVICE = "a node is one process; add the other program under `systems` in the scenario"
_PROCESS_FUNCTIONS = (
    "fork", "forkpty", "system", "popen", "posix_spawn", "posix_spawnp",
    "execv", "execve", "execvp", "execvpe", "execl", "execle", "execlp", "execlpe",
    "spawnv", "spawnve", "spawnvp", "spawnvpe", "spawnl", "spawnle", "spawnlp", "spawnlpe",
)  # fmt: skip

_ARCHITECTURE = os.uname().machine

UNSUPPORTED_MODULES = {
    "uvloop": "its event loop waits in C; use asyncio's default loop",
    "gevent": "its monkey-patching conflicts with the simulator's; use threads",
    "eventlet": "its monkey-patching conflicts with the simulator's; use threads",
    "grpc": "grpcio opens its sockets in C; use grpclib",
    "zmq": "pyzmq opens its sockets in C; use Python's sockets",
    "psycopg2": "it opens its sockets in C; use pg8000",
    "pycurl": "it opens its sockets in C; use httpx or requests",
    "lmdb": "it writes its files in C; use sqlite3 or plain files",
    "rocksdb": "it writes its files in C; use sqlite3 or plain files",
}
"""Module -> why it cannot be simulated, and an alternative."""


class _TextOutput:
    """Replaces `sys.stdout` and `sys.stderr`. It sends the text to the simulator."""

    encoding, errors, newlines = "utf-8", "strict", None
    closed = False

    def __init__(self, fd: int) -> None:
        self._fd = fd
        self.name = f"<{'stdout' if fd == 1 else 'stderr'}>"
        self.mode = "w"
        self.buffer = _BinaryOutput(self)

    def write(self, text: str) -> int:
        scheduler.simulator.post("print", text)
        return len(text)

    def writelines(self, lines: Any) -> None:
        self.write("".join(lines))

    def flush(self) -> None: ...
    def close(self) -> None: ...
    def reconfigure(self, **_: Any) -> None: ...

    def fileno(self) -> int:
        return self._fd

    def isatty(self) -> bool:
        return False

    def writable(self) -> bool:
        return True

    def readable(self) -> bool:
        return False

    def seekable(self) -> bool:
        return False


class _BinaryOutput:
    """Replaces `sys.stdout.buffer`."""

    def __init__(self, text: _TextOutput) -> None:
        self._text = text

    def write(self, data: Any) -> int:
        return self._text.write(bytes(data).decode("utf-8", "replace"))

    def flush(self) -> None: ...


class _ImportBlocker:
    """A meta path finder that fails the import of UNSUPPORTED_MODULES."""

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> None:  # noqa: ARG002
        reason = UNSUPPORTED_MODULES.get(name)
        if reason is not None:
            raise UnsupportedModule(f"the module {name} is not simulated: {reason}", name=name)


def standard_streams() -> tuple[Any, Any, Any]:
    """Return (stdin, stdout, stderr). Standard input is empty."""
    return io.StringIO(), _TextOutput(fd=1), _TextOutput(fd=2)


def _exit_now(code: int) -> None:
    scheduler.simulator.exit_process(code)


def _uname() -> os.uname_result:
    return os.uname_result(("Linux", gethostname(), "6.1.0", "#1 SMP", _ARCHITECTURE))


def _times() -> os.times_result:
    """Report the simulated uptime as CPU time, because computation takes no simulated time."""
    uptime = time.monotonic()
    return os.times_result((uptime, 0.0, 0.0, 0.0, uptime))


def _sync() -> None:
    scheduler.simulator.post("sync files")
    sync_file(Directory("/"))  # returns when all earlier syncs have completed


def _patch_sqlite() -> None:
    import sqlite3

    from sim.programs.child import sqlite_vfs

    if sqlite_vfs.install():
        return
    real = sqlite3.connect

    def connect(database: Any, *args: Any, **kwargs: Any) -> Any:
        if database not in (":memory:", b":memory:"):
            raise_unsupported(
                f"sqlite3.connect({database!r})",
                "this Python links SQLite statically; use a build that loads libsqlite3, as "
                'those of Linux distributions and python.org do, or use ":memory:"',
            )
        return real(database, *args, **kwargs)

    sqlite3.connect = sqlite3.dbapi2.connect = connect


def install() -> None:
    for name in _PROCESS_FUNCTIONS:
        vars(os).pop(name, None)
    vars(os)["__getattr__"] = _os_getattr
    replacements: dict[str, Any] = {
        "getppid": lambda: 1, "cpu_count": lambda: 4, "getlogin": lambda: "root",
        "getloadavg": lambda: (0.0, 0.0, 0.0), "sched_getaffinity": lambda _: {0, 1, 2, 3}, "_exit": _exit_now,
        "process_cpu_count": lambda: 4, "times": _times, "uname": _uname, "sync": _sync,
    }  # fmt: skip
    for name, replacement in replacements.items():
        setattr(os, name, replacement)
    sys.meta_path.insert(0, _ImportBlocker())
    sys.modules["_posixsubprocess"] = _posixsubprocess_stub()
    _multiprocessing.SemLock = _SemLock


class _SemLock:
    """Rejects any use of `multiprocessing`, whose pools, queues and locks all begin by creating this semaphore."""

    SEM_VALUE_MAX = 2**31 - 1

    def __init__(self, *_: Any) -> None:
        raise_unsupported("multiprocessing", "a node is one process; use threads")


def _os_getattr(name: str) -> Any:
    """Raise an AttributeError that explains why `os.fork` and similar functions are missing."""
    if name in _PROCESS_FUNCTIONS:
        raise UnsupportedAttribute(f"os.{name}() is not simulated: {_ONE_PROCESS_ADVICE}", name=name, obj=os)
    raise AttributeError(f"module 'os' has no attribute {name!r}", name=name, obj=os)


def _posixsubprocess_stub() -> ModuleType:
    """Build a stub that lets `subprocess` be imported, but fails when a process is started."""
    module = ModuleType("_posixsubprocess")
    module.fork_exec = unsupported_function("subprocess.Popen", _ONE_PROCESS_ADVICE)  # type: ignore[attr-defined]
    return module


def patch_sqlite_and_tls() -> None:
    """Patch `sqlite3` and `ssl`. They must be imported after all other replacements are installed."""
    _patch_sqlite()
    _patch_tls()


def _patch_tls() -> None:
    import ssl

    from sim.programs.child import tls

    if tls.install():
        return
    replacement = unsupported_function(
        "TLS", "this Python links OpenSSL statically; use a build that loads libcrypto, or use plain TCP"
    )
    ssl.SSLContext.wrap_socket = ssl.SSLContext.wrap_bio = replacement  # type: ignore[method-assign]
