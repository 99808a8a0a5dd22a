"""The service of the saved findings. STORE chooses its database, and MISTAKE plants one bug."""

import asyncio
import os
import sqlite3
import time
from contextlib import closing, suppress
from http.client import HTTPException
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.request import Request, urlopen

MISTAKE = os.environ.get("MISTAKE")
INSERTS = ["insert into orders values ('book')", "insert into parcels values ('book')"]
STATEMENTS = INSERTS if MISTAKE == "two-commits" else ["begin", *INSERTS, "commit"]


def write_to_sqlite(statements=STATEMENTS):
    with closing(sqlite3.connect("shop.db", isolation_level=None)) as database:
        for statement in statements:
            database.execute(statement)


def write_to_postgres():
    import asyncpg

    async def write():
        connection = await asyncpg.connect("postgresql://postgres@db/postgres")
        for statement in STATEMENTS:
            await connection.execute(statement)
        connection.terminate()

    asyncio.run(write())


def write_to_mysql():
    import pymysql

    with closing(pymysql.connect(host="db", user="app", database="app", autocommit=True, ssl_disabled=True)) as link:
        for statement in STATEMENTS:
            link.cursor().execute(statement)


def write_to_redis():
    import redis

    server = redis.Redis("db", protocol=2)
    if MISTAKE == "two-commits":
        server.lpush("orders", "book")
        server.hset("parcels", "item", "book")
    else:
        server.pipeline().lpush("orders", "book").hset("parcels", "item", "book").execute()


class Bank(BaseHTTPRequestHandler):
    def answer(self, status):
        self.send_response_only(status)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def do_POST(self):
        self.answer(201)


class Web(Bank):
    is_broken = False

    def do_GET(self):
        self.answer(500 if Web.is_broken else 200)

    def do_POST(self):
        if "BANK" in os.environ:
            self.charge()
        globals()["write_to_" + os.environ["STORE"]]()
        self.answer(201)

    def charge(self):
        headers = {} if MISTAKE == "no-key" else {"Idempotency-Key": "order-1"}
        while True:
            with suppress(OSError, HTTPException), urlopen(Request(os.environ["BANK"], b"", headers), timeout=1):
                return
            Web.is_broken = MISTAKE == "stays-broken"
            time.sleep(1e6 if MISTAKE == "hangs" else 0.1)


def web():
    if os.environ["STORE"] == "sqlite":
        write_to_sqlite([f"create table if not exists {table} (item text)" for table in ("orders", "parcels")])
    HTTPServer(("0.0.0.0", 8000), Web).serve_forever(3600)


def bank():
    HTTPServer(("0.0.0.0", 8000), Bank).serve_forever(3600)
