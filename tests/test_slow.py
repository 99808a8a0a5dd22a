"""`make slow-tests` leaves the costliest tests to continuous integration."""

from tests.slow import slow_lines


def test_the_cheapest_tests_that_fit_the_share_stay():
    assert [*slow_lines({"a.py::cheap": 4, "a.py::fair": 5, "a.py::dear": 6, "b.py::dearest": 85})] == [
        "a.py::dear",
        "b.py::dearest",
    ]


def test_a_function_is_one_line_only_if_all_its_cases_are_slow():
    cpu_s = {"a.py::some[1]": 1, "a.py::some[2]": 30, "a.py::all[1]": 30, "a.py::all[2]": 39}
    assert [*slow_lines(cpu_s)] == ["a.py::all", "a.py::some[2]"]
