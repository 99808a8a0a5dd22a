/* The ptrace requests of the simulator, as a library for ctypes. tracee.py is its only caller. */
#define _GNU_SOURCE
#include <cpuid.h>
#include <errno.h>
#include <signal.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/user.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

struct tracee {
    struct user_regs_struct regs; /* what the thread continues with */
    long args[6];
    long pid, tid;
    long at_entry; /* whether it is stopped in a call that the kernel has neither run nor skipped */
    long status;   /* the wait status, once it is gone */
    siginfo_t fault;
    struct user_fpregs_struct floats; /* only after `interrupt` and `single_step` */
};

enum { GONE = -5000, INTERRUPTED, RDTSC, RDTSCP, PLACE };
enum { SECCOMP_STOP = SIGTRAP | PTRACE_EVENT_SECCOMP << 8, SYSCALL_STOP = SIGTRAP | 0x80, FROM_FILTER = 1 /* SYS_SECCOMP */ };

static int wait_once(struct tracee *t) {
    int status = 0;
    if (waitpid(t->tid, &status, __WALL) < 0) return errno == EINTR ? INTERRUPTED : GONE;
    t->status = status;
    return WIFSTOPPED(status) ? status >> 8 : GONE;
}

static int step(struct tracee *t, int request, long number) {
    int stop;
    ptrace(request, t->tid, 0, number);
    while ((stop = wait_once(t)) == INTERRUPTED) {}
    return stop;
}

long load(struct tracee *t) {
    t->at_entry = 0;
    return ptrace(PTRACE_GETREGS, t->tid, 0, &t->regs);
}

static void store(struct tracee *t) {
    t->regs.orig_rax = -1; /* skips the pending call, and keeps the kernel from restarting it */
    ptrace(PTRACE_SETREGS, t->tid, 0, &t->regs);
}

/* Wait for the first stop of a new thread. */
long adopt(struct tracee *t) {
    int stop;
    while ((stop = wait_once(t)) == INTERRUPTED) {}
    if (stop == GONE) return GONE;
    ptrace(PTRACE_SETOPTIONS, t->tid, 0, PTRACE_O_EXITKILL | PTRACE_O_TRACESECCOMP | PTRACE_O_TRACESYSGOOD |
           PTRACE_O_TRACECLONE | PTRACE_O_TRACEFORK | PTRACE_O_TRACEEXEC);
    return load(t);
}

/* Programs see one processor on every machine: x86-64-v3 with AES, and without the instructions that only traps.py can
   trap. The sizes in leaf 0xd are the largest of any real one, because xsave stores the real registers. */
enum { ANY = -1, FEATURES = 1 };
static const struct leaf { unsigned number; int subleaf; unsigned a, b, c, d; int has_features; } leaves[] = {
    {0, ANY, 0xd, signature_INTEL_ebx, signature_INTEL_ecx, signature_INTEL_edx},
    {1, ANY, 0x306f2, 0x10800, 0x3ed83203, 0x078bfbff, FEATURES},
    {2, ANY, 0xff01}, /* leaf 4 describes the caches */
    {4, 0, 0x121, 0x1c0003f, 0x3f}, {4, 1, 0x122, 0x1c0003f, 0x3f},
    {4, 2, 0x143, 0x1c0003f, 0x1ff}, {4, 3, 0x163, 0x3c0003f, 0x1fff},
    {7, 0, 0, bit_BMI | bit_AVX2 | bit_BMI2, 0, 0, FEATURES},
    {0xb, 0, 0, 1, 0x100}, {0xb, 1, 0, 1, 0x201},
    {0xd, 0, 7, 11008, 11008}, {0xd, 1, bit_XSAVEOPT | bit_XSAVEC, 11008, 0, 0, FEATURES},
    {0xd, 2, 256, 576}, {0xd, 3, 64, 960}, {0xd, 5, 64, 1088}, {0xd, 6, 512, 1152}, {0xd, 7, 1024, 1664},
    {0xd, 17, 64, 2752, 2}, {0xd, 18, 8192, 2816, 6}, {0xd, 19, 128, 960},
    {0x80000000, ANY, 0x80000008},
    {0x80000001, ANY, 0, 0, bit_LAHF_LM | bit_LZCNT, 0x28100800, FEATURES},
    {0x80000002, ANY, 0x756d6973, 0x6574616c, 0x64}, /* "simulated" */
    {0x80000006, ANY, 0, 0, 0x1006040},
    {0x80000007, ANY, 0, 0, 0, 0x100}, /* rdtsc has a constant rate */
    {0x80000008, ANY, 0x302e},
};
enum { LEAVES = sizeof leaves / sizeof *leaves };

