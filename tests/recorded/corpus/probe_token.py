"""Correct: each order fetches an access token."""

from kit import *


@route("POST /orders")
def order(r):
    for _ in range(2):
        with contextlib.suppress(OSError):
            call("POST", "/token", {"grant_type": "client_credentials"})
            sql("insert into orders values (?)", r.json["item"])
            return 201, r.json
    return 503, {"error": "try later"}


serve("create table orders (item)")
