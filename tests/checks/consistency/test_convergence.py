"""Replicas agree in time, too late or never; who is gone is no evidence, and who is busy no proof."""

import random

import pytest

from sim.checks.check import RunRecord
from sim.checks.consistency.convergence import Convergence
from sim.checks.history import History, Op
from sim.invariants import ReplicaGone, ReplicaState
from sim.world.message import Emitted, check_fields
from tests.checks.consistency.stores import SECOND, row

Told = tuple[float, str, bytes | int | None]


def verdict_of(
    told: list[Told], history: History | None = None, *, end: int = 30, down: tuple[str, ...] = ()
) -> tuple[str, str]:
    """The storm ends at 10s, replicas have 5s. None for a digest: gone."""
    check = Convergence(within=5 * SECOND)
    for at, node, digest in told:
        event = ReplicaGone() if digest is None else ReplicaState(digest)
        check.observe(Emitted(int(at * SECOND), node, 1, 0, event))
    nodes = tuple(dict.fromkeys(node for _, node, _ in told))
    verdict = check.conclude(RunRecord(history or History(), 10 * SECOND, end * SECOND, 1, nodes, (), down=down))
    assert verdict.status != "fail" or verdict.evidence
    return verdict.status, verdict.detail


def test_events_can_be_said() -> None:
    check_fields(ReplicaState)
    check_fields(ReplicaGone)


@pytest.mark.parametrize(
    ("told", "expected"),
    [
        ([(1, "a", 1), (2, "b", 1)], ("pass", "2 replicas agree 0s after the fault phase")),
        ([(1, "a", 1), (2, "b", 2), (13, "b", 1)], ("pass", "2 replicas agree 3s after the fault phase")),
        ([(1, "a", 1), (2, "b", 2), (15, "b", 1)], ("pass", "2 replicas agree 5s after the fault phase")),
        (
            [(1, "a", 1), (2, "b", 2), (16, "b", 1)],
            ("fail", "the replicas did not agree until 16s, 6s after the fault phase"),
        ),
        ([(1, "a", 1), (2, "b", 2)], ("fail", "the replicas differ at the end: a: 1; b: 2")),
        (
            [(1, "a", 1), (2, "b", 1), (20, "a", 2)],
            ("fail", "the replicas differ at the end: a: 2; b: 1"),
        ),
        ([(1, "a", 1), (2, "b", 1), (20, "a", 2), (21, "b", 2)], ("pass", "2 replicas agree 0s after the fault phase")),
        ([(1, "a", 1), (2, "b", 1), (20, "a", 2), (20, "b", 2)], ("pass", "2 replicas agree 0s after the fault phase")),
        (
            [(1, "a", 1), (2, "b", 1), (28, "a", 2)],
            ("unknown", "the replicas differed for the last 2s, which is within the time limit"),
        ),
        (
            [(1, "a", 1), (2, "b", 2), (2, "c", 1), (9, "b", None)],
            ("pass", "2 replicas agree 0s after the fault phase"),
        ),
        (
            [(1, "a", 1), (2, "b", 2), (9, "b", None), (11, "b", 3)],
            ("fail", "the replicas differ at the end: a: 1; b: 3"),
        ),
        ([(1, "a", None)], ("unknown", "no replica reported its state")),
    ],
)
def test_how_long_replicas_are_apart_decides(told: list[Told], expected: tuple[str, str]) -> None:
    assert verdict_of(told) == expected


def test_another_node_may_say_who_is_gone() -> None:
    check = Convergence(within=5 * SECOND)
    told = [(1, node, ReplicaState(digest)) for node, digest in (("a", 1), ("b", 2), ("c", 1))]
    for at, node, event in (*told, (3, "a", ReplicaGone("b"))):
        check.observe(Emitted(at * SECOND, node, 1, 0, event))
    record = RunRecord(History(), 10 * SECOND, 30 * SECOND, 1, ("a", "b", "c"), ())
    assert check.conclude(record).status == "pass"


def test_a_replica_that_never_comes_back_is_not_waited_for() -> None:
    told: list[Told] = [(1, "a", 1), (1, "b", 1), (1, "c", 9)]
    assert verdict_of(told)[0] == "fail"
    assert verdict_of(told, down=("c",)) == ("pass", "2 replicas agree 0s after the fault phase")
    assert verdict_of(told, down=("b", "c")) == (
        "unknown",
        "no two replicas were live after the fault phase, so there was nothing to compare",
    )


