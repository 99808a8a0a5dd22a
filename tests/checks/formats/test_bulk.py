"""Large files are read in blocks: with the same result as event by event, whatever is in them."""

import re
from collections.abc import Iterator
from unittest.mock import Mock

import pytest
from hypothesis import given
from hypothesis import strategies as st

from benchmarks.histories.history_files import MAKERS, lines
from sim.checks.formats import FormatError, jepsen, read_history, write_history
from sim.checks.formats.entries import FileEvent
from sim.checks.formats.fast import blocks
from sim.checks.formats.fast.blocks import NeedsSlowPath
from sim.checks.formats.fast.bulk import PARSERS, read_in_bulk
from sim.checks.formats.fast.edn_columns import read_edn_columns
from sim.checks.formats.notes import FailedCas
from sim.checks.formats.pairing import ReadOptions
from sim.checks.history import History
from sim.checks.values import strict_key
from sim.world.streams import Stream
from tests.checks.formats.strategies import Said, histories, values
from tests.checks.formats.test_fuzz import mutated

JEPSEN = """{:type :invoke, :f :transfer, :value {:from 6, :to 0, :amount 3}, :process 1, :time 10, :index 0}
{:type :info, :f :start, :value nil, :process :nemesis, :time 11, :index 1}
{:type :invoke, :f :read, :value nil, :process 2, :time 12, :index 2}
{:type :fail, :f :transfer, :value {:from 6, :to 0, :amount 3}, :process 1, :time 13, :index 3, :error [:no "money"]}
{:type :ok, :f :read, :value {0 3, 6 1, 10 0}, :process 2, :time 14, :index 4}
{:type :invoke, :f :read, :value #{3 4}, :process 2, :time 14, :index 5}
{:type :ok, :f :read, :value #{1}, :process 2, :time 14, :index 7}
"""
PAIRS = """#jepsen.history.Op{:index 0, :time 1, :type :invoke, :process 0, :f :read, :value [3 nil]}
#jepsen.history.Op{:index 1, :time 2, :type :invoke, :process 1, :f :cas, :value [3 [1 2]]}
#jepsen.history.Op{:index 2, :time 3, :type :ok, :process 0, :f :read, :value [3 nil]}
#jepsen.history.Op{:index 3, :time 4, :type :fail, :process 1, :f :cas, :value [3 [1 2]]}
#jepsen.history.Op{:index 4, :time 5, :type :invoke, :process 0, :f :write, :value [4 2]}
#jepsen.history.Op{:index 5, :time 6, :type :info, :process 0, :f :write, :value [4 2], :error :timeout}
"""
TRANSACTIONS = """{:process 0, :type :invoke, :f :txn, :value [[:append :a 1]]}
{:process 1, :type :invoke, :f :txn, :value [[:r :a nil] [:append 2 1]]}
{:process 0, :type :ok, :f :txn, :value [[:append :a 1]]}
{:process 1, :type :ok, :f :txn, :value [[:r :a [1]] [:append 2 1]]}
{:process 0, :type :invoke, :f :txn, :value [[:w :b 2]]}
{:process 0, :type :fail, :f :txn, :value nil, :error :conflict}
{:process 1, :type :invoke, :f :txn, :value [[:r :b nil]]}
"""
LAYOUTS = """{:type :invoke, :f :read, :process 6, :time 1, :index 0}
{:type :invoke, :f :transfer, :value {:from 1, :to 0, :amount 2}, :process 4, :time 2, :index 1}
{:type :ok, :f :read, :process 6, :time 3, :value {0 5, 1 5}, :index 2}
{:type :invoke, :f :read, :process 6, :time 4, :index 3}
{:type :info, :f :transfer, :value {:from 1, :to 0, :amount 2}, :node "n1", :process 4, :time 5, :index 4}
{:type :ok, :f :read, :process 6, :time 6, :value {0 7, 1 3}, :error [:slow {:by 3, :at 1}], :index 5}
{:type :invoke, :f :read, :process 6, :time 7, :index 6}
{:type :ok, :f :read, :process 6, :time 8, :value {0 7, 1 3}, :index 7}
"""
EDN = (JEPSEN, PAIRS, TRANSACTIONS, LAYOUTS)

ORDINARY = (*EDN, *(write_history(read_history(text).history, "json") for text in EDN))


def told(text: str, name: str, rules: ReadOptions) -> tuple[object, ...] | None:
    """All that the quick way says of a text; None if it does not take it."""
    try:
        history, annotations, counts = read_in_bulk(text, name, rules)
    except (NeedsSlowPath, FormatError):
        return None
    return rows_of(history), annotations, counts.notes(rules.failed_cas), list(history.keys)


def rows_of(history: History) -> list[object]:
    return [(op, strict_key(op.key), strict_key(op.arg), strict_key(op.result)) for op in history]


