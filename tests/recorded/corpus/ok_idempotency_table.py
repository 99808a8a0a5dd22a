"""Correct: a key is registered first. The effect and the saved answer commit together, and a retry takes over."""

from kit import *


@route("POST /orders")
def order(r):
    sql("insert or ignore into request_keys values (?, null)", r.key)
    with transaction():
        answer = sql("select answer from request_keys where name = ?", r.key)[0]["answer"]
        if answer is None:
            answer = json.dumps(r.json)
            sql("insert into orders values (?)", r.json["item"])
            sql("update request_keys set answer = ? where name = ?", answer, r.key)
    return 201, json.loads(answer)


route("GET /orders")(lambda r: (200, sql("select item from orders")))
serve("create table orders (item); create table request_keys (name primary key, answer) without rowid")
