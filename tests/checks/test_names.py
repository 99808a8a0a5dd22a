"""The names by which `expect` and `--check` mean a verdict."""

from sim import Verdict


def test_a_check_is_named_with_or_without_its_system_and_its_landmark():
    verdict = Verdict("kv/eventually led", "fail", "")
    assert all(map(verdict.is_of, ("eventually", "kv/eventually", "eventually led", "kv/eventually led")))
    assert not any(map(verdict.is_of, ("led", "db/eventually", "eventually lost")))
