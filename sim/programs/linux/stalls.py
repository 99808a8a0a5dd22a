"""Carries out the fault `stall`: one thread stands still while simulated time passes and the rest of its node runs on.

Computing takes no time, so two requests that arrive a millisecond apart never overlap, whichever runnable thread is
chosen. A stall lets time pass in the middle of one of them. It begins on the way into a system call, or at a breakpoint
on an atomic instruction.

A breakpoint at which no thread stalls takes no tick and draws nothing from the scheduler. So a run is the same whether
its stalls are drawn or listed, although a list needs far fewer breakpoints. For that, both must count alike how often a
thread has reached a place. They count within one instant of the world, and set a breakpoint only before its process
first runs in that instant.
"""

import heapq
import re
from collections import Counter
from collections.abc import Iterator
from contextlib import suppress
from difflib import get_close_matches
from types import GeneratorType
from typing import TYPE_CHECKING, Final, NamedTuple, Protocol
from weakref import WeakKeyDictionary

from sim.faults.stall import FIRST_CREDIT_NS, ListedStall, StallOrder
from sim.programs.events import Stalled
from sim.programs.linux.calls import Blocking, Errno, Handler
from sim.programs.linux.mapped_code import CodeMapping
from sim.programs.linux.tasks import AddressSpace, Thread
from sim.programs.linux.x86_64.abi import CALL_NAMES, CALL_NUMBERS
from sim.programs.linux.x86_64.breakpoints import GENERATED, generated_atomic_at, generated_atomics
from sim.programs.linux.x86_64.cycles import operand_address
from sim.world.units import MS, US

if TYPE_CHECKING:
    from sim.world.node import Node

HITS_MAX: Final = 32
"""How often a breakpoint is hit in one instant. A thread that spins on it must get to the check for spins."""
_CALLER_DEPTH = 6
"""A place counts as the program's own if its own code is among this many frames."""
_CHARGE_NS_MIN = 2 * MS  # this bounds the number of short stalls
_RARE_ARRIVALS_MAX = 8
_CALLS_PER_SAMPLE = 4  # only so many calls are considered, because finding the caller costs as much as a call
_CALLS_PER_HIT, _FIRST_HITS = 4, 200  # these bound what breakpoints cost
_RUNTIME_PENALTY = 16
_GENERATED_SCAN_CALLS_MIN = 200
_CPYTHON = re.compile(r"(lib)?python3")  # of the C library's locks, it uses mutexes for the GIL and semaphores for Lock
_SUBJECTS_MAX = 100_000
_SLEEPS = {CALL_NUMBERS["nanosleep"], CALL_NUMBERS["clock_nanosleep"]}  # a stall there is only a longer sleep


class Witness(Protocol):
    """Watches a run for `sim explain`. While it `is_watching`, all breakpoints are set, which changes nothing."""

    def is_watching(self, thread: Thread) -> bool: ...
    def on_stall(self, thread: Thread, stall: ListedStall, *, is_call: bool) -> None: ...
    def on_resume(self, thread: Thread) -> None: ...
    def on_arrival(self, thread: Thread, *, is_call: bool) -> None: ...


WITNESSES: WeakKeyDictionary[object, Witness] = WeakKeyDictionary()
"""By world."""


class _Choice(NamedTuple):
    duration_ns: int
    after: bool = False


class _Watched:
    """What a staller knows of one address space."""

    def __init__(self) -> None:
        self.instant = -1
        self.mappings: tuple[CodeMapping, ...] = ()
        self.hits: Counter[int] = Counter()  # by address, in this instant
        self.resting: list[tuple[int, int]] = []  # a heap of (score, address)
        self.scores: Counter[int] = Counter()
        self.next_scan_at_call = 0
        self.is_fully_set = False


