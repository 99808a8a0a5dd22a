"""Starts the processes in which simulated nodes run real programs. Each process is forked from a fork server.

A fork server is a Python interpreter that has already imported the program's libraries. It is reused across runs, so
starting a node costs only a fork. A process cannot change its hash seed, so there is one interpreter for each.
"""

import atexit
import ctypes
import importlib.util
import marshal
import os
import socket
import subprocess
import sys
from contextlib import closing, suppress
from pathlib import Path
from typing import Any

from sim.programs import cpu_affinity
from sim.programs.promises.assertion_file import ASSERTION_ENVIRONMENT
from sim.programs.python.channel import Channel, ProgramFailed

_SCRIPT = Path(__file__).parent / "child" / "fork_server.py"
_ADDR_NO_RANDOMIZE = 0x0040000
"""The personality(2) flag that turns off address randomisation, so that address-based hashes are reproducible.

If a container forbids the flag, the fork server runs without it.
"""

_MODULES_PER_MESSAGE = 500  # the names of a large SDK's modules do not fit into one

HASH_SEEDS = 3
"""The number of values of PYTHONHASHSEED among which processes differ."""

StartupInfo = dict[str, Any]
"""The first message to a child: its entry point, host name, environment, clocks and random seeds."""


class ForkServer:
    """Forks the processes of one program. `entry_points` are what its children run, as `module:name`."""

    def __init__(self, entry_points: tuple[str, ...], environment: dict[str, str]) -> None:
        if importlib.util.find_spec("greenlet") is None:
            raise ProgramFailed("real programs need the package greenlet: pip install 'seedstorm[programs]'")
        self._entry_points, self._environment = entry_points, environment
        self._path = [os.path.abspath(path) for path in sys.path]
        self._interpreters: dict[str, tuple[socket.socket, subprocess.Popen[bytes]]] = {}  # by hash seed
        self._preloaded: set[str] = set()
        self._libraries: list[str] | None = None

    def fork(self, startup: StartupInfo, hash_seed: int = 0) -> Channel:
        """Fork a child, which starts the program at once. A number in PYTHONHASHSEED overrides `hash_seed`."""
        return self._fork(self._control(startup, hash_seed), startup)

    def start_all_hash_seeds(self) -> None:
        for hash_seed in range(HASH_SEEDS if self._libraries else 0):
            self._control({}, hash_seed)

    def _control(self, startup: StartupInfo, hash_seed: int) -> socket.socket:
        given = self._environment.get("PYTHONHASHSEED", "")
        key = given if given.isdigit() else str(hash_seed)
        if key not in self._interpreters:
            control, child_end = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
            with child_end:
                self._interpreters[key] = control, _start(child_end, self._environment | {"PYTHONHASHSEED": key})
            control.send(marshal.dumps(self._path))
        control, _ = self._interpreters[key]
        if key not in self._preloaded:
            self._libraries = self._libraries or self._find_libraries(control, startup)
            for start in range(0, len(self._libraries), _MODULES_PER_MESSAGE):
                control.send(marshal.dumps(self._libraries[start : start + _MODULES_PER_MESSAGE]))
            self._preloaded.add(key)
        return control

    def _fork(self, control: socket.socket, startup: StartupInfo) -> Channel:
        parent_end, child_end = socket.socketpair()
        with child_end:
            try:
                socket.send_fds(control, [b"fork"], [child_end.fileno()])
            except OSError:
                parent_end.close()
                raise ProgramFailed(f"the fork server for {self._entry_points[0]} has exited") from None
        channel = Channel(parent_end)
        pid, channel.is_filtered = channel.receive()
        channel.adopt(pid)
        cpu_affinity.pin(channel.pid)
        channel.send(startup)
        return channel

    def _find_libraries(self, control: socket.socket, startup: StartupInfo) -> list[str]:
        """Import the program in a throwaway child, and return the libraries that it loads."""
        probe = self._fork(control, {**startup, "role": "probe", "entry_points": self._entry_points})
        with closing(probe):
            _, (kind, *payload) = probe.receive()  # ("libraries", names) or ("exit", status, message, location)
        if kind == "exit":
            _, message, location = payload
            raise ProgramFailed(f"{location}: {message}" if location else message)
        return list(payload[0])

    def close(self) -> None:
        """Shut the interpreters down and wait for them to exit."""
        for control, process in self._interpreters.values():
            control.close()
            with suppress(subprocess.TimeoutExpired):
                process.wait(5)


def _start(control: socket.socket, environment: dict[str, str]) -> "subprocess.Popen[bytes]":
    if sys.platform == "linux":  # each child takes three descriptors, and all must inherit the same limit
        import resource

        _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    fixed_environment = {
        "PATH": "/usr/bin:/bin",
        "LANG": "C.UTF-8",
        "TZ": "UTC",
        "HOME": "/root",
    }
    if "LD_LIBRARY_PATH" in os.environ:  # the interpreter may need it to start; programs do not see it
        fixed_environment["LD_LIBRARY_PATH"] = os.environ["LD_LIBRARY_PATH"]
    # For debugging, this environment variable shows the fork server's standard error.
    stderr = None if os.environ.get("SEEDSTORM_TEMPLATE_STDERR") else subprocess.DEVNULL
    personality = getattr(ctypes.CDLL(None), "personality", lambda _: -1)
    saved_flags = personality(0xFFFFFFFF)  # this argument reads the flags without changing them
    if saved_flags >= 0:
        personality(saved_flags | _ADDR_NO_RANDOMIZE)
    try:
        return subprocess.Popen(
            [sys.executable, "-S", str(_SCRIPT)],
            stdin=control.fileno(), stdout=subprocess.DEVNULL, stderr=stderr,
            env=fixed_environment | environment | ASSERTION_ENVIRONMENT,
        )  # fmt: skip
    finally:
        if saved_flags >= 0:
            personality(saved_flags)


_servers: dict[tuple[object, ...], ForkServer] = {}


def start_all_hash_seeds() -> None:
    """Start the interpreters that the copies of a snapshot may need. One that a copy starts would end with it."""
    for (pid, _, _, *place), server in _servers.items():
        if (pid, *place) == (os.getpid(), os.getcwd(), tuple(sys.path)):
            server.start_all_hash_seeds()


def inherit_fork_servers() -> None:
    """Let a forked simulator use the fork servers of its parent, which waits meanwhile."""
    _servers.update({(os.getpid(), *key[1:]): server for key, server in _servers.items() if key[0] == os.getppid()})


def get_fork_server(entry_points: tuple[str, ...], environment: dict[str, str]) -> ForkServer:
    """Return the fork server for these entry points and this environment, starting it on first use."""
    key = (os.getpid(), entry_points, tuple(sorted(environment.items())), os.getcwd(), tuple(sys.path))
    server = _servers.get(key)
    if server is None:
        server = _servers[key] = ForkServer(entry_points, environment)
        atexit.register(server.close)
    return server
