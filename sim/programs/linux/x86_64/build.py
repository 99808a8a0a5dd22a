"""Compiles the C parts. A wheel has them built; a checkout builds them on first use, into the user's cache.

The build hook runs this file before any dependency is installed, so it may import only the standard library and `host`.
"""

import hashlib
import os
import platform
import shutil
import subprocess
import sys
import tempfile
from functools import cache
from pathlib import Path

from sim.programs.host import Unavailable, cache_folder

_SOURCES = Path(__file__).parent
_OPTIONS = {
    "launcher": ["launcher.c"],
    "tracer.so": ["-shared", "-fPIC", "tracer.c"],
    "vdso.so": [
        "-shared", "-fPIC", "-nostdlib", "-fno-stack-protector", "-s", "-T", "vdso.lds",
        "-Wl,--hash-style=both,--build-id=none,-soname,linux-vdso.so.1", "vdso.c",
    ],
}  # fmt: skip


@cache
def built_parts() -> Path:
    """Return the folder that holds the compiled parts."""
    _check_platform()
    if (_SOURCES / "built").is_dir():
        return _SOURCES / "built"
    sources = b"".join(file.read_bytes() for file in sorted([*_SOURCES.glob("*.c"), *_SOURCES.glob("*.lds")]))
    folder = cache_folder() / f"x86_64-{hashlib.sha256(sources + repr(_OPTIONS).encode()).hexdigest()[:16]}"
    if not folder.is_dir():
        with tempfile.TemporaryDirectory(dir=folder.parent) as scratch:
            compile_parts(Path(scratch, "parts"))
            try:
                Path(scratch, "parts").rename(folder)
            except OSError:
                if not folder.is_dir():  # else another worker was faster
                    raise
    return folder


def compile_parts(folder: Path) -> None:
    _check_platform()
    compiler = shutil.which(os.environ.get("CC", "cc")) or shutil.which("gcc")
    if compiler is None:
        raise Unavailable("`command:` needs a C compiler once; install gcc, or name a compiler in CC")
    folder.mkdir()
    for name, options in _OPTIONS.items():
        command = [compiler, "-O2", "-Wall", "-o", str(folder / name), *options]
        done = subprocess.run(command, cwd=_SOURCES, capture_output=True, text=True, check=False)
        if done.returncode:
            reason = next((line for line in done.stderr.splitlines() if "error" in line), done.stderr.strip())
            raise Unavailable(f"{compiler} cannot build {name}: {reason}; install the C library's headers (libc6-dev)")


def _check_platform() -> None:
    if (sys.platform, platform.machine()) != ("linux", "x86_64"):
        raise Unavailable(
            f"`command:` needs Linux on x86-64, and this is {platform.system()} on {platform.machine()}; "
            "use such a machine, or `main:` for a Python program"
        )
