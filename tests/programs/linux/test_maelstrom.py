"""Programs that speak Maelstrom's protocol run as nodes, through `sim maelstrom test` and in scenarios."""

# mypy: allow-untyped-defs, allow-untyped-calls, no-check-untyped-defs

import json
import shutil
from pathlib import Path

import pytest

from sim import load, run
from sim.cli import main
from tests.programs.linux.running import needs_linux

pytestmark = needs_linux

SCENARIOS = Path(__file__).parents[3] / "scenarios" / "maelstrom"
SHORT = "--time-limit 2 --rate 40"
INIT_OK = """read line; echo '{"src":"n0","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}'\n"""


@pytest.fixture
def maelstrom(tmp_path, monkeypatch, capsys):
    """Run the command beside the example nodes. `script` becomes the program `node`."""
    for program in SCENARIOS.glob("*.py"):
        shutil.copy(program, tmp_path)
    monkeypatch.chdir(tmp_path)

    def call(options, script=""):
        Path("node").write_text(f"#!/bin/sh\n{script}\n")
        Path("node").chmod(0o755)
        status = main(["maelstrom", "test", "--json", *options.split()])
        return status, json.loads(capsys.readouterr().out)

    return call


def failures(result):
    return {check["name"]: check["detail"] for check in result["checks"] if check["verdict"] == "fail"}


@pytest.mark.parametrize(
    ("workload", "check"),
    [
        ("echo", None),
        ("unique-ids", "unique-ids"),
        ("broadcast", "set-full"),
        ("g-set", "set-full"),
        ("g-counter", "workload"),
        ("pn-counter", "workload"),
        ("kafka", "kafka"),
        ("lin-kv", "linearizable"),
        ("txn-list-append", "transactions"),
        ("txn-rw-register", "transactions"),
    ],
)
def test_a_workload_passes_nodes_that_share_their_state_and_fails_those_that_do_not(maelstrom, workload, check):
    options = f"-w {workload} --bin store.py --node-count 2 --concurrency 2n {SHORT}"
    status, result = maelstrom(f"{options} -- lin-kv")
    assert status == 0, result
    if check:
        status, result = maelstrom(options)
        assert (status, list(failures(result))) == (1, [check])
        load(f"runs/maelstrom-{workload}-store/scenario.yaml", (f"expect={{violates: {check}}}",))  # as `shrink` does


@pytest.mark.parametrize("file", sorted(SCENARIOS.glob("*.yaml")), ids=lambda file: file.stem)
def test_a_shipped_scenario_ends_as_it_expects(file):
    result = run(file)
    assert result.as_expected
    assert not [note for note in result.notes if "never acted" in note]


def test_gossip_survives_every_fault_that_keeps_memory_and_its_saved_scenario_repeats_the_run(maelstrom):
    faults = "--nemesis partition,pause,loss,duplicate,reorder,clock --latency 20 --latency-dist exponential"
    status, result = maelstrom(f"-w broadcast --bin gossip.py --node-count 3 {SHORT} {faults}")
    again = run("runs/maelstrom-broadcast-gossip/scenario.yaml")
    assert (status, result["fingerprint"]) == (0, again.fingerprint)
    assert {fault.kind for fault in again.fired} == {"partition", "pause", "link", "clock"}
    assert [line for _, node, line in again.printed if node == "n2"] == ["n2 starts"]


def test_a_partition_loses_what_is_gossiped_once(maelstrom):
    status, result = maelstrom(f"-w broadcast --bin gossip.py --node-count 2 {SHORT} --nemesis partition -- --once")
    assert status == 1
    assert "missed the lost element" in failures(result)["set-full"]


