"""What a node shows of its memory, and which process its OOM killer chooses. See cgroup-v2.rst and mm/oom_kill.c.

Resident sizes depend on the host, so none is read. Every process seems to take the same, and only the fault `oom`
makes the figures rise.
"""

from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Final

from sim.world.units import SECOND, US

if TYPE_CHECKING:
    from sim.programs.linux.kernel import LinuxKernel
    from sim.programs.linux.tasks import Process

MACHINE_BYTES: Final = 8 << 30
RESIDENT_BYTES: Final = 10 << 20
"""What a process seems to take."""
_PAGE = 4096
_SCORE_SCALE = 1_000
_GUARD_BYTES_MAX = 64 << 10
_PRESSURE_WINDOWS_S = (10, 60, 300)


class MemoryUse:
    """The memory of one incarnation of a node. With a `limit`, the node also has the files of a cgroup."""

    def __init__(self, kernel: "LinuxKernel") -> None:
        self._kernel = kernel
        self.limit: int | None = None
        self._kills = self._stalled_before_ns = self._peak_bytes = 0
        self._filling: tuple[int, int] | None = None  # from when, and for how long
        self._growing: Process | None = None

    @property
    def total_bytes(self) -> int:
        return self.limit or MACHINE_BYTES

    @property
    def used_bytes(self) -> int:
        return self._usual_bytes + self._added_bytes

    def resident_bytes(self, process: "Process") -> int:
        return RESIDENT_BYTES + (self._added_bytes if process is self._growing else 0)

    @property
    def _usual_bytes(self) -> int:
        half = self.total_bytes // 2
        running = sum(process.status is None for process in self._kernel.processes.values())
        return half if self.limit is None else min(half, running * RESIDENT_BYTES)

    @property
    def _filling_for_ns(self) -> int:
        return 0 if self._filling is None else max(0, min(self._kernel.clock.now - self._filling[0], self._filling[1]))

    @property
    def _added_bytes(self) -> int:
        if self._filling is None:
            return 0
        return (self.total_bytes - self._usual_bytes) * self._filling_for_ns // self._filling[1] // _PAGE * _PAGE

    # The fault.

    def fill(self, now_ns: int, within_ns: int, candidates: Iterable["Process"]) -> None:
        """The process that would be killed now is the one that grows."""
        if self._filling is None:
            self._filling, self._growing = (now_ns, max(1, within_ns)), self._worst(candidates)

    def take_victim(self, now_ns: int, candidates: list["Process"]) -> "Process | None":
        victim = self._growing if self._growing in candidates else self._worst(candidates)
        self._stalled_before_ns += 0 if self._filling is None else max(0, now_ns - self._filling[0]) // 2
        self._filling = self._growing = None
        self._kills += victim is not None
        self._peak_bytes = self.total_bytes
        return victim

    def _worst(self, candidates: Iterable["Process"]) -> "Process | None":
        """Follow oom_badness. Of equal processes, select_bad_process keeps the last."""

        def badness(process: "Process") -> tuple[int, int]:
            adjustment = process.threads[0].settings.get("oom score", 0)
            return _private_bytes(process) + adjustment * self.total_bytes // _SCORE_SCALE, process.pid

        return max((process for process in candidates if process.threads), key=badness, default=None)

    # Files.

    def pressure_text(self) -> str:
        """Tasks stall for half of the time in which the memory fills. See psi.rst."""
        stalled_ns = self._filling_for_ns // 2
        shares = (f"avg{window}={min(50, 100 * stalled_ns / (window * SECOND)):.2f}" for window in _PRESSURE_WINDOWS_S)
        line = f"{' '.join(shares)} total={(self._stalled_before_ns + stalled_ns) // US}\n"
        return f"some {line}full {line}"

    def cgroup_files(self) -> dict[str, str | Callable[[], str]]:
        if self.limit is None:
            return {}

        def events() -> str:
            return f"low 0\nhigh 0\nmax {self._kills}\noom {self._kills}\noom_kill {self._kills}\noom_group_kill 0\n"

        unused = ("file", "kernel", "shmem", "file_mapped", "inactive_anon", "inactive_file", "active_file", "slab")
        zeros = "".join(f"{name} 0\n" for name in unused)
        return {
            "cgroup.controllers": "cpu memory\n",
            "cpu.max": "max 100000\n",
            "memory.current": lambda: f"{self.used_bytes}\n",
            "memory.events": events,
            "memory.high": "max\n",
            "memory.max": f"{self.limit}\n",
            "memory.peak": lambda: f"{max(self._peak_bytes, self.used_bytes)}\n",
            "memory.pressure": self.pressure_text,
            "memory.stat": lambda: f"anon {self.used_bytes}\nactive_anon {self.used_bytes}\n{zeros}",
            **dict.fromkeys(("memory.low", "memory.min", "memory.oom.group"), "0\n"),
            **dict.fromkeys(("memory.swap.current", "memory.swap.max"), "0\n"),
        }


def _private_bytes(process: "Process") -> int:
    """Return the size of the writable private mappings, without the unused part of each thread's stack.

    Unlike the resident size, it follows from the program's calls alone. How the host merges mappings changes nothing.
    """
    pointers = [thread.real.register("rsp") for thread in process.threads]
    total = guard_end = 0
    for span, permissions, *rest in process.real.mappings():
        start, end = (int(bound, 16) for bound in span.split("-"))
        if permissions.startswith("rw") and permissions.endswith("p") and rest[-1] != "[stack]":
            inside = [pointer for pointer in pointers if start <= pointer < end and start == guard_end]
            total += end - min(inside, default=start) // _PAGE * _PAGE
        guard_end = end if permissions == "---p" and end - start <= _GUARD_BYTES_MAX else 0
    return total