def busy(until: int) -> History:
    """A client that calls every two seconds."""
    return History(row(n, "c", "put", "x", n) for n in range(until // 2))


def test_clients_that_keep_calling_do_not_hide_a_replica_that_stays_apart() -> None:
    """Each put moves one replica, the other follows a second later; and then one is apart for ever."""
    moving: list[Told] = [(1, "a", 1), (1, "b", 1)]
    for second in range(10, 30, 2):
        moving += [(second, "a", second), (second + 1, "b", second)]
    assert verdict_of(moving, busy(30))[0] == "pass"
    never: list[Told] = [(1, "a", 1), (1, "b", 2)]
    assert verdict_of(never, busy(30)) == ("fail", "the replicas differ at the end: a: 1; b: 2")


def calls(spans: list[tuple[float, float]]) -> History:
    """Operations with these call and return times, in seconds."""
    return History(
        Op(n, n, "c", "put", "x", n, None, "ok", 2 * n, 2 * n + 1, int(call * SECOND), int(ret * SECOND))
        for n, (call, ret) in enumerate(spans)
    )


def test_operations_that_change_no_replica_excuse_nothing() -> None:
    always = calls([(second, second + 1) for second in range(2, 30)])
    assert verdict_of([(1, "a", 1), (1, "b", 2)], always)[0] == "fail"


def test_the_time_of_pending_writes_is_not_counted() -> None:
    told: list[Told] = [(1, "a", 1), (1, "b", 1), (12, "a", 2), (20, "b", 2)]
    assert verdict_of(told, calls([(12, 16)])) == (
        "unknown",
        "the replicas differed for 8s, but writes were pending for 4s of it",
    )
    assert verdict_of(told, calls([(12, 14)]))[0] == "fail"


def replicated(writes: list[float], spread: float, *, broken_from: float = 30) -> tuple[str, str]:
    """Judge a run in which `b` follows each write of `a` after `spread`. From `broken_from` on, it gets them wrong."""
    told: list[Told] = [(0, "a", 0), (0, "b", 0)]
    for number, at in enumerate(writes, 1):
        told += [(at, "a", number), (at + spread, "b", number if at < broken_from else -number)]
    return verdict_of(sorted(entry for entry in told if entry[0] < 30), calls([(at, at + 0.001) for at in writes]))


def test_steady_writes_do_not_hide_replicas_that_had_time_to_agree() -> None:
    writes = [n / 5 for n in range(1, 150)]
    assert replicated(writes, 0.01)[0] == "pass"
    assert replicated(writes, 0.01, broken_from=12)[0] == "fail"


def test_writes_that_outrun_their_spread_fail_no_correct_system() -> None:
    statuses = set()
    for seed in range(100):
        chance = random.Random(seed)
        writes = sorted(chance.uniform(0, 30) for _ in range(chance.randrange(30, 400)))
        statuses.add(replicated(writes, chance.uniform(0.05, 1))[0])
    assert statuses == {"pass", "unknown"}


def test_a_burst_of_writes_after_a_slow_start_is_unknown() -> None:
    writes = [n / 4 for n in range(1, 48)] + [12 + n / 50 for n in range(900)]
    status, detail = replicated(writes, 0.05)
    assert status == "unknown"
    assert detail.endswith("but writes may have come faster than they spread")


@pytest.mark.parametrize(("pause", "status"), [(0.3, "fail"), (0.05, "unknown")])
def test_a_replica_that_is_left_out_fails_if_the_writes_gave_it_time(pause: float, status: str) -> None:
    """The replicas needed 0.1s once and 0.8s five times. From 12s on, `c` changes but never matches the others."""
    writes = [1, 2, 3, 4, 5, 6, *(12 + n * pause for n in range(int(17.9 / pause)))]
    told: list[Told] = [(0, node, 0) for node in "abc"]
    for n, at in enumerate(writes, 1):
        late = (at + 0.02, "c", -n) if at >= 12 else (at + (0.1 if at == 1 else 0.8), "c", n)
        told += [(at, "a", n), (at + 0.01, "b", n), late]
    assert verdict_of(told, calls([(at, at + 0.001) for at in writes]))[0] == status


def test_replicas_that_keep_changing_after_the_last_operation_fail() -> None:
    apart: list[Told] = [(second, node, 100 * second + ord(node)) for second in range(12, 30) for node in "ab"]
    assert verdict_of([(0, "a", 0), (0, "b", 0), *apart], calls([(13, 13.001)]))[0] == "fail"


def test_a_write_just_before_the_end_does_not_make_the_verdict_unknown() -> None:
    told: list[Told] = [(1, "a", 1), (1, "b", 1), (29, "a", 2)]
    assert verdict_of(told, calls([(28.9, 29)]))[0] == "pass"
    assert verdict_of(told, calls([(3, 4)]))[0] == "unknown"


def defined(told: list[Told]) -> str:
    """By looking at every instant between two seconds. Nobody calls anything."""
    known = {node for _, node, digest in told if digest is not None}
    longest = current = most = 0
    for second in range(10, 30):
        first = {node for at, node, _ in told if at <= second}
        states = {node: digest for at, node, digest in told if at <= second}
        values = {digest for digest in states.values() if digest is not None}
        current = current + 1 if len(values) > 1 or not known <= first else 0
        longest = max(longest, current)
        most = max(most, sum(digest is not None for digest in states.values()))
    if longest > 5:
        return "fail"
    return "unknown" if current or most < 2 else "pass"


def test_verdicts_agree_with_looking_at_every_instant() -> None:
    counts = {"pass": 0, "fail": 0, "unknown": 0}
    for seed in range(2_000):
        chance = random.Random(seed)
        times = sorted(chance.randrange(1, 30) for _ in range(chance.randrange(1, 12)))
        told: list[Told] = [(at, chance.choice("abc"), chance.choice([1, 1, 1, 2, None])) for at in times]
        status = verdict_of(told)[0]
        assert status == defined(told), f"seed {seed}: {told}"
        counts[status] += 1
    assert min(counts.values()) > 100
