"""Correct: the repeated POST is a GraphQL query, which only reads."""

from kit import *


@route("POST /orders")
def order(r):
    for _ in range(2):
        with contextlib.suppress(OSError):
            call("POST", "/graphql", {"query": "{ rate }"})
            sql("insert into orders values (?)", r.json["item"])
            return 201, r.json
    return 503, {"error": "try later"}


serve("create table orders (item)")
