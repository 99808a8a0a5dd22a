"""Names the line of source at a place in mapped code. Go's files have their own table; the others need `addr2line`.

The result depends on the tools of the host, so it is only shown, and decides nothing in a run.
"""

import os
import re
import struct
import subprocess
from contextlib import suppress
from mmap import MAP_PRIVATE, PROT_READ, mmap

from sim.programs.linux.calls import Errno
from sim.programs.linux.mapped_code import Location
from sim.programs.linux.unwinding import Frame
from sim.programs.linux.x86_64.binaries import Binary

_TOOL_TIMEOUT_S = 60
_LIBRARY_SOURCE = re.compile(r"/usr/(include|lib)/|/rustc/")


def frame_of(location: Location) -> Frame:
    """Return the function with its file and line, or else with the binary and the offset. Its node must be running."""
    file = location.mapping.file
    problems = (Errno, OSError, ValueError, LookupError, StopIteration, struct.error, subprocess.TimeoutExpired)
    if location.is_own and file.links:
        with suppress(*problems), file.mappable(stores=False) as fd, mmap(fd, 0, MAP_PRIVATE, PROT_READ) as data:
            if location.mapping.index.is_go(location.offset):
                source, line = Binary(data).go_line(location.offset)
                return Frame(location.function.rpartition("/")[2], os.path.basename(source), line)
            if frame := _from_debug_information(fd, Binary(data).address_of(location.offset)):
                return frame
    return Frame(location.function, location.mapping.name) if location.function else Frame(location.place)


def _from_debug_information(fd: int, address: int) -> Frame | None:
    """Of functions that were inlined into each other, return the innermost that is not of a standard library."""
    command = ["addr2line", "--functions", "--inlines", "--demangle", "--exe", f"/proc/self/fd/{fd}", hex(address)]
    environment = {**os.environ, "LC_ALL": "C", "DEBUGINFOD_URLS": ""}
    done = subprocess.run(
        command, capture_output=True, env=environment, pass_fds=[fd], timeout=_TOOL_TIMEOUT_S, check=False
    )
    lines = done.stdout.decode(errors="replace").splitlines()
    for function, place in zip(lines[::2], lines[1::2], strict=False):
        source, _, line = place.partition(" (")[0].rpartition(":")
        if line.isdigit() and int(line) and not _LIBRARY_SOURCE.match(source):
            name = re.sub(r"(?<=[\w>])\(.*|::h[0-9a-f]{16}$", "", function)
            return Frame(name, os.path.basename(source), int(line))
    return None
