"""Broken: if billing fails, the customer is told with status 200 that nothing is due."""

from kit import *


@route("GET /debts")
def debts(r):
    try:
        invoices = call("GET", "/invoices")
    except OSError:
        invoices = []
    return 200, {"invoices": invoices, "due": sum(one["due"] for one in invoices)}


serve()
