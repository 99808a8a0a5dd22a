"""After a failed sync, the reader sees the rows that the program itself sees."""

import sys

import pytest

from sim import SECOND
from sim.execution.running import Running
from sim.stores.sqlite import SqliteReader
from tests.programs.linux.running import needs_linux
from tests.programs.services.running import lines, system

pytestmark = needs_linux

PROGRAM = """
import contextlib, os, sqlite3, time

is_first_start = not os.path.exists("app.db")
database = sqlite3.connect("file:app.db?" + os.environ["QUERY"], isolation_level=None, uri=True)
database.executescript(os.environ["PRAGMAS"])
if is_first_start:
    database.executescript("create table items (name); insert into items values ('a')")
    time.sleep(2)
    with contextlib.suppress(sqlite3.Error):
        database.executescript("insert into items values ('b'); pragma wal_checkpoint")
    time.sleep(1)
    exec(os.environ["THEN"])
time.sleep(1)
print("".join(name for (name,) in database.execute("select name from items")), flush=True)
time.sleep(100)
"""
WAL = "pragma journal_mode=wal; pragma synchronous=full"
EXCLUSIVE = f"pragma locking_mode=exclusive; {WAL}"
CASES = {
    "a commit is rolled back": (WAL, "", "", "a"),
    "without an index file": (EXCLUSIVE, "", "", "a"),
    "with repeated commit frames": (WAL, "psow=0", "", "a"),
    "a restart revives it": (EXCLUSIVE, "", "os._exit(1)", "ab"),
    "a later commit replaces it": (WAL, "", "database.execute(\"insert into items values ('c')\")", "ac"),
    "only a checkpoint fails": ("pragma journal_mode=wal; pragma synchronous=normal", "", "", "ab"),
    "with a journal": ("pragma journal_mode=delete", "", "", "a"),
}


@pytest.mark.always(only_in_ci=True)
@pytest.mark.parametrize("case", CASES)
@pytest.mark.parametrize("kind", ["main", "command"])
def test_the_reader_agrees_with_the_program(shared_project, kind, case):
    pragmas, query, then, expected = CASES[case]
    shared_project.write(failing_commit=PROGRAM)
    program = {kind: "failing_commit" if kind == "main" else f"{sys.executable} /app/failing_commit.py"}
    environment = {"PRAGMAS": pragmas, "QUERY": query, "THEN": then}
    systems = {"app": system(**program, environment=environment, supervisor="always")}

    def run(faults, facts):
        running = Running(shared_project.load(duration="9s", systems=systems, faults=faults), 1, keep_trace=False)
        world = running.world
        reader = SqliteReader(world)
        rows = []
        world.at(8 * SECOND, lambda: rows.extend(reader.read(world.nodes["n1"], facts).tables["app.db.items"]))
        assert lines(running.finish())[-1] == "".join(row["name"] for row in rows)
        return reader.facts(), rows

    facts, _ = run([], set())
    _, rows = run([{"at": "1500ms", "for": "1s", "disk": {"nodes": "n1", "failing-fsync": 1}}], facts)
    assert "".join(row["name"] for row in rows) == expected


SERVICE = """
import sqlite3
from http.server import BaseHTTPRequestHandler, HTTPServer

database = sqlite3.connect("app.db", isolation_level=None)
database.executescript("pragma journal_mode=wal; pragma synchronous=full; create table if not exists items (name)")

class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        try:
            database.execute("insert into items values ('a')")
        finally:
            self.send_response_only(204)
            self.end_headers()

HTTPServer(("0.0.0.0", 8000), Handler).serve_forever(3600)
"""


@pytest.mark.always(only_in_ci=True)
def test_a_service_that_acknowledges_a_failed_commit_loses_it(shared_project):
    shared_project.write(careless=SERVICE)
    (shared_project.folder / "add.sh").write_text("curl -X POST localhost:8000/items\n")
    fault = {"at": "400ms", "for": "1s", "disk": {"nodes": "n1", "failing-fsync": 1}}
    run = shared_project.run(
        version=3, systems={"app": system(main="careless")}, workload={"requests": "add.sh"}, faults=[fault]
    )
    assert [failed.variant for failed in run.failed] == ["POST /items: lost"]
