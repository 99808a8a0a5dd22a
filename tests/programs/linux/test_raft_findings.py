"""Each finding in a Raft library repeats, and its scenario passes without its faults."""

from pathlib import Path

import pytest

from sim import load
from tests.campaign import soak_only
from tests.programs.linux.running import needs_linux
from tests.programs.linux.test_servers import assert_as_expected

pytestmark = [needs_linux, soak_only]

FOLDER = Path(__file__).parents[3] / "scenarios" / "findings" / "raft"


@pytest.mark.parametrize("file", sorted(FOLDER.glob("*.yaml")), ids=lambda file: file.stem)
def test_a_finding_repeats_and_needs_its_faults(file: Path) -> None:
    if not (FOLDER / "build").exists():
        pytest.skip("`make findings-raft` builds the servers")
    assert_as_expected(load(file))
    assert_as_expected(load(file, ("faults=[]", "expect=pass")))
