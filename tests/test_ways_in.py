"""The short guides work in an empty folder. The tutorial and the guide to containers have tests of their own."""

import re
from pathlib import Path

import pytest

from tests.programs.linux.running import needs_linux
from tests.tutorial import BLOCK, in_a_shell

DOCS = Path(__file__).parents[1] / "docs"


@pytest.mark.parametrize("page", ["histories.md", pytest.param("crash-testing.md", marks=needs_linux)])
def test_a_reader_finds_the_bug_and_mends_it(page, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    statuses = []
    for _, name, language, text in BLOCK.findall((DOCS / page).read_text()):
        if name:
            Path(name).write_text(text)
        elif language == "console":
            done = in_a_shell(" && ".join(re.findall(r"^\$ (.*)", text, flags=re.M)))
            statuses.append(done.returncode)
            for shown in re.split(r"^\$ .*|\.\.\.", text, flags=re.M):
                assert " ".join(shown.split()) in " ".join(done.stdout.split()), done.stdout + done.stderr
    assert statuses == [1, 0]
