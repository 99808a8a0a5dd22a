"""Templates for `sim new --service`: a web service on PostgreSQL, its client, a scenario and a test."""

_SERVICE = '''"""NAME: a shop on PostgreSQL. Put your own service here. It knows nothing of the simulator."""

import os

import psycopg
from flask import Flask

app = Flask(__name__)


def connect() -> psycopg.Connection:
    """A `with` block on the connection is one transaction. Add autocommit=True, and the test fails."""
    return psycopg.connect(os.environ["DATABASE_URL"], connect_timeout=2, tcp_user_timeout=2000, keepalives_idle=1)


@app.post("/orders/<order>/<int:count>")
def checkout(order: str, count: int) -> str:
    with connect() as db:
        if db.execute("insert into orders values (%s, %s) on conflict do nothing", [order, count]).rowcount:
            print("reserving for", order, flush=True)
            db.execute("select pg_sleep(0.01)")  # stands for further work
            db.execute("update stock set count = count - %s", [count])
    return "ok"


@app.get("/orders")
def orders() -> dict[str, int]:
    with connect() as db:
        return dict(db.execute("select id, count from orders").fetchall())


@app.get("/stock")
def stock() -> list[int]:
    with connect() as db:
        return [count for (count,) in db.execute("select count from stock")]
'''

_CLIENT = '''"""What the simulator does with NAME, and what must be true afterwards."""

import json
from urllib.request import urlopen

URL = "http://web:8000"


class Client:
    """Each public method is an operation of the workload. `draw_X` chooses the arguments of X."""

    def draw_checkout(self, random, unique):
        return {"order": unique.replace("/", "-"), "count": random.randint(1, 3)}

    def checkout(self, order, count):
        urlopen(f"{URL}/orders/{order}/{count}", data=b"").close()

    def stock(self):
        return json.load(urlopen(f"{URL}/stock"))[0]

    def verify(self, history):
        """Runs at the end, when all faults are healed."""
        orders = json.load(urlopen(f"{URL}/orders"))
        for op in history.ok("checkout"):
            assert op.arg["order"] in orders, "an acknowledged order is lost"
        assert self.stock() + sum(orders.values()) == 1000, "the stock and the orders disagree"
'''

_SCENARIO = """version: 3
name: NAME
date: TOMORROW # when the nodes boot, so that a certificate made today is valid
about: No acknowledged order is lost, and the stock agrees with the orders.
duration: 6s
settle: 2s
systems:
  db:
    model: postgres
    parameters:
      options: {recovery_init_sync_method: syncfs, max_files_per_process: 64} # for cheaper restarts
      sql: |
        create table orders (id text primary key, count int);
        create table stock as select 1000 as count;
  web:
    model: program
    parameters:
      command: gunicorn --bind 0.0.0.0:8000 --workers 2 --preload --chdir /app NAME:app
      environment: {DATABASE_URL: "postgresql://postgres@db/postgres"}
      depends_on: [db]
      ready: 8000
      client: NAME_client:Client
workload: {system: web, clients: 2, rate: 6/s, mix: {checkout: 3, stock: 1}}
faults:
  - {after: {output: reserving}, times: 5, kill: {nodes: web/n1, process: worker}}
network: {http2: decoded} # random `http` faults also hit gRPC
nemesis: auto # each seed adds its own crashes, partitions, and faults of links, clocks and disks
checks:
  - never-prints: PANIC
"""

_TEST = '''"""Run with `pytest`. For more seeds: `sim sweep NAME.yaml --for 5m`."""

from pathlib import Path


def test_NAME_keeps_its_promises_under_faults(sim_run):
    assert sim_run(Path(__file__).with_name("NAME.yaml"), seeds=range(1, 3)).ok
'''

SERVICE_FILES = {"NAME.py": _SERVICE, "NAME_client.py": _CLIENT, "NAME.yaml": _SCENARIO, "test_NAME.py": _TEST}
SERVICE_LIBRARIES = ("flask", "greenlet", "gunicorn", "psycopg", "asyncpg")
