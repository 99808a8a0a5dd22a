"""Correct: a cached price is stale for at most ten seconds."""

from kit import *


@route("GET /price")
def read(r):
    with contextlib.suppress(OSError):
        if hit := redis("GET", "price"):
            return 200, {"cents": int(hit)}
    row = sql("select cents from prices")[0]
    with contextlib.suppress(OSError):
        redis("SET", "price", row["cents"], "EX", 10)
    return 200, row


@route("PUT /price")
def write(r):
    sql("update prices set cents = ?", r.json["cents"])
    with contextlib.suppress(OSError):
        redis("DEL", "price")
    return 200, r.json


serve("create table prices as select 100 as cents")
