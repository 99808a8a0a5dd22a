"""A run's page in a real browser: it draws what happened, answers keys and mouse, asks for nothing and runs no text."""

import base64
import io
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

import pytest
from selenium.webdriver import ActionChains

from reports.page import page_of
from reports.page.needed_faults import NeededFaults
from sim.world import trace as codes
from tests.reports.page.browser import Browser, browsing, needs_browser
from tests.reports.page.recordings import accused, hostile, large, lossy, recorded

pytestmark = needs_browser


@pytest.fixture(scope="module")
def pages(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("pages")
    vote = recorded("known_bugs/forgets-vote.yaml")
    made = {
        "vote": vote,
        "stale": recorded("known_bugs/raft-stale-read.yaml"),
        "pass": lossy(),
        "accused": accused(_of_quietest_key()[0]),
        "crowded": recorded("raft/mutants/no-refusal.yaml"),
        "hostile": hostile(),
        "store": recorded("stack/mutants/restarted-router.yaml", "systems.stack.mutant=stale-read"),
        "organisations": recorded("stack/organisations.yaml", "duration=1s", "settle=0s"),
        "layers": recorded("stack/mutants/lost-reply.yaml", "systems.stack.mutant=key-per-attempt", "duration=3s"),
    }
    for name, recording in made.items():
        (folder / f"{name}.html").write_text(page_of(recording), "utf-8")
    spared = tuple(one.id for one in vote.run.fired[1:])
    needs = NeededFaults(True, (vote.run.fired[0].id,), (), spared, "It needs one crash.")
    (folder / "needs.html").write_text(page_of(vote, needs), "utf-8")
    (folder / "large.html").write_text(large()[1], "utf-8")
    return folder


def _of_quietest_key() -> tuple[int, str]:
    """An operation on the key with the fewest, and that key."""
    keys = Counter(str(op.key) for op in lossy().run.history)
    key = min(keys, key=lambda one: keys[one])
    return next(op.op for op in lossy().run.history if op.key == key), key


@pytest.fixture(scope="module")
def browser() -> Iterator[Browser]:
    with browsing() as found:
        yield found


MESSAGES = ".plot[data-view=spacetime] [data-mark=message]"


@pytest.mark.parametrize("name", ["vote", "stale", "pass", "large", "hostile", "layers", "store", "organisations"])
def test_a_page_opens_without_a_complaint_or_a_request(name: str, pages: Path, browser: Browser) -> None:
    browser.open(pages / f"{name}.html")
    for key in "+-0vfFnpce":
        browser.press(key)
    assert browser.complaints() == []
    assert browser.requests() == []


def test_every_view_is_there_with_its_marks(pages: Path, browser: Browser) -> None:
    recording = recorded("known_bugs/raft-stale-read.yaml")
    browser.open(pages / "stale.html")
    browser.press("0")
    views = browser.js("return [...document.querySelectorAll('.plot')].map((one) => one.dataset.view)")
    assert views == ["strip", "faults", "history", "spacetime", "states", "measures"]
    messages = [one for one in recording.records if one.code in (codes.DELIVER, codes.LOST)]
    lost = sum(one.code == codes.LOST for one in messages)
    assert browser.count(MESSAGES) == len(messages)
    assert browser.count(".plot[data-view=spacetime] [data-mark=cross]") == lost
    assert browser.count("[data-mark=fault]") == sum(len(one.targets) for one in recording.run.fired)
    assert browser.count("[data-mark=operation]") == len(recording.run.history)
    assert browser.count("[data-mark=involved]") == 3
    assert browser.count("[data-mark=precedence]") == 2
    assert browser.count(".reasons li") == 3
    assert browser.count("[data-mark=progress]") == len(recording.run.servers)


def test_a_run_that_passes_shows_an_order_of_its_operations(pages: Path, browser: Browser) -> None:
    browser.open(pages / "pass.html", "#t=2000000-3000000")
    assert browser.count("[data-mark=witness]") > 10
    assert browser.count("[data-mark=precedence]") == 0


def test_the_history_begins_with_the_key_of_the_violation(pages: Path, browser: Browser) -> None:
    op, key = _of_quietest_key()
    browser.open(pages / "accused.html", "#t=0-15000000")
    assert browser.text("document.querySelector('[data-view=history] text.strong').textContent") == f"key {key}"
    assert browser.count("[data-mark=involved]") == 1, op


def test_only_clients_with_an_operation_in_the_window_have_lanes(pages: Path, browser: Browser) -> None:
    since, until = 2_000_000, 2_100_000
    inside = [
        (op.key, op.client)
        for op in lossy().run.history
        if op.call_ns // 1000 <= until and (op.ret_ns is None or op.ret_ns // 1000 >= since)
    ]
    clients = len(lossy().run.clients)
    browser.open(pages / "pass.html", f"#t={since}-{until}")
    keys, lanes = len({key for key, _ in inside}), len(set(inside))
    assert 0 < lanes < keys * clients
    assert browser.count("[data-view=history] text.strong") == keys
    labels = "[...document.querySelectorAll('[data-view=history] text.soft')]"
    assert browser.number(f"{labels}.filter((one) => /^c\\d+$/.test(one.textContent)).length") == lanes


OVERLAPS = """
const labels = [...document.querySelectorAll('[data-view=spacetime] text')];
const boxes = labels.map((one) => [one.textContent, one.getBBox()]);
const over = (a, b) => Math.min(a.x + a.width, b.x + b.width) - Math.max(a.x, b.x) > 1
  && Math.min(a.y + a.height, b.y + b.height) - Math.max(a.y, b.y) > 4;
const below = (i) => boxes.slice(i + 1).filter(([, box]) => over(boxes[i][1], box));
return boxes.flatMap(([text], i) => below(i).map(([other]) => `${text} over ${other}`));
"""


def test_no_label_of_a_message_or_an_event_lies_on_another(pages: Path, browser: Browser) -> None:
    browser.open(pages / "crowded.html")
    at = int(browser.number("JSON.parse(document.getElementById('data').textContent).view.violation"))
    assert browser.js(OVERLAPS) == []
    for around in (500_000, 100_000, 20_000, 5_000, 1_000):
        browser.open(pages / "crowded.html", f"#t={at - around}-{at + around}")
        assert browser.count("[data-view=spacetime] text") > 8
        assert browser.js(OVERLAPS) == []


def test_lines_end_beside_the_window_however_deep_the_zoom(pages: Path, browser: Browser) -> None:
    """A browser draws each dash of a line, so a line of a million pixels takes seconds."""
    browser.open(pages / "crowded.html", "#t=10326000-10326100")
    ends = "[...document.querySelectorAll('line[data-mark=message]')].flatMap((one) => [one.x1, one.x2])"
    assert browser.number(f"{ends}.length") > 0
    assert browser.number(f"Math.max(...{ends}.map((one) => Math.abs(one.baseVal.value)))") < 2_000


def test_it_opens_on_the_violation_and_keys_move_all_views(pages: Path, browser: Browser) -> None:
    browser.open(pages / "vote.html")
    since, until = browser.window()
    assert since < 0.169071 < 0.183081 < until < 0.4
    assert browser.count("[data-mark=violation]") >= 4
    browser.press("+")
    closer = browser.window()
    assert closer[1] - closer[0] == pytest.approx((until - since) / 2, rel=0.01)
    browser.press("ArrowRight")
    assert browser.window()[0] > closer[0]
    browser.press("0")
    assert browser.window() == (0, 15)
    browser.press("v")
    assert browser.window() == (since, until)
    browser.press("f")
    assert browser.window()[0] > since


def test_the_address_keeps_the_window_and_what_is_selected(pages: Path, browser: Browser) -> None:
    browser.open(pages / "vote.html", "#t=100000-300000&sel=150000-200000")
    assert browser.window() == (0.1, 0.3)
    assert browser.number("document.querySelector('.selection').getBoundingClientRect().width") > 50
    browser.press("Enter")
    assert browser.window() == (0.15, 0.2)
    browser.press("n")
    browser.js("return new Promise((done) => setTimeout(done, 200))")
    assert "t=150000-200000" in browser.text("location.hash")
    assert "rec=" in browser.text("location.hash")


def test_a_message_is_found_and_followed_back_by_keyboard(pages: Path, browser: Browser) -> None:
    browser.open(pages / "vote.html")
    field = "document.querySelector('input[type=search]')"
    browser.press("/")
    assert browser.js(f"return document.activeElement === {field}") is True
    browser.js(f"{field}.value = 'RequestVote'; {field}.dispatchEvent(new Event('input')); {field}.blur()")
    browser.press("n")
    title = browser.text("document.querySelector('#inspector h2').textContent")
    assert title.startswith("RequestVote")
    browser.press("c")
    assert "timer election_timeout" in browser.text("document.querySelector('#inspector h2').textContent")
    browser.press("e")
    assert browser.text("document.querySelector('#inspector h2').textContent") != "Selected"


def test_a_line_of_the_causal_trace_shows_its_message(pages: Path, browser: Browser) -> None:
    browser.open(pages / "vote.html")
    browser.js(
        "[...document.querySelectorAll('#story button')].find((one) => / receives Vote/.test(one.textContent)).click()"
    )
    browser.settle()
    assert browser.text("document.querySelector('#inspector h2').textContent").startswith("Vote")
    assert browser.count("#story button[aria-current=true]") == 1


def test_mouse_wheel_and_drag_zoom_and_select(pages: Path, browser: Browser) -> None:
    browser.open(pages / "vote.html", "#t=0-15000000")
    wheel = "new WheelEvent('wheel', {deltaY: -120, clientX: 700, clientY: 400, bubbles: true, cancelable: true})"
    browser.js(f"document.querySelector('.plot[data-view=strip]').dispatchEvent({wheel})")
    browser.settle()
    since, until = browser.window()
    assert until - since < 14
    drag = (
        "const plot = document.querySelector('.plot[data-view=spacetime]'), box = plot.getBoundingClientRect();"
        "for (const [kind, x] of [['pointerdown', 300], ['pointermove', 420], ['pointerup', 500]])"
        "plot.dispatchEvent(new PointerEvent(kind, {clientX: box.left + x, clientY: box.top + 20, button: 0, "
        "bubbles: true, pointerId: 1, pointerType: 'mouse'}))"
    )
    browser.js("Element.prototype.setPointerCapture = () => {}")
    browser.js(drag)
    browser.settle()
    assert browser.js("return document.querySelector('.selection').hidden") is False


def test_faults_that_the_violation_needs_are_framed(pages: Path, browser: Browser) -> None:
    browser.open(pages / "needs.html")
    assert browser.count("[data-mark=needed]") == 2, "the crash hits two nodes"
    assert browser.text("document.querySelector('.needs').textContent") == "It needs one crash."
    browser.open(pages / "vote.html")
    assert browser.count("[data-mark=needed], .needs") == 0


def test_a_leader_that_does_not_know_of_its_successor_is_shown_as_what_it_was(pages: Path, browser: Browser) -> None:
    browser.open(pages / "stale.html")
    assert browser.count("[data-mark=former]") == 1
    assert "was leader 1" in browser.text("document.querySelector('.plot[data-view=states]').textContent")


def test_a_pause_leaves_the_role_visible_and_a_crash_does_not(pages: Path, browser: Browser) -> None:
    browser.open(pages / "vote.html", "#t=0-15000000")
    assert browser.count("[data-mark=cover][fill-opacity='0.5']")
    assert browser.count("[data-mark=cover][fill-opacity='1']")


def test_filters_take_a_kind_of_message_away(pages: Path, browser: Browser) -> None:
    browser.open(pages / "stale.html", "#t=0-6000000")
    before = browser.count(MESSAGES)
    browser.js("document.querySelector('.legend button').click()")
    browser.settle()
    assert 0 < browser.count(MESSAGES) < before
    assert browser.text("document.querySelector('.legend button').getAttribute('aria-pressed')") == "false"


def test_many_messages_are_drawn_on_canvas_and_thinned_by_zoom(pages: Path, browser: Browser) -> None:
    browser.open(pages / "large.html")
    ground = "document.querySelector('.plot[data-view=spacetime] > svg').dataset.ground"
    said = (
        "document.querySelector('.plot[data-view=spacetime]').closest('section').querySelector('header p').textContent"
    )
    assert browser.text(ground) == "canvas"
    assert "hidden until you zoom in" in browser.text(said)
    assert "not in this page" in browser.text(said)
    for _ in range(9):
        browser.press("+")
    assert browser.text(ground) == "svg"
    assert "hidden until" not in browser.text(said)
    assert browser.count("#left-out") == 1


def test_hostile_texts_run_nothing(pages: Path, browser: Browser) -> None:
    browser.open(pages / "hostile.html")
    for key in "0nnnce":
        browser.press(key)
    browser.js("for (const one of document.querySelectorAll('#story button, .legend button, summary')) one.click()")
    browser.js(
        "for (const plot of document.querySelectorAll('.plot')) { const box = plot.getBoundingClientRect();"
        "for (let x = 130; x < box.width; x += 40) for (let y = 3; y < box.height; y += 12) plot.dispatchEvent("
        "new PointerEvent('pointermove', {clientX: box.left + x, clientY: box.top + y, bubbles: true})); }"
    )
    browser.settle()
    assert browser.js("return window.hacked ?? null") is None
    assert browser.count("img, iframe, object, embed") == 0
    assert "onerror" in browser.text("document.body.textContent"), "it is there to be read"
    assert browser.complaints() == []
    assert browser.requests() == []


def test_everything_that_acts_is_reached_by_keyboard_and_named(pages: Path, browser: Browser) -> None:
    browser.open(pages / "vote.html")
    unnamed = browser.js(
        "return [...document.querySelectorAll('button, input, [role=group], [role=img], section')]"
        ".filter((one) => !(one.getAttribute('aria-label') || one.getAttribute('aria-labelledby')"
        " || one.textContent.trim())).map((one) => one.outerHTML)"
    )
    assert unnamed == []
    assert browser.count(".plot:not([tabindex='0'])") == 0
    browser.press("?")
    assert browser.count("dialog[open]") == 1
    assert browser.count("dialog tr") > 10


def test_print_has_the_pictures_and_no_buttons(pages: Path, browser: Browser) -> None:
    browser.open(pages / "vote.html")
    browser.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"media": "print"})
    shown = "one.offsetParent && !one.closest('.story, .legend')"
    assert browser.number(f"[...document.querySelectorAll('button')].filter((one) => {shown}).length") == 0
    pdf = browser.driver.execute_cdp_cmd("Page.printToPDF", {"printBackground": True})
    browser.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"media": ""})
    assert len(base64.b64decode(pdf["data"])) > 20_000