/* Return a leaf without the features that the real processor lacks. */
static struct leaf available(struct leaf leaf) {
    unsigned a = 0, b = 0, c = 0, d = 0;
    if (!leaf.has_features) return leaf;
    __get_cpuid_count(leaf.number, leaf.subleaf == ANY ? 0 : leaf.subleaf, &a, &b, &c, &d);
    if (leaf.number == 0xd) leaf.a &= a;
    if (leaf.number == 7) leaf.b &= b;
    leaf.c &= c;
    return leaf;
}

long lacks_features(void) {
    for (const struct leaf *whole = leaves; whole < leaves + LEAVES; whole++) {
        struct leaf left = available(*whole);
        if (left.a != whole->a || left.b != whole->b || left.c != whole->c) return 1;
    }
    return 0;
}

static void emulate_cpuid(struct user_regs_struct *r) {
    struct leaf answer = {0};
    for (const struct leaf *one = leaves; one < leaves + LEAVES; one++)
        if (one->number == (unsigned)r->rax && (one->subleaf == ANY || one->subleaf == (int)r->rcx))
            answer = available(*one);
    r->rax = answer.a, r->rbx = answer.b, r->rcx = answer.c, r->rdx = answer.d, r->rip += 2;
}

/* Whether a stop is the filter's TRAP. The kernel has then skipped the call. */
static int is_trapped(struct tracee *t, int stop, siginfo_t *info) {
    return stop == SIGSYS && !ptrace(PTRACE_GETSIGINFO, t->tid, 0, info) && info->si_code == FROM_FILTER;
}

/* Wait for a running thread. Returns the number of its next call, minus the signal of a fault, or a constant above. */
long await_call(struct tracee *t) {
    struct user_regs_struct *r = &t->regs;
    siginfo_t info;
    for (;;) {
        int stop = wait_once(t);
        if (stop < 0) return stop;
        load(t);
        if (stop == SECCOMP_STOP || is_trapped(t, stop, &info)) {
            long *a = t->args;
            a[0] = r->rdi, a[1] = r->rsi, a[2] = r->rdx, a[3] = r->r10, a[4] = r->r8, a[5] = r->r9;
            t->at_entry = stop == SECCOMP_STOP;
            return !t->at_entry && info.si_errno ? (long)PLACE : (long)(unsigned)r->orig_rax;
        }
        int is_fault = stop == SIGSEGV || stop == SIGBUS || stop == SIGFPE || stop == SIGILL || stop == SIGTRAP;
        if (is_fault && !ptrace(PTRACE_GETSIGINFO, t->tid, 0, &t->fault) && t->fault.si_code > 0) {
            if (stop != SIGSEGV || t->fault.si_code != SI_KERNEL) return -stop;
            long code = ptrace(PTRACE_PEEKTEXT, t->tid, r->rip, 0);
            if ((code & 0xffff) == 0x310f) return RDTSC;
            if ((code & 0xffffff) == 0xf9010f) return RDTSCP;
            if ((code & 0xffff) != 0xa20f && (code & 0xffff) != 0xa2cd) return -stop; /* cpuid, or its trap */
            emulate_cpuid(r);
            store(t);
        }
        ptrace(PTRACE_CONT, t->tid, 0, 0); /* a signal from outside the simulation is dropped */
    }
}

