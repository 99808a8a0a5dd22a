"""A correct service with HTML pages, a login in memory, and ids that a failure skips. BUG plants a mistake."""

import html
import os
import secrets
import sqlite3
import time
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.parse import parse_qsl

BUG = os.environ.get("BUG")
SCHEMA = """
create table if not exists numbers (id integer primary key);
create table if not exists loans (id integer primary key, title, created);
create table if not exists fees (loan_id, cents);
"""
sessions = set()


class Library(BaseHTTPRequestHandler):
    def answer(self, status, body="", **headers):
        self.send_response(status)
        for name, value in {"Content_Type": "text/html", "Content_Length": len(body), **headers}.items():
            self.send_header(name.replace("_", "-"), value)
        self.end_headers()
        self.wfile.write(body.encode())

    def is_logged_in(self):
        return self.headers.get("Cookie", "").removeprefix("session=") in sessions

    def do_GET(self):
        if not self.is_logged_in():
            return self.answer(401)
        number = self.path.partition("/loans/")[2]
        query = "select id, title, created, cents from loans left join fees on loan_id = id where ? in ('', id || '')"
        rows = db.execute(query, [number]).fetchall()
        if number and not rows:
            return self.answer(404)
        lines = (
            f"<tr><td><a href=/loans/{n}>{html.escape(title)}</a><td>{at}<td>{cents}" for n, title, at, cents in rows
        )
        form = f'<form><input type=hidden name=csrf value="{secrets.token_urlsafe()}"></form>'
        return self.answer(
            200, f"<!doctype html><p>Request {secrets.token_hex(4)} took a moment{form}<table>{''.join(lines)}"
        )

    def do_POST(self):
        form = dict(parse_qsl(self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()))
        if self.path == "/login":
            sessions.add(token := secrets.token_hex())
            return self.answer(204, Set_Cookie=f"session={token}")
        if not self.is_logged_in():
            return self.answer(401)
        number = db.execute("insert into numbers values (null)").lastrowid  # a sequence, which no rollback resets
        if BUG != "two-commits":
            db.execute("begin")
        db.execute("insert into loans values (?, ?, ?)", [number, form["title"], time.ctime()])
        db.execute("insert into fees values (?, 50)", [number])
        db.commit()
        return self.answer(303, Location=f"/loans/{number}")

    def log_message(self, *_):
        pass


def main():
    global db
    db = sqlite3.connect("library.db", isolation_level=None)
    db.executescript(f"pragma journal_mode=wal; pragma synchronous=full; begin; {SCHEMA} commit")
    HTTPServer(("0.0.0.0", 8000), Library).serve_forever(3600)
