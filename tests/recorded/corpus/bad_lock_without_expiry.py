"""Broken: a crash leaves the lock in Redis, and every later change gets 409."""

from kit import *


@route("PUT /price")
def write(r):
    if not redis("SET", "editing", "yes", "NX"):
        return 409, {"error": "somebody else is editing"}
    try:
        sql("update prices set cents = ?", r.json["cents"])
    finally:
        redis("DEL", "editing")
    return 200, r.json


route("GET /price")(lambda r: (200, sql("select cents from prices")))
serve("create table prices as select 100 as cents")
