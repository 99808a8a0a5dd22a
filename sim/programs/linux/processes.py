"""The life cycle of threads and processes: clone, execve, exit and wait.

Linux: kernel/fork.c, fs/exec.c and kernel/exit.c.
"""

import os
import re
import stat
from collections.abc import Sequence
from contextlib import ExitStack
from dataclasses import replace
from errno import E2BIG, EACCES, EAGAIN, ECHILD, EINVAL, ELOOP, ENAMETOOLONG, ENOEXEC
from resource import RLIMIT_NPROC
from signal import SIGCHLD, SIGCONT, SIGSEGV
from typing import Final

from sim.programs.abi.elf import ELF_MAGIC
from sim.programs.abi.signals import Siginfo
from sim.programs.abi.structure import INT, LONG
from sim.programs.linux import futex, identity, semaphores, signals
from sim.programs.linux.calls import ERESTARTSYS, Blocking, Errno, Int, Unsupported, check_flags, system_call
from sim.programs.linux.fs import vfs
from sim.programs.linux.fs.host_fs import host_node
from sim.programs.linux.mapped_code import CodeMapping
from sim.programs.linux.spinning import note_openmp
from sim.programs.linux.tasks import INIT, NAME_SIZE, AddressSpace, Process, Thread, wake_all
from sim.programs.linux.x86_64 import layout, loader
from sim.programs.linux.x86_64.abi import Sigaction
from sim.programs.linux.x86_64.tracee import ARG_MAX

THREADS_MAX: Final = 1_000
"""The maximum number of threads on one node. Each is a real thread, so this limit also stops a fork bomb."""

# The flags of clone.
_VM, _FS, _FILES, _SIGHAND, _VFORK, _PARENT, _THREAD = 0x100, 0x200, 0x400, 0x800, 0x4000, 0x8000, 0x1_0000
_SYSVSEM, _SETTLS, _PARENT_SETTID, _CHILD_CLEARTID = 0x4_0000, 0x8_0000, 0x10_0000, 0x20_0000
_DETACHED, _CHILD_SETTID = 0x40_0000, 0x100_0000
_OF_THREADS = _VM | _FS | _FILES | _SIGHAND | _THREAD
_OPTIONAL = _SYSVSEM | _SETTLS | _PARENT_SETTID | _CHILD_CLEARTID | _DETACHED | _CHILD_SETTID
_INTERPRETERS_MAX = 5
_WINDOWS_LINE_ENDS = "has Windows line ends (CRLF), so its #! line ends in a carriage return; convert them to LF"
# MAX_ARG_STRLEN, the limit for a single argument or variable; see execve(2).
_ARGUMENT_BYTES_MAX = 128 << 10
_WORD_OVERHEAD = 9  # an argument's pointer and its zero byte
_WAIT_FOR_THREADS = -1 << 29  # __WNOTHREAD, __WALL and __WCLONE


