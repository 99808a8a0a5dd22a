"""The tables decide which files must exist. A file that nothing refers to is no difference."""

import pytest

from sim.recorded.file_baseline import folded
from sim.recorded.state import State
from sim.stores.contents import Contents, File
from sim.stores.files import digest_of, is_disposable
from sim.stores.mongodb import without_orphan_chunks
from tests.recorded.judging import baseline_of, damage_in


def state(rows, **texts):
    files = [File(path, len(text), text) for path, text in texts.items()]
    return State(Contents({"db.items": [{"name": "a"}] * rows}, {"web.files": files}))


def judge(first_run, found, *, second_run=None, is_acknowledged=False):
    damage = damage_in(baseline_of(first_run, second_run), found, is_acknowledged=is_acknowledged)
    return damage and (damage.kind, damage.request)


@pytest.mark.parametrize(
    ("before", "after", "found", "fails"),
    [
        pytest.param(state(0), state(1, doc="text"), state(1), True, id="a row without its file"),
        pytest.param(state(0), state(1, doc="text"), state(1, doc="te"), True, id="a row with part of its file"),
        pytest.param(state(0), state(1, doc="text"), state(0, doc="te"), False, id="a file before its row"),
        pytest.param(state(1, doc="text"), state(0), state(0, doc="text"), False, id="the row is deleted first"),
        pytest.param(state(1, doc="text"), state(0), state(1), True, id="the file is deleted first"),
        pytest.param(state(0, old="x"), state(1, new="x"), state(0, new="x"), True, id="a rename without its row"),
        pytest.param(state(0, doc="x"), state(0, doc="y"), state(0, doc=""), True, id="overwritten in place"),
        pytest.param(state(0), state(0, doc="text"), state(0, doc="te"), True, id="part of the only file"),
        pytest.param(state(0), state(0, doc="text"), state(0, doc="text"), False, id="all of the only file"),
        pytest.param(state(0), state(0, doc="text"), state(0, xqzt="te"), False, id="a temporary name"),
        pytest.param(state(0), state(0, doc="x", index="y"), state(0, doc=""), False, id="a file before its index"),
    ],
)
def test_an_interrupted_request(before, after, found, fails):
    assert judge([before, after], found) == (("half-done", 1) if fails else None)


def test_a_lost_file_names_the_request_that_wrote_it():
    run = [state(0), state(0, doc="text"), state(1, doc="text")]
    assert judge(run[:2], state(0), is_acknowledged=True) == ("lost", 1)
    assert judge(run, state(1)) == ("lost", 1)


def test_a_file_with_a_random_name_and_content_must_exist_and_not_be_empty():
    first = [state(0), state(1, kwpx="123")]
    second = [state(0), state(1, zz_9="4567")]
    assert judge(first, state(1, Qrs="89"), second_run=second) is None
    assert judge(first, state(1, Qrs=""), second_run=second) == ("half-done", 1)


def test_many_files_of_one_folder_are_named_by_the_folder():
    repository = [
        f"web.files/repos/a.git/{name}" for name in ("HEAD", "config", "info/x", *(f"hooks/{n}" for n in "abcd"))
    ]
    assert folded([*repository, "web.files/repos/index"]) == ["web.files/repos/a.git/**", "web.files/repos/index"]


def test_only_whole_words_make_a_path_disposable():
    assert all(map(is_disposable, ["app.log.1", "/tmp/a", "x/__pycache__/a", ".app.cache/item/a", "web.pid"]))
    assert not any(map(is_disposable, ["blog/catalog.json", "templates/logo.png", "blocks/rapid"]))


def test_a_file_with_a_time_is_compared_without_its_numbers():
    whole = digest_of(b'{"at": "09:00:01.5", "text": "all of it"}')
    assert (
        whole == digest_of(b'{"at": "09:00:02", "text": "all of it"}') != digest_of(b'{"at": "09:00:02", "text": "al')
    )


def test_the_chunks_of_an_unfinished_gridfs_upload_are_no_rows():
    whole, orphan = ({"_id": name, "files_id": name, "n": "0", "data": "x"} for name in "ab")
    assert without_orphan_chunks({"fs.files": [{"_id": "a"}], "fs.chunks": [whole, orphan]})["fs.chunks"] == [whole]
