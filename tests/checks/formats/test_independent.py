"""Keys inside of values, as Jepsen's tests of many objects print them, are found without being asked for."""

import pytest

from sim.checks.formats import Imported, read_history


def read(*operations: str, independent: bool = False) -> Imported:
    """Each operation is `f value-at-call value-at-end`; one client does them in turn."""
    lines = []
    for operation in operations:
        f, called, ended = operation.split("|")
        lines.append(f"{{:process 0, :type :invoke, :f :{f}, :value {called}}}")
        lines.append(f"{{:process 0, :type :ok, :f :{f}, :value {ended}}}")
    return read_history("\n".join(lines), independent=independent)


def told(found: Imported) -> list[tuple[object, ...]]:
    return [(op.f, op.key, op.arg, op.result) for op in found.history.ops]


def test_pairs_are_keys_and_values_where_a_read_is_called_with_a_key_alone() -> None:
    found = read("write|[7 1]|[7 1]", "read|[7 nil]|[7 1]", "read|[8 nil]|[8 nil]", "cas|[7 [1 2]]|[7 [1 2]]")
    assert told(found) == [
        ("write", 7, 1, None), ("read", 7, None, 1), ("read", 8, None, None), ("cas", 7, (1, 2), True),
    ]  # fmt: skip
    assert found.notes == ("every value is a pair [key value]: read as 2 independent keys",)


def test_values_that_are_pairs_themselves_stay_behind_their_keys() -> None:
    found = read("write|[7 [7 1]]|[7 [7 1]]", "read|[7 nil]|[7 [7 1]]")
    assert told(found) == [("write", 7, (7, 1), None), ("read", 7, None, (7, 1))]


@pytest.mark.parametrize(
    "operations",
    [
        ("write|[7 1]|[7 1]", "read|nil|[7 1]"),
        ("cas|[1 2]|[1 2]", "write|[7 1]|[7 1]"),
        ("txn|[[:r 1 nil] [:r 2 nil]]|[[:r 1 nil] [:r 2 nil]]",),
        ("read|[7 nil]|[8 1]",),
    ],
)
def test_other_pairs_are_values(operations: tuple[str, ...]) -> None:
    found = read(*operations)
    assert {op.key for op in found.history} == {None}
    assert found.notes == ()


def test_pairs_that_no_call_explains_are_values_and_the_option_is_named() -> None:
    found = read("write|[7 1]|[7 1]")
    assert told(found) == [("write", None, (7, 1), None)]
    assert found.notes == ("every value is a pair, which is read as one value; --independent reads it as [key value]",)
    asked = read("write|[7 1]|[7 1]", independent=True)
    assert (told(asked), asked.notes) == ([("write", 7, 1, None)], ())
