"""Correct: an order and its message commit together, and a relay sends the message with a key."""

from kit import *


@route("POST /orders")
def order(r):
    with transaction():
        if not sql("select 1 from orders where ref = ?", r.key):
            sql("insert into orders values (?, ?)", r.key, r.json["item"])
            sql("insert into outbox values (?, 0)", r.key)
    return 201, {"ref": r.key}


def relay():
    for row in sql("select ref from outbox where not sent"):
        call("POST", "/mails", row, key=row["ref"])
        sql("update outbox set sent = 1 where ref = ?", row["ref"])


route("GET /orders")(lambda r: (200, sql("select item from orders")))
serve("create table orders (ref, item); create table outbox (ref, sent)", relay)
