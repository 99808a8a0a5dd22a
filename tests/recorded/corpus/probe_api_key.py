"""Broken: a charge is repeated. The field `key` only names the account, and each attempt has its own time."""

from kit import *


@route("POST /orders")
def order(r):
    for _ in range(2):
        with contextlib.suppress(OSError):
            call("POST", "/charges", {"key": "shop-account", "cents": 500, "sent_at": time.time()})
            sql("insert into orders values (?)", r.json["item"])
            return 201, r.json
    return 503, {"error": "try later"}


serve("create table orders (item)")
