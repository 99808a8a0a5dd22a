"""What the services share: routes, one SQLite database, and clients for HTTP and Redis."""

import contextlib
import http.client
import json
import os
import socket
import socketserver
import sqlite3
import threading
import time
from http.server import BaseHTTPRequestHandler

ROUTES, LOCK, DB = {}, threading.RLock(), None


def route(name):
    return lambda function: ROUTES.setdefault(name, function)


def sql(text, *values):
    with LOCK:
        return [dict(row) for row in DB.execute(text, values)]


@contextlib.contextmanager
def transaction():
    with LOCK:
        sql("begin immediate")
        try:
            yield
            sql("commit")
        finally:
            if DB.in_transaction:
                sql("rollback")


def call(method, path, body=None, key=None):
    """Ask the third party. Every failure is an OSError."""
    with contextlib.closing(http.client.HTTPConnection("outside", 8000, timeout=2)) as link:
        try:
            link.request(method, path, body and json.dumps(body).encode(), {"Idempotency-Key": key} if key else {})
            reply = link.getresponse()
            data = reply.read()
        except http.client.HTTPException as error:
            raise OSError(repr(error))
    if reply.status >= 300:
        raise OSError(f"status {reply.status}")
    return json.loads(data)


def redis(*words):
    with socket.create_connection(("cache", 6379), 2) as link, link.makefile("rb") as lines:
        link.sendall((f"*{len(words)}\r\n" + "".join(f"${len(str(w))}\r\n{w}\r\n" for w in words)).encode())
        head = lines.readline().decode().strip()
        if head[:1] in ("", "-"):
            raise OSError(head)
        return None if head == "$-1" else lines.readline().decode().strip() if head[0] == "$" else head[1:]


class Handler(BaseHTTPRequestHandler):
    wbufsize = -1

    def answer(self):
        self.json = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}")
        noun, _, self.name = self.path[1:].partition("/")
        self.key = self.headers.get("Idempotency-Key")
        try:
            status, body = ROUTES.get(f"{self.command} /{noun}", lambda _: (404, {}))(self)
        except Exception as error:
            status, body = 500, {"error": repr(error)}
        data = json.dumps(body).encode()
        self.send_response_only(status)
        self.send_header("Content-Length", len(data))
        self.end_headers()
        self.wfile.write(data)

    do_GET = do_POST = do_PUT = do_DELETE = answer


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True


def serve(schema="", background=None, every=5):
    global DB
    if schema:
        DB = sqlite3.connect("app.db", isolation_level=None, check_same_thread=False)
        DB.row_factory = sqlite3.Row
        DB.executescript("pragma locking_mode=exclusive; pragma journal_mode=wal; pragma synchronous=full")
        if not sql("select 1 from sqlite_master"):
            DB.executescript(f"begin; {schema}; commit")

    def loop():
        while True:
            time.sleep(every)
            with contextlib.suppress(OSError, sqlite3.Error):
                background()

    if background:
        threading.Thread(target=loop, daemon=True).start()
    Server((os.environ.get("HOST", "127.0.0.1"), 8000), Handler).serve_forever(3600)


def pause():
    time.sleep(0.3)
