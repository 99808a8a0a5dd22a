"""Correct: a topic without notes is invisible, and the next note uses it. The POST has no key, so nobody may repeat it blindly."""

from kit import *


@route("POST /notes")
def note(r):
    sql("insert or ignore into topics values (?)", r.json["topic"])
    sql("insert into notes values (?, ?)", r.json["topic"], r.json["text"])
    return 201, r.json


route("GET /notes")(lambda r: (200, sql("select topic, text from notes join topics on topic = name")))
serve("create table topics (name primary key) without rowid; create table notes (topic, text)")
