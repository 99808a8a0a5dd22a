"""Assertions inside programs, and the faults and checks that read a program's output."""

import json

import pytest

from sim import run
from sim.execution.running import Running
from sim.explore.coverage import coverage_features_of
from sim.explore.row import summarise_run
from sim.explore.traces.log import log_of
from sim.programs.promises.antithesis import _readable, parse_line
from sim.scenario.errors import ScenarioErrors
from tests.programs.linux.running import compile_c, needs_linux, on_node
from tests.programs.services.running import lines, system, verdict

COUNTER = """
    import os, time
    from antithesis.assertions import always, reachable, sometimes, unreachable

    def main():
        for count in range(int(os.environ["COUNT"])):
            always(count < 5, "the count stays small", {"count": count})
            sometimes(count == 3, "the count is three")
            reachable("it counts")
            if count == -1:
                unreachable("a negative count")
            print("checkpoint", count, flush=True)
            time.sleep(0.1)
        time.sleep(99)

    if __name__ == "__main__":
        main()
"""
BOTH = pytest.mark.parametrize(
    "program", [{"main": "counter:main"}, pytest.param({"command": "python /app/counter.py"}, marks=needs_linux)]
)


def counting(project, count, program=None, **more):
    project.write(counter=COUNTER)
    program = program or {"main": "counter:main"}
    return project.load(systems={"s": system(**program, environment={"COUNT": count})}, **more)


@BOTH
def test_an_always_is_a_check_and_a_sometimes_is_a_landmark(project, program):
    short, middle, long = (run(counting(project, count, program), keep_trace=True) for count in (2, 4, 6))
    assert (short.verdict, middle.verdict, long.verdict) == ("pass", "pass", "fail")
    assert summarise_run(short, (), 0, 0, 0).landmark_counts == (("it counts", 1), ("the count is three", 0))
    assert summarise_run(middle, (), 0, 0, 0).landmark_counts == (("it counts", 1), ("the count is three", 1))
    assert set(coverage_features_of(middle)) - set(coverage_features_of(short))
    failed = verdict(long, "assertions")
    assert failed.detail.startswith("counter.py:6: 'the count stays small' fails on n1 at 50")
    assert failed.detail.endswith('{"count": 5}')


def test_an_assertion_is_one_property_of_all_systems(project):
    project.write(counter=COUNTER)
    systems = {name: system(main="counter:main", environment={"COUNT": n}) for name, n in (("a", 2), ("b", 4))}
    assert verdict(project.run(systems=systems), "sometimes the count is three").status == "pass"


def line(kind, **fields):
    return json.dumps({"antithesis_assert": {"assert_type": kind, "message": "m", "hit": True, **fields}})


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (line("reachability", condition=False, must_hit=False), ("always", False)),
        (line("reachability", condition=False, must_hit=False, hit=False), ("always", None)),
        (line("reachability", condition=True, must_hit=True), ("sometimes", True)),
        (line("always", condition=False, hit=False), ("always", None)),
    ],
)
def test_a_declaration_is_no_violation_but_reaching_the_unreachable_is(text, expected):
    event = parse_line(text.encode())
    assert (event.kind, event.holds) == expected


@needs_linux
@pytest.mark.parametrize(("text", "expected"), [(line("always", condition=False), "fail"), ("{oops", "unknown")])
def test_the_file_can_be_truncated_and_written_in_pieces_as_other_sdks_do(tmp_path, text, expected):
    source = """int main() {
        int fd = open(getenv("ANTITHESIS_SDK_LOCAL_OUTPUT"), O_WRONLY | O_CREAT | O_TRUNC, 0644);
        if (ftruncate(fd, 0) || fchmod(fd, 0644)) return 1;
        for (char *at = %s; *at; at++) write(fd, at, 1);
        return fsync(fd);
    }""" % json.dumps(text + "\n")  # noqa: UP031
    result = on_node([compile_c(source, tmp_path)])
    assert result.verdict == expected
    assert not any("exited" in note for note in result.notes)