@system_call
def sys_clone(thread: Thread, flags: int, stack: int, parent_tid: int, child_tid: int, tls: int) -> Blocking[int]:
    """Create a thread or a process. Only the flags of pthread_create, fork and vfork are supported.

    Linux: kernel/fork.c:copy_process.
    """
    kernel = thread.kernel
    parent = thread.process
    kind = flags & ~_OPTIONAL
    is_thread = kind & ~0xFF == _OF_THREADS
    if not is_thread and kind & ~(_VM | _VFORK) != SIGCHLD:
        raise Unsupported(f"clone with the flags {flags:#x}")
    count = sum(len(process.threads) or 1 for process in kernel.processes.values())  # a zombie counts too
    if count >= parent.limits[RLIMIT_NPROC][0]:
        raise Errno(EAGAIN)
    if count >= THREADS_MAX:
        raise Unsupported(f"more than {THREADS_MAX:,} threads on a node", EAGAIN)
    # With CLONE_PARENT every process is a real child of the simulator, so no real SIGCHLD reaches a program.
    real_flags = flags & _SETTLS | (_OF_THREADS if is_thread else flags & _VM | _PARENT | SIGCHLD)
    real = thread.real.clone(real_flags, stack, tls, is_thread=is_thread)
    process = parent if is_thread else Process(kernel, real, parent)
    if flags & _VM:
        process.space = parent.space
    child = Thread(process, real, kernel.next_id() if is_thread else process.pid, thread.credentials)
    if is_thread:
        note_openmp(thread)
    child.mask = thread.mask
    child.name = thread.name
    child.settings = dict(thread.settings)
    if not is_thread:
        process.parent_thread = thread
    child.clear_tid = child_tid if flags & _CHILD_CLEARTID else 0
    kernel.runnable.append(child)
    thread.write_if_wanted(parent_tid if flags & _PARENT_SETTID else 0, INT.pack(child.tid))
    child.write_if_wanted(child_tid if flags & _CHILD_SETTID else 0, INT.pack(child.tid))
    # The parent sleeps until the child calls execve or exits, and no signal handler interrupts that sleep. Linux:
    # kernel/fork.c:wait_for_vfork_done.
    if flags & _VFORK:
        process.holds_parent = True
        yield from thread.block_until(lambda: not process.holds_parent, parent.waiters, on_signal=None)
    return child.tid


@system_call
def sys_fork(thread: Thread) -> Blocking[int]:
    return sys_clone(thread, SIGCHLD, 0, 0, 0, 0)


@system_call
def sys_vfork(thread: Thread) -> Blocking[int]:
    return sys_clone(thread, _VM | _VFORK | SIGCHLD, 0, 0, 0, 0)


# Executing.


@system_call
def sys_execve(thread: Thread, path: int, arguments: int, environment: int) -> int:
    return sys_execveat(thread, vfs.AT_FDCWD, path, arguments, environment, 0)


@system_call
def sys_execveat(thread: Thread, fd: Int, path: int, arguments: int, environment: int, flags: Int) -> int:
    check_flags(flags, vfs.AT_EMPTY_PATH | vfs.AT_SYMLINK_NOFOLLOW)
    name = vfs.read_path(thread, path)
    if (flags or not name or fd != vfs.AT_FDCWD) and vfs.find(thread, fd, path, flags).kind == stat.S_IFLNK:
        raise Errno(ELOOP)
    # A script's interpreter needs a path by which it can open the script; see execveat(2).
    if fd != vfs.AT_FDCWD and not name.startswith("/"):
        name = f"/dev/fd/{fd}/{name}".removesuffix("/")
    execute(thread, name, _read_words(thread, arguments), _read_words(thread, environment))
    return 0


def _read_words(thread: Thread, address: int) -> list[bytes]:
    words: list[bytes] = []
    size = 0
    try:
        while address and size <= ARG_MAX and (pointer := thread.load(LONG, address + LONG.size * len(words))):
            words.append(thread.read_string(pointer, _ARGUMENT_BYTES_MAX))
            size += len(words[-1]) + _WORD_OVERHEAD
    except Errno as error:
        raise Errno(E2BIG if error.code == ENAMETOOLONG else error.code) from None
    return words


def _find_binary(thread: Thread, path: str, arguments: Sequence[bytes]) -> tuple[vfs.Regular, str, Sequence[bytes]]:
    """Follow `#!` lines. Return the ELF file, its path with symbolic links resolved, and its arguments.

    Everything after the interpreter's name is one argument, even if it contains spaces. Only the first 256 bytes
    (BINPRM_BUF_SIZE) are read. Linux: fs/binfmt_script.c:load_script.
    """
    for _ in range(_INTERPRETERS_MAX):
        entry = vfs.resolve(thread, path)
        node = entry.existing()
        if not isinstance(node, vfs.Regular) or not node.permits(thread.credentials, os.X_OK):
            raise Errno(EACCES)
        head = node.read(0, 256)
        if head.startswith(ELF_MAGIC):
            return node, entry.path, arguments
        line = head[2:].partition(b"\n")[0].partition(b"\0")[0].strip(b" \t")  # a carriage return is kept
        if not head.startswith(b"#!") or not line:
            raise Errno(ENOEXEC)
        interpreter = re.split(rb"[ \t]+", line, maxsplit=1)
        if line.endswith(b"\r"):
            thread.kernel.note(f"line ends of {entry.path}", f"{entry.path} {_WINDOWS_LINE_ENDS}")
        arguments = [*interpreter, os.fsencode(path), *arguments[1:]]
        path = os.fsdecode(interpreter[0])
    raise Errno(ELOOP)


