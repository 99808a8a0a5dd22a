"""The parts of /proc and /sys that runtimes read. See proc(5).

Sizes of memory come from `memory_use.py`, and counters of devices are zero: the real figures depend on the host.
"""

import os
import socket
import stat
import uuid
import zlib
from collections.abc import Callable, Iterator, Mapping
from errno import EACCES, EINVAL
from functools import partial
from typing import TYPE_CHECKING

from sim.programs.abi.structure import UINT
from sim.programs.linux import aio, identity
from sim.programs.linux.calls import Errno
from sim.programs.linux.credentials import CAPABILITY_MAX
from sim.programs.linux.fs.generated import GeneratedFile, Link, Tree
from sim.programs.linux.fs.vfs import Attributes, Directory, MagicLink, VNode
from sim.programs.linux.net.inet import TcpSocket
from sim.programs.linux.net.interfaces import interfaces
from sim.programs.linux.tasks import CLOCK_TICK, NAME_SIZE, UNLIMITED, Process, Thread, numbers_of
from sim.programs.linux.x86_64.abi import PAGE
from sim.programs.linux.x86_64.tracee import MAPPINGS_END
from sim.programs.machine.addresses import GATEWAY, Address, as_ipv6
from sim.programs.machine.machine import EPHEMERAL_PORTS
from sim.programs.machine.options import BUFFER_BYTES_MAX
from sim.programs.machine.sockets import BACKLOG_MAX
from sim.world.units import SECOND

if TYPE_CHECKING:
    from sim.programs.linux.kernel import LinuxKernel

_VIRTUAL_BYTES = 100 << 20
_FILES_MAX = 1 << 20
_STAT_FIELDS = 52
_OOM_SCORE_MAX = 1_000
_ESTABLISHED, _CLOSE = 1, 7  # the states of TCP that a UDP socket reports
_LIMITS = {
    "cpu time": "seconds", "file size": "bytes", "data size": "bytes", "stack size": "bytes", "core file size": "bytes",
    "resident set": "bytes", "processes": "processes", "open files": "files", "locked memory": "bytes",
    "address space": "bytes", "file locks": "locks", "pending signals": "signals", "msgqueue size": "bytes",
    "nice priority": "", "realtime priority": "", "realtime timeout": "us",
}  # fmt: skip
"""With their units, in the order of their numbers."""
_FEATURES = (
    "fpu tsc cx8 cmov clflush mmx fxsr sse sse2 syscall nx rdtscp lm constant_tsc pni pclmulqdq ssse3 fma cx16 sse4_1 "
    "sse4_2 movbe popcnt aes xsave avx f16c lahf_lm abm bmi1 avx2 bmi2"
)
_STATES = {"R": "running", "S": "sleeping", "T": "stopped", "Z": "zombie"}


def _lines(values: Mapping[str, object], separator: str) -> str:
    return "".join(f"{name}{separator}{value}\n" for name, value in values.items())


def _settings(**values: object) -> Tree:
    return {name: f"{value}\n" for name, value in values.items()}


def _cpu_list(kernel: "LinuxKernel") -> str:
    return f"0-{kernel.cpus - 1}" if kernel.cpus > 1 else "0"


# The machine.


def sys_tree(kernel: "LinuxKernel") -> Tree:
    cpus: dict[str, Tree] = dict.fromkeys(("online", "possible", "present"), _cpu_list(kernel) + "\n")
    for number in range(kernel.cpus):
        cpus[f"cpu{number}"] = {
            "topology": _settings(core_id=number, physical_package_id=0, thread_siblings_list=number)
        }
    cards = {
        one.name.decode(): _settings(address=one.mac.hex(":"), ifindex=one.number, mtu=one.mtu, operstate="up")
        for one in interfaces(kernel)
    }
    huge_pages = _settings(enabled="always madvise [never]", defrag="always defer defer+madvise madvise [never]")
    return {
        "block": {},
        "class": {"net": cards},
        "devices": {"system": {"cpu": cpus}},
        "fs": {"cgroup": kernel.memory_use.cgroup_files()},
        "kernel": {"mm": {"transparent_hugepage": huge_pages}},
    }


