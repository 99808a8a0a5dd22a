"""Twins and old disks, on a counter that both kinds of node can run."""

import pytest

from tests.programs.linux.running import needs_linux
from tests.programs.services.running import system

COUNTER = """
    import os, socket

    def main():
        listener = socket.create_server(("", 80))
        while True:
            with listener.accept()[0] as peer, open("count", "ab", buffering=0) as file:
                file.write(b".")
                os.fsync(file.fileno())
                peer.sendall(b"%d" % os.path.getsize("count"))

    class Client:
        def count(self):
            with socket.create_connection(("n1", 80)) as server:
                return int(server.recv(9))

    if __name__ == "__main__":
        main()
"""
TWIN = {"at": "1s", "for": "1s", "byzantine": {"nodes": "n1", "twin": {"with": "c2"}}}
COMMAND = {"command": "python -S /app/lying_counter.py", "ready": 80}


@pytest.fixture(
    params=[{"main": "lying_counter:main"}, pytest.param(COMMAND, marks=[needs_linux])],
    ids=["main", "command"],
)
def under(request, project):
    project.write(lying_counter=COUNTER)
    systems = {"s": system(client="lying_counter:Client", **request.param)}
    workload = {"clients": 2, "rate": "30/s", "timeout": "100ms"}
    return lambda *faults: project.run(duration="3s", settle="0s", systems=systems, workload=workload, faults=faults)


def counts(result, since, until, client=""):
    ops = (op for op in result.history if op.outcome == "ok" and client in ("", op.client))
    return sorted(op.result for op in ops if since * 1e9 < op.call_ns < until * 1e9)


def test_both_copies_go_on_from_one_disk_and_the_first_remains(under):
    result = under(TWIN)
    first, second = counts(result, 1, 2, "c1"), counts(result, 1, 2, "c2")
    assert first[:3] == second[:3]
    assert first[0] > counts(result, 0, 1)[-1]
    assert counts(result, 2, 3)[0] == first[-1] + 1
    assert counts(result, 2, 3, "c2")
    assert under(TWIN).fingerprint == result.fingerprint


def test_a_fault_of_the_network_hits_the_twin_and_a_crash_does_not(under):
    loss = {"at": "1200ms", "for": "300ms", "link": {"from": "n1", "to": "c2", "both": False, "loss": "100%"}}
    result = under(TWIN, loss, {"at": "1100ms", "for": "1s", "crash": {"nodes": "n1"}})
    assert not counts(result, 1.2, 1.4) + counts(result, 1.1, 2, "c1")
    assert counts(result, 1.5, 2, "c2")


def test_what_a_twin_of_a_program_cannot_do_is_skipped(under):
    by_type = {"at": "100ms", "for": "100ms", "byzantine": {"nodes": "n1", "twin": {"to": "c1"}}}
    assert len(under(by_type, TWIN, {**TWIN, "at": "1500ms"}).fired) == 1


@pytest.mark.parametrize(
    "meanwhile", [[], [{"at": "1700ms", "for": "100ms", "crash": {"nodes": "n1", "disk": "wipe"}}]]
)
def test_a_rollback_returns_to_the_disk_of_its_beginning(under, meanwhile):
    result = under({"at": "1s", "for": "1s", "rollback": {"nodes": "n1"}}, *meanwhile)
    assert counts(result, 2, 3)[:3] == counts(result, 1, 1.6)[:3]
    assert counts(result, 2, 3)[0] > 1
