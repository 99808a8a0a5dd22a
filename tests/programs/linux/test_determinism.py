"""What the real processor and the real clock must not decide: random instructions, and threads that spin."""

import re
import shutil
import subprocess
from mmap import ACCESS_READ, mmap
from pathlib import Path

import pytest

from sim.cli import main
from sim.explore.determinism import doctor
from sim.programs.linux.x86_64.binaries import Binary
from sim.programs.linux.x86_64.instructions import MemoryOperand, boundaries, memory_operand
from sim.world.crash_site import ModelCrash
from tests.campaign import SOAK
from tests.programs.linux.running import compile_c, needs_linux, on_node, output

pytestmark = needs_linux

DRAW = r"""
void draw(void) {
    unsigned long wide, narrow = -1, half = -1, core = -1; char ok; unsigned a = 1, b, c = 0, d;
    register unsigned long high asm("r9");
    asm volatile("rdrand %0; setc %1" : "=r"(wide), "=q"(ok));
    asm volatile("rdseed %k0" : "+r"(narrow));
    asm volatile("rdrand %w0" : "+r"(half));
    asm volatile("rdpid %0" : "+r"(core));
    asm volatile("cpuid" : "+a"(a), "=b"(b), "+c"(c), "=d"(d));
    printf("%d %lx %lx %lu %u %u\n", ok, narrow >> 32, half >> 16, core, b >> 24, c >> 30 & 1);
    asm volatile("rdrand %0" : "=r"(high));
    printf("%lx %lx %lx\n", wide, high, narrow);
}
"""


def caveats(result):
    return [note for note in result.notes if not note.startswith("binaries")]


@pytest.mark.parametrize("how", ["dynamic", "static", "library"])
def test_the_seed_decides_what_the_random_instructions_give(how: str, tmp_path: Path) -> None:
    if how == "library":
        compile_c(DRAW, tmp_path, "-shared", "-fPIC", "-s").rename(tmp_path / "draw.so")
        source = '#include <dlfcn.h>\nint main() { ((void (*)())dlsym(dlopen("/app/draw.so", RTLD_NOW), "draw"))(); }'
        binary = compile_c(source, tmp_path)
    else:
        binary = compile_c(DRAW + "int main() { draw(); }", tmp_path, "-s", *(["-static"] if how == "static" else []))
    first, again, other = (on_node([binary], seed=seed, folder=tmp_path) for seed in (1, 1, 2))
    assert output(first)[0] == "1 0 ffffffffffff 0 0 0"
    assert output(first) == output(again) != output(other)
    assert len(set(output(first)[1].split())) == 3
    assert caveats(first) == []


def test_the_same_bytes_in_data_and_in_operands_stay(tmp_path: Path) -> None:
    source = r"""
        asm(".text; table: .byte 0x0f, 0xa2, 0x0f, 0xc7, 0xf0, 6, 6, 6");
        extern const unsigned long table;
        int main() { unsigned long in; asm("movabs $0xf0c70fa20f, %0" : "=r"(in)); printf("%lx %lx\n", table, in); }
    """
    result = on_node([compile_c(source, tmp_path)])
    assert output(result) == ["60606f0c70fa20f f0c70fa20f"]
    assert caveats(result) == []


def test_a_run_says_so_if_code_cannot_be_told_from_data(tmp_path: Path) -> None:
    source = 'asm(".text; .fill 80, 1, 0x90; rdrand %eax; .fill 80, 1, 0x90"); int main() {}'
    (note,) = caveats(on_node([compile_c(source, tmp_path)]))
    assert re.search("/program may hold cpuid or rdrand.* may not repeat", note)


def test_assembly_without_unwind_tables_is_followed_from_its_callers(tmp_path: Path) -> None:
    source = r"""
        asm(".text; .fill 80, 1, 0x90; draw: jmp 1f; table: nop; rdrand %eax; 1: rdrand %rax; ret; .fill 80, 1, 0x90");
        extern const unsigned table; long draw(void);
        int main() { printf("%x\n%lx\n", table, draw()); }
    """
    first, again = (on_node([compile_c(source, tmp_path)]) for _ in range(2))
    assert output(first)[0] == "f0c70f90"
    assert output(first) == output(again)


