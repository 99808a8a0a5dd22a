"""Broken: two commits. After `curl -L -X POST`, the redirect leads to a second POST, which gets 405."""

from kit import *


def answer(self):
    self.rfile.read(int(self.headers.get("Content-Length", 0)))
    status, text = 200, json.dumps([sql("select * from notes"), sql("select * from accounts")])
    if self.command == "POST" and self.path == "/new":
        sql("update accounts set credits = credits - 1")
        sql("insert into notes values ('milk')")
        status = 303
    elif self.command == "POST":
        status, text = 405, ""
    self.send_response_only(status)
    self.send_header("Location", "/notes")
    self.send_header("Content-Length", len(text))
    self.end_headers()
    self.wfile.write(text.encode())


Handler.do_GET = Handler.do_POST = answer
serve("create table notes (text); create table accounts as select 10 as credits")