@pytest.mark.parametrize("scheme", ["light", "dark"])
def test_a_screenshot_is_not_blank(scheme: str, pages: Path, browser: Browser) -> None:
    pytest.importorskip("PIL", reason="no Pillow to look at pixels with")
    from PIL import Image

    feature = {"features": [{"name": "prefers-color-scheme", "value": scheme}]}
    browser.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", feature)
    browser.open(pages / "pass.html")
    picture = Image.open(io.BytesIO(browser.driver.get_screenshot_as_png())).convert("L")
    browser.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": []})
    shades = picture.histogram()
    ground = max(range(256), key=shades.__getitem__)
    assert (ground > 200) if scheme == "light" else (ground < 60)
    assert 0.02 < 1 - shades[ground] / sum(shades) < 0.6, "the share of the page that is drawn upon"


def test_layers_are_bands_and_a_folded_one_is_a_single_lane(pages: Path, browser: Browser) -> None:
    browser.open(pages / "layers.html")
    browser.press("0")
    layers = ".plot[data-view=layers]"
    assert browser.count(f"{layers} [data-mark=layer-course]") == 4
    assert browser.count(f"{layers} [data-mark=layer-acts]") >= 4
    assert browser.count(f"{layers} [data-mark=layer-fault]") == 1
    assert browser.count(f"{layers} [data-mark=violation]") == 1
    assert browser.count(f"{layers} [data-mark=shade]") == 1
    assert browser.count(".plot[data-view=spacetime] [data-mark=layer]") == 5
    high = "document.querySelector('.plot[data-view=spacetime]').clientHeight"
    before = browser.number(high)
    browser.js("document.querySelectorAll('button.fold')[2].click()")
    browser.settle()
    assert browser.number(high) < before - 100
    assert browser.text("document.querySelectorAll('button.fold')[2].getAttribute('aria-pressed')") == "false"
    assert browser.complaints() == []


