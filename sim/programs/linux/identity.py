"""What a program learns about itself and its machine: ids, limits, processors, memory and random bytes."""

import os
from dataclasses import astuple
from errno import EACCES, EINVAL, EPERM, ESRCH
from resource import RLIMIT_AS, RLIMIT_CPU, RLIMIT_DATA, RUSAGE_CHILDREN, RUSAGE_SELF, RUSAGE_THREAD
from typing import Final

from sim.programs.abi.processes import Rlimit, Rusage, SchedAttr, Sysinfo, Utsname
from sim.programs.abi.structure import INT, UINT, ULONG
from sim.programs.abi.time import Timespec, Timeval, Tms
from sim.programs.linux.calls import Errno, Int, Unsupported, always, check_flags, register, system_call
from sim.programs.linux.memory_use import RESIDENT_BYTES
from sim.programs.linux.tasks import CLOCK_TICK, Process, Thread
from sim.programs.linux.x86_64.abi import MACHINE
from sim.world.units import MS, SECOND

RELEASE: Final = "6.1.0"
_UNENFORCED_LIMITS = {RLIMIT_AS: "RLIMIT_AS", RLIMIT_CPU: "RLIMIT_CPU", RLIMIT_DATA: "RLIMIT_DATA"}
_SCHED_ATTR_SIZE_MIN = 48
_TIME_SLICE = 3 * MS


def _process(thread: Thread, pid: int) -> Process:
    """Return the process that has this pid or a thread with this id. 0 means the caller's."""
    if not pid:
        return thread.process
    for process in thread.kernel.processes.values():
        if process.pid == pid or any(other.tid == pid for other in process.threads):
            return process
    raise Errno(ESRCH)


def _settings(thread: Thread, tid: int) -> dict[str, int]:
    if tid < 0:
        raise Errno(EINVAL)
    return next((one.settings for one in _process(thread, tid).threads if one.tid == (tid or thread.tid)), {})


# Processes, groups and sessions.

register("getpid", lambda thread: thread.process.pid)
register("gettid", lambda thread: thread.tid)
register("getppid", lambda thread: thread.process.parent_pid)
register("getpgrp", lambda thread: thread.process.group)


@system_call
def sys_getpgid(thread: Thread, pid: Int) -> int:
    return _process(thread, pid).group


@system_call
def sys_getsid(thread: Thread, pid: Int) -> int:
    return _process(thread, pid).session


@system_call
def sys_setpgid(thread: Thread, pid: Int, group: Int) -> int:
    """Move the caller or one of its children to a process group of the same session; see setpgid(2).

    A session leader cannot be moved, and neither can a child that has already called execve.
    """
    if group < 0:
        raise Errno(EINVAL)
    own = thread.process
    target = _process(thread, pid)
    if own not in (target, target.parent):
        raise Errno(ESRCH)
    if target is not own and target.session == own.session and target.has_executed:
        raise Errno(EACCES)
    groups = {other.group for other in thread.kernel.processes.values() if other.session == own.session}
    if target.session == target.pid or target.session != own.session or group not in (0, target.pid, *groups):
        raise Errno(EPERM)
    target.group = group or target.pid
    return 0


@system_call
def sys_setsid(thread: Thread) -> int:
    """Start a new session. This fails if a process group already has the caller's pid as its id; see setsid(2)."""
    process = thread.process
    if any(other.group == process.pid for other in thread.kernel.processes.values()):
        raise Errno(EPERM)
    process.group = process.session = process.pid
    return process.pid


@system_call
def sys_personality(_: Thread, persona: Int) -> int:
    """Support only the default personality. The value -1 queries it without changing it."""
    if persona not in (0, -1):
        raise Unsupported(f"personality({persona:#x})")
    return 0


# Limits and usage.


@system_call
def sys_prlimit64(thread: Thread, pid: Int, resource: Int, new: int, old: int) -> int:
    limits = _process(thread, pid).limits
    if resource not in limits:
        raise Errno(EINVAL)
    previous = limits[resource]
    if new:
        soft, hard = astuple(thread.load(Rlimit, new))
        # Raising a hard limit needs CAP_SYS_RESOURCE, which Docker does not grant by default; see getrlimit(2).
        if soft > hard or hard > previous[1]:
            raise Errno(EINVAL if soft > hard else EPERM)
        if resource in _UNENFORCED_LIMITS and soft < previous[0]:
            raise Unsupported(f"lowering {_UNENFORCED_LIMITS[resource]}")
        limits[resource] = (soft, hard)
    thread.write_if_wanted(old, Rlimit(*previous).pack())
    return 0


