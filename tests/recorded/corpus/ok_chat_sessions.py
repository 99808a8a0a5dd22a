"""Correct: one statement per write. Its sessions are chats, and no logins."""

from kit import *

route("POST /sessions")(
    lambda r: (201, sql("insert into chats values (?, ?) returning *", os.urandom(8).hex(), r.json["title"])[0])
)
route("GET /sessions")(lambda r: (200, sql("select * from chats where ? in ('', id)", r.name)))
serve("create table chats (id, title)")
