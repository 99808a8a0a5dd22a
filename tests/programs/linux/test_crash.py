"""`sim crash` names each classic mistake once, passes a sound program, and never passes what it has not tested."""

import json
import shutil
import subprocess
from collections.abc import Callable
from pathlib import Path
from xml.etree import ElementTree

import pytest

from sim.cli import main
from sim.explore.crashes.campaign import crash_test
from sim.explore.crashes.commands import CrashTest
from sim.explore.crashes.result import CrashResult
from tests.programs.linux.running import compile_c, needs_linux

pytestmark = needs_linux

SOURCE = Path(__file__).with_name("store.c")
Sim = Callable[..., tuple[int, str]]


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return compile_c(SOURCE, tmp_path_factory.mktemp("store"), "-g", "-O0").parent


@pytest.fixture
def sim(folder: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> Sim:
    shutil.copy(folder / "store", tmp_path)
    monkeypatch.chdir(tmp_path)

    def run(*words: str) -> tuple[int, str]:
        status = main(["crash", *words, *(() if "--jobs" in words else ("--jobs", "1"))])
        return status, "".join(capsys.readouterr())

    return run


def commands(case: str) -> dict[str, str]:
    verbs = {"setup": "init", "workload": "load", "check": "check"}
    return {role: f"./store {case} {verb}" for role, verb in verbs.items()}


def options(case: str) -> list[str]:
    return [word for role, line in commands(case).items() for word in (f"--{role}", line)]


@pytest.mark.parametrize(
    ("case", "needs", "sentence"),
    [
        ("no-fsync", "ext4", "rename(t, f) can reach the disk before write(t): no fsync of t between them"),
        ("no-folder-sync", "ext4", 'rename(t, f) can be lost after print("1"): no fsync of the directory .'),
        ("fsync-after-rename", "posix", 'rename(t, f) can be lost after print("1")'),
        ("truncate", "kill", "a crash between truncate(f) and write(f)"),
        ("unlink-first", "kill", "a crash between unlink(f) and rename(t, f)"),
        ("in-place", "ext4", "write(f) can reach the disk in part"),
        ("ignores-write", "kill", 'write(t) finds the disk full, the workload goes on to print("1")'),
        ("retries-fsync", "ext4", 'fsync(t) fails, the workload goes on to print("1"), and a power cut'),
        ("recovery-rewrites", "kill", "a crash between truncate(f) and write(f)"),
    ],
)
def test_a_mistake_is_one_finding_that_names_its_calls(case: str, needs: str, sentence: str, folder: Path) -> None:
    filesystem = "posix" if needs == "posix" else "ext4"
    (finding,) = crash_test(CrashTest(**commands(case), filesystem=filesystem, states=8, folder=str(folder))).findings
    assert finding.sentence.startswith(sentence)
    assert (finding.needs, finding.in_recovery) == (needs, case.startswith("recovery"))


def test_a_sound_program_passes_on_posix(sim_crash: Callable[..., CrashResult], folder: Path) -> None:
    result = sim_crash(**commands("sound"), filesystem="posix", folder=str(folder))
    assert result.ok
    assert not result.notes
    assert 3 < result.coverage.checked < result.coverage.states
    assert result.coverage.failed_syncs
    assert result.coverage.full_disks


@pytest.mark.parametrize(("case", "how"), [("hangs", "does not exit within 60s"), ("aborts", "is killed by SIGABRT")])
def test_a_check_that_hangs_or_gets_a_signal_fails(case: str, how: str, folder: Path) -> None:
    (finding,) = crash_test(CrashTest(**commands(case), faults=("kill",), folder=str(folder))).findings
    assert finding.check == f"the check {how}"


def test_stores_through_a_mapping_reach_the_disk_in_any_order(tmp_path: Path) -> None:
    source = """int main(int checks) {
        int fd = open("f", O_CREAT | O_RDWR, 0600);
        ftruncate(fd, 8192), fsync(fd);
        char *page = mmap(NULL, 8192, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
        if (checks > 1) return page[0] > page[4096];
        page[4096] = 1, page[0] = 1, msync(page, 8192, MS_SYNC);
    }"""
    compile_c(source, tmp_path)
    (finding,) = crash_test(CrashTest("./program", "./program check", folder=str(tmp_path))).findings
    assert finding.sentence.startswith("store(f) can reach the disk in part")


@pytest.mark.parametrize("flag", ["one + 4096", "other"])
def test_a_kill_keeps_every_store_whichever_page_or_file_is_synced(flag: str, tmp_path: Path) -> None:
    source = """char *map(char *name) {
        int fd = open(name, O_CREAT | O_RDWR, 0600);
        ftruncate(fd, 8192);
        return mmap(NULL, 8192, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    }
    int main(int checks) {
        char *other = map("other"), *one = map("one"), *flag = FLAG;
        if (checks > 1) return *flag > *one;
        *one = 1, *flag = 1, msync(flag, 4096, MS_SYNC);
    }"""
    compile_c(source.replace("FLAG", flag), tmp_path)
    findings = crash_test(CrashTest("./program", "./program check", folder=str(tmp_path))).findings
    assert {finding.needs for finding in findings} == {"ext4"}


@pytest.mark.parametrize(
    ("workload", "lost"),
    [
        ("sync t/f; mv t d; sync .", "no fsync of the directory t/"),
        ("sync t/f t; mv t d; sync .", ""),
        ("sync t/f; mv t d; sync . d", ""),
        ("sync t/f; mv t d; sync d .", ""),
    ],
)
def test_a_renamed_directory_has_only_the_entries_that_were_synced_on_posix(workload: str, lost: str) -> None:
    test = CrashTest(
        f"mkdir t; : > t/f; {workload}; echo done", "! read line || test -e d/f", "", "posix", ("power-cut",)
    )
    assert [lost in finding.sentence for finding in crash_test(test).findings] == [True] * bool(lost)


@pytest.mark.parametrize("workload", ["rm -r d; sync .", "rm d/f; mv d e; rmdir e; sync ."])
def test_the_synced_removal_of_a_directory_leaves_none_of_its_files_on_posix(workload: str) -> None:
    test = CrashTest(workload, "test -d d || { mkdir d && rmdir d; }", "mkdir d; touch d/f", "posix")
    assert crash_test(test).ok


def test_without_a_check_a_renamed_directory_that_is_not_durable_is_named() -> None:
    (finding,) = crash_test(CrashTest("mv t d", setup="mkdir t; touch t/f")).findings
    assert finding.sentence == "d/ gets its name, and its directory is never synced"


@pytest.mark.parametrize("torn", ["nnnooo", "ooonnn"])
def test_a_sector_tears_from_either_end_on_posix(torn: str) -> None:
    test = CrashTest("printf nnnnnn 1<> f", f"read line < f; test $line != {torn}", "echo oooooo > f", "posix")
    (finding,) = crash_test(test).findings
    assert (finding.kind, finding.needs) == ("torn", "posix")


def test_one_mistake_with_random_names_is_one_finding() -> None:
    workload = "for key in 1 2; do t=$(mktemp -p .); echo x > $t; mv $t $(echo $key | sha1sum | cut -c-40); done"
    check = "for file in [0-9a-f]*; do test ! -e $file || test -s $file || exit 1; done"
    (finding,) = crash_test(CrashTest(workload, check, faults=("power-cut",), states=4)).findings
    assert finding.kind == "reordered"


def test_the_command_hands_over_the_disk_the_lines_of_source_and_a_page(sim: Sim) -> None:
    status, text = sim(*options("no-fsync"), "--states", "4", "--junit", "out.xml")
    assert status == 1
    lines = SOURCE.read_text().splitlines()
    for call in ("write(fd, data", 'rename("t"') if shutil.which("addr2line") else ():
        number = next(number for number, line in enumerate(lines, 1) if call in line)
        assert f"store.c:{number} in save" in text
    (repeat,) = [line.partition("the disk ")[2] for line in text.splitlines() if line.startswith("   the disk")]
    assert subprocess.run(repeat, shell=True, capture_output=True, text=True, check=False).stdout == "damaged\n"
    assert "no fsync of t between them" in Path("runs/crash/index.html").read_text()
    assert ElementTree.parse("out.xml").find("testsuite/testcase/failure").get("type") == "reordered"


def test_workers_find_the_same(sim: Sim) -> None:
    words = (*options("no-fsync"), "--states", "4", "--json", "--no-save")
    alone, with_workers = (json.loads(sim(*words, "--jobs", jobs)[1]) | {"wall_s": 0} for jobs in "12")
    assert alone["findings"]
    assert alone == with_workers


def test_without_a_check_the_files_that_are_not_durable_are_named_and_stay_text(sim: Sim) -> None:
    status, text = sim("--workload", "echo > kept; echo > t; sync; mv t moved; echo > '<b>'", "--json")
    sentences = [finding["sentence"] for finding in json.loads(text)["findings"]]
    assert status == 1
    assert sentences == ["<b> is written and never synced", "moved gets its name, and its directory is never synced"]
    assert "<b>" not in Path("runs/crash/index.html").read_text()
    assert sim("--workload", "echo > f; sync f")[0] == 0


@pytest.mark.parametrize(
    ("words", "status", "message"),
    [
        (("--workload", "echo idle", "--check", "true"), 2, "the workload changes no file"),
        (("--workload", "echo >> f; echo done", "--setup", "touch f", "--check", "test -e f"), 0, "and not durability"),
        (("--workload", "touch f", "--check", "false"), 4, "must accept the disk after the whole workload"),
        (("--workload", "touch f", "--check", "test -e f"), 4, "must accept the disk before the workload"),
        (("--workload", "echo oops >&2; exit 3"), 4, "--workload exits with status 3: oops"),
        (("--workload", "sleep 99", "--timeout", "2s"), 4, "--workload does not exit within 2s"),
        (("--workload", "true", "--setup", "./none"), 4, "--setup: there is no executable './none'"),
        (("--workload", "true", "--timeout", "0s"), 4, "expected a time above zero"),
        (("--workload", "echo 'a"), 4, "no closing quotation"),
        (("--workload", "true", "--faults", "kil"), 4, "did you mean 'kill'"),
    ],
)
def test_what_cannot_be_tested_is_said(words: tuple[str, ...], status: int, message: str, sim: Sim) -> None:
    found, text = sim(*words, "--no-save")
    assert found == status
    assert message in text
    assert status != 2 or "recoveries" not in text