@needs_linux
def test_an_assertion_that_is_never_flushed_is_seen_as_the_cpp_sdk_writes_it(tmp_path):
    text = line("always", condition=False, details={"nan": "X"}).replace('"X"', "-nan")
    source = """int main() {
        fprintf(fopen(getenv("ANTITHESIS_SDK_LOCAL_OUTPUT"), "w"), "%%s\\n", %s);
        return pause();
    }""" % json.dumps(text)  # noqa: UP031
    assert verdict(on_node([compile_c(source, tmp_path)]), "assertions").detail.endswith('{"nan": "-nan"}')


@pytest.mark.parametrize(("signal", "effect"), [("KILL", "down"), pytest.param("STOP", "paused", marks=needs_linux)])
def test_kill_states_its_impact(project, signal, effect):
    program = {"command": "sleep 9"} if signal == "STOP" else None
    loaded = counting(project, 1, program, faults=[{"at": "1s", "for": "10ms", "kill": {"signal": signal}}])
    running = Running(loaded, 1, keep_trace=False)
    running.finish()
    assert [fault.impact.effects for fault in running._injector.fired] == [(effect,)]


@BOTH
def test_a_fault_waits_for_a_line_of_output(project, program):
    faults = [
        {"after": {"output": "checkpoint 2", "node": "n1"}, "crash": {"nodes": "n1"}},
        {"after": {"output": "checkpoint 7"}, "pause": {}},
    ]
    result = run(counting(project, 4, program, faults=faults))
    assert result.printed[-1][::2] == (result.fired[0].inject_ns, "checkpoint 2")
    assert [skipped.reason for skipped in result.skipped] == ["no output contained 'checkpoint 7'"]
    assert {"output": "checkpoint 7"} in [entry["after"] for entry in result.plan]


@needs_linux
def test_the_log_has_a_fault_between_its_trigger_and_its_effect():
    script = "sh -c 'echo begin; exec sleep 9' 2>&-; echo end"
    result = on_node(["sh", "-c", script], faults=[{"after": {"output": "begin"}, "for": "1s", "kill": {}}])
    texts = [entry.text[:14] for entry in log_of(result) if "Killed" not in entry.text]
    assert texts == ["| begin", "kill of n1 (ki", "| end", "kill n1 ends"]


@pytest.mark.parametrize("output", ["", 7, "two\nlines"])
def test_what_no_line_can_contain_is_refused(project, output):
    with pytest.raises(ScenarioErrors, match="expected a part of one line"):
        counting(project, 1, faults=[{"after": {"output": output}, "pause": {}}])


@pytest.mark.parametrize(
    ("options", "status", "detail"),
    [
        ("point 1", "fail", "n1 printed 'checkpoint 1' at 100"),
        (["PANIC", "point 0"], "fail", "'checkpoint 0'"),
        ("PANIC", "pass", "no PANIC in"),
        ({"text": "point", "nodes": "web*"}, "unknown", "no node is named 'web*'"),
    ],
)
def test_a_check_forbids_a_text(project, options, status, detail):
    result = run(counting(project, 2, checks=[{"never-prints": options}]))
    assert result.verdict == status
    assert detail in verdict(result, "never-prints").detail


