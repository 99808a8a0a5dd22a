"""Correct: three failures in a row open a circuit breaker for one minute."""

from kit import *

open_until = 0


@route("PUT /quote")
def quote(r):
    global open_until
    if time.monotonic() >= open_until:
        for _ in range(3):
            with contextlib.suppress(OSError):
                sql("update quotes set cents = ?", call("GET", "/rates")["rate"] * r.json["units"])
                return 200, r.json
            time.sleep(0.1)
        open_until = time.monotonic() + 60
    return 503, {"error": "the circuit is open"}


route("GET /quote")(lambda r: (200, sql("select cents from quotes")))
serve("create table quotes as select 0 as cents")
