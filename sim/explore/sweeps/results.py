"""Stores sweep results in one SQLite file per scenario, with one row per run. Only the main process writes.

The primary key is (scenario hash, code hash, point, seed), where a point is a tuple of scenario overrides. Results for
other versions of the scenario or the code stay in the file under their own keys. Each batch of rows is one transaction,
and so survives a crash.
"""

import json
import sqlite3
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, fields
from hashlib import blake2b, file_digest
from pathlib import Path

import msgspec

from sim.execution.deploy import deploy
from sim.execution.identity import service_hashes
from sim.explore.row import RunSummary
from sim.explore.sweeps.named_files import named_files
from sim.scenario.deployment import runs_programs
from sim.scenario.loader import LoadedScenario
from sim.scenario.swarm import drawn_parameters, with_parameters

SCHEMA_VERSION = 1
RESULTS_FILE = "sweep.sqlite"

_NOT_SAVED = ("input_order_hash", "origin_ns", "moments", "cannot_run")
_SIDE_TABLES = {
    "skip_counts": ("skips", "counts"),
    "warnings": ("notes", "notes"),
    "named_failures": ("named_failures", "failures"),
    "exposure": ("exposure", "systems"),
    "is_untested": ("untested", "is_untested"),
    "further_details": ("further_details", "details"),
}
"""Field -> (table, column). These tables are optional, so files of earlier releases have the same layout."""
# The columns hold the other fields of `RunSummary`. Some have shorter names than their fields.
_COLUMN_OF_FIELD = {
    "varied_overrides": "point",
    "as_expected": "met",
    "fault_counts": "fired",
    "landmark_counts": "sometimes",
    "only_missed_landmark": "unreached",
    "coverage_features": "features",
}
_FIELDS = tuple(field.name for field in fields(RunSummary) if field.name not in (*_NOT_SAVED, *_SIDE_TABLES))
_COLUMNS = tuple(_COLUMN_OF_FIELD.get(name, name) for name in _FIELDS)
_JSON_COLUMNS = ("point", "failures", "fired", "sometimes", "features")
_BOOL_COLUMNS = ("met", "unreached")
_QUOTED_COLUMNS = ", ".join(f'"{name}"' for name in _COLUMNS)
_TYPES = {"wall_s": "REAL", "cpu_s": "REAL"}
_TEXT_COLUMNS = ("outcome", "check", "detail", "fingerprint", *_JSON_COLUMNS)
_LOCK_TIMEOUT_S = 30


class ResultsError(Exception):
    """The results file cannot be used. The message gives the reason and a remedy in one line."""


@dataclass(frozen=True)
class SweepKey:
    """The scenario hash and code hash that all rows of a sweep share."""

    scenario: str
    code: str


@dataclass(frozen=True)
class SavedScenario:
    """The scenario that produced the rows with this `key`. It is stored in the table `orders`."""

    key: SweepKey
    path: str
    text: str
    overrides: tuple[str, ...]


_CREATE_SCENARIO_TABLE = """CREATE TABLE IF NOT EXISTS orders (number INTEGER PRIMARY KEY AUTOINCREMENT,
scenario TEXT NOT NULL, code TEXT NOT NULL, path TEXT NOT NULL, text TEXT NOT NULL, overrides TEXT NOT NULL)"""
_CREATE_SIDE_TABLE = """CREATE TABLE IF NOT EXISTS {table} (scenario TEXT NOT NULL, code TEXT NOT NULL,
point TEXT NOT NULL, seed INTEGER NOT NULL, {column} TEXT NOT NULL, PRIMARY KEY (scenario, code, point, seed))
WITHOUT ROWID"""
_SideTable = dict[tuple[object, object], str]
"""JSON by point and seed."""


def scenario_hash(loaded: LoadedScenario) -> str:
    """Hash the scenario's text and overrides to 12 hex digits."""
    text = msgspec.json.encode([loaded.text, *loaded.overrides])
    return blake2b(text, digest_size=6).hexdigest()