def proc_tree(kernel: "LinuxKernel") -> Tree:
    """Most entries are functions, because the tree is made at every look-up."""
    thread, has_limit = kernel.current, kernel.memory_use.limit is not None
    controllers = "".join(f"{name}\t0\t1\t1\n" for name in ("cpuset", "cpu", "cpuacct", "memory") if has_limit)
    return {
        **{str(pid): partial(_process, process) for pid, process in kernel.processes.items()},
        "self": Link(str(thread.process.pid) if thread else "1"),
        "thread-self": Link(f"{thread.process.pid}/task/{thread.tid}" if thread else "1"),
        "cgroups": "#subsys_name\thierarchy\tnum_cgroups\tenabled\n" + controllers,
        "cmdline": "root=/dev/sda\n",
        "cpuinfo": partial(_cpuinfo, kernel),
        "diskstats": "   8       0 sda" + " 0" * 17 + "\n",
        "filesystems": "nodev\tproc\nnodev\tsysfs\nnodev\ttmpfs\nnodev\toverlay\n\text4\n",
        "loadavg": "0.00 0.00 0.00 1/1 1\n",
        "meminfo": partial(_meminfo, kernel),
        "mounts": partial(mounts_text, kernel),
        "net": partial(_net, kernel),
        **({"pressure": {"memory": kernel.memory_use.pressure_text}} if has_limit else {}),
        "stat": partial(_machine_stat, kernel),
        "swaps": "Filename\t\t\t\tType\t\tSize\t\tUsed\t\tPriority\n",
        "sys": partial(_sysctl, kernel),
        "uptime": lambda: "{0:.2f} {0:.2f}\n".format(kernel.clock.monotonic() / SECOND),
        "version": f"Linux version {identity.RELEASE}\n",
        "vmstat": _lines(dict.fromkeys(("pgpgin", "pgpgout", "pswpin", "pswpout", "pgfault", "pgmajfault"), 0), " "),
    }


def _cpuinfo(kernel: "LinuxKernel") -> str:
    common = {"model name": "simulated", "cpu MHz": "1000.000", "physical id": 0}  # rdtsc counts ns
    common["flags"] = _FEATURES
    common |= dict.fromkeys(("siblings", "cpu cores"), kernel.cpus)
    return "".join(_lines({"processor": n, **common, "core id": n}, "\t: ") + "\n" for n in range(kernel.cpus))


def _meminfo(kernel: "LinuxKernel") -> str:
    total = kernel.memory_use.total_bytes >> 10
    free = total - (kernel.memory_use.used_bytes >> 10)
    unused = "Buffers Cached SwapCached Active Inactive SwapTotal SwapFree Dirty Writeback Shmem Slab SReclaimable"
    sizes = {"MemTotal": total, "MemFree": free, "MemAvailable": free, **dict.fromkeys(unused.split(), 0)}
    return "".join(f"{name + ':':<16}{size:>8} kB\n" for name, size in sizes.items())


def _machine_stat(kernel: "LinuxKernel") -> str:
    idle = kernel.clock.monotonic() // CLOCK_TICK
    rows = {"cpu ": idle * kernel.cpus, **{f"cpu{number}": idle for number in range(kernel.cpus)}}
    booted = (kernel.clock.realtime() - kernel.clock.monotonic()) // SECOND
    counts = {"intr": 0, "ctxt": 0, "btime": booted, "processes": len(kernel.processes), "procs_running": 1}
    cpus = "".join(f"{name} 0 0 0 {ticks} 0 0 0 0 0 0\n" for name, ticks in rows.items())
    return cpus + _lines({**counts, "procs_blocked": 0}, " ")


