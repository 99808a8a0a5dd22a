"""Broken like bad_stuck_job.py, but the job takes 45 seconds."""

from kit import *


@route("POST /jobs")
def submit(r):
    sql("insert or ignore into jobs values (?, 'queued')", r.key)
    return 202, {"ref": r.key}


def work():
    for row in sql("update jobs set status = 'running' where status = 'queued' returning ref"):
        time.sleep(45)
        sql("update jobs set status = 'done' where ref = ?", row["ref"])


route("GET /jobs")(lambda r: (200, sql("select * from jobs")))
serve("create table jobs (ref primary key, status) without rowid", work, every=2)