def test_the_figures_are_those_of_a_line_of_three_nodes(maelstrom):
    _, result = maelstrom(f"-w broadcast --bin gossip.py --node-count 3 --topology line --latency 100 {SHORT}")
    again = run("runs/maelstrom-broadcast-gossip/scenario.yaml", checks_enabled=False)
    broadcasts, notes = sum(op.f == "broadcast" for op in again.history), dict(n.split(": ") for n in result["notes"])
    # Each value crosses two links and is confirmed, and a few are repeated while they are on their way.
    assert 4 <= float(notes["messages per operation"].split()[0]) * len(again.history) / broadcasts < 5
    assert 150 < int(notes["stable latencies"].rpartition(" ")[2].removesuffix("ms")) <= 200


def test_a_killed_node_gets_its_setup_again_and_requests_fail_meanwhile(maelstrom):
    options = f"-w broadcast --bin store.py --node-count 1 {SHORT} --nemesis kill --nemesis-interval 0.5"
    status, result = maelstrom(f"{options} --availability total -- lin-kv")
    assert (status, list(failures(result))) == (1, ["availability"])
    assert [check["verdict"] for check in result["checks"] if check["name"] == "set-full"] == ["pass"]


def test_a_paused_node_reads_later_what_arrived_meanwhile(maelstrom):
    options = f"-w echo --bin store.py --node-count 1 {SHORT} --nemesis pause --nemesis-interval 1"
    assert maelstrom(f"{options} --availability total")[0] == 0


