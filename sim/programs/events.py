"""Events that a node emits when it runs a real program. Checks and the trace receive them."""

import re
from typing import ClassVar

from sim.world.message import Event, Unsimulated


class Exited(Event):
    """The program exited with status `code`. `error` and `place` are the type and file:line of any exception."""

    code: int
    error: str
    place: str


class RefusedCall(Unsimulated):
    """A call of the program was refused, because the simulator does not provide it. The run's verdict is then unknown.

    Any node can emit this: ``self.emit(RefusedCall("os.mkfifo()", "app.py:12", "use a socket"), at_once=True)``.
    `place` and `advice` may be empty. The run's summary lists each distinct event once.
    """

    call: str
    place: str
    advice: str

    def describe(self) -> str:
        return ": ".join(part for part in (self.place, f"{self.call} is not simulated", self.advice) if part)

    def names(self) -> tuple[str, ...]:
        """`setsockopt(TCP_INQ)` is `TCP_INQ`, and `os.mkfifo()` is `os.mkfifo`. The whole text names it too."""
        constants = re.findall(r"\b[A-Z][A-Z0-9]*(?:_[A-Z0-9]+)+\b|\b[A-Z][A-Z0-9]{5,}\b", self.call)
        return (*constants[::-1], self.call.removesuffix("()"), self.call)


class RealFile(Event):
    """The program read a data file from the host's real working directory, so the run depends on that file."""

    name: str
    size: int


class Executed(Event):
    """A node has executed this binary for the first time."""

    path: str
    sha256: str


class Initialised(Event):
    """A container begins with the disk that an earlier first start has left. The digest covers all of that disk."""

    triggers_aim = False

    digest: str


class SystemCalls(Event):
    """The digest of all system calls of a node. It is recorded at the end of the run, for the fingerprint."""

    count: int
    digest: str


class SystemCall(Event):
    """One system call with its result, and the digest up to it. It is recorded only with the parameter `strace`."""

    triggers_aim = False

    line: str


class Stalled(Event):
    """The fault `stall` has stopped a thread. `place` is a system call, or the file offset of an atomic instruction."""

    triggers_aim = False

    thread: int
    function: str
    place: str
    duration_ns: int


class Intercepted(Event):
    """An `http` fault has acted on a request of `caller` to this node."""

    triggers_aim = False

    fault: str
    caller: str
    request: str
    action: str


class OutOfMemory(Event):
    """The fault `oom` has killed this process."""

    triggers_aim = False

    pid: int
    program: str


class Asserted(Event):
    """An assertion of an Antithesis SDK. `kind` is "always" or "sometimes". `holds` is None if it is only declared."""

    kind: str
    message: str
    holds: bool | None
    place: str
    details: str


class VerifyBegan(Event):
    """The run has begun to wait for `verify`, for at most `limit_ns`."""

    traced: ClassVar[bool] = False

    limit_ns: int


class VerifyStack(Event):
    """The lines of the user's code through which `verify` reached an assertion that failed, outermost first."""

    traced: ClassVar[bool] = False
    triggers_aim = False

    places: tuple[str, ...]


class Verified(Event):
    """A client's method `verify` has ended. `outcome` is "pass", "fail" or "error"."""

    outcome: str
    place: str
    text: str
    values: tuple[str, ...]


class CommandStarted(Event):
    """A test command has been started."""

    command: str


class CommandEnded(Event):
    """A test command is over. `kind` is its prefix, and `outcome` is "passed", "failed", "killed" or "unfinished".

    With `must_pass: after-faults`, the outcome is "excused" if the command has failed, but is going to run again.
    """

    command: str
    kind: str
    outcome: str
    detail: str


class CommandResults(Event):
    """What is known of a command's tests, just before its `CommandEnded`. `failures` holds (test, message).

    The counts and tests are those of its JUnit reports. `error` is the line of its output that names its last error.
    """

    traced: ClassVar[bool] = False
    triggers_aim = False

    executed: int
    skipped: int
    failures: tuple[tuple[str, str], ...]
    error: str