def agrees(text: str, name: str, *, independent: bool = False, failed_cas: FailedCas = "drop") -> bool:
    """Whether the quick way took the text, and then said the same as the other."""
    quick = told(text, name, ReadOptions(independent, failed_cas))
    if quick is None:
        return False
    one = read_history(text, name, independent=independent, failed_cas=failed_cas)
    assert quick == (rows_of(one.history), one.annotations, one.notes, list(one.history.keys))
    return True


@pytest.mark.parametrize("text", EDN)
def test_files_as_jepsen_writes_them_are_taken(text: str) -> None:
    assert agrees(text, "jepsen")
    assert agrees(write_history(read_history(text).history, "json"), "json")


@pytest.mark.parametrize("step", ["[:r :b [1]]", "[:read :a [1]]", "[:r :a]", "[:append :a nil]", "1", ""])
def test_a_step_that_differs_from_its_call_goes_to_the_general_reader(step: str) -> None:
    assert told(TRANSACTIONS.replace("[:r :a [1]]", step), "jepsen", ReadOptions()) is None


def test_each_layout_needs_the_general_parser_only_once(monkeypatch: pytest.MonkeyPatch) -> None:
    parsed: list[str] = []
    read = jepsen.read

    def counted(text: str) -> Iterator[FileEvent]:
        parsed.append(text)
        return read(text)

    monkeypatch.setattr(jepsen, "read", counted)
    events = read_edn_columns(re.sub(r", :index \d", "", LAYOUTS) * 20)
    assert events.column("time").tolist() == list(range(1, 9)) * 20
    assert len(parsed) == 5


def test_fields_that_differ_in_every_line_add_no_layouts(monkeypatch: pytest.MonkeyPatch) -> None:
    line = '{{:process {0}, :type :invoke, :f :read, :node "db-0{0}", :id "{1:x}", :error {{:at #{{:a}}, :n {1}}}}}\n'
    text = "".join(line.format(process, 7**process) for process in range(10, 60))
    assert agrees(text, "jepsen")
    parse = Mock(wraps=jepsen.read)
    monkeypatch.setattr(jepsen, "read", parse)
    read_edn_columns(text)
    assert parse.call_count == 1


def test_times_of_different_processes_may_decrease_if_indices_confirm_the_order() -> None:
    crossed = LAYOUTS.replace(":time 2", ":time 0")
    assert agrees(crossed, "jepsen")
    assert told(re.sub(r", :index \d", "", crossed), "jepsen", ReadOptions()) is None
    assert told(LAYOUTS.replace(":time 4", ":time 2"), "jepsen", ReadOptions()) is None


def test_a_verb_that_only_a_template_has_does_not_change_the_history() -> None:
    text = "{:process 0, :type :invoke, :f :txn, :value [1 nil] :sim/f :read}"
    assert told(text, "jepsen", ReadOptions()) is None or agrees(text, "jepsen")


def test_options_are_kept() -> None:
    assert agrees(PAIRS, "jepsen", independent=True, failed_cas="mismatch")


@pytest.mark.parametrize("seed", range(2))
def test_of_a_damaged_file_it_takes_nothing_that_would_be_refused(seed: int) -> None:
    stream, taken = Stream(seed, "bulk"), 0
    for _ in range(400):
        text = mutated(stream.choice(ORDINARY), stream)
        taken += any(agrees(text, name) for name in PARSERS if text.strip())
    assert taken > 5


def operation(f: str) -> st.SearchStrategy[Said]:
    pair = st.tuples(values, values)
    return st.tuples(pair, st.booleans() if f == "cas" else values, st.none())


@given(histories(operation, st.sampled_from(["cas", "write", "read", "transfer"])), st.sampled_from(list(PARSERS)))
def test_any_history_is_read_alike(history: History, name: str) -> None:
    if len(history):
        agrees(write_history(history, name), name)