class Staller:
    """Stalls the threads of one node, through all of its incarnations, until `end`."""

    def __init__(self, node: "Node", order: StallOrder) -> None:
        self._node, self._world, self._order = node, node._world, order
        self._began_ns = self._instant = self._world.now
        self._arrivals: Counter[tuple[int, int]] = Counter()  # by thread, and the address or the number of the call
        self._watched: WeakKeyDictionary[AddressSpace, _Watched] = WeakKeyDictionary()
        self.witness = WITNESSES.get(self._world)
        self._uses_calls = self._uses_atomics = True
        self.stalled: dict[Thread, None] = {}
        self._has_ended = False

    def end(self) -> None:
        """Wake the stalled threads. Breakpoints that are still set are lifted when they are hit."""
        self._has_ended = True
        for thread in self.stalled:
            thread.wake()

    # What the two kinds of staller decide.

    def _set_breakpoints(
        self, thread: Thread, watched: _Watched, new: list[CodeMapping], *, is_new_instant: bool
    ) -> None:
        raise NotImplementedError

    def _at_call(self, thread: Thread, nth: int) -> _Choice | None:
        raise NotImplementedError

    def _at_atomic(self, thread: Thread, watched: _Watched, address: int, nth: int) -> _Choice | None:
        raise NotImplementedError

    def _keeps(self, thread: Thread, watched: _Watched, address: int) -> bool:
        """Return whether a breakpoint that was just hit stays set."""
        raise NotImplementedError

    def _on_lifted(self, watched: _Watched, address: int) -> None:
        """A breakpoint stays lifted for at least the rest of this instant."""

    # The kernel's calls.

    def before_resume(self, thread: Thread) -> None:
        now, process = self._world.now, thread.process
        if now != self._instant:
            self._instant = now
            self._arrivals.clear()
        space = process.space
        if not self._uses_atomics or now == self._began_ns or (len(process.threads) == 1 and not space.shared):
            return
        watched = self._watched.get(space) or self._watched.setdefault(space, _Watched())
        is_new_instant, mappings = watched.instant != now, space.code.mappings
        if is_new_instant or watched.mappings is not mappings:
            new = [] if watched.mappings is mappings else [entry for entry in mappings if entry not in watched.mappings]
            watched.instant, watched.mappings = now, mappings
            if is_new_instant:
                watched.hits.clear()
                watched.is_fully_set = False
            for mapping in new:
                space.breakpoints.instructions.update(_atomics_of(mapping))
                if mapping.index.is_damaged:
                    thread.kernel.note(
                        f"stalls in {mapping.path}",
                        f"{mapping.path} has damaged ELF tables, so no thread stalls at its atomic instructions",
                    )
            self._set_breakpoints(thread, watched, new, is_new_instant=is_new_instant)
        if self.witness is not None and not watched.is_fully_set and self.witness.is_watching(thread):
            watched.is_fully_set = True
            unhit = space.breakpoints.instructions.keys() - space.breakpoints.are_set - watched.hits.keys()
            space.breakpoints.set(thread.real.memory, sorted(unhit))

    def before_call(self, thread: Thread, handler: Handler) -> bool:
        """Return True if the thread stalls. It then makes its call afterwards."""
        if not self._uses_calls or self._instant == self._began_ns:
            return False
        key = (thread.tid, thread.number)
        nth = self._arrivals[key] = self._arrivals[key] + 1
        if self.witness is not None:
            self.witness.on_arrival(thread, is_call=True)
        if self._has_ended or (choice := self._at_call(thread, nth)) is None:
            return False
        self._record(thread, self._describe(thread, CALL_NAMES[thread.number], nth, choice), is_call=True)
        thread.call = self.stall_before_call(thread, choice.duration_ns, handler)
        return True

    def on_breakpoint(self, thread: Thread, address: int) -> None:
        """The kernel has lifted the breakpoint. If the thread stalls, its `call` is set."""
        space = thread.process.space
        watched = self._watched.get(space)
        if watched is None:
            return
        if watched.instant != self._instant:  # its process has only one thread left
            self._on_lifted(watched, address)
            return
        key = (thread.tid, address)
        nth = self._arrivals[key] = self._arrivals[key] + 1
        watched.hits[address] += 1
        if self.witness is not None:
            self.witness.on_arrival(thread, is_call=False)
        choice = None if self._has_ended else self._at_atomic(thread, watched, address, nth)
        if choice is not None:
            self._record(thread, self._describe(thread, _place_of(thread, address), nth, choice), is_call=False)
            thread.call = self.stall(thread, choice.duration_ns)
        stays = watched.hits[address] < HITS_MAX and self._keeps(thread, watched, address)
        if choice is None:
            stays = stays and space.breakpoints.step_over(thread.real, address)
        elif choice.after:
            thread.real.step()
        if choice is not None or not stays:
            watched.hits[address] = HITS_MAX
            self._on_lifted(watched, address)

    def on_spin(self, thread: Thread, address: int) -> None:
        """A breakpoint has been lifted, because a spinning thread is stepped through it."""
        if (watched := self._watched.get(thread.process.space)) is not None:
            watched.hits[address] = HITS_MAX
            self._on_lifted(watched, address)

    # One stall.

    def _describe(self, thread: Thread, place: str, nth: int, choice: _Choice) -> ListedStall:
        frames = list(thread.process.space.code.stack(thread.real, _CALLER_DEPTH))
        names = [frame.function for frame in sorted(frames, key=lambda frame: not frame.is_own)]
        return ListedStall.model_construct(
            node=self._node.name, at=self._instant - self._began_ns, thread=thread.tid, place=place, nth=nth,
            after=choice.after, for_=choice.duration_ns, function=next(filter(None, names), ""),
        )  # fmt: skip

    def _record(self, thread: Thread, stall: ListedStall, *, is_call: bool) -> None:
        self._order.on_stall(stall)
        self._world.record_event(self._node, Stalled(thread.tid, stall.function, stall.place, stall.for_))
        if self.witness is not None:
            self.witness.on_stall(thread, stall, is_call=is_call)

    def stall(self, thread: Thread, duration_ns: int) -> Blocking[None]:
        """Signals wait until the stall is over, as they do for a thread that has no processor."""
        clock = thread.kernel.clock
        deadline = clock.now + duration_ns
        alarm = clock.call_at(deadline, thread.wake, may_be_timeout=False)
        self.stalled[thread] = None
        try:
            while clock.now < deadline and not self._has_ended:
                yield from thread.block(on_signal=None)
        finally:
            clock.cancel(alarm)
            del self.stalled[thread]
        if self.witness is not None:
            self.witness.on_resume(thread)

    def stall_before_call(self, thread: Thread, duration_ns: int, handler: Handler) -> Blocking[int]:
        yield from self.stall(thread, duration_ns)
        result = handler.function(thread, *handler.unpack(thread.real.arguments))
        return (yield from result) if type(result) is GeneratorType else result  # type: ignore[no-any-return]


