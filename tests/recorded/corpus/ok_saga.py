"""Correct: an order that is not paid in time is cancelled, its charge is voided, and its stock returns."""

from kit import *


@route("POST /orders")
def order(r):
    if sql("select 1 from orders where ref = ? and status = 'paid'", r.key):
        return 201, {"status": "paid"}
    charge = os.urandom(8).hex()
    with transaction():
        if sql("select 1 from orders where ref = ? and status in ('pending', 'paid')", r.key):
            return 409, {"error": "in progress"}
        sql("update stock set free = free - 1")
        sql("insert into orders values (?, ?, ?, 'pending', ?)", r.key, charge, r.json["item"], time.time())
    call("POST", "/charges", {"cents": 500}, key=charge)
    if sql("update orders set status = 'paid' where charge = ? and status = 'pending' returning 1", charge):
        return 201, {"status": "paid"}
    return 503, {"error": "cancelled"}


def compensate():
    sql("update orders set status = 'cancelling' where status = 'pending' and began < ?", time.time() - 10)
    for row in sql("select charge from orders where status = 'cancelling'"):
        call("DELETE", "/charges/" + row["charge"])
        with transaction():
            sql("update orders set status = 'cancelled' where charge = ?", row["charge"])
            sql("update stock set free = free + 1")


route("GET /orders")(lambda r: (200, sql("select item, free from orders, stock where status = 'paid'")))
serve("create table orders (ref, charge, item, status, began); create table stock as select 9 as free", compensate)
