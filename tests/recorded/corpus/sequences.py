"""Correct: a rollback in PostgreSQL skips ids, which then show in replies, in foreign keys and in a mail."""

import asyncio

import asyncpg
from kit import *


def query(*statements):
    async def run():
        db = await asyncpg.connect("postgresql://postgres@db/postgres", ssl=False, timeout=5, command_timeout=5)
        try:
            async with db.transaction():
                return [[dict(row) for row in await db.fetch(statement)] for statement in statements][-1]
        finally:
            db.terminate()

    return asyncio.run(run())


@route("POST /orders")
def order(r):
    return 201, query(
        "insert into orders (item) values ('lamp')",
        "insert into lines (order_id, quantity) select lastval(), 1",
        "select max(id) as id from orders",
    )[0]


@route("POST /payments")
def pay(r):
    paid = query(f"update orders set paid = true where id = {int(r.json['order_id'])} returning id")
    return (200 if paid else 404), {}


def relay():
    with contextlib.suppress(asyncpg.PostgresError, asyncpg.InterfaceError):
        for row in query("select id from orders where not mailed"):
            call("POST", "/mails", {"text": f"Thank you for order ORD-{row['id']:04}"}, key=str(row["id"]))
            query(f"update orders set mailed = true where id = {row['id']}")


@route("GET /orders")
def read(r):
    rows = query(f"select * from orders o join lines l on order_id = o.id where o.id = {int(r.name)}")
    return (200, rows[0]) if rows else (404, {})


serve(background=relay, every=20)
