"""Looks for reasons why a crash test without findings may have proved nothing."""

import re
from collections.abc import Iterator
from dataclasses import replace
from itertools import pairwise

from sim.explore.crashes import disks, running
from sim.explore.crashes.checking import Checker
from sim.explore.crashes.reads import Case
from sim.explore.crashes.recording import Recording
from sim.explore.crashes.states import KILL, Crashes

SERVER_HINT = (
    "it listens on a port, so it seems to be a server. To crash a server, write a scenario (`sim new --help`) "
    "and run `sim crash SCENARIO`"
)
_NAMES_MAX = 3
_COMMAND_CHARACTERS_MAX = 60
_SYNCS_PROBED_MAX = 16


def with_prompt_output(piped: Recording) -> Recording:
    """Return the recording with a terminal as standard output, if the workload then prints its lines earlier.

    The check must get the same text, though. So a program that formats its output for a terminal keeps the pipe.
    """
    if not piped.printed:
        return piped
    shown = running.record(replace(piped.trial, has_terminal=True))
    is_same_text = not (shown.outcome.failure or shown.outcome.refused) and _lines(shown) == _lines(piped)
    return shown if is_same_text and _print_moments(shown) != _print_moments(piped) else piped


def _lines(recording: Recording) -> list[bytes]:
    """Times and the order of threads can differ between two runs."""
    return sorted(re.sub(rb"\d+", b"0", recording.printed).splitlines())


def _print_moments(recording: Recording) -> list[int]:
    return [point.calls for point in recording.points if point.name == "print"]


def late_output(recording: Recording, checker: Checker) -> Iterator[str]:
    """Yield a reason if a print has acknowledged several commits that were synced one after the other."""
    points = recording.points
    prints = [0, *(index for index, point in enumerate(points) if point.name == "print")]
    for previous, index in dict.fromkeys([*pairwise(prints)][-1:] + [*pairwise(prints)][:1]):
        before, after = (bytes(recording.printed[: points[at].printed]) for at in (previous, index))
        lines = after[len(before) :].splitlines(keepends=True)
        syncs = [at for at in range(previous, index) if points[at].name == "fsync"] if len(lines) > 1 else []
        for sync in syncs[:_SYNCS_PROBED_MAX]:
            disk = Crashes(recording, sync).disk(KILL)
            cases = (
                Case(disk, before + lines[0]),
                Case(disk, after),
                Case(Crashes(recording, previous).disk(KILL), before + lines[0]),
            )
            if [bool(checker.outcome(case, is_real=False).failure) for case in cases] == [False, True, True]:
                yield (
                    f"the workload buffers its output: call {index} prints {len(lines):,} lines at once, for commits "
                    "that ended at different times. Flush each line, or the check cannot notice a lost commit"
                )
                return


def untested_durability(recording: Recording, checker: Checker) -> Iterator[str]:
    """Yield a note if the check accepts the disk from before the workload together with all of its output."""
    printed = bytes(recording.printed)
    if not checker.outcome(Case(recording.trial.disk, printed), is_real=False).failure:
        why = "the check accepts the disk from before the workload" if printed else "the workload prints nothing"
        yield f"only consistency is tested, and not durability, because {why}"


def accepts_wrecks(recording: Recording, checker: Checker) -> Iterator[str]:
    """Yield a reason if the check accepts every deliberately wrecked disk."""
    end = Crashes(recording, len(recording.points) - 1)
    wrecks = disks.wrecked(end.disk(KILL), recording.trial.disk)
    if not any(checker.outcome(Case(wreck, end.printed), is_real=False).failure for wreck in wrecks):
        yield (
            "the check accepts a disk whose files are missing, empty or garbage, so it tests nothing. "
            "Make it open the store, and exit with a status other than 0 if data is wrong"
        )


def outside_files(recording: Recording) -> str:
    """Describe the files that the workload has left outside the simulated disk, if any."""
    if not (paths := list(recording.outside_files)):
        return ""
    return (
        f"the workload writes {_some(paths)}, outside the simulated disk, where no crash is tested. "
        "Give the store a relative path"
    )


def killed_processes(recording: Recording) -> str:
    """Describe the background processes that ended with the workload, if any."""
    if not recording.left_running:
        return ""
    lines = (
        line if len(line) <= _COMMAND_CHARACTERS_MAX else line[:_COMMAND_CHARACTERS_MAX] + "..."
        for line in recording.left_running
    )
    count = len(recording.left_running)
    processes = "a background process was" if count == 1 else f"{count:,} background processes were"
    advice = f"It {SERVER_HINT.removeprefix('it ')}" if recording.has_listened else "Use `wait` if that work matters"
    return f"{processes} killed when the workload exited: {_some([f'`{line}`' for line in lines])}. {advice}"


def _some(names: list[str]) -> str:
    more = f" and {len(names) - _NAMES_MAX:,} more" if len(names) > _NAMES_MAX else ""
    return ", ".join(names[:_NAMES_MAX]) + more