long resume(struct tracee *t) {
    store(t);
    ptrace(PTRACE_CONT, t->tid, 0, 0);
    return await_call(t);
}

static void load_with_floats(struct tracee *t) {
    load(t);
    ptrace(PTRACE_GETFPREGS, t->tid, 0, &t->floats);
}

/* Stop a running thread. If it has just come to a stop of its own, it will come to that one again. */
long interrupt(struct tracee *t) {
    siginfo_t info;
    syscall(SYS_tgkill, t->pid, t->tid, SIGSTOP);
    for (;;) {
        int stop = wait_once(t);
        if (stop == INTERRUPTED) continue;
        if (stop == GONE) return GONE;
        load_with_floats(t);
        if (stop == SIGSTOP) return 0;
        if (stop == SECCOMP_STOP || is_trapped(t, stop, &info)) t->regs.rax = t->regs.orig_rax, t->regs.rip -= 2;
        if (stop == SIGTRAP) t->regs.rip -= 1; /* int3 */
        store(t);
        ptrace(PTRACE_CONT, t->tid, 0, 0);
    }
}

/* Run one instruction, which must be no call. Returns 0 if it faults; it will do so again when the thread goes on. */
long single_step(struct tracee *t) {
    int stop;
    store(t); /* `inject` leaves other registers behind, as when a snapshot is copied */
    do stop = step(t, PTRACE_SINGLESTEP, 0);
    while (stop != GONE && stop != SIGTRAP && stop != SIGSEGV && stop != SIGBUS && stop != SIGFPE && stop != SIGILL);
    load_with_floats(t);
    return stop == SIGTRAP;
}

/* Make a stopped thread run a real call, which the filter must not TRAP.
   `gadget` is the address of a syscall instruction. `regs` stays as it is. */
long inject(struct tracee *t, long gadget, long nr, long a, long b, long c, long d, long e, long f) {
    struct user_regs_struct r = t->regs;
    int stops = t->at_entry ? 1 : 2;
    r.rax = nr, r.rdi = a, r.rsi = b, r.rdx = c, r.r10 = d, r.r8 = e, r.r9 = f;
    r.orig_rax = t->at_entry ? nr : -1;
    if (!t->at_entry) r.rip = gadget;
    t->at_entry = 0;
    ptrace(PTRACE_SETREGS, t->tid, 0, &r);
    while (stops) {
        int stop = step(t, PTRACE_SYSCALL, 0);
        if (stop == GONE || stop == SIGSEGV) return GONE;
        stops -= stop == SYSCALL_STOP;
    }
    ptrace(PTRACE_GETREGS, t->tid, 0, &r);
    return r.rax;
}

/* Let the kernel build a signal frame, and stop at the handler's first instruction. Fails if the stack is unusable. */
long enter_handler(struct tracee *t, long number) {
    int stop;
    store(t);
    syscall(SYS_tgkill, t->pid, t->tid, number);
    while ((stop = step(t, PTRACE_CONT, 0)) != number)
        if (stop == GONE) return GONE;
    return step(t, PTRACE_SINGLESTEP, number) == SIGTRAP ? load(t) : GONE;
}

static void do_nothing(int number) { (void)number; }

long set_watchdog(long timer, long period_ns) {
    struct itimerspec period = {{0, period_ns}, {0, period_ns}};
    return syscall(SYS_timer_settime, timer, 0, &period, NULL);
}

/* Return a timer that interrupts this thread's waits, so that it notices a program that makes no calls. */
long create_watchdog(void) {
    struct sigaction action = {.sa_handler = do_nothing};
    struct sigevent event = {.sigev_notify = SIGEV_THREAD_ID, .sigev_signo = SIGRTMAX - 3};
    int timer = -1;
    event._sigev_un._tid = syscall(SYS_gettid);
    sigaction(event.sigev_signo, &action, NULL);
    syscall(SYS_timer_create, CLOCK_MONOTONIC, &event, &timer);
    return timer;
}

long stop_watchdog(long timer) { return syscall(SYS_timer_delete, timer); }