@pytest.mark.parametrize(("code", "count"), [(r"\x0f\xc7\xf0", 1), (r"\xb8\x0f\xc7\xf0", 0)])
def test_a_run_says_so_if_generated_code_draws_random_numbers(code: str, count: int, tmp_path: Path) -> None:
    source = f"""int main() {{
        char *page = mmap(0, 1 << 20, PROT_READ | PROT_WRITE | PROT_EXEC, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
        strcpy(page + 9000, "{code}");
    }}"""
    notes = caveats(on_node([compile_c(source, tmp_path)]))
    assert [note.startswith("program has generated code with rdrand") for note in notes] == [True] * count


@pytest.mark.skipif(not shutil.which("objdump"), reason="needs objdump")
def test_instructions_end_where_objdump_says(tmp_path: Path) -> None:
    """The static C library has code for every extension of the processor."""
    file = compile_c("int main() {}", tmp_path, "-static")
    listing = subprocess.run(["objdump", "-dw", file], capture_output=True, text=True, check=True).stdout
    expected = {int(address, 16) - 0x40_0000 for address in re.findall(r"^ +(\w+):\t", listing, re.MULTILINE)}
    with file.open("rb") as opened, mmap(opened.fileno(), 0, access=ACCESS_READ) as data:
        functions = {span for span in Binary(data).functions() if span.start in expected}
        wrong = [
            span for span in functions if boundaries(data, span.start, span.stop)[:-1] != sorted(expected & set(span))
        ]
    assert len(functions) > 500
    assert wrong == []


@pytest.mark.parametrize(
    ("code", "operand"),
    [
        ("48 83 05 10 00 00 00 01", MemoryOperand(None, "rip", 0x18)),  # add qword [rip+16], 1
        ("f0 42 ff 44 a5 f8", MemoryOperand(None, "rbp", -8, "r12", 4)),  # lock inc dword [rbp+r12*4-8]
        ("64 ff 04 25 f0 ff ff ff", MemoryOperand("fs_base", None, -16)),  # inc dword fs:[-16]
        ("41 ff 04 24", MemoryOperand(None, "r12", 0)),  # inc dword [r12]
        ("48 8d 43 08", None),  # lea rax, [rbx+8]
        ("ff c0", None),  # inc eax
    ],
)
def test_the_memory_that_an_instruction_names_is_found(code: str, operand: MemoryOperand | None) -> None:
    assert memory_operand(bytes.fromhex(code)) == operand


