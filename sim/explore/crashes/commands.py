"""What the user asks of `sim crash`: three command lines, and how far to go."""

import os
import re
import shlex
import subprocess
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cache
from typing import Final

from sim.programs.linux.command import APP, Command, find_program
from sim.world.disk.promises import FileSystemName
from sim.world.quantities import show_exact_ns
from sim.world.units import SECOND

FAULTS: Final = ("kill", "power-cut", "recovery", "failing-fsync", "full-disk")
OUTPUT_FILE: Final = "/tmp/workload.out"
"""Where the check finds what the workload had printed. It is its standard input too."""
THREAD_ORDERS: Final = 12

_NEEDS_SHELL = re.compile(r"""[|&;<>()$`*?\n]|^\s*(\w+=|!|(cd|exit|exec|set|read|:)(\s|$))""")
_QUOTED = re.compile(r"""'[^']*'|"[^"$`\\]*\"""")
_WORD = re.compile(r"""(?<![^\s;&|(<`'"=])[\w.][\w./-]*""")
_SCRIPT_SUFFIXES = (".py", ".js", ".mjs", ".cjs", ".rb", ".php", ".lua", ".pl", ".sh", ".sql", ".jar")


class CrashTestError(Exception):
    """The test cannot run. The message is for the user."""


@dataclass(frozen=True)
class CrashTest:
    """The command lines run in /data, and see `folder` at /app. docs/reference/crashes.md has the fields."""

    workload: str
    check: str = ""
    setup: str = ""
    filesystem: FileSystemName = "ext4"
    faults: tuple[str, ...] = FAULTS
    states: int = 32
    seed: int = 1
    timeout_ns: int = 60 * SECOND
    environment: tuple[tuple[str, str], ...] = ()
    """Pairs of a name and a value."""
    mounts: tuple[str, ...] = ()
    folder: str = field(default_factory=os.getcwd)
    time_limit_s: float | None = None
    """After this much wall time, no further state is tried."""
    thread_orders: int = THREAD_ORDERS
    """How many schedules are tried if several threads of the workload write."""
    path: tuple[str, ...] = field(default_factory=lambda: tuple(os.get_exec_path()))
    """Where programs are looked for."""

    @property
    def program_folders(self) -> tuple[str, ...]:
        """`path`, with the Python behind each shim of pyenv, asdf or mise. A shim cannot run in the simulator."""
        return tuple(found for folder in self.path for found in (*_behind_shims(folder, self.folder), folder))

    def command(self, role: str) -> Command:
        """Return the `setup`, the `workload` or the `check`. A line is given to a shell only if it needs one."""
        line = self._with_folder_at(APP, role)
        try:
            words = shlex.split(line)
        except ValueError as error:
            raise CrashTestError(f"--{role}: {str(error).lower()} in {line!r}") from None
        if not words:
            raise CrashTestError(f"--{role}: expected a command, found {line!r}")
        helpers: list[str] = []
        if _NEEDS_SHELL.search(_QUOTED.sub("", line)):
            helpers = sorted({word for word in _WORD.findall(line) if "/" not in word and find_program(word)})
            words = ["sh", "-c", line]
        elif find_program(words[0], [self.folder]) is None:
            raise CrashTestError(f"--{role}: there is no executable {words[0]!r} on PATH or in this folder")
        environment = {"WORKLOAD_OUTPUT": OUTPUT_FILE, **dict(self.environment)}
        return Command(words, environment, mounts=self.mounts, supervisor="never", helpers=helpers)

    def command_line(self) -> str:
        """Return the `sim crash` command that runs this test in `folder`."""
        values = {
            "setup": self.setup, "workload": self.workload, "check": self.check, "filesystem": self.filesystem,
            "faults": self.faults, "states": self.states, "seed": self.seed, "thread_orders": self.thread_orders,
        }  # fmt: skip
        defaults = CrashTest("", folder=self.folder)
        options = [
            (name.replace("_", "-"), ",".join(value) if isinstance(value, tuple | list) else str(value))
            for name, value in values.items()
            if value != getattr(defaults, name)
        ]
        options += [("timeout", show_exact_ns(self.timeout_ns))] if self.timeout_ns != defaults.timeout_ns else []
        options += [*(("env", "=".join(pair)) for pair in self.environment), *(("mount", path) for path in self.mounts)]
        return shlex.join(["sim", "crash", *(word for name, value in options for word in (f"--{name}", value))])

    def on_host(self, role: str, output_file: str, folder: str = "") -> str:
        """Return a line for the user's shell that runs a command in any folder, or nothing if it was not given.

        `folder` is the path by which the line reaches the user's programs. By default that is absolute.
        """
        line = self._with_folder_at(shlex.quote(folder or self.folder), role)
        if not line:
            return ""
        variables = [*self.environment, *([("WORKLOAD_OUTPUT", output_file)] if "WORKLOAD_OUTPUT" in line else [])]
        exports = "".join(f"export {name}={shlex.quote(value)} && " for name, value in variables)
        return f"{exports}{f'({line})' if _NEEDS_SHELL.search(_QUOTED.sub('', line)) else line} < {output_file}"

    def _with_folder_at(self, place: str, role: str) -> str:
        """Give the user's programs and scripts their full paths. Any other name is one on the simulated disk."""

        def located(match: re.Match[str]) -> str:
            word = match[0]
            path = os.path.normpath(os.path.join(self.folder, word))
            is_program = "/" in word and os.access(path, os.X_OK)
            if not os.path.isfile(path) or not (is_program or word.endswith(_SCRIPT_SUFFIXES)):
                return word
            return place + path.removeprefix(self.folder) if path.startswith(self.folder + "/") else path

        return _WORD.sub(located, getattr(self, role))

    def scripts(self) -> list[str]:
        """Return the paths of the scripts in `folder` that the commands name, relative to it."""
        words = (word for role in ("setup", "workload", "check") for word in _WORD.findall(getattr(self, role)))
        named = dict.fromkeys(os.path.normpath(word) for word in words if word.endswith(_SCRIPT_SUFFIXES))
        return [name for name in named if os.path.isfile(os.path.join(self.folder, name))]


@cache
def _behind_shims(folder: str, cwd: str) -> tuple[str, ...]:
    """Return the folder of the Python that a folder of shims selects for `cwd`, or nothing."""
    if os.path.basename(folder) == "shims":
        with suppress(OSError, subprocess.SubprocessError):
            command = [os.path.join(folder, "python3"), "-c", "import sys; print(sys.executable)"]
            done = subprocess.run(command, cwd=cwd, capture_output=True, text=True, timeout=30, check=True)
            return (os.path.dirname(done.stdout.strip()),)
    return ()
