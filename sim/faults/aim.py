"""Lets a fault fire right after a simulated server emits an event, and hit that server. Such a fault is aimed.

The n-th event of a type triggers a waiting fault with probability 1/n. The first membership change always triggers it,
but the thousandth heartbeat almost never does. Frequent events therefore do not crowd out rare ones, and a scenario
does not have to name any event types.

The file calls of real programs are counted by their name and their file, without its digits. A call that changes a name
or a size is rare, and always has a chance of at least one in four.

A `step` of a real program is a line of its output, a file call, or a message that it sends or is about to receive.
Steps come in bursts, such as BEGIN, UPDATE, COMMIT, so a fixed chance would mostly hit the first. Instead a fault draws
a rank for each kind of step, which is better for rare kinds, and accepts ever worse ranks while it waits.
"""

import re
from collections import Counter, OrderedDict, defaultdict
from collections.abc import Callable, Hashable, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Annotated, Literal

import pydantic
from pydantic import BeforeValidator

from sim.faults.selectors import Selector
from sim.world.disk.calls import FileCall
from sim.world.message import Emitted, Event
from sim.world.quantities import Duration
from sim.world.streams import Stream
from sim.world.units import SECOND
from sim.world.world import World

_RARE_CALLS = ("rename", "truncate", "unlink", "create")
_RARE_ONE_IN_MAX = 4
_LATER_FIELDS = ("calls", "step", "nodes", "outlast")
_WORD = re.compile(r"(?<![A-Za-z0-9])[A-Za-z]{2,}(?![A-Za-z0-9])")
_RANKS = 1_000
_RECENT = 2 * SECOND

StepName = Literal["send", "receive", "output", "file"]


def gist(text: str | bytes, words: int) -> str:
    """Return the first words of a line or a message, without numbers and ids."""
    return " ".join(_WORD.findall(text if isinstance(text, str) else text[:80].decode("latin-1"))[:words])


class Aim(pydantic.BaseModel):
    """Wait up to `within` for a server to emit an event. Fire `delay` after the event, or after the wait times out.

    The fault hits the server that emitted the event, in place of its first random or role-based target. With `anyone`,
    the fault chooses its targets as usual. Faults that start to wait at the same time, with the same `within`, are
    triggered by the same event.
    """

    model_config = pydantic.ConfigDict(frozen=True, extra="forbid", defer_build=True)

    within: Duration
    """How long to wait for an event."""
    delay: Annotated[Duration, pydantic.Field(ge=1)] = 1
    """The time from the event to the fault."""
    anyone: pydantic.StrictBool = False
    """Choose the targets as usual, instead of the server that emitted the event."""
    calls: pydantic.StrictBool = False
    """Wait for a real program to make a file system call, instead of waiting for an event."""
    step: StepName | None = None
    """Wait for a real program to perform a step of this kind, instead of waiting for an event. With `receive`, the
    fault fires while the message is still in flight.
    """
    nodes: Selector | None = None
    """The nodes that can trigger the fault. By default, all servers."""
    outlast: pydantic.StrictBool = False
    """Make the fault last slightly longer than a timeout that another real program was observed to set, if such a
    timeout is shorter than `for`.
    """

    @pydantic.model_validator(mode="after")
    def _one_trigger(self) -> "Aim":
        if self.calls and self.step:
            raise ValueError("expected calls or step, not both")
        return self

    @pydantic.model_serializer(mode="wrap")
    def _without_later_defaults(self, serialize: pydantic.SerializerFunctionWrapHandler) -> object:
        """A fault's default id is a hash of this, and must stay what it was before these fields existed."""
        return {name: value for name, value in serialize(self).items() if name not in _LATER_FIELDS or value}


AimField = Annotated[Aim, BeforeValidator(lambda value: {"within": value} if isinstance(value, str) else value)]
"""`500ms`, or `{within: 500ms, delay: 20ms}`."""


@dataclass(eq=False)
class _Wait:
    """A waiting fault.

    `fire` receives the name of the server that emitted the event. After a timeout, it receives a random server's name.
    """

    stream: Stream
    fire: Callable[[str], None]
    aim: Aim
    nodes: Sequence[str]
    since_ns: int
    takes_any: bool = False


