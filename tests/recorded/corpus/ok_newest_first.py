"""Correct: one statement per write. The first id in the list changes with each write."""

from kit import *

route("POST /todos")(lambda r: (201, sql("insert into todos (title) values (?) returning *", r.json["title"])[0]))


@route("GET /todos")
def get(r):
    if not r.name:
        return 200, sql("select * from todos order by id desc")
    rows = sql("select * from todos where id = ?", r.name)
    return (200, rows[0]) if rows else (404, {})


serve("create table todos (id integer primary key, title)")
