"""With more than one attempt in settings.json, a mail can be sent twice."""

from kit import *

with open("settings.json") as file:
    SETTINGS = json.load(file)


@route("POST /orders")
def order(r):
    for _ in range(SETTINGS["attempts"]):
        with contextlib.suppress(OSError):
            call("POST", "/mails", r.json)
            sql("insert into orders values (?)", r.json["item"])
            return 201, r.json
    return 503, {"error": "try later"}


serve("create table orders (item)")
