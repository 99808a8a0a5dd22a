"""Correct: a deletion is one update."""

from kit import *


@route("DELETE /orders")
def delete(r):
    found = sql("update orders set deleted_at = datetime() where item = ? and deleted_at is null returning 1", r.name)
    return (200 if found else 404), {}


route("GET /orders")(lambda r: (200, sql("select item from orders where deleted_at is null")))
serve("create table orders (item, deleted_at); insert into orders values ('lamp', null), ('desk', null)")
