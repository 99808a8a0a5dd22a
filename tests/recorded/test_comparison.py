"""The comparison hides what varies without faults, accepts what a correct recovery leaves, and nothing else."""

import pytest

from sim.recorded.effects import PartnerEffect
from tests.recorded.judging import assess, baseline_of, damage_in, state

LAMP = {"item": "lamp"}


def kind_of(baseline, found, *, is_acknowledged=True):
    damage = damage_in(baseline, found, is_acknowledged=is_acknowledged)
    return damage and damage.kind


def shop(orders, parcels, balance, *, run=0, log=0):
    return state(
        orders=[{"id": n, "item": "book", "secret": f"{run}", "attempts": 1} for n in range(orders)],
        parcels=[{"state": "sent"}] * parcels,
        accounts=[{"balance": balance}],
        log=[{"line": "x"}] * log,
        errors=[],
    )


def shop_baseline(**options):
    """Two orders that no read shows. The log also grows while the system is idle."""
    runs = [[shop(n, n, 100 - 10 * n, run=run, log=n + run) for n in range(3)] for run in (1, 2)]
    return baseline_of(*runs, **options)


@pytest.mark.parametrize(
    ("found", "is_acknowledged", "expected"),
    [
        ((2, 2, 80), True, None),
        ((2, 2, 80), False, None),
        ((1, 1, 90), False, None),
        ((1, 1, 90), True, ("lost", 2)),
        ((0, 0, 100), False, ("lost", 1)),
        ((2, 1, 80), False, ("half-done", 2)),
        ((2, 2, 90), True, ("half-done", 2)),
        ((2, 3, 80), True, ("doubled", 2)),
        ((2, 2, 70), True, ("doubled", 2)),
    ],
)
def test_a_write_that_no_read_sees_leaves_all_or_nothing_in_the_tables(found, is_acknowledged, expected):
    damage = damage_in(shop_baseline(), shop(*found), is_acknowledged=is_acknowledged)
    assert (damage and damage[:2]) == expected


def test_logs_errors_random_values_skipped_ids_and_retry_counts_are_no_difference():
    found = shop(2, 2, 80, run=9, log=50)
    found.contents.tables["db.errors"] = [{"text": "timeout"}]
    found.contents.tables["db.orders"][1] |= {"id": "33", "attempts": "2"}
    assessment, _ = assess(shop_baseline(), found, is_acknowledged=True)
    assert assessment.match is assessment.after
    assert list(assessment.after.matcher.accepted) == ["db.orders.attempts"]
    assert list(map(str, shop_baseline().variation.varying)) == ["db.log"]


def test_a_changed_value_is_shown_by_its_column_and_can_be_ignored():
    found = shop(2, 2, 80)
    found.contents.tables["db.parcels"] = [{"state": "sent"}, {"state": "new"}]
    damage = damage_in(shop_baseline(), found, is_acknowledged=True)
    assert ("  state=new instead of sent" in damage.lines, damage.places) == (True, ("parcels.state",))
    ignoring = shop_baseline(ignore=["parcels.state", "absent"])
    assert (kind_of(ignoring, found), ignoring.unmatched) == (None, ["absent"])


def test_a_table_that_depends_on_the_pace_is_not_compared():
    assert "db.parcels" in map(str, shop_baseline(brisk=shop(2, 1, 80)).variation.varying)


def test_a_time_that_is_missing_is_a_difference_although_its_value_is_none():
    def paid(at, locked_at=None):
        return state(orders=[{"paid_at": at, "locked_at": locked_at}])

    baseline = baseline_of(*([paid(None), paid(f"2027-01-01 00:00:0{run}")] for run in (1, 2)))
    assert kind_of(baseline, paid("2027-05-05 05:05:05", "2027-05-05 05:05:05")) is None
    assert kind_of(baseline, paid(None)) == "lost"


@pytest.mark.parametrize(
    ("before", "after", "other_run", "wrong"),
    [
        pytest.param({"version": 1}, {"version": 2}, None, {"version": 1}, id="a column called version"),
        pytest.param({"version": 1}, {"version": 2}, None, {"version": 3}, id="a version that is the data"),
        pytest.param({"locked": 0}, {"locked": 1}, None, {"locked": 0}, id="a column called like a lock"),
        pytest.param({"owner_id": 1}, {"owner_id": 2}, None, {"owner_id": 3}, id="a foreign key"),
        pytest.param(
            {"doc": '{"n": 1, "at": "2027-01-01T09:00:01"}'},
            {"doc": '{"n": 2, "at": "2027-01-01T09:00:02"}'},
            {"doc": '{"n": 2, "at": "2027-01-01T09:00:09"}'},
            {"doc": '{"n": 5, "at": "2027-01-01T09:00:02"}'},
            id="JSON with a time",
        ),
        pytest.param(
            {"text": ""},
            {"text": "receipt k3Fz for 5 euros"},
            {"text": "receipt QmPx for 5 euros"},
            {"text": "receipt aaaa for 7 euros"},
            id="a sentence with a random word",
        ),
    ],
)
def test_no_column_is_dropped_for_its_name_or_for_one_varying_part(before, after, other_run, wrong):
    def with_row(row, entries):
        return state(things=[row], history=[{"what": "x"}] * entries, owners=[{"id": n} for n in (1, 2, 3)])

    baseline = baseline_of(*([with_row(before, 0), with_row(row, 1)] for row in (after, other_run or after)))
    assert kind_of(baseline, with_row(other_run or after, 1)) is None
    assert kind_of(baseline, with_row(wrong, 1)) is not None


