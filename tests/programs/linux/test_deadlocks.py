"""The check `deadlock`, which needs no assertion."""

import json
import shutil
import subprocess
import sys

import pytest

from sim import run
from sim.scenario.loader import load_text
from tests.programs.linux.running import compile_c, needs_linux, on_node

pytestmark = needs_linux

OPPOSITE_ORDERS = r"""
    TYPE a, b;
    __attribute__((noinline)) void *deposit(void *_) { LOCK(&a); usleep(1000); LOCK(&b); return 0; }
    __attribute__((noinline)) void *withdraw(void *_) { LOCK(&b); usleep(1000); LOCK(&a); return 0; }
    pthread_t t;
    int main() { pthread_create(&t, 0, deposit, 0); pthread_create(&t, 0, withdraw, 0); for (;;) sleep(1); }
"""
MUTEXES = ("-DTYPE=pthread_mutex_t", "-DLOCK=pthread_mutex_lock")


def deadlock(command, folder, **more):
    result = on_node(command, folder=folder, duration="3s", **more)
    verdicts = [verdict for verdict in result.checks if verdict.check == "deadlock"]
    assert (result.verdict == "fail") == bool(verdicts)
    return verdicts[0] if verdicts else None


@pytest.mark.parametrize("locks", [MUTEXES, ("-DTYPE=pthread_rwlock_t", "-DLOCK=pthread_rwlock_wrlock")])
def test_a_cycle_of_locks_is_reported_with_stacks_while_another_thread_runs(tmp_path, locks):
    verdict = deadlock([compile_c(OPPOSITE_ORDERS, tmp_path, "-g", *locks)], tmp_path)
    assert verdict.identity == "program: deposit, withdraw"
    assert ["program.c:4" in verdict.because[0], "program.c:5" in verdict.because[1]] == [True, True]


def test_a_restart_does_not_hide_a_deadlock(tmp_path):
    source = OPPOSITE_ORDERS.replace("int main() {", 'int main() { if (mkdir("started", 0700)) pause(); sync();')
    faults = [{"at": "1s", "for": "100ms", "crash": {"nodes": "n1"}}]
    assert deadlock([compile_c(source, tmp_path, *MUTEXES)], tmp_path, faults=faults)


@pytest.mark.parametrize(
    "source",
    [
        """pthread_mutex_t m; pthread_cond_t c;
        void *idle(void *_) { pthread_mutex_lock(&m); for (;;) pthread_cond_wait(&c, &m); }
        int main() { pthread_t t; pthread_create(&t, 0, idle, 0); pthread_join(t, 0); }""",
        """pthread_mutex_t m; void *wait_for(void *_) { pthread_mutex_lock(&m); }
        int main() { pthread_t t; pthread_mutex_lock(&m); pthread_create(&t, 0, wait_for, 0); sleep(100); }""",
        """pthread_mutex_t a, b; struct timespec never = {1L << 32};
        void *other(void *_) { pthread_mutex_lock(&b); usleep(1000); pthread_mutex_lock(&a); }
        int main() { pthread_t t; pthread_mutex_lock(&a); pthread_create(&t, 0, other, 0); usleep(1000);
            pthread_mutex_timedlock(&b, &never); }""",
        """pthread_mutex_t m; void wake(int _) { pthread_mutex_unlock(&m); }
        int main() { signal(SIGALRM, wake); alarm(100); pthread_mutex_lock(&m); pthread_mutex_lock(&m); }""",
        """int main() { int is_child = !fork(); handle(SIGALRM, 0); alarm(100);
            flock(creat(is_child ? "a" : "b", 0600), LOCK_EX); usleep(1000);
            flock(creat(is_child ? "b" : "a", 0600), LOCK_EX); }""",
        """int list_lock;
        void *wait_for(void *_) {
            syscall(SYS_set_tid_address, &list_lock); syscall(SYS_futex, &list_lock, FUTEX_WAIT, 0, 0); }
        int main() { pthread_t t; pthread_create(&t, 0, wait_for, 0); pthread_create(&t, 0, wait_for, 0);
            sleep(100); syscall(SYS_futex, &list_lock, FUTEX_WAKE, 2); }""",
        """#include <semaphore.h>
        pthread_mutex_t leader; sem_t work; void post(int _) { sem_post(&work); }
        void *serve(void *_) {
            for (;;) { pthread_mutex_lock(&leader); sem_wait(&work); pthread_mutex_unlock(&leader); } }
        int main() { pthread_t t; signal(SIGUSR1, post); int child = fork();
            while (child) { sleep(1); kill(child, SIGUSR1); }
            pthread_create(&t, 0, serve, 0); serve(0); }""",
    ],
    ids=[
        "an idle pool",
        "a slow holder",
        "a timeout",
        "an alarm",
        "flock with an alarm",
        "the thread list of musl",
        "a pool that signals wake",
    ],
)
def test_a_wait_that_can_end_is_no_deadlock(tmp_path, source):
    assert deadlock([compile_c(source, tmp_path)], tmp_path) is None


def test_a_cycle_of_file_locks_is_reported(tmp_path):
    source = """int main() { int is_child = !fork();
        flock(creat(is_child ? "a" : "b", 0600), LOCK_EX); usleep(1000);
        flock(creat(is_child ? "b" : "a", 0600), LOCK_EX); }"""
    assert "a file lock" in deadlock([compile_c(source, tmp_path)], tmp_path).detail


