"""Compiles the tests that come with the installed Go, and says how to run each on a node."""

import os
import shutil
import subprocess
from pathlib import Path
from typing import NamedTuple

GO_PACKAGES = ("os", "net", "syscall", "time")
_TOO_LARGE = "^TestSplice$/./big"
"""These cases send 1 GiB each, which takes minutes here."""


class Suite(NamedTuple):
    """A program with many tests. Its commands are for a shell on a node, which sees the build folder at /app."""

    name: str
    list_command: str
    test_command: str
    """`{}` stands for the name of a test."""
    test_pattern: str
    """Finds the names in the output of `list_command`."""
    skip_pattern: str
    """Matches the output of a test that has skipped itself."""


def build_go(folder: Path) -> list[Suite]:
    """Compile the tests of the installed Go. They get a copy of their sources, and no compiler to call."""
    root = Path(subprocess.run(["go", "env", "GOROOT"], capture_output=True, text=True, check=True).stdout.strip())
    suites = []
    for package in GO_PACKAGES:
        command = ["go", "test", "-c", "-vet=off", "-trimpath", "-o", str(folder / f"{package}.test"), package]
        subprocess.run(command, env={**os.environ, "CGO_ENABLED": "0"}, check=True)
        start = f"cd /app/src/{package} && exec /app/{package}.test -test.short"
        run = f"{start} -test.v -test.run '^{{}}$' -test.skip '{_TOO_LARGE}'"
        suites.append(Suite(package, f"{start} -test.list ^Test", run, r"^Test\w+$", r"^--- SKIP"))
    for part in ("lib/time", "src/testdata", *(f"src/{package}" for package in GO_PACKAGES)):
        shutil.rmtree(folder / part, ignore_errors=True)
        shutil.copytree(root / part, folder / part, symlinks=True)
    return suites
