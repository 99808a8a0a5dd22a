"""Lists the stacks of the program's threads and asyncio tasks, for the debugger."""

import gc
import os
import sys
from collections.abc import Iterable
from types import FrameType
from typing import Any

_OWN_FILES = os.path.dirname(os.path.dirname(__file__))


def stacks_of(threads: Iterable[Any]) -> list[tuple[str, str, list[tuple[str, str, int]]]]:
    """Return the name, the state and the frames of each, innermost first."""
    found = []
    for thread in threads:
        frames, frame = [], thread.greenlet.gr_frame or (sys._getframe() if thread.greenlet else None)
        while frame is not None:
            frames.append(frame)
            frame = frame.f_back
        state = (
            "waits" + (", without a timeout" if thread.deadline is None else "")
            if thread.blocked
            else "is ready to run"
        )
        found.append((str(thread.ident), state, _places(frames)))
    task_class = getattr(sys.modules.get("asyncio"), "Task", ())
    for task in gc.get_objects():
        if issubclass(type(task), task_class) and not task.done():
            frames, coroutine = [], task.get_coro()
            while getattr(coroutine, "cr_frame", None) is not None:
                frames.append(coroutine.cr_frame)
                coroutine = coroutine.cr_await
            found.append((f"task {task.get_name()}", "waits", _places(frames[::-1])))
    return found


def _places(frames: list[FrameType]) -> list[tuple[str, str, int]]:
    places = ((frame.f_code.co_name, frame.f_code.co_filename, frame.f_lineno) for frame in frames)
    return [place for place in places if not place[1].startswith(_OWN_FILES)]
