"""Each commit of the real SQLite is one step, which names the tables that it has changed."""

import pytest

from sim.execution.running import Running
from sim.explore.steps.campaign import step_test
from sim.explore.steps.recorder import record_steps
from sim.explore.steps.result import StepTest
from tests.programs.linux.running import needs_linux
from tests.programs.services.running import project, system  # noqa: F401

pytestmark = needs_linux

WIDE = ", ".join(f"column_{number}" for number in range(600))  # its definition needs overflow pages
MANY = "with recursive n(i) as (select 1 union all select i + 1 from n where i < 400) select i, zeroblob(300) from n"
TRANSACTIONS = {
    "create table orders (id integer primary key autoincrement, item)": ("orders",),
    f"create table parcels (id, item); create table wide ({WIDE})": ("parcels", "wide"),
    "create index by_id on parcels (id)": ("parcels",),
    "insert into orders values (1, 1)": ("orders",),
    f"insert into parcels {MANY}; update parcels set id = -id": ("parcels",),  # this spills the cache
    "update parcels set item = 1 where id = -200; delete from orders": ("orders", "parcels"),
    "alter table wide add last": ("wide",),
    "pragma user_version = 3": ("the file header",),
    "drop table parcels": ("parcels",),
}
PROGRAM = f"""
import sqlite3, sys, time

def main():
    db = sqlite3.connect("shop.db", isolation_level=None)
    db.executescript(sys.argv[1] + "; pragma cache_size = 5; pragma wal_autocheckpoint = 20; pragma user_version = 1")
    time.sleep(0.5)
    for statements in {list(TRANSACTIONS)}:
        db.executescript(f"begin; {{statements}}; commit; begin; create table undone (a); rollback")
    time.sleep(9)

def migrate():
    print("migrating")
    time.sleep(0.1)
    db = sqlite3.connect("notes.db", isolation_level=None)
    changes = [f"create table if not exists t{{number}} (a)" for number in range(4)] + ["alter table t0 add b"]
    (done,) = db.execute("pragma user_version").fetchone()
    for number, change in enumerate(changes[done:], done + 1):
        db.executescript(sys.argv[1] % f"{{change}}; pragma user_version = {{number}}")
    time.sleep(1000)
"""


@pytest.mark.parametrize(
    "pragmas",
    [
        "journal_mode = delete",
        "journal_mode = truncate",
        "journal_mode = persist",
        "journal_mode = memory",
        "synchronous = off",
        "locking_mode = exclusive",
        "page_size = 512; pragma encoding = 'UTF-16be'",
        "journal_mode = wal",
        "page_size = 65536; pragma journal_mode = wal; pragma synchronous = normal",
        "locking_mode = exclusive; pragma journal_mode = wal",
    ],
)
def test_each_commit_is_one_step_with_its_tables(project, pragmas):  # noqa: F811
    project.write(commits=PROGRAM)
    web = system(main="commits:main", arguments=[f"pragma {pragmas}"])
    running = Running(project.load(version=3, systems={"web": web}), 1, keep_trace=False)
    steps = record_steps(running.world, of_models=False)
    running.finish()
    commits = [step for step in steps() if step.t_ns > 400_000_000 and not step.is_internal]
    assert [(step.name, step.changes) for step in commits] == [
        ("COMMIT shop.db", tables) for tables in TRANSACTIONS.values()
    ]


@pytest.mark.always(only_in_ci=True)
@pytest.mark.parametrize("wrapper", ["%s", "begin; %s; commit"])
def test_the_gap_after_the_ninth_commit_of_a_migration_is_tried(project, wrapper):  # noqa: F811
    project.write(commits=PROGRAM)
    web = system(main="commits:migrate", arguments=[wrapper])
    loaded = project.load(version=3, systems={"web": web}, checks=[{"never-prints": "duplicate column"}])
    result = step_test(loaded, StepTest(faults=("kill",)))
    gap = "web crashes after `COMMIT notes.db` (t0) and before `COMMIT notes.db` (the file header)"
    assert [finding.sentence.partition(" if ")[2] for finding in result.findings] == ([gap] if wrapper == "%s" else [])
    assert result.verdict != "unknown", result
    assert any("repetitions of the steps above" in line for line in result.untried)
