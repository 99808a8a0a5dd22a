"""A valid document may become DEAD only if all its attempts really failed."""

import pytest

from models.smartsearch.protocol.ingestion.database import JobTransactions
from models.smartsearch.protocol.ingestion.worker import Attempt
from sim import Refused
from sim.execution.running import run
from sim.scenario.loader import load_text

SCENARIO = """
version: 1
name: dead-documents
duration: 10s
settle: 9900ms
systems:
  search:
    model: smartsearch
    nodes: 11
    parameters: {{fetch_wait: 200ms, replica_lag: 500ms, group_session: 600ms, relay_poll: 100ms, partitions: 1,
                 retry_first: 50ms, embed_first: 20ms, embed_timeout: 400ms, embed_mean: 30ms, paragraphs: 8,
                 lease: 60ms, sweep: 20ms, attempts_max: {attempts}}}
network: {{latency: 1ms, loss: {loss}}}
workload: [{{clients: 2, rate: 5/s, keys: 4, mix: {{submit: 1}}, timeout: 1s, until: 3s}}]
"""


def liveness_failure(attempts: int, loss: str) -> str:
    result = run(load_text(SCENARIO.format(attempts=attempts, loss=loss)), 1)
    return "".join(verdict.detail for verdict in result.failed if verdict.check == "liveness")


def test_background_loss_may_use_up_the_only_attempt(monkeypatch: pytest.MonkeyPatch) -> None:
    assert not liveness_failure(1, "2%")
    monkeypatch.setattr("models.smartsearch.invariants.attempts.AttemptHistory._had_reason_to_fail", lambda *_: False)
    assert "is DEAD" in liveness_failure(1, "2%")


def test_a_job_must_not_die_with_attempts_left(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(JobTransactions, "retries_exhausted", lambda _, job: job.tries > 0)
    assert "after 1 of 2 attempts" in liveness_failure(2, "2%")


async def refuse(*_: object) -> None:
    raise Refused("without a reason")


async def do_nothing(*_: object) -> None:
    pass


@pytest.mark.parametrize(("method", "bug"), [("embed", refuse), ("_renew", do_nothing)])
def test_an_attempt_must_not_fail_without_a_reason(monkeypatch: pytest.MonkeyPatch, method: str, bug: object) -> None:
    monkeypatch.setattr(Attempt, method, bug)
    assert "met no fault and no timeout" in liveness_failure(1, "0%")
