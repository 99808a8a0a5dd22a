"""A failed recovery shows its cause and costs little, and a slow recovery still passes."""

import pytest

from sim.world.units import SECOND
from tests.programs.services.running import lines, system, verdict

SERVER = """
    import os, sys, time

    how, limit = os.environ["HOW"], int(os.environ["LIMIT"])
    restarted = os.path.exists("since")
    if not restarted:
        open("since", "w").write(str(time.time()))
    since = float(open("since").read())

    def is_broken():
        return restarted and time.time() < since + limit

    print("starting", flush=True)
    if how == "exits" and is_broken():
        sys.exit("Error: the lease is held")
    if how == "leases" and restarted:
        if time.time() < since + limit:
            sys.exit("Error: the lease is held")
        open("since", "w").write(str(time.time()))
    if how == "replays" and restarted:
        with open("progress", "a") as file:
            file.write("x")
        if os.path.getsize("progress") < limit:
            sys.exit("Error: out of memory")

    requests = []

    def app(environ, start):
        print("ERROR the cache is cold", flush=True)
        requests.append(1)
        fails = (how == "errors" and is_broken()) or (how == "stale" and restarted and len(requests) <= limit)
        if fails:
            print(f"\\x1b[31mERROR\\x1b[0m index {int(time.time())} cannot be loaded", flush=True)
        start("500 Internal Server Error" if fails else "200 OK", [])
        return [b""]
"""
CLIENT = """
    from urllib.request import urlopen

    class Client:
        def ask(self):
            urlopen("http://s:8000/").read()
"""


def run_broken(project, how, limit, **more):
    project.write(server=SERVER, asker=CLIENT)
    return project.run(
        version=3,
        systems={"s": system(main="server:app", client="asker:Client", environment={"HOW": how, "LIMIT": limit})},
        workload={"clients": 1, "rate": "5/s"},
        faults=[{"at": "1s", "for": "10ms", "crash": {"nodes": "n1", "disk": "keep"}}],
        **more,
    )


def test_the_verdict_quotes_the_new_error_of_the_server_without_colours(project):
    result = run_broken(project, "errors", 9999)
    failure = verdict(result, "recovery")
    assert "HTTP Error 500" in failure.detail
    assert " times: ERROR index 1" in failure.detail
    assert failure.identity == "s no-answers: ERROR index N cannot be loaded"
    assert len(result.history) * 2 < len(run_broken(project, "errors", 9999, recovery={"back_off": False}).history)


def test_a_server_that_can_never_start_ends_the_wait_early(project):
    result = run_broken(project, "exits", 9999)
    failure = verdict(result, "recovery")
    assert (failure.status, failure.variant) == ("fail", "exits")
    assert "the wait ended early" in failure.detail
    assert result.virtual_ns < 30 * SECOND
    assert lines(result).count("starting") < 10


@pytest.mark.parametrize(
    ("how", "limit"),
    [("errors", 100), ("errors", 298), ("exits", 60), ("exits", 285), ("leases", 200), ("replays", 20), ("stale", 100)],
)
def test_a_slow_recovery_passes(project, how, limit):
    result = run_broken(project, how, limit)
    assert verdict(result, "recovery").status == "pass"
    assert how in ("replays", "stale") or result.virtual_ns > limit * SECOND


def test_no_request_reaches_a_server_during_its_trial_start(project):
    """The trial's disk is thrown away, and with it whatever the server had acknowledged."""
    feeder = """
        import time
        from urllib.request import urlopen

        while True:
            time.sleep(0.005)
            try:
                urlopen("http://s:8000/", timeout=0.01).read()
                print("answered at", time.monotonic(), flush=True)
            except OSError:
                pass
    """
    project.write(server=SERVER, feeder=feeder)
    systems = {"s": system(main="server:app", environment={"HOW": "exits", "LIMIT": 20}), "f": system(main="feeder")}
    crash = {"at": "200ms", "for": "10ms", "crash": {"nodes": "s/n1", "disk": "keep"}}
    result = project.run(version=3, duration="500ms", systems=systems, faults=[crash])
    answered = [at_ns for at_ns, _, line in result.printed if line.startswith("answered") and at_ns > SECOND]
    assert min(answered) > 20 * SECOND
