"""A small service for the tests of `sim crash SCENARIO`. The variable MISTAKE plants one bug."""

import json
import os
import sqlite3
import threading
import time
import uuid
from contextlib import closing, suppress
from http.client import HTTPException
from http.server import BaseHTTPRequestHandler, HTTPServer, ThreadingHTTPServer
from urllib.request import Request, urlopen

SCHEMA = """
create table if not exists orders (id integer primary key, item text, token text, created text, request text);
create table if not exists parcels (order_id integer, item text);
create table if not exists visits (path text);
create table if not exists starts (number integer);
create table if not exists receipts (item text);
"""


def mistake(name):
    return os.environ.get("MISTAKE") == name


def post(url, body, timeout=1, **headers):
    with urlopen(Request(url, json.dumps(body).encode(), headers), timeout=timeout) as reply:
        return json.load(reply)


def database():
    db = sqlite3.connect("shop.db", isolation_level=None)
    db.execute(f"pragma synchronous = {'full' if mistake('undurable') else 'extra'}")  # `full` leaves out the last sync
    return closing(db)


class Handler(BaseHTTPRequestHandler):
    def answer(self, status, body):
        data = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    def body(self):
        return json.loads(self.rfile.read(int(self.headers["Content-Length"])))

    def log_message(self, *_):
        pass


class Web(Handler):
    is_broken = False

    def do_GET(self):
        if Web.is_broken and mistake("drops"):
            return
        with database() as db:
            db.execute("insert into visits values (?)", [self.path])
            found = db.execute("select item from orders where token = ?", [self.path.split("/")[-1]]).fetchall()
        self.answer(500 if Web.is_broken else 200 if found else 404, {"items": found})

    def do_POST(self):
        item, token = self.body()["item"], uuid.uuid4().hex
        key = self.headers.get("Idempotency-Key", token)
        with database() as db:
            db.execute("insert into visits values (?)", [self.path])
            if earlier := db.execute("select token from orders where request = ?", [key]).fetchone():
                self.answer(201, {"token": earlier[0]})
                return
            if Web.is_broken or not self.charge(item, key):
                self.answer(503, {})
                return
            if not mistake("two-commits"):
                db.execute("begin")
            order = [item, token, time.ctime(), key]
            number = db.execute("insert into orders values (null, ?, ?, ?, ?)", order).lastrowid
            db.execute("insert into parcels values (?, ?)", [number, item])
            db.commit()
            if mistake("late-receipt"):
                db.execute("insert into receipts values (?)", [item])
        self.answer(201, {"token": token})
        if mistake("late-work"):
            threading.Timer(8, lambda: post("http://bank:8000/receipts", {})).start()

    def charge(self, item, token):
        for attempt in range(3):
            key = f"{token}-{attempt}" if mistake("new-key") else token
            headers = {"X-Request-Id": uuid.uuid4().hex} | ({} if mistake("no-key") else {"Idempotency-Key": key})
            with suppress(OSError, HTTPException):
                return post("http://bank:8000/charges", {"item": item, "note": "x" * 500}, **headers)
            if mistake("hangs"):
                time.sleep(1e6)
            Web.is_broken = mistake("stays-broken") or mistake("drops")
        return None


class Bank(Handler):
    def do_POST(self):
        self.body()
        self.answer(201, {"paid": True})


def web():
    with database() as db:
        db.executescript(SCHEMA)
        db.execute("insert into starts values (1)")
    HTTPServer(("0.0.0.0", 8000), Web).serve_forever()


def bank():
    ThreadingHTTPServer(("0.0.0.0", 8000), Bank).serve_forever()


class OnServers(Handler):
    """Orders in PostgreSQL and a queue in Redis. No transaction spans the two."""

    def do_POST(self):
        import asyncio

        import asyncpg
        import redis

        async def store(item):
            db = await asyncpg.connect(os.environ["DATABASE_URL"])
            async with db.transaction():
                number = await db.fetchval("insert into orders (item) values ($1) returning number", item)
            db.terminate()
            return number

        number = asyncio.run(store(self.body()["item"]))
        queue = redis.Redis("queue", protocol=2)
        queue.lpush("parcels", number)
        queue.set(f"cache:{number}", "new", ex=3600)
        self.answer(201, {"number": number})


def on_servers():
    HTTPServer(("0.0.0.0", 8000), OnServers).serve_forever()


class Counter(Handler):
    """Keeps a number in a file, which it reads only at its start."""

    value = 0

    def do_POST(self):
        Counter.value += self.body()["add"]
        name = "value" if mistake("in-place") else "value.tmp"
        with open(name, "w") as file:
            file.write(str(Counter.value))
        os.replace(name, "value")
        self.answer(200, Counter.value)


def counter():
    with suppress(FileNotFoundError, ValueError), open("value") as file:
        Counter.value = int(file.read())
    HTTPServer(("0.0.0.0", 8000), Counter).serve_forever()


class CounterClient:
    def add(self):
        return post("http://n1:8000/", {"add": 1})

    def verify(self, history):
        assert post("http://n1:8000/", {"add": 0}) >= len(history.ok("add")), "an acknowledged addition is lost"