def test_the_doctor_names_the_first_differing_call_after_two_runs(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    runs, run = [], doctor.run

    def run_with_other_input(*arguments, **keywords):
        runs.append((tmp_path / "input").write_text("x" * (3 + len(runs))))
        return run(*arguments, **keywords)

    monkeypatch.setattr(doctor, "run", run_with_other_input)
    system = "{model: program, nodes: 1, parameters: {command: head /app/input, supervisor: never}}"
    (tmp_path / "s.yaml").write_text(f"{{version: 1, name: s, duration: 1s, systems: {{s: {system}}}}}")
    (tmp_path / "input").touch()
    assert main(["doctor", str(tmp_path / "s.yaml")]) == 6
    assert re.search(r"left .*read\(.* = 3 .*right .*read\(.* = 4 ", capsys.readouterr().out, re.DOTALL)
    assert len(runs) == 2


def with_helper(loop: str, helper: str = "usleep(3000), flag = 1;") -> str:
    return f"""
        volatile long flag, rounds; void *help(void *_) {{ {helper} }}
        int main() {{ pthread_t t; prctl(PR_SET_NAME, "waiter"); pthread_create(&t, 0, help, 0); {loop} }}
    """


def test_a_spinning_thread_resumes_at_one_place_whenever_it_is_noticed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Where it was stopped decides which of the reads is the first to see the flag."""
    reads = "".join(f"if (flag) {{ seen = {number}; break; }}" for number in range(20))
    loop = f'int seen; for (;;) {{ for (volatile int i = 0; i < 5; i++) {{}} {reads} }} printf("%d\\n", seen);'
    binary, results = compile_c(with_helper(loop), tmp_path), []
    for first_look in (10**6, 10**6, 10**6, 15 * 10**7):
        monkeypatch.setattr("sim.programs.linux.spinning._FIRST_LOOK_MIN", first_look)
        results.append(on_node([binary]))
    assert len(output(results[0])) == 1
    assert len({result.fingerprint for result in results}) == 1
    assert caveats(results[0]) == []


@pytest.mark.parametrize("take", ["while (take()) {}", "while (take()) usleep(1000);"])
def test_a_spin_that_takes_a_lock_in_each_round_lets_others_have_it(take: str, tmp_path: Path) -> None:
    """The loop's lowest address lies inside the lock."""
    loop = r"""asm("jmp 2f; 1: movq flag(%%rip), %%rax; movq $0, rounds(%%rip); test %%rax, %%rax; jnz 3f;"
                   "2: movl $1, %%eax; xchg %%rax, rounds(%%rip); test %%rax, %%rax; jz 1b; jmp 2b; 3:" ::: "rax");"""
    source = with_helper(loop + 'puts("done");', f"usleep(3000); {take} flag = 1, rounds = 0;")
    binary = compile_c("#define take() __sync_lock_test_and_set(&rounds, 1)\n" + source, tmp_path)
    assert output(on_node([binary])) == ["done"]


def test_looking_at_a_thread_leaves_no_trap_flag(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    loop = 'for (int i = 0; i < 3000000; i++) asm("push $0x202; popf"); puts("done");'
    binary = compile_c(f"int main() {{ {loop} }}", tmp_path, "-mno-red-zone")
    calm = on_node([binary])
    monkeypatch.setattr("sim.programs.linux.x86_64.tracee._WATCH_PERIOD", 10**6)
    monkeypatch.setattr("sim.programs.linux.spinning._FIRST_LOOK_MIN", 0)
    monkeypatch.setattr("sim.programs.linux.spinning._COMPUTING_PER_STEP", 2_000)
    watched = on_node([binary])
    assert output(watched) == ["done"]
    assert watched.fingerprint == calm.fingerprint


def test_a_long_computation_in_memory_is_not_taken_for_a_spin(tmp_path: Path) -> None:
    """Its registers are the same in every round."""
    loop = 'asm("1: addq $256, %0; jnc 1b" : "+m"(*(long[]){-256L * 300000000})); printf("%ld\\n", flag);'
    assert output(on_node([compile_c(with_helper(loop), tmp_path)])) == ["0"]


def test_a_spin_that_counts_goes_on_and_the_run_says_so(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("sim.programs.linux.spinning.COMPUTING_MAX", 10**7)
    result = on_node([compile_c(with_helper('while (!flag) rounds++; puts("done");'), tmp_path)])
    assert output(result) == ["done"]
    assert "(waiter) of program counts the iterations" in caveats(result)[0]


@pytest.mark.parametrize(
    ("loop", "helper", "sentence"),
    [
        ("while (!flag) {}", "pause();", "spins without a system call"),
        ("while (!flag) {}", "for (;;) usleep(10000);", "spins without a system call"),
        ("while (rounds++ < 1L << 60) {}", "for (;;) usleep(10000);", "has computed for"),
    ],
)
def test_a_thread_that_never_stops_is_named(
    loop: str, helper: str, sentence: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("sim.programs.linux.spinning.COMPUTING_MAX", 10**7)
    monkeypatch.setattr("sim.programs.linux.spinning.SPINNING_MAX", 10**8)
    with pytest.raises(ModelCrash, match=rf"thread \d+ \(waiter\) of program {sentence}"):
        on_node([compile_c(with_helper(loop, helper), tmp_path)])


def test_a_spin_that_outlasts_the_run_is_noted(tmp_path: Path) -> None:
    result = on_node([compile_c(with_helper("while (!flag) {}", "sleep(99);"), tmp_path)], duration="1100ms")
    assert "(waiter) of program on n1 was spinning" in caveats(result)[0]


@pytest.mark.skipif(not (SOAK and shutil.which("go")), reason="needs Go, which takes long to compile its runtime")
def test_a_loop_around_gosched_repeats_to_the_round(tmp_path: Path) -> None:
    (tmp_path / "main.go").write_text("""
        package main
        import ("runtime"; "sync/atomic"; "syscall")
        var done atomic.Bool
        func main() {
            rounds := 0
            go func() { syscall.Nanosleep(&syscall.Timespec{Nsec: 1e6}, nil); done.Store(true) }()
            for ; !done.Load(); rounds++ { runtime.Gosched() }
            println(rounds)
        }
    """)
    subprocess.run(["go", "build", "-ldflags=-s", "main.go"], cwd=tmp_path, check=True)
    first, again = (on_node([tmp_path / "main"], cpus=4) for _ in range(2))
    assert 0 < int(output(first)[0]) < 10_000
    assert first.fingerprint == again.fingerprint
