"""Every option of prctl(2), and how the simulator handles it."""

from collections.abc import Callable
from errno import EINVAL, ENODEV, EPERM
from typing import Final, NamedTuple

from sim.programs.abi.structure import INT, LONG
from sim.programs.linux import credentials, seccomp
from sim.programs.linux.calls import Errno, Int, Unsupported, system_call
from sim.programs.linux.clocks import TIMER_SLACK
from sim.programs.linux.signals import SIGNAL_MAX
from sim.programs.linux.tasks import NAME_SIZE, Thread
from sim.programs.machine.support import ABSENT, ACCEPTED, REFUSED, SIMULATED, Support

Answer = Callable[[Thread, int, int], int]
"""Takes the two arguments after the option."""

_TSC_ENABLE = 1
_MCE_KILL_SET, _MCE_KILL_DEFAULT = 1, 2


class Option(NamedTuple):
    """A row of the table. A refused option has no `answer`."""

    name: str
    support: Support
    answer: Answer | None
    about: str = ""


def _returns(result: int) -> Answer:
    return lambda *_: result


def _gets(setting: str, default: int = 0) -> Answer:
    return lambda thread, *_: thread.settings.get(setting, default)


def _sets(setting: str, allowed: tuple[int, ...] = (0, 1), *, of_process: bool = False) -> Answer:
    def answer(thread: Thread, value: int, _: int) -> int:
        if value not in allowed:
            raise Errno(EINVAL)
        for one in thread.process.threads if of_process else [thread]:
            one.settings[setting] = value
        return 0

    return answer


def _writes(content: Callable[[Thread], bytes]) -> Answer:
    def answer(thread: Thread, address: int, _: int) -> int:
        thread.write(address, content(thread))
        return 0

    return answer


def _set_death_signal(thread: Thread, number: int, _: int) -> int:
    if not 0 <= number <= SIGNAL_MAX:
        raise Errno(EINVAL)
    thread.process.parent_death_signal = number
    return 0


def _set_name(thread: Thread, address: int, _: int) -> int:
    thread.name = thread.real.memory.read_some(address, NAME_SIZE - 1).partition(b"\0")[0]
    return 0


def _set_subreaper(thread: Thread, value: int, _: int) -> int:
    thread.process.is_subreaper = bool(value)
    return 0


def _set_timer_slack(thread: Thread, ns: int, _: int) -> int:
    # The value 0 restores the default; see PR_SET_TIMERSLACK in prctl(2).
    thread.settings["timer slack"] = ns if ns > 0 else TIMER_SLACK
    return 0


def _set_memory_error_policy(thread: Thread, command: int, policy: int) -> int:
    if command not in (0, _MCE_KILL_SET) or not 0 <= policy <= command * _MCE_KILL_DEFAULT:
        raise Errno(EINVAL)
    thread.settings["memory errors"] = policy if command else _MCE_KILL_DEFAULT
    return 0


def _absent(about: str, code: int, options: dict[int, str]) -> dict[int, Option]:
    return {number: Option(name, ABSENT, _returns(-code), about) for number, name in options.items()}


