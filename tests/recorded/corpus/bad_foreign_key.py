"""Broken: on a second attempt the insert is ignored, so the last row id is that of another table. The order goes to another customer."""

from kit import *


@route("POST /orders")
def order(r):
    with transaction():
        for _ in range(3):
            sql("insert or ignore into customers (name) values (?)", r.json["name"])
            sql("insert or replace into orders values (1, last_insert_rowid(), null)")
            with contextlib.suppress(OSError):
                sql("update orders set cents = ?", call("GET", "/rates")["rate"])
                return 201, r.json
        raise OSError("no rate")


route("GET /orders")(lambda r: (200, sql("select name, cents from orders join customers c on c.id = customer_id")))
serve("""create table customers (id integer primary key, name unique); insert into customers values (1, 'old');
create table orders (id integer primary key, customer_id references customers, cents)""")
