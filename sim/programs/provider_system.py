"""Puts the stand-in for model providers on the nodes of a system, and reads its recorded replies."""

import base64
import json
import os
from collections.abc import Mapping, Sequence
from typing import Any

from sim.model import System
from sim.programs.model_builder import put
from sim.programs.provider.conversation import BadRequest, Json
from sim.programs.provider.replies import read_recorded

_MAIN = f"{__package__}.provider.server:main"


def read_recorded_replies(name: str, folders: Sequence[str]) -> tuple[str, list[Json]]:
    """Return the path and the parsed lines of a file of recorded replies.

    Raise ValueError if the file is missing or invalid.
    """
    path = next(filter(os.path.isfile, (os.path.join(folder, name) for folder in folders)), None)
    if path is None:
        raise ValueError(f"there is no file {name!r} beside the scenario")
    lines = []
    with open(path, "rb") as file:
        for number, text in enumerate(file, 1):
            try:
                if text.strip():
                    lines.append(line := json.loads(text))
                    read_recorded(line["request"], line["response"])
            except (ValueError, LookupError, TypeError, AttributeError, BadRequest) as error:
                found = f"no {error}" if isinstance(error, KeyError) else str(error)
                expected = 'expected {"request": ..., "response": ...} with the JSON bodies of a call without a stream'
                raise ValueError(f"{name}:{number}: {expected}; found {found}") from None
    if not lines:
        raise ValueError(f"{name} is empty; expected one recorded call on each line")
    return path, lines


def put_provider(system: System[Any], settings: Mapping[str, Any], client: str = "") -> None:
    """Run the simulated LLM provider on every server.

    `settings` are the parameters of `model: llm`, with durations in ns.
    """
    lines: list[Json] = []
    if settings["recorded"]:
        path, lines = read_recorded_replies(settings["recorded"], system.folders)
        system.inputs.append(lambda: [path])
    text = json.dumps({**settings, "recorded": lines}, default=str)
    put(system, _MAIN, client, arguments=[base64.b64encode(text.encode()).decode()], preempt="waits")  # no placeholders
