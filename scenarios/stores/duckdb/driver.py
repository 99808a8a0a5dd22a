"""`driver.py setup` creates a table, `load` commits two rows, and `check` expects every row that `load` has printed."""

import sys

import duckdb

TEXT = "x" * 700
mode = sys.argv[1]
db = duckdb.connect("store.db")
if mode == "setup":
    db.execute("create table t (n integer primary key, text varchar)")
if mode == "load":
    for n in range(2):
        db.execute("insert into t values (?, ?)", [n, TEXT])
        print("committed", n, flush=True)
if mode == "check":
    acked = len(sys.stdin.readlines())
    rows = db.execute("select * from t order by n").fetchall()
    allowed = [[(n, TEXT) for n in range(count)] for count in (acked, acked + 1)]
    assert rows in allowed, f"{acked} committed, {len(rows)} rows"
db.close()
