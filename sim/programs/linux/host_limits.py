"""The settings of a host that can still show in a run, because the real kernel provides the programs' memory."""

import resource
from collections.abc import Sequence
from contextlib import suppress
from functools import cache
from pathlib import Path

_NEVER_OVERCOMMIT = b"2"


@cache
def host_limits() -> Sequence[tuple[str, str]]:
    """Return a subject and a note for each such setting."""
    settings = [
        f"`ulimit -{flag}`"
        for flag, limit in (("v", resource.RLIMIT_AS), ("d", resource.RLIMIT_DATA))
        if resource.getrlimit(limit)[0] != resource.RLIM_INFINITY
    ]
    with suppress(OSError):
        if Path("/proc/sys/vm/overcommit_memory").read_bytes().strip() == _NEVER_OVERCOMMIT:
            settings.append("vm.overcommit_memory = 2")
    effect = "so a large allocation may fail here and succeed on another host"
    return [(setting, f"this host limits memory with {setting}, {effect}") for setting in settings]