OPTIONS: Final[dict[int, Option]] = {
    1: Option("PR_SET_PDEATHSIG", SIMULATED, _set_death_signal),
    2: Option("PR_GET_PDEATHSIG", SIMULATED, _writes(lambda thread: INT.pack(thread.process.parent_death_signal))),
    3: Option("PR_GET_DUMPABLE", ACCEPTED, _gets("dumpable", 1)),
    4: Option("PR_SET_DUMPABLE", ACCEPTED, _sets("dumpable", of_process=True)),
    7: Option("PR_GET_KEEPCAPS", SIMULATED, credentials.keeps_capabilities),
    8: Option("PR_SET_KEEPCAPS", SIMULATED, credentials.keep_capabilities),
    13: Option("PR_GET_TIMING", SIMULATED, _returns(0)),
    14: Option("PR_SET_TIMING", SIMULATED, _sets("timing", (0,))),
    15: Option("PR_SET_NAME", SIMULATED, _set_name),
    16: Option("PR_GET_NAME", SIMULATED, _writes(lambda thread: thread.name.ljust(NAME_SIZE, b"\0"))),
    21: Option("PR_GET_SECCOMP", SIMULATED, _gets("seccomp")),
    22: Option("PR_SET_SECCOMP", ACCEPTED, seccomp.set_mode, "As with `seccomp`, the filter is not enforced."),
    23: Option("PR_CAPBSET_READ", SIMULATED, credentials.read_bounding_set),
    24: Option("PR_CAPBSET_DROP", SIMULATED, credentials.drop_from_bounding_set),
    25: Option("PR_GET_TSC", SIMULATED, _writes(lambda _: INT.pack(_TSC_ENABLE))),
    26: Option("PR_SET_TSC", REFUSED, None),
    27: Option("PR_GET_SECUREBITS", SIMULATED, lambda thread, *_: thread.credentials.secure_bits),
    28: Option("PR_SET_SECUREBITS", SIMULATED, credentials.set_secure_bits),
    29: Option("PR_SET_TIMERSLACK", ACCEPTED, _set_timer_slack, "Sleeps keep the default slack."),
    30: Option("PR_GET_TIMERSLACK", ACCEPTED, _gets("timer slack", TIMER_SLACK)),
    31: Option("PR_TASK_PERF_EVENTS_DISABLE", ACCEPTED, _returns(0)),
    32: Option("PR_TASK_PERF_EVENTS_ENABLE", ACCEPTED, _returns(0)),
    33: Option("PR_MCE_KILL", ACCEPTED, _set_memory_error_policy),
    34: Option("PR_MCE_KILL_GET", ACCEPTED, _gets("memory errors", _MCE_KILL_DEFAULT)),
    36: Option("PR_SET_CHILD_SUBREAPER", SIMULATED, _set_subreaper),
    37: Option("PR_GET_CHILD_SUBREAPER", SIMULATED, _writes(lambda thread: INT.pack(thread.process.is_subreaper))),
    38: Option("PR_SET_NO_NEW_PRIVS", SIMULATED, _sets("no new privileges", (1,))),
    39: Option("PR_GET_NO_NEW_PRIVS", SIMULATED, _gets("no new privileges")),
    40: Option("PR_GET_TID_ADDRESS", SIMULATED, _writes(lambda thread: LONG.pack(thread.clear_tid))),
    41: Option("PR_SET_THP_DISABLE", ACCEPTED, _sets("no huge pages", of_process=True)),
    42: Option("PR_GET_THP_DISABLE", ACCEPTED, _gets("no huge pages")),
    47: Option("PR_CAP_AMBIENT", SIMULATED, credentials.ambient_set),
    0x5356_4D41: Option("PR_SET_VMA", ACCEPTED, _returns(0), "The name does not show in /proc."),
    0x5961_6D61: Option("PR_SET_PTRACER", ACCEPTED, _returns(0)),
    59: Option("PR_SET_SYSCALL_USER_DISPATCH", REFUSED, None),
    **_absent("It needs a privilege.", EPERM, {35: "PR_SET_MM", 57: "PR_SET_IO_FLUSHER", 58: "PR_GET_IO_FLUSHER"}),
    **_absent("As without core scheduling.", EINVAL, {62: "PR_SCHED_CORE"}),
    **_absent(
        "As on a processor without these controls.",
        ENODEV,
        {52: "PR_GET_SPECULATION_CTRL", 53: "PR_SET_SPECULATION_CTRL"},
    ),
    **_absent(
        "Linux 6.1 lacks it.",
        EINVAL,
        {
            43: "PR_MPX_ENABLE_MANAGEMENT", 44: "PR_MPX_DISABLE_MANAGEMENT", 65: "PR_SET_MDWE", 66: "PR_GET_MDWE",
            67: "PR_SET_MEMORY_MERGE", 68: "PR_GET_MEMORY_MERGE", 77: "PR_TIMER_CREATE_RESTORE_IDS",
            78: "PR_FUTEX_HASH", 0x4155_5856: "PR_GET_AUXV",
        },
    ),
    **_absent(
        "It belongs to another processor.",
        EINVAL,
        {
            5: "PR_GET_UNALIGN", 6: "PR_SET_UNALIGN", 9: "PR_GET_FPEMU", 10: "PR_SET_FPEMU", 11: "PR_GET_FPEXC",
            12: "PR_SET_FPEXC", 19: "PR_GET_ENDIAN", 20: "PR_SET_ENDIAN", 45: "PR_SET_FP_MODE", 46: "PR_GET_FP_MODE",
            50: "PR_SVE_SET_VL", 51: "PR_SVE_GET_VL", 54: "PR_PAC_RESET_KEYS", 55: "PR_SET_TAGGED_ADDR_CTRL",
            56: "PR_GET_TAGGED_ADDR_CTRL", 60: "PR_PAC_SET_ENABLED_KEYS", 61: "PR_PAC_GET_ENABLED_KEYS",
            63: "PR_SME_SET_VL", 64: "PR_SME_GET_VL",
        },
    ),
}  # fmt: skip


@system_call
def sys_prctl(thread: Thread, number: Int, first: int, second: int) -> int:
    """Run an option's handler.
    An option that is not in the table fails with EINVAL, as on a kernel that predates it.
    """
    option = OPTIONS.get(number)
    if option is None:
        raise Errno(EINVAL)
    if option.answer is None:
        raise Unsupported(f"prctl({option.name})")
    return option.answer(thread, first, second)