@dataclass
class EventTrigger:
    """Counts the events of the servers and triggers aimed faults."""

    world: World
    servers: Sequence[str]
    counts: Counter[Hashable] = field(default_factory=Counter)
    waiting: list[_Wait] = field(default_factory=list)

    def __post_init__(self) -> None:
        self._server_set = frozenset(self.servers)
        self.world.subscribe((Event,), self._on_event)
        self.world.file_call_observers.append(self._on_call)
        self._last_seen_ns: dict[tuple[StepName, str], OrderedDict[str, int]] = defaultdict(OrderedDict)
        self.world.output_observers.append(lambda node, line: self._on_step("output", node, gist(line, 4)))
        self.world.send_observers.append(self._on_send)

    def wait(
        self, aim: Aim, fire: Callable[[str], None], nodes: Sequence[str] = (), *, takes_any: bool = False
    ) -> None:
        """Call `fire` when the fault is due. Its argument is the server to target, or "" if `aim.anyone` is set.

        With `takes_any`, the next step triggers it, whatever the step's rank.
        """
        now = self.world.now
        stream = self.world.stream("aim", now, aim.within)
        cause = self.world.trace.cause if aim.step else 0  # that of timed faults; without real programs it is 0
        delayed = partial(self._fire_after_delay, aim, fire, cause)
        wait = _Wait(stream, delayed, aim, nodes or self.servers, now, takes_any)
        self.waiting.append(wait)
        self.world.at(now + aim.within, lambda: self._time_out(wait))

    def _on_event(self, emitted: Emitted) -> None:
        if emitted.node not in self._server_set or not emitted.event.triggers_aim:
            return
        kind = type(emitted.event)
        self.counts[kind] += 1
        if self.waiting:
            self._trigger(emitted.node, self.counts[kind], is_call=False)

    def _on_call(self, node: str, call: FileCall) -> None:
        self._on_step("file", node, f"{call.name} {gist(call.file, 3)}")
        if node not in self._server_set:
            return
        kind = (call.name, re.sub(r"\d+", "", call.file))
        self.counts[kind] += 1
        if self.waiting:
            count = self.counts[kind]
            self._trigger(node, min(count, _RARE_ONE_IN_MAX) if call.name in _RARE_CALLS else count, is_call=True)

    def _trigger(self, node: str, one_in: int, *, is_call: bool) -> None:
        waits = (wait for wait in self.waiting if wait.aim.calls == is_call and not wait.aim.step)
        self._fire([wait for wait in waits if node in wait.nodes and wait.stream.below(one_in) == 0], node)

    def _on_send(self, source: str, target: str, data: bytes) -> None:
        if source != target and target in self.world.nodes:
            words = gist(data, 2)
            self._on_step("send", source, f"{self.world.nodes[target].system} {words}")
            self._on_step("receive", target, f"{self.world.nodes[source].system} {words}")

    def _on_step(self, step: StepName, node: str, what: str) -> None:
        kind, now = (step, self.world.nodes[node].system, what), self.world.now
        self.counts[kind] += 1
        recent = self._last_seen_ns[kind[:2]]  # encrypted messages are each of a kind of their own
        recent[what] = now
        recent.move_to_end(what)
        while now - next(iter(recent.values())) >= _RECENT:
            recent.popitem(last=False)
        if waits := [wait for wait in self.waiting if wait.aim.step == step and node in wait.nodes]:
            self._fire([wait for wait in waits if wait.takes_any or self._accepts(wait, kind, len(recent))], node)

    def _accepts(self, wait: _Wait, kind: tuple[str, ...], rivals: int) -> bool:
        """The best of `rivals` kinds passes after about a quarter of the wait, and nearly any kind at its end."""
        rank = wait.stream.child(*kind).below(_RANKS) * self.counts[kind].bit_length() // 4
        waited = (self.world.now - wait.since_ns) * _RANKS // max(1, wait.aim.within)
        return rank <= 4 * waited // rivals + waited**4 // _RANKS**3

    def _fire(self, triggered: Sequence[_Wait], node: str) -> None:
        self.waiting = [wait for wait in self.waiting if wait not in triggered]
        for wait in triggered:
            wait.fire(node)

    def _time_out(self, wait: _Wait) -> None:
        if wait in self.waiting:
            self.waiting.remove(wait)
            wait.fire(wait.stream.choice(wait.nodes))

    def _fire_after_delay(self, aim: Aim, fire: Callable[[str], None], cause: int, node: str) -> None:
        def run() -> None:
            # The trace must not name the event as the fault's cause. A replay injects the fault at a fixed time,
            # and must produce the same trace.
            self.world.trace.cause = cause
            fire("" if aim.anyone else node)

        self.world.at(self.world.now + aim.delay, run)
