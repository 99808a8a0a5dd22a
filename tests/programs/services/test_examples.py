"""The scenarios in scenarios/services do what their comments say, and so do the template and the page."""

import re
import shlex
import subprocess
import sys
from pathlib import Path

import pytest

from sim import load, run
from sim.cli import main
from tests.campaign import soak_only
from tests.programs.linux.running import needs_linux
from tests.programs.services.running import needs_servers, verdict

pytestmark = [needs_linux, needs_servers]

ROOT = Path(__file__).parents[3]
FOLDER = ROOT / "scenarios" / "services"
SHORT = ("duration=7s", "settle=1s", "nemesis=null")
SYMPTOMS = {
    "no-outbox": "does not find it",
    "early-ack": "does not find it",
    "no-key": "stored more than once",
    "read-modify-write": "differs from its entries",
    "late-key": "booked more than once",
    "no-fencing": "booked more than once",
}
MISTAKES = [
    pytest.param(name, option, id=option.rpartition("=")[2])
    for name in ("ingestion", "payments")
    for option in re.findall(r"--set (\S+)", (FOLDER / f"{name}.yaml").read_text())
]
REPORTS = sorted(path.stem for path in FOLDER.glob("*-*.yaml"))


@pytest.mark.parametrize("name", ["ingestion", "payments"])
def test_an_example_keeps_its_promises(name):
    result = run(load(FOLDER / f"{name}.yaml", SHORT))
    assert (result.verdict, verdict(result, "verify").status) == ("pass", "pass")
    assert verdict(result, "assertions").status == "pass"


@pytest.mark.parametrize(("name", "option"), MISTAKES)
def test_each_mistake_is_found(name, option):
    result = run(load(FOLDER / f"{name}.yaml", (*SHORT, option)))
    assert SYMPTOMS[option.rpartition("=")[2]] in verdict(result, "verify").detail


@pytest.mark.parametrize(
    ("mistake", "failed"),
    [
        ("", []),
        ("no-key", ["effects-once"]),
        ("cut-stream", ["agent/verify"]),
        ("eager-retries", ["token-budget"]),
        ("one-connection", ["recovery"]),
    ],
)
def test_the_agent_fails_only_with_a_mistake(mistake, failed):
    options = ("nemesis=null", "duration=9s", "recovery.within=10s")
    result = run(load(FOLDER / "agent.yaml", (*options, f"systems.agent.parameters.environment.MISTAKE='{mistake}'")))
    assert ([check.check for check in result.failed], result.verdict) == (failed, "fail" if failed else "pass")


@pytest.mark.parametrize("name", REPORTS)
def test_a_public_report_comes_out_as_its_scenario_says(name):
    scenario = load(FOLDER / f"{name}.yaml")
    assert run(scenario).as_expected
    if scenario.scenario.expect != "pass":
        (remedy,) = re.findall(r"^# Passes.*?: (--set .*)", scenario.text, re.MULTILINE)
        assert run(load(scenario.path, (*shlex.split(remedy)[1::2], "expect=pass"))).verdict == "pass"


@soak_only
def test_celery_5_2_takes_no_tasks_after_redis_has_restarted(tmp_path):
    old = ["celery==5.2.7", "kombu==5.2.4", "redis==4.5.1", "setuptools<70"]
    subprocess.run([sys.executable, "-m", "pip", "install", "--quiet", "--target", tmp_path, *old], check=True)
    changes = (f"environment.PYTHONPATH=/app:{tmp_path}", f"mounts=[{tmp_path}]")
    result = run(load(FOLDER / "celery-8091.yaml", tuple(f"systems.worker.parameters.{one}" for one in changes)))
    assert "c1.2 neither ran nor failed" in verdict(result, "verify").detail


def test_a_new_service_passes_until_its_transaction_is_taken_out(project):
    assert main(["new", "--service", "kiosk"]) == 0
    assert run(load("kiosk.yaml")).verdict == "pass"
    source = Path("kiosk.py")
    source.write_text(source.read_text().replace("connect_timeout=2", "autocommit=True"))
    assert "the stock and the orders disagree" in verdict(run(load("kiosk.yaml")), "verify").detail


def test_every_command_of_the_page_does_what_it_says(tmp_path):
    page = (ROOT / "docs" / "services.md").read_text()
    for name, text in re.findall(r"`(\w+\.\w+)`:\n\n```\w+\n(.*?)```", page, flags=re.S):
        (tmp_path / name).write_text(text)
    outputs = {}
    for command in re.findall(r"^\$ ((?:sim|pytest) .*)", page, flags=re.M):
        words, service = shlex.split(command), tmp_path / "tickets.py"
        if words[1] == "sweep":
            service.write_text(service.read_text().replace(", autocommit=True", ""))
        done = subprocess.run([sys.executable, "-m", *words], cwd=tmp_path, capture_output=True, text=True, check=False)
        assert done.returncode == (words[1] == "run"), (command, done.stdout, done.stderr)
        outputs[words[1]] = done.stdout
        if words[1] == "shrink":
            (shrunk,) = tmp_path.glob("scenarios/*/*.yaml")
            assert subprocess.run([sys.executable, "-m", "sim", "run", shrunk], cwd=tmp_path).returncode == 0
    assert re.search(r"FAIL  web/verify +(.*)", page)[1] in " ".join(outputs["run"].split())
    assert re.search(r"\| charging .*kill of web/n1.*\| .*Booting worker", outputs["explain"], flags=re.S)
    assert re.search(r"calls buy.*\| charging .*kill of web/n1", (tmp_path / "tickets.html").read_text(), flags=re.S)
