"""The usual web servers and database libraries run unmodified, with several workers, against the real PostgreSQL."""

import os
import sys

import pytest

from sim.programs.linux.command import Command, install
from tests.programs.linux.running import needs_linux
from tests.programs.services.running import lines, needs_servers, system, verdict

pytestmark = [needs_linux, needs_servers]

DJANGO = """
    import os
    import django
    from django.conf import settings

    database = {"ENGINE": "django.db.backends.postgresql", "HOST": "db", "NAME": "postgres", "USER": "postgres"}
    settings.configure(ROOT_URLCONF=__name__, ALLOWED_HOSTS=["*"], DATABASES={"default": database})
    django.setup()
    from django.core.wsgi import get_wsgi_application
    from django.db import models
    from django.http import JsonResponse
    from django.urls import path

    class Row(models.Model):
        key = models.TextField(primary_key=True)

        class Meta:
            app_label, db_table = "web", "kv"

    def add(request, key):
        Row.objects.get_or_create(key=key)
        return JsonResponse({"pid": os.getpid(), "keys": [row.key for row in Row.objects.all()]})

    urlpatterns = [path("<path:key>", add)]
    app = get_wsgi_application()
"""
FASTAPI = """
    import os
    from fastapi import FastAPI
    from sqlalchemy import create_engine, text
    from sqlalchemy.ext.asyncio import create_async_engine

    app = FastAPI()
    INSERT = text("insert into kv values (:key) on conflict do nothing")

    def insert(connection, key):
        connection.execute(INSERT, {"key": key})
        return {"pid": os.getpid(), "keys": list(connection.scalars(text("select key from kv")))}

    if os.environ["DRIVER"] == "psycopg":
        engine = create_engine("postgresql+psycopg://postgres@db/postgres")

        @app.get("/{key:path}")
        def add(key: str):
            with engine.begin() as connection:
                return insert(connection, key)
    else:
        engine = create_async_engine("postgresql+asyncpg://postgres@db/postgres")

        @app.get("/{key:path}")
        async def add(key: str):
            async with engine.begin() as connection:
                return await connection.run_sync(insert, key)
"""
CLIENT = """
    import json
    from urllib.request import urlopen

    class Client:
        def add(self, key, value):
            return json.load(urlopen(f"http://web:8000/{value}"))["pid"]

        def verify(self, history):
            keys = json.load(urlopen("http://web:8000/last"))["keys"]
            assert {op.arg for op in history.ok()} <= set(keys)
"""
GUNICORN = "gunicorn --bind 0.0.0.0:8000 --workers 2 --preload web:app"
UVICORN = "uvicorn --host 0.0.0.0 --workers 2 web:app"


def serve(project, source, driver, faults=(), **program):
    project.write(web=source, caller=CLIENT)
    environment = {"PYTHONPATH": "/app", "DRIVER": driver}
    web = system(**program, client="caller:Client", depends_on="db", environment=environment)
    return project.run(
        duration="3s", systems={"db": {"model": "postgres", "nodes": 1}, "web": web}, faults=faults,
        workload={"system": "web", "clients": 3, "rate": "12/s"},
    )  # fmt: skip


@pytest.mark.parametrize(
    ("command", "source", "driver"),
    [
        pytest.param(GUNICORN, DJANGO, "psycopg", id="gunicorn-django"),
        pytest.param(UVICORN, FASTAPI, "psycopg", id="uvicorn-fastapi-psycopg"),
        pytest.param(UVICORN, FASTAPI, "asyncpg", id="uvicorn-fastapi-asyncpg"),
    ],
)
def test_a_killed_worker_is_replaced_and_nothing_acknowledged_is_lost(project, command, source, driver):
    kill = {"at": "1s", "kill": {"nodes": "web/n1", "process": "spawn_main" if command == UVICORN else "worker"}}
    result = serve(project, source, driver, [kill], command=command, ready=8000)
    assert (result.verdict, verdict(result, "verify").status) == ("pass", "pass"), result.notes
    killed = int(result.fired[0].effect.split()[2])
    later = {op.result for op in result.history.ops if op.outcome == "ok" and op.call_ns > 10**9}
    assert len(later) == 2
    assert killed not in later


def test_a_python_main_uses_a_database_that_is_a_command(project):
    result = serve(project, FASTAPI, "asyncpg", main="web:app")
    assert (result.verdict, verdict(result, "verify").status) == ("pass", "pass"), result.notes


def test_a_node_finds_current_bytecode_for_modules_that_the_host_never_compiled(project):
    script = "import lib, os; print(lib.VALUE, os.path.exists(lib.__cached__), os.listdir('/app').count('__pycache__'))"
    program = system(command=["python", "-c", script], environment={"PYTHONPATH": "/app"}, supervisor="never")
    for value in (1, 2):  # the same size, and most likely the same second
        project.write(lib=f"VALUE = {value}")
        assert [line for _, _, line in project.run(systems={"s": program}).printed] == [f"{value} True 0"]
    assert not (project.folder / "__pycache__").exists()


@pytest.mark.parametrize(
    "command", [["sh", "-c", "cd /tmp && command -v python || exec pytest"], "./start", "sh /app/start"]
)
def test_a_shell_finds_the_programs_beside_this_python(project, command):
    (project.folder / "start").write_text("#!/bin/sh\ncommand -v python || exec pytest\n")
    (project.folder / "start").chmod(0o755)
    result = project.run(systems={"s": system(command=command, supervisor="never")})
    assert lines(result) == [os.path.join(os.path.dirname(sys.executable), "python")]


@pytest.mark.parametrize(
    "command",
    [Command(["bash", "-euo", "pipefail", "-c", "A=1 sim"]), Command(["sleep"], setup=["sh", "-c", "exec sim"])],
)
def test_so_does_a_shell_with_options_and_one_in_setup(tmp_path, command):
    assert os.path.dirname(sys.executable) in install(command, [str(tmp_path)]).environment["PATH"].split(":")


@pytest.mark.parametrize(
    ("script", "environment"),
    [
        ("cat a", {}),  # the host has it too
        ("echo in the sim; /app/python -m sim # or; sim", {}),
        (". /app/venv/bin/activate && exec sim", {}),
        ("PATH=/app/bin; sim", {}),
        ("sim", {"PATH": "/app/bin"}),
    ],
)
def test_a_script_that_does_not_need_this_python_keeps_its_path_and_mounts(tmp_path, monkeypatch, script, environment):
    (tmp_path / "cat").touch()
    (tmp_path / "sim").touch()
    monkeypatch.setattr(sys, "executable", str(tmp_path / "python"))
    found, plain = (install(Command(["sh", "-c", text], environment), ["/app"]) for text in (script, "true"))
    assert found == plain
