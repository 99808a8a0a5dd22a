"""Replaces system information and the standard streams for a program that runs in the simulator.

It also rejects subprocesses and the modules that cannot be simulated.
"""

import _multiprocessing  # type: ignore[import-not-found]
import dis
import errno
import io
import os
import platform
import re
import resource
import signal
import sys
import time
from collections.abc import Sequence
from types import ModuleType
from typing import Any

from sim.programs.python.child.concurrency.scheduler import SECOND, scheduler
from sim.programs.python.child.environment.clocks import cpu_time_ns
from sim.programs.python.child.fs import descriptors
from sim.programs.python.child.fs.paths import generated_files
from sim.programs.python.child.host import posix
from sim.programs.python.child.net.resolver import gethostname
from sim.programs.python.child.seal.replacing import replace
from sim.programs.python.child.seal.unsupported import (
    USE_COMMAND,
    UnsupportedAttribute,
    UnsupportedModule,
    raise_unsupported,
    report_refusal,
    unsupported_function,
)

_ONE_PROCESS_ADVICE = f"a node is one process; add the other program under `systems`, or {USE_COMMAND}"
_PROCESS_FUNCTIONS = (
    "fork", "forkpty", "system", "popen", "posix_spawn", "posix_spawnp",
    "execv", "execve", "execvp", "execvpe", "execl", "execle", "execlp", "execlpe",
    "spawnv", "spawnve", "spawnvp", "spawnvpe", "spawnl", "spawnle", "spawnlp", "spawnlpe",
)  # fmt: skip

_ARCHITECTURE = os.uname().machine
_CPUS = 4
_TICKS_PER_SECOND = 100
_pid = [100]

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


class _ImportBlocker:
    """A meta path finder that fails the import of UNSUPPORTED_MODULES."""

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> None:  # noqa: ARG002
        if name == "_queue":  # its SimpleQueue waits for a real lock; `queue` has a Python version
            raise ModuleNotFoundError(f"No module named {name!r}", name=name)
        reason = UNSUPPORTED_MODULES.get(name)
        if reason is not None:
            raise UnsupportedModule(f"the module {name} is not simulated: {reason}, or {USE_COMMAND}", name=name)


def _open_standard_streams() -> None:
    """Open descriptors 0 to 2. Standard input is empty, and output is unbuffered as with `python -u`."""
    os.open(os.devnull, os.O_RDONLY)
    sys.stdin = sys.__stdin__ = open(0, encoding="utf-8", closefd=False)  # type: ignore[misc]  # noqa: SIM115
    for name in ("stdout", "stderr"):
        raw = io.FileIO(descriptors.allocate_fd(descriptors.Console()), "w", closefd=False)
        raw.name = f"<{name}>"
        stream = io.TextIOWrapper(raw, "utf-8", "backslashreplace", write_through=True)
        vars(stream)["mode"] = "w"
        vars(sys).update({name: stream, f"__{name}__": stream})
    descriptors.inheritable.update((0, 1, 2))


def start_process(pid: int) -> None:
    """Give a new process its identity."""
    _pid[0] = pid
    platform._uname_cache = None  # type: ignore[attr-defined]  # it holds the fork server's host name
    started = (scheduler.now_ns - scheduler.boot_time_ns) * _TICKS_PER_SECOND // SECOND
    fields = [pid, "(python)", "R", 1, pid, pid, *[0] * 13, 1, 0, started, *[0] * 30]  # see proc_pid_stat(5)
    for directory in ("self", pid):
        generated_files[f"/proc/{directory}/stat"] = " ".join(map(str, fields)).encode() + b"\n"


def _own_group(pid: int = 0) -> int:
    if pid not in (0, _pid[0]):
        raise descriptors.os_error(errno.ESRCH)
    return _pid[0]


def _no_child(*_: int) -> None:
    raise descriptors.os_error(errno.ECHILD)


def _get_limit(kind: int) -> tuple[int, ...]:
    return tuple(descriptors.fd_limits) if kind == resource.RLIMIT_NOFILE else (resource.RLIM_INFINITY,) * 2


def _set_limit(kind: int, limits: tuple[int, int]) -> None:
    soft, hard = limits
    if kind == resource.RLIMIT_NOFILE:
        if not 0 <= soft <= hard <= 1 << 20:
            raise ValueError("current limit exceeds maximum limit")
        descriptors.fd_limits[:] = soft, hard
    elif kind != resource.RLIMIT_CORE and (soft, hard) != _get_limit(kind):  # there are no core dumps anyway
        raise_unsupported("resource.setrlimit() of anything but open files", USE_COMMAND)


