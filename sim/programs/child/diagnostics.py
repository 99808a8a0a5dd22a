"""Builds error messages for a program under test. They name a line of the user's code, never of a library."""

import os
import sys
import traceback
from types import FrameType

from sim.programs.child.scheduler import scheduler
from sim.programs.child.unsupported import Unsupported

_LIBRARY_DIRS = {
    os.path.dirname(os.__file__),
    os.path.dirname(os.path.dirname(__file__)),
    *(path for path in sys.path if path.endswith(("site-packages", "dist-packages"))),
}


class BadEntryPoint(Exception):
    """The `module:name` given for the server or the client is not runnable. The message includes the location."""


def is_library_file(file: str) -> bool:
    """Whether a file belongs to the standard library, an installed package or the simulator."""
    return file.startswith("<") or any(file.startswith(directory + os.sep) for directory in _LIBRARY_DIRS)


def relative_to_cwd(file: str) -> str:
    """Return the path relative to the working directory, if the file is below it."""
    return file.removeprefix(os.getcwd() + os.sep)


def frame_location(frame: FrameType | None) -> str:
    """Return `file:line` of the innermost frame of user code on a stack, or "" if there is none."""
    while frame is not None and is_library_file(frame.f_code.co_filename):
        frame = frame.f_back
    return "" if frame is None else f"{relative_to_cwd(frame.f_code.co_filename)}:{frame.f_lineno}"


def error_location(error: BaseException) -> str:
    """Return `file:line` of the innermost frame of user code in the traceback, or "" if there is none."""
    frames = [(frame.filename, frame.lineno) for frame in traceback.extract_tb(error.__traceback__)]
    if isinstance(error, SyntaxError):
        frames.append((error.filename or "", error.lineno))
    return next((f"{relative_to_cwd(file)}:{line}" for file, line in reversed(frames) if not is_library_file(file)), "")


def format_error(error: BaseException) -> str:
    """Format an exception, with advice for a missing module."""
    if isinstance(error, (BadEntryPoint, Unsupported)):
        return str(error)
    text = f"{type(error).__name__}: {error}" if str(error) else type(error).__name__
    return f"{text}; install it, or put it beside the scenario" if isinstance(error, ModuleNotFoundError) else text


def abort_if_unsupported(error: BaseException | None) -> None:
    """Stop the run if `error` comes from a feature that is not simulated. A verdict would then be meaningless."""
    if isinstance(error, Unsupported):
        location = error_location(error)
        scheduler.simulator.abort_run(f"{location}: {error}" if location else str(error))
