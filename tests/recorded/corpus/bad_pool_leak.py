"""Broken: each failed call keeps one of five pooled connections. After five, every request fails."""

from kit import *

pool = threading.Semaphore(int(os.environ.get("POOL", 5)))


@route("PUT /quote")
def quote(r):
    if not pool.acquire(timeout=5):
        return 503, {"error": "the pool is empty"}
    sql("update quotes set cents = ?", call("GET", "/rates")["rate"] * r.json["units"])
    pool.release()
    return 200, r.json


route("GET /quote")(lambda r: (200, sql("select cents from quotes")))
serve("create table quotes as select 0 as cents")
