"""The page on protocols lists what there is to write with, no more and no less."""

import re
from dataclasses import fields
from pathlib import Path

import pytest

from sim import Actor, Model, run
from sim.deprecation import Renamed
from sim.scenario.loader import load_text
from sim.world.disk import Disk

PAGE = (Path(__file__).parents[1] / "docs" / "protocols.md").read_text()
ATTRIBUTES = {"name", "random", "clock"}
"""Of an actor, which has them from on_start on."""
OF_ENGINE = {
    "inodes",
    "used",
    "pending_syncs",
    "sync",
    "after",
    "crash",
    "record_steps",
    "confirm",
    "confirm_all",
    "open",
    "read_open",
    "truncate_open",
    "write_open",
    "link",
    "exchange",
    "rename_tree",
}
"""Of a disk: what faults, real programs and the engine ask of it."""


def public(kind: type) -> set[str]:
    return {name for name, member in vars(kind).items() if not name.startswith("_") and not isinstance(member, Renamed)}


def listed(heading: str) -> set[str]:
    """The names in the first column of a table."""
    table = PAGE.partition(f"| {heading} |")[2].partition("\n\n")[0]
    return {name for row in table.splitlines()[2:] for name in re.findall(r"`(\w+)`", row.split("|")[1])}


@pytest.mark.parametrize(
    ("heading", "names"),
    [
        ("`Actor` member", public(Actor) | ATTRIBUTES),
        ("`Disk` method", public(Disk) - OF_ENGINE),
        ("`Model` field", {one.name for one in fields(Model) if not one.name.startswith("_")}),
    ],
)
def test_each_table_has_every_name_and_no_other(heading: str, names: set[str]) -> None:
    assert listed(heading) == names


PRELUDE = """
from functools import partial
from sim import *
class Value(Message):
    value: str | None
"""
SERVER = """
class Server(Actor):
    def __init__(self, settings): self.settings = settings
    @on(Get)
    async def get(self, caller, request):
        await self.sleep(self.settings.service_time.draw(self.random))
        self.emit(Stored(request.key))
        return Value(None)
"""


def test_the_examples_make_a_model_that_fails_over(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    messages, *rest = (block for block in re.findall(r"```python\n(.*?)```", PAGE, re.DOTALL) if "class " in block)
    model = "MODEL = Model('m', '', build, Settings, verbs={'get': 0}, checks={'owner': lambda _: SingleOwner()})"
    (tmp_path / "page_model.py").write_text("\n".join([PRELUDE, messages, SERVER, *rest, model]))
    monkeypatch.syspath_prepend(tmp_path)
    loaded = load_text("version: 1\nname: x\nduration: 1s\nsystems: {s: {model: 'page_model:MODEL'}}\nworkload: {}")
    assert run(loaded).verdict == "pass"
    crashed = run(loaded.with_(faults=[{"at": "500ms", "crash": {"nodes": "n1"}}]))
    assert crashed.failed[0].detail.startswith("n1 and n2 both stored")