def _sysconf(name: str | int) -> int:
    """Agree with the simulated `getrlimit` and `cpu_count`."""
    own = {"SC_OPEN_MAX": descriptors.fd_limits[0], "SC_CHILD_MAX": -1}
    own |= dict.fromkeys(("SC_NPROCESSORS_CONF", "SC_NPROCESSORS_ONLN"), _CPUS)
    return next((own[key] for key in own if name in (key, os.sysconf_names[key])), posix.sysconf(name))


def _usage(who: int) -> resource.struct_rusage:
    return resource.struct_rusage((0.0 if who == resource.RUSAGE_CHILDREN else cpu_time_ns() / SECOND, 0.0, *[0] * 14))


def _exit_now(code: int) -> None:
    scheduler.simulator.exit_process(code)


def _find_library(name: str) -> str | None:
    """Replace `ctypes.util.find_library`, which starts `ldconfig` to read the same file."""
    try:
        fd = posix.open("/etc/ld.so.cache", os.O_RDONLY)
    except OSError:
        return None
    cache = posix.read(fd, posix.fstat(fd).st_size)
    posix.close(fd)
    found = re.search(rb"/(lib%s\.so\.[\d.]+)\0" % re.escape(os.fsencode(name)), cache)
    return found[1].decode() if found else None


def _uname() -> os.uname_result:
    return os.uname_result(("Linux", gethostname(), "6.1.0", "#1 SMP", _ARCHITECTURE))


def _times() -> os.times_result:
    return os.times_result((cpu_time_ns() / SECOND, 0.0, 0.0, 0.0, time.monotonic()))


def _patch_sqlite() -> None:
    import sqlite3

    from sim.programs.python.child.fs import sqlite_threads, sqlite_vfs

    sqlite_threads.install()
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
    replace(os, dict.fromkeys(("getuid", "geteuid", "getgid", "getegid"), lambda: 0))
    replace(os, dict.fromkeys(("getpgrp", "getpgid", "getsid"), _own_group))
    replace(os, dict.fromkeys(("wait", "wait3", "wait4", "waitpid", "waitid"), _no_child))
    replace(os, {
        "getpid": lambda: _pid[0], "getppid": lambda: 1, "getlogin": lambda: "root", "getgroups": lambda: [0],
        "getresuid": lambda: (0, 0, 0), "getresgid": lambda: (0, 0, 0), "uname": _uname, "times": _times,
        "cpu_count": lambda: _CPUS, "process_cpu_count": lambda: _CPUS, "getloadavg": lambda: (0.0, 0.0, 0.0),
        "sched_getaffinity": lambda _: set(range(_CPUS)), "sched_yield": lambda: time.sleep(0), "_exit": _exit_now,
        "abort": lambda: scheduler.simulator.exit_process(-signal.SIGABRT, message="ended by SIGABRT"),
        "sysconf": _sysconf,
    })  # fmt: skip
    replace(resource, {"getrlimit": _get_limit, "setrlimit": _set_limit, "getrusage": _usage})
    platform._Processor.from_subprocess = lambda: ""  # type: ignore[attr-defined]  # it would run `uname -p`
    platform._syscmd_file = lambda _, default="": default  # type: ignore[attr-defined]  # it would run `file`
    _open_standard_streams()
    assert "_queue" not in sys.modules
    sys.meta_path.insert(0, _ImportBlocker())
    sys.modules["_posixsubprocess"] = _posixsubprocess_stub()
    _multiprocessing.SemLock = _SemLock
    import ctypes.util  # it imports `subprocess`, which must find the stub

    ctypes.util.find_library = _find_library


class _SemLock:
    """Rejects any use of `multiprocessing`, whose pools, queues and locks all begin by creating this semaphore."""

    SEM_VALUE_MAX = 2**31 - 1

    def __init__(self, *_: Any) -> None:
        raise_unsupported("multiprocessing", f"a node is one process; use threads, or {USE_COMMAND}")


def _os_getattr(name: str) -> Any:
    """Raise an AttributeError that explains why `os.fork` and similar functions are missing."""
    if name in _PROCESS_FUNCTIONS:
        caller = sys._getframe(1)
        if dis.opname[caller.f_code.co_code[caller.f_lasti]] in ("LOAD_ATTR", "LOAD_METHOD"):  # and not `hasattr`
            report_refusal(f"os.{name}()", _ONE_PROCESS_ADVICE)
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

    from sim.programs.python.child.net import tls

    if tls.install():
        return
    replacement = unsupported_function(
        "TLS", "this Python links OpenSSL statically; use a build that loads libcrypto, or use plain TCP"
    )
    ssl.SSLContext.wrap_socket = ssl.SSLContext.wrap_bio = replacement  # type: ignore[method-assign]
