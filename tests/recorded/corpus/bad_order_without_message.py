"""Broken: the warehouse is told after the commit, and nothing repeats that."""

from kit import *


@route("POST /orders")
def order(r):
    if sql("insert or ignore into orders values (?, ?) returning 1", r.key, r.json["item"]):
        call("POST", "/mails", {"ship": r.json["item"]}, key=r.key)
    return 201, r.json


route("GET /orders")(lambda r: (200, sql("select item from orders")))
serve("create table orders (ref primary key, item) without rowid")