def test_a_restart_may_change_only_what_no_request_has_written():
    def settings(signup, starts):
        return state(settings=[{"signup": signup}], server=[{"starts": starts, "name": signup}])

    baseline = baseline_of([settings("open", 1), settings("closed", 1)], restarted=settings("open", 2))
    assert kind_of(baseline, settings("closed", 2)) is None
    assert kind_of(baseline, settings("open", 2)) == "lost"


def test_a_request_that_fails_may_leave_the_time_of_the_last_login():
    def logged_in(at, *orders):
        return state(users=[{"last_login_at": at}], orders=list(orders))

    baseline = baseline_of([logged_in(None), logged_in("2027-01-01 09:00", LAMP)])
    assert kind_of(baseline, logged_in("2027-01-01 09:05"), is_acknowledged=False) is None


def test_a_repeated_put_may_raise_a_revision():
    states = [state({"text": text, "version": version}) for text, version in (("a", 1), ("b", 2))]
    assert kind_of(baseline_of(states, method="PUT"), state({"text": "b", "version": 3})) is None


def orders_state(visible, *rows, **tables):
    return state([{"id": number, "item": "lamp"} for number in visible], orders=list(rows), **tables)


def test_rows_that_no_read_shows_are_harmless_unless_the_request_appears_done_without_them():
    whole = orders_state([1], {"id": 1, **LAMP}, topics=[{"name": "a"}])
    baseline = baseline_of([orders_state([], topics=[]), whole])
    assessment, _ = assess(baseline, orders_state([], topics=[{"name": "a"}]), is_acknowledged=False)
    assert (assessment.match is assessment.before, len(assessment.before.leftovers)) == (True, 1)
    assert kind_of(baseline, orders_state([1], {"id": 1, **LAMP}, topics=[]), is_acknowledged=False) == "half-done"


def test_a_skipped_id_stands_for_the_usual_one_in_replies_and_in_other_tables():
    def order(number, referred):
        return orders_state([number], {"id": number, **LAMP}, parcels=[{"order_id": referred, "to": f"/o/{referred}"}])

    baseline = baseline_of([orders_state([], parcels=[]), order(1, 1)])
    assert kind_of(baseline, order(34, 34)) is None
    assert kind_of(baseline, order(34, 35)) == "half-done"
    assert kind_of(baseline, order(1, 34)) == "half-done"


def test_a_visible_record_of_a_failure_is_harmless_but_one_that_stays_pending_is_not():
    def listed(*statuses):
        return state({"total": len(statuses), "orders": [{"status": status} for status in statuses]})

    baseline = baseline_of([listed(), listed("paid")])
    assert kind_of(baseline, listed("cancelled"), is_acknowledged=False) is None
    assert kind_of(baseline, listed("pending"), is_acknowledged=False) == "half-done"
    assert kind_of(baseline, listed("cancelled")) is not None


def test_objects_with_ids_as_keys_and_the_order_of_lists_are_no_difference():
    def keyed(key, *tags):
        return state({"orders": {key: {"tags": tags}}})

    baseline = baseline_of(*([state({"orders": {}}), keyed(key, "a", "b")] for key in ("x7f3", "9qq1")))
    assert kind_of(baseline, keyed("b4c2", "b", "a")) is None
    assert kind_of(baseline, keyed("b4c2", "a")) == "half-done"


def test_a_page_is_compared_without_its_tokens_and_times():
    def page(token, age, *cells):
        rows = "".join(f"<tr><td>lamp<td>{cents}<td>{age} ago" for cents in cells)
        return state(f'<html><input name="csrf" value="{token}"><script>n="{token}"</script><table>{rows}</table>')

    baseline = baseline_of(*([page(token, "2 minutes"), page(token, "2 minutes", 50)] for token in ("kq", "zx")))
    assert kind_of(baseline, page("ab", "5 seconds", 50)) is None
    assert kind_of(baseline, page("ab", "5 seconds", "None")) == "half-done"
    assert kind_of(baseline, page("ab", "5 seconds", 50, 50)) == "doubled"


def charge(key, cents=5):
    return PartnerEffect("bank: POST /charges", {"cents": str(cents)}, words=frozenset((key, str(cents))), key=key)


def refund(key):
    return PartnerEffect("bank: POST /refunds", {}, undoes=True, words=frozenset(("refunds", key)))


@pytest.mark.parametrize(
    ("orders", "effects", "is_acknowledged", "expected"),
    [
        pytest.param([], [charge("a")], False, "half-done", id="a charge without an order"),
        pytest.param([LAMP], [], False, "half-done", id="an order without a charge"),
        pytest.param([], [charge("a"), refund("a")], False, None, id="a refunded charge"),
        pytest.param([], [charge("a"), refund("b")], False, "half-done", id="a refund of something else"),
        pytest.param([], [refund("a")], False, None, id="a refund of a charge that never arrived"),
        pytest.param([LAMP], [charge("a"), refund("a")], True, "half-done", id="a paid order that is refunded"),
        pytest.param([LAMP], [charge("a"), refund("a"), charge("b")], True, None, id="a second attempt"),
        pytest.param([LAMP], [charge("a"), charge("b")], True, "external", id="two charges"),
        pytest.param([LAMP], [charge("a", 0)], True, "half-done", id="another amount"),
    ],
)
def test_effects_on_partners_are_part_of_the_state(orders, effects, is_acknowledged, expected):
    baseline = baseline_of([state([]), state([LAMP], [charge("usual")])])
    assert kind_of(baseline, state(orders, effects), is_acknowledged=is_acknowledged) == expected


def test_an_effect_can_be_ignored():
    baseline = baseline_of([state([]), state([LAMP], [charge("a")])], ignore=["bank.POST /charges"])
    assert kind_of(baseline, state([LAMP], [charge("a"), charge("b")])) is None
