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
    """A test of readiness, repeated until it passes: a URL that answers a GET with 2xx or 3xx, or a command.

    `after` is ready without a test: when the program has started, or listens on any port. Without an `interval_ns`,
    the pauses begin short and grow.
    """

    http: str = ""
    command: Sequence[str] = ()
    after: Literal["", "start", "listen"] = ""
    interval_ns: int = 0
    timeout_ns: int = 10 * SECOND


class Bind(NamedTuple):
    """The first content of `target`: the host's file or folder `source`, or a `text`. The host is never changed.

    `from_job`, as `SYSTEM:PATH`, takes it from a folder that a job's container has left instead.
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
    """Each empty field, and an `entrypoint` of None, leaves the choice to the image."""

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
    """Read `SIGQUIT`, `quit`, `3` or `SIGRTMIN+3`. Raise ValueError."""
    base, _, offset = name.upper().removeprefix("SIG").partition("+")
    number = int(base) if base.isdecimal() else signal.Signals.__members__.get(f"SIG{base}", 0)
    if not (number and (offset or "0").isdecimal() and number + int(offset or 0) < signal.NSIG):
        raise ValueError(f"expected a signal such as SIGTERM, found {name!r}")
    return number + int(offset or 0)