def _sysctl(kernel: "LinuxKernel") -> Tree:
    return {
        "fs": {
            "aio-max-nr": f"{aio.REQUESTS_MAX}\n",
            "file-max": f"{_FILES_MAX}\n",
            "file-nr": f"{sum(len(process.files) for process in kernel.processes.values())}\t0\t{_FILES_MAX}\n",
            "nr_open": f"{_FILES_MAX}\n",
        },
        "kernel": {
            "cap_last_cap": f"{CAPABILITY_MAX}\n",
            "core_pattern": "core\n",
            "hostname": kernel.host + "\n",
            "ngroups_max": "65536\n",
            "osrelease": identity.RELEASE + "\n",
            "ostype": "Linux\n",
            "pid_max": "4194304\n",
            "random": {
                "boot_id": f"{kernel.boot_id}\n",
                "entropy_avail": "256\n",
                "uuid": lambda: f"{uuid.UUID(bytes=kernel.random_bytes(16), version=4)}\n",
            },
            "threads-max": "65536\n",
        },
        "net": {
            "ipv4": _settings(ip_local_port_range=f"{EPHEMERAL_PORTS[0]}\t{EPHEMERAL_PORTS[-1]}"),
            "core": _settings(somaxconn=BACKLOG_MAX, rmem_max=BUFFER_BYTES_MAX // 2, wmem_max=BUFFER_BYTES_MAX // 2),
        },
        "vm": _settings(max_map_count=262_144, overcommit_memory=1, swappiness=0),
    }


def _net(kernel: "LinuxKernel") -> Tree:
    columns = "bytes packets errs drop fifo {} compressed"
    devices = "Inter-|   Receive |  Transmit\n"
    devices += f" face |{columns.format('frame')} multicast|{columns.format('colls carrier')}\n"
    devices += "".join(f"{one.name.decode():>6}:" + " 0" * 16 + "\n" for one in interfaces(kernel))
    route = "Iface\tDestination\tGateway\tFlags\tRefCnt\tUse\tMetric\tMask\tMTU\tWindow\tIRTT\n"
    route += f"eth0\t00000000\t{_hex(socket.inet_aton(GATEWAY))}\t0003\t0\t0\t0\t00000000\t0\t0\t0\n"
    tables = {
        transport + suffix: partial(_sockets, kernel, transport, family)
        for transport in ("tcp", "udp")
        for suffix, family in (("", socket.AF_INET), ("6", socket.AF_INET6))
    }
    return {"dev": devices, "if_inet6": f"{1:032x} 01 80 10 80       lo\n", "route": route, **tables}


def _hex(address: bytes) -> str:
    return "".join(f"{word:08X}" for word in UINT.unpack_array(address))


def _sockets(kernel: "LinuxKernel", transport: str, family: int) -> str:
    """List the bound sockets that programs hold."""
    text = "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n"
    user = kernel.credentials.user.real
    chosen = [one for one in kernel.inet_sockets.values() if (one.transport, one.family) == (transport, family)]
    for number, one in enumerate(one for one in chosen if one.local[1]):
        ends = " ".join(_endpoint(family, address) for address in (one.local, one.peer))
        state = one.tcp_state() if isinstance(one, TcpSocket) else _ESTABLISHED if one.peer else _CLOSE
        text += f"{number:4}: {ends} {state:02X} 00000000:00000000 00:00000000 00000000 {user:5} 0 {one.node.number}\n"
    return text


def _endpoint(family: int, address: Address | None) -> str:
    host, port = address or ("::" if family == socket.AF_INET6 else "0.0.0.0", 0)
    return f"{_hex(socket.inet_pton(family, as_ipv6(host) if family == socket.AF_INET6 else host))}:{port:04X}"


def _mounts(kernel: "LinuxKernel") -> Iterator[tuple[str, str, str, str]]:
    """Yield the source, the path, the type and the options of each file system."""
    yield "overlay", "/", "overlay", "rw" if kernel.is_container else "ro"
    yield "proc", "/proc", "proc", "ro"
    if kernel.memory_use.limit is not None:
        yield "cgroup", "/sys/fs/cgroup", "cgroup2", "ro"
    for path, kind in kernel.mount_points.items():
        yield "/dev/sda" if kind == "ext4" else kind, path, kind, "rw"


def mounts_text(kernel: "LinuxKernel") -> str:
    return "".join(" ".join(row) + " 0 0\n" for row in _mounts(kernel))


def _mountinfo(kernel: "LinuxKernel") -> str:
    text = ""
    for number, (source, path, kind, options) in enumerate(_mounts(kernel), 1):
        node: VNode | None = kernel.root
        for name in filter(None, path.split("/")):
            node = node.lookup(name) if isinstance(node, Directory) else None
        device = node.device if node else 0
        text += f"{number} 1 {os.major(device)}:{os.minor(device)} / {path} {options} - {kind} {source} {options}\n"
    return text


# Processes and threads.


class _WritableFile(GeneratedFile):
    """A setting of a process or a thread. Each write replaces it."""

    def __init__(self, name: str, text: Callable[[], str], change: Callable[[bytes], None]) -> None:
        super().__init__(zlib.crc32(name.encode()), Attributes(stat.S_IFREG | 0o644))
        self.tree = text
        self._change = change

    def size(self) -> int:
        return 0

    def write(self, offset: int, data: bytes) -> int:
        self._change(data)
        return len(data)

    def truncate(self, size: int) -> None:
        pass


def _name_file(process: Process, thread: Thread | None) -> VNode:
    """Return the file `comm`, through which pthread_setname_np names another thread.

    Only threads of the same process may write it. Linux: fs/proc/base.c:comm_write.
    """

    def change(data: bytes) -> None:
        shown, writer = _representative(process, thread), process.kernel.current
        if shown is None or writer not in process.threads:
            raise Errno(EINVAL)
        shown.name = data[: NAME_SIZE - 1].partition(b"\0")[0]

    return _WritableFile(
        f"{(thread.tid if thread else process.pid)}/comm", lambda: _name(process, thread) + "\n", change
    )


def _oom_score_file(process: Process) -> VNode:
    """The score matters only to the fault `oom`. A negative one needs a privilege."""

    def text() -> str:
        return f"{process.threads[0].settings.get('oom score', 0) if process.threads else 0}\n"

    def change(data: bytes) -> None:
        try:
            score = int(data.partition(b"\0")[0])
        except ValueError:
            raise Errno(EINVAL) from None
        if not 0 <= score <= _OOM_SCORE_MAX:
            raise Errno(EINVAL if abs(score) > _OOM_SCORE_MAX else EACCES)
        for thread in process.threads:
            thread.settings["oom score"] = score

    return _WritableFile(f"{process.pid}/oom_score_adj", text, change)


def _process(process: Process, thread: Thread | None = None) -> Tree:
    """Return the folder of a process, or that of one of its threads."""
    kernel = process.kernel
    entries: dict[str, Tree] = {
        "auxv": os.fsdecode(process.auxiliary_vector),
        "cgroup": "0::/\n",
        "cmdline": lambda: "".join(os.fsdecode(word) + "\0" for word in process.arguments),
        "comm": partial(_name_file, process, thread),
        "cwd": Link(process.cwd.path),
        "environ": lambda: "".join(os.fsdecode(word) + "\0" for word in process.environment),
        "exe": Link(process.executable or "/"),
        "fd": lambda: {str(fd): MagicLink(fd + 1, file.path, file.node) for fd, file in process.files.items()},
        "io": "rchar: 0\nwchar: 0\nsyscr: 0\nsyscw: 0\nread_bytes: 0\nwrite_bytes: 0\ncancelled_write_bytes: 0\n",
        "limits": partial(_limits, process),
        "maps": lambda: "".join(line for line, _ in _maps(process)),
        "mountinfo": partial(_mountinfo, kernel),
        "mounts": partial(mounts_text, kernel),
        "net": partial(_net, kernel),
        "oom_score_adj": partial(_oom_score_file, process),
        "root": Link("/"),
        "smaps": lambda: "".join(line + _usage(size) for line, size in _maps(process)),
        "stat": partial(_stat, process, thread),
        "statm": lambda: f"{_virtual_bytes(process) // PAGE} {_resident_bytes(process) // PAGE} 0 0 0 0 0\n",
        "status": partial(_status, process, thread),
    }
    if thread is None:
        entries["task"] = lambda: {str(one.tid): partial(_process, process, one) for one in process.threads}
    return entries


def _resident_bytes(process: Process) -> int:
    return process.kernel.memory_use.resident_bytes(process)


def _virtual_bytes(process: Process) -> int:
    return max(_VIRTUAL_BYTES, _resident_bytes(process))


def _representative(process: Process, thread: Thread | None) -> Thread | None:
    """Return the thread whose name, state and signal masks a /proc directory shows, or None for a zombie."""
    return thread or next(iter(process.threads), None)


def _name(process: Process, thread: Thread | None) -> str:
    shown = _representative(process, thread)
    return os.fsdecode(shown.name) if shown else ""


def _state(process: Process, thread: Thread | None) -> str:
    shown = _representative(process, thread)
    return "Z" if shown is None else "T" if process.stopped else "S" if shown.blocked else "R"


def _stat(process: Process, thread: Thread | None) -> str:
    shown = _representative(process, thread)
    nice = shown.settings.get("nice", 0) if shown else 0
    fields = {  # by their number in proc(5)
        1: thread.tid if thread else process.pid,
        2: f"({_name(process, thread)})",
        3: _state(process, thread),
        4: process.parent_pid,
        5: process.group,
        6: process.session,
        8: -1,  # no terminal
        14: (thread or process).cpu_ns // CLOCK_TICK,
        16: process.children_cpu_ns // CLOCK_TICK,
        18: 20 + nice,
        19: nice,
        20: len(process.threads),
        22: process.started_ns // CLOCK_TICK,
        23: _virtual_bytes(process),
        24: _resident_bytes(process) // PAGE,
    }
    return " ".join(str(fields.get(number, 0)) for number in range(1, _STAT_FIELDS + 1)) + "\n"


def _status(process: Process, thread: Thread | None) -> str:
    shown, state = _representative(process, thread), _state(process, thread)
    own = (thread or process).credentials
    handlers = {1 << number - 1: action.sa_handler for number, action in process.actions.items()}
    sets = {
        "SigPnd": numbers_of(shown.pending) if shown else 0,
        "ShdPnd": numbers_of(process.pending),
        "SigBlk": shown.mask if shown else 0,
        "SigIgn": sum(bit for bit, handler in handlers.items() if handler == 1),
        "SigCgt": sum(bit for bit, handler in handlers.items() if handler > 1),
        "CapInh": own.inheritable,
        "CapPrm": own.permitted,
        "CapEff": own.effective,
        "CapBnd": own.bounding,
        "CapAmb": own.ambient,
    }
    values = {
        "Name": _name(process, thread),
        "Umask": f"{process.umask:04o}",
        "State": f"{state} ({_STATES[state]})",
        "Tgid": process.pid,
        "Pid": thread.tid if thread else process.pid,
        "PPid": process.parent_pid,
        "TracerPid": 0,
        "Uid": "\t".join(map(str, own.user)),
        "Gid": "\t".join(map(str, own.group)),
        "Groups": "".join(f"{group} " for group in own.groups),
        **dict.fromkeys(("VmPeak", "VmSize"), f"{_virtual_bytes(process) >> 10} kB"),
        **dict.fromkeys(("VmHWM", "VmRSS"), f"{_resident_bytes(process) >> 10} kB"),
        "VmSwap": "0 kB",
        "Threads": len(process.threads),
        **{name: f"{bits:016x}" for name, bits in sets.items()},
        "Cpus_allowed_list": _cpu_list(process.kernel),
        "voluntary_ctxt_switches": 0,
        "nonvoluntary_ctxt_switches": 0,
    }
    return _lines(values, ":\t")


def _limits(process: Process) -> str:
    rows = [("Limit", "Soft Limit", "Hard Limit", "Units")]
    for (name, unit), bounds in zip(_LIMITS.items(), process.limits.values(), strict=True):
        soft, hard = ("unlimited" if bound == UNLIMITED else str(bound) for bound in bounds)
        rows.append((f"Max {name}", soft, hard, unit))
    return "".join(f"{name:<25} {soft:<20} {hard:<20} {unit:<10}\n" for name, soft, hard, unit in rows)


def _maps(process: Process) -> Iterator[tuple[str, int]]:
    """Yield the line and the size of each real mapping, without the host's paths and vDSO.

    The C library finds the main thread's stack in them.
    """
    process.real.note_bounds_shown()
    for span, permissions, offset, *rest in process.real.mappings() if process.status is None else ():
        start, end = (int(bound, 16) for bound in span.split("-"))
        name = rest[-1] if rest[-1] in ("[stack]", "[heap]") else ""
        if name or start < MAPPINGS_END:
            yield f"{span} {permissions} {offset} 00:00 0 {name}\n", end - start


def _usage(size: int) -> str:
    unknown = "Rss Pss Shared_Clean Shared_Dirty Private_Clean Private_Dirty Referenced Anonymous AnonHugePages Swap"
    return _lines({"Size": f"{size >> 10} kB", **dict.fromkeys(unknown.split(), "0 kB")}, ": ")