@needs_linux
@pytest.mark.parametrize(
    ("kill", "printed"),
    [
        ({"process": "sleep 1.5"}, [(0, "first 137"), (1, "second 0")]),
        ({"process": "sleep 1.6", "signal": "TERM"}, [(0, "second 143"), (1, "first 0")]),
        ({"process": "sleep 1.5", "signal": "STOP"}, [(1, "second 0"), (3, "first 0")]),
        ({"process": "main"}, []),
        ({"process": "nothing"}, [(1, "first 0"), (1, "second 0")]),
    ],
)
def test_a_signal_reaches_only_the_chosen_process(kill, printed):
    script = "a=1.5 b=1.6; (sleep $a; echo first $?) 2>&- & (sleep $b; echo second $?) 2>&- & wait"
    result = on_node(["sh", "-c", script], duration="5s", faults=[{"at": "500ms", "for": "3s", "kill": kill}])
    assert [(at // 10**9, text) for at, _, text in result.printed] == printed
    assert bool(result.skipped) == (kill["process"] == "nothing")


@needs_linux
def test_the_seed_chooses_among_the_workers():
    script = "for n in 1 2; do (sleep 2 || echo $n) 2>&- & done; wait"
    runs = [on_node(["sh", "-c", script], seed=seed, faults=[{"at": "1s", "kill": {}}]) for seed in range(6)]
    assert {tuple(lines(result)) for result in runs} == {("1",), ("2",)}


WRITER = """
    import os, sys, time

    def main():
        time.sleep(0.1)
        for piece in %r:
            os.write(1, piece)
        %s

    if __name__ == "__main__":
        main()
"""


@BOTH
def test_a_line_is_found_in_pieces_and_in_other_encodings(project, program):
    pieces = [b"1 l\xc3", b"\xa4uft\n", "2 läuft\n".encode("cp1252"), "3 läuft\n".encode("utf-16-le")]
    project.write(counter=WRITER % (pieces, "time.sleep(9)"))
    faults = [{"after": {"output": "3 läuft"}, "for": "1ms", "pause": {}}]
    result = project.run(systems={"s": system(**program)}, faults=faults)
    assert (lines(result), len(result.fired)) == (["1 läuft", "2 läuft", "3 läuft"], 1)


@pytest.mark.parametrize(
    ("pieces", "then", "faults"),
    [
        ([b"PANIC"], "time.sleep(9)", []),
        ([b"PANIC"], "time.sleep(9)", [{"at": "1s", "crash": {}}]),
        ([b"PANIC"], "return", []),
        ([], "sys.exit('PANIC')", []),
    ],
)
def test_the_last_words_of_a_program_are_checked(project, pieces, then, faults):
    project.write(counter=WRITER % (pieces, then))
    result = project.run(systems={"s": system(main="counter:main")}, faults=faults, checks=[{"never-prints": "PANIC"}])
    assert verdict(result, "never-prints").status == "fail"


SDK_OUTPUT = {  # of Go, Rust, and Java without its instrumentor
    '{"antithesis_assert":{"location":{"class":"main","function":"main","file":"/src/main.go","begin_line'
    '":7,"begin_column":0},"details":{"i":5,"s":"é}"},"assert_type":"always","display_type":"Always","mes'
    'sage":"not five","id":"not five","hit":true,"must_hit":true,"condition":false}}': "main.go:7",
    '{"antithesis_assert":{"assert_type":"always","condition":false,"details":{"i":5,"s":"é}"},"display_t'
    'ype":"Always","hit":true,"id":"not five","location":{"begin_column":3,"begin_line":7,"class":"rs_pro'
    'be","file":"src/main.rs","function":"rs_probe::main::{{closure}}::{{closure}}"},"message":"not five"'
    ',"must_hit":true}}': "main.rs:7",
    '{"antithesis_assert":{"assert_type":"always","display_type":"Always","condition":false,"message":"no'
    't five","location":{"class":"class","function":"function","file":"file","begin_line":0,"begin_column'
    '":0},"hit":true,"must_hit":true,"id":"not five","details":{"i":5,"s":"é}"}}}': "",
}


@pytest.mark.parametrize("text", SDK_OUTPUT, ids=["go", "rust", "java"])
def test_the_output_of_the_other_sdks_is_read(text):
    event = parse_line(text.encode())
    assert (event.kind, event.message, event.holds, json.loads(event.details)["i"]) == ("always", "not five", False, 5)
    assert event.place == SDK_OUTPUT[text]
    assert event.details.isascii()  # as in released fingerprints
    assert "é" in _readable(event.details)
    assert "\\ud800" in _readable(parse_line(text.replace("é", "\\ud800").encode()).details)
