"""Broken: a transfer commits its two sides separately. Each account is a JSON document that also holds a time."""

from kit import *


def change(name, cents):
    sql("update accounts set doc = json_set(doc, '$.cents', (doc ->> 'cents') + ?) where name = ?", cents, name)


@route("POST /transfers")
def transfer(r):
    change("a", -30)
    with transaction():
        change("b", 30)
        sql("insert into transfers values (30)")
    return 201, {}


route("GET /accounts")(lambda r: (200, sql("select name, doc ->> 'cents' as cents from accounts")))
serve("""create table transfers (cents); create table accounts as
select column1 as name, json_object('cents', 100, 'opened', '2020-01-01T09:00') as doc from (values ('a'), ('b'))""")