def inputs_hash(loaded: LoadedScenario) -> str:
    """Hash the real files that the scenario's systems list as their inputs, or name. Returns "" if there are none."""
    try:
        deployments = deploy(with_parameters(loaded.scenario, drawn_parameters(loaded.scenario, 1)), path=loaded.path)
    except (Exception, SystemExit):  # the model's code may raise anything; each of its runs reports that
        return ""
    paths = {path for deployment in deployments for listed in deployment.system.inputs for path in listed()}
    if runs_programs(loaded.scenario):
        paths |= set(named_files(loaded, paths))
    digest = blake2b("".join(service_hashes(loaded.scenario).values()).encode(), digest_size=6)
    for path in sorted(paths):
        with suppress(OSError), open(path, "rb") as file:
            digest.update(file_digest(file, "sha256").digest())
    return digest.hexdigest() if paths else ""


class ResultsFile:
    """An open results file."""

    def __init__(self, path: Path) -> None:
        self.path = path
        with _as_results_error(path):
            path.parent.mkdir(parents=True, exist_ok=True)
            self._db = sqlite3.connect(path, timeout=_LOCK_TIMEOUT_S)
        with _as_results_error(path), self._db:
            is_new = self._layout() == 0
            self._db.execute(_create_runs_table())
            self._db.execute(_CREATE_SCENARIO_TABLE)
            if is_new:  # opening an existing file must not change it
                self._db.execute(f"PRAGMA user_version = {SCHEMA_VERSION}")

    def _layout(self) -> int:
        (layout,) = self._db.execute("PRAGMA user_version").fetchone()
        if layout not in (0, SCHEMA_VERSION):
            raise ResultsError(
                f"{self.path}: written by another version of Seedstorm (layout {layout}, not {SCHEMA_VERSION}); "
                "choose another folder with --save"
            )
        return int(layout)

    def save_scenario(self, key: SweepKey, loaded: LoadedScenario) -> None:
        """Store the scenario of a key, so that a report can be built from this file alone."""
        with _as_results_error(self.path), self._db:
            self._db.execute("DELETE FROM orders WHERE scenario = ? AND code = ?", (key.scenario, key.code))
            text = msgspec.json.encode(loaded.overrides).decode()
            values = (key.scenario, key.code, loaded.path, loaded.text, text)
            self._db.execute(
                "INSERT INTO orders (scenario, code, path, text, overrides) VALUES (?, ?, ?, ?, ?)", values
            )

    def latest_scenario(self) -> SavedScenario | None:
        """Return the scenario of the latest sweep, if the file has one."""
        with _as_results_error(self.path):
            entry = self._db.execute(
                "SELECT scenario, code, path, text, overrides FROM orders ORDER BY number DESC LIMIT 1"
            ).fetchone()
        if entry is None:
            return None
        scenario, code, path, text, overrides = entry
        return SavedScenario(SweepKey(scenario, code), path, text, tuple(map(str, json.loads(overrides))))

    def add(self, key: SweepKey, rows: Iterable[RunSummary]) -> None:
        """Insert or replace rows in one transaction."""
        placeholders = ", ".join("?" * (2 + len(_COLUMNS)))
        rows = list(rows)
        with _as_results_error(self.path), self._db:
            for field, (table, column) in _SIDE_TABLES.items():
                self._db.execute(_CREATE_SIDE_TABLE.format(table=table, column=column))
                self._db.executemany(
                    f"INSERT OR REPLACE INTO {table} VALUES (?, ?, ?, ?, ?)",
                    [
                        (key.scenario, key.code, _json(row.varied_overrides), row.seed, _json(getattr(row, field)))
                        for row in rows
                        if getattr(row, field)
                    ],
                )
            self._db.executemany(
                f"INSERT OR REPLACE INTO runs VALUES ({placeholders})",
                [(key.scenario, key.code, *_encode(row)) for row in rows],
            )

    def rows(self, key: SweepKey) -> Iterator[RunSummary]:
        """Yield the rows of a key in order of point and seed."""
        with _as_results_error(self.path):
            selected = self._db.execute(
                f"SELECT {_QUOTED_COLUMNS} FROM runs WHERE scenario = ? AND code = ? ORDER BY point, seed",
                (key.scenario, key.code),
            ).fetchall()
            sides = {field: self._side_table(key, *names) for field, names in _SIDE_TABLES.items()}
        for values in selected:
            yield self._decode(values, sides)

    def _side_table(self, key: SweepKey, table: str, column: str) -> _SideTable:
        if self._db.execute("SELECT 1 FROM sqlite_master WHERE name = ?", (table,)).fetchone() is None:
            return {}
        query = f"SELECT point, seed, {column} FROM {table} WHERE scenario = ? AND code = ?"
        return {(point, seed): text for point, seed, text in self._db.execute(query, (key.scenario, key.code))}

    def _decode(self, values: tuple[object, ...], sides: dict[str, _SideTable]) -> RunSummary:
        columns = dict(zip(_COLUMNS, values, strict=True))
        place = (columns["point"], columns["seed"])
        further = {field: json.loads(table[place]) for field, table in sides.items() if place in table}
        for name in _JSON_COLUMNS:
            columns[name] = json.loads(str(columns[name]))
        for name in _BOOL_COLUMNS:
            columns[name] = bool(columns[name])
        if columns["outcome"] == "unknown" and str(columns["detail"]).startswith(("swarm: ", "nemesis: ")):
            # Earlier releases stored the run's first note as the reason.
            is_fault_free = columns["planned"] and not columns["fired"]
            columns["detail"] = "no fault fired" if is_fault_free else "the reason was not saved; sim run gives it"
        try:
            return msgspec.convert(dict(zip(_FIELDS, columns.values(), strict=True), **further), RunSummary)
        except msgspec.ValidationError as error:
            raise ResultsError(f"{self.path}: a row is invalid ({error}); choose another folder with --save") from None

    def other_keys(self, key: SweepKey) -> list[tuple[SweepKey, int]]:
        """Return all other keys with their row counts."""
        with _as_results_error(self.path):
            selected = self._db.execute("SELECT scenario, code, count(*) FROM runs GROUP BY scenario, code").fetchall()
        return [
            (SweepKey(scenario, code), count) for scenario, code, count in selected if SweepKey(scenario, code) != key
        ]

    def close(self) -> None:
        self._db.close()


