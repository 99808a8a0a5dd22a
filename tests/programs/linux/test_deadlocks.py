"""The check `deadlock`, which needs no assertion."""

import shutil
import subprocess
import sys

import pytest

from tests.programs.linux.running import compile_c, needs_linux, on_node

pytestmark = [pytest.mark.slow, needs_linux]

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
    ],
    ids=["an idle pool", "a slow holder", "a timeout", "an alarm"],
)
def test_a_wait_that_can_end_is_no_deadlock(tmp_path, source):
    assert deadlock([compile_c(source, tmp_path)], tmp_path) is None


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
