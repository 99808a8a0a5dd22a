"""Reads recorded requests from a HAR file, a `.http` file or curl lines.

In all three, `{{name}}` then stands for a value that an earlier reply gives. Whatever could change a request is either
read as the original tool reads it, or refused, or named in the recording's note.
"""

import os
import re
from collections.abc import Sequence
from pathlib import Path
from typing import Final

from sim.recorded.files.har import read_har
from sim.recorded.files.http_file import read_http
from sim.recorded.files.messages import LOCAL_HOSTS, VARIABLE, BadRecording, Recording, Reply, Request
from sim.recorded.files.script import read_script
from sim.recorded.files.source import Source, read_text

__all__ = ["LOCAL_HOSTS", "REQUESTS_MAX", "VARIABLE", "BadRecording", "Recording", "Reply", "Request", "read_recording"]

REQUESTS_MAX: Final = 200


def read_recording(name: str, folders: Sequence[str]) -> Recording:
    """Read the file of this name in one of the folders. Raise BadRecording."""
    path = next(filter(os.path.isfile, (os.path.join(folder, name) for folder in folders)), "")
    if not path:
        raise BadRecording(f"there is no file {name!r} beside the scenario")
    text, source = read_text(Path(path), name), Source(name, Path(path).parent)
    if re.match(r"\s*{(?!{)", text):
        read_har(text, source)
    elif _is_script(text, name):
        read_script(text, source)
    else:
        read_http(text, source)
    note = "; ".join(source.notes)
    if not 1 <= len(source.requests) <= REQUESTS_MAX:
        found = f"{len(source.requests):,} ({note})" if note else f"{len(source.requests):,}"
        raise BadRecording(f"{name}: expected 1 to {REQUESTS_MAX} requests, found {found}")
    return Recording(path, source.requests, note, source.included)


def _is_script(text: str, name: str) -> bool:
    """A `.http` file can also contain curl commands, so its name and its first line decide."""
    first = re.search(r"(?m)^[ \t]*(?!#|//)(\S.*)", text)
    if first is None or name.lower().endswith((".http", ".rest")):
        return False
    is_http = re.match(r"@[\w.-]+\s*=|(?:[A-Z]+\s+)?(?:https?://|/|{{)|< ", first[1])
    return not is_http and re.search(r"\bcurl\b", text) is not None
