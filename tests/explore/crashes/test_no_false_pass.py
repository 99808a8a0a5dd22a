"""`sim crash --workload` does not pass a broken store, and says what it has not tested."""

from xml.etree import ElementTree

import pytest

from tests.programs.linux.running import compile_c, needs_linux

pytestmark = needs_linux

VALUE = ("./stores check", "./stores setup")
LOG = ("[ $(tr -cd x < log | wc -c) -ge $(wc -l) ]", "touch log")


def test_a_full_disk_can_take_a_part_of_a_write(crash):
    (finding,) = crash("./stores short", *VALUE).findings
    assert finding.kind == "full-disk"
    assert finding.check.endswith("found 4096 bytes of version 1")


def test_the_last_of_many_writes_can_be_short(crash):
    check = "if [ -e model ]; then [ $(stat -c %s model) = 400000 ]; else ! read -r line; fi"
    assert crash("./stores checkpoint 20", check, faults=("full-disk",)).ok
    (finding,) = crash("./stores checkpoint 20 careless", check, faults=("full-disk",)).findings
    assert "consecutive writes" in finding.calls[0].detail


def test_the_first_record_that_crosses_a_block_is_cut_short_even_in_a_late_commit(crash, tmp_path):
    source = """int main() { char record[300]; memset(record, 'x', 300); int fd = open("log", O_WRONLY | O_APPEND);
        for (int n = 0; n < 15; n++) { if (write(fd, record, 300) < 0 || fsync(fd)) return 1; write(1, "\\n", 1); } }"""
    compile_c(source, tmp_path)
    result = crash("./program", "[ $(wc -c < log) -ge $((300 * $(wc -l))) ]", "touch log", faults=("full-disk",))
    assert [finding.kind for finding in result.findings] == ["full-disk"]


def test_lines_that_stdio_would_buffer_count_from_when_they_are_printed(crash):
    result = crash("./stores buffered", *VALUE)
    assert [finding.kind for finding in result.findings] == ["not-durable"]
    assert not result.notes


def test_a_workload_with_a_buffer_of_its_own_is_unknown(crash):
    result = crash("./stores own-buffer", *VALUE)
    assert result.verdict == "unknown"
    assert "buffers its output" in result.undecided[0]


def test_several_lines_for_one_commit_are_no_sign_of_a_buffer(crash):
    workload = "echo a > t && sync t && mv t f && sync . && printf 'saved\\nbye\\n'"
    result = crash(workload, "! read -r line || grep -q a f")
    assert (result.verdict, result.notes) == ("pass", [])


def test_a_workload_that_formats_its_output_for_a_terminal_keeps_its_pipe(crash):
    result = crash("./stores formats", "! grep -qv '^saved$' && ./stores check < $WORKLOAD_OUTPUT", "./stores setup")
    assert (result.verdict, result.notes) == ("pass", [])


@pytest.mark.parametrize("check", ["true", "cat value; ls; exit 0"])
def test_a_check_that_accepts_a_wrecked_disk_is_unknown_and_junit_keeps_the_notes(check, sim):
    status, text = sim(
        "--set", "./stores setup", "--workload", "./stores short", "--check", check, "--junit", "out.xml"
    )
    case = ElementTree.parse("out.xml").find("testsuite/testcase")
    assert status == 2
    assert "so it tests nothing" in text
    assert "so it tests nothing" in case.find("skipped").text
    assert "only consistency is tested" in case.find("system-out").text


def test_a_check_of_a_relation_between_files_is_not_taken_for_an_empty_one(crash):
    assert crash("echo > a && sync a . && echo > b", "[ ! -e b ] || [ -e a ]").ok


def test_a_group_commit_bug_is_found_with_a_seed_whose_first_order_hides_it(crash):
    hiding = (seed for seed in range(1, 20) if crash("./stores group 0", *LOG, seed=seed, thread_orders=1).ok)
    (finding,) = crash("./stores group 0", *LOG, seed=next(hiding)).findings
    assert finding.kind == "not-durable"
    assert finding.thread_order > 1


def test_a_race_between_commits_that_are_a_millisecond_apart_needs_a_stall(crash):
    (finding,) = crash("./stores group 1000", *LOG, thread_orders=40).findings
    assert finding.thread_order % 2 == 0


def test_a_sound_group_commit_passes_in_several_orders(crash):
    result = crash("./stores sound-group 0", *LOG)
    assert result.ok
    assert result.coverage.different_orders > 1


def test_commands_that_a_shell_runs_in_turn_have_one_order(crash):
    assert crash("printf x >> log && sync log && echo", *LOG).coverage.thread_orders == 0


@pytest.mark.parametrize(("flags", "is_cut"), [("", True), ("oflag=direct", False)])
def test_a_kill_cuts_a_write_short_unless_it_is_direct(flags, is_cut, crash):
    workload = f"dd if=/dev/zero of=log bs=20480 count=1 {flags}"
    result = crash(workload, "[ $(( $(stat -c %s log) % 20480 )) = 0 ]", "touch log", faults=("kill",))
    assert [(finding.kind, finding.needs) for finding in result.findings] == ([("torn", "kill")] if is_cut else [])


def test_a_file_outside_the_disk_is_named(crash):
    assert "/tmp/state" in crash("echo > f; sync f .; echo > /tmp/state").undecided[0]
    scratch = crash("printf x >> log && sync log && echo; echo > /tmp/scratch", *LOG)
    assert scratch.ok
    assert "/tmp/scratch" in scratch.notes[0]
    assert crash("printf x >> log && sync log && echo; echo > /tmp/wal; sync /tmp/wal", *LOG).verdict == "unknown"


def test_a_file_outside_the_disk_counts_as_synced_after_a_rename(crash):
    workload = "printf x >> log && sync log && echo; echo > /tmp/new; sync /tmp/new; mv /tmp/new /tmp/state"
    assert "/tmp/state" in "".join(crash(workload, *LOG, faults=("kill",)).undecided)


def test_a_background_process_that_is_killed_is_named(crash):
    assert "background process was killed" in crash("touch started; ./stores buffered &", *VALUE).notes[0]


@pytest.mark.parametrize("workload", ["./stores listen", "./stores listen & sleep 1"])
def test_a_server_gets_the_hint_to_use_a_scenario(workload, sim):
    status, text = sim("--workload", workload)
    assert status
    assert "sim crash SCENARIO" in text
