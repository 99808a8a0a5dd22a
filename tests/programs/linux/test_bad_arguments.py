"""No argument of a call makes the simulator raise an exception, hang or run out of memory. These run only on a node."""

from importlib import import_module
from pathlib import Path

import pytest

from sim.programs.linux.calls import HANDLERS
from sim.programs.linux.x86_64.abi import CALL_NAMES
from tests.campaign import SOAK
from tests.programs.linux.running import compile_c, needs_linux, on_node, output

pytestmark = needs_linux

SPOIL_THE_REST = {"clone", "close_range", "exit", "exit_group", "fork", "kill", "rt_sigreturn", "vfork"}

FUZZER = """
static long words[64], *shared;
static struct sockaddr_in inet = {AF_INET, 0x1111, {0x0100007f}};
static struct sockaddr_un local = {AF_UNIX, "u"};
static char *paths[] = {"", ".", "f", "d", "d/f", "p", "l", "u", "/tmp/f", "/tmp", "/", "/dev/fd/5", "/usr", "\\xff"};
static long edges[] = {-1, -100, 16, 110, 4096, 1L << 31, ~0U >> 1, 1L << 40, 1L << 62, ~0UL >> 1, 1UL << 63};
#define PICK(array) array[rand() % (sizeof array / sizeof *array)]

static long argument(void) {
    switch (rand() % 12) {
    case 0: case 1: return 0;
    case 2: return rand() % 40;
    case 3: return 1L << rand() % 24 | rand() % 4;
    case 4: return PICK(edges);
    case 5: return (long)PICK(paths);
    case 6: return rand() % 2 ? (long)&inet : (long)&local;
    case 7: case 8: return (long)(shared + rand() % 32);
    default: return rand() % 8;
    }
}

static void make_calls(int seed) {
    srand(seed), mkdir("d", 0700), mkfifo("p", 0600), symlink("f", "l"), dup2(0, 1), dup2(0, 2);
    open("f", O_CREAT | O_RDWR, 0700), open("/tmp/f", O_CREAT | O_RDWR, 0700), open(".", 0), pipe((int *)words);
    socketpair(AF_UNIX, 1 + seed % 2, 0, (int *)words), socket(AF_UNIX, 1 + seed % 2, 0);
    socket(AF_INET, SOCK_STREAM, 0), socket(AF_INET, SOCK_STREAM, 0), socket(AF_INET, SOCK_DGRAM, 0);
    socket(AF_NETLINK, SOCK_RAW, 0);
    epoll_create(1), eventfd(0, 0), timerfd_create(0, 0), signal(SIGPIPE, SIG_IGN), signal(SIGXFSZ, SIG_IGN);
    for (int step = 0; step < 40; step++) { /* change one argument at a time, and keep what makes the call succeed */
        int number = PICK(numbers), works = 0;
        for (int i = 0; i < 6; i++) words[i] = rand() % 2 ? 0 : argument();
        for (int tries = 0; tries < 30; tries++) {
            long at = !works && (errno == EBADF || errno == ENOTSOCK) ? 0 : rand() % 5, old = words[at];
            for (int i = 0; i < 64; i++) shared[i] = argument();
            words[at] = !at && rand() % 2 ? 3 + rand() % 15 : argument();
            if (syscall(number, words[0], words[1], words[2], words[3], words[4], words[5]) != -1) works = 1;
            else if (works) words[at] = old;
        }
    }
}

int main(int count, char **arguments) {
    shared = mmap((void *)(1L << 45), 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    handle(SIGURG, 0);
    pid_t child = SPAWN(make_calls(atoi(arguments[1])));
    for (int i = 0; i < 200 && !waitpid(child, NULL, WNOHANG); i++) usleep(2000), kill(child, SIGURG);
    puts("done");
}
"""


def test_random_arguments_get_an_answer(tmp_path: Path) -> None:
    import_module("sim.programs.linux.kernel")  # it registers the calls
    numbers = [n for n in sorted(HANDLERS) if CALL_NAMES[n] not in SPOIL_THE_REST]
    binary = compile_c(f"static const int numbers[] = {{{str(numbers)[1:-1]}}};{FUZZER}", tmp_path)
    for seed in range(1000 if SOAK else 10):
        assert output(on_node([binary, seed], seed=seed))[-1] == "done", seed


@pytest.mark.parametrize(
    ("statements", "expected"),
    [
        ('while (n < 1100 && !mkdir("a", 0700) && !chdir("a")) n++; n = getcwd(0, 0) != 0', 1),
        ('huge->iov_base = 0, n = readv(open("/dev/zero", 0), huge, 9)', "EFAULT"),
        ("n = writev(1, huge, 9)", "EFAULT"),
        ('n = write(open("f", O_CREAT | O_WRONLY | O_DIRECT, 0600), huge, 9)', "EINVAL"),
        ('n = open(".", 0), lseek(n, ~0UL >> 1, SEEK_SET), n = lseek(n, 9, SEEK_CUR)', "EINVAL"),
        ("n = socket(AF_INET, SOCK_STREAM, 0), connect(n, (void *)(short[8]){AF_INET, 9}, 16), n = listen(n, 1)", 0),
        ("timerfd_settime(timerfd_create(1, 0), 0, (void *)(long[]){0, 1, 0, 1}, 0), n = usleep(100000)", 0),
    ],
)  # fmt: skip
def test_an_extreme_argument_gets_an_answer(statements: str, expected: object, tmp_path: Path) -> None:
    variables = "long n; struct iovec huge[9] = {[0 ... 8] = {huge, 1L << 60}};"
    binary = compile_c(f'{variables} int main() {{ {statements}; show("n", n); }}', tmp_path)
    assert output(on_node([binary])) == [f"n = {expected}"]


def test_sockets_that_hold_each_other_are_closed_at_any_depth(tmp_path: Path) -> None:
    source = """int main() {
        int watched[2], ends[2];
        struct { struct cmsghdr header; int fd; } control = {{CMSG_LEN(4), SOL_SOCKET, SCM_RIGHTS}};
        pipe(watched), control.fd = watched[1];
        for (int depth = 0; depth < 500; depth++, close(ends[0]), close(control.fd), control.fd = ends[1]) {
            socketpair(AF_UNIX, SOCK_DGRAM, 0, ends);
            sendmsg(ends[0], &(struct msghdr){.msg_control = &control, .msg_controllen = sizeof control}, 0);
        }
        close(control.fd), show("read", read(watched[0], ends, 1));
    }"""
    assert output(on_node([compile_c(source, tmp_path)])) == ["read = 0"]


def test_files_in_memory_have_a_limit_that_removed_files_do_not_count_against(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("sim.programs.linux.real_files.MEMORY_BYTES_MAX", 1 << 20)
    script = "for i in 1 2 3; do head -c 600K /dev/zero > /tmp/f; rm /tmp/f; done; echo fits; cat /dev/zero > /tmp/f"
    result = on_node(["sh", "-c", script])
    assert output(result) == ["fits", "cat: write error: No space left on device"]
    assert any("in files in memory is not simulated" in note for note in result.notes)