def test_a_request_waits_for_the_setup_of_its_receiver_but_not_for_ever(maelstrom):
    ping = """echo '{"src":"n0","dest":"n0","body":{"type":"ping","in_reply_to":null}}'"""
    options = "-w echo --bin node --node-count 1 --time-limit 1 --log-net-recv"
    for script, wait_ms in ((f"{ping}; sleep 0.2; {INIT_OK}", 200), (f"read init; {ping}; {INIT_OK}", 1000)):
        maelstrom(options, f"{script}sleep 99")
        printed = run("runs/maelstrom-echo-node/scenario.yaml").printed
        assert [round(t_ns, -8) // 10**6 for t_ns, _, line in printed if "ping" in line] == [wait_ms]


def test_a_byzantine_node_changes_a_field_of_json():
    faults = "faults=[{at: 1s, byzantine: {nodes: n0, mutate: {field: messages, chance: 100%, limit: 1000}}}]"
    history = run(load(SCENARIOS / "gossip.yaml", (faults,))).history
    wrong = {op.client for op in history if op.f == "read" and len(set(op.result or ())) < len(op.result or ())}
    assert wrong == {"c1"}


def test_a_run_that_ends_before_the_final_reads_is_unknown():
    result = run(load(SCENARIOS / "gossip.yaml", ("duration=3.5s", "settle=0s", "systems.cluster.nodes=2")))
    assert (result.verdict, result.checks[0].check) == ("unknown", "set-full")


@pytest.mark.parametrize(
    ("script", "sentence"),
    [
        ("echo hello; sleep 99", "printed 'hello', which is not JSON"),
        ("echo '{\"src\": 1}'; sleep 99", "which is no message with src, dest and body"),
        ("echo starting >&2; sleep 99", "did not answer init within 10s; its log says: starting"),
        ("printf '{}'; sleep 99", "it printed '{}' without a newline"),
        ("echo oops >&2; exit 3", "exited with status 3; its log says: oops"),
        (INIT_OK.replace("init_ok", "error") + "sleep 99", "expected init_ok"),
        (INIT_OK.replace(":1}", ":1.0}") + "sleep 99", ":1.0}}', expected one with dest c0 and in_reply_to 1"),
        (INIT_OK.replace("c0", "c1") + "sleep 99", """its last message was '{"src":"n0","dest":"c1","""),
        (INIT_OK.replace(":1}", f':1,"a":{"[" * 65}{"]" * 65}}}') + "sleep 99", "nested deeper than the limit of 64"),
        (INIT_OK.replace('"n0"', '""') + "sleep 99", "there is no node ''"),
    ],
)
def test_a_node_that_never_works_ends_the_run_with_its_output(maelstrom, script, sentence):
    status, result = maelstrom("-w echo --bin node --node-count 1 --time-limit 1", script)
    assert status == 3
    assert sentence in result["error"]


@pytest.mark.parametrize(
    ("reply", "check", "sentence"),
    [
        ("echo debug", "protocol", "n0 printed 'debug', which is not JSON"),
        ("exit 0", "protocol", "n0 exited with status 0"),
        ('"type":"echo_ok","echo":"other"', "workload", "got back 'other'"),
        ('"type":"echo_ok"', "availability", "expected the key 'echo'"),
        ('"type":"echo_ok","echo":1,"more":1', "availability", "allows no key 'more'"),
    ],
)
def test_a_node_that_breaks_the_protocol_later_fails(maelstrom, reply, check, sentence):
    action = answer(reply) if reply.startswith('"') else reply
    status, result = maelstrom(f"-w echo --bin node --node-count 1 {SHORT}", f"{INIT_OK}read line; {action}; sleep 99")
    assert status == 1
    assert sentence in failures(result)[check]


@pytest.mark.parametrize(
    ("code", "outcome"), [(11, "fail"), (30, "fail"), (0, "unknown"), (13, "unknown"), (1000, "unknown")]
)
def test_only_a_definite_error_fails_an_operation(maelstrom, code, outcome):
    error = answer(f'"type":"error","code":{code}')
    maelstrom(f"-w echo --bin node --node-count 1 {SHORT}", f"{INIT_OK}read line; {error}; sleep 99")
    assert run("runs/maelstrom-echo-node/scenario.yaml").history.ops[0].outcome == outcome


def test_a_register_that_holds_what_nobody_wrote_fails_without_advice_for_another_command(maelstrom):
    Path("store.py").write_text(Path("store.py").read_text().replace("state.get(str(key))", "state.get(str(key), '')"))
    status, result = maelstrom(f"-w txn-rw-register --bin store.py lin-kv -n a {SHORT}")
    assert status == 1
    assert "as '', which nobody wrote" in failures(result)["transactions"]
    assert "--initial" not in str(result)


def test_the_deepest_value_and_the_engines_own_types_pass_through_an_explanation(maelstrom, capsys):
    reply = answer(f""""type":"echo_ok","echo":{'{"a":' * 64}1{"}" * 64}""")
    odd = "".join(f"""echo '{{"src":"n0","dest":"c1","body":{{"type":"{kind}"}}}}'; """ for kind in ("Ask", "Answer"))
    status, _ = maelstrom(f"-w echo --bin node --node-count 1 {SHORT}", f"{INIT_OK}read line; {odd}{reply}; sleep 99")
    assert status == 1
    assert main(["explain", "runs/maelstrom-echo-node/scenario.yaml", "--executor", "serial"]) == 0
    assert "c1 calls echo#0 Please echo" in capsys.readouterr().out


def answer(fields):
    return f"""echo '{{"src":"n0","dest":"c1","body":{{"in_reply_to":1,{fields}}}}}'"""


@pytest.mark.parametrize(
    ("options", "sentence"),
    [
        ("--bin missing", "there is no file 'missing'"),
        ("--bin node --nemesis partiton", "did you mean 'partition'?"),
        ("--bin node --rate nan", "expected a number"),
        ("--bin node --concurrency n", "expected a whole number"),
        ("--bin node --availability 2", "from 0 to 1"),
    ],
)
def test_a_bad_option_gets_one_sentence(maelstrom, options, sentence):
    status, result = maelstrom(options)
    assert status == 4
    assert sentence in result["error"]


def test_an_assertion_of_a_node_is_judged(maelstrom):
    line = json.dumps({"antithesis_assert": {"assert_type": "always", "message": "m", "hit": True, "condition": False}})
    script = f"{INIT_OK}echo '{line}' > $ANTITHESIS_SDK_LOCAL_OUTPUT; sleep 99"
    _, result = maelstrom("-w echo --bin node --node-count 1 --time-limit 1", script)
    assert "'m' fails on n0" in failures(result)["assertions"]
