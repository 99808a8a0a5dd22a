"""Users, groups and capabilities, and the calls that change them. See credentials(7) and capabilities(7).

All credentials are simulated: the real process has no privileges. As on Linux, each thread has its own credentials.
"""

import stat
from collections.abc import Callable
from errno import EINVAL, EPERM, ESRCH
from functools import partial
from typing import TYPE_CHECKING, Final, Literal, NamedTuple

from sim.programs.abi.processes import CapabilityData
from sim.programs.abi.structure import INT, UINT
from sim.programs.linux.calls import Errno, Int, always, register, system_call

if TYPE_CHECKING:
    from sim.programs.linux.tasks import Thread

USER: Final = 1000
"""The user and group id of a program outside a container."""
CAPABILITY_MAX: Final = 40
CAP_CHOWN, CAP_DAC_OVERRIDE, CAP_FOWNER, CAP_FSETID, CAP_KILL = (1 << bit for bit in (0, 1, 3, 4, 5))
CAP_SETGID, CAP_SETUID, CAP_SETPCAP, CAP_NET_RAW, CAP_SYS_CHROOT = (1 << bit for bit in (6, 7, 8, 13, 18))
CONTAINER_CAPABILITIES: Final = 0xA804_25FB
"""The capabilities that Docker grants by default."""
KEEP_CAPS: Final = 0x10
_NO_ROOT, _NO_SETUID_FIXUP, _NO_AMBIENT_RAISE = 0x1, 0x4, 0x40  # the bit above each secure bit locks it
_SECURE_BITS, _LOCKS = 0xFF, 0xAA
_OF_FILES = 0x1_0800_021F  # CAP_FS_SET: the capabilities that depend on the filesystem user id
_AMBIENT_IS_SET, _AMBIENT_RAISE, _AMBIENT_LOWER, _AMBIENT_CLEAR_ALL = range(1, 5)
_VERSION_3 = 0x2008_0522
_WORDS = {0x1998_0330: 1, 0x2007_1026: 2, _VERSION_3: 2}  # of capget, by version
_IN_SECOND_WORD = (1 << CAPABILITY_MAX - 31) - 1  # capset ignores the bits above
_GROUPS_MAX = 65_536

Kind = Literal["user", "group"]


class Ids(NamedTuple):
    """The real, effective, saved and filesystem ids of a user or a group."""

    real: int
    effective: int
    saved: int
    files: int


class Credentials(NamedTuple):
    """The fields from `inheritable` to `ambient` are sets of capabilities."""

    user: Ids
    group: Ids
    groups: tuple[int, ...] = ()
    inheritable: int = 0
    permitted: int = 0
    effective: int = 0
    bounding: int = 0
    ambient: int = 0
    secure_bits: int = 0

    @classmethod
    def of(cls, user: int, group: int, groups: tuple[int, ...] = (), bounding: int = 0) -> "Credentials":
        held = 0 if user else bounding
        return cls(Ids(user, user, user, user), Ids(group, group, group, group), groups, 0, held, held, bounding)

    def is_in_group(self, group: int) -> bool:
        return group == self.group.files or group in self.groups

    def may_signal(self, other: "Credentials") -> bool:
        """Apply the permission rule of kill(2). Linux: kernel/signal.c:kill_ok_by_cred."""
        is_own = not {self.user.real, self.user.effective}.isdisjoint((other.user.real, other.user.saved))
        return is_own or bool(self.effective & CAP_KILL)

    def as_real(self) -> "Credentials":
        """Return the credentials that access(2) checks: the real ids. Linux: fs/open.c:access_override_creds."""
        effective = 0 if self.user.real else self.permitted
        return self._replace(
            user=self.user._replace(files=self.user.real),
            group=self.group._replace(files=self.group.real),
            effective=self.effective if self.secure_bits & _NO_SETUID_FIXUP else effective,
        )

    def after_exec(self, mode: int, owner: int, owner_group: int) -> "Credentials":
        """Return the credentials after executing a file with this mode and owner. File capabilities are not simulated.

        The set-group-ID bit counts only together with group execute permission. Linux: fs/exec.c:bprm_fill_uid and
        security/commoncap.c:cap_bprm_creds_from_file.
        """
        user = owner if mode & stat.S_ISUID else self.user.effective
        group = owner_group if mode & stat.S_ISGID and mode & stat.S_IXGRP else self.group.effective
        ambient = self.ambient if (user, group) == (self.user.real, self.group.real) else 0
        is_root = 0 in (user, self.user.real) and not self.secure_bits & _NO_ROOT
        permitted = self.bounding | self.inheritable if is_root else ambient
        return self._replace(
            user=Ids(self.user.real, user, user, user),
            group=Ids(self.group.real, group, group, group),
            permitted=permitted,
            effective=ambient if user else permitted,
            ambient=ambient,
            secure_bits=self.secure_bits & ~KEEP_CAPS,
        )


ORDINARY: Final = Credentials.of(USER, USER)

# Users and groups.

