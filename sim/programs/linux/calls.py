"""The table of simulated system calls, and the ways in which a call fails.

A handler takes the calling thread and the call's arguments, and returns the result. A handler that may block is a
generator. An argument of type `Int` is a C int, and an argument of type `int` is a long or a pointer.

References such as "Linux: fs/namei.c:do_renameat2" in this package name a source file and a function of Linux 6.1, the
release that the simulated kernel reports.
"""

import inspect
from collections.abc import Callable, Generator
from errno import EINVAL, ENOSYS, errorcode
from struct import Struct
from typing import Annotated, Any, Final, NamedTuple, TypeAlias, TypeVar

from sim.programs.linux.x86_64.abi import CALL_NAMES, CALL_NUMBERS
from sim.programs.machine.support import ABSENT, ACCEPTED, REFUSED, SIMULATED, Support

T = TypeVar("T")
Int: TypeAlias = Annotated[int, "32 bits"]
Blocking: TypeAlias = Generator[None, None, T]
H = TypeVar("H", bound=Callable[..., int | Blocking[int] | None])

ERESTARTSYS: Final = 512
"""A signal interrupted the call.
The call is restarted if the handler has SA_RESTART, and otherwise fails with EINTR.
"""
ERESTARTNOINTR: Final = 513
"""A signal interrupted the call, and the call is always restarted."""


class Errno(Exception):
    """The call fails as it would on Linux."""

    def __init__(self, code: int) -> None:
        self.code = code


class Unsupported(Errno):
    """The call needs something that is not simulated. It fails with `code`, and the run reports `feature`."""

    def __init__(self, feature: str, code: int = EINVAL) -> None:
        super().__init__(code)
        self.feature = feature


class Stuck(Exception):
    """The run cannot continue. The message says why, and what the user can do."""


class Handler(NamedTuple):
    """A simulated call. `unpack` reads its arguments from the saved registers."""

    function: Callable[..., Any]
    unpack: Callable[[memoryview], tuple[int, ...]]


class CallSupport(NamedTuple):
    """A row of the reference page's table of system calls."""

    name: str
    support: Support
    about: str = ""


HANDLERS: Final[dict[int, Handler]] = {}
_FIXED_RESULTS: dict[str, int] = {}
_LEFT_TO_LINUX = ("arch_prctl", "brk", "madvise", "mprotect", "munmap", "sigaltstack")  # see launcher.c


def system_call(function: H) -> H:
    """Register the function `sys_NAME` as the handler of the call NAME."""
    register(function.__name__.removeprefix("sys_"), function)
    return function


def register(names: str, function: Callable[..., int | Blocking[int] | None]) -> None:
    """Register a handler for several calls. Its parameters with a default are not taken from the registers."""
    _, *parameters = inspect.signature(function).parameters.values()
    layout = "".join("i4x" if item.annotation == Int else "q" for item in parameters if item.default is item.empty)
    for name in names.split():
        assert CALL_NUMBERS[name] not in HANDLERS, f"{name} has two handlers"
        HANDLERS[CALL_NUMBERS[name]] = Handler(function, Struct("<" + layout).unpack_from)


def always(names: str, result: int) -> None:
    """Register calls whose result is the same whatever their arguments."""
    register(names, lambda _: result)
    _FIXED_RESULTS.update(dict.fromkeys(names.split(), result))


def call_table() -> list[CallSupport]:
    """Return how the simulator handles each system call. The module `kernel` must have been imported."""
    rows = []
    for number, name in CALL_NAMES.items():
        result = _FIXED_RESULTS.get(name)
        if name in _LEFT_TO_LINUX or (result is None and number in HANDLERS):
            rows.append(CallSupport(name, SIMULATED))
        elif result is None:
            rows.append(CallSupport(name, REFUSED))
        elif result < 0:
            rows.append(CallSupport(name, ABSENT, f"It fails with {errorcode[-result]}."))
        else:
            rows.append(CallSupport(name, ACCEPTED))
    return sorted(rows, key=lambda row: row.name)


def check_flags(flags: int, known: int) -> None:
    if flags & ~known:
        raise Errno(EINVAL)


# Older kernels lack these calls, so libraries probe for them and fall back on others.
always(
    "cachestat clone3 epoll_pwait2 fchmodat2 futex_requeue futex_wait futex_waitv futex_wake listmount "
    "lsm_get_self_attr lsm_list_modules lsm_set_self_attr map_shadow_stack mseal openat2 pidfd_getfd pidfd_open "
    "io_pgetevents pidfd_send_signal process_madvise process_mrelease rseq statmount statx",
    -ENOSYS,
)
# A kernel can be built without these, and containers often forbid them. Programs then do without.
always(
    "add_key bpf fanotify_init fanotify_mark "
    "io_uring_enter io_uring_register io_uring_setup kcmp keyctl landlock_add_rule landlock_create_ruleset "
    "landlock_restrict_self memfd_secret migrate_pages modify_ldt move_pages name_to_handle_at open_by_handle_at "
    "perf_event_open process_vm_readv process_vm_writev quotactl quotactl_fd request_key "
    "set_mempolicy_home_node sysfs userfaultfd",
    -ENOSYS,
)
# Linux has dropped these, or never had them on x86-64.
always(
    "_sysctl afs_syscall create_module epoll_ctl_old epoll_wait_old get_kernel_syms get_thread_area getpmsg "
    "lookup_dcookie nfsservctl putpmsg query_module security set_thread_area tuxcall uselib vserver",
    -ENOSYS,
)