def _atomics_of(mapping: CodeMapping) -> Iterator[tuple[int, bytes]]:
    shift = mapping.start - mapping.offset
    return (
        (at + shift, code) for at, code in mapping.index.atomics.items() if mapping.start <= at + shift < mapping.end
    )


class _Site:
    """A place, as reached from one line of the program's own code."""

    __slots__ = ("arrivals", "stalls")

    def __init__(self) -> None:
        self.arrivals = self.stalls = 0


class DrawingStaller(Staller):
    """Draws stalls. It favours the program's own code, sites that are rarely reached, and those that had few stalls.

    Stalls are paid from a credit that grows with time, and breakpoints from one that grows with the node's calls.
    The start of a runtime is full of rare sites. So a third of all stallers save their credit for what two threads
    have shared: the memory of an atomic instruction, or the site of a call.
    """

    def __init__(self, node: "Node", order: StallOrder) -> None:
        super().__init__(node, order)
        self._stream = order.stream
        self._uses_calls, self._uses_atomics = order.places != "atomics", order.places != "calls"
        self._odds = _odds_of(order.longest_ns) * self._stream.choice((1, 1, 3))
        self._needs_sharing = not self._stream.below(3)
        self._only_users: dict[object, int | None] = {}  # the thread that has reached a subject, or None if two have
        self._sites: dict[tuple[int, int], _Site] = {}
        self._credit_ns, self._credited_at_ns = FIRST_CREDIT_NS, self._began_ns
        self._hit_credit = _FIRST_HITS * _CALLS_PER_HIT  # in calls
        self._is_own = False  # of the latest breakpoint

    def before_call(self, thread: Thread, handler: Handler) -> bool:
        self._hit_credit += 1
        return super().before_call(thread, handler)

    def _set_breakpoints(
        self, thread: Thread, watched: _Watched, new: list[CodeMapping], *, is_new_instant: bool
    ) -> None:
        breakpoints, memory = thread.process.space.breakpoints, thread.real.memory
        for mapping in new:
            breakpoints.set(memory, (address for address, _ in _atomics_of(mapping)))
        if not is_new_instant:
            return
        while watched.resting and self._hit_credit > 0:
            self._hit_credit -= _CALLS_PER_HIT
            breakpoints.set(memory, heapq.heappop(watched.resting)[1:])
        calls = thread.kernel.call_count
        if calls >= watched.next_scan_at_call:
            watched.next_scan_at_call = calls + max(calls // 2, _GENERATED_SCAN_CALLS_MIN)
            if any(mapping.name == "libjvm.so" for mapping in watched.mappings):
                found = {
                    at: code for at, code in generated_atomics(thread.real) if breakpoints.instructions.get(at) != code
                }
                breakpoints.add_generated(found)
                breakpoints.set(memory, found)

    def _at_call(self, thread: Thread, nth: int) -> _Choice | None:
        if self._stream.below(_CALLS_PER_SAMPLE) or not _has_rivals(thread):
            return None
        caller = thread.process.space.code.own_frame(thread.real, _CALLER_DEPTH)
        site = (thread.number, 0 if caller is None else caller.offset)
        if self._needs_sharing and not self._is_shared(site, thread):
            return None
        duration_ns = self._draw(site, _CALLS_PER_SAMPLE, is_own=caller is not None and thread.number not in _SLEEPS)
        return _Choice(duration_ns) if duration_ns else None

    def _at_atomic(self, thread: Thread, watched: _Watched, address: int, nth: int) -> _Choice | None:
        code = thread.process.space.code
        caller = code.own_frame(thread.real, _CALLER_DEPTH)
        location = code.locate(address)
        is_in_python = caller is not None and _CPYTHON.match(caller.mapping.name) is not None
        is_gil = is_in_python and location is not None and not location.is_own and "sem_" not in location.function
        self._is_own = location is None or (caller is not None and not is_gil)
        watched.scores[address] += 1 if self._is_own else _RUNTIME_PENALTY
        if not _has_rivals(thread) or (self._needs_sharing and not self._is_shared(_operand_of(thread), thread)):
            return None
        is_in_go = caller is not None and caller.mapping.index.is_go(caller.offset)
        is_timesliced = is_in_python or (is_in_go and thread.kernel.cpus == 1)
        site = (address, 0 if caller is None else caller.offset)
        duration_ns = self._draw(site, 1, is_own=self._is_own, is_timesliced=is_timesliced)
        return _Choice(duration_ns, after=bool(self._stream.below(2))) if duration_ns else None

    def _is_shared(self, subject: object, thread: Thread) -> bool:
        if len(self._only_users) >= _SUBJECTS_MAX:
            self._only_users.clear()
        if self._only_users.setdefault(subject, thread.tid) != thread.tid:
            self._only_users[subject] = None
        return self._only_users[subject] is None

    def _keeps(self, thread: Thread, watched: _Watched, address: int) -> bool:
        """Within an instant, the second lock of a request is reached only through the breakpoint of the first."""
        is_wanted = self._is_own or self._hit_credit > _FIRST_HITS * _CALLS_PER_HIT // 2
        if not is_wanted or self._hit_credit <= 0 or not self._stream.below(4):
            return False
        self._hit_credit -= _CALLS_PER_HIT
        return True

    def _on_lifted(self, watched: _Watched, address: int) -> None:
        heapq.heappush(watched.resting, (watched.scores[address], address))

    def _draw(self, key: tuple[int, int], chances: int, *, is_own: bool, is_timesliced: bool = False) -> int:
        """Return the duration of a stall at a site, or 0.

        If a site `is_timesliced`, its runtime lets nothing else run before a time slice is over, so stalls are long.
        """
        site = self._sites.get(key) or self._sites.setdefault(key, _Site())
        site.arrivals += 1
        is_rare = site.arrivals <= _RARE_ARRIVALS_MAX
        odds = self._odds * (1 + site.stalls) * (1 if is_own else _RUNTIME_PENALTY) * (1 if is_rare else 2)
        if self._stream.below(odds) >= chances:
            return 0
        earned_ns = (self._instant - self._credited_at_ns) * self._order.share_ppb // 1_000_000_000
        self._credit_ns, self._credited_at_ns = min(self._credit_ns + earned_ns, FIRST_CREDIT_NS), self._instant
        reserve_ns = 0 if is_rare and is_own else FIRST_CREDIT_NS // 4 if is_own else FIRST_CREDIT_NS * 3 // 4
        if self._credit_ns <= reserve_ns:
            return 0
        site.stalls += 1
        longest_ns = self._order.longest_ns if is_own else min(self._order.longest_ns, FIRST_CREDIT_NS // 4)
        duration_ns = self._stream.between(max(1, longest_ns * 3 // 4) if is_timesliced else 1, longest_ns)
        duration_ns = duration_ns // US * US or duration_ns
        self._credit_ns -= max(duration_ns, _CHARGE_NS_MIN)
        return duration_ns


def _odds_of(longest_ns: int) -> int:
    """A thread stalls at one in this many arrivals at a new site of the program's own code."""
    return 3 if longest_ns <= FIRST_CREDIT_NS else 8


def _operand_of(thread: Thread) -> int:
    with suppress(Errno):
        return operand_address(thread.real)
    return 0


def _has_rivals(thread: Thread) -> bool:
    return len(thread.process.threads) > 1 or len(thread.kernel.processes) > 1


class ListedStaller(Staller):
    """Makes the stalls of a list. Each waits from its time on until its thread reaches its place."""

    def __init__(self, node: "Node", order: StallOrder) -> None:
        super().__init__(node, order)
        self._coming = sorted(order.listed or (), key=lambda stall: stall.at)[::-1]
        self._due: dict[str, list[ListedStall]] = {}  # by place

    def before_resume(self, thread: Thread) -> None:
        while self._coming and self._began_ns + self._coming[-1].at <= self._world.now:
            stall = self._coming.pop()
            self._due.setdefault(stall.place, []).append(stall)
        super().before_resume(thread)

    def _set_breakpoints(
        self, thread: Thread, watched: _Watched, new: list[CodeMapping], *, is_new_instant: bool
    ) -> None:
        breakpoints, memory = thread.process.space.breakpoints, thread.real.memory
        for place in self._due:
            name, is_instruction, offset = place.rpartition("+")
            if not is_instruction:
                continue
            at = int(offset, 16)
            addresses = [entry.start + at - entry.offset for entry in watched.mappings if entry.name == name]
            if name == GENERATED and any(mapping.name == "libjvm.so" for mapping in watched.mappings):
                addresses = [at]
                if code := generated_atomic_at(memory, at):
                    breakpoints.add_generated({at: code})
            breakpoints.set(memory, (address for address in addresses if watched.hits[address] < HITS_MAX))

    def end(self) -> None:
        super().end()
        for place in (*self._due, *(stall.place for stall in reversed(self._coming))):
            is_known = "+" in place or place in CALL_NUMBERS
            self._world.notes[f"stall at {place}"] = (
                f"a listed stall at {place} was not made on {self._node.name}, because its thread did not get there"
                if is_known
                else f"a listed stall names {place!r}, which is no system call{_nearest_call(place)}"
            )

    def _take(self, thread: Thread, place: str, nth: int) -> _Choice | None:
        for stall in self._due.get(place, ()):
            if stall.thread in (None, thread.tid) and stall.nth == nth:
                self._due[place].remove(stall)
                if not self._due[place]:
                    del self._due[place]
                return _Choice(stall.for_, stall.after)
        return None

    def _at_call(self, thread: Thread, nth: int) -> _Choice | None:
        return self._take(thread, CALL_NAMES[thread.number], nth) if self._due else None

    def _at_atomic(self, thread: Thread, watched: _Watched, address: int, nth: int) -> _Choice | None:
        return self._take(thread, _place_of(thread, address), nth)

    def _keeps(self, thread: Thread, watched: _Watched, address: int) -> bool:
        return _place_of(thread, address) in self._due or (
            self.witness is not None and self.witness.is_watching(thread)
        )


def _nearest_call(name: str) -> str:
    return "".join(f", did you mean {call!r}?" for call in get_close_matches(name, CALL_NUMBERS, 1))


def _place_of(thread: Thread, address: int) -> str:
    location = thread.process.space.code.locate(address)
    return f"{GENERATED}+{address:#x}" if location is None else location.place
