"""The disk finds the classic mistakes, accuses no sound program, and counts space as ext4 does."""

import json
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

import sim
from sim import Run
from sim.scenario.loader import load_text
from tests.campaign import SOAK
from tests.programs.linux.running import compile_c, needs_linux, on_node, output

pytestmark = needs_linux

SOURCE = Path(__file__).with_name("power_cuts.c")
MISTAKES, FORGIVEN_BY_EXT4, SOUND, WITHOUT_CRASH = (
    re.findall(r'(?:CUT|NOW)\("(.*?)"', part) for part in SOURCE.read_text().split("\n    /* ")[1:]
)
SEEDS = 60 if SOAK else 6


@pytest.fixture(scope="module")
def binary(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return compile_c(SOURCE, tmp_path_factory.mktemp("power_cuts"))


def bad_runs(binary: Path, case: str, filesystem: str, seeds: int) -> Iterator[Run]:
    for seed in range(seeds):
        mode = {0: "lose-unsynced", 1: "torn"}.get(seed % 6, "reordered")
        faults = [
            {"after": {"output": "cut"}, "for": "1s", "crash": {"nodes": "n1", "disk": mode}},
            {"after": {"output": "fail"}, "for": "1s", "disk": {"nodes": "n1", "failing-fsync": 1}},
            {"after": {"output": "full"}, "disk": {"nodes": "n1", "full": "1MiB"}},
        ]
        result = on_node([binary, case], seed=seed, faults=faults, machines={"filesystem": filesystem})
        assert output(result)[-1] in ("good", "bad")
        if output(result)[-1] == "bad":
            yield result


@pytest.mark.parametrize("case", MISTAKES)
def test_a_mistake_is_found(case: str, binary: Path) -> None:
    assert next(bad_runs(binary, case, "ext4", 100), None)


@pytest.mark.parametrize("case", FORGIVEN_BY_EXT4)
def test_a_mistake_that_ext4_forgives_is_found_on_posix_and_the_run_says_so(case: str, binary: Path) -> None:
    assert any("needed `posix`" in note for note in next(bad_runs(binary, case, "posix", 100)).notes)
    assert not list(bad_runs(binary, case, "ext4", SEEDS))


@pytest.mark.parametrize("filesystem", ["ext4", "posix"])
@pytest.mark.parametrize("case", SOUND)
def test_a_sound_program_is_not_accused(case: str, filesystem: str, binary: Path) -> None:
    assert not list(bad_runs(binary, case, filesystem, SEEDS))


@pytest.mark.parametrize("case", WITHOUT_CRASH)
def test_space_and_status_are_those_of_ext4(case: str, binary: Path) -> None:
    assert not list(bad_runs(binary, case, "ext4", 1))


@pytest.mark.parametrize(
    ("version", "filesystem", "at", "expected"),
    [(3, "ext4", "4900ms", ""), (3, "ext4", "5100ms", "new"), (3, "posix", "5100ms", ""), (2, "ext4", "5100ms", "")],
)
def test_ext4_commits_its_journal_after_five_seconds(version, filesystem, at, expected):
    script = "echo has: $(ls); touch old; mv old new; sleep 100"
    scenario = {
        "version": version, "name": "commit", "duration": "7s", "machines": {"filesystem": filesystem},
        "systems": {"s": {"model": "program", "parameters": {"command": ["sh", "-c", script]}}},
        "faults": [{"at": at, "for": "100ms", "crash": {"disk": "lose-unsynced"}}], "recovery": {"required": False},
    }  # fmt: skip
    printed = sim.run(load_text(json.dumps(scenario), "commit.yaml")).printed
    assert [line.removeprefix("has:").strip() for _, _, line in printed] == ["", expected]