register("getuid", lambda thread: thread.credentials.user.real)
register("geteuid", lambda thread: thread.credentials.user.effective)
register("getgid", lambda thread: thread.credentials.group.real)
register("getegid", lambda thread: thread.credentials.group.effective)
always(  # these need capabilities that even a container's root lacks
    "mount umount2 pivot_root sethostname setdomainname reboot swapon swapoff acct init_module "
    "finit_module delete_module iopl ioperm unshare setns kexec_load kexec_file_load syslog vhangup open_tree "
    "move_mount fsopen fsconfig fsmount fspick mount_setattr",
    -EPERM,
)


def _ids(thread: "Thread", kind: Kind) -> Ids:
    return thread.credentials.user if kind == "user" else thread.credentials.group


def _is_privileged(thread: "Thread", kind: Kind) -> bool:
    return bool(thread.credentials.effective & (CAP_SETUID if kind == "user" else CAP_SETGID))


def _set_three_ids(thread: "Thread", real: Int, effective: Int, saved: Int, kind: Kind = "user") -> int:
    """Implement setresuid(2) and setresgid(2). Without privilege, each new id must be one of the three current ids."""
    own = thread.credentials
    old = _ids(thread, kind)
    real, effective, saved = (
        kept if given == -1 else given & 0xFFFF_FFFF
        for given, kept in zip((real, effective, saved), old[:3], strict=True)
    )
    if not {real, effective, saved} <= set(old[:3]) and not _is_privileged(thread, kind):
        raise Errno(EPERM)
    new = Ids(real, effective, saved, effective)
    thread.credentials = own._replace(group=new) if kind == "group" else _as_user(own, new)
    return 0


def _as_user(own: Credentials, new: Ids) -> Credentials:
    """Change the user ids. Capabilities are lost when the ids leave 0, and become effective again with euid 0.

    Linux: security/commoncap.c:cap_emulate_setxuid.
    """
    if not own.secure_bits & _NO_SETUID_FIXUP:
        if 0 in own.user[:3] and 0 not in new[:3]:
            kept = own.permitted if own.secure_bits & KEEP_CAPS else 0
            own = own._replace(permitted=kept, effective=own.effective & kept, ambient=0)
        if bool(own.user.effective) != bool(new.effective):
            own = own._replace(effective=0 if new.effective else own.permitted)
    return own._replace(user=new)


def _set_two_ids(thread: "Thread", real: Int, effective: Int, kind: Kind = "user") -> int:
    """Implement setreuid(2) and setregid(2).

    The saved id follows the effective id if the real id is set, or if the effective id is set to something other than
    the old real id. Linux: kernel/sys.c:__sys_setreuid.
    """
    old = _ids(thread, kind)
    if real not in (-1, old.real, old.effective) and not _is_privileged(thread, kind):
        raise Errno(EPERM)
    saves = real != -1 or effective not in (-1, old.real)
    effective = old.effective if effective == -1 else effective
    return _set_three_ids(thread, real, effective, effective if saves else -1, kind)


def _set_one_id(thread: "Thread", new: Int, kind: Kind = "user") -> int:
    """Implement setuid(2) and setgid(2). A privileged caller sets all ids; any other caller only the effective id."""
    old = _ids(thread, kind)
    if new == -1:
        raise Errno(EINVAL)
    if _is_privileged(thread, kind):
        return _set_three_ids(thread, new, new, new, kind)
    return _set_three_ids(thread, -1, new, -1, kind) if new in (old.real, old.saved) else -EPERM


def _set_id_for_files(thread: "Thread", new: Int, kind: Kind = "user") -> int:
    """Implement setfsuid(2) and setfsgid(2), which return the previous id even if they fail."""
    own = thread.credentials
    old = _ids(thread, kind)
    if new != -1 and (new in old or _is_privileged(thread, kind)):
        ids = old._replace(files=new & 0xFFFF_FFFF)
        if kind == "user" and bool(new) != bool(old.files) and not own.secure_bits & _NO_SETUID_FIXUP:
            own = own._replace(effective=own.effective & ~_OF_FILES | (0 if new else own.permitted & _OF_FILES))
        thread.credentials = own._replace(user=ids) if kind == "user" else own._replace(group=ids)
    return old.files


def _get_three_ids(thread: "Thread", real: int, effective: int, saved: int, kind: Kind = "user") -> int:
    for address, value in zip((real, effective, saved), _ids(thread, kind)[:3], strict=True):
        thread.write(address, UINT.pack(value))
    return 0


def _register_both(verb: str, handler: Callable[..., int]) -> None:
    register(f"{verb}uid", handler)
    register(f"{verb}gid", partial(handler, kind="group"))


_register_both("set", _set_one_id)
_register_both("setre", _set_two_ids)
_register_both("setres", _set_three_ids)
_register_both("setfs", _set_id_for_files)
_register_both("getres", _get_three_ids)


@system_call
def sys_getgroups(thread: "Thread", size: Int, address: int) -> int:
    groups = thread.credentials.groups
    if size and size < len(groups):
        raise Errno(EINVAL)
    thread.write(address, UINT.pack_array(groups if size else ()))
    return len(groups)


