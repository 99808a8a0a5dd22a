"""`sim explain` shows the fault that a failure needs, and no fault that it has found unnecessary."""

import sim
from reports.console import console
from reports.explanations import show_explanation
from reports.page.needed_faults import needed_faults_of
from reports.page.programs import lead_of
from reports.page.recording import record
from sim.explore.explain import explain
from sim.world.units import MS, SECOND, format_ns
from tests.programs.linux.running import needs_linux
from tests.programs.services.running import project, system

__all__ = ["project"]
pytestmark = needs_linux

SERVICE = """
    import time
    from urllib.request import urlopen

    keys = set()

    def store(environ, start):
        _, verb, key = environ["PATH_INFO"].split("/", 2)
        if verb != "has":
            keys.add((verb, key))
        start("200 OK", [])
        return [b"%d" % ((("head", key) in keys) + (("body", key) in keys))]

    def web(environ, start):
        _, verb, name = environ["PATH_INFO"].split("/", 2)
        if verb == "create":
            urlopen(f"http://store:8000/head/{name}").read()
            time.sleep(0.2)
            urlopen(f"http://store:8000/body/{name}").read()
        else:
            urlopen(f"http://store:8000/checked/{name}").read()
        start("200 OK", [])
        return [urlopen(f"http://store:8000/has/{name}").read()]

    class Client:
        def create(self, key, name):
            urlopen(f"http://web:8000/create/{name}").read()

        def verify(self, history):
            for op in history:
                assert urlopen(f"http://web:8000/check/{op.arg}").read() != b"1", f"half of {op.arg} exists"
"""
POLLER = """
    import os, time

    for _ in range(10):
        time.sleep(0.1)
        print(time.time(), flush=True)
    while not os.path.exists("never"):
        time.sleep(0.1)
"""


def test_the_story_ends_with_the_needed_fault_on_the_clock_of_the_logs(project, capsys):
    project.write(halves=SERVICE, poller=POLLER)
    loaded = project.load(
        version=3,
        duration="5s",
        systems={
            "store": system(main="halves:store"),
            "web": system(main="halves:web", client="halves:Client"),
            "poller": system(command="python -S /app/poller.py", ready="."),
        },
        workload={"system": "web", "operations": [{"at": "100ms", "create": ["k", "order17"]}]},
        faults=[
            {"id": "cause", "at": "200ms", "for": "10ms", "crash": {"nodes": "web/n1"}},
            {"id": "harmless", "every": "900ms", "for": "5ms", "pause": {"nodes": "store/n1"}},
        ],
    )
    explanation = explain(loaded, 1)
    story, result = explanation.findings.story, sim.run(loaded)
    assert [fault.id for fault in story.faults] == [fault.id for fault in explanation.findings.suspects] == ["cause"]
    assert "/head/order17" in story.last.text
    assert result.origin_ns >= 100 * MS
    show_explanation(console(plain=True), explanation)
    assert f"needed      crash of web/n1 at {format_ns(result.origin_ns + 200 * MS)}" in capsys.readouterr().out

    (poller,) = (view for view in explanation.findings.processes if view.node == "poller/n1")
    assert SECOND < poller.threads[0].since_ns < 1500 * MS

    recording = record(loaded, 1)
    view = lead_of(recording, explanation.verdict, needed_faults_of(explanation.attribution)).view
    assert view.since * 1000 <= result.fired[0].inject_ns <= view.until * 1000 < SECOND
