"""Provides the bytecode of the host's Python modules to a node, which cannot write `__pycache__` itself.

Without it, a program would compile its modules at every start, and its calls would depend on which of them the host
happens to have imported. Only the version of Python that runs the simulator is served.
"""

import hashlib
import os
import py_compile
import struct
import sys
import warnings
from contextlib import suppress
from importlib.util import MAGIC_NUMBER
from posix import stat  # during a run, the functions of `os` are wrapped by the guard
from typing import Final

from sim.programs.host import cache_folder

SUFFIX: Final = f".{sys.implementation.cache_tag}.pyc"


def bytecode_of(source: str, on_node: str, beside: str | None) -> str | None:
    """Return the host's path of current bytecode, or None if `source` does not compile.

    `beside` is the file in the host's own `__pycache__`, and `on_node` the path at which the node sees the source.
    """
    try:
        info = stat(source)
        header = MAGIC_NUMBER + struct.pack("<III", 0, int(info.st_mtime) & 0xFFFFFFFF, info.st_size & 0xFFFFFFFF)
        if beside is not None:
            with suppress(OSError), open(beside, "rb") as file:
                # Bytecode that was compiled under another path has another size than what is compiled here.
                if file.read(len(header)) == header and os.fsencode(on_node) in file.read():
                    return beside
        module = hashlib.sha256(os.fsencode(f"{source}\0{on_node}\0{MAGIC_NUMBER.hex()}")).hexdigest()[:24]
        cached = cache_folder() / "bytecode" / module / f"{info.st_mtime_ns}-{info.st_size}.pyc"
        if not cached.exists():
            for outdated in set(cached.parent.glob("*.pyc")) - {cached}:
                outdated.unlink(missing_ok=True)
            with warnings.catch_warnings(action="ignore"):
                mode = py_compile.PycInvalidationMode.TIMESTAMP
                py_compile.compile(source, str(cached), on_node, doraise=True, optimize=0, invalidation_mode=mode)
    except (OSError, py_compile.PyCompileError):
        return None
    return str(cached)
