"""A third party: payments, mail, objects and a directory. It honours idempotency keys."""

from kit import *

done, objects, voided = {}, {}, set()


@route("POST /charges")
@route("POST /mails")
def effect(r):
    if r.key in voided:
        return 409, {"error": "voided"}
    done.setdefault(r.key or len(done), r.json)
    return 201, {"accepted": True}


@route("DELETE /charges")
def void(r):
    voided.add(r.name)
    done.pop(r.name, None)
    return 200, {"voided": True}


@route("PUT /objects")
def put(r):
    objects[r.name] = r.json
    return 200, {"stored": True}


route("GET /objects")(lambda r: (200, objects.get(r.name)))
route("GET /rates")(lambda r: (200, {"rate": 3}))
route("GET /invoices")(lambda r: (200, [{"due": 40}, {"due": 2}]))
route("POST /graphql")(lambda r: (200, {"data": {"rate": 3}}))
route("POST /token")(lambda r: (200, {"access_token": "example"}))
serve()