def _find_interpreter(thread: Thread, path: str) -> vfs.Regular:
    """Find the ELF interpreter. For a host program, fall back to the host's file system, even outside the mounts."""
    kernel = thread.kernel
    try:
        node: vfs.VNode | None = vfs.resolve(thread, path).existing()
    except Errno:
        node = None if kernel.is_container else host_node(os.path.realpath(path), kernel.root, path, kernel.real_files)
        if node is None:
            raise
    if not isinstance(node, vfs.Regular) or not node.permits(thread.credentials, os.X_OK):
        raise Errno(EACCES)
    return node


def _become_only_thread(thread: Thread) -> None:
    """End all other threads for execve. The caller takes over the pid. Linux: fs/exec.c:de_thread."""
    process = thread.process
    for other in [other for other in process.threads if other is not thread]:
        _end_thread(other)
    thread.clear_tid = 0  # nobody is left to join the thread
    futex.on_thread_exit(thread)
    if thread.real is not process.real:  # the first real thread takes over, because only it can keep the pid
        thread.real.exit_thread()
        thread.real = process.real
        thread.tid = process.pid
        process.leader = thread


def execute(thread: Thread, path: str, arguments: Sequence[bytes], environment: Sequence[bytes]) -> None:
    """Replace the process's program. An empty argv becomes one empty string, as it does since Linux 5.18.

    Linux: fs/exec.c:do_execveat_common and fs/exec.c:begin_new_exec.
    """
    kernel, process = thread.kernel, thread.process
    binary, executable, arguments = _find_binary(thread, path, arguments or [b""])
    if sum(len(word) + _WORD_OVERHEAD for word in (*arguments, *environment)) > ARG_MAX - 32:
        raise Errno(E2BIG)
    with ExitStack() as files:
        program = loader.Executable(files.enter_context(binary.mappable(stores=False)))
        interpreter = None
        if program.interpreter:
            found = _find_interpreter(thread, program.interpreter)
            interpreter = loader.Executable(files.enter_context(found.mappable(stores=False)))
        _become_only_thread(thread)
        # PR_SET_NO_NEW_PRIVS disables the set-user-ID and set-group-ID bits; see prctl(2).
        mode = 0 if thread.settings.get("no new privileges") else binary.attributes.mode
        own = thread.credentials = thread.credentials.after_exec(mode, *binary.owner(thread.credentials))
        try:
            loader.clear(thread.real, program, arguments, environment)
            layout.prepare(thread.real, kernel.clock.fd)
            if not loader.load(thread.real, program, interpreter):
                kernel.note_missed_traps(executable)
        except Errno:  # the old program is gone, so the error cannot be returned (fs/exec.c:bprm_execve)
            end_process(process, SIGSEGV)
            raise
    process.auxiliary_vector = loader.enter(
        thread.real, program, interpreter, os.fsencode(path), (*own.user[:2], *own.group[:2]), kernel.random_bytes(16)
    )
    kernel.observer.on_execute(executable, binary.sha256())
    process.executable = executable
    process.arguments = tuple(arguments)
    process.environment = tuple(environment)
    process.space = AddressSpace()
    for span in program.code_spans():
        process.space.code.add(CodeMapping(*span, executable, binary))
    for span in interpreter.code_spans() if interpreter else ():
        process.space.code.add(CodeMapping(*span, program.interpreter, found))
    process.has_executed = True
    thread.name = os.fsencode(os.path.basename(path))[: NAME_SIZE - 1]
    # Ignored signals stay ignored, and handlers are reset. POSIX timers are deleted, but the timers of setitimer keep
    # running. See execve(2).
    ignored = Sigaction(signals.SIG_IGN)
    process.actions = {number: ignored for number, old in process.actions.items() if old.sa_handler == signals.SIG_IGN}
    while process.timers:
        process.timers.popitem()[1].set(0)
    for fd in sorted(process.close_on_exec):
        process.close(fd)
    _release_parent(process)