@system_call
def sys_getrlimit(thread: Thread, resource: Int, old: int) -> int:
    return sys_prlimit64(thread, 0, resource, 0, old)


@system_call
def sys_setrlimit(thread: Thread, resource: Int, new: int) -> int:
    return sys_prlimit64(thread, 0, resource, new, 0)


def rusage(cpu_ns: int) -> Rusage:
    return Rusage(Timeval.from_ns(cpu_ns), Timeval(), ru_maxrss=RESIDENT_BYTES >> 10)


@system_call
def sys_getrusage(thread: Thread, who: Int, address: int) -> int:
    process = thread.process
    used = {RUSAGE_SELF: process.cpu_ns, RUSAGE_CHILDREN: process.children_cpu_ns, RUSAGE_THREAD: thread.cpu_ns}
    if who not in used:
        raise Errno(EINVAL)
    thread.store(address, rusage(used[who]))
    return 0


@system_call
def sys_times(thread: Thread, address: int) -> int:
    process = thread.process
    thread.write_if_wanted(
        address, Tms(process.cpu_ns // CLOCK_TICK, 0, process.children_cpu_ns // CLOCK_TICK, 0).pack()
    )
    thread.kernel.clock.spend(CLOCK_TICK // 200)  # MySQL calls this in a loop, to measure a tick
    return thread.kernel.clock.monotonic() // CLOCK_TICK


# Scheduling. Priorities and affinities are hints, and the seed alone decides which thread runs.


def _prioritized(thread: Thread, which: int, who: int) -> list[dict[str, int]]:
    """Return the settings of the threads that getpriority(2) selects."""
    own = thread.process
    everyone = [one for process in thread.kernel.processes.values() for one in process.threads]
    selected = {
        os.PRIO_PROCESS: [one for one in everyone if one.tid == (who or thread.tid)],
        os.PRIO_PGRP: [one for one in everyone if one.process.group == (who or own.group)],
        os.PRIO_USER: [one for one in everyone if one.credentials.user.real == (who or thread.credentials.user.real)],
    }
    if not selected.get(which):
        raise Errno(ESRCH if which in selected else EINVAL)
    return [one.settings for one in selected[which]]


@system_call
def sys_getpriority(thread: Thread, which: Int, who: Int) -> int:
    """Return 20 minus the nice value. The raw system call avoids negative results in this way; see getpriority(2)."""
    return 20 - min(settings.get("nice", 0) for settings in _prioritized(thread, which, who))


@system_call
def sys_setpriority(thread: Thread, which: Int, who: Int, nice: Int) -> int:
    """Set the nice value. Lowering it would need CAP_SYS_NICE; see setpriority(2)."""
    for settings in _prioritized(thread, which, who):
        if nice < settings.get("nice", 0):
            raise Errno(EACCES)
        settings["nice"] = min(nice, 19)
    return 0


@system_call
def sys_sched_getaffinity(thread: Thread, pid: Int, size: Int, address: int) -> int:
    """Write the CPU mask. The raw system call returns the mask's size in bytes; see sched_getaffinity(2)."""
    if size < 8 or size % 8:
        raise Errno(EINVAL)
    _process(thread, pid)
    thread.write(address, ULONG.pack(_settings(thread, pid).get("affinity", (1 << thread.kernel.cpus) - 1)))
    return 8


@system_call
def sys_sched_setaffinity(thread: Thread, pid: Int, size: Int, address: int) -> int:
    _process(thread, pid)
    wanted = int.from_bytes(thread.real.memory.read(address, min(max(size, 0), 8)), "little")
    if not wanted % (1 << thread.kernel.cpus):
        raise Errno(EINVAL)
    _settings(thread, pid)["affinity"] = wanted % (1 << thread.kernel.cpus)
    return 0


@system_call
def sys_sched_getparam(thread: Thread, pid: Int, address: int) -> int:
    _settings(thread, pid)
    thread.write(address, INT.pack(0))
    return 0


@system_call
def sys_sched_setscheduler(thread: Thread, pid: Int, policy: Int, address: int) -> int:
    return _set_policy(_settings(thread, pid), policy, thread.load(INT, address))


def _set_policy(settings: dict[str, int], policy: int, priority: int) -> int:
    """Set the scheduling policy.
    The real-time policies fail with EPERM, because they need a privilege; see sched(7).
    """
    allowed = _priorities(policy & ~os.SCHED_RESET_ON_FORK)
    if priority or priority not in allowed:
        raise Errno(EPERM if priority in allowed else EINVAL)
    settings["policy"] = policy
    return 0


@system_call
def sys_sched_getscheduler(thread: Thread, pid: Int) -> int:
    return os.SCHED_OTHER if pid == 1 else _settings(thread, pid).get("policy", os.SCHED_OTHER)  # 1 is init


@system_call
def sys_sched_setparam(thread: Thread, pid: Int, address: int) -> int:
    return sys_sched_setscheduler(thread, pid, sys_sched_getscheduler(thread, pid), address)


@system_call
def sys_sched_getattr(thread: Thread, pid: Int, address: int, size: Int, flags: Int) -> int:
    if size < _SCHED_ATTR_SIZE_MIN or flags:
        raise Errno(EINVAL)
    settings = _settings(thread, pid)
    size = min(size, SchedAttr.size)
    policy = settings.get("policy", os.SCHED_OTHER) & ~os.SCHED_RESET_ON_FORK
    thread.write(address, SchedAttr(size, policy, sched_nice=settings.get("nice", 0)).pack()[:size])
    return 0


@system_call
def sys_sched_setattr(thread: Thread, pid: Int, address: int, flags: Int) -> int:
    check_flags(flags, 0)
    settings = _settings(thread, pid)
    wanted = SchedAttr.unpack(thread.real.memory.read(address, _SCHED_ATTR_SIZE_MIN).ljust(SchedAttr.size, b"\0"))
    if wanted.sched_nice < settings.get("nice", 0):
        raise Errno(EPERM)
    _set_policy(settings, wanted.sched_policy, wanted.sched_priority)
    settings["nice"] = min(wanted.sched_nice, 19)
    return 0


@system_call
def sys_sched_rr_get_interval(thread: Thread, pid: Int, address: int) -> int:
    _settings(thread, pid)
    thread.store(address, Timespec.from_ns(_TIME_SLICE))
    return 0


def _priorities(policy: int) -> range:
    if policy not in (os.SCHED_OTHER, os.SCHED_FIFO, os.SCHED_RR, os.SCHED_BATCH, os.SCHED_IDLE):
        raise Errno(EINVAL)
    return range(1, 100) if policy in (os.SCHED_FIFO, os.SCHED_RR) else range(1)


@system_call
def sys_sched_get_priority_max(_: Thread, policy: Int) -> int:
    return _priorities(policy)[-1]


@system_call
def sys_sched_get_priority_min(_: Thread, policy: Int) -> int:
    return _priorities(policy)[0]


@system_call
def sys_getcpu(thread: Thread, cpu: int, numa_node: int) -> int:
    thread.write_if_wanted(cpu, UINT.pack(0))
    thread.write_if_wanted(numa_node, UINT.pack(0))
    return 0


@system_call
def sys_membarrier(_: Thread, command: Int) -> int:
    """Do nothing: only one thread runs at a time, so no barrier is needed. Command 0 lists the supported commands."""
    return 0x1F if not command else 0 if command in (1, 2, 4, 8, 16) else -EINVAL


always("ioprio_get ioprio_set", 0)


# The machine.


@system_call
def sys_uname(thread: Thread, address: int) -> int:
    names = ("Linux", thread.kernel.host, RELEASE, "#1 SMP", MACHINE, "(none)")
    thread.store(address, Utsname(*(name.encode() for name in names)))
    return 0


@system_call
def sys_sysinfo(thread: Thread, address: int) -> int:
    kernel = thread.kernel
    uptime = kernel.clock.monotonic() // SECOND
    total, used = kernel.memory_use.total_bytes, kernel.memory_use.used_bytes
    thread.store(address, Sysinfo(uptime, totalram=total, freeram=total - used, procs=len(kernel.processes)))
    return 0


@system_call
def sys_getrandom(thread: Thread, address: int, size: int, flags: Int) -> int:
    check_flags(flags, 7)
    return thread.write(address, thread.kernel.random_bytes(min(size % (1 << 63), 1 << 25)))
