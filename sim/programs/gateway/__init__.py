"""The gateway between a machine's TCP and its server program. It injects HTTP faults, charges costs and keeps records.

While nothing applies to a connection, its bytes pass unchanged and at the same instants, so the gateway moves no
fingerprint. The exception is TLS to a stub, which it decrypts if the scenario says so.

Read `gateway.py` (one for each machine), `link.py` (the bytes of one connection), and then `relay.py` and
`http2_relay.py` (its exchanges). `sim/wire` reads the messages.
"""
