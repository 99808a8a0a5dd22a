"""What `docker run` can change about an image, and the command line and sign of readiness that follow."""

import os
import signal
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final, Literal, NamedTuple

from sim.programs.containers.images import Config, Healthcheck
from sim.world.units import SECOND

_INTERVAL_MAX: Final = 5 * SECOND
"""Docker's own interval during a start period. A longer one would only let the simulated servers idle."""
_TIMEOUT: Final = 30 * SECOND


class Probe(NamedTuple):
    """A readiness probe, repeated until it succeeds: a URL that must answer a GET with 2xx or 3xx, or a command.

    With `after`, nothing is probed: the program is ready once it has started, or once it listens on any port. Without
    `interval_ns`, the delay between probes starts short and increases.
    """

    http: str = ""
    command: Sequence[str] = ()
    after: Literal["", "start", "listen"] = ""
    interval_ns: int = 0
    timeout_ns: int = 10 * SECOND


class Bind(NamedTuple):
    """The initial content of the container path `target`: the host file or directory `source`, or the given `text`.

    The host's files are never modified. Alternatively, `from_job` (written `SYSTEM:PATH`) takes the content from a
    directory that a container job has produced.
    """

    target: str
    source: str = ""
    text: str = ""
    read_only: bool = False
    owner: tuple[int, int] | None = None
    mode: int | None = None
    from_job: str = ""


@dataclass(frozen=True)
class ContainerOptions:
    """Overrides for a container image's settings.
    An empty field, or an `entrypoint` of None, keeps the image's value.
    """

    entrypoint: Sequence[str] | None = None
    user: str = ""
    workdir: str = ""
    hostname: str = ""
    binds: Sequence[Bind] = ()
    read_only: bool = False
    init: bool = False
    """Whether an init process has the pid 1, and not the program."""


def command_line(config: Config, entrypoint: Sequence[str] | None, command: Sequence[str]) -> tuple[str, ...]:
    """As in Docker, another entrypoint also drops the image's command."""
    if entrypoint is None:
        return (*(config.entrypoint or ()), *(command or config.cmd or ()))
    return (*entrypoint, *command) if any(entrypoint) else tuple(command)


def probe_of(check: Healthcheck | None, shell: Sequence[str] | None) -> Probe | None:
    if check is None or not check.test or check.test[0] == "NONE" or not check.test[1:]:
        return None
    shell = (shell or ("/bin/sh", "-c")) if check.test[0] == "CMD-SHELL" else ()
    interval_ns = min((check.start_interval if check.start_period else check.interval) or _INTERVAL_MAX, _INTERVAL_MAX)
    return Probe(command=(*shell, *check.test[1:]), interval_ns=interval_ns, timeout_ns=check.timeout or _TIMEOUT)


def usual_readiness(config: Config, entrypoint: Sequence[str] | None, command: Sequence[str]) -> Probe:
    """The image's health check and ports count only for its own server. A worker often runs from the same image."""
    own = config.cmd or ()
    has_only_options = not command or command[0].startswith("-") or (bool(own) and _has_prefix(command, own))
    if entrypoint is not None or not has_only_options:
        return Probe(after="start")
    listens = any(not port.endswith("/udp") for port in config.exposed_ports or ())
    return probe_of(config.healthcheck, config.shell) or Probe(after="listen" if listens else "start")


def _has_prefix(command: Sequence[str], prefix: Sequence[str]) -> bool:
    return [*map(os.path.basename, command[: len(prefix)])] == [*map(os.path.basename, prefix)]


def signal_number(name: str) -> int:
    """Parse a signal such as `SIGQUIT`, `quit`, `3` or `SIGRTMIN+3`. Raise ValueError if it is invalid."""
    base, _, offset = name.upper().removeprefix("SIG").partition("+")
    number = int(base) if base.isdecimal() else signal.Signals.__members__.get(f"SIG{base}", 0)
    if not (number and (offset or "0").isdecimal() and number + int(offset or 0) < signal.NSIG):
        raise ValueError(f"expected a signal such as SIGTERM, found {name!r}")
    return number + int(offset or 0)
