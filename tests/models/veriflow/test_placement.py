"""Placement, preemption and shares against brute force on small clusters."""

from fractions import Fraction

from hypothesis import given, settings
from hypothesis import strategies as st

from models.veriflow.analysis import oracles
from models.veriflow.analysis.oracles import Gang, ratios
from models.veriflow.protocol.objects import Claim, Job, Member
from models.veriflow.protocol.parts import Parts
from models.veriflow.protocol.policy import EvictionRules, FairShare
from models.veriflow.protocol.scheduling.cache import SchedulerCache
from models.veriflow.protocol.scheduling.scheduler import JobPicker
from models.veriflow.settings import Settings
from sim import Stream
from tests.models.veriflow.boards import A100, board_of, job, node, put, queue
from tests.models.veriflow.drf import dominant_shares, progressive_filling

FREE = st.lists(st.integers(0, 4), min_size=1, max_size=4)
INVALID_GANG = st.builds(Gang, st.integers(1, 4), st.integers(1, 4), st.booleans())


def cluster(free: list[int], *more: Job) -> SchedulerCache:
    """Nodes of four devices with so many free: the others run something."""
    cache = board_of(queue("q", 64), *(node(f"n{i}") for i in range(len(free))), *more)
    for i, have in enumerate(free):
        if have < 4:
            busy = job(f"busy{i}", 1, 4 - have, uid=100 + i)
            put(cache, busy, (Member(f"n{i}", 1, tuple(range(4 - have))),))
    return cache


@settings(max_examples=400, deadline=None)
@given(FREE, INVALID_GANG)
def test_a_gang_is_placed_exactly_if_a_placement_exists_and_on_as_few_nodes_as_possible(
    free: list[int], gang: Gang
) -> None:
    cache = cluster(free)
    wish = job("new", gang.members, gang.gpus, uid=1, one_node=gang.one_node)
    members = cache.inventory.place(wish)
    assert (members is not None) == oracles.can_place(tuple(free), gang)
    if members is not None:
        assert len(members) == gang.members
        devices = [(member.node, device) for member in members for device in member.devices]
        assert len(set(devices)) == gang.total_gpus
        assert len({member.node for member in members}) == oracles.fewest_nodes(tuple(free), gang)


def test_two_thousand_random_instances_are_placed_exactly() -> None:
    draw = Stream(7, "placement")
    for _ in range(2000):
        free = [draw.between(0, 4) for _ in range(draw.between(1, 4))]
        gang = Gang(draw.between(1, 4), draw.between(1, 4), draw.below(3) == 0)
        cache = cluster(free)
        wish = job("new", gang.members, gang.gpus, one_node=gang.one_node)
        placed = cache.inventory.place(wish)
        assert (placed is not None) == oracles.can_place(tuple(free), gang), (free, gang)


def test_batches_reach_most_of_the_optimum() -> None:
    """Greedy admission is no optimum: these bounds are what was measured, so that a change for the worse is seen."""
    to_most, to_first = ratios(3, 120)
    assert max(to_most) == 1
    assert sum(to_most) / len(to_most) >= Fraction(85, 100)
    assert min(to_most) >= Fraction(2, 5)
    assert sum(to_first) / len(to_first) >= Fraction(95, 100)


def test_victims_are_enough_legal_and_seldom_more_than_needed() -> None:
    draw = Stream(5, "victims")
    extra = planned = 0
    for _ in range(150):
        nodes = [node(f"n{i}") for i in range(3)]
        cache = board_of(queue("q", 64), *nodes)
        running: dict[str, list[tuple[int, int]]] = {}
        free = [4, 4, 4]
        for i in range(8):
            place, gpus = draw.below(3), draw.between(1, 3)
            if free[place] >= gpus:
                devices = tuple(range(4 - free[place], 4 - free[place] + gpus))
                put(cache, job(f"r{i}", 1, gpus, uid=10 + i), (Member(f"n{place}", 1, devices),))
                running[f"r{i}"] = [(place, gpus)]
                free[place] -= gpus
        gang = Gang(draw.between(1, 3), draw.between(2, 4))
        wish = job("new", gang.members, gang.gpus, uid=99, priority=2)
        best = oracles.fewest_victims(tuple(free), gang, running)
        plan = Parts().preemption(cache, EvictionRules("drf", fair=True), "drf", fair=True).plan(wish)
        if best in (None, 0):
            assert plan is None or best == 0
            continue
        assert plan is not None
        freed = list(free)
        for name in plan.victims:
            for place, gpus in running[name]:
                freed[place] += gpus
        assert oracles.can_place(tuple(freed), gang)
        assert len(plan.devices) == gang.total_gpus
        planned += 1
        extra += len(plan.victims) - (best or 0)
    assert planned > 50
    assert Fraction(extra, planned) <= Fraction(1, 2)


