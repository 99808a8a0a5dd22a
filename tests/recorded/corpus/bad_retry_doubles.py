"""Broken: idempotency keys are kept in memory, so a retry after a restart orders again."""

from kit import *

seen = set()


@route("POST /orders")
def order(r):
    with LOCK:
        if r.key not in seen:
            sql("insert into orders values (?)", r.json["item"])
            seen.add(r.key)
    return 201, r.json


route("GET /orders")(lambda r: (200, sql("select item from orders")))
serve("create table orders (item)")
