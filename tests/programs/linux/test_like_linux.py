"""Linux is the judge: each program in `probes` prints the same there and on a node. Together they make every call."""

import re
from pathlib import Path

import pytest

from sim import Run
from sim.programs.linux import kernel  # noqa: F401  # it registers the calls
from sim.programs.linux.calls import HANDLERS, call_table
from sim.programs.linux.x86_64.abi import CALL_NAMES, CALL_NUMBERS
from tests.campaign import SOAK
from tests.programs.linux.running import PROBES, compile_c, needs_linux, on_linux, on_node, output

pytestmark = needs_linux

SUBJECTS = sorted(file.stem for file in PROBES.glob("*.c") if "random" not in file.stem)
ONLY_ON_A_NODE = {
    # They would change the host, or wait for all of its disks.
    "EPERM": """acct chroot clock_settime delete_module finit_module init_module ioperm iopl mount pivot_root reboot
        setdomainname setgroups sethostname setns settimeofday swapoff swapon umount2 unshare fsconfig fsmount
        fsopen fspick kexec_file_load kexec_load mount_setattr move_mount open_tree syslog vhangup""",
    "0": "sync",
    # Whether Linux has them depends on its version and configuration. Programs fall back on other calls.
    "ENOSYS": " ".join(row.name for row in call_table() if "ENOSYS" in row.about),
    "ENOSPC": "pkey_alloc",
}
"""Calls by their result."""


@pytest.fixture(scope="module")
def probes(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Path]:
    folder = tmp_path_factory.mktemp("probes")
    return {name: compile_c(PROBES / f"{name}.c", folder) for name in SUBJECTS}


def assert_like_linux(binary: Path, *arguments: object, seeds: range) -> None:
    expected = on_linux(binary, *arguments)
    assert expected
    for seed in seeds:
        result = on_node([binary, *arguments], seed=seed)
        assert output(result) == expected
        assert [note for note in result.notes if not note.startswith(("binaries", "seccomp has installed"))] == []


def calls_of(result: Run) -> set[str]:
    return {match[1] for line in output(result) if (match := re.match(r"\[\d+ (\w+)\(", line))}


@pytest.mark.parametrize("name", SUBJECTS)
def test_a_probe_prints_what_it_prints_on_linux(name: str, probes: dict[str, Path]) -> None:
    assert_like_linux(probes[name], seeds=range(1, 30 if SOAK else 2))


@pytest.mark.parametrize(("name", "steps"), [("random_files", 2000), ("random_sockets", 400)])
def test_random_sequences_of_calls_have_the_results_of_linux(name: str, steps: int, tmp_path: Path) -> None:
    binary = compile_c(PROBES / f"{name}.c", tmp_path)
    for seed in range(1, 200 if SOAK else 4):
        assert_like_linux(binary, seed, steps, seeds=range(seed, seed + 1))


def test_the_probes_make_every_call_that_is_simulated(probes: dict[str, Path]) -> None:
    made = set().union(*(calls_of(on_node([binary], strace=True)) for binary in probes.values()))
    made.add("rt_sigreturn")  # every handler ends with it, but it has no result and so no line
    assert len(HANDLERS) > 200
    assert {CALL_NAMES[number] for number in HANDLERS} - made - set(" ".join(ONLY_ON_A_NODE.values()).split()) == set()


def test_the_calls_that_cannot_be_tried_on_linux_have_their_results(tmp_path: Path) -> None:
    expected = {name: result for result, names in ONLY_ON_A_NODE.items() for name in names.split()}
    calls = "".join(f'show("{name}", syscall({CALL_NUMBERS[name]}, 0, 0, 0, 0, 0, 0));' for name in expected)
    result = on_node([compile_c(f"int main() {{ {calls} }}", tmp_path)])
    assert output(result) == [f"{name} = {value}" for name, value in expected.items()]


def test_a_hop_limit_that_would_drop_packets_is_refused(tmp_path: Path) -> None:
    source = """int main() {
        for (int hops = 64; hops < 66; hops++)
            show("limit", setsockopt(socket(AF_INET, SOCK_STREAM, 0), IPPROTO_IP, IP_MINTTL, &hops, sizeof hops));
    }"""
    lines = output(on_node([compile_c(source, tmp_path)]))
    assert [line for line in lines if line.startswith("limit")] == ["limit = 0", "limit = ENOPROTOOPT"]
