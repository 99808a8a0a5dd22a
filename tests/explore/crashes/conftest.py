from pathlib import Path

import pytest

from sim.cli import main
from tests.programs.linux.running import compile_c


@pytest.fixture(scope="session")
def stores(tmp_path_factory):
    return compile_c(Path(__file__).with_name("stores.c"), tmp_path_factory.mktemp("stores"))


@pytest.fixture
def crash(stores, tmp_path, monkeypatch):
    """Provide `crash_test` for a folder that has the program `./stores`."""
    from sim.explore.crashes.campaign import crash_test
    from sim.explore.crashes.commands import CrashTest

    (tmp_path / "stores").hardlink_to(stores)
    monkeypatch.chdir(tmp_path)
    return lambda *commands, **options: crash_test(CrashTest(*commands, **options))


@pytest.fixture
def sim(crash, capsys):
    def run(*words):
        status = main(["crash", "--jobs", "1", *words])
        return status, "".join(capsys.readouterr())

    return run