def test_data_in_a_mutex_of_rust_is_not_taken_for_its_owner(tmp_path):
    """The C function has the name of Rust's. The main thread joins the waiter, and the data equals its id."""
    source = """int mutex[6] = {2};
        void *lock(void *_) __asm__("_ZN5Mutex14lock_contendedE");
        void *lock(void *_) { syscall(SYS_futex, mutex, FUTEX_WAIT, 2, 0); return 0; }
        void *hold(void *_) { mutex[2] = getpid(); mutex[3] = 1; sleep(100); }
        int main() { pthread_t t; pthread_create(&t, 0, hold, 0);
            pthread_create(&t, 0, lock, 0); pthread_join(t, 0); }"""
    assert deadlock([compile_c(source, tmp_path)], tmp_path) is None


@pytest.mark.parametrize(
    ("line", "is_stuck"), [("/app/program", True), ("/app/program | cat", True), ("/app/program & sleep 999", False)]
)
def test_a_test_command_is_stuck_only_if_all_of_it_waits_for_a_parked_process(tmp_path, line, is_stuck):
    compile_c("int word; int main() { syscall(SYS_futex, &word, FUTEX_WAIT, 0, 0); }", tmp_path)
    scenario = {
        "version": 3, "name": "stuck", "duration": "1s", "tests": {"singleton": ["sh", "-c", line]},
        "systems": {"idle": {"model": "program", "parameters": {"command": "sleep 1000"}}},
    }  # fmt: skip
    result = run(load_text(json.dumps(scenario), str(tmp_path / "stuck.yaml")), 1)
    assert any(verdict.check == "deadlock" for verdict in result.checks) == is_stuck


PROGRAMS = {
    "main.py": (
        "",
        f"{sys.executable} -S /app/main.py",
        """import threading, time
a, b = threading.Lock(), threading.Lock()
def transfer(first, second):
    with first:
        time.sleep(0.01)
        with second:
            pass
threading.Thread(target=transfer, args=(a, b)).start()
transfer(b, a)
""",
    ),
    "main.go": (
        "go build -o program main.go",
        "/app/program",
        """package main
import ("sync"; "time")
var a, b sync.Mutex
func transfer(first, second *sync.Mutex) { first.Lock(); time.Sleep(time.Millisecond); second.Lock() }
func main() { go transfer(&a, &b); transfer(&b, &a) }
""",
    ),
    "main.rs": (
        "rustc -g -o program main.rs",
        "/app/program",
        """use std::{sync::Mutex, thread, time::Duration};
static A: Mutex<()> = Mutex::new(());
static B: Mutex<()> = Mutex::new(());
fn transfer(first: &Mutex<()>, second: &Mutex<()>) {
    let _held = first.lock(); thread::sleep(Duration::from_millis(1)); let _both = second.lock();
}
fn main() { thread::spawn(|| transfer(&A, &B)); transfer(&B, &A) }
""",
    ),
    "Main.java": (
        "javac Main.java",
        "java -XX:+UseSerialGC -XX:-UsePerfData -Xmx32m -cp /app Main",
        """public class Main {
    static void transfer(Object first, Object second) {
        synchronized (first) { java.util.concurrent.locks.LockSupport.parkNanos(50000000); synchronized (second) {} }
    }
    public static void main(String[] words) { new Thread(() -> transfer("a", "b")).start(); transfer("b", "a"); }
}
""",
    ),
}


@pytest.mark.parametrize("file", PROGRAMS)
def test_a_deadlock_is_reported_in_other_languages(tmp_path, file):
    build, command, source = PROGRAMS[file]
    (tmp_path / file).write_text(source)
    if build and not shutil.which(build.split()[0]):
        pytest.skip(f"no compiler for {file}")
    subprocess.run(build.split() or ["true"], cwd=tmp_path, check=True)
    verdict = deadlock(command.split(), tmp_path)
    assert len(verdict.because) == 2
    assert all("transfer" in stack and file in stack for stack in verdict.because)


@pytest.mark.skipif(not shutil.which("javac"), reason="no compiler for Java")
def test_a_cycle_in_a_thread_dump_counts_only_without_timeouts(tmp_path):
    """The threads that come first in the dump use `tryLock`. Only the other two wait for ever."""
    (tmp_path / "Main.java").write_text(
        """import java.util.concurrent.*; import java.util.concurrent.locks.*;
        public class Main extends Thread {
            Lock first, second; boolean isTimed;
            Main(Lock a, Lock b, String name) {
                super(name); first = a; second = b; isTimed = name.startsWith("timed"); }
            public void run() {
                try { first.lock(); sleep(50); if (isTimed) second.tryLock(1, TimeUnit.HOURS); else second.lock(); }
                catch (InterruptedException error) {}
            }
            public static void main(String[] words) {
                for (String name : new String[] {"timed", "stuck"}) {
                    Lock a = new ReentrantLock(), b = new ReentrantLock();
                    new Main(a, b, name).start(); new Main(b, a, name.concat("2")).start();
                }
            }
        }"""
    )
    subprocess.run(["javac", "Main.java"], cwd=tmp_path, check=True)
    verdict = deadlock(PROGRAMS["Main.java"][1].split(), tmp_path)
    assert [stack.partition(":")[0] for stack in verdict.because] == ['thread "stuck"', 'thread "stuck2"']
    assert not verdict.further
