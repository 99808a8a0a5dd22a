"""Broken: two commits. A crash locks money without a bid."""

from kit import *


@route("POST /bids")
def bid(r):
    sql("update wallets set locked = locked + ?", r.json["cents"])
    sql("insert into bids values (?)", r.json["cents"])
    return 201, r.json


route("GET /wallet")(lambda r: (200, sql("select * from wallets")[0]))
route("GET /bids")(lambda r: (200, sql("select * from bids")))
serve("create table bids (cents); create table wallets as select 900 as balance, 0 as locked")
