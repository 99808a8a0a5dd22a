"""Closed orders, wrong clocks and restarted clients raise no false alarm, and hide no violation."""

import pytest

import sim
from models.gandom.events import WebhookArrived, WebhookQueued
from models.gandom.invariants.webhooks import WebhooksOnce
from models.gandom.protocol.domain.order import EXPIRED
from sim import SECOND, Emitted, RunRecord
from sim.checks.history import History
from sim.scenario.loader import load_text
from tests.models.gandom.stage import shipped

DECLINES = """
version: 1
name: declines
duration: 60s
settle: 20s
systems:
  bakery:
    model: gandom
    nodes: 3
    parameters: {admins: 0, scanners: 0, expiry: 1s, bad_cards: 60%, sync: 10s, contact: 30s}
workload:
  - {clients: 1, rate: 1/s, keys: 1, mix: {order: 1}, timeout: 5s, until: 20s}
"""
OFFSETS = """
version: 1
name: offsets
duration: 100s
settle: 90s
systems:
  bakery: {model: gandom, nodes: 3, parameters: {admins: 0, scanners: 0, webhook_cap: 2s, poll: 2s}}
machines: {clock: {offset: 1200s}}
workload:
  - {clients: 1, rate: 1/s, keys: 1, mix: {order: 1}, timeout: 5s, until: 5s}
"""


def test_a_customer_stops_paying_once_the_order_has_closed() -> None:
    run = sim.run(load_text(DECLINES), 1)
    closed = [op.arg[0] for op in run.history if isinstance(op.arg, tuple) and op.result == EXPIRED]
    assert len(closed) == len(set(closed))
    assert max(op.call_ns for op in run.history) < 35 * SECOND


def test_a_site_with_a_configured_clock_offset_may_refuse_every_webhook() -> None:
    assert not sim.run(load_text(OFFSETS), 2).failed


@pytest.mark.parametrize(("site_offset", "status"), [(0, "pass"), (1000 * SECOND, "fail")])
def test_a_stale_signature_is_excused_only_if_the_clocks_differ(site_offset: int, status: str) -> None:
    check = WebhooksOnce(within_ns=SECOND)
    check.observe(Emitted(0, "n3", 1, 0, WebhookQueued("w", now=1000 * SECOND)))
    check.observe(Emitted(SECOND, "n2", 1, 1, WebhookArrived("w", 500 * SECOND, now=SECOND + site_offset)))
    assert check.conclude(RunRecord(History(()), 0, 9 * SECOND, 0, ("n2", "n3"), ())).status == status


def test_a_restarted_client_uses_new_request_ids() -> None:
    crashes = "faults=[{every: 4s, for: 50ms, crash: {nodes: clients}}]"
    assert not shipped("calm", 1, "duration=35s", "checks=[]", crashes).failed