def _release_parent(process: Process) -> None:
    """Wake a parent that is waiting in vfork. Linux: kernel/fork.c:complete_vfork_done."""
    if process.holds_parent and process.parent is not None:
        wake_all(process.parent.waiters)
    process.holds_parent = False


# Exiting.


@system_call
def sys_exit(thread: Thread, code: Int) -> int:
    if len(thread.process.threads) == 1:
        return sys_exit_group(thread, code)
    _end_thread(thread)
    signals.hand_over(thread.process)
    return 0


@system_call
def sys_exit_group(thread: Thread, code: Int) -> int:
    end_process(thread.process, (code & 0xFF) << 8)
    return 0


def _abandon_call(thread: Thread) -> None:
    thread.ended = True
    thread.blocked = False
    if thread.call is not None and not thread.call.gi_running:  # type: ignore[union-attr]
        thread.call.close()


def _end_thread(thread: Thread) -> None:
    _abandon_call(thread)
    futex.on_thread_exit(thread)
    thread.process.threads.remove(thread)
    if thread.real is not thread.process.real:
        thread.real.exit_thread()
    # PR_SET_PDEATHSIG fires when the thread that created the child exits, even if its process lives on. Linux:
    # kernel/exit.c:forget_original_parent.
    for child in [child for child in thread.process.children if child.parent_thread is thread]:
        child.parent_thread = thread.process.threads[0]
        signals.send(child, signals.from_process(thread.process, child.parent_death_signal))


def kill_threads(process: Process) -> None:
    process.kernel.look_for_generated_code(process)
    threads = process.threads
    process.threads = []
    process.real.kill_process([thread.real for thread in threads if thread.real is not process.real])
    for thread in threads:
        _abandon_call(thread)


def end_process(process: Process, status: int) -> None:
    """End a process with a wait status: its exit code times 256, or the number of a signal.

    The parent is notified last, so that the process's files and locks are released by the time that wait returns.
    Linux: kernel/exit.c:do_exit.
    """
    if process.status is not None:
        return
    process.status = status
    for thread in process.threads:
        _abandon_call(thread)
    for thread in process.threads:
        futex.on_thread_exit(thread)
    kill_threads(process)
    semaphores.on_process_exit(process)
    process.kernel.yield_processor = True
    process.space = AddressSpace()
    for timer in (*process.timers.values(), *process.itimers.values()):
        timer.set(0)
    for fd in sorted(process.files):
        process.close(fd)
    _give_up_children(process)
    _release_parent(process)
    notify_parent(process, status)


def _give_up_children(process: Process) -> None:
    """Reparent the children to the nearest subreaper ancestor, or to init. Linux: kernel/exit.c:find_new_reaper."""
    reaper = process.parent
    while reaper is not None and not (reaper.is_subreaper and reaper.status is None):
        reaper = reaper.parent
    init = process.kernel.processes.get(INIT)
    if reaper is None and init is not None and init.status is None:
        reaper = init
    while process.children:
        child = process.children.pop(0)
        child.parent = reaper
        child.parent_thread = None
        if reaper is not None:
            reaper.children.append(child)
            child.parent_thread = reaper.threads[0]
        if child.status is not None:
            notify_parent(child, child.status)
        signals.send(child, signals.from_process(process, child.parent_death_signal))


