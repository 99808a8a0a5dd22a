"""Writes scenarios/README.md, the index of the bundled scenarios: ``python -m docs.scenario_index``."""

import re
from collections.abc import Iterator
from itertools import groupby
from pathlib import Path

from sim.scenario.yaml_text import parse

FOLDER = Path(__file__).parents[1] / "scenarios"
PAGE = FOLDER / "README.md"
_HEAD = """<!-- Written by `python -m docs.scenario_index`. Change `about:` in the scenarios instead. -->

# Scenarios

Run one with `sim run scenarios/raft/calm.yaml`. That works in any folder once Seedstorm is installed.

| place | holds |
|---|---|
| `<model>/` | the model without planted bugs. A `swarm` draws a mix of faults for each seed |
| `<model>/mutants/` | scenarios that plant a bug or were written only to expose one, if the model has any |
| `known_bugs/` | bugs of models and of real libraries, each with a seed that shows it |
| `findings/` | [failures in servers and libraries](../docs/findings.md); those in `plain/` need no simulator |
| `servers/`, `services/`, `stores/`, `maelstrom/` | real programs as nodes |

The column *expects* is empty where a scenario must pass."""


def _row(file: Path) -> str:
    text = file.read_text("utf-8")
    data = parse(text, str(file)).data
    assert isinstance(data, dict), f"{file} is not a scenario"
    about = " ".join(str(data.get("about") or _opening(text)).split())
    expect = data.get("expect", "pass")
    expected = f"violates `{expect['violates']}`" if isinstance(expect, dict) else "" if expect == "pass" else expect
    about = re.sub(r"[|<*]", r"\\\g<0>", about)
    return f"| [{file.stem}]({file.relative_to(FOLDER).as_posix()}) | {about} | {expected} |"


def _opening(text: str) -> str:
    """Return the first two sentences of the comments, which follow the line for editors."""
    comments = " ".join(re.findall(r"(?m)^# (?!Source)(.*)", text)[1:])
    return " ".join(re.split(r"(?<=\.) (?=[A-Z])", comments)[:2])


def _sections() -> Iterator[str]:
    files = sorted(FOLDER.rglob("*.yaml"), key=lambda file: (file.parent.parts, file.stem))
    tops = dict.fromkeys(file.relative_to(FOLDER).parts[0] for file in files)
    yield " · ".join(f"[{top}](#{top})" for top in tops)
    for top in tops:
        yield f"## {top}"
        below = (file for file in files if file.is_relative_to(FOLDER / top))
        for folder, members in groupby(below, key=lambda file: file.parent.relative_to(FOLDER)):
            if len(folder.parts) > 1:
                yield f"{'#' * (1 + len(folder.parts))} {folder.as_posix()}"
            yield "\n".join(("| scenario | about | expects |", "|---|---|---|", *map(_row, members)))


def page() -> str:
    return "\n\n".join((_HEAD, *_sections())) + "\n"


if __name__ == "__main__":
    PAGE.write_text(page(), "utf-8")
