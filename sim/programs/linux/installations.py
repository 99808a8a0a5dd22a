"""Finds a server that is installed in a folder of its own: by `make more-servers`, by conda, or from an archive."""

import os
import sys
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from sim.programs.linux.command import Command

_OF_THE_HOST = ("sh", "bash", "java")


class CannotRun(Exception):
    """A server recipe cannot build its command. The message says what is missing or wrong."""


def _more_servers() -> Path:
    return Path(os.environ.get("SEEDSTORM_MORE_SERVERS") or Path(__file__).parents[3] / ".more-servers").resolve()


def find_installation(given: str, server: str) -> Path | None:
    """Return the directory that the parameter `installation` names. Raise CannotRun if it does not exist.

    If `given` is empty, return the installation of `server` that `make more-servers` created, or None if there is no
    such installation.
    """
    places = [_more_servers(), *(map(Path, sys.path) if "/" in given else ())]  # those include the scenario's folder
    for place in places:
        if os.path.isdir(folder := place / os.path.expanduser(given or server)):
            return folder.resolve()
    if given:
        raise CannotRun(
            f"there is no installation {given!r}; expected a path, or what "
            "`make more-servers reported-servers findings-servers` gets"
        )
    return None


def installed_in(folder: Path, command: Command) -> Command:
    """Return the command with its programs taken from the `bin` or `sbin` of `folder`."""

    def locate(name: str) -> str:
        for path in (folder / "bin" / name, folder / "sbin" / name):
            if path.is_file():
                return str(path)
        if name not in _OF_THE_HOST:
            raise CannotRun(f"there is no bin/{name} in {folder}")
        return name

    def line(words: Sequence[str]) -> list[str]:
        return [*map(locate, words[:1]), *words[1:]]

    return replace(
        command,
        arguments=line(command.arguments),
        setup=line(command.setup),
        helpers=list(map(locate, command.helpers)),
        environment={"PATH": f"{folder}/bin:{folder}/sbin:/usr/local/bin:/usr/bin:/bin", **command.environment},
        mounts=[*command.mounts, str(folder)],
    )
