"""Correct: a charge that could not be confirmed is finished by a loop that runs every two minutes."""

from kit import *


def settle():
    for row in sql("select ref from orders where not paid"):
        call("POST", "/charges", row, key=row["ref"])
        sql("update orders set paid = 1 where ref = ?", row["ref"])


@route("POST /orders")
def order(r):
    sql("insert or ignore into orders values (?, ?, 0)", r.key, r.json["item"])
    with contextlib.suppress(OSError):
        settle()
    return 202, {"ref": r.key}


route("GET /orders")(lambda r: (200, sql("select item, paid from orders")))
serve("create table orders (ref primary key, item, paid) without rowid", settle, every=120)