def _create_runs_table() -> str:
    names = ", ".join(
        f'"{name}" {_TYPES.get(name, "TEXT" if name in _TEXT_COLUMNS else "INTEGER")}' for name in _COLUMNS
    )
    return (
        f"CREATE TABLE IF NOT EXISTS runs (scenario TEXT NOT NULL, code TEXT NOT NULL, {names}, "
        "PRIMARY KEY (scenario, code, point, seed)) WITHOUT ROWID"
    )


def _encode(row: RunSummary) -> list[object]:
    values: list[object] = []
    for field, column in zip(_FIELDS, _COLUMNS, strict=True):
        value = getattr(row, field)
        values.append(_json(value) if column in _JSON_COLUMNS else value)
    return values


def _json(value: object) -> str:
    return msgspec.json.encode(value).decode()


@contextmanager
def _as_results_error(path: Path) -> Iterator[None]:
    try:
        yield
    except sqlite3.Error as error:
        message = str(error)
        if "not a database" in message or "malformed" in message or "corrupt" in message:
            hint = "move it away, or choose another folder with --save"
        elif "full" in message or "I/O" in message:
            hint = "free some space and continue with --resume: the batches before this one are kept"
        else:
            hint = "choose another folder with --save, or use --no-save"
        raise ResultsError(f"{path}: {message}; {hint}") from None
    except OSError as error:
        raise ResultsError(f"{path}: {error.strerror}; choose another folder with --save, or use --no-save") from None
