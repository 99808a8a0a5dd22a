"""Checks causal convergence: all reads must agree on one order of the writes. A violation is the pattern CyclicCF.

Let w1 and w2 write the same key. If a read returns w2 and has w1 in its causal past, w1 precedes w2 in conflict order.
The union of conflict order and causal order must have no cycle (Bouajjani, Enea, Guerraoui, Hamza 2017, section 5).

An access is a read or write that took effect.
"""

from dataclasses import dataclass
from itertools import pairwise

from sim.checks.components import cyclic_components
from sim.checks.consistency.accesses import Accesses
from sim.checks.consistency.clocks import direct_edges, shortest_path
from sim.checks.consistency.formatting import format_path
from sim.checks.consistency.write_index import WriteIndex
from sim.checks.timeline import format_op


@dataclass(frozen=True, slots=True)
class Conflict:
    """A cycle in the order of writes. The field `because` explains each edge."""

    ops: tuple[int, ...]
    text: str
    because: tuple[str, ...]


def find_conflict(accesses: Accesses, writes: WriteIndex) -> Conflict | None:
    """Return a short cycle in the union of conflict order and causal order. The causal order must be acyclic.

    To keep the graph small, an edge from a write of unknown outcome is omitted if other edges already imply it.
    """
    successors = direct_edges(accesses)
    readers: dict[tuple[int, int], int] = {}  # conflict edge -> the read that implies it
    # For each write, a bit mask of the writes of unknown outcome that precede it.
    ordered_before: dict[int, int] = {}
    for access in accesses.all:
        source = access.read_from  # the position of the write that it read; negative if there is no unique one
        if source is None or source < 0:
            continue
        earlier = [position for position in writes.latest_in_past(access) if position != source]
        unknown, implied = writes.unknown_in_past(access), ordered_before.get(source, 0)
        if unknown:
            unknown_write_bit = accesses.all[source].unknown_write_bit
            unknown &= ~(1 << unknown_write_bit) if unknown_write_bit >= 0 else -1
            for position in earlier:
                implied |= ordered_before.get(position, 0)
            ordered_before[source] = implied | unknown
            earlier += writes.positions(unknown & ~implied)
        for position in earlier:
            if (position, source) not in readers:
                readers[position, source] = access.position
                successors[position].append(source)
    groups = cyclic_components(successors, len(accesses.all))
    return _describe_cycle(accesses, shortest_path(successors, groups[0][0], groups[0][0]), readers) if groups else None


def _describe_cycle(accesses: Accesses, path: list[int], readers: dict[tuple[int, int], int]) -> Conflict:
    ops = [accesses.all[position].op for position in path[:-1]]
    lines: list[str] = []
    for first, second in pairwise(path):
        reader = readers.get((first, second))
        if reader is None or accesses.all[second].read_from == first or first in accesses.session_predecessors[second]:
            lines += format_path(accesses, [first, second])
        else:
            read = accesses.all[reader].op
            lines.append(
                f"{format_op(accesses.all[first].op)} is before {format_op(accesses.all[second].op)}: "
                f"{format_op(read)} by {read.client} saw the second with the first in its past"
            )
    written = [format_op(accesses.all[position].op) for position in path[:-1] if accesses.all[position].writes]
    text = f"reads order the writes {', '.join(written)} in a cycle"
    return Conflict(tuple(dict.fromkeys(op.op for op in ops)), text, tuple(lines))