def texts(browser: Browser, view: str, mark: str) -> list[str]:
    return browser.js(f"return [...document.querySelectorAll('[data-view={view}] {mark}')].map((e) => e.textContent)")


def test_a_stale_read_of_the_store_opens_only_its_layers_and_labels_both_calls(pages: Path, browser: Browser) -> None:
    browser.open(pages / "store.html")
    headers = texts(browser, "spacetime", "[data-mark=layer-label]")
    assert [name for name in headers if name.startswith("▾")] == ["▾ serving", "▾ veristore"]
    assert texts(browser, "spacetime", "[data-mark=role]") == ["engine", "router", *["server"] * 3, "caretaker"]
    calls = ["cas(nil, 'epoch 1 batch 0')#5", "get#22 of nil"]
    assert texts(browser, "history", "[data-mark=involved-label]") == calls
    assert set(calls) <= set(texts(browser, "spacetime", "text"))
    bands = texts(browser, "layers", "text")
    statuses = [bands[bands.index(layer) + 1] for layer in ("veristore", "serving", "agentflow")]
    assert statuses == ["violated", "also violated", "kept all"]


def test_a_layered_run_without_a_violation_starts_folded_and_a_click_opens_a_layer(
    pages: Path, browser: Browser
) -> None:
    browser.open(pages / "organisations.html")
    assert browser.number("document.documentElement.scrollHeight") < 3500
    assert browser.count(".check-group tr") > 300
    assert browser.count("[data-mark=role]") == 0
    label = browser.driver.find_element("xpath", "//*[@data-view='states']//*[text()='▸ org-1']")
    browser.driver.execute_script("arguments[0].scrollIntoView({block: 'center'})", label)
    ActionChains(browser.driver).click(label).perform()
    browser.settle()
    for view in ("states", "spacetime"):
        assert texts(browser, view, "[data-mark=role]") == ["server"] * 3


def test_on_a_narrow_screen_the_causal_trace_stands_above_the_pictures(pages: Path, browser: Browser) -> None:
    wide = browser.driver.get_window_size()
    browser.driver.set_window_size(700, 1000)
    try:
        browser.open(pages / "vote.html")
        top = "document.getElementById('{}').getBoundingClientRect().top"
        assert browser.number(top.format("story")) < browser.number(top.format("views"))
    finally:
        browser.driver.set_window_size(wide["width"], wide["height"])


def test_a_crowded_diagram_shows_traffic_as_bars_and_marks_the_violation(pages: Path, browser: Browser) -> None:
    browser.open(pages / "layers.html")
    browser.press("0")
    assert browser.count("[data-mark=traffic]") == 1
    assert 0 < browser.count(MESSAGES) <= 400
    violation = browser.text("document.querySelector('#story .seen button').dataset.record")
    assert browser.count(f"[data-mark=event][data-record='{violation}']") == 1
    assert "whose state never changes" in browser.text("document.getElementById('views').textContent")
