"""Keeps the outcome of each trial in a file, so that an interrupted search can be resumed.

Each line is one trial, under a key that covers the scenario, its input files and the code. So a line of an earlier
version of any of them is never reused.
"""

import os
from contextlib import suppress
from hashlib import blake2b
from pathlib import Path

import msgspec

from sim.execution.identity import current_code_version, own_modules_of
from sim.explore.steps.trials import Failure, Outcome, Remark, Trial
from sim.explore.sweeps.results import inputs_hash
from sim.scenario.loader import LoadedScenario


def version_of(loaded: LoadedScenario, fault_free: Outcome) -> str:
    """Identify all that the trials depend on, including the other files that the fault-free run has read."""
    digest = blake2b(fault_free.fingerprint.encode(), digest_size=8)
    for path in fault_free.host_files:
        with suppress(OSError):
            status = os.stat(path)
            digest.update(os.fsencode(f"{path} {status.st_size} {status.st_mtime_ns}"))
    return f"{inputs_hash(loaded)} {current_code_version(own_modules_of(loaded)).key} {digest.hexdigest()}"


class _Line(msgspec.Struct):
    key: str
    failures: tuple[Failure, ...]
    undecided: str
    fired: tuple[str, ...]
    fingerprint: str
    has_diverged: bool
    remarks: tuple[Remark, ...] = ()


class Journal:
    """`version` identifies the inputs and the code. Without `resumes`, the file is emptied."""

    def __init__(self, path: Path, version: str, *, resumes: bool) -> None:
        self._path, self._version = path, version
        self._lines: dict[str, _Line] = {}
        self.reused = 0
        for text in path.read_bytes().splitlines() if resumes and path.exists() else ():
            with suppress(msgspec.DecodeError):  # an interrupt can cut the last line short
                line = msgspec.json.decode(text, type=_Line)
                self._lines[line.key] = line
        path.write_bytes(b"".join(msgspec.json.encode(line) + b"\n" for line in self._lines.values()))

    def _key_of(self, trial: Trial) -> str:
        return blake2b(self._version.encode() + trial.case.key, digest_size=16).hexdigest()

    def outcome_of(self, trial: Trial) -> Outcome | None:
        """The steps of a trial are not kept, so a trial that must record them runs again."""
        if trial.records_steps or (line := self._lines.get(self._key_of(trial))) is None:
            return None
        self.reused += 1
        return Outcome(
            line.failures, line.undecided, line.fired, line.fingerprint, has_diverged=line.has_diverged,
            remarks=line.remarks,
        )  # fmt: skip

    def add(self, trial: Trial, outcome: Outcome) -> None:
        """A run that was stopped has no fingerprint, and is left out."""
        if (key := self._key_of(trial)) in self._lines or not outcome.fingerprint:
            return
        line = _Line(
            key, outcome.failures, outcome.undecided, outcome.fired, outcome.fingerprint, outcome.has_diverged,
            outcome.remarks,
        )  # fmt: skip
        with suppress(UnicodeEncodeError), self._path.open("ab") as file:  # a program may have printed any bytes
            file.write(msgspec.json.encode(line) + b"\n")
