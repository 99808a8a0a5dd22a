"""Correct: a worker looks for unsent mail once a minute, and sends it at least once with a key."""

from kit import *


@route("POST /orders")
def order(r):
    sql("insert or ignore into orders values (?, ?, 'queued')", r.key, r.json["item"])
    return 202, {"ref": r.key}


def work():
    for row in sql("select ref from orders where mail = 'queued'"):
        call("POST", "/mails", row, key=row["ref"])
        sql("update orders set mail = 'sent' where ref = ?", row["ref"])


route("GET /orders")(lambda r: (200, sql("select item from orders")))
serve("create table orders (ref primary key, item, mail) without rowid", work, every=60)
