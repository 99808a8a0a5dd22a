"""The empty topic is harmless, and is listed as known. A later change takes a credit in a commit of its own, which is a new bug."""

from kit import *


@route("POST /notes")
def note(r):
    sql("insert or ignore into topics values (?)", r.json["topic"])
    sql("update accounts set credits = credits - 1")
    sql("insert into notes values (?, ?)", r.json["topic"], r.json["text"])
    return 201, r.json


route("GET /notes")(lambda r: (200, [sql("select * from notes"), sql("select * from accounts")]))
serve("""create table topics (name primary key) without rowid; create table notes (topic, text);
create table accounts as select 10 as credits""")
