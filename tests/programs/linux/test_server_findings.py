"""Each finding in a server repeats, and its scenario passes with the change that it names."""

from pathlib import Path

import pytest

from tests.campaign import soak_only
from tests.programs.linux.running import needs_linux
from tests.programs.linux.test_servers import assert_as_its_comments_say

pytestmark = [needs_linux, soak_only]

FOLDER = Path(__file__).parents[3] / "scenarios" / "findings" / "servers"


@pytest.mark.parametrize("name", sorted(path.stem for path in FOLDER.glob("*.yaml")))
def test_a_finding_repeats(name: str) -> None:
    if not (FOLDER / "build").exists():
        pytest.skip("`make findings-servers` gets the servers")
    assert_as_its_comments_say(FOLDER / f"{name}.yaml")
