"""Broken: the row commits before the file is written, and the file is never synced."""

from kit import *


@route("POST /uploads")
def upload(r):
    if not sql("insert or ignore into uploads values (?) returning 1", r.json["name"]):
        return 409, {"error": "it exists"}
    with open(r.json["name"] + ".blob", "w") as file:
        file.write(r.json["text"])
    return 201, {"name": r.json["name"]}


@route("GET /uploads")
def download(r):
    if not (sql("select 1 from uploads where name = ?", r.name) and os.path.exists(r.name + ".blob")):
        return 404, {}
    with open(r.name + ".blob") as file:
        return 200, {"text": file.read()}


serve("create table uploads (name primary key) without rowid")
