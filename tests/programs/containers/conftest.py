import platform
import shutil
import sys
from pathlib import Path

import pytest

from sim.programs.containers.pins import PINS
from tests.programs.containers.building import require


@pytest.fixture(autouse=True)
def own_images(tmp_path, monkeypatch):
    """Names mean the images of the test's own layout, so no tool is asked for one."""
    if (sys.platform, platform.machine()) != ("linux", "x86_64") or not shutil.which("cc"):
        pytest.skip("`command:` needs Linux on x86-64 and a C compiler")
    monkeypatch.setenv("SEEDSTORM_IMAGES", str(tmp_path / "images"))
    yield
    PINS.clear()


@pytest.fixture
def debian(monkeypatch):
    images = Path(__file__).parents[3] / ".images"
    require(images.is_dir(), "`make images`")
    monkeypatch.setenv("SEEDSTORM_IMAGES", str(images))
