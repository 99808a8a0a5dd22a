"""The section of docs/mutation.md about generated changes shows what its reader sees."""

import re
import sys
from pathlib import Path

import pytest

from tests.explore.mutation.guide import PAGE, section, walked

_SECONDS = re.compile(r" *\d+\.\d\d?s?\b")


def test_the_page_finds_an_unguarded_line_and_the_check_that_guards_it(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sys, "path", [*sys.path])
    text = section(PAGE.read_text())
    assert "put:answer-before-save:1" in text
    assert "stored-before-answer        1" in text
    assert _SECONDS.sub("", walked(text, tmp_path)) == _SECONDS.sub("", text)