def test_a_chosen_set_of_victims_has_nobody_who_could_stay() -> None:
    cache = board_of(queue("q", 64), node("n0"), node("n1"))
    put(cache, job("small", 1, 1, uid=11), (Member("n0", 1, (0,)),))
    put(cache, job("large", 1, 4, uid=12), (Member("n1", 1, (0, 1, 2, 3)),))
    wish = job("new", 1, 4, uid=99, priority=1)
    plan = Parts().preemption(cache, EvictionRules("drf", fair=True), "drf", fair=True).plan(wish)
    assert plan is not None
    assert len(plan.victims) == 1


def test_drf_gives_the_shares_of_the_paper() -> None:
    """Ghodsi and others, section 4.1: 9 CPUs and 18 GB; A needs (1, 4), B needs (3, 1)."""
    capacity = {"cpu": 9, "memory": 18}
    needs = {"A": {"cpu": 1, "memory": 4}, "B": {"cpu": 3, "memory": 1}}
    given_ = progressive_filling(capacity, needs)
    assert given_ == {"A": 3, "B": 2}
    assert dominant_shares(capacity, needs, given_) == [Fraction(2, 3), Fraction(2, 3)]


@settings(max_examples=60, deadline=None)
@given(st.lists(st.tuples(st.integers(1, 3), st.integers(1, 3)), min_size=2, max_size=4), st.integers(6, 24))
def test_drf_leaves_nobody_below_an_equal_part_nor_envious_but_for_one_task(
    wants: list[tuple[int, int]], size: int
) -> None:
    """Sharing incentive and no envy, within the largest task: tasks are whole."""
    capacity = {"a": size, "b": size}
    needs = {f"u{i}": {"a": a, "b": b} for i, (a, b) in enumerate(wants)}
    tasks = progressive_filling(capacity, needs)
    shares = dict(zip(needs, dominant_shares(capacity, needs, tasks), strict=True))
    largest = max(Fraction(amount, size) for need in needs.values() for amount in need.values())
    for user, need in needs.items():
        assert shares[user] + largest >= Fraction(1, len(needs))
        for other, theirs in needs.items():
            bundle = {resource: tasks[other] * amount for resource, amount in theirs.items()}
            own = min(bundle[resource] // amount for resource, amount in need.items())
            assert own * max(need.values()) <= (tasks[user] * max(need.values()) + largest * size)


def test_the_queue_with_the_least_share_after_its_head_is_next() -> None:
    jobs = [job("a", 1, 2, uid=1, in_queue="rich"), job("b", 1, 2, uid=2, in_queue="poor")]
    cache = board_of(queue("rich", 8, weight=1), queue("poor", 8, weight=2), node("n0", 8), *jobs)
    pick = JobPicker(cache, Settings(preemption=False), Parts()).next(0)
    assert pick is not None
    assert pick.job.name == "b"


def test_a_queue_of_weight_zero_comes_last() -> None:
    cache = board_of(queue("none", 8, weight=0), queue("some", 8), node("n0"))
    shares = FairShare("drf", cache.capacity, cache.queues)
    assert shares.share_of("none", {}) > shares.share_of("some", {("some", A100): 4})


def test_an_elder_that_nothing_can_hold_leaves_its_place_to_the_next() -> None:
    jobs = [job("all", 2, 4, uid=1), job("half", 1, 4, uid=2), job("one", 1, 1, uid=3)]
    cache = board_of(queue("q", 8), node("n0"), node("n1"), *jobs)
    picking = JobPicker(cache, Settings(preemption=False), Parts())
    late = Settings().age_max + 1
    first = picking.oldest_aged(A100, late)
    assert first is not None
    assert first.name == "all"
    cache.change(None, Claim("c", "engine", "n0", 1, 0, 10))
    second = picking.oldest_aged(A100, late)
    assert second is not None
    assert second.name == "half"
