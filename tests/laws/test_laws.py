"""The engine keeps its own laws: random programs do on it what they do on a small plain model of it."""

import runpy
from pathlib import Path

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from sim.world.disk.profiles import PROFILES
from tests.laws.engine import Observed, observe
from tests.laws.laws import Verdict, judge, report
from tests.laws.program import Program
from tests.laws.programs import programs


@settings(max_examples=80, deadline=None, derandomize=True, database=None, suppress_health_check=list(HealthCheck))
@given(programs(), st.integers(0, 3))
def test_programs_do_on_the_engine_what_the_model_allows(program: Program, seed: int) -> None:
    verdict = judge(program, observe(program, seed))
    wrong = verdict.wrong if verdict.is_decided else ""
    assert not wrong, "run this script to see it:\n" + report(program, seed, wrong)


HELLO = Program(
    """\
class N1(Base):
    def begin(self):
        self.send("n2", Note(7))


class N2(Base):
    pass


class N3(Base):
    pass
""",
    {
        "duration": "200ms",
        "settle": "100ms",
        "network": {"latency": "5ms"},
        "machines": {"restart": "200ms"},
        "faults": [],
    },
)


@pytest.mark.parametrize(
    ("change", "said"),
    [
        (lambda seen: seen[:-1], "expected 5 ms n2 'note 7'; it told nothing then"),
        (lambda seen: [*seen, (6_000_000, "n2", "note 7")], "not allowed: 6 ms n2 'note 7'"),
        (lambda seen: [*seen[:-1], (4_000_000, "n2", "note 7")], "expected 5 ms n2 'note 7'; it told 4 ms n2 'note 7'"),
    ],
)
def test_what_the_model_does_not_allow_is_told(change, said) -> None:
    seen = observe(HELLO, 1)
    assert judge(HELLO, seen) == Verdict()
    assert judge(HELLO, Observed(change(seen.seen), seen.delivered)) == Verdict(said)


def test_a_failing_program_is_printed_as_a_script_that_runs(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setitem(PROFILES, "nvme-plp", PROFILES["nvme-plp"])  # the script changes it
    script = tmp_path / "program.py"
    script.write_text(HELLO.script(1))
    runpy.run_path(str(script), run_name="__main__")
    assert capsys.readouterr().out.splitlines()[-1] == "5 ms n2: note 7"