def notify_parent(child: Process, status: int) -> None:
    """Tell the parent that a child has exited, stopped or continued.

    An exited child is reaped at once if it has no parent, or if the parent ignores SIGCHLD or has set SA_NOCLDWAIT.
    Linux: kernel/signal.c:do_notify_parent and kernel/signal.c:do_notify_parent_cldstop.
    """
    parent = child.parent
    has_ended = child.status is not None
    action = signals.DEFAULT if parent is None else parent.actions.get(SIGCHLD, signals.DEFAULT)
    child.unreported = status
    if has_ended and (parent is None or action.sa_handler == signals.SIG_IGN or action.sa_flags & signals.SA_NOCLDWAIT):
        _reap(child)
    if parent is not None:
        wake_all(parent.waiters)
        if action.sa_handler != signals.SIG_IGN and (has_ended or not action.sa_flags & signals.SA_NOCLDSTOP):
            signals.send(parent, _child_signal(child, status))


def _child_signal(child: Process, status: int) -> Siginfo:
    signal = signals.from_process(child, SIGCHLD)
    if status == signals.CONTINUED:
        return replace(signal, si_code=os.CLD_CONTINUED, si_value=SIGCONT)
    if os.WIFSIGNALED(status):
        return replace(signal, si_code=os.CLD_KILLED, si_value=status)
    return replace(signal, si_code=os.CLD_STOPPED if os.WIFSTOPPED(status) else os.CLD_EXITED, si_value=status >> 8)


def _reap(child: Process) -> None:
    """Remove a zombie. Its CPU time is added to the parent's RUSAGE_CHILDREN. Linux: kernel/exit.c:wait_task_zombie."""
    del child.kernel.processes[child.pid]
    if child.parent is not None:
        child.parent.children.remove(child)
        child.parent.children_cpu_ns += child.cpu_ns + child.children_cpu_ns


# Waiting.


def _wait(thread: Thread, pid: int, options: int) -> Blocking[tuple[Process, int] | None]:
    """Return a child that `pid` selects, as in waitpid(2), and its wait status. Linux: kernel/exit.c:do_wait."""
    own = thread.process
    while True:
        children = [child for child in own.children if pid in (-1, child.pid) or child.group == (-pid or own.group)]
        if not children:
            raise Errno(ECHILD)
        for child in children:
            status = child.unreported
            kind = os.WEXITED if child.status is not None else os.WSTOPPED if child.stopped else os.WCONTINUED
            if status is not None and options & kind:
                if not options & os.WNOWAIT:
                    child.unreported = None
                    if child.status is not None:
                        _reap(child)
                return child, status
        if options & os.WNOHANG:
            return None
        yield from thread.block(own.waiters, on_signal=ERESTARTSYS)


@system_call
def sys_wait4(thread: Thread, pid: Int, status: int, options: Int, usage: int) -> Blocking[int]:
    check_flags(options, os.WNOHANG | os.WUNTRACED | os.WCONTINUED | _WAIT_FOR_THREADS)
    found = yield from _wait(thread, pid, options | os.WEXITED)
    if found is None:
        return 0
    thread.write_if_wanted(status, INT.pack(found[1]))
    thread.write_if_wanted(usage, identity.rusage(found[0].cpu_ns).pack())
    return found[0].pid


@system_call
def sys_waitid(thread: Thread, kind: Int, number: Int, info: int, options: Int, usage: int) -> Blocking[int]:
    changes = os.WEXITED | os.WSTOPPED | os.WCONTINUED
    check_flags(options, changes | os.WNOHANG | os.WNOWAIT | _WAIT_FOR_THREADS)
    selectors = {os.P_ALL: -1, os.P_PID: number, os.P_PGID: -number}
    if kind not in selectors or not options & changes or (kind != os.P_ALL and number < (kind == os.P_PID)):
        raise Errno(EINVAL)
    found = yield from _wait(thread, selectors[kind], options)
    # With WNOHANG and no child to report, Linux zeroes si_pid and si_signo; see waitid(2).
    signal = Siginfo(0) if found is None else _child_signal(*found)
    thread.write_if_wanted(info, signal.pack()[: Siginfo.fields["si_value"].offset + INT.size])  # up to si_status
    thread.write_if_wanted(usage, identity.rusage(0 if found is None else found[0].cpu_ns).pack())
    return 0
