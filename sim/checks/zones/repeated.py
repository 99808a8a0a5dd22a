"""Looks for a linearization of a register whose values repeat, by a beam search over the calls and returns.

The search keeps a few configurations. Each consists of the register's value and the pending operations that have taken
effect. A write takes effect as late as possible: when the write returns, or when a read of its value returns. A read
takes effect as soon as it is legal. The search can also hide a write, by placing it just before a concurrent write. No
read then sees the hidden value.

The caller must validate the order by replaying it. If the search finds no order, one may still exist.
"""

from collections.abc import Sequence

from sim.checks.history import NEVER_RETURNED
from sim.checks.zones.accesses import CAS, FAILED_CAS, READ, WRITE, Access

_BEAM_WIDTH = 32
"""The most configurations that are kept."""
_WRITES_PER_RETURN_MAX = 3
"""The most writes that are applied at one return."""

_TRIES_PER_OP = 100
"""The search gives up after trying this many writes per operation, on average."""

_Order = tuple["_Order", int] | tuple[()]
"""A linked list of operations, the last one outermost.

The entry ``~i`` means that write i is hidden. It belongs just before the preceding write of the list.
"""

_Config = tuple[int, int, int, _Order]
"""The value, the pending operations that took effect (bits), the event index of the last write, and the order."""


class _BeamSearch:
    def __init__(self, accesses: Sequence[Access], empty: int) -> None:
        self._accesses = accesses
        self._configs: list[_Config] = [(empty, 0, -1, ())]
        self._bit = [0] * len(accesses)
        self._free_bits: list[int] = []
        self._bit_count = 0
        self._unknown_bits = 0
        self._tries_left = _TRIES_PER_OP * (len(accesses) + 10)
        self._readers: dict[int, None] = {}
        self._writers: dict[int, None] = {}

    def run(self) -> list[int] | None:
        events = [(access.call, i) for i, access in enumerate(self._accesses)]
        events += [(access.ret, i) for i, access in enumerate(self._accesses) if access.ret < NEVER_RETURNED]
        calls = [access.call for access in self._accesses] + [NEVER_RETURNED]
        runs_alone = False
        for event, i in sorted(events):
            access = self._accesses[i]
            if event == access.call:
                runs_alone = (
                    len(self._configs) == 1 and not self._readers and not self._writers and access.ret < calls[i + 1]
                )
                if not runs_alone:
                    self._call(i, access)
                elif not self._apply_alone(i, access):
                    return None
                continue
            if runs_alone:
                continue
            reads = access.kind in (READ, FAILED_CAS)
            bit = self._bit[i]
            self._configs = self._after_return(i, access, event)
            if not self._configs or self._tries_left < 0:
                return None
            del (self._readers if reads else self._writers)[i]
            self._free_bits.append(bit)
        return _flatten(self._configs[0][3], self._accesses)

    def _apply_alone(self, i: int, access: Access) -> bool:
        """Apply an operation that overlaps no other. There must be only one configuration.

        Return False if the operation is illegal in that configuration.
        """
        value, applied, last_write, order = self._configs[0]
        self._configs[0] = (
            access.write_code if access.kind in (WRITE, CAS) else value,
            applied,
            last_write,
            (order, i),
        )
        return access.kind == WRITE or (value == access.read_code) is (access.kind != FAILED_CAS)

    def _call(self, i: int, access: Access) -> None:
        if self._free_bits:
            bit = self._free_bits.pop()
        else:
            bit = 1 << self._bit_count
            self._bit_count += 1
        self._bit[i] = bit
        if access.kind in (READ, FAILED_CAS):
            self._readers[i] = None
            read_code, must_equal = access.read_code, access.kind == READ
            self._configs = [
                (config[0], config[1] | bit, config[2], (config[3], i))
                if (config[0] == read_code) is must_equal
                else config
                for config in self._configs
            ]
        else:
            self._writers[i] = None
            self._unknown_bits |= bit if access.unknown else 0

    def _after_return(self, i: int, access: Access, now: int) -> list[_Config]:
        """Return the configurations that are possible after operation i returns."""
        bit, kept = self._bit[i], dict[tuple[int, int], _Config]()
        current = self._configs
        for step in range(_WRITES_PER_RETURN_MAX + 1):
            changed: dict[tuple[int, int], _Config] = {}
            for config in current:
                value, applied, last_write, order = config
                if applied & bit:
                    self._keep(kept, (value, applied ^ bit, last_write, order))
                    continue
                if access.kind == WRITE and access.call < last_write:
                    self._keep(kept, (value, applied, last_write, (order, ~i)))
                self._tries_left -= len(self._writers)
                for j in self._writers if step < _WRITES_PER_RETURN_MAX else ():
                    other = self._accesses[j]
                    if not applied & self._bit[j] and (other.kind == WRITE or other.read_code == value):
                        after = self._write(config, j, other, now)
                        if (
                            j == i
                            or other.kind == CAS
                            or after[1] != applied | self._bit[j]
                            or self._pending_cas_matches(after)
                        ):
                            self._keep(changed, after)
            if not changed or len(kept) >= _BEAM_WIDTH:
                break
            current = list(changed.values())
        return list(kept.values())[:_BEAM_WIDTH]

    def _keep(self, kept: dict[tuple[int, int], _Config], config: _Config) -> None:
        """Add a configuration. If two differ only in operations of unknown outcome, the smaller bit mask wins."""
        key = config[0], config[1] & ~self._unknown_bits
        known = kept.get(key)
        if known is None or config[1] < known[1]:
            kept[key] = config

    def _pending_cas_matches(self, config: _Config) -> bool:
        """Return whether a pending cas expects the current value."""
        value, applied = config[:2]
        return any(self._accesses[j].read_code == value and not applied & self._bit[j] for j in self._writers)

    def _write(self, config: _Config, i: int, access: Access, now: int) -> _Config:
        """Apply a write or cas, and then all pending reads that the new value makes legal."""
        applied, order = config[1] | self._bit[i], (config[3], i)
        for j in self._readers:
            reader = self._accesses[j]
            if not applied & self._bit[j] and (reader.read_code == access.write_code) is (reader.kind == READ):
                applied, order = applied | self._bit[j], (order, j)
        return access.write_code, applied, now if access.kind == WRITE else config[2], order


def find_order(accesses: Sequence[Access], empty: int) -> list[int] | None:
    """Return a candidate order of operation indices, or None."""
    return _BeamSearch(accesses, empty).run()


def _flatten(order: _Order, accesses: Sequence[Access]) -> list[int]:
    backwards: list[int] = []
    hidden: list[int] = []
    while order:
        order, i = order
        if i < 0:
            hidden.append(accesses[~i].position)
            continue
        backwards.append(accesses[i].position)
        if accesses[i].kind == WRITE:
            backwards += hidden
            hidden.clear()
    return backwards[::-1]
