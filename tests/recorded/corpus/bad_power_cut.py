"""Broken: orders exist only in a Redis that syncs once a second, so a power cut loses acknowledged ones."""

from kit import *


@route("POST /orders")
def order(r):
    redis("SET", "order", r.json["item"])
    return 201, r.json


route("GET /orders")(lambda r: (200, {"item": redis("GET", "order")}))
serve()
