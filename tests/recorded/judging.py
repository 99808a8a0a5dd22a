"""Builds baselines from written states, so that the comparison is tested without a simulation."""

import json

from sim.recorded.baseline import Baseline
from sim.recorded.comparison import Comparison, Interruption
from sim.recorded.damage import Assessment, DamageReport
from sim.recorded.files import Reply, Request
from sim.recorded.logins import StorePlan
from sim.recorded.observe import Observation
from sim.recorded.plan import Read, ReplayPlan
from sim.recorded.state import Answer, State
from sim.stores.contents import Contents, row_of

READ = "GET /orders"


def state(read=None, effects=(), **tables):
    """`read` is the body of the only read: a page, a status, or anything else as JSON."""
    contents = Contents({f"db.{name}": [row_of(row) for row in rows] for name, rows in tables.items()})
    if isinstance(read, int):
        return State(contents, {READ: Answer(Reply(read))}, list(effects))
    body = read if isinstance(read, str) else json.dumps(read)
    return State(contents, {} if read is None else {READ: Answer(Reply(200, (), body))}, list(effects))


def baseline_of(first, second=None, *, method="POST", ignore=(), idle=None, restarted=None, brisk=None):
    """Each state after the first follows one write."""
    writes = list(range(1, len(first)))
    requests = [Request("", method, "/orders")] * len(writes) + [Request("", "GET", "/orders")]
    answers = [Answer(Reply(200))] * len(requests)
    values = {number: {} for number in writes}
    slow = [
        Observation([*run, run[-1]], answers, values, idle or run[-1], restarted or idle or run[-1])
        for run in (first, second or first)
    ]
    plan = ReplayPlan(StorePlan({}), 0, [Read(READ, (len(requests),))], writes)
    return Baseline(requests, plan, slow, Observation([brisk or first[-1]], answers, values), ignore)


def assess(baseline, found, *, is_acknowledged, write=None):
    write = write or baseline.plan.writes[-1]
    interruption = Interruption(write, write, is_acknowledged=is_acknowledged)
    before = None if is_acknowledged else Comparison(baseline, found, interruption, write - 1)
    return Assessment(found, Comparison(baseline, found, interruption, write), before), interruption


def damage_in(baseline, found, *, is_acknowledged, write=None):
    assessment, interruption = assess(baseline, found, is_acknowledged=is_acknowledged, write=write)
    if not assessment.has_damage:
        return None
    return DamageReport(baseline, assessment, interruption, interruption.sent).damages()[0]
