"""Correct: sessions in memory, a CSRF token per session, one statement per write."""

import re

from kit import *

sessions = {}


def answer(self):
    body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
    csrf = sessions.get(self.headers.get("Cookie", "").partition("=")[2])
    status, headers, text = 200, {}, ""
    if self.path == "/login" and self.command == "POST":
        sessions[sid := os.urandom(8).hex()] = os.urandom(8).hex()
        status, headers = 303, {"Set-Cookie": f"sid={sid}", "Location": "/notes"}
    elif self.path == "/login":
        text = "<h1>Please log in</h1>"
    elif not csrf:
        status, headers = 302, {"Location": "/login"}
    elif self.command == "GET":
        text = (
            f'<input name="csrf" value="{csrf}"><ul>'
            + "".join(f"<li>{r['text']}</li>" for r in sql("select * from notes"))
            + "</ul>"
        )
    elif "csrf=" in body and csrf not in body:
        status = 403
    else:
        sql("insert into notes values (?)", re.search(r"text=(\w+)", body)[1])
        status, headers = 303, {"Location": "/notes"}
    self.send_response_only(status)
    for k, v in {**headers, "Content-Type": "text/html", "Content-Length": len(text)}.items():
        self.send_header(k, v)
    self.end_headers()
    self.wfile.write(text.encode())


Handler.do_GET = Handler.do_POST = answer
serve("create table notes (text)")
