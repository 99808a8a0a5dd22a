"""A real thread under ptrace: its registers, its memory, and the few real calls that the simulator makes it run.

A tracee has one real descriptor, a socket on which the simulator lends it a file to map or to execute. It blocks no
real signal. The simulator keeps the signal masks, and lets the kernel only build and remove the frames of handlers.
"""

import ctypes
import os
import re
import signal
import socket
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from errno import E2BIG, EFAULT, EINVAL, ENOMEM
from functools import cache
from mmap import MAP_ANONYMOUS, MAP_PRIVATE, PROT_EXEC, PROT_READ, PROT_WRITE
from posix import pread, pwrite  # during a run, the functions of `os` are wrapped by the guard
from typing import Final

from sim.programs.abi.signals import SI_KERNEL, Siginfo
from sim.programs.abi.structure import INT, ULONG
from sim.programs.host import Unavailable
from sim.programs.linux.calls import Errno
from sim.programs.linux.x86_64.abi import (
    CALL_NUMBERS,
    PAGE,
    FloatRegisters,
    ReceivedMessage,
    Registers,
    Sigaction,
    SignalContext,
)
from sim.programs.linux.x86_64.build import built_parts
from sim.programs.linux.x86_64.instructions import REGISTER_NAMES
from sim.programs.linux.x86_64.traps import TRAP, find_traps
from sim.world.units import MS

GONE, INTERRUPTED, RDTSC, RDTSCP, PLACE = range(-5000, -4995)
"""What `resume` returns besides the number of a call and the negated signal of a fault."""

HUGE_PAGE: Final = 2 << 20
MAPPINGS_END: Final = 0x7FFF_F7F0_0000
"""A program's mappings lie below this address. Above it are only the real vDSO and the stack."""
RESERVED_BYTES_MAX: Final = 256 << 20
"""Linux refuses to reserve more at once than the host has, so a larger mapping gets MAP_NORESERVE."""
_LOWEST_HINT = 0x1_0000
_LOW_ADDRESSES = range(1 << 30, 2 << 30)  # those of MAP_32BIT
CLOCK_PAGE: Final = 0x6F00_0000_0000
VDSO = CLOCK_PAGE + PAGE
_GADGET = VDSO + PAGE - 2  # a syscall instruction
_MESSAGE = VDSO + PAGE  # the msghdr with which a lent file is received
_SCRATCH = _MESSAGE + PAGE  # arguments of real calls; a goroutine's stack is too small to borrow from
ARG_MAX: Final = 2 << 20
"""The most bytes of a program's arguments and environment, with their pointers."""
_SCRATCH_BYTES = ARG_MAX
SYSCALL = b"\x0f\x05"
_LENT = 1  # the descriptor that a lent file gets

