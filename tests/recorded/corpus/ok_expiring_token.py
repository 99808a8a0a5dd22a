"""Correct: tokens last 5 minutes. An empty topic is invisible (ok-get-or-create with a login)."""

from kit import *

route("POST /login")(lambda r: (200, {"token": f"t{time.time() + 300:.0f}"}))
ok = lambda r: float(r.headers["Authorization"][8:]) > time.time()


@route("POST /notes")
def note(r):
    if not ok(r):
        return 401, {}
    sql("insert or ignore into topics values (?)", r.json["topic"])
    sql("insert into notes values (?, ?)", r.json["topic"], r.json["text"])
    return 201, r.json


route("GET /notes")(lambda r: (200, sql("select * from notes")) if ok(r) else (401, {}))
serve("create table topics (name primary key) without rowid; create table notes (topic, text)")
