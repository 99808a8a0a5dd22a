"""Records when real programs have work in progress, and finds the faults that met it.

A program shows work when it exchanges data with another node or changes a file. Servers do both when they are idle,
too. So if the scenario has clients or tests, such activity counts only while those are active, and for a few seconds
after that, because queues and workers lag behind. Without clients or tests, a line of output counts as well.

The watch only observes, so it changes no fingerprint.
"""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence
from typing import TYPE_CHECKING

from sim.checks.timeline import FaultSpan
from sim.programs.events import CommandEnded, CommandStarted
from sim.programs.machine.machine import Machine
from sim.world.message import Emitted
from sim.world.units import MS, SECOND

if TYPE_CHECKING:
    from sim.world.world import World

_LINGER = 100 * MS
"""How long a program counts as working after its last activity. An open client operation extends that."""
_AFTERMATH = 5 * SECOND
"""How long after the last activity of clients or tests the activity of servers still counts."""
_MARGIN = 1 * SECOND
_RESOLUTION = 1 * MS


class WorkWatch:
    """Observes one world. `is_driven` says whether clients or test commands give its programs their work."""

    def __init__(self, world: "World", *, is_driven: bool) -> None:
        self._world, self._is_driven = world, is_driven
        self._activity: defaultdict[str, list[int]] = defaultdict(list)  # by node, rising times
        self._contacts: defaultdict[tuple[str, str], list[int]] = defaultdict(list)  # by (sender, receiver)
        self._file_calls: defaultdict[str, list[int]] = defaultdict(list)
        self._stimuli: list[int] = []  # the activity of clients and test commands
        self._commands: defaultdict[str, int] = defaultdict(int)  # by node, how many are running
        world.contact_observers.append(self._on_contact)
        world.file_call_observers.append(lambda node, _: self._on_file_call(node))
        world.subscribe((CommandStarted, CommandEnded), self._on_command)
        if not is_driven:
            world.output_observers.append(lambda node, _: self._note(self._activity[node]))

    def _note(self, times: list[int]) -> None:
        if not times or self._world.now - times[-1] >= _RESOLUTION:
            times.append(self._world.now)

    def _on_command(self, emitted: Emitted) -> None:
        change = 1 if isinstance(emitted.event, CommandStarted) else -1
        self._commands[emitted.node] = max(0, self._commands[emitted.node] + change)

    def _on_contact(self, source: str, target: str) -> None:
        """Contacts within a node are mostly health checks, unless a test command runs there."""
        is_client = self._world.nodes[source].is_client
        if source == target and (is_client or not self._commands[source]):
            return
        for times in (self._activity[source], self._activity[target], self._contacts[source, target]):
            self._note(times)
        if is_client or self._commands[source]:
            self._note(self._stimuli)

    def _on_file_call(self, node: str) -> None:
        """A test on a client node that writes only its own report has not touched the system."""
        if node in self._world.nodes:
            self._note(self._activity[node])
            self._note(self._file_calls[node])
            if self._commands[node] and not self._world.nodes[node].is_client:
                self._note(self._stimuli)

    def conclude(self, jobs: Collection[str], unobserved: Collection[str]) -> "Work":
        """Return the work of the run so far.

        The systems in `jobs` work for as long as they run. The `unobserved` nodes use no sockets, as those of a model
        do. They are taken to work whenever the clients are active.
        """
        world = self._world
        operations = [
            (row.client, row.call_ns, row.ret_ns or row.given_up_ns or world.now) for row in world.operations.rows
        ]
        running = [
            (name, *span) for name, node in world.nodes.items() if node.system in jobs for span in self._run_of(name)
        ]
        stimuli = [(at, at) for at in self._stimuli] + [(begin, end) for _, begin, end in (*operations, *running)]
        active = Periods([(begin, end + _AFTERMATH) for begin, end in stimuli] if self._is_driven else [(0, world.now)])
        pending = Periods([(begin, end) for _, begin, end in operations], merges=False)
        periods: dict[str, list[tuple[int, int]]] = {name: [] for name in world.nodes}
        for name, times in self._activity.items():
            counted = (at for at in times if active.overlaps(at, at))
            periods.setdefault(name, []).extend((at, max(at + _LINGER, pending.end_of(at))) for at in counted)
        for name, begin, end in (*operations, *running):
            periods[name].append((begin, end))
        for name in unobserved:
            periods[name] += active.spans
        by_node = {name: Periods(spans) for name, spans in periods.items()}
        has_stimuli = bool(stimuli) or not self._is_driven
        return Work(by_node, self._contacts, self._file_calls, unobserved, has_stimuli=has_stimuli)

    def ran_after(self, job: str, at_ns: int) -> bool:
        """Whether a job was still running at this time."""
        nodes = (name for name, node in self._world.nodes.items() if node.system == job)
        return any(end > at_ns for name in nodes for _, end in self._run_of(name))

    def _run_of(self, name: str) -> Iterator[tuple[int, int]]:
        """Yield the time from the origin until a job has succeeded, unless it had done so before."""
        world, machine = self._world, self._world.nodes[name].machine
        if isinstance(machine, Machine) and not world.nodes[name].is_client:
            last = machine.health.last_exit
            end = last.at_ns if last is not None and machine.health.has_succeeded else world.now
            if end > world.origin:
                yield world.origin, end


