"""A transfer is two commits, so a crash between them loses money."""

import sqlite3
from http.server import BaseHTTPRequestHandler, HTTPServer

db = sqlite3.connect("books.db", isolation_level=None)
db.executescript("create table if not exists debits(amount); create table if not exists credits(amount)")


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        db.execute("insert into debits values (5)")
        db.execute("insert into credits values (5)")
        self.do_GET()

    def do_GET(self):
        body = str(
            db.execute("select (select total(amount) from debits) - (select total(amount) from credits)").fetchone()[0]
        )
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())


HTTPServer(("", 8000), Handler).serve_forever()
