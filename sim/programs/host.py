"""What real programs need of the machine that runs the simulator: a cache folder, and an error for what is missing."""

import os
from pathlib import Path


class Unavailable(Exception):
    """A Linux program cannot run as a node here. The message says what to do."""


def cache_folder() -> Path:
    """Return the folder for what can be made again: the C parts, and the disk images of `setup`."""
    base = Path(os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache"))
    folder = base / "seedstorm"
    try:
        folder.mkdir(parents=True, exist_ok=True)
    except OSError as error:
        raise Unavailable(
            f"cannot create {folder}: {error.strerror}; set XDG_CACHE_HOME to a folder of yours"
        ) from None
    return folder
