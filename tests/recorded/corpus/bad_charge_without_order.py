"""Broken: the card is charged before anything is stored. A crash leaves a charge without an order."""

from kit import *


@route("POST /orders")
def order(r):
    call("POST", "/charges", {"cents": 500})
    sql("insert into orders values (?)", r.json["item"])
    return 201, r.json


route("GET /orders")(lambda r: (200, sql("select item from orders")))
serve("create table orders (item)")
