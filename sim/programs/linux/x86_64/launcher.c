/* The first program of a node. It gives up its privileges, asks to be traced, and installs the seccomp filter.
   The simulator then makes it execute the user's program. Descriptor 0 is the socket on which files are lent.
   With any argument, it behaves as if address randomisation could not be turned off. */
#define _GNU_SOURCE
#include <grp.h>
#include <linux/audit.h>
#include <linux/capability.h>
#include <linux/filter.h>
#include <linux/sched.h>
#include <linux/seccomp.h>
#include <linux/securebits.h>
#include <signal.h>
#include <stddef.h>
#include <sys/mman.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { NO_PTRACE = 101, NO_SECCOMP, NO_LIMITS }; /* exit statuses; tracee.py explains each */
enum { NOBODY = 65534, ADVICE_MAX = 25 /* MADV_COLLAPSE; higher ones poison real memory */ };
enum { SMALL_BYTES_MAX = (2 << 20) - 4096, RESERVED_BYTES_MAX = 256 << 20 /* as in tracee.py */ };
enum { NAMESPACES = CLONE_NEWNS | CLONE_NEWCGROUP | CLONE_NEWUTS | CLONE_NEWIPC | CLONE_NEWUSER | CLONE_NEWPID | CLONE_NEWNET };

/* The simulator makes this mmap in the program's stead. It does not count as a call, so the run stays the same. */
#define SECCOMP_RET_PLACE (SECCOMP_RET_TRAP | 1)
/* The kernel ignores the lowest bit. `main` makes this PLACE where addresses are random. */
#define SECCOMP_RET_ALLOW_OR_PLACE (SECCOMP_RET_ALLOW | 1)

#define LOAD(field) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define LOAD_HIGH(field) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field) + 4)
#define IF(test, value, yes, no) BPF_JUMP(BPF_JMP | BPF_##test | BPF_K, value, yes, no)
#define RETURN(action) BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_##action)
#define ALLOW(name) IF(JEQ, SYS_##name, 0, 1), RETURN(ALLOW)
#define TRACE(name) IF(JEQ, SYS_##name, 0, 1), RETURN(TRACE)

/* Only calls on the process's own memory and registers reach the kernel. Every other call stops for the simulator.

   TRAP outranks the error with which a container's own filter may answer, and TRACE does not (see seccomp(2)). TRACE is
   faster, and lets the call go on. So it serves frequent calls that no container denies, and all that tracee.py injects. */
struct sock_filter rules[] = {
    LOAD(arch), IF(JEQ, AUDIT_ARCH_X86_64, 1, 0), RETURN(KILL_PROCESS),
    LOAD(nr), ALLOW(brk), ALLOW(mprotect), ALLOW(munmap), ALLOW(arch_prctl), ALLOW(sigaltstack),
    IF(JEQ, SYS_madvise, 0, 4), LOAD(args[2]), IF(JGT, ADVICE_MAX, 0, 1), RETURN(TRACE), RETURN(ALLOW),
    IF(JEQ, SYS_clone, 0, 4), LOAD(args[0]), IF(JSET, NAMESPACES, 0, 1), RETURN(TRAP), RETURN(TRACE),

    IF(JEQ, SYS_mmap, 0, 19),
    LOAD(args[3]), IF(JSET, MAP_SHARED | MAP_HUGETLB | MAP_LOCKED, 16, 0), IF(JSET, MAP_ANONYMOUS, 0, 15), IF(JSET, MAP_FIXED, 7, 0),
    /* The simulator chooses the place of a mapping that could hold a huge page. */
    LOAD_HIGH(args[1]), IF(JGT, 0, 12, 0), LOAD(args[1]), IF(JGT, SMALL_BYTES_MAX, 10, 0),
    LOAD(args[3]), IF(JSET, MAP_FIXED_NOREPLACE, 7, 0), RETURN(ALLOW_OR_PLACE),
    /* Whether a very large fixed mapping succeeds would depend on the host's memory. */
    IF(JSET, MAP_NORESERVE, 5, 0), LOAD_HIGH(args[1]), IF(JGT, 0, 2, 0), LOAD(args[1]), IF(JGT, RESERVED_BYTES_MAX, 0, 1),
    RETURN(PLACE), RETURN(ALLOW), RETURN(TRACE),

    IF(JEQ, SYS_socket, 2, 0), IF(JGT, SYS_times, 1, 0), RETURN(TRACE),
    TRACE(futex), TRACE(openat), TRACE(newfstatat), TRACE(getdents64), TRACE(epoll_wait), TRACE(epoll_pwait), TRACE(epoll_ctl),
    TRACE(clock_gettime), TRACE(clock_nanosleep), TRACE(ppoll), TRACE(pselect6), TRACE(execveat), TRACE(prctl), TRACE(setsid),
    RETURN(TRAP),
};

/* Returns whether the process will still have no capabilities after an execve. Linux would otherwise randomise again. */
static int drop_privileges(void) {
    struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
    struct __user_cap_data_struct held[2] = {0}, none[2] = {0};
    syscall(SYS_capget, &header, held);
    /* Without this capability, the simulator could not read the memory of another user's process. */
    if (held[0].effective >> CAP_SYS_PTRACE & 1 && !setgroups(0, NULL) && !setgid(NOBODY) && setuid(NOBODY)) {
        /* A user namespace may lack this id. Dropping the capabilities has to do then. */
    }
    int stays_without = (getuid() && geteuid()) || !prctl(PR_SET_SECUREBITS, SECBIT_NOROOT | SECBIT_NOROOT_LOCKED, 0, 0, 0);
    syscall(SYS_capset, &header, none);
    return stays_without;
}

int main(int count, char **words) {
    struct sock_fprog filter = {sizeof rules / sizeof *rules, rules};
    struct rlimit stack = {8 << 20, 8 << 20}, core = {0, 0}; /* the stack's limit decides where mappings lie */
    sigset_t no_signals;
    setsid(); /* the terminal's signals are for the simulator; not every Python's posix_spawn can do this */
    sigemptyset(&no_signals);
    sigprocmask(SIG_SETMASK, &no_signals, NULL);
    for (int number = 1; number < NSIG; number++) signal(number, SIG_DFL);
    if (syscall(SYS_close_range, 1, ~0U, 0))
        for (int fd = 1; fd < 4096; fd++) close(fd);
    if (setrlimit(RLIMIT_STACK, &stack) || setrlimit(RLIMIT_CORE, &core)) return NO_LIMITS;
    if (ptrace(PTRACE_TRACEME, 0, 0, 0)) return NO_PTRACE;
    int is_random = !drop_privileges() || count > 1 || personality(ADDR_NO_RANDOMIZE) < 0;
    for (struct sock_filter *rule = rules; is_random && rule < rules + filter.len; rule++)
        if (rule->code == (BPF_RET | BPF_K) && rule->k == SECCOMP_RET_ALLOW_OR_PLACE) rule->k = SECCOMP_RET_PLACE;
    prctl(PR_SET_PDEATHSIG, SIGKILL); /* until the simulator has set PTRACE_O_EXITKILL */
    raise(SIGSTOP);
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) || prctl(PR_SET_TSC, PR_TSC_SIGSEGV, 0, 0, 0) ||
        syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, 0, &filter))
        return NO_SECCOMP;
    return syscall(SYS_pause, is_random); /* the first call that the simulator sees; it never returns */
}
