"""Measures how long clients took to make progress again after each fault healed."""

from dataclasses import dataclass

from sim.execution.result import Run


@dataclass(frozen=True)
class Recovery:
    """The recovery from one fault."""

    scenario: str
    seed: int
    fault: str
    kind: str
    duration_ns: int | None
    """The time from healing until the first success of an operation that was called after healing, or None."""


def recoveries(run: Run) -> list[Recovery]:
    """Return a recovery for each fault that healed before the last client call."""
    successes = sorted((op.ret_ns, op.call_ns) for op in run.history if op.outcome == "ok" and op.ret_ns is not None)
    last_call_ns = max((op.call_ns for op in run.history), default=0)
    results = []
    for fault in run.fired:
        healed = fault.heal_ns
        if healed is not None and healed < last_call_ns and not fault.is_permanent:
            first_success_ns = next((ret for ret, call in successes if ret >= healed and call >= healed), None)
            after = None if first_success_ns is None else first_success_ns - healed
            results.append(
                Recovery(scenario=run.scenario, seed=run.seed, fault=fault.id, kind=fault.kind, duration_ns=after)
            )
    return results
