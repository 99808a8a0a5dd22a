"""The forms in which Jepsen and its users write one history, and what is said of the lines that are left out."""

import json
import shlex
from pathlib import Path

import pytest

from sim.checks.formats import FormatError, read_history
from sim.checks.formats.read_write import LARGE
from sim.cli import main

Out = pytest.CaptureFixture[str]

ROWS = [
    "0\t:invoke\t:write\t3",
    "0\t:ok\t:write\t3",
    ":nemesis\t:info\t:start\tnil",
    "1\t:invoke\t:cas\t[3 5]",
    "1\t:info\t:cas\t[3 5]\t:timeout",
    "2\t:invoke\t:read\tnil",
    "2\t:ok\t:read\t4",
]
TXT = "\n".join(ROWS) + "\n"
TRACE = "\njava.io.IOException: reset [\n\tat Socket.read(Socket.java:1)"
TEST_MAP = "INFO [10:00:00,100] main - jepsen.core Running test:\n{:concurrency 2\n :generator\n ({:type :invoke})}\n"

FORMS = {
    "history.txt": (TXT, 0),
    "spaces and CRLF": (TXT.replace("\t", "   ").replace("\n", "\r\n"), 0),
    "line numbers": ("".join(f"{number:4}  {row}\n" for number, row in enumerate(ROWS, 98)), 0),
    "numbers of grep": ("".join(f"{number}:{row}\n" for number, row in enumerate(ROWS, 98)), 0),
    "an error of several lines": (TXT.replace(":timeout", f'it "broke{TRACE}'), 2),
    "pasted": (f"My history:\n```\n{TXT}```\n", 3),
    "vectors": ("".join(f"[{row}]\n" for row in ROWS), 0),
    "a vector of vectors": ("[" + "\n ".join(f"[{row}]" for row in ROWS) + "]", 0),
    "jepsen.log": (TEST_MAP + "".join(f"10:00:01{{GMT}}\tINFO\t[w] jepsen.util: {row}\n" for row in ROWS) + TRACE, 6),
    "console": ("$ lein run test\n" + "".join(f"INFO [10:00:01] w - jepsen.print {row}\n" for row in ROWS), 1),
}


@pytest.mark.parametrize("name", FORMS)
def test_each_form_gives_the_same_history_and_counts_its_other_lines(name: str) -> None:
    text, others = FORMS[name]
    imported = read_history(text)
    assert [(op.client, op.f, op.arg, op.result, op.outcome) for op in imported.history] == [
        ("c0", "write", 3, None, "ok"), ("c1", "cas", (3, 5), None, "unknown"), ("c2", "read", None, 4, "ok"),
    ]  # fmt: skip
    assert ":invoke" in text.split("\n")[imported.history.op(2).record - 1]
    assert [annotation.f for annotation in imported.annotations] == ["start"]
    assert imported.notes == ((f"left out: {others} line{'s' * (others > 1)} without an event",) if others else ())


def test_an_early_log_may_have_other_verbs_than_those_of_etcd() -> None:
    text = "".join(f"INFO  jepsen.util - 0\t:{kind}\t:txn\t[[:append 1 2]]\n" for kind in ("invoke", "ok"))
    assert read_history(text).history.op(0).result == (("append", 1, 2),)


@pytest.mark.parametrize(
    "row", ["...", "2 :okay :read 4", "2 :ok :read", "2 :ok", "2", "2 :ok :read [4", "2 ok :read 4"]
)
def test_a_damaged_or_omitted_event_is_never_skipped(row: str) -> None:
    with pytest.raises(FormatError, match=r"^line 7: "):
        read_history("\n".join([*ROWS[:6], row]))


def test_without_calls_an_operation_begins_when_its_process_completed_the_last() -> None:
    imported = read_history("0 :ok :write [7 1]\n1 :ok :read [7 nil]\n0 :info :write [7 2]\n0 :ok :read [7 1]\n")
    write, read, unknown, last = imported.history
    assert read.call < write.ret < unknown.call < last.call
    assert (read.key, read.arg, read.result, unknown.outcome, last.result) == (7, None, None, "unknown", 1)
    assert (
        "4 operations without a call: assumed to begin when the process completed its previous operation"
        in imported.notes
    )


def events(*rows: tuple[object, str, str, object]) -> str:
    return "".join(json.dumps(dict(zip(("process", "type", "f", "value"), row, strict=True))) + "\n" for row in rows)