@system_call
def sys_setgroups(thread: "Thread", size: Int, address: int) -> int:
    if not _is_privileged(thread, "group"):
        raise Errno(EPERM)
    if not 0 <= size <= _GROUPS_MAX:
        raise Errno(EINVAL)
    groups = sorted(UINT.unpack_array(thread.read(address, size * UINT.size)))
    if 0xFFFF_FFFF in groups:
        raise Errno(EINVAL)
    thread.credentials = thread.credentials._replace(groups=tuple(groups))
    return 0


# Capabilities.


def _capability_words(thread: "Thread", header: int) -> int:
    """Return the number of data words for the header's version.

    For an unknown version, write the supported version to the header and return 0. Programs probe the version in this
    way. Linux: kernel/capability.c:cap_validate_magic.
    """
    words = _WORDS.get(thread.load(UINT, header), 0)
    if not words:
        thread.write(header, UINT.pack(_VERSION_3))
    return words


@system_call
def sys_capget(thread: "Thread", header: int, data: int) -> int:
    words = _capability_words(thread, header)
    if not (data and words):
        return -EINVAL if data else 0
    tid = thread.load(INT, header + UINT.size) or thread.tid
    found = [one for process in thread.kernel.processes.values() for one in process.threads if one.tid == tid]
    if not found:
        raise Errno(EINVAL if tid < 0 else ESRCH)
    own = found[0].credentials
    first = CapabilityData(own.effective, own.permitted, own.inheritable)  # the second word is always 0
    thread.write(data, first.pack().ljust(words * CapabilityData.size, b"\0"))
    return 0


@system_call
def sys_capset(thread: "Thread", header: int, data: int) -> int:
    """Set the caller's own capabilities. The permitted set can only shrink. Linux: security/commoncap.c:cap_capset."""
    words = _capability_words(thread, header)
    if not words:
        raise Errno(EINVAL)
    own = thread.credentials
    new, *higher = CapabilityData.unpack_array(thread.real.memory.read(data, words * CapabilityData.size))
    inheritable = own.inheritable | own.bounding & (own.bounding if own.effective & CAP_SETPCAP else own.permitted)
    if (
        thread.load(INT, header + UINT.size) not in (0, thread.tid)
        or any((one.effective | one.permitted | one.inheritable) & _IN_SECOND_WORD for one in higher)
        or new.inheritable & ~inheritable
        or new.permitted & ~own.permitted
        or new.effective & ~new.permitted
    ):
        raise Errno(EPERM)
    thread.credentials = own._replace(
        effective=new.effective,
        permitted=new.permitted,
        inheritable=new.inheritable,
        ambient=own.ambient & new.permitted & new.inheritable,
    )
    return 0


# The options of prctl. Each handler takes the two arguments that follow the option.


def _bit(capability: int) -> int:
    if not 0 <= capability <= CAPABILITY_MAX:
        raise Errno(EINVAL)
    return 1 << capability


def read_bounding_set(thread: "Thread", capability: int, _: int) -> int:
    return int(bool(thread.credentials.bounding & _bit(capability)))


def drop_from_bounding_set(thread: "Thread", capability: int, _: int) -> int:
    own = thread.credentials
    if not own.effective & CAP_SETPCAP:
        raise Errno(EPERM)
    thread.credentials = own._replace(bounding=own.bounding & ~_bit(capability))
    return 0


def ambient_set(thread: "Thread", command: int, capability: int) -> int:
    """Implement PR_CAP_AMBIENT. An ambient capability must be both permitted and inheritable; see capabilities(7)."""
    own = thread.credentials
    bit = _bit(capability)
    if command == _AMBIENT_IS_SET:
        return int(bool(own.ambient & bit))
    if command == _AMBIENT_RAISE and (not own.permitted & own.inheritable & bit or own.secure_bits & _NO_AMBIENT_RAISE):
        raise Errno(EPERM)
    results = {_AMBIENT_RAISE: own.ambient | bit, _AMBIENT_LOWER: own.ambient & ~bit, _AMBIENT_CLEAR_ALL: 0}
    if command not in results:
        raise Errno(EINVAL)
    thread.credentials = own._replace(ambient=results[command])
    return 0


def set_secure_bits(thread: "Thread", bits: int, _: int) -> int:
    """Implement PR_SET_SECUREBITS. Locks and locked bits cannot change. Linux: security/commoncap.c:cap_task_prctl."""
    own = thread.credentials
    locks = own.secure_bits & _LOCKS
    if not own.effective & CAP_SETPCAP or bits & ~_SECURE_BITS or (bits ^ own.secure_bits) & (locks | locks >> 1):
        raise Errno(EPERM)
    thread.credentials = own._replace(secure_bits=bits)
    return 0


def keep_capabilities(thread: "Thread", keeps: int, _: int) -> int:
    own = thread.credentials
    if keeps not in (0, 1) or own.secure_bits & KEEP_CAPS << 1:
        raise Errno(EPERM if keeps in (0, 1) else EINVAL)
    thread.credentials = own._replace(secure_bits=own.secure_bits & ~KEEP_CAPS | keeps * KEEP_CAPS)
    return 0


def keeps_capabilities(thread: "Thread", *_: int) -> int:
    return int(bool(thread.credentials.secure_bits & KEEP_CAPS))