class Periods:
    """Closed intervals of time. With `merges`, those that overlap become one."""

    def __init__(self, spans: Sequence[tuple[int, int]], *, merges: bool = True) -> None:
        self.spans: list[tuple[int, int]] = []
        for begin, end in sorted(spans):
            if self.spans and begin <= self.spans[-1][1]:
                end = max(end, self.spans[-1][1])
                begin = self.spans.pop()[0] if merges else begin
            self.spans.append((begin, end))

    def end_of(self, at_ns: int) -> int:
        """Return the latest end of the intervals that begin at or before this time, or -1 if there are none."""
        index = bisect_right(self.spans, at_ns, key=lambda span: span[0])
        return self.spans[index - 1][1] if index else -1

    def overlaps(self, begin: int, end: int) -> bool:
        return self.end_of(end) >= begin


class Work:
    """The work of a finished run."""

    def __init__(
        self,
        by_node: dict[str, Periods],
        contacts: dict[tuple[str, str], list[int]],
        file_calls: dict[str, list[int]],
        unobserved: Collection[str],
        *,
        has_stimuli: bool,
    ) -> None:
        self._by_node, self._contacts, self._file_calls = by_node, contacts, file_calls
        self._unobserved = set(unobserved)
        self.has_stimuli = has_stimuli
        """False if the clients or tests did nothing that could reach a server."""

    def nodes_met(self, fault: FaultSpan, end_ns: int) -> set[str]:
        """Return the nodes that the fault hit while they had work in progress."""
        begin, end = fault.since_ns, end_ns if fault.until_ns is None else fault.until_ns
        if fault.kind in ("kill", "deploy", "connection"):
            end = min(end, begin + _LINGER)  # these act at once, however long they last
        targets = set(fault.targets)
        links = fault.impact.links if fault.impact else None
        if fault.kind == "connection" or links is not None:
            crossed = (pair for pair, times in self._contacts.items() if _any_within(times, begin - _LINGER, end))
            pairs = (pair for pair in crossed if (pair in links if links is not None else not targets.isdisjoint(pair)))
            targets = {name for pair in pairs for name in pair} | (targets & self._unobserved)
        elif fault.kind in ("disk", "dns"):  # calls that fail are not seen, but those before and after them are
            senders = ((source, times) for (source, _), times in self._contacts.items())
            calls = self._file_calls.items() if fault.kind == "disk" else senders
            users = {name for name, times in calls if _any_within(times, begin - _MARGIN, end + _MARGIN)}
            targets &= users | self._unobserved
        return {name for name in targets if name in self._by_node and self._by_node[name].overlaps(begin, end)}

    def lies_between_work(self, fault: FaultSpan) -> bool:
        """Whether a target had work before the fault and after it, so that it may have lost something."""
        spans = (self._by_node[name].spans for name in fault.targets if name in self._by_node)
        return any(own and own[0][0] < fault.since_ns < own[-1][1] for own in spans)


def _any_within(times: Sequence[int], begin: int, end: int) -> bool:
    return bisect_left(times, begin) < bisect_right(times, end)