WRITE = events((0, "invoke", "write", 1), (0, "ok", "write", 1))
CHAOS = events(("chaos", "info", "kill", None), ("nemesis", "info", "start", None))
LEFT_OUT = "left out: 1 event of 'chaos', treated as faults and not as client operations"


@pytest.mark.parametrize("writes", [1, LARGE // len(WRITE) + 1])
def test_a_name_is_a_client_unless_it_injects_faults(writes: int) -> None:
    named = events(("reader", "invoke", "read", None), ("reader", "info", "read", None)) * 2
    imported = read_history(WRITE * writes + CHAOS + named)
    assert [(op.client, op.process) for op in imported.history.ops[-2:]] == [("reader", 1), ("reader", 2)]
    assert LEFT_OUT in imported.notes
    assert read_history(WRITE * writes + CHAOS).notes == (LEFT_OUT,)


def test_a_named_process_with_other_verbs_is_counted_and_a_misspelt_verb_is_refused() -> None:
    assert read_history(WRITE + events(("chaos", "invoke", "kill", 1)), known_verbs=["write"]).notes == (LEFT_OUT,)
    with pytest.raises(FormatError, match="did you mean write"):
        read_history(WRITE + events(("alice", "invoke", "wirte", 1)), known_verbs=["write"])


def test_a_store_gives_one_history_for_each_run(tmp_path: Path, capsys: Out) -> None:
    files = {
        "kv/1/history.edn": FORMS["vectors"][0], "kv/1/history.txt": TXT, "kv/1/results.edn": "{:valid? false}",
        "kv/1/independent/0/history.edn": FORMS["vectors"][0], "kv/2/jepsen.log": FORMS["jepsen.log"][0],
    }  # fmt: skip
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    (tmp_path / "latest").symlink_to("kv/1")
    (tmp_path / "kv/latest").symlink_to("1")
    (tmp_path / "current").symlink_to("gone")
    both = ["kv/1/history.edn", "kv/2/jepsen.log"]
    for folder, expected in (("", both), ("kv", both), ("latest", ["latest/history.edn"])):
        assert main(["check", str(tmp_path / folder), "--spec", "cas-register", "--json"]) == 1
        out, err = capsys.readouterr()
        assert ([row["file"] for row in json.loads(out)["histories"]], err) == (
            [str(tmp_path / f) for f in expected],
            "",
        )


@pytest.mark.parametrize(
    ("text", "options"),
    [
        ("0 :ok :txn [[:r 1 [5]]]", "--spec list-append --budget 10s --level read-committed"),
        ("0 :ok :read [1 5]", "--spec kv --format jepsen-txt --all --independent --initial '{\"1\": 2}'"),
        ("0 :ok :read 5", "--spec kv --memory 900 --jobs 1 --algorithm search --failed-cas mismatch --initial=-1"),
        ("0 :ok :add 1\n0 :ok :read []\n0 :ok :read [1]", "--spec set-full --linearizable"),
    ],
)
def test_the_explain_line_repeats_every_option(tmp_path: Path, capsys: Out, text: str, options: str) -> None:
    (file := tmp_path / "my [red] history.txt").write_text(text)
    assert main(["check", str(file), *shlex.split(options)]) == 1
    assert capsys.readouterr().out.endswith(f"  Explain    sim check '{file}' {options} --explain\n")


@pytest.mark.parametrize(("drained", "status"), [("[1 2]", 0), ("[2 1]", 1), ("#{2 1}", 0)])
def test_a_drained_vector_has_an_order_and_a_set_has_none(
    tmp_path: Path, capsys: Out, drained: str, status: int
) -> None:
    (file := tmp_path / "history.txt").write_text(f"0 :ok :enqueue 1\n0 :ok :enqueue 2\n0 :ok :drain {drained}\n")
    assert main(["check", str(file), "--spec", "queue"]) == status
    assert ("dequeue#2 by c0 took 2 at event 6, ahead of 1" in capsys.readouterr().out) == bool(status)


@pytest.mark.parametrize("options", [["--spec", "kafka"], ["--spec", "kafka", "--format", "jepsen-txt"]])
def test_of_a_run_of_kafka_the_text_is_read_because_it_has_the_final_polls(tmp_path: Path, options: list[str]) -> None:
    (tmp_path / "history.edn").write_text("[0 :ok :send [[:send 1 [0 5]]]]\n[0 :ok :poll [[:poll]]]\n")
    (tmp_path / "history.txt").write_text("0 :ok :send [[:send 1 [0 5]]]\n0 :ok :poll [[:poll {1 [[0 5]]}]]\n")
    assert main(["check", str(tmp_path), *options]) == 0