# Indexes of the words of `struct tracee` in tracer.c.
_REGISTERS = {name: field.offset // 8 for name, field in Registers.fields.items()}
_RAX, _RCX, _RDX, _RSI, _RIP, _RSP = (_REGISTERS[name] for name in ("rax", "rcx", "rdx", "rsi", "rip", "rsp"))
_ARGS = Registers.size // 8
_PID, _TID, _AT_ENTRY, _STATUS, _FAULT = range(_ARGS + 6, _ARGS + 11)
_FLOATS = _FAULT + Siginfo.size // 8
_WORDS = _FLOATS + FloatRegisters.size // 8

_UC_SIGMASK = SignalContext.fields["uc_sigmask"].offset
_CARRY_FLAG, _ARITHMETIC_FLAGS = 0x1, 0x8D5
_PAGES_IN_USE = re.compile(rb"[\x40-\xff]+")  # present or swapped, by the highest bytes of /proc/PID/pagemap
_SPANS = re.compile(rb"^(\w+)-(\w+)", re.MULTILINE)
_WATCH_PERIOD, _CLOSE_WATCH_PERIOD = 100 * MS, 2 * MS
MAP_FIXED, _MAP_32BIT, _MAP_NORESERVE, MAP_FIXED_NOREPLACE = 0x10, 0x40, 0x4000, 0x10_0000
_SA_NODEFER, _SA_RESETHAND, _WALL = 1 << 30, 1 << 31, 1 << 30
_AT_EMPTY_PATH = 0x1000

PLACE_MEMORY: Final = "SEEDSTORM_PLACE_MEMORY"
"""With this variable set to 1, address randomisation stays on, as it must in a container."""

_LAUNCH_FAILURES = {
    101: "ptrace is forbidden here; in Docker add --cap-add SYS_PTRACE, and do not run under strace or a debugger",
    102: "this kernel does not support seccomp filters; use an ordinary Linux machine, not an emulator",
    103: "the stack cannot be limited to 8 MiB; raise the hard limit (ulimit -Hs)",
}


@cache
def _tracer() -> ctypes.CDLL:
    library = ctypes.CDLL(str(built_parts() / "tracer.so"))
    arity = dict.fromkeys(("load", "adopt", "await_call", "resume", "interrupt", "single_step", "stop_watchdog"), 1)
    arity |= {"inject": 9, "enter_handler": 2, "set_watchdog": 2}
    for name, count in arity.items():
        function = getattr(library, name)
        function.argtypes = [ctypes.c_long] * count
        function.restype = ctypes.c_long
    return library


@cache
def lacks_features() -> bool:
    """Return whether the real processor cannot do all that the simulated one can."""
    return bool(_tracer().lacks_features())


@cache
def _support_pages() -> bytes:
    """Return the memory from `VDSO` to the end of the msghdr."""
    vdso = (built_parts() / "vdso.so").read_bytes()
    message = ReceivedMessage(msg_control=_MESSAGE + ReceivedMessage.size, msg_controllen=socket.CMSG_SPACE(INT.size))
    return vdso[: PAGE - 2].ljust(PAGE - 2, b"\0") + SYSCALL + message.pack()


def _addresses(span: str) -> range:
    """Read the first field of a line of /proc/PID/maps."""
    return range(*(int(bound, 16) for bound in span.split("-")))


class Launcher:
    """Starts the first process of a node, and lends files to all of its processes."""

    def __init__(self) -> None:
        self.watchdog = _tracer().create_watchdog()
        _tracer().set_watchdog(self.watchdog, _WATCH_PERIOD)
        self._socket, self._far_end = socket.socketpair(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.has_shown_copy = False
        """Whether a program may have noticed that it comes from a snapshot."""
        self.places_memory = False
        """Whether the host's addresses are random, so that the simulator chooses every one. See layout.py."""

    def launch(self) -> "Tracee":
        """Return a sealed process that waits to be told what to execute."""
        actions = [(os.POSIX_SPAWN_DUP2, self._far_end.fileno(), 0)]
        words = ["launcher", "place"] if os.environ.get(PLACE_MEMORY) == "1" else ["launcher"]
        pid = os.posix_spawn(built_parts() / "launcher", words, {}, file_actions=actions)
        tracee = Tracee(self, pid, pid)
        stop = _tracer().adopt(tracee.address)
        if stop != GONE:
            stop = tracee.resume(tracee.address)
        while stop == INTERRUPTED:
            stop = tracee.await_call()
        if stop == GONE:
            status = os.waitstatus_to_exitcode(tracee.words[_STATUS])
            raise Unavailable(_LAUNCH_FAILURES.get(status, f"the launcher ended with status {status}"))
        self.places_memory = bool(tracee.words[_ARGS])
        tracee.memory = Memory(pid)
        tracee.map_support_pages(tracee.words[_RIP] - len(SYSCALL))
        return tracee

    def lend(self, fd: int) -> None:
        self._socket.sendmsg([], [(socket.SOL_SOCKET, socket.SCM_RIGHTS, INT.pack(fd))])

    def close(self) -> None:
        _tracer().stop_watchdog(self.watchdog)
        self._socket.close()
        self._far_end.close()


class Memory:
    """The memory of a real process. An address that is not mapped raises EFAULT."""

    def __init__(self, pid: int) -> None:
        self._fd = os.open(f"/proc/{pid}/mem", os.O_RDWR)
        self.is_from_snapshot = False

    def read(self, address: int, size: int) -> bytes:
        data = self.read_some(address, size) if size else b""
        if len(data) < size:
            raise Errno(EFAULT)
        return data

    def read_some(self, address: int, size: int) -> bytes:
        """Read up to the first page that is not mapped."""
        try:
            return pread(self._fd, size, address)
        except (OSError, OverflowError):
            raise Errno(EFAULT) from None

    def write(self, address: int, data: bytes) -> int:
        try:
            if not data or pwrite(self._fd, data, address) == len(data):
                return len(data)
        except (OSError, OverflowError):
            pass
        raise Errno(EFAULT)

    def close(self) -> None:
        os.close(self._fd)
        self._fd = -1


class Tracee:
    """One real thread. Between the calls of this class's methods it is stopped."""

    memory: Memory

    def __init__(self, launcher: Launcher, pid: int, tid: int) -> None:
        self._launcher = launcher
        self.pid = pid
        self.tid = tid
        state = (ctypes.c_long * _WORDS)()
        self.address = ctypes.addressof(state)
        self._bytes = memoryview(state).cast("B")
        self.words = self._bytes.cast("q")
        self.words[_PID] = pid
        self.words[_TID] = tid
        self.arguments = self._bytes[8 * _ARGS : 8 * _PID]
        self.resume: Callable[[int], int] = _tracer().resume
        """Takes `address`, and runs the thread to its next stop. A method would cost a frame for every call."""

    def await_call(self) -> int:
        """Go on waiting after `resume` has returned INTERRUPTED."""
        return self.past_mappings(_tracer().await_call(self.address))

    def past_mappings(self, stop: int) -> int:
        """Make the mappings for which the thread stops with PLACE, and return its first other stop."""
        while stop == PLACE:
            address, size, protection, flags, _, offset = self.words[_ARGS:_PID]
            try:
                self.set_result(self.map(address, size, protection, flags, -1, offset))
            except Errno as error:
                self.set_result(-error.code)
            stop = self.resume(self.address)
        return stop

    @property
    def places_memory(self) -> bool:
        return self._launcher.places_memory

    def cpu_ns(self) -> int:
        """Return the real processor time of the whole process."""
        return time.clock_gettime_ns(~self.pid << 3 | 2)  # the clock id that clock_getcpuclockid(3) computes

    def watch_closely(self) -> None:
        """Make `resume` return INTERRUPTED sooner from now on, for all threads of the node."""
        _tracer().set_watchdog(self._launcher.watchdog, _CLOSE_WATCH_PERIOD)

    def interrupt(self) -> None:
        """Stop the thread after `resume` has returned INTERRUPTED."""
        _tracer().interrupt(self.address)

    def step(self) -> bool:
        """Run one instruction of a thread that was interrupted. Returns False, and does nothing, if that faults."""
        return bool(_tracer().single_step(self.address))

    # Registers.

    def register(self, name: str) -> int:
        return self.words[_REGISTERS[name]]

    def flags(self) -> int:
        """Return the flags that arithmetic sets. The others show whether the thread was stepped."""
        return self.register("eflags") & _ARITHMETIC_FLAGS

    def general_registers(self) -> bytes:
        return bytes(self._bytes[: 8 * _REGISTERS["orig_rax"]]) + ULONG.pack_array((self.words[_RSP], self.flags()))

    def float_registers(self) -> bytes:
        """Return them as of the last `interrupt` or `step`."""
        registers = FloatRegisters.unpack(bytes(self._bytes[8 * _FLOATS :]))
        return registers.st_space + registers.xmm_space

    @property
    def frame_registers(self) -> tuple[int, int, int]:
        """rip, rsp and rbp."""
        return self.words[_RIP], self.words[_RSP], self.words[_REGISTERS["rbp"]]

    def set_result(self, value: int) -> None:
        self.words[_RAX] = value

    def jump(self, instruction: int, stack: int) -> None:
        self.words[_RIP] = instruction
        self.words[_RSP] = stack

    def restart_call(self, number: int) -> None:
        self.words[_RAX] = number
        self.words[_RIP] -= len(SYSCALL)

    def answer_rdtsc(self, stop: int, ticks: int) -> None:
        words = self.words
        words[_RDX], words[_RAX] = divmod(ticks, 1 << 32)
        words[_RIP] += 2 if stop == RDTSC else 3
        if stop == RDTSCP:
            words[_RCX] = 0

    def pass_trap(self, random_word: Callable[[], int]) -> bool:
        """Do what the instruction would have done that traps.py has replaced. Returns False at any other fault."""
        words = self.words
        if self.fault_info.si_signo != signal.SIGSEGV or self.fault_info.si_code != SI_KERNEL:
            return False
        try:
            trap = TRAP.match(self.memory.read_some(words[_RIP], 8))
        except Errno:
            return False
        if trap is None:
            return False
        words[_RIP] += trap.end()
        if trap["modrm"] is not None:
            rex = int.from_bytes(trap["rex"])
            target = _REGISTERS[REGISTER_NAMES[trap["modrm"][0] & 7 | (rex & 1) << 3]]
            if trap["prefix"] == b"\xf3":  # rdpid
                words[target] = 0
            else:
                size = 8 if rex & 8 else 2 if trap["prefix"] else 4
                words[target] = words[target] if size == 2 else 0  # only a 16-bit result keeps the upper bits
                self._bytes[8 * target : 8 * target + size] = ULONG.pack(random_word())[:size]
                words[_REGISTERS["eflags"]] = self.register("eflags") & ~_ARITHMETIC_FLAGS | _CARRY_FLAG
        return True

    def call(self, name: str, *arguments: int, gadget: int = _GADGET) -> int:
        """Run a real system call in this thread, and raise its error."""
        padding = (0,) * (6 - len(arguments))
        result: int = _tracer().inject(self.address, gadget, CALL_NUMBERS[name], *arguments, *padding)
        if -4096 < result < 0:
            raise Errno(-result)
        return result

    # Files.

    def _borrow(self, fd: int) -> None:
        self._launcher.lend(fd)
        self.call("recvmsg", 0, _MESSAGE, socket.MSG_CMSG_CLOEXEC | socket.MSG_DONTWAIT)

    @contextmanager
    def borrowed(self, fd: int) -> Iterator[int]:
        """Provide the number under which this process has the simulator's descriptor `fd`."""
        self._borrow(fd)
        try:
            yield _LENT
        finally:
            self.call("close", _LENT)

    def map_file(self, fd: int, address: int, size: int, protection: int, flags: int, offset: int) -> int:
        """Map the file behind the simulator's descriptor `fd`."""
        with self.borrowed(fd) as lent:
            return self.map(address, size, protection, flags, lent, offset)

    def map(self, address: int, size: int, protection: int, flags: int, lent: int = -1, offset: int = 0) -> int:
        """Call mmap, with a result that is the same on every host."""
        if size <= 0:
            raise Errno(ENOMEM if size else EINVAL)
        if size > RESERVED_BYTES_MAX:
            flags |= _MAP_NORESERVE
        is_large = size > HUGE_PAGE - PAGE and not flags & _MAP_32BIT
        if not flags & (MAP_FIXED | MAP_FIXED_NOREPLACE) and (is_large or self.places_memory):
            flags |= MAP_FIXED_NOREPLACE
            if address >= (HUGE_PAGE if is_large else PAGE):
                with suppress(Errno):
                    hint = max(address // PAGE * PAGE, _LOWEST_HINT)
                    return self.call("mmap", hint, size, protection, flags, lent, offset)
            address = self._free_low_address(size) if flags & _MAP_32BIT else self.free_address(size)
        return self.call("mmap", address, size, protection, flags, lent, offset)

    def _spans(self) -> list[tuple[bytes, bytes]]:
        """Return the bounds of each mapping, in hexadecimal."""
        with open(f"/proc/{self.pid}/maps", "rb", buffering=0) as file:
            return _SPANS.findall(file.readall())

    def free_address(self, size: int) -> int:
        """Return the highest address with room for a mapping. Only some versions of Linux would align a large one."""
        end = MAPPINGS_END
        for start, stop in reversed(self._spans()):
            if end - int(stop, 16) >= size:
                break
            end = min(end, int(start, 16))
        if end - size < HUGE_PAGE:
            raise Errno(ENOMEM)
        return (end - size) // PAGE * PAGE

    def is_free(self, address: int, size: int) -> bool:
        return all(int(stop, 16) <= address or address + size <= int(start, 16) for start, stop in self._spans())

    def _free_low_address(self, size: int) -> int:
        address = _LOW_ADDRESSES.start
        for start, stop in self._spans():
            if int(start, 16) - address >= size:
                break
            address = max(address, int(stop, 16))
        if address + size > _LOW_ADDRESSES.stop:
            raise Errno(ENOMEM)
        return address

    def set_traps(self, fd: int, start: int, size: int, offset: int) -> bool:
        """Set the traps of a file in a private mapping of it. Returns False if the real machine may still show."""
        traps = find_traps(fd)
        for place, patch in traps.patches.items():
            if offset <= place <= offset + size - len(patch):
                self.memory.write(start + place - offset, patch)
        return traps.is_complete

    def generated_code(self) -> Iterator[tuple[int, bytes]]:
        """Yield the parts of the anonymous executable memory that have been touched, each with its address."""
        for span, permissions, _, _, inode, *name in self.mappings():
            if "x" in permissions and inode == "0" and not name and (addresses := _addresses(span)).start != VDSO:
                with open(f"/proc/{self.pid}/pagemap", "rb", buffering=0) as file:
                    pages = pread(file.fileno(), len(addresses) // PAGE * 8, addresses.start // PAGE * 8)
                for run in _PAGES_IN_USE.finditer(pages[7::8]):
                    start = addresses.start + run.start() * PAGE
                    with suppress(Errno):
                        yield start, self.memory.read_some(start, len(run[0]) * PAGE)

    def is_shared(self, address: int) -> bool:
        return any(address in _addresses(span) and "s" in permissions for span, permissions, *_ in self.mappings())

    def mappings(self) -> list[list[str]]:
        """Return the fields of each line of /proc/PID/maps."""
        with open(f"/proc/{self.pid}/maps", encoding="latin-1") as file:
            return [line.split() for line in file]

    def note_bounds_shown(self) -> None:
        """The program learns where its mappings end. Linux merges no new one with one that a fork has copied."""
        self._launcher.has_shown_copy |= self.memory.is_from_snapshot

    def command_line(self) -> str:
        """Return what `ps` shows, which a program may have replaced with a title."""
        with open(f"/proc/{self.pid}/cmdline", "rb") as file:
            return file.read().replace(b"\0", b" ").decode(errors="replace").strip()

    def map_support_pages(self, gadget: int) -> None:
        size = _SCRATCH + _SCRATCH_BYTES - VDSO
        flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED | _MAP_NORESERVE
        self.call("mmap", VDSO, size, PROT_READ | PROT_WRITE | PROT_EXEC, flags, -1, 0, gadget=gadget)
        self.memory.write(VDSO, _support_pages())

    # Threads and processes.

    def clone(self, flags: int, stack: int, tls: int, *, is_thread: bool) -> "Tracee":
        tid = self.call("clone", flags, stack, 0, 0, tls)
        child = Tracee(self._launcher, self.pid if is_thread else tid, tid)
        _tracer().adopt(child.address)
        own = {index: child.words[index] for index in (_RSP, _REGISTERS["fs_base"])}
        child.words[:_ARGS] = self.words[:_ARGS]  # the real call had other arguments than the program's
        for index, value in own.items():
            child.words[index] = value
        child.set_result(0)
        child.memory = self.memory if is_thread else Memory(tid)
        child.memory.is_from_snapshot = self.memory.is_from_snapshot
        return child

    def execute(self, fd: int, arguments: Sequence[bytes], environment: Sequence[bytes]) -> None:
        """Replace the program. The process must have no other thread, and `layout.prepare` must follow."""
        pointers: list[int] = []
        at = _SCRATCH + 8 * (len(arguments) + len(environment) + 3)
        for words in (arguments, environment):
            for word in words:
                pointers.append(at)
                at += len(word) + 1
            pointers.append(0)
        if at > _SCRATCH + _SCRATCH_BYTES:
            raise Errno(E2BIG)
        table = ULONG.pack_array([0, *pointers])  # the first word serves as an empty path
        self.memory.write(_SCRATCH, table + b"".join(word + b"\0" for word in (*arguments, *environment)))
        self._borrow(fd)
        try:
            self.call("execveat", _LENT, _SCRATCH, _SCRATCH + 8, _SCRATCH + 8 * (len(arguments) + 2), _AT_EMPTY_PATH)
        except Errno:
            self.call("close", _LENT)
            raise
        _tracer().load(self.address)
        self.memory.close()
        self.memory = Memory(self.pid)

    def exit_thread(self) -> None:
        self.call("exit", 0)

    def kill_process(self, others: Sequence["Tracee"]) -> None:
        """End the process whose first thread this is, and reap it. `others` are its other threads."""
        with suppress(ChildProcessError):
            os.waitid(os.P_PID, self.pid, os.WEXITED | os.WNOHANG | os.WNOWAIT | _WALL)  # the pid is still ours
            os.kill(self.pid, signal.SIGKILL)
        for tracee in (*others, self):  # the kernel reports the first thread last
            with suppress(ChildProcessError):
                while os.WIFSTOPPED(os.waitpid(tracee.tid, _WALL)[1]):
                    pass
        self.memory.close()

    # Signals.

    @property
    def fault_info(self) -> Siginfo:
        """The siginfo of the fault at which the thread has stopped."""
        return Siginfo.unpack(bytes(self._bytes[8 * _FAULT : 8 * _FLOATS]))

    def install_handler(self, number: int, action: Sigaction) -> None:
        flags = action.sa_flags & ~_SA_RESETHAND | _SA_NODEFER
        self.memory.write(_SCRATCH, Sigaction(action.sa_handler, flags, action.sa_restorer).pack())
        self.call("rt_sigaction", number, _SCRATCH, 0, 8)

    def enter_handler(self, number: int, info: bytes, mask: int) -> bool:
        """Push a handler's frame, whose return restores `mask`. Returns False if the stack has no room for it."""
        if _tracer().enter_handler(self.address, number) < 0:
            return False
        self.memory.write(self.words[_RSI], info)
        self.memory.write(self.words[_RDX] + _UC_SIGMASK, ULONG.pack(mask))
        return True

    def leave_handler(self) -> int:
        """Pop a handler's frame, and return the signal mask that it held."""
        address = self.words[_RSP] + _UC_SIGMASK
        mask = int.from_bytes(self.memory.read(address, 8), "little")
        self.memory.write(address, bytes(8))
        with suppress(Errno):  # the "result" is whatever the interrupted code had in its register
            self.call("rt_sigreturn")
        _tracer().load(self.address)
        return mask
