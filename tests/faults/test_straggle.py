"""Single messages arrive late or twice, none is lost, and a restart is followed by messages from before it."""

from collections import Counter

import pytest

from sim import run
from sim.scenario.loader import load_text
from sim.world.message import Emitted
from sim.world.units import MS, SECOND
from sim.world.world import World
from tests.faults.stage import GAP, Told, inject, make_fault, running_world


def arrivals(world: World, source: str = "n1", target: str = "n2") -> list[tuple[int, int]]:
    """Return a list that collects (time, number) of the words from `source` to `target`."""
    found: list[tuple[int, int]] = []

    def note(emitted: Emitted) -> None:
        assert isinstance(emitted.event, Told)
        if (emitted.event.source, emitted.node) == (source, target):
            found.append((emitted.t_ns, emitted.event.number))

    world.subscribe([Told], note)
    return found


@pytest.mark.parametrize(("copy", "most"), [("0%", 1), ("100%", 2)])
def test_some_messages_are_late_within_the_limit_and_none_is_lost(copy: str, most: int) -> None:
    world = running_world()
    words, others = arrivals(world), arrivals(world, target="n3")
    heal, context = inject(world, "straggle", f"{{from: n1, to: n2, share: 100%, max_delay: 300ms, copy: {copy}}}")
    world.run_until(world.now + 2 * SECOND)
    heal()
    world.run_until(world.now + GAP - 1)
    counts = Counter(number for _, number in words)
    assert sorted(counts) == [number for _, number in others]
    assert max(counts.values()) == most
    assert 100 * MS < max(time - number * GAP for time, number in words) < 300 * MS + GAP
    assert 20 < context.action_counts["straggle"] < 60, "400 messages give about 2 * sqrt(400) stragglers"


@pytest.mark.parametrize(("max_delay", "replayed"), [("1s", True), ("10ms", False)])
def test_after_a_restart_each_message_is_preceded_by_an_old_one(max_delay: str, replayed: bool) -> None:
    world = running_world()
    inject(world, "straggle", f"{{from: n1, to: n2, share: 0%, max_delay: {max_delay}, copy: 100%}}")
    world.run_until(world.now + 3 * GAP + GAP // 2)
    world.crash("n1")
    world.start("n1")
    words = arrivals(world)
    world.run_until(world.now + 4 * GAP + GAP // 2)
    assert [number for _, number in words] == ([41, 1, 42, 2, 43, 3, 4] if replayed else [1, 2, 3, 4])


@pytest.mark.parametrize("fifo", ["true", "false"])
def test_the_nemesis_adds_stragglers_to_some_seeds_and_moves_no_other_fault(fifo: str) -> None:
    text = f"""
        version: 1
        name: late
        duration: 1s
        network: {{fifo: {fifo}}}
        systems: {{kv: {{model: raft}}}}
        nemesis: {{every: 200ms, for: 100ms, kinds: {{link: 1}}}}
    """
    added = []
    for seed in range(1, 9):
        plain = run(load_text(text), seed).plan
        late = run(load_text(text, overrides=("nemesis.stragglers=50%",)), seed).plan
        assert [entry["at"] for entry in late if "link" in entry] == [entry["at"] for entry in plain]
        added.append(len(late) - len(plain))
    assert set(added) == {0, 1}


def test_a_fifo_network_counts_no_duplicates() -> None:
    text = """
        version: 1
        name: ordered
        duration: 1s
        network: {fifo: true}
        systems: {kv: {model: raft}}
        faults: [{at: 0s, straggle: {copy: 100%, max_delay: 20ms}}]
    """
    assert run(load_text(text)).counts.duplicated == 0


def test_a_delay_below_a_millisecond_is_refused() -> None:
    with pytest.raises(ValueError, match="at least 1ms"):
        make_fault("straggle", "{max_delay: 0s}")
