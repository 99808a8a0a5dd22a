"""A queue whose worker takes a job and is killed: explain, the debugger, the page and the capture all tell of it."""

import json
import os
import shutil
import subprocess
from pathlib import Path

import pytest

import sim
from reports import frames
from sim.cli import main
from sim.execution.running import Running
from tests.programs.linux.running import needs_linux
from tests.reports.page.browser import browsing, needs_browser

pytestmark = needs_linux
Out = pytest.CaptureFixture[str]

FILES = {
    "lossy_queue.py": """
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.request import urlopen
jobs, done = [], []
class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        _, verb, name = self.path.split("/", 2)
        {"add": jobs, "done": done}.get(verb, []).append(name)
        answer = " ".join(done) if verb == "list" else jobs.pop(0) if verb == "take" and jobs else ""
        self.wfile.write(f"HTTP/1.0 200 OK\\r\\nContent-Length: {len(answer)}\\r\\n\\r\\n{answer}".encode())
def main():
    HTTPServer(("0.0.0.0", 80), Handler).serve_forever()
class Client:
    def draw_add(self, unique):
        return {"name": unique}
    def add(self, name):
        urlopen(f"http://queue/add/{name}").read()
    def verify(self, history):
        lost = {op.arg["name"] for op in history.ok()} - set(urlopen("http://queue/list/").read().decode().split())
        assert not lost
""",
    "worker.py": """
import os, socket, time
def ask(path):
    with socket.create_connection(("queue", 80)) as server:
        server.sendall(f"GET /{path} HTTP/1.0\\r\\n\\r\\n".encode())
        return server.makefile().read().rpartition("\\n")[2]
def work(name):
    os.write(journal, name.encode() + b" ")
    print("<b>working</b> on", name, flush=True)
    time.sleep(0.02)
def await_lock():
    os.read(os.pipe()[0], 1)
if os.path.exists("journal"):
    await_lock()
journal = os.open("journal", os.O_CREAT | os.O_WRONLY)
os.sync()
while True:
    if name := ask("take/"):
        work(name)
        ask("done/" + name)
    time.sleep(0.02)
""",
    "lossy.yaml": """
version: 1
name: lossy
duration: 3s
systems:
  queue: {model: program, nodes: 1, parameters: {main: "lossy_queue:main", client: "lossy_queue:Client"}}
  worker: {model: program, nodes: 1, parameters: {command: python -S /app/worker.py, depends_on: [queue]}}
workload: {system: queue, clients: 1, rate: 4/s}
faults:
  - {id: harmless, at: 2900ms, for: 1ms, pause: {nodes: queue/n1}}
  - {id: cut, after: {output: c1.3, node: worker/n1}, for: 100ms, crash: {nodes: worker/n1, disk: lose-unsynced}}
""",
}


def require(tool: str) -> None:
    if not shutil.which(tool):
        (pytest.fail if "SEEDSTORM_NEEDS_TOOLS" in os.environ else pytest.skip)(f"no {tool}")


@pytest.fixture(scope="module")
def saved(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("lossy")
    for name, text in FILES.items():
        (folder / name).write_text(text)
    assert main(["run", str(folder / "lossy.yaml"), "--seed", "1", "--save", str(folder)]) == 1
    return folder / "lossy" / "1"


def scenario(saved: Path) -> list[str]:
    return [str(saved.parent.with_suffix(".yaml")), "--seed", "1"]


def test_explain_follows_the_lost_job_and_keeps_what_its_budget_allowed(saved: Path, capsys: Out) -> None:
    assert main(["explain", *scenario(saved), "--runs", "5", "--jobs", "1"]) == 0
    rest = " ".join(capsys.readouterr().out.split())
    for text in (
        "likely crash of worker/n1", "not tried pause", "the story of queue/c1.3", "GET /take/ => 200 queue/c1.3",
        "from worker.py:5 in ask", "first writes it to /data/journal", "it is no longer in journal",
        "on worker/n1; then", "the crash of worker/n1", "stopped", "GET /take/", "just before", "worker.py:10 in work",
        "lossy_queue.py:12 in main", "waits in read for pipe", "without a timeout, since", "in await_lock", "left out",
    ):  # fmt: skip
        assert text in rest
        rest = rest.partition(text)[2]


def test_the_debugger_shows_stacks_and_requests_of_the_same_run(saved: Path, capsys: Out) -> None:
    commands = ["stacks all", "connections worker/n1", "requests all 1 done", "follow queue/c1.2"]
    assert main(["debug", *scenario(saved), "--json", *(f"-c{one}" for one in commands)]) == 0
    out, shown = capsys.readouterr()
    assert json.loads(out)["fingerprint"] == sim.run(scenario(saved)[0], seed=1).fingerprint
    for text in ("worker.py:12 in await_lock", "in serve_forever", "0 open connections", "... 1 earlier line"):
        assert text in shown
    assert "GET /done/queue/c1.2  => 200" in shown.partition("the story of queue/c1.2")[2]


def test_a_failure_of_programs_is_saved_from_one_run(
    saved: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    finish, runs = Running.finish, []
    monkeypatch.setattr(Running, "finish", lambda *given, **named: runs.append(1) or finish(*given, **named))
    assert main(["run", *scenario(saved), "--save", str(tmp_path)]) == 1
    run = sim.open_run(tmp_path / "lossy" / "1")
    assert len(frames.messages(run))
    assert frames.output(run).query("node == 'worker/n1'").line.iloc[-1] == "<b>working</b> on queue/c1.3"
    assert len(runs) == 1


def test_tshark_reads_the_requests_in_a_capture(saved: Path, tmp_path: Path) -> None:
    require("tshark")
    assert main(["export", str(saved), "--to", "pcap", "-o", str(tmp_path / "x.pcap")]) == 0
    fields = ("http.request.uri", "ip.src", "tcp.checksum.status", "ip.checksum.status", "tcp.analysis.lost_segment")
    command = ["tshark", "-nr", "x.pcap", "-otcp.check_checksum:TRUE", "-oip.check_checksum:TRUE", "-Ytcp", "-Tfields"]
    text = subprocess.check_output([*command, *(f"-e{one}" for one in fields)], cwd=tmp_path, text=True)
    rows = [tuple(line.split("\t")) for line in text.splitlines()]
    assert {row[2:] for row in rows} == {("1", "1", "")}
    assert [row[:2] for row in rows if "done" in row[0]] == [(f"/done/queue/c1.{n}", "10.0.0.3") for n in (1, 2)]


@needs_browser
def test_the_page_opens_on_the_fault_with_the_log(saved: Path, tmp_path: Path) -> None:
    assert main(["report", str(saved), "-o", str(tmp_path / "x.html")]) == 0
    with browsing() as browser:
        browser.open(tmp_path / "x.html")
        since, until = browser.window()
        assert since < sim.open_run(saved).fired[0].inject_ns / 1e9 < until < since + 1
        assert "crash of worker/n1" in browser.text("document.querySelector('#views .fault:not(.outside)').textContent")
        assert "<b>working</b> on queue/c1.3" in browser.text("document.getElementById('story').textContent")
        assert (browser.count("#log b"), browser.complaints()) == (0, [])
