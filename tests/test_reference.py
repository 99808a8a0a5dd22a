"""The reference, the JSON Schema and `sim list` describe every key."""

import json
import re
import subprocess
import sys
from collections.abc import Iterator

import pydantic
import pytest

from docs import generate
from sim.cli import main
from sim.model import find_model, model_names
from sim.scenario.jsonschema import schema
from sim.scenario.options import options_of
from tests.test_rooms import FACES


@pytest.mark.skipif(sys.version_info[:2] != (3, 11), reason="each version of Python prints signatures in its own way")
def test_the_committed_reference_is_the_generated_one() -> None:
    code = "import json; from docs.generate import pages; print(json.dumps(pages()))"  # other tests change classes
    pages = json.loads(subprocess.check_output([sys.executable, "-c", code], cwd=generate.FOLDER.parents[1]))
    texts = {file.name: file.read_text("utf-8") for file in generate.FOLDER.iterdir()}
    stale = [name for name, text in texts.items() if text.startswith(generate._HEAD) and text != pages.pop(name, None)]
    assert [*stale, *pages] == [], "make schema"


def test_the_reference_lists_what_models_may_import() -> None:
    assert set(generate.PUBLIC) == set(FACES)


def test_the_reference_lists_what_the_guides_import() -> None:
    guides = "\n".join(page.read_text("utf-8") for page in generate.FOLDER.parent.glob("*.md"))
    imports = re.findall(r"(?m)^from ((?:sim|reports)[\w.]*) import ([\w, ]+)$", guides)
    reference = (generate.FOLDER / "python.md").read_text("utf-8")
    sections = dict(re.findall(r"(?ms)^## `([\w.]+)`$(.*?)(?=^## |\Z)", reference))
    wanted = {(module, name) for module, names in imports for name in names.split(", ")}
    assert ("sim.strategies", "histories") in wanted
    assert [
        (module, name)
        for module, name in sorted(wanted)
        if f"`{name}`" not in sections.get(module, "") and f"{module}.{name}" not in sections
    ] == []


def undescribed(section: type[pydantic.BaseModel], path: str) -> Iterator[str]:
    for option in options_of(section):
        if not option.about:
            yield f"{path}.{option.key}"
        if option.nested is not None:
            yield from undescribed(option.nested, f"{path}.{option.key}")


def test_every_parameter_of_a_model_has_a_description() -> None:
    shipped = [model for model in map(find_model, model_names()) if model.build.__module__.startswith("models.")]
    assert {"raft", "program", "redis"} <= {model.name for model in shipped}
    assert [key for model in shipped for key in undescribed(model.parameters, model.name)] == []


def test_every_key_of_a_scenario_has_a_description_for_editors() -> None:
    whole = schema()
    sections = {"": whole, **whole["$defs"]}
    keys = [(name, key, value) for name, one in sections.items() for key, value in one.get("properties", {}).items()]
    assert len(keys) > 200
    assert [(name, key) for name, key, value in keys if not value.get("description")] == []


@pytest.mark.parametrize(
    ("category", "name", "row"),
    [
        ("faults", "link", "window The longest extra delay of a reordered message. Default: 10ms"),
        ("faults", "byzantine", "flood.copies The number of copies. Default: 20"),
        ("checks", "eventually", "progress Required."),
        ("models", "raft", "snapshot_every"),
    ],
)
def test_list_prints_one_entry_whole(category: str, name: str, row: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["list", f"--{category}", name]) == 0
    assert row in " ".join(capsys.readouterr().out.split())
    assert main(["list", f"--{category}", name[:-1]]) == 4
    assert f"did you mean {name!r}" in capsys.readouterr().err
