"""Broken: two commits. A crash takes the payment without extending the plan."""

from kit import *


@route("POST /renewals")
def renew(r):
    sql("insert into payments values (500)")
    sql("update plans set ends = datetime(ends, '+30 days')")
    return 201, {}


route("GET /plan")(lambda r: (200, [sql("select * from plans"), sql("select * from payments")]))
serve("create table payments (cents); create table plans as select '2031-01-01 00:00:00' as ends")