@pytest.mark.parametrize("name", MAKERS)
def test_files_of_many_blocks_are_taken(name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(blocks, "_CHUNK", 1_000)
    history = MAKERS[name](200)
    as_json, as_edn = map("".join, zip(*lines(history), strict=True))
    assert agrees(as_json, "json")
    assert agrees(as_edn, "jepsen")
    assert [(op.arg, op.result) for op in read_history(as_json).history] == [(op.arg, op.result) for op in history]


def test_the_nemesis_brings_no_key() -> None:
    assert agrees(PAIRS + '{:type :info, :process :nemesis, :f :start, :value [:isolated "n1"]}\n', "jepsen")


def test_short_cuts_for_edn_values_agree_with_the_parser() -> None:
    words = (
        "1",
        "-2",
        "-0",
        "01",
        "1.0",
        "true",
        "nil",
        '"vanilla"',
        '"a b"',
        '"a"',
        "[1 2]",
        "[true 2]",
        "]",
        *(":a", ":anil", ":a:b", ":1", '":a"', '"a:b"', "[[:r 1 [2]]]", "18446744073709551617"),
        "-",
        "",
    )
    stream, taken = Stream(1, "values"), 0
    for _ in range(500):
        inner = stream.choice((" ", " ", ", ", "")).join(stream.choice(words) for _ in range(stream.choice((1, 2, 4))))
        value = stream.choice(("%s", "[%s]", "{%s}", "#{%s}")) % inner
        taken += agrees(JEPSEN.replace("#{1}", value), "jepsen")
    assert taken > 100


@pytest.mark.parametrize("value", ["[3\nnil]", "[3 nil] ; comment", "1] ;", "1] #_[2", f"#{jepsen.TUPLE_TAG} [3 nil]"])
def test_values_that_reach_beyond_their_field_go_to_the_general_reader(value: str) -> None:
    first, rest = PAIRS.split("\n", 1)
    assert told(first + "\n" + rest.replace("[3 nil]", value), "jepsen", ReadOptions()) is None


def test_a_number_with_a_leading_zero_is_not_taken_for_a_decimal() -> None:
    text = PAIRS.replace(":time 6", ":time 010")
    assert told(text, "jepsen", ReadOptions()) is None or agrees(text, "jepsen")


@pytest.mark.parametrize(
    "field",
    [
        ':node "n1"', ":error [:negative 3 -20]", ":error {:value 3, :time 9}", ':error ":value 7, :time 99"',
        ':error "at 12:05"', ":error 1/2", ":error #{1 2}", ":error 0x1f", f":id {10**30}", ":time2 44", ':error "é"',
    ],
)  # fmt: skip
@pytest.mark.parametrize("before", [":process 6, :time 3", ":index 2"])
def test_digits_and_field_names_inside_other_fields_are_not_mistaken(field: str, before: str) -> None:
    assert agrees(LAYOUTS.replace(before, f"{field}, {before}"), "jepsen")


@pytest.mark.parametrize(
    "field",
    [
        ":error 1/0",
        ":error #{2 2}",
        ":error 07",
        r':error "\ud800"',
        ":a1 1, :a1 2",
        ":error {:a 0, 2 0, 2.0 0}",
        ":error 1e9999999999999999999M",
    ],
)
def test_a_field_whose_digits_make_it_invalid_is_refused(field: str) -> None:
    assert told(LAYOUTS.replace(":index 2", f":index 2, {field}"), "jepsen", ReadOptions()) is None


@pytest.mark.parametrize("time", [str(10**18 - 1), str(2**62 - 1), "8N", "8.0", '"8"', "+8"])
def test_a_time_is_read_in_any_notation(time: str) -> None:
    assert agrees(LAYOUTS.replace(":time 8", f":time {time}"), "jepsen")


def test_a_verb_keeps_its_digits() -> None:
    assert agrees(LAYOUTS.replace(":read", ":read2"), "jepsen")


@pytest.mark.parametrize("value", ["[3 {:a 1, :b {:c 2}}]", '"a, :b }"', "[1, 2]", "[:a, :b]", '{:a "}"}', r"\}"])
def test_a_value_may_hold_what_ends_a_field(value: str) -> None:
    assert agrees(LAYOUTS.replace("{0 5, 1 5}", value), "jepsen")


@pytest.mark.parametrize(
    ("name", "value"),
    [
        *(("jepsen", value) for value in ('[["b" 1] [2 -3]]', "{10 1, 9 2}", "[[1 2] [3]]", "[[1 2] [3 [4]]]", "{}")),
        *(("json", value) for value in ('[["b", 1], [2, -3]]', '[["b",1],["a",2]]', '{"10": 1, "9": 2, "1": 0}')),
        *(("json", value) for value in ('{"b":1,"a":2}', '{"a": 1, "a": 2}', '[["a", true], ["b", 1]]', "[[1, 2.0]]")),
    ],
)
def test_lists_of_pairs_are_read_as_the_general_reader_reads_them(name: str, value: str) -> None:
    edn = "{:process 0, :type :invoke, :f :read}\n{:process 0, :type :ok, :f :read, :value VALUE}\n"
    text = edn.replace("VALUE", '"VALUE"')
    text = edn if name == "jepsen" else write_history(read_history(text).history, "json").replace('"VALUE"', "VALUE")
    assert agrees(text.replace("VALUE", value), name)


def test_a_map_that_names_an_account_twice_is_refused() -> None:
    assert told(LAYOUTS.replace("{0 5, 1 5}", "{0 5, 0 5}"), "jepsen", ReadOptions()) is None


def test_a_chunk_may_hold_only_the_nemesis(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(blocks, "_CHUNK", 1)
    untimed = re.sub(r", :time \d+", "", JEPSEN)
    nemesis = '{"process": "nemesis", "type": "info", "f": "start", "value": {"n1": ["n2"]}}\n'
    assert agrees(untimed, "jepsen")
    assert agrees(nemesis + '{"process": 0, "type": "invoke", "f": "read"}\n' + nemesis, "json")
