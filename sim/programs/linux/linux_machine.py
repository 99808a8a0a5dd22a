"""The machine under a Linux program."""

import hashlib
from collections.abc import Callable
from typing import TYPE_CHECKING

from sim.faults.stall import StallOrder
from sim.programs.events import Executed, SystemCalls
from sim.programs.linux.deadlocks import Deadlock
from sim.programs.linux.fs.layer_fs import Lower
from sim.programs.linux.fs.vfs import Attributes
from sim.programs.linux.kernel import LinuxKernel
from sim.programs.linux.stalls import DrawingStaller, ListedStaller, Staller
from sim.programs.machine.addresses import Address
from sim.programs.machine.machine import Machine

if TYPE_CHECKING:
    from sim.world.node import Node


class LinuxMachine(Machine):
    """What outlives the incarnations of a Linux program, besides its sockets."""

    about_files = ("attributes", "imaged_disk", "lower")

    def __init__(self, node: "Node") -> None:
        super().__init__(node)
        self.strict_network = True
        self.attributes: dict[int, Attributes] = {}
        self.imaged_disk: int | None = None
        """The disk that has received its image, as counted by `Disk.replacements`."""
        self.lower: Lower | None = None
        self.executed: set[Executed] = set()
        self.kernel: LinuxKernel | None = None
        self.has_connected = False
        self.deadlocks: list[Deadlock] = []
        self._staller: Staller | None = None
        self._call_count, self._digest = 0, b""
        self.world.before_fingerprint.append(self._record_calls)

    def attach(self, kernel: LinuxKernel) -> None:
        """Add the calls of the previous incarnation to the digest, and begin those of the next."""
        self._call_count, self._digest = self._calls_so_far()
        self.kernel, kernel.clock.timeouts = kernel, self.timeouts
        kernel.staller = self._staller

    @property
    def is_stalling(self) -> bool:
        return self._staller is not None

    def begin_stalls(self, order: StallOrder) -> Callable[[], None]:
        """Stall threads, also those of later incarnations, until the returned function is called."""
        staller = (DrawingStaller if order.listed is None else ListedStaller)(self.node, order)
        self._use_staller(staller)

        def end() -> None:
            self._use_staller(None)
            staller.end()
            if staller.witness is not None and self.kernel is not None:
                self.kernel.staller = staller  # the witness follows the threads that resume now
            if staller.stalled and self.kernel is not None:
                self.kernel.observer.on_runnable()

        return end

    def _use_staller(self, staller: Staller | None) -> None:
        self._staller = staller
        if self.kernel is not None:
            self.kernel.staller = staller

    def _calls_so_far(self) -> tuple[int, bytes]:
        if self.kernel is None:
            return self._call_count, self._digest
        digest = hashlib.sha256(self._digest + self.kernel.digest.digest()).digest()
        return self._call_count + self.kernel.call_count, digest

    def _record_calls(self) -> None:
        count, digest = self._calls_so_far()
        self.world.trace.cause = 0
        self.world.record_event(self.node, SystemCalls(count, digest.hex()[:32]))

    def keep_busy(self, duration_ns: int) -> int:
        if self.kernel is not None:
            self.kernel.clock.let_simulation_catch_up()
        return super().keep_busy(duration_ns)

    def connect(self, handle: int, source_host: str, peer: Address, reuse_address: bool) -> int:
        self.has_connected = True
        return super().connect(handle, source_host, peer, reuse_address)
