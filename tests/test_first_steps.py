"""What a newcomer types first: the help, the doctor, and the flag for the output."""

import json

import pytest

from sim.cli import VERBS, _verb_parser, main
from sim.commands import sweep
from sim.commands.installation import examine_installation
from sim.explore.sweeps.sweep import Progress
from sim.programs.linux.x86_64 import tracee
from tests.programs.linux.running import needs_linux


def test_the_help_lists_each_verb_under_a_task(capsys):
    assert main(["--help"]) == 0
    tasks = capsys.readouterr().out.split("\n\n")[2:6]
    assert [line.split()[0] for task in tasks for line in task.splitlines()[1:]] == [
        verb for verb in VERBS if verb != "search"
    ]


@pytest.mark.parametrize("verb", VERBS)
def test_one_flag_names_the_output(verb):
    actions = _verb_parser(verb)._option_string_actions
    for old in {"--save", "--out", "--folder"} & actions.keys():
        assert actions["-o"] is actions["--output"] is actions[old]


@needs_linux
def test_the_doctor_tells_what_works_from_what_is_missing(capsys, monkeypatch, tmp_path):
    monkeypatch.setenv("SEEDSTORM_IMAGES", str(tmp_path / "absent"))
    assert main(["doctor", "--json", "--seeds", "1"]) == 0
    works = {part["name"]: part["ok"] for part in json.loads(capsys.readouterr().out)["installation"]}
    assert (works["ptrace"], works["images"]) == (True, False)
    assert [works[name] for name in ("addresses", "memory", "seccomp")] == [True] * 3
    assert "postgres" in works


@needs_linux
def test_the_doctor_says_what_to_do_where_ptrace_is_forbidden(monkeypatch, tmp_path):
    (tmp_path / "launcher").write_text("#!/bin/sh\nexit 101\n")
    (tmp_path / "launcher").chmod(0o755)
    for library in tracee.built_parts().glob("*.so"):
        (tmp_path / library.name).symlink_to(library)
    monkeypatch.setattr(tracee, "built_parts", lambda: tmp_path)
    (part,) = [part for part in examine_installation() if part.name == "ptrace"]
    assert not part.ok
    assert "--cap-add SYS_PTRACE" in part.detail


def test_a_sweep_of_slow_seeds_says_after_the_first_how_long_it_takes(capsys, monkeypatch):
    def slow(spec, executor, file, show):
        for done in range(3):
            show(Progress(done, total=100, failed=0, elapsed_s=seconds * max(done, 1), newly_run=done, workers=2))
        return real(spec, executor, file)

    real = sweep.sweep
    monkeypatch.setattr(sweep, "sweep", slow)
    for seconds, count in ((60, 1), (1, 0)):  # noqa: B007  # `slow` reads it
        main(
            [
                "sweep",
                "scenarios/raft/partition.yaml",
                "--seeds",
                "1",
                "--no-save",
                "--set",
                "duration=1s",
                "--set",
                "settle=0s",
                "--set",
                "faults=[]",
            ]
        )
        assert capsys.readouterr().err.count("the first seed took 60s, so the other 99 runs take about 49 min") == count
