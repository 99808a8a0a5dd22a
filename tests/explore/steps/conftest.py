import shutil
from pathlib import Path

import pytest

from sim.cli import main

SHOP = """
version: 3
name: shop
duration: 6s
systems:
  web: {model: program, parameters: {main: "stepshop:web", environment: {MISTAKE: none}}}
  bank: {model: program, role: external, parameters: {main: "stepshop:bank"}}
workload: {system: web, requests: {file: shop.http, quiet: 5s, within: 5s}}
"""
REQUESTS = """
POST http://localhost:8080/orders
Idempotency-Key: first

{"item": "book"}

###
GET http://localhost:8080/orders/{{token}}
"""
COUNTER = """
version: 3
name: counter
duration: 3s
systems:
  store:
    model: program
    parameters: {main: "stepshop:counter", client: "stepshop:CounterClient", environment: {MISTAKE: none}}
workload: {rate: 5/s}
nemesis: auto
"""


@pytest.fixture(scope="session")
def project(tmp_path_factory):
    """The scenarios are not in the working directory, so a saved finding must find its way back to them."""
    folder = tmp_path_factory.mktemp("steps") / "app"
    folder.mkdir()
    shutil.copy(Path(__file__).with_name("shop.py"), folder / "stepshop.py")
    for name, text in (("shop.yaml", SHOP), ("shop.http", REQUESTS), ("counter.yaml", COUNTER)):
        (folder / name).write_text(text)
    return folder


@pytest.fixture
def sim(project, monkeypatch, capsys):
    monkeypatch.chdir(project.parent)
    monkeypatch.setenv("COLUMNS", "300")

    def run(*words):
        jobs = ("--jobs", "1") if words[0] == "crash" and "--jobs" not in words else ()
        return main([*words, *jobs]), "".join(capsys.readouterr())

    return run
