"""Searches for the published findings that sweeps miss, with `sim crash SCENARIO --depth 2`.

The search gets a finding's scenario without its faults. It has succeeded when it reports the kind of failure that the
whole scenario shows. Where several bugs have the same kind, the fault must also follow the right step.
"""

import re
from collections.abc import Iterator
from typing import Final

import sim
from benchmarks.finding.bugs import ROOT
from benchmarks.finding.processor import ProcessorClock
from sim.execution.known import named_failures
from sim.explore.steps.campaign import step_test
from sim.explore.steps.result import StepFinding, StepTest

_BY_FOLDER = {
    "queues": "rq-retry streaq-dependent docket-waiter procrastinate-finish saq-group dramatiq-consumer",
    "servers": "nats-update nats-compressed nats-encrypt rabbitmq-feature-flags redis-manifest redis-zeros "
    "nats-replay-interest nats-replay-limit nats-replay-purge",
    "raft": "wal-sealed-tail seaweedfs-stale-compaction raft-log-torn-record raft-rs-demoted-leader "
    "seaweedfs-single-server hashicorp-late-reply hashicorp-nonvoter-read seaweedfs-no-election",
}
MISSED: Final = {
    name: ROOT / "scenarios" / "findings" / folder / f"{name}.yaml"
    for folder, names in _BY_FOLDER.items()
    for name in names.split()
}

_STEPS: Final = {"nats-compressed": r"after `\w+ \S+/1\.blk", "nats-encrypt": r"and then .*(1\.key|1\.blk)"}


def search_steps(name: str, seconds: float) -> Iterator[tuple[float, str, str]]:
    """Yield (processor seconds since the last, outcome, text) for each finding, and for the rest of the search."""
    loaded = sim.load(MISSED[name])
    published = set(named_failures(sim.run(loaded)))
    clock, lines = ProcessorClock(), list[tuple[float, str, str]]()
    began = clock.seconds()

    def on_finding(_: int, finding: StepFinding) -> None:
        is_published = any(failure.kind in published for failure in finding.failures)
        is_published &= re.search(_STEPS.get(name, ""), finding.sentence) is not None
        text = f"{finding.sentence} ({finding.failure.detail})"
        lines.append((clock.seconds() - began, "violation" if is_published else "another finding", text))

    def on_progress(_: str) -> None:
        if clock.seconds() - began >= seconds or any(outcome == "violation" for _, outcome, _ in lines):
            raise KeyboardInterrupt  # the search returns what it knows

    result = step_test(loaded, StepTest(depth=2), on_progress=on_progress, on_finding=on_finding)
    lines.append((clock.seconds() - began, "end", "; ".join((f"{result.runs} runs", *result.undecided))))
    before = 0.0
    for spent, outcome, text in lines:
        yield spent - before, outcome, text
        before = spent
